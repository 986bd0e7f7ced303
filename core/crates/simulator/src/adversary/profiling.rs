//! Measures a [`TimingProfile`], and derives from it the times at which a search's [adversary](super) may end a fault.
//!
//! A profile has *waits*, the durations of the clients' timers, and *margins*, the amounts by which a client considers
//! its lease expired before the server does. An expiry at 10 s and a wait of 3 s give end times on both sides of 7 s.

use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ClientEvent, Event, EventKind, GrantEvent, LockEvent};

use super::{Adversary, EndTimes, FaultEnd, ProfileTruncation, TimingProfile};
use crate::sink::{Recorder, Sink};
use crate::state::{ClientItem, Pending, Recovery};
use crate::world::{StepStatus, World};
use crate::{Backend, Model, NodeContext, NotApplicable, Plan};

impl TimingProfile {
    /// Runs `plan` without an adversary and records its timings.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] if a client sends a command that the server model does not support.
    pub fn measure(plan: &Arc<Plan>) -> Result<TimingProfile, NotApplicable> {
        let backend = Model::new(plan.clone());
        let Ok(mut world) = World::new(plan.clone(), backend, Recorder::default(), Choices::defaults());
        let mut waits = Vec::new();
        let mut previous = Vec::new();
        let mut finished = false;
        for _ in 0..Self::MAX_STEPS {
            if world.step() != Ok(StepStatus::Running) {
                finished = true;
                break;
            }
            let timers: Vec<(ClientId, Time)> = world.timers().chain(world.ends_of_work()).collect();
            let new = timers.iter().filter(|timer| !previous.contains(*timer));
            waits.extend(new.map(|(client, at)| (*client, at.since(world.now))).filter(|(_, wait)| *wait > Span::ZERO));
            previous = timers;
        }
        world.check_supported()?;
        let events = world.into_sink().events;
        let margins = margins(&events).filter(|margin| *margin > Span::ZERO);
        let (waits, more_waits) = first_distinct(waits.into_iter());
        let (margins, more_margins) = first_distinct(margins);
        let truncation = ProfileTruncation { steps: !finished, waits: more_waits, margins: more_margins };
        Ok(TimingProfile { waits, margins, truncation, polling_reduction_disabled: false })
    }
}

/// Returns the first [`TimingProfile::MAX_TIMINGS`] distinct values, and whether there were more.
fn first_distinct<T: PartialEq>(values: impl Iterator<Item = T>) -> (Arc<[T]>, bool) {
    let mut distinct = Vec::new();
    for value in values {
        if distinct.contains(&value) {
            continue;
        }
        if distinct.len() == TimingProfile::MAX_TIMINGS {
            return (distinct.into(), true);
        }
        distinct.push(value);
    }
    (distinct.into(), false)
}

/// Returns, for each acquisition, the server's lease expiry minus the expiry that the client assumes.
fn margins(events: &[Event]) -> impl Iterator<Item = Span> + '_ {
    let mut expiries: Vec<(ClientId, Time)> = Vec::new();
    events.iter().filter_map(move |event| match &event.kind {
        EventKind::Grant { event: GrantEvent::Granted { holder, expires_at: Some(at), .. }, .. } => {
            expiries.push((*holder, *at));
            None
        }
        EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquired { valid_for, .. }, .. } } => {
            let (_, end) = expiries.iter().rev().find(|(holder, _)| holder == client)?;
            Some(end.since(event.at + (*valid_for)?))
        }
        _ => None,
    })
}

