//! Converts a violation found by a search into scenario faults and choices, and confirms it by replaying them.

use std::sync::Arc;

use locklab_checker::{Checker, Property, Verdict};
use locklab_history::choices::{Choice, Choices};
use locklab_history::time::{Span, Time};
use locklab_history::{EndReason, History};
use locklab_scenario::{Fault, FaultKind, FaultTime, Scenario, Trigger};
use locklab_simulator::{
    InjectedFault, MAX_STEPS, Model, NotApplicable, Plan, Recorder, Sink, World, last_trigger, time_before_step,
};

use super::Cost;
use super::sink::CheckerSink;

/// A run that violates a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The violated property.
    pub property: Property,
    /// The run's cost. Its time is the start of the violation.
    pub cost: Cost,
    /// The faults, in injection order.
    pub faults: Vec<Fault>,
    /// The start time of each client's process. Empty if the run has the scenario's start times.
    pub starts: Vec<Time>,
    /// The non-default choices, numbered as in an ordinary run with these faults.
    pub choices: Vec<Choice>,
    /// The time at which to stop the run, or `None` if it terminates.
    pub time_limit: Option<Time>,
}

/// The reason why a replay did not confirm a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unconfirmed {
    /// The replay does not violate the property.
    NotReproduced,
    /// The replay hit the step limit before the violation.
    StepLimit,
}

const SECOND: Span = Span::from_secs(1);

/// A run that exceeds this number of steps is assumed not to terminate.
const TERMINATION_STEPS: u64 = 50_000;

/// The longest fault duration that a scenario can express.
const FOREVER: Span = Span::from_secs(365 * 24 * 3_600);

impl Counterexample {
    /// Returns whether both describe the same run and their violations start at the same time.
    pub fn is_same_run(&self, other: &Counterexample) -> bool {
        (self.cost, &self.faults, &self.starts, &self.choices)
            == (other.cost, &other.faults, &other.starts, &other.choices)
    }

    /// Extracts the counterexample from a world that violates `property`. `layer` gives its fault and choice counts.
    pub(super) fn new(
        plan: &Plan,
        property: Property,
        layer: Cost,
        world: &World<Model, CheckerSink>,
    ) -> Result<Counterexample, Unconfirmed> {
        let (injected, choices) = (world.injected_faults(), world.choices().recorded());
        let detected_at = world.now();
        // The first whole second that is more than a second after the violation was detected.
        let rounded_up = Time((detected_at.0 / SECOND.0 + 2) * SECOND.0);
        // A client that has not started yet gets a start time after `rounded_up`, so that it stays out of the way.
        let starts = world.chosen_starts(rounded_up + SECOND);
        let plan = &plan.clone().with_starts(starts.iter().copied());
        let mut faults = Vec::new();
        for fault in injected {
            // A scenario injects a fault either at a fixed time, or at the nth occurrence of an event.
            let at = if fault.is_timed {
                FaultTime { trigger: Trigger::Start, occurrence: 1, delay: fault.at.since(Time::START) }
            } else {
                // A search records no events, so replay the run up to the fault to find the event that triggered it.
                let history = replay(plan, &faults, choices, Some(fault.at));
                let earlier_events = history.events.get(..fault.event_count as usize);
                let time = earlier_events.and_then(|events| match fault.kind {
                    FaultKind::Error { client } => time_before_step(events, client),
                    _ => last_trigger(events).map(|(trigger, occurrence)| FaultTime {
                        trigger,
                        occurrence,
                        delay: Span::ZERO,
                    }),
                });
                time.ok_or(Unconfirmed::NotReproduced)?
            };
            faults.push(Fault { kind: with_duration(fault), at });
        }
        // Prefer a run that terminates, then one that stops at a whole second, then one that stops at the violation.
        // That a job is stuck shows only after the liveness timeout.
        let stalled = rounded_up + plan.header.liveness_timeout;
        for time_limit in [None, Some(rounded_up), Some(detected_at.max(Time(1))), Some(stalled)] {
            let cost = match violation_start(plan, &faults, choices, time_limit, property) {
                Ok(start) => layer.with_time(start),
                Err(Unconfirmed::NotReproduced) => continue,
                Err(Unconfirmed::StepLimit) => return Err(Unconfirmed::StepLimit),
            };
            return Ok(Counterexample { property, cost, faults, starts, choices: choices.to_vec(), time_limit });
        }
        Err(Unconfirmed::NotReproduced)
    }

