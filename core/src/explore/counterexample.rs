//! The run that a search has found, as a scenario's faults and choices: whoever plays them again needs no search.

use std::sync::Arc;

use super::Cost;
use super::sink::Onlooker;
use crate::check::{Judge, Property, Verdict};
use crate::choices::{Choices, Taken};
use crate::history::{EndReason, History};
use crate::scenario::{Fault, FaultKind, Moment, Scenario, Trigger, written_faults};
use crate::sim::{MAX_STEPS, Model, Placed, Plan, Recorder, Sink, World, moment};
use crate::time::{Span, Time};

/// A run that breaks a property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attack {
    /// What it breaks.
    pub property: Property,
    /// How simple it is; its length is the instant at which the violation begins.
    pub cost: Cost,
    /// The faults, in the order in which they strike.
    pub faults: Vec<Fault>,
    /// The choices that are not the default, as a run of the scenario with these faults makes them.
    pub taken: Vec<Taken>,
    /// Where the run is cut; `None`: it ends by itself.
    pub until: Option<Time>,
}

/// Why the run of a violation is not an attack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unconfirmed {
    /// An ordinary run with its faults and choices does not break the property.
    Absent,
    /// It shows behind more steps than a run is played.
    TooLate,
}

/// A run that has not ended by itself after so many steps would not end.
const BOUND: u64 = 50_000;

/// As long as a fault can last in a scenario.
const EVER: Span = Span::from_secs(365 * 24 * 3_600);

impl Attack {
    /// Whether both are one run, and show in it at the same instant.
    pub fn is_run_of(&self, other: &Attack) -> bool {
        (self.cost, &self.faults, &self.taken) == (other.cost, &other.faults, &other.taken)
    }

    /// The attack of what was placed and chosen in a world in which the violation shows. `layer`: how many faults and choices it counts as.
    pub(super) fn new(
        plan: &Plan,
        property: Property,
        layer: Cost,
        world: &World<Model, Onlooker>,
    ) -> Result<Attack, Unconfirmed> {
        let (placed, taken) = (world.placed_faults(), world.choices().taken());
        // Those of the scenario, where a search plays them.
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
        let shows = world.now();
        let whole = Time((shows.0 / 1_000_000 + 2) * 1_000_000);
        let cuts = [None, Some(whole), Some(shows)];
        let played = |until| Ok((until, broken_from(plan, &faults, taken, until, property)?));
        let found = cuts.into_iter().map(played).find(|found| *found != Err(Unconfirmed::Absent));
        let (until, began) = found.unwrap_or(Err(Unconfirmed::Absent))?;
        Ok(Attack { property, cost: layer.lasting(began), faults, taken: taken.to_vec(), until })
    }

    /// What makes its scenario that run, key and value, as `--set` takes them: first the faults, then the end, where the run is cut or the scenario's
    /// own end would come before the violation.
    pub fn settings(&self, plan: &Plan, scenario: &Scenario) -> Vec<(String, String)> {
        let last = || self.play(plan).events.last().map(|event| event.at + Span::from_secs(1));
        let until = self.until.or_else(|| scenario.until.and_then(|_| last()));
        let faults = ("fault".to_owned(), written_faults(&self.faults, &plan.header));
        let until = until.map(|until| ("until".to_owned(), until.since(Time::START).to_string()));
        [faults].into_iter().chain(until).collect()
    }

    /// Plays the run again with models.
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

/// Plays a run for whoever looks on, and tells how it ends.
fn play_for<S: Sink>(sink: S, plan: &Plan, faults: &[Fault], taken: &[Taken], until: Option<Time>) -> (S, EndReason) {
    // What shows only behind many steps, such as a wait for a long lease that asks again and again, is cut where it shows.
    let most = if until.is_some() { MAX_STEPS } else { BOUND };
    let plan = Arc::new(Plan { faults: faults.to_vec(), until, order_is_chosen: true, ..plan.clone() });
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, Choices::replayed(taken.to_vec()));
    let Ok(end) = world.play(most);
    (world.into_sink(), end)
}

/// When a run begins to break a property; without a cut it has to end by itself.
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

/// A placed fault with the length that it came to have; one that was never lifted lasts for ever, or as long as a scenario can say.
fn with_length(placed: &Placed) -> FaultKind {
    let lasted = placed.ends.map(|ends| ends.since(placed.at));
    match placed.kind.clone() {
        FaultKind::Pause { client, task, .. } => FaultKind::Pause { client, task, length: lasted },
        FaultKind::Cut { from, to, .. } => FaultKind::Cut { from, to, length: lasted },
        FaultKind::Failover { to, .. } => FaultKind::Failover { to, after: lasted.unwrap_or(EVER) },
        // Without a restart, nothing would be kept.
        FaultKind::Down { node, data_kept, .. } => {
            FaultKind::Down { node, restart: Some(lasted.unwrap_or(EVER)), data_kept }
        }
        kind => kind,
    }
}
