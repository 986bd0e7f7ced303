//! Converts a violation found by a search into scenario faults and choices, and confirms it by replaying them.

use std::sync::Arc;

use super::Cost;
use super::sink::Onlooker;
use crate::check::{Judge, Property, Verdict};
use crate::choices::{Choices, Taken};
use crate::history::{EndReason, History};
use crate::scenario::{Fault, FaultKind, Moment, Scenario, Trigger, written_faults};
use crate::sim::{MAX_STEPS, Model, Placed, Plan, Recorder, Sink, World, moment};
use crate::time::{Span, Time};

/// A run that violates a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attack {
    /// The violated property.
    pub property: Property,
    /// The run's cost. Its time is the start of the violation.
    pub cost: Cost,
    /// The faults, in injection order.
    pub faults: Vec<Fault>,
    /// The non-default choices, numbered as in an ordinary run with these faults.
    pub taken: Vec<Taken>,
    /// The time at which to stop the run, or `None` if it terminates.
    pub until: Option<Time>,
}

/// The reason why a replay did not confirm a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unconfirmed {
    /// The replay does not violate the property.
    Absent,
    /// The replay hit the step limit before the violation.
    TooLate,
}

/// A run that exceeds this number of steps is assumed not to terminate.
const BOUND: u64 = 50_000;

/// The longest fault duration that a scenario can express.
const EVER: Span = Span::from_secs(365 * 24 * 3_600);

impl Attack {
    /// Returns whether both describe the same run and their violations start at the same time.
    pub fn is_run_of(&self, other: &Attack) -> bool {
        (self.cost, &self.faults, &self.taken) == (other.cost, &other.faults, &other.taken)
    }

    /// Extracts the counterexample from a world that violates `property`. `layer` gives its fault and choice counts.
    pub(super) fn new(
        plan: &Plan,
        property: Property,
        layer: Cost,
        world: &World<Model, Onlooker>,
    ) -> Result<Attack, Unconfirmed> {
        let (placed, taken) = (world.placed_faults(), world.choices().taken());
        // The plan has faults only if the search uses scripted faults.
        let mut faults = plan.faults.clone();
        for fault in placed {
            let at = match fault.by_clock {
                true => Moment { trigger: Trigger::Start, occurrence: 1, plus: fault.at.since(Time::START) },
                false => {
                    let history = play(plan, &faults, taken, Some(fault.at));
                    let (trigger, occurrence) =
                        history.events.get(..fault.seen as usize).and_then(moment).ok_or(Unconfirmed::Absent)?;
                    Moment { trigger, occurrence, plus: Span::ZERO }
                }
            };
            faults.push(Fault { kind: with_length(fault), at });
        }
        // Prefer a run that terminates, then one that stops at a whole second, then one that stops at the violation.
        let shows = world.now();
        let whole = Time((shows.0 / 1_000_000 + 2) * 1_000_000);
        let cuts = [None, Some(whole), Some(shows)];
        let played = |until| Ok((until, broken_from(plan, &faults, taken, until, property)?));
        let found = cuts.into_iter().map(played).find(|found| *found != Err(Unconfirmed::Absent));
        let (until, began) = found.unwrap_or(Err(Unconfirmed::Absent))?;
        Ok(Attack { property, cost: layer.lasting(began), faults, taken: taken.to_vec(), until })
    }

    /// Returns the `--set` overrides that turn `scenario` into this run.
    ///
    /// The first sets `fault`. A second sets `until` if the run must be stopped or the scenario's own limit might hide
    /// the violation.
    pub fn settings(&self, plan: &Plan, scenario: &Scenario) -> Vec<(String, String)> {
        let last = || self.play(plan).events.last().map(|event| event.at + Span::from_secs(1));
        let until = self.until.or_else(|| scenario.until.and_then(|_| last()));
        let faults = ("fault".to_owned(), written_faults(&self.faults, &plan.header));
        let until = until.map(|until| ("until".to_owned(), until.since(Time::START).to_string()));
        [faults].into_iter().chain(until).collect()
    }

    /// Replays the run in the simulator.
    pub fn play(&self, plan: &Plan) -> History {
        play(plan, &self.faults, &self.taken, self.until)
    }
}

impl AsRef<Cost> for Attack {
    fn as_ref(&self) -> &Cost {
        &self.cost
    }
}
fn play(plan: &Plan, faults: &[Fault], taken: &[Taken], until: Option<Time>) -> History {
    let (Recorder { events }, _) = play_for(Recorder::default(), plan, faults, taken, until);
    History { header: plan.header.clone(), events }
}

fn play_for<S: Sink>(sink: S, plan: &Plan, faults: &[Fault], taken: &[Taken], until: Option<Time>) -> (S, EndReason) {
    // A run with a time limit gets more steps, because polling through a long lease can take very many.
    let most = if until.is_some() { MAX_STEPS } else { BOUND };
    let plan = Arc::new(Plan { faults: faults.to_vec(), until, order_is_chosen: true, ..plan.clone() });
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, Choices::replayed(taken.to_vec()));
    let Ok(end) = world.play(most);
    (world.into_sink(), end)
}

/// Replays a run and returns the start of its violation. Without `until`, the run must terminate.
fn broken_from(
    plan: &Plan,
    faults: &[Fault],
    taken: &[Taken],
    until: Option<Time>,
    property: Property,
) -> Result<Time, Unconfirmed> {
    let judge = Judge::start(&plan.header, [property]);
    let (Onlooker { judge, .. }, end) = play_for(Onlooker::new(judge), plan, faults, taken, until);
    let violation = match judge.verdict(property) {
        Verdict::Broken { evidence } => evidence.into_iter().next(),
        Verdict::Holds | Verdict::Unknown | Verdict::NotApplicable => None,
    };
    match violation {
        Some(violation) if until.is_some() || end == EndReason::Quiet => Ok(violation.from),
        None if until.is_some() && end == EndReason::Bound => Err(Unconfirmed::TooLate),
        _ => Err(Unconfirmed::Absent),
    }
}

/// Fills in the duration of an injected fault. A fault that never ended becomes permanent, or lasts [`FOREVER`].
fn with_length(placed: &Placed) -> FaultKind {
    let lasted = placed.ends.map(|ends| ends.since(placed.at));
    match placed.kind.clone() {
        FaultKind::Pause { client, task, .. } => FaultKind::Pause { client, task, length: lasted },
        FaultKind::Cut { from, to, .. } => FaultKind::Cut { from, to, length: lasted },
        FaultKind::Failover { to, .. } => FaultKind::Failover { to, after: lasted.unwrap_or(EVER) },
        // `data_kept` has no meaning without a restart.
        FaultKind::Down { node, data_kept, .. } => {
            FaultKind::Down { node, restart: Some(lasted.unwrap_or(EVER)), data_kept }
        }
        kind => kind,
    }
}
//@ Attack Counterexample, taken choices, Absent NotReproduced, TooLate StepLimit, BOUND TERMINATION_STEPS, EVER FOREVER, is_run_of is_same_run, placed injected, shows detected_at, whole rounded_up, cuts time_limits, played confirm, found confirmed, began start, settings overrides, play replay, play_for replay_into, most max_steps, broken_from violation_start, judge checker, with_length with_duration, lasted duration, last after_last_event
