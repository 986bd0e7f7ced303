//! Lets a search's [adversary](super), which injects its faults, also choose when each client process starts.
//!
//! The start of a process is its *arrival*. The first choice of a run is between the scenario's start times and *free
//! arrival*, in which every process is *absent* until the adversary starts it. A process can arrive whenever a fault
//! could end, or at a time that makes one of its steps coincide with a step or a lease expiry of another client. The
//! first process arrives at time zero, because shifting a whole run changes nothing.
//!
//! A process is identified by its first client, `threads[0]`. Its start is queued as a [`Recovery::Restart`].

use std::sync::Arc;

use locklab_history::ClientStep;
use locklab_history::choices::ChoiceKind;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;

use super::{ArrivalState, EndTimes, TimingProfile};
use crate::queue::Rank;
use crate::sink::Sink;
use crate::state::{Pending, Recovery};
use crate::world::World;
use crate::{Backend, Plan};

impl<B: Backend, S: Sink> World<B, S> {
    /// Lets the adversary choose the start times. Call this after [`World::set_adversary`], before the first step.
    ///
    /// `profile` must be measured with [`Plan::with_simultaneous_starts`], so that the runs with free arrival do not
    /// depend on the scenario's start times.
    pub fn allow_free_arrivals(&mut self, profile: TimingProfile) {
        let adversary = self.adversary.as_mut().expect("an adversary is attached");
        adversary.arrivals.offer = Some(profile);
        adversary.chooses_starts = true;
    }

    /// Returns the chosen start time of each client's process, or `fallback` for a process that is still absent. The
    /// result is empty if the run keeps the scenario's start times.
    pub fn chosen_starts(&self, fallback: Time) -> Vec<Time> {
        let arrivals = self.adversary.as_ref().map(|adversary| &adversary.arrivals);
        let Some(ArrivalState { started, .. }) = arrivals.filter(|arrivals| !arrivals.started.is_empty()) else {
            return Vec::new();
        };
        let start = |process| started.iter().find(|(other, _)| *other == process).map_or(fallback, |(_, at)| *at);
        self.plan.clients.iter().map(|client| start(client.threads[0])).collect()
    }

    /// Makes the first choice of a run: 0 keeps the scenario's start times, and 1 is free arrival.
    pub(super) fn choose_arrival_mode(&mut self) {
        let Some(adversary) = &mut self.adversary else { return };
        let Some(profile) = adversary.arrivals.offer.take() else { return };
        if self.choices.choose(ChoiceKind::Arrival, 2) == 0 {
            return;
        }
        adversary.arrivals.changed_profile = adversary.profile != profile;
        adversary.profile = profile;
        adversary.arrivals.absent = self.plan.processes().collect();
        self.queue.retain(|item| !matches!(item, Pending::Recovery(Recovery::Restart(_))));
    }

    /// Returns whether the adversary has yet to start the process of `client`.
    pub(super) fn is_absent(&self, client: ClientId) -> bool {
        let process = self.plan.clients[usize::from(client.0)].threads[0];
        self.adversary.as_ref().is_some_and(|adversary| adversary.arrivals.absent.contains(&process))
    }

    /// Chooses which absent processes start next, all at the same one of `times`. Returns that time, if any start.
    ///
    /// With `must_arrive`, at least one process starts: if no other was chosen, the last that may arrive is forced to.
    pub(super) fn choose_arrivals(&mut self, times: &[Time], must_arrive: bool) -> Option<Time> {
        let absent = self.adversary.as_ref()?.arrivals.absent.clone();
        let forced = if must_arrive { absent.iter().copied().rfind(|process| self.may_arrive(*process)) } else { None };
        let mut chosen: Option<Time> = None;
        for process in absent {
            if !self.may_arrive(process) {
                continue;
            }
            // Once one process starts, the others can only start with it. The search reaches their other times in
            // later steps, or in the branch in which that process stays absent.
            let times = if chosen.is_some() { chosen.as_slice() } else { times };
            let may_wait = chosen.is_some() || forced != Some(process);
            let index = self.choices.choose(ChoiceKind::Duration, times.len() as u32 + u32::from(may_wait));
            // If the process may wait, index 0 keeps it absent.
            let Some(at) = index.checked_sub(may_wait.into()).map(|index| times[index as usize]) else { continue };
            let arrivals = &mut self.adversary.as_mut()?.arrivals;
            arrivals.absent.retain(|other| *other != process);
            Arc::make_mut(&mut arrivals.started).push((process, at));
            self.queue.push(at, Rank::client(process), Pending::Recovery(Recovery::Restart(process)));
            chosen = Some(at);
        }
        chosen
    }

