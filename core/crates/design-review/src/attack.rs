//! The faults with which the model checker attacks a design, one kind at a time.

use locklab_history::Machine;
use locklab_history::time::Span;
use locklab_scenario::{Fault, FaultKind, Scenario};
use locklab_search::{Arrivals, SearchOptions, fault_class};
use locklab_simulator::{FaultBudget, FaultClass};
use locklab_sweep::{FAULTY_CLIENT, FailureMode};

use super::condition::Condition;
use super::expected::Expected;
use super::test_bed::TestBed;
use super::test_run::TestRun;
use super::workload::Preparation;

/// Each kind of fault that a search injects, with the failure modes that it includes. A counterexample is listed under
/// the first. A search has no operator, and no fault on several servers at once.
const CLASSES: [(FaultClass, &[FailureMode]); 16] = [
    // The restart may never come, so this includes a plain crash.
    (FaultClass::CrashRestart, &[FailureMode::CrashHolding, FailureMode::CrashMidCall]),
    (FaultClass::Error, &[FailureMode::Error]),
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

/// The fault that one model check may inject into each workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Attack {
    NoFault,
    /// The file's fault with this index, with its own length.
    Own(usize),
    /// Hosts on a schedule start at any time.
    LateStart,
    /// One fault of any length. See [`CLASSES`].
    Any(FaultClass, &'static [FailureMode]),
}

impl Attack {
    /// Returns the attacks on a design, most important first.
    pub fn all(scenario: &Scenario) -> Vec<Attack> {
        let kinds = Vec::from_iter(scenario.faults.iter().map(|fault| fault.kind.with_client(FAULTY_CLIENT)));
        let own = (0..kinds.len()).filter(|index| !kinds[..*index].contains(&kinds[*index])).map(Attack::Own);
        [Attack::NoFault]
            .into_iter()
            .chain(own)
            .chain([Attack::LateStart])
            .chain(CLASSES.map(|(class, modes)| Attack::Any(class, modes)))
            .collect()
    }

    /// Returns the condition that must apply to a design, and under which most counterexamples are listed.
    pub fn condition(self) -> Condition {
        self.conditions()[0]
    }

    /// Returns the condition that describes a counterexample. The jump of a clock may be that of a server.
    pub fn condition_of(self, test_run: &TestRun) -> Condition {
        match (self, test_run.scenario.faults.first().map(|fault| &fault.kind)) {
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
            Attack::LateStart => vec![Condition::LateStart],
            Attack::Any(_, modes) => modes.iter().copied().map(Condition::Mode).collect(),
        }
    }

    /// Returns `None` if a search has no such fault for this design. Only the ordinary runs test it then.
    pub fn options(self, test_bed: &TestBed) -> Option<SearchOptions> {
        let design = &test_bed.design;
        let (class, size) = match self {
            Attack::NoFault | Attack::LateStart => {
                return Some(SearchOptions::with_budget(FaultBudget::default(), Arrivals::Free));
            }
            Attack::Own(index) => {
                let fault = &design.scenario.faults[index];
                (fault_class(fault, design.scenario.servers.is_durable(Some(&design.topology())))?, size(&fault.kind))
            }
            // The failover of a consensus store is a crash that keeps the data.
            Attack::Any(FaultClass::Failover, _) if design.topology().is_consensus() => return None,
            // Without a watchdog, nothing runs beside the task, so this is the pause of the process.
            Attack::Any(FaultClass::PauseWork, _) if !test_bed.has_watchdog => return None,
            Attack::Any(class, _) => (class, None),
        };
        let options = SearchOptions::with_budget(FaultBudget::default().with(class, 1), Arrivals::Free);
        Some(size.map_or(options, |size| SearchOptions { durations: options.durations.with(class, size), ..options }))
    }

    pub fn preparation(self, scenario: &Scenario) -> Preparation {
        Preparation::Search(match self {
            Attack::NoFault | Attack::LateStart => None,
            Attack::Own(_) => Some(Expected(scenario).timings()[0]),
            Attack::Any(_, modes) => Some(modes[0]),
        })
    }

    /// Ends the faults of a counterexample that were still there at its violation. One of the `file` gets the length
    /// that it has there, and any other this `length`, which the clients must then sit out.
    pub fn end_faults(self, scenario: &mut Scenario, length: Span, file: &Scenario) {
        let length = if let Attack::Own(index) = self { file.faults[index].kind.duration() } else { Some(length) };
        let Some(length) = length else { return };
        scenario.faults.iter_mut().for_each(|fault| fault.kind.end_after(length));
        let longest = scenario.faults.iter().filter_map(|fault| fault.kind.duration()).max().unwrap_or_default();
        scenario.liveness_timeout = scenario.liveness_timeout.map(|timeout| timeout + longest);
    }

    /// A class of faults can be wider than the file's fault: on another server, or slower.
    pub fn allows(self, fault: &Fault, scenario: &Scenario) -> bool {
        let Attack::Own(index) = self else { return true };
        let [found, own] = [fault, &scenario.faults[index]].map(|it| it.kind.with_client(FAULTY_CLIENT));
        match (&found, &own) {
            _ if found.machines() != own.machines() => false,
            (FaultKind::Slow { by, .. }, FaultKind::Slow { by: stated, .. }) => by <= stated,
            (FaultKind::ClockJump { .. }, _) => found == own,
            _ => true,
        }
    }
}

fn size(fault: &FaultKind) -> Option<Span> {
    if let FaultKind::ClockJump { by, .. } = fault { Some(Span(by.unsigned_abs())) } else { fault.duration() }
}
