//! What clients are used to: so long each waits by itself, and so much earlier than its service it takes its lease to be over.
//!
//! Where a fault ends while nothing else happens, it still matters when: what a client then waits for comes before or after the end of a lease, or what another client
//! waits for. So an adversary also ends a fault where that changes, which is a habit earlier.

use std::sync::Arc;

use super::{Adversary, End, Instants};
use crate::choices::Choices;
use crate::history::{ClientEvent, Event, GrantEvent, LockEvent, What};
use crate::sim::sink::{Recorder, Sink};
use crate::sim::state::{ForClient, Lift, Pending};
use crate::sim::world::{Progress, World};
use crate::sim::{Instant, Model, NotApplicable, Parts, Plan, check_modelled};
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

/// How long clients wait for their next step in a run without faults, and how much earlier than the service they take a lease to be over.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Habits {
    waits: Arc<[(ClientId, Span)]>,
    margins: Arc<[Span]>,
    /// Whether nothing is left out of what clients do again and again.
    pub(in crate::sim) is_patient: bool,
}

/// So many steps of the run are looked at.
const STEPS: usize = 500;

/// More habits than any lock and its clients have: later ones are left out.
const MOST: usize = 16;

impl Habits {
    /// The habits of a plan's clients.
    ///
    /// # Errors
    ///
    /// [`NotApplicable`] where a client asks a server for what its model does not know.
    pub fn of(plan: &Arc<Plan>) -> Result<Habits, NotApplicable> {
        let parts = Model::new(plan.clone());
        let Ok(mut world) = World::new(plan.clone(), parts, Recorder::default(), Choices::scripted());
        let mut waits = Vec::new();
        let mut known = Vec::new();
        for _ in 0..STEPS {
            if world.step() != Ok(Progress::Going) {
                break;
            }
            let timers: Vec<(ClientId, Time)> = world.timers().collect();
            let new = timers.iter().filter(|timer| !known.contains(*timer));
            waits.extend(new.map(|(client, at)| (*client, at.since(world.now))).filter(|(_, wait)| *wait > Span::ZERO));
            known = timers;
        }
        let events = world.into_sink().events;
        check_modelled(&events)?;
        let margins = margins(&events).filter(|margin| *margin > Span::ZERO);
        Ok(Habits { waits: first(waits.into_iter()), margins: first(margins), is_patient: false })
    }

    /// The same for an adversary that also ends faults among what clients do again and again.
    pub fn patient(self) -> Habits {
        Habits { is_patient: true, ..self }
    }
}

/// The first different ones.
fn first<T: PartialEq>(all: impl Iterator<Item = T>) -> Arc<[T]> {
    let mut first = Vec::new();
    for habit in all {
        if first.len() < MOST && !first.contains(&habit) {
            first.push(habit);
        }
    }
    first.into()
}

/// How much earlier than the service clients took their leases to be over.
fn margins(events: &[Event]) -> impl Iterator<Item = Span> + '_ {
    let mut ends: Vec<(ClientId, Time)> = Vec::new();
    events.iter().filter_map(move |event| match &event.what {
        What::Grant { event: GrantEvent::Granted { holder, ends: Some(at), .. }, .. } => {
            ends.push((*holder, *at));
            None
        }
        What::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquired { valid_for, .. }, .. } } => {
            let (_, end) = ends.iter().rev().find(|(holder, _)| holder == client)?;
            Some(end.since(event.at + (*valid_for)?))
        }
        _ => None,
    })
}

impl<P: Parts, S: Sink> World<P, S> {
    fn timers(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::ForClient { client, item: ForClient::Timer { .. }, .. } => Some((*client, at)),
            _ => None,
        })
    }

    /// When clients wake or begin by themselves, but for those that only ask again.
    fn appointments(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::ForClient { client, item: ForClient::Timer { .. }, .. } => {
                (self.runs(*client) && !self.asks_again(*client)).then_some((*client, at))
            }
            Pending::Lift(Lift::Restart(client)) => Some((*client, at)),
            _ => None,
        })
    }

    /// Whether a fault that lasts has stopped a client, or may have: whoever is stopped does by habit what comes next.
    fn may_be_stopped(&self, client: ClientId) -> bool {
        let open = self.adversary.iter().flat_map(|adversary| &adversary.open);
        open.into_iter().any(|open| !matches!(open.end, End::Lift(Lift::Resume(of)) if of != client))
    }

    /// Adds the instants before `until` from which on a habit leads to just before, or just behind, the end of a lease or what another client waits for.
    pub(in crate::sim) fn add_decisive(&self, until: Time, instants: &mut Instants) {
        let is_quiet = until.since(self.now) > Span(3);
        let Some(Adversary { habits, .. }) = self.adversary.as_ref().filter(|_| is_quiet) else { return };
        let mut add = |at: Time| {
            if at > self.now + Span(2) && at + Span(1) < until && !instants.contains(&(at + Span(1))) {
                instants.push(at - Span(1));
                instants.push(at + Span(1));
            }
        };
        let unseen = self.nodes.iter().enumerate().flat_map(|(index, state)| {
            self.parts.lapses(Instant { node: NodeId(index as u8), now: self.now, clock: &state.clock })
        });
        for ends in self.endings().chain(unseen) {
            let waits = habits.waits.iter().map(|(_, wait)| wait);
            waits.chain(habits.margins.iter()).for_each(|habit| add(ends - *habit));
        }
        for (client, wait) in habits.waits.iter().filter(|(client, _)| self.may_be_stopped(*client)) {
            self.appointments().filter(|(of, _)| of != client).for_each(|(_, at)| add(at - *wait));
        }
    }
}
