//! Runs scenarios with the user's program in place of their lock.

mod calibration;
mod plan;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use locklab_core::api::review::{Program, ProgramRun, TrialError};
use locklab_core::choices::Choices;
use locklab_core::history::{Event, EventKind, GrantEvent};
use locklab_core::scenario::Scenario;
use locklab_core::time::Time;
use locklab_core::tr;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use self::calibration::Calibration;
use super::launch::{ClientCode, Launch, LiveRun};
use super::servers::Servers;
use crate::clock::source::Clock;
use crate::error::{FirstFailure, LiveError, LiveErrorKind};
use crate::transform::Transform;

/// A program's run tolerates a lag of the TTL divided by this. Unlike a lock's tolerance, it cannot be simulated.
const TOLERANCE_DIVISOR: u32 = 10;

/// The file descriptor limit to request, which is the maximum on macOS. Parallel runs exceed the usual 1,024.
const WANTED_DESCRIPTORS: u64 = 10_240;

/// The lock key and the number of nodes. Scenarios that agree on both share a calibration.
type CalibrationKey = (Arc<str>, u8);

/// A user's program. It can run several scenarios at once.
#[derive(Debug)]
pub struct Adapter {
    command: String,
    server_binary: Option<PathBuf>,
    calibrations: Mutex<BTreeMap<CalibrationKey, Calibration>>,
    /// After the adapter or a server has failed, no further run starts.
    failure: FirstFailure,
}

impl Adapter {
    /// Prepares to run a shell command as each client. `command` must come from the user's own command line.
    pub fn new(command: &str, server_binary: Option<PathBuf>) -> Adapter {
        raise_descriptor_limit();
        let (calibrations, failure) = Default::default();
        Adapter { command: command.to_owned(), server_binary, calibrations, failure }
    }

    /// Runs a scenario on the wall clock with its durations divided by `scale`, and the program in place of its lock.
    ///
    /// # Errors
    /// Fails if the protocol cannot express the scenario, if the adapter or a server fails, or if the machine is too
    /// busy to calibrate the program.
    pub fn run_scenario(&self, scenario: &Scenario, scale: u32, choices: &Choices) -> Result<LiveRun, LiveError> {
        let mut scenario = scenario.clone();
        Transform { scale, ..Transform::NONE }.apply(&mut scenario);
        // Reject an unsupported scenario before the calibration, which takes seconds.
        plan::plan(&scenario, &Calibration::none())?;
        let mut run = self.launch(&scenario, &self.calibration(&scenario)?, scale, choices)?;
        run.history.events.iter_mut().for_each(truncate_to_millis);
        Ok(run)
    }

    fn calibration(&self, scenario: &Scenario) -> Result<Calibration, LiveError> {
        let mut known = self.calibrations.lock().expect("a calibration panicked");
        let key = (scenario.lock.keys[0].clone(), plan::node_count(scenario));
        if let Some(calibration) = known.get(&key) {
            return Ok(calibration.clone());
        }
        let run =
            |trial: &Scenario| reject_if_late(self.launch(trial, &Calibration::none(), 1, &Choices::defaults())?);
        let calibration = Calibration::measure(scenario, run).inspect_err(|error| self.failure.record(error))?;
        Ok(known.entry(key).or_insert(calibration).clone())
    }

    fn launch(
        &self,
        scenario: &Scenario,
        calibration: &Calibration,
        scale: u32,
        choices: &Choices,
    ) -> Result<LiveRun, LiveError> {
        let plan = Arc::new(plan::plan(scenario, calibration)?);
        let launch = Launch {
            tolerance: Duration::from_micros(plan.params[0].ttl.micros()) / TOLERANCE_DIVISOR,
            plan,
            choices,
            clock: Clock::Wall { scale },
            servers: &Servers::Redis { binary: self.server_binary.as_deref() },
            clients: ClientCode::Program { command: &self.command, watchdog: &calibration.watchdog },
            failure: &self.failure,
        };
        launch.run()
    }
}

impl Program for Adapter {
    fn run(&self, scenario: &Scenario) -> Result<ProgramRun, TrialError> {
        match self.run_scenario(scenario, 1, &Choices::defaults()).and_then(reject_if_late) {
            Ok(LiveRun { history, log, .. }) => Ok(ProgramRun { history, log }),
            Err(error) if error.kind == LiveErrorKind::NotApplicable => Err(TrialError::NotTried(error.message)),
            Err(error) if error.kind == LiveErrorKind::Late => Err(TrialError::Inconclusive(error.message)),
            Err(error) => Err(TrialError::Fatal(error.into())),
        }
    }
}

/// Rejects a late run, from which nothing may be concluded about the program.
fn reject_if_late(run: LiveRun) -> Result<LiveRun, LiveError> {
    let Some(lateness) = run.lateness else { return Ok(run) };
    let hint = tr!("use a longer TTL, or retry when the machine is idle");
    Err(LiveError::new(LiveErrorKind::Late, lateness.message()).with_hint(hint))
}

fn raise_descriptor_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.map_or(WANTED_DESCRIPTORS, |maximum| maximum.min(WANTED_DESCRIPTORS));
    // If this fails, a run that needs more descriptors reports it.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: current.map(|current| current.max(wanted)), maximum });
}

/// Drops the microseconds, which are only noise in a real program's run.
fn truncate_to_millis(event: &mut Event) {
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
