//! The recorded runs from which a layout is inferred.

use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, History};

/// A recorded run with one lock, key changes, no grant events, and no faults other than the crash of holders.
///
/// Inference assumes that a client that enters after others have crashed or released needed one of their permits. So a
/// trial of a semaphore must fill it first.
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
