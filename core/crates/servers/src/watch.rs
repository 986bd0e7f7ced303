//! One-shot watches on the deletion of a key or znode.

use locklab_history::wire::{ClientId, Reply};

use super::service::{CommandOutcome, Delivery};

/// The watching clients and their keys, in registration order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Watches(Vec<(ClientId, String)>);

impl Watches {
    /// Registers a watch and blocks the client without a timeout.
    pub fn register(&mut self, client: ClientId, key: &str) -> CommandOutcome {
        self.0.push((client, key.to_owned()));
        CommandOutcome::Blocked { timeout: None }
    }

    /// Removes a client's watches.
    pub fn cancel(&mut self, client: ClientId) {
        self.0.retain(|(watcher, _)| *watcher != client);
    }

    /// Removes all watches.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Fires and removes the watches whose key no longer exists.
    pub fn notify_deleted(&mut self, event: &str, exists: impl Fn(&str) -> bool) -> Vec<Delivery> {
        let fired = self.0.extract_if(.., |(_, key)| !exists(key));
        fired.map(|(client, key)| Delivery { client, message: notification(event, &key), is_reply: true }).collect()
    }
}

/// Builds a watch notification.
pub(super) fn notification(event: &str, key: &str) -> Reply {
    Reply::Array(vec![Reply::bulk(event), Reply::bulk(key)])
}
