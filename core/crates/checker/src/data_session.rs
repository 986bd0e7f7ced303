//! Follows a client's requests for data, to tell which rows it has locked and what it is waiting for.

use locklab_history::{Access, CellId, ClientEvent, ClientStep, Effect, Outcome};
use smallvec::SmallVec;

/// The state of one client's requests to the resources.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DataSession {
    /// Whether the client is waiting for the reply to a request.
    pub is_awaiting_reply: bool,
    /// The cell whose row lock that request needs, until it is executed.
    wanted: Option<CellId>,
    /// The cells whose rows the client's transaction has locked, or `None` outside a transaction.
    locked: Option<SmallVec<[CellId; 4]>>,
    is_reading_for_update: bool,
}

impl DataSession {
    /// Returns whether this client needs a row that `other` has locked.
    pub fn waits_for(&self, other: &DataSession) -> bool {
        other.locked.iter().flatten().any(|cell| self.wanted == Some(*cell))
    }

    pub(crate) fn on_client_event(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Step { step } => {
                self.is_reading_for_update = matches!(step, ClientStep::Read { for_update: true, .. });
            }
            ClientEvent::ResourceRequest { access, cell, .. } => {
                self.is_awaiting_reply = true;
                if access.is_transaction_control() {
                    self.locked = (access == Access::Begin).then(SmallVec::new);
                } else if access.is_update() || self.is_reading_for_update {
                    self.wanted = Some(cell);
                }
            }
            ClientEvent::ResourceReply { .. } => (self.is_awaiting_reply, self.wanted) = (false, None),
            ClientEvent::ResourceTimeout { .. } => *self = DataSession::default(),
            _ => {}
        }
    }

    pub(crate) fn on_effect(&mut self, effect: &Effect, locks_unchanged_row: bool) {
        let wanted = self.wanted.take_if(|cell| *cell == effect.cell);
        let Some(locked) = &mut self.locked else { return };
        match effect.outcome {
            Outcome::Uncommitted(_) => locked.extend(wanted),
            Outcome::Accepted(_) if effect.access == Access::Read => locked.extend(wanted),
            Outcome::Rejected { .. } | Outcome::Refused | Outcome::Repeated(_) if locks_unchanged_row => {
                locked.extend(wanted.filter(|cell| !locked.contains(cell)))
            }
            Outcome::RolledBack => locked.clear(),
            _ => {}
        }
    }
}
