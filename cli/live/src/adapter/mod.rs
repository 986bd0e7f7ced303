//! Runs scenarios on the user's own lock code, which an adapter exposes as JSON lines. See `docs/adapters.md`.
//!
//! ```text
//! worker (in the driver) --acquire, release--> adapter process --any connections--> proxy --> redis-server
//! ```
//!
//! The event loop, the proxy, the servers and the checker are those of every live run. Only the clients differ.

mod calibration;
pub mod client;
mod gate;
pub mod group;
mod lock;
mod plan;
mod process;
mod protocol;
mod watchdog;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use locklab_core::api::review::{Program, ProgramRun, TrialError};
use locklab_core::choices::Choices;
use locklab_core::history::{Environment, Event, EventKind, GrantEvent};
use locklab_core::locks::Trial;
use locklab_core::scenario::Scenario;
use locklab_core::sim::{Plan, run_with};
use locklab_core::time::Time;
use locklab_core::wire::Reply;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use self::calibration::Calibration;
use self::gate::StartGate;
use self::group::AdapterGroup;
use self::watchdog::Watchdog;
use crate::client::Setup;
use crate::clock::source::Clock;
use crate::driver::context::LiveContext;
use crate::driver::current_executable;
use crate::driver::transform::Transform;
use crate::error::{AdapterProblem, LiveError};
use crate::process::supervisor::Supervisor;
use crate::redis::backend::RedisBackend;
use crate::redis::node::Node;
use crate::redis::server_group::ServerGroup;

/// How often a run is tried if the driver is late.
const MAX_ATTEMPTS: u32 = 5;

/// A run is discarded if the driver was ever late by more than the TTL divided by this.
const LAG_DIVISOR: u64 = 10;

const REAL_TIME: Clock = Clock::Wall { scale: 1 };

/// The lock key and the number of nodes, on which a holder rule depends.
type Layout = (Arc<str>, u8);

/// A user's program. It can run several scenarios at once.
#[derive(Debug)]
pub struct Adapter {
    command: String,
    server_binary: Option<PathBuf>,
    calibrations: Mutex<BTreeMap<Layout, Calibration>>,
    gate: StartGate,
    failure: OnceLock<LiveError>,
}

