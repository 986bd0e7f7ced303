//! Decides which effects a client knows to have succeeded.
//!
//! | The client sees | The update is |
//! | --- | --- |
//! | `write` → OK | acknowledged |
//! | `write` → a timeout, or the client crashes | *unanswered*: it may have been applied, or may still be |
//! | `write` → a timeout, `write` again → "done before" | acknowledged |
//! | `begin`, `write` → OK | neither, so far |
//! | `begin`, `write` → OK, `commit` → OK | acknowledged |
//! | `begin`, `write` → OK, `commit` → a timeout | unanswered |

use locklab_history::EffectId;
use locklab_history::wire::ClientId;

use super::journal::{Awaited, Journal};

impl Journal {
    /// Handles a reply that reports success.
    pub(super) fn acknowledge_request(&mut self, id: ClientId) {
        let client = self.client_mut(id);
        match std::mem::take(&mut client.awaited) {
            Awaited::Nothing => {}
            Awaited::Effect(effect) if client.transaction.updates.contains(&effect) => {}
            Awaited::Effect(effect) => self.acknowledge_if_applied(effect),
            Awaited::Commit => self.acknowledge_commit(id),
        }
    }

    pub(super) fn acknowledge_commit(&mut self, client: ClientId) {
        for update in self.take_transaction(client) {
            self.acknowledge_if_applied(update);
        }
    }

    /// Handles a client that stops waiting for its reply.
    pub(super) fn give_up_request(&mut self, client: ClientId) {
        match std::mem::take(&mut self.client_mut(client).awaited) {
            Awaited::Nothing => {}
            Awaited::Effect(effect) => self.effects.entry(effect).or_default().is_unanswered = true,
            Awaited::Commit => self.give_up_commit(client),
        }
    }

    pub(super) fn give_up_commit(&mut self, client: ClientId) {
        for update in self.take_transaction(client) {
            self.effects.entry(update).or_default().is_unanswered = true;
        }
    }

    fn take_transaction(&mut self, client: ClientId) -> Vec<EffectId> {
        std::mem::take(&mut self.client_mut(client).transaction).updates
    }

    /// An update that was rolled back before its reply arrived has never been applied, whatever the reply says.
    fn acknowledge_if_applied(&mut self, id: EffectId) {
        if let Some(effect) = self.effects.get_mut(&id) {
            effect.is_acknowledged = effect.was_applied();
        }
    }
}