    /// Adds the arrival times before `until` that make a step of an absent client coincide with another client's step
    /// or lease expiry. That lease need not exist yet.
    ///
    /// For example, if A's lease ends at 10 s and B works for 3 s before it locks, B is offered an arrival at 7 s.
    pub(super) fn add_aligned_arrivals(&self, until: Time, times: &mut EndTimes) {
        let clients = || (0..).map(ClientId).zip(&self.plan.clients);
        if !clients().any(|(id, _)| self.is_absent(id)) {
            return;
        }
        // The times to coincide with: the current lease expiries, and the coming steps and expiries of busy clients.
        let mut targets: Vec<Time> = self.lease_expiries().collect();
        for (id, client) in clients().filter(|(id, _)| self.is_running(*id)) {
            let Some(wake_at) = self.backend.busy_until(id) else { continue };
            let wake_at = self.clients[usize::from(id.0)].clock.time_at_monotonic(self.now, wake_at);
            // Which step follows the wake-up is unknown, so try each one after a work step, and the start of a new run.
            let steps = &client.worker.steps;
            let after_work = (1..steps.len()).filter(|next| matches!(steps[next - 1], ClientStep::Work(_)));
            let next_steps = after_work.chain((client.worker.runs > 1).then_some(0));
            for (offset, step) in next_steps.flat_map(|next| steps_with_offsets(&steps[next..])) {
                let lease = matches!(step, ClientStep::Lock { .. }).then(|| step.ttl().unwrap_or(client.worker.ttl));
                targets.extend([Span::ZERO].into_iter().chain(lease).map(|lease| wake_at + offset + lease));
            }
        }
        for (_, client) in clients().filter(|(id, _)| self.is_absent(*id)) {
            for (offset, step) in steps_with_offsets(&client.worker.steps) {
                // How many microseconds the step comes after its target. An acquire also tries a tie, and just over
                // 1 ms, because a server rounds an expiry up to the next millisecond.
                let slack: &[u64] = if matches!(step, ClientStep::Lock { .. }) { &[0, 1, 1_001] } else { &[1] };
                let lead = offset + client.worker.start_delay;
                let aligned =
                    targets.iter().flat_map(|target| slack.iter().map(move |late| *target + Span(*late) - lead));
                for at in aligned.filter(|at| *at > self.now && *at < until) {
                    if !times.contains(&at) {
                        times.push(at);
                    }
                }
            }
        }
    }

    /// Returns whether `process` may start yet. Clients that differ only in name (*twins*) start in scenario order.
    fn may_arrive(&self, process: ClientId) -> bool {
        self.plan.clients[usize::from(process.0)].previous_twin.is_none_or(|twin| !self.is_absent(twin))
    }
}

/// Returns each step that is not work, with the total duration of the work and the calls before it.
fn steps_with_offsets(steps: &[ClientStep]) -> impl Iterator<Item = (Span, ClientStep)> {
    let mut elapsed = Span::ZERO;
    steps.iter().filter_map(move |step| match step {
        ClientStep::Work(work) => {
            elapsed += *work;
            None
        }
        _ => {
            let start = elapsed;
            elapsed += step.duration();
            Some((start, *step))
        }
    })
}

impl Plan {
    /// Returns the first client of each process that starts by itself, as a standby does not.
    pub fn processes(&self) -> impl Iterator<Item = ClientId> {
        (0..)
            .map(ClientId)
            .zip(&self.clients)
            .filter(|(id, client)| client.threads[0] == *id && client.standby_for.is_none())
            .map(|(id, _)| id)
    }

    /// Returns the plan with the start time of each client's process replaced. Clients beyond `starts` keep theirs.
    pub fn with_starts(mut self, starts: impl IntoIterator<Item = Time>) -> Plan {
        self.clients.iter_mut().zip(starts).for_each(|(client, at)| client.starts = at);
        self
    }

    /// Returns the plan with all processes starting at time zero.
    pub fn with_simultaneous_starts(&self) -> Plan {
        self.clone().with_starts(std::iter::repeat(Time::START))
    }
}
