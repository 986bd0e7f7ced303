//! Derives grant events from changes in lock ownership.
//!
//! A grant is one client's lease, from when the servers' data first shows it until it expires or disappears.

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{GrantEnd, GrantEvent, GrantId};
use smallvec::SmallVec;

use super::{HolderRule, Observation, Ownership, Writers};

/// The cause of a change to a server's records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeCause {
    /// A command from the given client, or from an operator if `None`.
    Command(Option<ClientId>),
    /// Expiry, through elapsed time or a jump of the server's clock.
    Expired,
    /// Data loss through a failover, a restart without persistence, or eviction.
    DataLoss,
}

/// Tracks the grants of one lock by comparing successive snapshots of its ownership.
///
/// A driver calls [`update`](Self::update) whenever a record relevant to the lock changes, and
/// [`advance`](Self::advance) when [`next_expiry`](Self::next_expiry) is reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GrantTracker {
    /// Which client wrote each of the lock's keys, fields and members. A driver records each key change here before it
    /// calls `update`.
    pub writers: Writers,
    grant_count: u32,
    active: SmallVec<[(GrantId, Ownership); 1]>,
}

impl GrantTracker {
    /// Returns the active grants, oldest first.
    pub fn active(&self) -> impl Iterator<Item = (GrantId, &Ownership)> {
        self.active.iter().map(|(grant, ownership)| (*grant, ownership))
    }

    /// Returns the earliest expiry time of any active grant.
    pub fn next_expiry(&self) -> Option<Time> {
        self.active.iter().filter_map(|(_, ownership)| ownership.expires_at).min()
    }

    /// Ends the grants that have expired by `now`.
    pub fn advance(&mut self, now: Time, events: &mut Vec<GrantEvent>) {
        self.active.retain(|(grant, ownership)| {
            let expired = ownership.expires_at.is_some_and(|expires_at| expires_at <= now);
            if expired {
                events.push(GrantEvent::Ended { grant: *grant, reason: GrantEnd::Expired, by: None });
            }
            !expired
        });
    }

    /// Applies `rule` to the servers' records and emits the changes in ownership.
    pub fn update(
        &mut self,
        rule: &HolderRule,
        seen: Observation<'_>,
        cause: ChangeCause,
        events: &mut Vec<GrantEvent>,
    ) {
        let owners = rule.holders(seen, &self.writers);
        self.observe(seen.now, &owners, cause, events);
    }

    /// Compares the current owners with the previous snapshot. Emits ended grants first, then changed expiry times,
    /// then new grants.
    ///
    /// A grant continues if a failover moved its record to another node with the same holder.
    fn observe(&mut self, now: Time, owners: &[Ownership], cause: ChangeCause, events: &mut Vec<GrantEvent>) {
        self.advance(now, events);
        let unchanged =
            self.active.len() == owners.len() && self.active.iter().zip(owners).all(|((_, old), new)| old == new);
        if unchanged {
            return;
        }
        let by = match cause {
            ChangeCause::Command(by) => by,
            ChangeCause::Expired | ChangeCause::DataLoss => None,
        };
        let mut unmatched: Vec<Ownership> =
            owners.iter().filter(|new| new.expires_at.is_none_or(|expires_at| expires_at > now)).cloned().collect();
        let mut expiry_changes = Vec::new();
        self.active.retain_mut(|(grant, old)| {
            let Some(position) = continuation(old, &unmatched) else {
                let reason = match cause {
                    ChangeCause::Command(_) => GrantEnd::Removed,
                    ChangeCause::Expired => GrantEnd::Expired,
                    ChangeCause::DataLoss => GrantEnd::Lost,
                };
                events.push(GrantEvent::Ended { grant: *grant, reason, by });
                return false;
            };
            let new = unmatched.remove(position);
            if new.expires_at != old.expires_at {
                expiry_changes.push(GrantEvent::ExpiryChanged { grant: *grant, expires_at: new.expires_at, by });
            }
            *old = new;
            true
        });
        events.append(&mut expiry_changes);
        for ownership in unmatched {
            self.grant_count += 1;
            let grant = GrantId(self.grant_count);
            let Ownership { holder, mode, expires_at, .. } = ownership.clone();
            events.push(GrantEvent::Granted { grant, holder, mode, expires_at, dead_entry: None });
            self.active.push((grant, ownership));
        }
    }
}

