//! The periods in which a lock was free.

use std::ops::Range;

use locklab_history::time::Time;
use locklab_history::wire::LockId;
use locklab_history::{GrantEnd, Lease, NEVER};

use crate::contract::lease_end::end_reason;
use crate::tolerance::BRIEF_PERCENT;
use crate::trace::Trace;

/// A period in which a lock had no lease.
pub struct Vacancy {
    pub period: Range<Time>,
    /// Whether it began with a loss of data, which no waiter can foresee or be told of.
    pub is_unannounced: bool,
}

/// Returns the vacancies of a lock in order. A grant that is undone at once does not end a vacancy.
pub fn of_lock(trace: &Trace, lock: LockId) -> Vec<Vacancy> {
    if trace.header.untracked().is_some() {
        return Vec::new();
    }
    let mut vacancies = Vec::new();
    let mut free_since = Time::START;
    let mut is_unannounced = false;
    for lease in trace.leases.iter().filter(|lease| lease.lock == lock && !was_undone(trace, lease)) {
        let start = trace.time(lease.start);
        if free_since < start {
            vacancies.push(Vacancy { period: free_since..start, is_unannounced });
        }
        is_unannounced = ended_by_data_loss(lease);
        free_since = free_since.max(trace.end_time(lease));
    }
    if free_since != Time::NEVER {
        vacancies.push(Vacancy { period: free_since..Time::NEVER, is_unannounced });
    }
    vacancies
}

/// Returns those of the ordered `vacancies` that overlap or touch `period`.
pub fn overlapping(vacancies: &[Vacancy], period: Range<Time>) -> impl Iterator<Item = &Vacancy> {
    let first = vacancies.partition_point(|vacancy| vacancy.period.end < period.start);
    vacancies[first..].iter().take_while(move |vacancy| vacancy.period.start <= period.end)
}

/// Returns whether a server lost `lease`, or lost the expiry that its holder had set.
///
/// An expiry that no client set comes from a fault: a failover, for example, can bring back an older one. The lease
/// then ends at a time that no waiter could have known.
fn ended_by_data_loss(lease: &Lease) -> bool {
    let was_set_by_client = lease.last_term().by.is_some();
    end_reason(lease) == Some(GrantEnd::Lost) || !was_set_by_client
}

/// Returns whether `lease` ended almost at once, and its holder never entered the critical section with it.
fn was_undone(trace: &Trace, lease: &Lease) -> bool {
    let hold = trace.hold_at(lease.holder, Some(lease.lock), lease.end);
    let was_used = hold.is_some_and(|hold| hold.entered > lease.start);
    !was_used && lease.end != NEVER && trace.span(lease.start..lease.end) < trace.percent_of_ttl(BRIEF_PERCENT)
}
