//! Derives the [`Coverage`] of a run from its events.

use std::sync::Arc;

use smallvec::{SmallVec, smallvec};

use super::state::RunState;
use super::{Coverage, Situation};
use crate::history::{ClientEvent, Effect, EventKind, FaultEvent, GrantEvent, Header, LockEvent, Operation, Phase};
use crate::wire::{ClientId, LockId};

/// Watches one run for each [`Situation`], and for the lines of the definition that it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoverageTracker {
    pub coverage: Coverage,
    /// The clients that have started, and neither finished nor crashed.
    running: SmallVec<[ClientId; 8]>,
    /// The last lease that ended without its holder's release, until the lock is granted again.
    unreleased: Option<(LockId, ClientId)>,
    /// Present if a quorum of nodes determines the holder.
    votes: Option<Votes>,
}

/// The client that wrote each lock's key on each node.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Votes {
    keys: Arc<[String]>,
    nodes: usize,
    /// Indexed by lock, and then by node.
    owners: SmallVec<[Option<ClientId>; 8]>,
}

impl CoverageTracker {
    pub fn new(header: &Header) -> CoverageTracker {
        let votes = header.uses_quorum().then(|| Votes {
            keys: header.locks.iter().map(|lock| lock.key.clone()).collect(),
            nodes: header.independent_nodes(),
            owners: smallvec![None; header.locks.len() * header.independent_nodes()],
        });
        CoverageTracker { coverage: Coverage::default(), running: SmallVec::new(), unreleased: None, votes }
    }

    /// Lets time pass. Every acquisition has a bare quorum for an instant, so only one that lasts counts.
    pub fn elapse(&mut self, state: &RunState) {
        let Some(votes) = &self.votes else { return };
        let is_bare = |(lock, owners): (LockId, &[Option<ClientId>])| {
            let count = |client| owners.iter().filter(|owner| **owner == Some(client)).count();
            let mut holders = state.leases.of(lock).iter().map(|lease| lease.holder);
            holders.any(|holder| state.section(holder, lock).is_some() && count(holder) == votes.nodes / 2 + 1)
        };
        if (0..).map(LockId).zip(votes.owners.chunks(votes.nodes)).any(is_bare) {
            self.coverage.reach(Situation::BareQuorum);
        }
    }

    /// Processes an event. `before` is the run state immediately before it.
    pub fn step(&mut self, before: &RunState, event: &EventKind) {
        match event {
            EventKind::Sent { location: Some(location), .. } => self.coverage.run(location.line),
            EventKind::Executed { client: Some(_), phase: Phase::Renew, .. } => self.coverage.reach(Situation::Renewal),
            EventKind::Client { client, event: ClientEvent::Started { .. } } if !self.running.contains(client) => {
                self.running.push(*client);
            }
            EventKind::Client { client, event: ClientEvent::Finished { .. } }
            | EventKind::Fault(FaultEvent::Crashed { client }) => self.running.retain(|other| other != client),
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } } => {
                self.on_attempt(before, *client, *lock);
            }
            EventKind::Client { client, event: ClientEvent::Entered { lock, .. } } => {
                self.coverage.reach(Situation::Acquisition);
                self.on_attempt(before, *client, *lock);
            }
            EventKind::Grant { lock, event } => self.on_grant(before, *lock, event),
            EventKind::Effect(effect) => self.on_effect(before, effect),
            EventKind::Key { node, key, record, by, .. } => {
                let Some(votes) = self.votes.as_mut().filter(|votes| usize::from(node.0) < votes.nodes) else { return };
                // A library can put its own prefix before the key.
                let with_prefix = || votes.keys.iter().position(|lock| key.ends_with(lock.as_str()));
                if let Some(lock) = votes.keys.iter().position(|lock| **lock == **key).or_else(with_prefix) {
                    let owner = &mut votes.owners[lock * votes.nodes + usize::from(node.0)];
                    *owner = by.or(*owner).filter(|_| record.is_some());
                }
            }
            _ => {}
        }
    }

    fn on_attempt(&mut self, state: &RunState, client: ClientId, lock: LockId) {
        let rivals = state.iter_clients().filter(|(id, other)| {
            let is_waiting = other.waiting.is_some_and(|waiting| waiting.lock == lock);
            *id != client
                && (is_waiting || state.section(*id, lock).is_some() || state.valid_lease(*id, lock).is_some())
        });
        if rivals.count() >= state.lock(lock).and_then(|lock| lock.permits).unwrap_or(1) as usize {
            self.coverage.reach(Situation::Contention);
        }
    }

    fn on_grant(&mut self, state: &RunState, lock: LockId, event: &GrantEvent) {
        match *event {
            GrantEvent::Ended { grant, by, .. } => {
                let lease = state.leases.find(lock, grant).filter(|lease| by != Some(lease.holder));
                self.unreleased = lease.map(|lease| (lock, lease.holder)).or(self.unreleased);
            }
            GrantEvent::Granted { holder, .. } => {
                if self.unreleased.take_if(|(ended, _)| *ended == lock).is_some_and(|(_, last)| last != holder) {
                    self.coverage.reach(Situation::Takeover);
                }
            }
            GrantEvent::ExpiryChanged { .. } => {}
        }
    }

    fn on_effect(&mut self, state: &RunState, effect: &Effect) {
        let client = effect.client;
        let is_exposed = match state.hold(client, effect.hold) {
            Some((lock, grant)) => state.iter_clients().filter(|(other, _)| *other != client).any(|(other, _)| {
                let overlaps = state.section(other, lock).is_some_and(|theirs| {
                    let own = state.section(client, lock);
                    own.is_none_or(|own| state.sections_conflict(lock, [own.mode, theirs.mode]))
                });
                overlaps || (state.latest_grant(other, lock) > grant && state.valid_lease(client, lock).is_none())
            }),
            None if self.running.iter().any(|other| *other != client) => {
                self.coverage.reach(Situation::Contention);
                true
            }
            None => false,
        };
        if is_exposed && effect.operation != Operation::Read {
            self.coverage.reach(Situation::DataAtRisk);
        }
    }
}
