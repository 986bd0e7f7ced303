//! Fault injection for model checking.
//!
//! In a search, the faults do not come from the scenario, but from the code in this module: the *adversary*. Each of
//! its decisions is a *choice point* in [`Choices`](locklab_history::choices::Choices), which an exhaustive search
//! enumerates. A "holds" verdict means that no combination of the choices below violates the property for the given
//! clients and parameters.
//!
//! # Faults
//!
//! The [`FaultBudget`] limits the number of faults of each [`FaultClass`] in one run. A partition separates one client
//! from one server or dependency or, with Sentinel and Cluster, a master from one other machine.
//! Message delays and clock steps are limited by
//! [`Plan::max_delay_and_clock_step`](super::Plan::max_delay_and_clock_step).
//!
//! # Start times
//!
//! A fault can start wherever a scenario could trigger it, so every counterexample can be written as a scenario:
//!
//! - at an [`InjectionPoint`]: right after a client *milestone* (an event such as `acquired`), a send, the execution of
//!   a command or a reply, or
//! - just before the next event that it could affect (a *timed* fault).
//!
//! An error is chosen just before the step that it strikes.
//!
//! # End times
//!
//! The duration of a pause, outage, partition or delay is not chosen up front. The fault stays *active*, and whenever
//! time is about to advance, the adversary either keeps it or ends it at one of these *candidate end times*:
//!
//! - 1 µs after the previous event;
//! - at the next event and, if that is the expiry of a lease or a key, also 1 µs before it;
//! - at the times derived from the [`timing_profile`];
//! - 1 ms after the last event, if nothing else is scheduled.
//!
//! Other end times are not explored. A delayed message always arrives; other faults may last forever unless
//! [`FaultDurations`] bounds them. The start times of clients, their [`arrivals`], are chosen from the same times.
//!
//! # Reductions
//!
//! [`partial_order`] and [`footprint`] identify equivalent orders of simultaneous events, and [`polling`] skips end
//! times inside retry loops. [`symmetry`] identifies states that differ only in the numbering of the nodes.

mod arrivals;
mod budget;
mod budget_syntax;
mod candidates;
mod delay;
mod durations;
mod footprint;
mod late_answer;
mod partial_order;
mod polling;
mod profiling;
pub(super) mod state;
mod symmetry;
mod timing_profile;

pub use budget::{FaultBudget, FaultClass};
pub use budget_syntax::{BudgetError, MAX_FAULTS_PER_CLASS, parse_budget};
pub(super) use durations::EndWindow;
pub use durations::FaultDurations;
pub use footprint::Footprint;
use state::PollCounts;
pub(super) use state::{ActiveFault, Adversary, ArrivalState, DelayedMessage, FaultEnd};
pub use state::{InjectedFault, POLLING_ROUNDS};
pub use timing_profile::{ProfileTruncation, TimingProfile};

use std::sync::Arc;

use locklab_history::choices::ChoiceKind;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ClientEvent, ClientStep, EndReason, Machine};
use locklab_scenario::FaultKind;
use smallvec::{SmallVec, smallvec};

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Pending, Recovery};
use super::trigger;
use super::world::{StepStatus, World};

/// A position, immediately after an event, at which a fault can be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InjectionPoint {
    /// No scenario trigger matches the event, so no fault is injected.
    None,
    /// A client reached a milestone.
    Client(ClientId),
    /// A client is about to execute a step.
    BeforeStep(ClientId, ClientStep),
    /// A client's command is about to go on the wire.
    Sent(ClientId),
    /// A client received a reply.
    Received(ClientId),
    /// A server executed a client's command but has not sent the reply yet.
    Executed(ClientId, NodeId),
}

impl InjectionPoint {
    /// Returns the injection point that follows a client event.
    pub fn after(client: ClientId, event: &ClientEvent) -> InjectionPoint {
        match event {
            ClientEvent::Step { step } => InjectionPoint::BeforeStep(client, *step),
            event if trigger::is_milestone(event) => InjectionPoint::Client(client),
            _ => InjectionPoint::None,
        }
    }
}

/// A callback that receives each candidate fault.
pub(super) type Offer<'a> = dyn FnMut(FaultClass, FaultKind) + 'a;

