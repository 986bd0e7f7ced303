//! Finds a holder that hangs for good, and blocks a client.

use locklab_history::wire::ClientId;
use locklab_history::{EventKind, FaultEvent, History, LeaseIndex, NEVER};

use crate::{LockWait, WaitOutcome};

/// Returns the first client that never resumes from a pause, while its lease stays and keeps another client out.
///
/// A lease stays if it has no TTL, or if only the work hangs and the lease is still being renewed.
pub(super) fn find(history: &History) -> Option<ClientId> {
    history.events.iter().enumerate().find_map(|(position, event)| {
        let EventKind::Fault(FaultEvent::Paused { client, worker_only, duration: None }) = event.kind else {
            return None;
        };
        let ends = [FaultEvent::Resumed { client }, FaultEvent::Crashed { client }].map(EventKind::Fault);
        if history.events[position..].iter().any(|later| ends.contains(&later.kind)) {
            return None;
        }
        let (leases, waits) = (LeaseIndex::new(history), LockWait::find_all(history));
        let mut staying = leases.iter().filter(|lease| {
            let term = lease.last_term();
            let is_kept = term.expires_at.is_none() || (worker_only && term.position > position);
            lease.holder == client && lease.end == NEVER && is_kept
        });
        let is_kept_out = |wait: &LockWait, lock| {
            wait.client != client && wait.needs(lock) && wait.outcome != WaitOutcome::Granted && wait.end > position
        };
        staying.any(|lease| waits.iter().any(|wait| is_kept_out(wait, lease.lock))).then_some(client)
    })
}
