//! The recorded runs from which Locklab infers where an unknown Redis lock stores its leases.

use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, History};

/// A recorded run of one lock. It has key changes but no grant events, and no faults other than the crash of holders.
///
/// If a client enters after other holders have crashed or released, inference concludes that their leases have ended.
/// That is only true if no permit was free, so a trial of a semaphore must first take all of its permits.
#[derive(Clone, Debug)]
pub struct InferenceTrial {
    /// The run.
    pub history: History,
    /// The Unix time at the start of the run, in microseconds.
    pub epoch: i64,
}

impl InferenceTrial {
    /// Returns the index of the event with which a client first entered the critical section.
    pub fn first_entered(&self, client: ClientId) -> Option<usize> {
        self.find(client, |event| matches!(event, ClientEvent::Entered { .. }))
    }

    /// Returns the index of a client's first event that satisfies `predicate`.
    pub(super) fn find(&self, id: ClientId, predicate: impl Fn(&ClientEvent) -> bool) -> Option<usize> {
        self.history.events.iter().position(
            |event| matches!(&event.kind, EventKind::Client { client, event } if *client == id && predicate(event)),
        )
    }
}
