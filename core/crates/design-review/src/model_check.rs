//! Has the model checker attack what the ordinary runs of a design have passed.
//!
//! It chooses the start times, the order of events, and the moment, victim and length of one fault. Each search is
//! bounded by states, so its result is the same on every machine.

use std::mem::discriminant;

use locklab_api::recorded_choices;
use locklab_checker::{Harm, Property, Target};
use locklab_compare::FailureMode;
use locklab_compare::sweep::FAULTY_CLIENT;
use locklab_history::Machine;
use locklab_history::time::Span;
use locklab_scenario::{Fault, FaultKind, Scenario};
use locklab_search::{Arrivals, Counterexample, Search, SearchAnswer, SearchOptions, SearchProgress, fault_class};
use locklab_simulator::{FaultBudget, FaultClass};

use super::condition::Condition;
use super::expected::Expected;
use super::judgement::{MissedJob, with_severity};
use super::subject::MeasuredSystem;
use super::trial::{Origin, Trial, stagger};
use super::workload::{Staging, Workload};

/// Each kind of fault that a search injects, with the failure modes that it includes. A counterexample is listed under
/// the first. A search has no operator, and no fault on several servers at once.
const CLASSES: [(FaultClass, &[FailureMode]); 16] = [
    (FaultClass::Crash, &[FailureMode::CrashHolding, FailureMode::CrashMidCall]),
    (FaultClass::CrashRestart, &[FailureMode::CrashHolding, FailureMode::CrashMidCall]),
    (FaultClass::DropReply, &[FailureMode::DropReply]),
    (FaultClass::DropRequest, &[FailureMode::DropReply]),
    (FaultClass::Pause, &[FailureMode::Pause]),
    (FaultClass::PauseWork, &[FailureMode::Pause, FailureMode::PauseWork]),
    (FaultClass::Reset, &[FailureMode::Reset]),
    (FaultClass::Delay, &[FailureMode::DelayRequest, FailureMode::DelayRelease]),
    (FaultClass::Duplicate, &[FailureMode::Duplicate]),
    (FaultClass::Partition, &[FailureMode::Partition, FailureMode::Failover]),
    (FaultClass::PartitionSilent, &[FailureMode::PartitionSilent]),
    (FaultClass::Failover, &[FailureMode::Failover]),
    (FaultClass::CrashServer, &[FailureMode::CrashServer]),
    (FaultClass::CrashDataLoss, &[FailureMode::CrashDataLoss]),
    (FaultClass::Evict, &[FailureMode::Evict]),
    (FaultClass::ClockStep, &[FailureMode::ClockClient, FailureMode::ClockServer]),
];

/// The steps that a search may take for each state of its limit. This ends one that mostly revisits states.
const STEPS_PER_STATE: u64 = 20;

/// The states between two checks of the limit.
const STRIDE: usize = 250;

/// The fault that one model check may inject into each workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Attack {
    NoFault,
    /// The file's fault with this index, with its own length.
    Own(usize),
    /// One fault of any length. See [`CLASSES`].
    Any(FaultClass, &'static [FailureMode]),
}

/// The result of an [`Attack`].
#[derive(Debug)]
pub(super) enum Checked {
    /// No run within the search's bounds does harm.
    Confirmed,
    /// None did, but a search reached its limit or could not decide.
    CutShort,
    Refuted(Box<Trial>),
}

/// One attack on one design.
pub(super) struct ModelCheck<'a> {
    pub measured: &'a MeasuredSystem,
    pub attack: Attack,
    /// What to look for.
    pub properties: Vec<Property>,
    /// Is told the number of new states now and then, and says whether to stop.
    pub is_stopped: &'a mut dyn FnMut(usize) -> bool,
}

