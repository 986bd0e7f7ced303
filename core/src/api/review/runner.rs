//! Runs one trial: in the simulator, as a search, or on a real program.

use std::sync::Arc;

use super::evidence::{TrialRun, Witness};
use super::messages;
use super::trial::{Trial, TrialKind};
use crate::api::explore::{ExploreJob, ExploreRequest};
use crate::api::{
    CheckedRun, Checkpoint, Error, LoadedScenario, Outcome, RunResult, RunSpec, Step, StopReason, run_job,
};
use crate::explore::Arrivals;
use crate::history::{EndReason, EventKind, History};
use crate::i18n::Text;
use crate::locks::{self, Capability, Identity, LockClient, LockSpec, ServerRequirement};
use crate::replay::Override;
use crate::scenario::Scenario;
use crate::sim::{FaultBudget, FaultClass, Plan};
use crate::wire::NodeId;

/// The number of states after which a search is stopped, to keep the review quick. The report mentions the cutoff.
const MAX_STATES: u64 = 50_000;

/// Real lock code that can run a scenario in place of the scenario's own lock.
pub trait Program: Send + Sync {
    /// Runs a scenario once. Several runs can be in progress at a time.
    ///
    /// # Errors
    /// Fails if the run gives no trustworthy history.
    fn run(&self, scenario: &Scenario) -> Result<ProgramRun, TrialError>;
}

/// A completed run of a [`Program`].
#[derive(Clone, Debug)]
pub struct ProgramRun {
    /// The recorded events.
    pub history: History,
    /// The end of the program's output, apart from its adapter protocol messages.
    pub log: String,
}

/// The reason that a trial gave no verdict.
#[derive(Clone, Debug)]
pub enum TrialError {
    /// The fault cannot be injected into this lock or runtime.
    NotTried(Text),
    /// The trial applies, but did not finish or cannot be trusted.
    Inconclusive(Text),
    /// The review cannot continue.
    Fatal(Error),
}

impl From<Error> for TrialError {
    fn from(error: Error) -> TrialError {
        TrialError::Fatal(error)
    }
}

pub(super) enum Runner {
    Simulator(Box<LockSpec>),
    Program(Arc<dyn Program>),
}

impl Runner {
    pub fn is_simulated(&self) -> bool {
        matches!(self, Runner::Simulator(_))
    }

    pub fn is_redis(&self) -> bool {
        let Runner::Simulator(lock) = self else { return true };
        matches!(lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. })
    }

    /// Returns whether the lock renews its lease only when the application asks it to.
    pub fn extends_manually(&self) -> bool {
        let Runner::Simulator(lock) = self else { return false };
        let client = lock.build(&lock.default_params("lock".into(), vec![NodeId(0)]), Identity::new("A"));
        client.supports(Capability::Extend) && !client.supports(Capability::Watchdog)
    }

    /// Checks that the lock accepts the settings of a fault-free trial.
    pub fn validate(&self, trial: &Trial, overrides: &[Override]) -> Result<(), Error> {
        if let Runner::Simulator(lock) = self {
            if lock.requires == ServerRequirement::Redis && trial.settings.nodes > 1 {
                return Err(messages::not_a_quorum_lock(&lock.name));
            }
            let params = locks::Params { ttl: trial.settings.ttl, ..lock.default_params("lock".into(), Vec::new()) };
            lock.check(&params).map_err(|error| Error::Invalid { message: error.message(), hint: error.hint() })?;
        }
        let (loaded, lock) = self.spec(trial, overrides).load()?;
        Ok(Plan::new(&loaded.scenario, &lock).map(drop)?)
    }

    pub fn run(
        &self,
        trial: &Trial,
        overrides: &[Override],
        checkpoint: Checkpoint<'_>,
    ) -> Result<TrialRun, TrialError> {
        let spec = self.spec(trial, overrides);
        // The settings are valid, so an error here means that the fault does not fit the lock's servers.
        let loaded = LoadedScenario::new(&spec.scenario, spec.overrides.clone(), spec.lock.as_slice())
            .map_err(|error| TrialError::NotTried(messages::first_error(error)))?;
        // Resolving a custom lock tests its scripts. One that fails is a fatal error, even if only in this trial.
        let lock = loaded.lock(&loaded.scenario.lock.kind)?;
        let (run, log) = match (self, trial.kind) {
            (Runner::Simulator(_), TrialKind::Search(class)) => return self.search(trial, spec, class, checkpoint),
            (Runner::Simulator(_), _) => (checked(loaded.run(&lock, spec.resolve_choices(&loaded))?)?, String::new()),
            (Runner::Program(program), _) => {
                let ProgramRun { history, log } = program.run(&loaded.scenario)?;
                (CheckedRun::new(history), log)
            }
        };
        if !run.report.ineffective_faults.is_empty() {
            return Err(TrialError::NotTried(messages::ineffective_fault()));
        }
        if run.history.events.last().is_some_and(|event| event.kind == EventKind::End(EndReason::EventLimit)) {
            return Err(TrialError::Inconclusive(messages::event_limit()));
        }
        let witness = Witness { log, ..Witness::new(trial, run, &loaded.text(), self.is_redis()) };
        Ok(TrialRun { witnesses: vec![witness], note: None })
    }

    /// Returns the trial as a spec, with the user's overrides.
    fn spec(&self, trial: &Trial, overrides: &[Override]) -> RunSpec {
        let lock = match self {
            Runner::Simulator(lock) => lock.as_ref(),
            // A scenario must name a lock. Name a built-in one that uses the same servers; the program replaces it.
            Runner::Program(_) => {
                let name = if trial.settings.nodes > 1 { "redlock" } else { "token-lua" };
                locks::find(name).expect("a built-in lock")
            }
        };
        RunSpec { overrides: overrides.to_vec(), ..RunSpec::from(&trial.scenario(lock)) }
    }

    fn search(
        &self,
        trial: &Trial,
        spec: RunSpec,
        class: FaultClass,
        checkpoint: Checkpoint<'_>,
    ) -> Result<TrialRun, TrialError> {
        let faults = Some(FaultBudget::default().with(class, 1));
        let request = ExploreRequest { faults, arrivals: Arrivals::Scripted, ..ExploreRequest::new(spec) };
        let mut job = ExploreJob::new(&request).map_err(|error| TrialError::NotTried(messages::first_error(error)))?;
        let mut states = 0;
        run_job(&mut job, &mut |step| {
            states += step.work;
            checkpoint(Step::new(0)).or((states >= MAX_STATES).then_some(StopReason::Memory))
        });
        let result = job.shard_result();
        let report = job.merge(&[&result])?;
        if report.stopped.is_some() && states < MAX_STATES {
            return Err(TrialError::Inconclusive(messages::stopped()));
        }
        let mut witnesses = Vec::new();
        for spec in report.counterexamples().filter_map(|(property, _)| result.counterexample(property)) {
            let (loaded, lock) = spec.load()?;
            let run = checked(loaded.run(&lock, spec.resolve_choices(&loaded))?)?;
            witnesses.push(Witness::new(trial, run, &loaded.text(), self.is_redis()));
        }
        Ok(TrialRun { witnesses, note: Some(messages::search_extent(report.states, report.stopped.is_none())) })
    }
}

fn checked(result: RunResult) -> Result<CheckedRun, TrialError> {
    match result.outcome {
        Outcome::Checked(run) => Ok(*run),
        Outcome::NotApplicable { reason, .. } => Err(TrialError::NotTried(reason)),
    }
}
