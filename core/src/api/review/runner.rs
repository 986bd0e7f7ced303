//! Runs one trial: in the simulator, as a search, or on a real program.

use std::sync::{Arc, Mutex, PoisonError};

use super::evidence::{TrialRun, Witness};
use super::trial::Trial;
use super::{client_settings, messages, search};
use crate::api::{Checkpoint, Error, LoadedScenario, PreparedRun, RunSpec};
use crate::history::{EndReason, EventKind, History};
use crate::i18n::Text;
use crate::locks::{self, Capability, Identity, LockClient, LockSpec, ServerRequirement};
use crate::replay::{ChoiceSpec, Override};
use crate::scenario::{FaultTime, Scenario};
use crate::servers::redis::Scripting;
use crate::sim::{self, NotApplicable, Plan};
use crate::time::Span;
use crate::wire::NodeId;

/// The number of attempts per TTL in a search. Each one adds states, and the search chooses the arrival times anyway.
const SEARCH_ATTEMPTS_PER_TTL: u64 = 4;

/// The number of runs in which a program may fail to reach a trial's fault or situation.
const PROGRAM_ATTEMPTS: usize = 2;

/// Real lock code that can run a scenario in place of the scenario's own lock.
pub trait Program: Send + Sync {
    /// Runs a scenario once. Several runs can be in progress at a time.
    ///
    /// `starts` has an entry for each client: the event that its start follows, or `None` for the scenario's time.
    ///
    /// # Errors
    /// Fails if the run gives no trustworthy history.
    fn run(&self, scenario: &Scenario, starts: &[Option<FaultTime>]) -> Result<ProgramRun, TrialError>;

    /// Returns what else the program can do with the key and the servers of a scenario that it has run.
    fn optional_calls(&self, scenario: &Scenario) -> OptionalCalls;
}

/// What an adapter supports beyond alternating acquires and releases. See `docs/adapters.md`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OptionalCalls {
    /// The application can extend the lease.
    pub extend: bool,
    /// The holder can acquire the lock again.
    pub reenter: bool,
    /// Several threads can use one lock object.
    pub threads: bool,
    /// An acquire can follow a lost lock that was never released.
    pub skip_release: bool,
}

impl OptionalCalls {
    /// All of them.
    pub const ALL: OptionalCalls = OptionalCalls { extend: true, reenter: true, threads: true, skip_release: true };

    /// Returns the names of the calls that an adapter could have declared, but has not.
    pub(super) fn undeclared(self) -> impl Iterator<Item = &'static str> {
        let calls = [("extend", self.extend), ("reenter", self.reenter), ("threads", self.threads)];
        calls.into_iter().filter(|(_, is_declared)| !is_declared).map(|(name, _)| name)
    }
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

/// What runs the trials.
pub(super) struct Runner {
    /// The lock to simulate. For a program, a built-in lock for the same servers, because a scenario must name one.
    lock: LockSpec,
    program: Option<Arc<dyn Program>>,
    overrides: Vec<Override>,
    /// Whether the lock gets a read timeout that it does not have by itself.
    pub assumes_timeout: bool,
    /// Lua runtimes that have memoized the scripts of earlier trials. Each trial in progress takes one for itself.
    runtimes: Mutex<Vec<Scripting>>,
}

impl Runner {
    pub fn simulator(lock: LockSpec, overrides: &[Override]) -> Runner {
        Runner {
            lock,
            program: None,
            overrides: overrides.to_vec(),
            assumes_timeout: false,
            runtimes: Mutex::default(),
        }
    }

    pub fn program(program: Arc<dyn Program>, nodes: u8) -> Runner {
        let lock = locks::find(if nodes > 1 { "redlock" } else { "token-lua" }).expect("a built-in lock");
        Runner { program: Some(program), ..Runner::simulator(lock.clone(), &[]) }
    }

    /// Returns the lock, unless it is a program.
    pub fn simulated(&self) -> Option<&LockSpec> {
        self.program.is_none().then_some(&self.lock)
    }

