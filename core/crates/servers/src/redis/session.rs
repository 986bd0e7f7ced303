//! Per-connection state.
//!
//! A session is only stored while it differs from the default, so most clients have none.

use locklab_history::wire::{ClientId, Command};

use super::data::Bytes;

/// The sender of a command: a client, or `None` for an operator, such as an administrator.
pub(super) type Caller = Option<ClientId>;

/// The state of one caller's connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Session {
    pub(super) transaction: Option<Transaction>,
    pub(super) watched: Vec<WatchedKey>,
    /// Whether a watched key was modified, which makes the next EXEC fail.
    pub(super) watch_failed: bool,
    pub(super) channels: Vec<Bytes>,
    pub(super) patterns: Vec<Bytes>,
    pub(super) name: Option<Bytes>,
    pub(super) is_authenticated: bool,
}

impl Session {
    pub(super) fn subscription_count(&self) -> usize {
        self.channels.len() + self.patterns.len()
    }

    /// Clears all watches, as EXEC, DISCARD and UNWATCH do.
    pub(super) fn unwatch(&mut self) {
        self.watched.clear();
        self.watch_failed = false;
    }
}

/// The commands queued since MULTI.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Transaction {
    pub(super) queue: Vec<Command>,
    /// Whether a command failed to queue, which makes EXEC fail.
    pub(super) is_aborted: bool,
}

/// A watched key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct WatchedKey {
    pub(super) key: Bytes,
    /// Whether the key had already expired at WATCH, so that deleting it is not a modification.
    pub(super) was_expired: bool,
}

/// All sessions, sorted by caller.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Sessions(Vec<(Caller, Session)>);

impl Sessions {
    pub(super) fn find(&self, caller: Caller) -> Option<&Session> {
        self.0.iter().find(|(owner, _)| *owner == caller).map(|(_, session)| session)
    }

    pub(super) fn find_mut(&mut self, caller: Caller) -> Option<&mut Session> {
        self.0.iter_mut().find(|(owner, _)| *owner == caller).map(|(_, session)| session)
    }

    /// Returns the caller's session, creating it if necessary.
    pub(super) fn open(&mut self, caller: Caller) -> &mut Session {
        let index = match self.0.binary_search_by_key(&caller, |(owner, _)| *owner) {
            Ok(index) => index,
            Err(index) => {
                self.0.insert(index, (caller, Session::default()));
                index
            }
        };
        &mut self.0[index].1
    }

    /// Removes the caller's session if it is in the default state.
    pub(super) fn remove_if_default(&mut self, caller: Caller) {
        self.0.retain(|(owner, session)| *owner != caller || *session != Session::default());
    }

    pub(super) fn close(&mut self, caller: Caller) {
        self.0.retain(|(owner, _)| *owner != caller);
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Caller, &Session)> {
        self.0.iter().map(|(caller, session)| (*caller, session))
    }

    /// Invalidates the watches on `key`, or on all keys if it is `None`.
    ///
    /// As in Redis's `touchWatchedKey`, if a key had already expired at WATCH, its changes are ignored up to and
    /// including its deletion. Any change after that invalidates the watch.
    pub(super) fn invalidate_watches(&mut self, key: Option<&Bytes>, key_still_exists: bool) {
        for (_, session) in &mut self.0 {
            for watched in session.watched.iter_mut().filter(|watched| key.is_none_or(|key| watched.key == *key)) {
                if watched.was_expired {
                    watched.was_expired = key_still_exists;
                } else {
                    session.watch_failed = true;
                }
            }
        }
    }
}