/// Returns the index of the lease that continues `old`: the same lease, or else the holder's lease on another node.
fn continuation(old: &Ownership, unmatched: &[Ownership]) -> Option<usize> {
    let same_lease = |new: &Ownership| new.holder == old.holder && new.mode == old.mode && new.lease_id == old.lease_id;
    let on_other_node =
        |new: &Ownership| new.holder == old.holder && new.mode == old.mode && new.lease_id.0 != old.lease_id.0;
    unmatched.iter().position(same_lease).or_else(|| unmatched.iter().position(on_other_node))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use locklab_history::Mode;
    use locklab_history::time::Span;
    use locklab_history::wire::NodeId;

    use super::*;

    const A: ClientId = ClientId(0);
    const B: ClientId = ClientId(1);

    fn second(number: u64) -> Time {
        Time::START + Span::from_secs(number)
    }

    fn ownership(holder: ClientId, expires_at: u64, node: u8, generation: u64) -> Ownership {
        Ownership {
            holder,
            mode: Mode::Exclusive,
            expires_at: Some(second(expires_at)),
            lease_id: (NodeId(node), generation),
        }
    }

    /// Feeds the observations to a tracker and returns a log of the resulting events.
    fn event_log(observations: &[(u64, &[Ownership], ChangeCause)]) -> String {
        let mut tracker = GrantTracker::default();
        let mut log = String::new();
        for (at, owners, cause) in observations {
            let mut events = Vec::new();
            tracker.observe(second(*at), owners, *cause, &mut events);
            for event in events {
                log += &format!("{at}s {event:?}\n");
            }
        }
        log
    }

    #[test]
    fn release_ends_a_grant_and_records_the_releasing_client() {
        let by = |client| ChangeCause::Command(Some(client));
        let log = event_log(&[
            (0, &[ownership(A, 10, 0, 1)], by(A)),
            (5, &[ownership(A, 15, 0, 1)], by(A)),
            (6, &[ownership(A, 15, 0, 1)], by(B)),
            (7, &[], by(B)),
        ]);
        expect![[r#"
            0s Granted { grant: GrantId(1), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(10000000)), dead_entry: None }
            5s ExpiryChanged { grant: GrantId(1), expires_at: Some(Time(15000000)), by: Some(ClientId(0)) }
            7s Ended { grant: GrantId(1), reason: Removed, by: Some(ClientId(1)) }
        "#]]
        .assert_eq(&log);
    }

    #[test]
    fn expiry_precedes_a_new_grant_at_the_same_instant() {
        let by = |client| ChangeCause::Command(Some(client));
        let log = event_log(&[(0, &[ownership(A, 10, 0, 1)], by(A)), (10, &[ownership(B, 20, 0, 2)], by(B))]);
        expect![[r#"
            0s Granted { grant: GrantId(1), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(10000000)), dead_entry: None }
            10s Ended { grant: GrantId(1), reason: Expired, by: None }
            10s Granted { grant: GrantId(2), holder: ClientId(1), mode: Exclusive, expires_at: Some(Time(20000000)), dead_entry: None }
        "#]]
        .assert_eq(&log);
    }

    #[test]
    fn grant_survives_a_failover_only_if_replicated() {
        let granted: (u64, &[Ownership], ChangeCause) = (0, &[ownership(A, 10, 0, 1)], ChangeCause::Command(Some(A)));
        let carried = event_log(&[granted, (3, &[ownership(A, 10, 1, 1)], ChangeCause::DataLoss)]);
        let lost = event_log(&[
            granted,
            (3, &[], ChangeCause::DataLoss),
            (4, &[ownership(B, 14, 1, 1)], ChangeCause::Command(Some(B))),
        ]);
        expect![[r#"
            carried:
            0s Granted { grant: GrantId(1), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(10000000)), dead_entry: None }
            lost:
            0s Granted { grant: GrantId(1), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(10000000)), dead_entry: None }
            3s Ended { grant: GrantId(1), reason: Lost, by: None }
            4s Granted { grant: GrantId(2), holder: ClientId(1), mode: Exclusive, expires_at: Some(Time(14000000)), dead_entry: None }
        "#]]
        .assert_eq(&format!("carried:\n{carried}lost:\n{lost}"));
    }

    #[test]
    fn recreating_the_key_starts_a_new_grant() {
        let by = ChangeCause::Command(Some(A));
        let log = event_log(&[(0, &[ownership(A, 10, 0, 1)], by), (3, &[ownership(A, 13, 0, 2)], by)]);
        expect![[r#"
            0s Granted { grant: GrantId(1), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(10000000)), dead_entry: None }
            3s Ended { grant: GrantId(1), reason: Removed, by: Some(ClientId(0)) }
            3s Granted { grant: GrantId(2), holder: ClientId(0), mode: Exclusive, expires_at: Some(Time(13000000)), dead_entry: None }
        "#]]
        .assert_eq(&log);
    }

    #[test]
    fn grant_ends_exactly_at_its_expiry_time() {
        let mut tracker = GrantTracker::default();
        let mut events = Vec::new();
        tracker.observe(second(0), &[ownership(A, 10, 0, 1)], ChangeCause::Command(Some(A)), &mut events);
        assert_eq!(tracker.next_expiry(), Some(second(10)));
        events.clear();
        tracker.advance(second(10) - Span(1), &mut events);
        assert!(events.is_empty() && tracker.active().count() == 1);
        tracker.advance(second(10), &mut events);
        assert_eq!(events, [GrantEvent::Ended { grant: GrantId(1), reason: GrantEnd::Expired, by: None }]);
        assert_eq!(tracker.next_expiry(), None);
    }
}
