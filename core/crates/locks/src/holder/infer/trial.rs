//! The recorded runs from which a layout is inferred.

use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, History};

/// A recorded run with one lock, key changes, no grant events, and no faults other than the crash of holders.
///
/// If a client enters after others have crashed or released, those must have had all the permits.
#[derive(Clone, Debug)]
pub struct InferenceTrial {
    /// The run.
    pub history: History,
    /// The Unix time at the start of the run, in microseconds.
    pub epoch: i64,
}

impl InferenceTrial {
    /// Returns the position at which a client first entered the critical section.
    pub fn entry_of(&self, client: ClientId) -> Option<usize> {
        self.find(client, |event| matches!(event, ClientEvent::Entered { .. }))
    }

    /// Returns the position of a client's first event that satisfies `predicate`.
    pub(super) fn find(&self, of: ClientId, predicate: impl Fn(&ClientEvent) -> bool) -> Option<usize> {
        self.history.events.iter().position(
            |event| matches!(&event.kind, EventKind::Client { client, event } if *client == of && predicate(event)),
        )
    }
}