    pub fn is_redis(&self) -> bool {
        matches!(self.lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. })
    }

    /// Returns whether the lock renews its lease only when the application asks it to.
    pub fn extends_manually(&self) -> bool {
        let Some(lock) = self.simulated() else { return false };
        let client = lock.build(&lock.default_params("lock".into(), vec![NodeId(0)]), Identity::new("A"));
        client.supports(Capability::Extend) && !client.supports(Capability::Watchdog)
    }

    /// Returns what a program supports. A simulated lock has none of these calls.
    pub fn optional_calls(&self, trial: &Trial) -> OptionalCalls {
        let calls = self.program.as_ref().map(|program| program.optional_calls(&trial.scenario(&self.lock)));
        calls.unwrap_or_default()
    }

    /// Checks that the lock accepts the settings of a fault-free trial.
    pub fn validate(&self, trial: &Trial) -> Result<(), Error> {
        if let Some(lock) = self.simulated() {
            if lock.requires == ServerRequirement::Redis && trial.settings.nodes > 1 {
                return Err(messages::not_a_quorum_lock(&lock.name));
            }
            let params = locks::Params { ttl: trial.settings.ttl, ..lock.default_params("lock".into(), Vec::new()) };
            lock.check(&params).map_err(|error| Error::Invalid { message: error.message(), hint: error.hint() })?;
        }
        let (loaded, lock) = self.spec(trial).load()?;
        Ok(Plan::new(&loaded.scenario, &lock).map(drop)?)
    }

    /// Returns the client settings of a simulated lock in a trial.
    pub fn client_settings(&self, trial: &Trial) -> Vec<String> {
        let loaded = self.simulated().and_then(|_| self.load(trial).ok());
        loaded.map(|loaded| client_settings::describe(&loaded.scenario, &self.lock)).unwrap_or_default()
    }

    pub fn run(&self, trial: &Trial, checkpoint: Checkpoint<'_>) -> Result<TrialRun, TrialError> {
        // The settings are valid, so an error here means that the fault does not fit the lock's servers.
        let loaded = self.load(trial).map_err(|error| TrialError::NotTried(messages::first_error(error)))?;
        if let Some(fault) = trial.search {
            let (runs, note) = search::run(&loaded, &self.lock, fault, checkpoint)?;
            let witnesses =
                runs.into_iter().map(|(scenario, choices, history)| Witness::new(scenario, choices, history));
            return Ok(TrialRun { witnesses: witnesses.collect(), note: Some(note) });
        }
        let ProgramRun { history, log } = match &self.program {
            Some(program) => run_program(&**program, &loaded.scenario, trial)?,
            None => {
                let run = PreparedRun::new(&loaded, &self.lock, ChoiceSpec::Defaults);
                let run = run.map_err(|error| TrialError::NotTried(error.reason))?;
                // A script that fails only after a fault must not hide what the other trials find.
                let history = self.simulate(run).map_err(|error| match trial.faults.is_empty() {
                    true => TrialError::Fatal(error.into()),
                    false => TrialError::Inconclusive(messages::first_error(error.into())),
                })?;
                ProgramRun { history, log: String::new() }
            }
        };
        check_faults(&history).map_err(TrialError::NotTried)?;
        if history.events.last().is_some_and(|event| event.kind == EventKind::End(EndReason::EventLimit)) {
            return Err(TrialError::Inconclusive(messages::event_limit()));
        }
        let witness = Witness { log, ..Witness::new(loaded.scenario, ChoiceSpec::Defaults, history) };
        Ok(TrialRun { witnesses: vec![witness], note: None })
    }

    /// The trials of a review have the same server version, so they can share memoized results.
    fn simulate(&self, run: PreparedRun<'_>) -> Result<History, NotApplicable> {
        let runtimes = || self.runtimes.lock().unwrap_or_else(PoisonError::into_inner);
        let runtime = runtimes().pop().unwrap_or_default();
        let history = run.with_scripting(runtime.clone()).simulate(sim::MAX_STEPS);
        runtimes().push(runtime);
        history
    }

    fn load(&self, trial: &Trial) -> Result<LoadedScenario, Error> {
        let spec = self.spec(trial);
        LoadedScenario::new(&spec.scenario, spec.overrides, spec.lock.as_slice())
    }

    /// Returns the trial as a spec, with the assumed client settings and the user's overrides.
    fn spec(&self, trial: &Trial) -> RunSpec {
        let mut scenario = trial.scenario(&self.lock);
        if self.program.is_none() {
            client_settings::apply(&mut scenario, &self.lock, self.assumes_timeout);
        }
        if trial.search.is_some() {
            let retry = Span(trial.settings.ttl.0 / SEARCH_ATTEMPTS_PER_TTL).min(Span::from_secs(3_600));
            (scenario.lock.retry, scenario.lock.jitter) = (retry, Span::ZERO);
        }
        let overrides =
            self.overrides.iter().map(|setting| client_settings::limit_retries(setting, trial.settings.ttl));
        RunSpec { overrides: overrides.collect(), ..RunSpec::from(&scenario) }
    }
}

/// Returns the first run in which the faults took effect and the situation arose.
fn run_program(program: &dyn Program, scenario: &Scenario, trial: &Trial) -> Result<ProgramRun, TrialError> {
    let mut miss = Text::default();
    for _ in 0..PROGRAM_ATTEMPTS {
        let run = program.run(scenario, &trial.start_triggers())?;
        match check_faults(&run.history).and_then(|()| trial.situation.check(&run.history)) {
            Ok(()) => return Ok(run),
            Err(reason) => miss = reason,
        }
    }
    Err(TrialError::NotTried(miss))
}

fn check_faults(history: &History) -> Result<(), Text> {
    let is_ineffective = history.events.iter().any(|event| matches!(event.kind, EventKind::IneffectiveFault { .. }));
    if is_ineffective { Err(messages::ineffective_fault()) } else { Ok(()) }
}