impl Attack {
    /// Returns the attacks on a design, most important first.
    pub fn all(scenario: &Scenario) -> Vec<Attack> {
        let kinds = Vec::from_iter(scenario.faults.iter().map(|fault| fault.kind.with_client(FAULTY_CLIENT)));
        let own = (0..kinds.len()).filter(|index| !kinds[..*index].contains(&kinds[*index])).map(Attack::Own);
        [Attack::NoFault]
            .into_iter()
            .chain(own)
            .chain(CLASSES.map(|(class, modes)| Attack::Any(class, modes)))
            .collect()
    }

    /// Returns the condition that must apply to a design, and under which most counterexamples are listed.
    pub fn condition(self) -> Condition {
        self.conditions()[0]
    }

    /// Returns the condition that describes a counterexample. The jump of a clock may be that of a server.
    pub fn condition_of(self, trial: &Trial) -> Condition {
        match (self, trial.scenario.faults.first().map(|fault| &fault.kind)) {
            (Attack::Any(..), Some(FaultKind::ClockJump { machine: Machine::Node(_), .. })) => {
                Condition::Mode(FailureMode::ClockServer)
            }
            _ => self.condition(),
        }
    }

    /// Returns the conditions whose runs the attack includes.
    pub fn conditions(self) -> Vec<Condition> {
        match self {
            Attack::NoFault => vec![Condition::NoFault],
            Attack::Own(_) => vec![Condition::WorstMoment],
            Attack::Any(_, modes) => modes.iter().copied().map(Condition::Mode).collect(),
        }
    }
}

