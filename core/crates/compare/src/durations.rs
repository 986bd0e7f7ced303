//! The durations of a comparison's faults. Client A holds the lock first, and is the target of client faults.
//!
//! The *next holder* is the client that gets the lock when A's lease expires.

use locklab_history::time::Span;
use locklab_simulator::planner::Fraction;

use super::setup::Setup;
use super::timing::SHORT_WORK;
use super::{FailureMode, Timing};

/// The time, in TTLs, from the expiry of A's lease to a moment during the next holder's work.
const PAST_EXPIRY: Fraction = Fraction::new(1, 6);

/// A time, in TTLs, that outlasts both the lease and the next holder's work.
const PAST_NEXT_HOLDER: Fraction = Fraction::new(5, 3);

/// The delay, in TTLs, of a message that is held up "permanently": longer than another client should have to wait.
const LASTING_DELAY: Fraction = Fraction::times(4);

/// A clock jump, in TTLs, that expires even a fresh lease.
const CLOCK_JUMP: Fraction = Fraction::new(4, 3);

/// The duration of a restart or a failover, as a fraction of [`Timing::work_within_lease`]. It is short because the
/// worst case is a server that is back while A is still working.
const DOWNTIME: Fraction = Fraction::new(1, 15);

/// The time, in TTLs, after which a crashed client restarts. Its lease is then still valid.
const CLIENT_RESTART: Fraction = Fraction::new(1, 3);

/// The time, in TTLs, in which a consensus store elects a new leader: etcd's default of 1 s at the default TTL.
const ELECTION: Fraction = Fraction::new(1, 3);

impl Setup<'_> {
    /// Returns the three durations of pauses, delays and partitions:
    ///
    /// 1. One that ends during the next holder's work if it begins at the end of A's work.
    /// 2. One that ends during the next holder's work if it begins at the start of A's work.
    /// 3. One that ends after the next holder's work.
    ///
    /// With a TTL of 3 s and 1.5 s of work, they are 2 s, 3.5 s and 5 s.
    pub(super) fn fault_durations(&self) -> [Span; 3] {
        [
            self.past_expiry() - self.timing.work_within_lease(self.cell.failure_mode),
            self.past_expiry(),
            self.past_next_holder(),
        ]
    }

    /// Returns the durations of temporary outages: one that only breaks connections, and one that outlasts the lease.
    pub(super) fn outage_durations(&self) -> [Span; 2] {
        [self.downtime(), self.past_expiry()]
    }

    pub(super) fn past_next_holder(&self) -> Span {
        PAST_NEXT_HOLDER.of(self.timing.ttl())
    }

    pub(super) fn lasting_delay(&self) -> Span {
        LASTING_DELAY.of(self.timing.ttl())
    }

    pub(super) fn election(&self) -> Span {
        ELECTION.of(self.timing.ttl())
    }

    pub(super) fn clock_jump(&self) -> Span {
        CLOCK_JUMP.of(self.timing.ttl())
    }

    pub(super) fn downtime(&self) -> Span {
        self.timing.downtime(self.cell.failure_mode)
    }

    pub(super) fn client_restart(&self) -> Span {
        CLIENT_RESTART.of(self.timing.ttl())
    }

    /// Returns the time from A's acquisition to a moment in the next holder's work, after A's lease has expired.
    pub(super) fn past_expiry(&self) -> Span {
        self.timing.ttl() + PAST_EXPIRY.of(self.timing.ttl())
    }
}

impl Timing {
    /// Returns the duration of a restart or a failover.
    pub(super) fn downtime(self, failure_mode: FailureMode) -> Span {
        DOWNTIME.of(self.work_within_lease(failure_mode))
    }

    /// Returns how much of its lease A has used up when it writes. If the work outlasts the TTL, assumes that the lease
    /// was last renewed [`SHORT_WORK`] before the write.
    fn work_within_lease(self, failure_mode: FailureMode) -> Span {
        let work = self.work_under(failure_mode);
        if work < self.ttl() { work } else { SHORT_WORK.of(self.ttl()) }
    }
}
