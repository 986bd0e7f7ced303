//! One-shot watches on the deletion of a key or znode.

use super::service::{Delivery, Outcome};
use crate::wire::{ClientId, Reply};

/// The watching clients and their keys, in registration order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Watches(Vec<(ClientId, String)>);

impl Watches {
    /// Registers a watch and blocks the client without a timeout.
    pub fn wait(&mut self, client: ClientId, key: &str) -> Outcome {
        self.0.push((client, key.to_owned()));
        Outcome::Blocked { timeout: None }
    }

    /// Removes a client's watches.
    pub fn forget(&mut self, client: ClientId) {
        self.0.retain(|(watcher, _)| *watcher != client);
    }

    /// Removes all watches.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Fires and removes the watches whose key no longer exists.
    pub fn answer(&mut self, event: &str, stands: impl Fn(&str) -> bool) -> Vec<Delivery> {
        let gone = self.0.extract_if(.., |(_, key)| !stands(key));
        gone.map(|(client, key)| Delivery { client, message: notice(event, &key), answers: true }).collect()
    }
}

/// Builds a watch notification.
pub(super) fn notice(event: &str, key: &str) -> Reply {
    Reply::Array(vec![Reply::bulk(event), Reply::bulk(key)])
}
//@ wait register, forget cancel, answer notify_deleted, stands exists, gone fired, notice notification