    /// Returns the searched `scenario` with the faults and start times of this run.
    ///
    /// The scenario's own time limit might hide the violation, so it is moved past the end of the run. A run that does
    /// not terminate gets the counterexample's limit.
    pub fn apply_to(&self, mut scenario: Scenario, plan: &Plan) -> Scenario {
        for ((client, planned), process_start) in scenario.clients.iter_mut().zip(&plan.clients).zip(&self.starts) {
            client.starts = *process_start + planned.worker.start_delay;
        }
        let mut time_limit = self.time_limit;
        if time_limit.is_none() && scenario.time_limit.is_some() {
            time_limit = self.replay(plan).events.last().map(|event| event.at + SECOND);
        }
        Scenario { faults: self.faults.clone(), time_limit, ..scenario }
    }

    /// Replays the run in the simulator.
    pub fn replay(&self, plan: &Plan) -> History {
        replay(&plan.clone().with_starts(self.starts.iter().copied()), &self.faults, &self.choices, self.time_limit)
    }
}

impl AsRef<Cost> for Counterexample {
    fn as_ref(&self) -> &Cost {
        &self.cost
    }
}

fn replay(plan: &Plan, faults: &[Fault], choices: &[Choice], time_limit: Option<Time>) -> History {
    let (Recorder { events }, _) = replay_into(Recorder::default(), plan, faults, choices, time_limit);
    History { header: plan.header.clone(), events }
}

fn replay_into<S: Sink>(
    sink: S,
    plan: &Plan,
    faults: &[Fault],
    choices: &[Choice],
    time_limit: Option<Time>,
) -> (S, Result<EndReason, NotApplicable>) {
    // A run with a time limit gets more steps, because polling through a long lease can take very many.
    let max_steps = if time_limit.is_some() { MAX_STEPS } else { TERMINATION_STEPS };
    let plan = Arc::new(Plan { faults: faults.to_vec(), time_limit, reorders_events: true, ..plan.clone() });
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, Choices::replayed(choices.to_vec()));
    let end = world.run_to_end(max_steps);
    (world.into_sink(), end)
}

/// Replays a run and returns the start of its violation. Without `time_limit`, the run must terminate.
fn violation_start(
    plan: &Plan,
    faults: &[Fault],
    choices: &[Choice],
    time_limit: Option<Time>,
    property: Property,
) -> Result<Time, Unconfirmed> {
    let checker = Checker::new(&plan.header, [property]);
    let (CheckerSink { checker, .. }, end) = replay_into(CheckerSink::new(checker), plan, faults, choices, time_limit);
    let end = end.map_err(|_| Unconfirmed::NotReproduced)?;
    let violation = match checker.verdict(property) {
        Verdict::Violated { evidence } => evidence.into_iter().next(),
        Verdict::Holds | Verdict::Unknown | Verdict::NotTested | Verdict::NotApplicable => None,
    };
    let has_terminated = end == EndReason::Idle;
    match violation {
        Some(violation) if time_limit.is_some() || has_terminated => Ok(violation.from),
        None if time_limit.is_some() && end == EndReason::EventLimit => Err(Unconfirmed::StepLimit),
        _ => Err(Unconfirmed::NotReproduced),
    }
}

/// Fills in the duration of an injected fault. A fault that never ended becomes permanent, or lasts [`FOREVER`].
fn with_duration(injected: &InjectedFault) -> FaultKind {
    let duration = injected.ends.map(|ends| ends.since(injected.at));
    match injected.kind.clone() {
        FaultKind::Pause { client, worker_only, .. } => FaultKind::Pause { client, worker_only, duration },
        FaultKind::StarveRenewal { client, .. } => FaultKind::StarveRenewal { client, duration },
        FaultKind::Crash { client, .. } => FaultKind::Crash { client, restart: duration },
        FaultKind::RefuseWrites { node, error, .. } => FaultKind::RefuseWrites { node, error, duration },
        FaultKind::Partition { from, to, .. } => FaultKind::Partition { from, to, duration },
        FaultKind::SilentPartition { from, to, .. } => FaultKind::SilentPartition { from, to, duration },
        FaultKind::Slow { machine, by, .. } => FaultKind::Slow { machine, by, duration },
        FaultKind::Failover { to, .. } => FaultKind::Failover { to, after: duration.unwrap_or(FOREVER) },
        // `data_kept` describes a restart, so such an outage gets one even if it never ended. Others stay permanent.
        FaultKind::Down { node, data_kept: data_kept @ Some(_), .. } => {
            FaultKind::Down { node, restart: Some(duration.unwrap_or(FOREVER)), data_kept }
        }
        kind => kind,
    }
}
