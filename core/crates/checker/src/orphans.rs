//! Collects the `orphan_intervals` metric: the intervals in which a lease is *orphaned*, that is, valid but unused.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ActiveLease, ClientEvent, Event, EventKind, GrantEvent, GrantId, LeaveReason, LockEvent};

use super::metric::{Interval, push_interval};
use super::state::RunState;

/// The intervals in which each lease was orphaned.
///
/// Every lease is unused while its release travels to the server. That does not count, unless a fault intervenes.
#[derive(Clone, Debug, Default)]
pub struct Orphans {
    intervals: BTreeMap<(LockId, GrantId), Vec<Interval>>,
    /// The clients with a release in flight, unless a fault has occurred since the release began.
    releasing: BTreeSet<ClientId>,
}

impl Orphans {
    /// Advances time from `state.now` to `until`.
    pub fn elapse(&mut self, state: &RunState, until: Time) {
        for lease in orphaned_leases(state) {
            push_interval(
                self.intervals.entry((lease.lock, lease.grant)).or_default(),
                state.now,
                until.min(lease.expiry()),
            );
        }
    }

    pub fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Client { client, event: ClientEvent::Left { reason: LeaveReason::Releasing, .. } } => {
                self.releasing.insert(*client);
            }
            EventKind::RequestFailed { client, .. }
            | EventKind::Client {
                client,
                event: ClientEvent::Lock { event: LockEvent::Released | LockEvent::ReleaseFailed { .. }, .. },
            } => {
                self.releasing.remove(client);
            }
            EventKind::Fault(_) => self.releasing.clear(),
            // If the holder's own release ended the lease, drop the interval in which that release was in flight.
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, by: Some(by), .. } } => {
                let is_own = before.client(*by).is_some_and(|client| client.last_grant() == Some((*lock, *grant)));
                let is_normal_release = is_own && self.releasing.contains(by);
                if is_normal_release && let Some(intervals) = self.intervals.get_mut(&(*lock, *grant)) {
                    intervals.pop_if(|(_, until)| *until == before.now);
                }
            }
            _ => {}
        }
    }

    /// Returns the union of the intervals. A lease that is still orphaned at the end counts until it expires, or
    /// without an end if the run was cut off.
    pub fn finish(&self, state: &RunState) -> Vec<Interval> {
        let end = |lease: &ActiveLease| if state.is_cut_off() { Time::NEVER } else { lease.expiry() };
        let remaining = orphaned_leases(state).map(|lease| (state.now, end(lease)));
        let sorted: BTreeSet<Interval> = self.intervals.values().flatten().copied().chain(remaining).collect();
        let mut union = Vec::new();
        sorted.into_iter().for_each(|(from, until)| push_interval(&mut union, from, until));
        union
    }
}

/// Returns the leases that are valid although their holder is neither in the critical section nor acquiring.
fn orphaned_leases(state: &RunState) -> impl Iterator<Item = &ActiveLease> {
    state.leases.iter().filter(|lease| lease.is_valid(state.now) && state.is_holder_gone(lease))
}
