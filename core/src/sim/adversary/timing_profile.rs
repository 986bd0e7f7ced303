//! Derives candidate fault end times from the clients' timers.
//!
//! The end time of a fault matters even between two events. A client that resumes at `t` and then works for 3 s writes
//! at `t + 3 s`, which may be before or after its lease expires. The outcome changes at `t = expiry - 3 s`, although no
//! event is scheduled there. The adversary therefore also ends faults 1 µs before and 1 µs after:
//!
//! - each lease expiry minus each timer duration or lease margin, and
//! - each wake-up time of another client minus each timer duration of the affected client.
//!
//! This is a heuristic. It misses sums of several durations, timers that only occur after a fault, and anything dropped
//! from the profile (see [`ProfileTruncation`]).

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Adversary, End, Instants};
use crate::choices::Choices;
use crate::history::{ClientEvent, Event, GrantEvent, LockEvent, What};
use crate::sim::sink::{Recorder, Sink};
use crate::sim::state::{ForClient, Lift, Pending};
use crate::sim::world::{Progress, World};
use crate::sim::{Instant, Model, NotApplicable, Parts, Plan, check_modelled};
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

/// Client timer durations and lease safety margins, measured in a fault-free run.
///
/// The search derives candidate fault end times from them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Habits {
    /// The distinct timer durations of each client.
    waits: Arc<[(ClientId, Span)]>,
    /// The distinct amounts by which a client considers its lease expired before the server does.
    margins: Arc<[Span]>,
    truncation: ProfileTruncation,
    pub(super) is_patient: bool,
}

/// The limits that a timing profile hit. If any is set, the search may miss candidate fault end times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProfileTruncation {
    /// The fault-free run had not ended after [`Habits::MAX_STEPS`] steps.
    pub steps: bool,
    /// There were more than [`Habits::MAX_TIMINGS`] distinct timer durations, summed over all clients.
    pub waits: bool,
    /// There were more than [`Habits::MAX_TIMINGS`] distinct lease margins.
    pub margins: bool,
}

impl ProfileTruncation {
    /// Returns whether any limit was hit.
    pub fn any(self) -> bool {
        self.steps || self.waits || self.margins
    }
}

impl Habits {
    /// The maximum number of steps of the fault-free run that are measured.
    pub const MAX_STEPS: usize = 500;

    /// The maximum number of distinct timer durations, and of distinct lease margins. The earliest are kept.
    pub const MAX_TIMINGS: usize = 16;

    /// Runs `plan` without an adversary and records its timings.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] if a client sends a command that the server model does not support.
    pub fn of(plan: &Arc<Plan>) -> Result<Habits, NotApplicable> {
        let parts = Model::new(plan.clone());
        let Ok(mut world) = World::new(plan.clone(), parts, Recorder::default(), Choices::scripted());
        let mut waits = Vec::new();
        let mut known = Vec::new();
        let mut finished = false;
        for _ in 0..Self::MAX_STEPS {
            if world.step() != Ok(Progress::Going) {
                finished = true;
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
        let (waits, more_waits) = first_distinct(waits.into_iter());
        let (margins, more_margins) = first_distinct(margins);
        let truncation = ProfileTruncation { steps: !finished, waits: more_waits, margins: more_margins };
        Ok(Habits { waits, margins, truncation, is_patient: false })
    }

    /// Returns the limits that were hit during measurement.
    pub fn truncation(&self) -> ProfileTruncation {
        self.truncation
    }

    /// Disables the polling reduction, so that faults may also end at every iteration of a retry loop.
    pub fn patient(self) -> Habits {
        Habits { is_patient: true, ..self }
    }
}

/// Returns the first [`Habits::MAX_TIMINGS`] distinct values, and whether there were more.
fn first_distinct<T: PartialEq>(values: impl Iterator<Item = T>) -> (Arc<[T]>, bool) {
    let mut distinct = Vec::new();
    for value in values {
        if distinct.contains(&value) {
            continue;
        }
        if distinct.len() == Habits::MAX_TIMINGS {
            return (distinct.into(), true);
        }
        distinct.push(value);
    }
    (distinct.into(), false)
}

/// Returns, for each acquisition, the server's lease expiry minus the expiry that the client assumes.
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

    /// Returns the scheduled start and wake-up times of clients that are not merely polling.
    fn appointments(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::ForClient { client, item: ForClient::Timer { .. }, .. } => {
                (self.runs(*client) && !self.asks_again(*client)).then_some((*client, at))
            }
            Pending::Lift(Lift::Restart(client)) => Some((*client, at)),
            _ => None,
        })
    }

    /// Returns whether an active fault may be delaying `client`. Only a pause of another client is ruled out.
    fn may_be_stopped(&self, client: ClientId) -> bool {
        let open = self.adversary.iter().flat_map(|adversary| &adversary.open);
        open.into_iter().any(|open| !matches!(open.end, End::Lift(Lift::Resume(of)) if of != client))
    }

    /// Adds the profile-derived candidate end times between now and `until`.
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::locks;
    use crate::scenario::Scenario;

    /// Profiles one client that runs a work step for each of these durations.
    fn truncation(millis: impl Iterator<Item = usize>, runs: u32) -> ProfileTruncation {
        let steps: Vec<String> = millis.map(|millis| format!("{millis}ms")).collect();
        let text = format!(
            r#"
title = "timers"
lock.kind = "token-lua"
client = [{{ name = "A", steps = {steps:?}, runs = {runs} }}]
expect.happens = ["A.finished"]
"#
        );
        let scenario = Scenario::parse("timers", &text).expect("valid scenario");
        let plan = Plan::new(&scenario, locks::find("token-lua").expect("built-in lock")).expect("compatible lock");
        Habits::of(&Arc::new(plan)).expect("supported commands").truncation()
    }

    #[test]
    fn truncation_is_reported_only_beyond_a_limit() {
        assert!(!truncation(1..=Habits::MAX_TIMINGS, 2).any());
        let complete = ProfileTruncation::default();
        assert_eq!(truncation(1..=Habits::MAX_TIMINGS + 1, 1), ProfileTruncation { waits: true, ..complete });
        assert_eq!(truncation(1..=10, 60), ProfileTruncation { steps: true, ..complete });
    }
}
//@ Habits TimingProfile, Habits.of measure, is_patient polling_reduction_disabled, patient without_polling_reduction, habit timing, margins.ends expiries, add_decisive.ends expiry, appointments wake_ups, may_be_stopped may_be_delayed, add_decisive add_profile_end_times, is_quiet has_gap, unseen hidden_expiries, known previous, may_be_stopped.of paused, add_decisive.of other, open active, instants end_times
//@ parts backend, habits profile