impl ModelCheck<'_> {
    /// Searches the workloads, which share `states`. What the small ones leave goes to the others.
    pub fn run(&mut self, mut states: usize) -> Checked {
        let Some(options) = self.options() else { return Checked::Confirmed };
        // A search picks its own victim, so it needs only one of two workloads that exchange holder and rival.
        let distinct = Vec::from_iter(self.measured.workloads.iter().filter(|workload| !workload.is_mirrored));
        let mut result = Checked::Confirmed;
        for (others, workload) in distinct.into_iter().enumerate().rev() {
            let (checked, used) = self.search(workload, options, states / (others + 1));
            states = states.saturating_sub(used);
            match checked {
                Checked::Confirmed => {}
                Checked::CutShort => result = checked,
                Checked::Refuted(_) => return checked,
            }
        }
        result
    }

    /// Returns `None` if a search has no such fault for this design. Only the ordinary runs test it then.
    fn options(&self) -> Option<SearchOptions> {
        let system = &self.measured.system;
        let (class, size) = match self.attack {
            Attack::NoFault => return Some(SearchOptions::with_budget(FaultBudget::default(), Arrivals::Free)),
            Attack::Own(index) => {
                let fault = &system.scenario.faults[index];
                (fault_class(fault, system.scenario.servers.is_durable(Some(&system.topology())))?, size(&fault.kind))
            }
            // The failover of a consensus store is a crash that keeps the data.
            Attack::Any(FaultClass::Failover, _) if system.topology().is_consensus() => return None,
            // Without a watchdog, nothing runs beside the task, so this is the pause of the process.
            Attack::Any(FaultClass::PauseWork, _) if !self.measured.has_watchdog => return None,
            Attack::Any(class, _) => (class, None),
        };
        let options = SearchOptions::with_budget(FaultBudget::default().with(class, 1), Arrivals::Free);
        Some(size.map_or(options, |size| SearchOptions { durations: options.durations.with(class, size), ..options }))
    }

    fn staging(&self) -> Staging {
        Staging::Search(match self.attack {
            Attack::NoFault => None,
            Attack::Own(_) => Some(Expected(&self.measured.system.scenario).timings()[0]),
            Attack::Any(_, modes) => Some(modes[0]),
        })
    }

    /// Returns the result and the number of states.
    fn search(&mut self, workload: &Workload, mut options: SearchOptions, limit: usize) -> (Checked, usize) {
        let lock = &self.measured.system.lock;
        let scenario = workload.staged(lock, self.staging());
        if workload.relies_on_kept_key(lock) {
            options.arrivals = Arrivals::Scripted;
        }
        let mut properties = self.properties.clone();
        if !matches!(
            (workload.missed_job, self.attack),
            (MissedJob::Harm, _) | (MissedJob::HarmWithoutFault, Attack::NoFault)
        ) {
            properties.retain(|property| *property != Property::NoMissedRun);
        }
        let Ok(mut search) = Search::with_options(&scenario, lock, options, &properties) else {
            return (Checked::CutShort, 0);
        };
        let mut counted = 0;
        while counted < limit && search.steps() < limit as u64 * STEPS_PER_STATE {
            let progress = search.advance(STRIDE);
            // The count drops if the search starts again with absolute times.
            let added = search.states().saturating_sub(counted);
            counted += added;
            if (self.is_stopped)(added) || progress == SearchProgress::Done {
                break;
            }
        }
        search.accept_best();
        let mut result = Checked::Confirmed;
        for (_, answer) in search.answers() {
            match answer {
                SearchAnswer::Holds | SearchAnswer::NotTested => {}
                SearchAnswer::Unknown => result = Checked::CutShort,
                SearchAnswer::Violated(found) => match self.judge(workload, &scenario, &search, &found) {
                    Some(trial) => return (Checked::Refuted(Box::new(trial)), search.states()),
                    // A fault without an end leaves work unfinished in every design.
                    None if matches!(found.property, Property::AllOrNothing | Property::NoMissedRun) => {}
                    // The search stops at a property's first counterexample, which may hide one that counts.
                    None => result = Checked::CutShort,
                },
            }
        }
        (result, search.states())
    }

    /// Judges a counterexample like any other run, and returns it if its harm counts or it has the outdated read that
    /// was sought.
    fn judge(
        &self,
        workload: &Workload,
        searched: &Scenario,
        search: &Search,
        found: &Counterexample,
    ) -> Option<Trial> {
        let scenario = found.apply_to(searched.clone(), search.plan());
        let is_next_run = workload.next_run.is_some_and(|next_run| stagger(&scenario) >= next_run);
        if is_next_run || !scenario.faults.iter().all(|fault| self.allows(fault)) {
            return None;
        }
        let mut outcome = workload.outcome(&found.replay(search.plan()));
        // The run may be cut off at the violation, when other work only seems to be unfinished.
        outcome.harms.retain(|harm| violates(*harm, found.property));
        let is_unjudged = found.property == Property::NoOutdatedRead && outcome.outdated_read.is_some();
        (is_unjudged || !outcome.harms.is_empty()).then(|| Trial {
            scenario,
            choices: recorded_choices(found.choices.clone()),
            outcome: with_severity(outcome),
            origin: Origin::Workload(workload.id, self.staging()),
        })
    }

    /// A class of faults can be wider than the file's fault: on another server, or slower.
    fn allows(&self, fault: &Fault) -> bool {
        let Attack::Own(index) = self.attack else { return true };
        let [found, own] =
            [fault, &self.measured.system.scenario.faults[index]].map(|it| it.kind.with_client(FAULTY_CLIENT));
        match (&found, &own) {
            _ if found.machines() != own.machines() => false,
            (FaultKind::Slow { by, .. }, FaultKind::Slow { by: stated, .. }) => by <= stated,
            (FaultKind::ClockJump { .. }, _) => found == own,
            _ => true,
        }
    }
}

/// Returns whether a violation of `property` is the same kind of harm, whatever its target.
pub(super) fn violates(harm: Harm, property: Property) -> bool {
    Harm::of_property(property, Target::Call).is_some_and(|other| discriminant(&other) == discriminant(&harm))
}

fn size(fault: &FaultKind) -> Option<Span> {
    if let FaultKind::ClockJump { by, .. } = fault { Some(Span(by.unsigned_abs())) } else { fault.duration() }
}
