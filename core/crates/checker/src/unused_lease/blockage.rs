//! Finds the clients that an unused lease kept out.

use locklab_history::Header;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;

use super::{Absence, BRIEF_ABSENCE, UnusedLease};
use crate::{LockWait, WaitOutcome};

/// A client that gets the lock loses this much by the usual sleep between two attempts anyway.
const MAX_UNTOLD_DELAY: Span = Span::from_millis(100);

/// A client waited for a lock, or was turned away, behind a lease that nobody was using.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blockage {
    /// The lease.
    pub lease: UnusedLease,
    /// The client's whole wait, which can begin before the lease is unused, and go on after it has ended.
    pub wait: LockWait,
}

impl Blockage {
    /// Returns the blockages of a run, in the order of their `waits`.
    pub(crate) fn find_all(waits: &[LockWait], leases: &[UnusedLease]) -> Vec<Blockage> {
        waits.iter().filter_map(|wait| Blockage::of(*wait, leases)).collect()
    }

    /// Returns the lease that was in the way of `wait`, if one was.
    ///
    /// For a client that got the lock, that is the lease that it had to outwait for longest. For any other, it is the
    /// one that was there at the end.
    fn of(wait: LockWait, leases: &[UnusedLease]) -> Option<Blockage> {
        let end = wait.until();
        let candidates =
            leases.iter().filter(|lease| wait.needs(lease.lock) && !lease.is_shared_with_user && !lease.is_brief());
        let blockages = candidates.map(|&lease| Blockage { lease, wait }).filter(|blockage| {
            let UnusedLease { holder, absence, from, until, .. } = blockage.lease;
            // A client does not wait behind its own pause, or behind the lease that it leaves by giving up.
            let is_own_doing = holder == wait.client && (absence == Absence::Hangs || from >= end);
            !is_own_doing
                && match wait.outcome {
                    WaitOutcome::Granted if absence == Absence::Hangs => {
                        until <= end && blockage.lost_time() > BRIEF_ABSENCE
                    }
                    WaitOutcome::Granted => until <= end && blockage.lost_time() > MAX_UNTOLD_DELAY,
                    WaitOutcome::Refused | WaitOutcome::Open => from <= end && end < until,
                    WaitOutcome::Failed | WaitOutcome::Interrupted => end < until && blockage.lost_time() > Span::ZERO,
                }
        });
        blockages.max_by_key(|blockage| {
            (blockage.lease.absence != Absence::Hangs, blockage.lost_time(), blockage.lease.lock == wait.lock)
        })
    }

    /// Returns the part of the wait in which the lease was unused.
    pub fn lost_time(&self) -> Span {
        self.wait.until().min(self.lease.until).since(self.wait.since.max(self.lease.from))
    }

    /// Returns whether the client was turned away from the scheduled run that the holder had done.
    pub(crate) fn is_in_holders_run(&self, header: &Header) -> bool {
        let period_of = |client: ClientId| header.clients.get(usize::from(client.0))?.every;
        let Blockage { lease, wait } = self;
        (lease.absence, wait.outcome) == (Absence::Finished, WaitOutcome::Refused)
            && is_same_run(period_of, (lease.holder, lease.granted_at), (wait.client, wait.since))
    }
}

/// Returns whether `rival` asks for the scheduled run for which `holder` got its lease. A lock that is kept after the
/// work, a *minimum hold*, is meant to turn that rival away.
pub(crate) fn is_same_run(
    period_of: impl Fn(ClientId) -> Option<Span>,
    (holder, granted_at): (ClientId, Time),
    (rival, asked_at): (ClientId, Time),
) -> bool {
    holder != rival
        && period_of(holder) == period_of(rival)
        && period_of(rival).is_some_and(|period| asked_at.since(granted_at) < period)
}