impl<B: Backend, S: Sink> World<B, S> {
    fn timers(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::Client { client, item: ClientItem::Timer { .. }, .. } => Some((*client, at)),
            _ => None,
        })
    }

    /// Returns the scheduled start and wake-up times of clients, except those that are only repeating a retry loop.
    fn wake_ups(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::Client { client, item: ClientItem::Timer { .. }, .. } => {
                (self.is_running(*client) && !self.is_polling(*client)).then_some((*client, at))
            }
            Pending::EndOfWork(request) => Some((request.client, at)),
            Pending::Recovery(Recovery::Restart(client)) => Some((*client, at)),
            Pending::SlowRequest { request, .. } => Some((request.client, at)),
            _ => None,
        })
    }

    /// Returns whether `client` has yet to start, or a fault that has not ended may be delaying it. Any such fault
    /// may, except the pause of another client.
    fn may_be_delayed(&self, client: ClientId) -> bool {
        let mut faults = self.adversary.iter().flat_map(|adversary| &adversary.active);
        let pauses_another = |end| match end {
            FaultEnd::Recovery(Recovery::Resume(paused)) | FaultEnd::LateAnswer(paused) => paused != client,
            FaultEnd::Recovery(_) | FaultEnd::Delivery(_) => false,
        };
        self.is_absent(client) || faults.any(|fault| !pauses_another(fault.end))
    }

    /// Adds the profile-derived candidate end times between now and `until`.
    pub(crate) fn add_profile_end_times(&self, until: Time, end_times: &mut EndTimes) {
        let Some(Adversary { profile, .. }) = &self.adversary else { return };
        // Fast path: `add_around` would reject every time in such a short gap.
        if until.since(self.now) <= Span(3) {
            return;
        }
        // Adds the times 1 µs before and after `at`, if both lie strictly between `now + 1 µs` and `until`.
        let mut add_around = |at: Time| {
            if at > self.now + Span(2) && at + Span(1) < until && !end_times.contains(&(at + Span(1))) {
                end_times.push(at - Span(1));
                end_times.push(at + Span(1));
            }
        };
        let hidden_expiries = self.nodes.iter().enumerate().flat_map(|(index, state)| {
            self.backend.hidden_expiries(NodeContext { node: NodeId(index as u8), now: self.now, clock: &state.clock })
        });
        for expiry in self.lease_expiries().chain(hidden_expiries).chain(self.visibility_deadlines()) {
            // A hidden expiry, such as that of an etcd lease without keys, is not an event, so only this call adds it.
            add_around(expiry);
            let waits = profile.waits.iter().map(|(_, wait)| wait);
            waits.chain(profile.margins.iter()).for_each(|timing| add_around(expiry - *timing));
        }
        // Makes the delayed client's timer fire just before or just after another client wakes up.
        for (client, wait) in profile.waits.iter().filter(|(client, _)| self.may_be_delayed(*client)) {
            self.wake_ups().filter(|(other, _)| other != client).for_each(|(_, at)| add_around(at - *wait));
        }
    }
}

#[cfg(test)]
mod tests {
    use locklab_scenario::Scenario;

    use super::*;

    /// Profiles one client that runs a work step for each of these durations.
    fn truncation(millis: impl Iterator<Item = usize>, runs: u32) -> ProfileTruncation {
        let steps: Vec<String> = millis.map(|millis| format!("{millis}ms")).collect();
        let text = format!(
            r#"
title = "timers"
lock.kind = "token-lua"
client = [{{ name = "A", steps = {steps:?}, runs = {runs} }}]
expect.events = ["A.finished"]
"#
        );
        let scenario = Scenario::parse("timers", &text).expect("valid scenario");
        let plan =
            Plan::new(&scenario, locklab_locks::find("token-lua").expect("built-in lock")).expect("compatible lock");
        TimingProfile::measure(&Arc::new(plan)).expect("supported commands").truncation()
    }

    #[test]
    fn truncation_is_reported_only_beyond_a_limit() {
        assert!(!truncation(1..=TimingProfile::MAX_TIMINGS, 2).any());
        let complete = ProfileTruncation::default();
        assert_eq!(truncation(1..=TimingProfile::MAX_TIMINGS + 1, 1), ProfileTruncation { waits: true, ..complete });
        assert_eq!(truncation(1..=10, 60), ProfileTruncation { steps: true, ..complete });
    }
}