/// Candidate end times for a fault. There are usually two.
pub(super) type EndTimes = SmallVec<[Time; 4]>;

/// How long after the last event of a run the last candidate end time is.
const AFTER_LAST_EVENT: Span = Span::from_millis(1);

impl<B: Backend, S: Sink> World<B, S> {
    /// Attaches an adversary that injects faults from now on. Advance the world with [`World::search_step`].
    pub fn set_adversary(&mut self, budget: FaultBudget, durations: FaultDurations, profile: TimingProfile) {
        self.adversary = Some(Adversary {
            budget,
            durations,
            profile,
            arrivals: ArrivalState::default(),
            injected: Arc::default(),
            active: SmallVec::new(),
            last_event_at: match durations.bounds(FaultClass::Pause) {
                Some(_) => smallvec![Time::START; self.clients.len()],
                None => SmallVec::new(),
            },
            polls: PollCounts::default(),
            last_dispatch: None,
            last_race: None,
            chooses_starts: false,
            wall_clocks_observable: self.plan.wall_clocks_observable(),
            footprint: Footprint::default(),
            last_machine: None,
            local_client: None,
            symmetry: None,
        });
    }

    /// Returns the remaining fault budget, or `None` if there is no adversary.
    pub fn remaining_budget(&self) -> Option<FaultBudget> {
        self.adversary.as_ref().map(|adversary| adversary.budget)
    }

    /// Returns the faults that the adversary has injected so far.
    pub fn injected_faults(&self) -> &[InjectedFault] {
        self.adversary.as_ref().map_or(&[], |adversary| &adversary.injected)
    }

    /// Returns whether the latest fault is a clock step on the machine that handled the last
    /// [search step](crate::World::search_step). Such a fault could also have been injected slightly later, so the
    /// search is likely to reach this state again.
    pub fn follows_clock_step(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let stepped = |fault: &InjectedFault| match fault.kind {
            FaultKind::ClockJump { machine, .. } => adversary.last_machine == Some(machine),
            _ => false,
        };
        adversary.injected.last().is_some_and(stepped)
    }