impl Adapter {
    /// Prepares to run a shell command as each client. `command` must come from the user's own command line.
    pub fn new(command: &str, server_binary: Option<PathBuf>) -> Adapter {
        // Connection pools in parallel runs need more than the usual 1,024 descriptors. A failure shows up later.
        let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
        let current = current.map(|current| current.max(maximum.unwrap_or(u64::MAX).min(10_240)));
        let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum });
        let (calibrations, gate, failure) = Default::default();
        Adapter { command: command.to_owned(), server_binary, calibrations, gate, failure }
    }

    /// Returns the first failure of the adapter or the servers, after which no further run starts.
    fn failure(&self) -> Option<&LiveError> {
        self.failure.get()
    }

    /// Runs a scenario on the wall clock with its durations divided by `scale`, and the program in place of its lock.
    ///
    /// # Errors
    /// Fails if the protocol cannot express the scenario, if the adapter or a server fails, or if the machine is too
    /// busy in every attempt.
    pub fn run_scenario(&self, scenario: &Scenario, scale: u32, choices: &Choices) -> Result<ProgramRun, LiveError> {
        let mut scenario = scenario.clone();
        Transform { scale, prefix: None, merges_nodes: false }.apply(&mut scenario);
        plan::plan(&scenario, &Calibration::none())?;
        let (Trial { mut history, .. }, log) = self.run_on_time(&scenario, &self.calibration(&scenario)?, choices)?;
        if let Environment::Servers { clock, .. } = &mut history.header.environment {
            *clock = Clock::Wall { scale };
        }
        history.events.iter_mut().for_each(round_to_millis);
        Ok(ProgramRun { history, log })
    }

    fn calibration(&self, scenario: &Scenario) -> Result<Calibration, LiveError> {
        let mut known = self.calibrations.lock().expect("a calibration panicked");
        let layout = (scenario.lock.keys[0].clone(), plan::node_count(scenario));
        if let Some(calibration) = known.get(&layout) {
            return Ok(calibration.clone());
        }
        let run = |trial: &Scenario| self.run_on_time(trial, &Calibration::none(), &Choices::defaults());
        let calibration = Calibration::measure(scenario, run).inspect_err(|error| self.remember(error))?;
        Ok(known.entry(layout).or_insert(calibration).clone())
    }

    /// Repeats a run until the driver is on time, and returns it with the adapters' log.
    fn run_on_time(
        &self,
        scenario: &Scenario,
        calibration: &Calibration,
        choices: &Choices,
    ) -> Result<(Trial, String), LiveError> {
        let plan = Arc::new(plan::plan(scenario, calibration)?);
        let mut result = self.attempt(&plan, &calibration.watchdog, choices);
        for _ in 1..MAX_ATTEMPTS {
            if result.as_ref().is_err_and(may_be_transient) {
                result = self.attempt(&plan, &calibration.watchdog, choices);
            }
        }
        result.inspect_err(|error| self.remember(error))
    }

    fn remember(&self, error: &LiveError) {
        if !matches!(error, LiveError::NotApplicable(_) | LiveError::Late { .. }) {
            self.failure.get_or_init(|| error.clone());
        }
    }

    fn attempt(&self, plan: &Arc<Plan>, watchdog: &Watchdog, choices: &Choices) -> Result<(Trial, String), LiveError> {
        let (backend, servers) = self.gate.pass(|| {
            // The runs that are waiting at the gate must not each sit out the same timeout.
            self.failure().cloned().map_or_else(|| self.start(plan, watchdog), Err).inspect_err(|error| {
                if !may_be_transient(error) {
                    self.remember(error);
                }
            })
        })?;
        let max_lag = backend.context.clock.max_lag();
        let record = backend.context.adapters.as_ref().expect("the run has adapters").record.clone();
        let mut history =
            run_with(plan.clone(), backend, choices.clone()).map_err(|error| name_faulty_run(error, plan))?.history;
        let tolerance_ms = plan.params[0].ttl.as_millis() / LAG_DIVISOR;
        if let Some(lag_ms) = max_lag.exceeding(Duration::from_millis(tolerance_ms)) {
            return Err(LiveError::Late { lag_ms, tolerance_ms });
        }
        history.header.environment = Environment::Servers { servers, clock: REAL_TIME };
        let record = record.take();
        Ok((Trial { history, epoch: record.epoch }, record.log.join("\n")))
    }

    /// Starts the servers and the warmed-up adapters. Also returns the servers' version.
    fn start(&self, plan: &Arc<Plan>, watchdog: &Watchdog) -> Result<(RedisBackend, String), LiveError> {
        let locklab = current_executable()?;
        let mut supervisor = Supervisor::start(&locklab)?;
        let ServerGroup { mut nodes, clock_source, version, .. } =
            ServerGroup::launch(self.server_binary.as_deref(), plan, REAL_TIME, &mut supervisor)?;
        let setup = Setup::new(
            &plan.header.scenario,
            "",
            &plan.lock,
            Transform { scale: 1, prefix: None, merges_nodes: false },
        );
        let mut context = LiveContext::new(plan, locklab, setup, clock_source, supervisor)?;
        let servers = nodes.iter().map(|node| node.endpoint().clone()).collect();
        let mut group = AdapterGroup::new(&self.command, plan.clone(), servers, watchdog.clone());
        let masters = &mut nodes[..plan.params[0].nodes.len()];
        for node in masters.iter_mut() {
            for source in watchdog.scripts() {
                node.command(&["SCRIPT", "LOAD", source])?;
            }
        }
        for index in 0..plan.clients.len() {
            group.start(index, 0, &context.clients[index], &mut context.supervisor)?;
            group.await_ready(index, &mut context.clients)?;
            let before: Vec<_> = masters.iter_mut().map(keys).collect::<Result<_, _>>()?;
            group.warm_up(index, &mut context.clients)?;
            for (node, before) in masters.iter_mut().zip(before) {
                for key in keys(node)?.iter().filter(|key| !before.contains(key)) {
                    node.command(&["DEL", key])?;
                }
            }
        }
        context.adapters = Some(group);
        Ok((RedisBackend { nodes, context, deployment: None, heartbeat: None }, version))
    }
}

impl Program for Adapter {
    fn run(&self, scenario: &Scenario) -> Result<ProgramRun, TrialError> {
        self.run_scenario(scenario, 1, &Choices::defaults()).map_err(|error| match error {
            LiveError::NotApplicable(reason) => TrialError::NotTried(reason),
            LiveError::Late { .. } => TrialError::Inconclusive(error.message()),
            _ => TrialError::Fatal(error.into()),
        })
    }
}

/// Adds the scenario's name to an exit that its fault may have caused.
fn name_faulty_run(error: LiveError, plan: &Plan) -> LiveError {
    match error {
        LiveError::Adapter { problem: AdapterProblem::Exited(status), log } if !plan.faults.is_empty() => {
            let problem = AdapterProblem::ExitedUnderFault(status, plan.header.scenario.to_string());
            LiveError::Adapter { problem, log }
        }
        other => other,
    }
}

/// Returns whether a busy machine can cause the error: by a delay, or because another process took a server's port.
fn may_be_transient(error: &LiveError) -> bool {
    matches!(
        error,
        LiveError::Late { .. }
            | LiveError::NotStarted { .. }
            | LiveError::Adapter { problem: AdapterProblem::CannotAcquire(None), .. }
    )
}

/// Drops the microseconds, which are only noise in a real program's run.
fn round_to_millis(event: &mut Event) {
    let expiry = match &mut event.kind {
        EventKind::Grant {
            event: GrantEvent::Granted { expires_at, .. } | GrantEvent::ExpiryChanged { expires_at, .. },
            ..
        } => expires_at.as_mut(),
        EventKind::Key { record: Some(record), .. } => Arc::make_mut(record).expires_at.as_mut(),
        _ => None,
    };
    for time in expiry.into_iter().chain([&mut event.at]).filter(|time| **time != Time::NEVER) {
        time.0 -= time.0 % 1_000;
    }
}

fn keys(node: &mut Node) -> Result<Vec<String>, LiveError> {
    let Reply::Array(keys) = node.command(&["KEYS", "*"])? else { return Ok(Vec::new()) };
    Ok(keys.iter().filter_map(Reply::text).collect())
}