    /// Returns whether any event other than an expiry has been dispatched at the current time.
    pub fn has_dispatched_now(&self) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.last_dispatch == Some(self.now))
    }

    /// Returns the time of the last pending event, including expiries, the end of client work and fault deadlines.
    /// Returns the current time if nothing is pending.
    pub fn last_pending_time(&self) -> Time {
        let queued = self.queue.iter().map(|(at, _, _)| at);
        let active = self.adversary.iter().flat_map(|adversary| &adversary.active);
        let queued = queued.chain(active.filter_map(|active| Some(active.window?.to)));
        let records = self.nodes.iter().flat_map(|node| node.records.values().filter_map(|record| record.expires_at));
        queued
            .chain(self.lease_expiries())
            .chain(records)
            .chain(self.entry_expiries())
            .chain(self.busy_until())
            .filter(|at| *at != Time::NEVER)
            .max()
            .unwrap_or(self.now)
    }

    /// Returns whether the end of a fault or the arrival of a client has yet to be chosen.
    pub fn has_open_times(&self) -> bool {
        self.adversary.as_ref().is_some_and(Adversary::has_open_times)
    }

    /// Returns whether more events are due at the current time.
    pub fn is_mid_instant(&self) -> bool {
        self.queue.next_time() == Some(self.now)
    }

    /// Returns whether several machines have an event at the next [instant](locklab_history::time::Time), which makes
    /// their order a choice point.
    pub fn has_order_choice(&self) -> bool {
        self.queue.simultaneous_ranks() > 1
    }

    /// Implements [`World::search_step`].
    pub(super) fn step_with_adversary(&mut self) -> Result<StepStatus, B::Error> {
        self.choose_arrival_mode();
        let expiry = self.next_expiry;
        let queued = self.queue.next_time();
        let expiry_first = queued.is_none_or(|queued| expiry <= queued);
        let next = expiry.min(queued.unwrap_or(Time::NEVER));
        let is_new_instant = self.adversary.as_ref().is_some_and(|adversary| adversary.last_dispatch != Some(next));
        if is_new_instant && next != Time::NEVER {
            self.choose_faults_before(next, expiry_first);
        } else if is_new_instant {
            self.choose_final_end_times();
        }
        let queued = self.queue.next_time();
        match queued {
            None if expiry == Time::NEVER => {
                self.end_step(None);
                return Ok(StepStatus::Finished(EndReason::Idle));
            }
            Some(queued) if queued < expiry => {
                self.advance_to(queued)?;
                // In a race, several machines have or have had events at this instant, so their order may matter.
                let is_race = self.has_order_choice()
                    || self.adversary.as_ref().is_some_and(|adversary| adversary.last_race == Some(queued));
                // With node symmetry, popping an event may first execute other clients' commands, which overtake it.
                let commands_before = self.command_count;
                let item = self.pop_with_symmetry()?;
                let was_overtaken = self.command_count > commands_before;
                self.count_polls(&item);
                if let Some(adversary) = &mut self.adversary {
                    adversary.last_dispatch = Some(queued);
                    adversary.last_race = is_race.then_some(queued);
                    adversary.last_machine = target_machine(&item);
                    if let Some(Machine::Client(client)) = adversary.last_machine
                        && let Some(last_event_at) = adversary.last_event_at.get_mut(usize::from(client.0))
                    {
                        *last_event_at = queued;
                    }
                }
                let start = self.begin_step(&item, is_race);
                self.dispatch(item)?;
                self.inject_triggered()?;
                self.report_stored_values();
                // `start` does not cover the overtaking commands. `None` makes the step conflict with all others.
                self.end_step(if was_overtaken { None } else { start });
            }
            _ => {
                self.advance_to(expiry)?;
                self.report_stored_values();
                self.end_step(None);
            }
        }
        Ok(StepStatus::Running)
    }

    /// Lets the adversary inject faults at `point`. Without an adversary, injects the triggered scenario faults.
    pub(super) fn inject_at(&mut self, point: InjectionPoint) -> Result<(), B::Error> {
        if self.adversary.is_some() { self.choose_faults_at(point) } else { self.inject_triggered() }
    }

    fn choose_faults_at(&mut self, point: InjectionPoint) -> Result<(), B::Error> {
        while let Some((class, kind)) = self.choose_fault(|world, offer| world.offer_faults_at(point, offer)) {
            let (at, event_count) = (self.now, self.event_count);
            self.record_fault(
                class,
                InjectedFault { kind: kind.clone(), at, is_timed: false, event_count, ends: None },
            );
            self.apply_fault(&kind)?;
        }
        Ok(())
    }

    /// Returns the adversary's fault at `index`, or `None` if there is no adversary.
    pub(super) fn injected_kind(&self, index: usize) -> Option<FaultKind> {
        self.adversary.as_ref().map(|adversary| adversary.injected[index].kind.clone())
    }

    /// Chooses at most one of the candidate faults and deducts it from the budget.
    ///
    /// The usual choice is no fault, so the candidates are counted first instead of being collected.
    fn choose_fault(&mut self, candidates: impl Fn(&Self, &mut Offer<'_>)) -> Option<(FaultClass, FaultKind)> {
        if self.adversary.as_ref().is_none_or(|adversary| adversary.budget.is_empty()) {
            return None;
        }
        let mut count = 0;
        candidates(self, &mut |_, _| count += 1);
        // Choice 0 is no fault.
        let chosen_index = self.choices.choose(ChoiceKind::Fault, count + 1).checked_sub(1)?;
        let (mut index, mut chosen) = (0, None);
        candidates(self, &mut |class, kind| {
            if index == chosen_index {
                chosen = Some((class, kind));
            }
            index += 1;
        });
        let chosen = chosen.expect("the chosen index is below the candidate count");
        let adversary = self.adversary.as_mut().expect("an adversary is attached");
        adversary.budget = adversary.budget.with(chosen.0, adversary.budget.count(chosen.0) - 1);
        Some(chosen)
    }

    /// Records an injected fault. If a recovery can end it, it also becomes active, so that its end is chosen later.
    fn record_fault(&mut self, class: FaultClass, mut fault: InjectedFault) {
        let recovery = match &fault.kind {
            FaultKind::Crash { client, .. } if class == FaultClass::CrashRestart => Some(Recovery::Restart(*client)),
            // Without `data_kept`, this is a master that crashes to cause a failover, and it stays down.
            FaultKind::Down { node, data_kept, .. } => {
                data_kept.map(|data_kept| Recovery::Up { node: *node, data_kept })
            }
            FaultKind::Failover { to, .. } => Some(Recovery::Promote(*to)),
            kind => self.recovery_from(kind),
        };
        let start_lower_bound = self.start_lower_bound(&fault);
        let adversary = self.adversary.as_mut().expect("an adversary is attached");
        if let Some(recovery) = recovery {
            let earliest_start = if fault.is_timed { (start_lower_bound + Span(1)).min(fault.at) } else { fault.at };
            // The earliest end follows from the earliest equivalent start, and the latest end from the latest start.
            let limit = self.plan.retry_limit(class).map(|max| (Span(1), max));
            let window = adversary.durations.bounds(class).or(limit).map(|(min, max)| {
                let to = fault.at + max;
                EndWindow { from: (earliest_start + min).max(fault.at).min(to), to, earliest_start }
            });
            fault.ends = window.map(|window| window.to);
            adversary.active.push(ActiveFault {
                index: adversary.injected.len(),
                end: FaultEnd::Recovery(recovery),
                window,
            });
        }
        Arc::make_mut(&mut adversary.injected).push(fault);
    }

    /// Returns the time of the last earlier event that the fault could have affected. Every start after that time, up
    /// to `fault.at`, has the same effect.
    fn start_lower_bound(&self, fault: &InjectedFault) -> Time {
        match (&fault.kind, &self.adversary) {
            _ if !fault.is_timed => fault.at,
            (FaultKind::Pause { client, .. }, Some(adversary)) => {
                adversary.last_event_at.get(usize::from(client.0)).copied().unwrap_or(self.now)
            }
            _ => self.now,
        }
    }

    /// Chooses the timed faults that start, the active faults that end and the clients that arrive, up to the next
    /// event at `next`. `expiry_first` is set if that event is an expiry.
    fn choose_faults_before(&mut self, next: Time, expiry_first: bool) {
        // The last time at which a fault still precedes the event. Within one instant, expiries come first, then
        // faults, then other events.
        let latest = if expiry_first { next - Span(1) } else { next };
        let is_event_due_now = !expiry_first && latest == self.now;
        if latest > self.now || is_event_due_now {
            while let Some((class, kind)) =
                self.choose_fault(|world, offer| world.offer_timed_faults(expiry_first, offer))
            {
                let index = self.injected_faults().len();
                let event_count = self.event_count;
                // Fail a server 1 µs early, so that it can be back up in time for the next event.
                let earlier = next - Span(1);
                let at = if kills_server(&kind) && earlier > self.now { earlier } else { latest };
                self.record_fault(class, InjectedFault { kind, at, is_timed: true, event_count, ends: None });
                self.queue.push(at, Rank::FAULT, Pending::Inject(index));
            }
        }
        if !self.has_open_times() {
            return;
        }
        let earliest = self.now + Span(1);
        let mut end_times: EndTimes = SmallVec::new();
        // Add the candidates at both ends of the gap, unless the gap is just another round of a retry loop.
        if expiry_first || !self.all_clients_polling() {
            if earliest <= next {
                end_times.push(earliest);
            }
            if latest > earliest || is_event_due_now {
                end_times.push(latest);
            }
            if expiry_first && next > earliest {
                end_times.push(next);
            }
        }
        self.add_profile_end_times(latest, &mut end_times);
        self.choose_open_times(&end_times, latest);
    }

    /// Chooses whether active faults end, and which clients arrive, after the last scheduled event.
    fn choose_final_end_times(&mut self) {
        let mut end_times: EndTimes = smallvec![self.now + Span(1), self.now + AFTER_LAST_EVENT];
        self.add_profile_end_times(Time::NEVER, &mut end_times);
        let is_start_of_run = self.adversary.as_ref().is_some_and(|adversary| adversary.last_dispatch.is_none());
        // The queue is empty at the start if no client has arrived yet. The first client arrives at time zero.
        if is_start_of_run {
            end_times = smallvec![self.now];
        }
        self.choose_open_times(&end_times, Time::NEVER);
        // A run must not end before every client has arrived, so force an arrival if nothing else is left to happen.
        if self.queue.next_time().is_none() {
            let at = if is_start_of_run { self.now } else { self.now + AFTER_LAST_EVENT };
            self.choose_arrivals(&[at], true);
        }
        // Nor must it end while a lock owes an answer.
        if self.queue.next_time().is_none() {
            self.deliver_late_answer();
        }
    }

    /// Chooses the arrivals and the ends of faults up to `latest`, among `times`.
    ///
    /// If a client arrives, faults can only end at that same time. Later search steps offer the other end times.
    fn choose_open_times(&mut self, times: &[Time], latest: Time) {
        let mut arrival_times = EndTimes::from_slice(times);
        self.add_aligned_arrivals(latest, &mut arrival_times);
        match self.choose_arrivals(&arrival_times, false) {
            Some(arrival) => self.choose_end_times(&[arrival], latest.min(arrival)),
            None => self.choose_end_times(times, latest),
        }
    }

    /// Chooses, for each active fault, whether it ends by `latest` and when. A fault with a bounded duration is
    /// restricted to its window.
    fn choose_end_times(&mut self, end_times: &[Time], latest: Time) {
        let mut position = 0;
        while let Some(active) = self.adversary.as_ref().and_then(|adversary| adversary.active.get(position).copied()) {
            let started = self.injected_faults()[active.index].at;
            let bounded = active.window.map(|window| window.candidates(self.now, latest, end_times));
            let (ends, must_end) =
                bounded.as_ref().map_or((end_times, false), |(ends, must_end)| (&ends[..], *must_end));
            // A fault ends after it has started. The window of a bounded fault already rules out earlier times.
            let ends = || ends.iter().filter(|at| bounded.is_some() || **at > started);
            // Unless the fault must end, choice 0 keeps it active.
            let count = ends().count() as u32 + u32::from(!must_end);
            let chosen = self.choices.choose(ChoiceKind::Duration, count) as usize + usize::from(must_end);
            match chosen.checked_sub(1).and_then(|index| ends().nth(index)) {
                Some(at) => self.end_fault(position, *at),
                None => position += 1,
            }
        }
    }

    /// Schedules the end of the active fault that has this position.
    fn end_fault(&mut self, position: usize, at: Time) {
        let adversary = self.adversary.as_mut().expect("active faults imply an adversary");
        let ActiveFault { index, end, window } = adversary.active.remove(position);
        let recovery = match end {
            FaultEnd::Recovery(recovery) => recovery,
            FaultEnd::LateAnswer(client) => Recovery::Resume(client),
            FaultEnd::Delivery(message) => {
                let normal_arrival = window.map_or(at, |window| window.earliest_start);
                return self.deliver_delayed(index, message, at, at.since(normal_arrival));
            }
        };
        let fault = &mut Arc::make_mut(&mut adversary.injected)[index];
        fault.ends = Some(at);
        if let Some(EndWindow { to, earliest_start, .. }) = window {
            // Now that the end is known, move the start as far back as the maximum duration allows.
            let max_duration = to.since(fault.at);
            fault.at = (at - max_duration).max(earliest_start);
        }
        self.queue.push(at, Rank::FAULT, Pending::Recovery(recovery));
    }
}

/// Returns whether the fault kills a server and therefore all its connections.
fn kills_server(kind: &FaultKind) -> bool {
    matches!(kind, FaultKind::Down { .. } | FaultKind::Failover { .. })
}

/// Returns the machine that handles a pending event.
fn target_machine(item: &Pending) -> Option<Machine> {
    match item {
        Pending::Client { client, .. } | Pending::Recovery(Recovery::Resume(client) | Recovery::Restart(client)) => {
            Some(Machine::Client(*client))
        }
        Pending::Request { node, .. } => Some(Machine::Node(*node)),
        _ => None,
    }
}
