//! The interface through which a review runs its trials on real lock code.

use locklab_api::Error;
use locklab_history::History;
use locklab_i18n::Text;
use locklab_scenario::{FaultTime, Scenario};

/// Real lock code that can run a scenario in place of the scenario's own lock.
pub trait Program: Send + Sync {
    /// Runs a scenario once. Several runs can be in progress at a time.
    ///
    /// `starts` has an entry for each client: the event that starts it, or `None` to start at the scenario's time.
    ///
    /// # Errors
    /// Fails if the run gives no trustworthy history.
    fn run(&self, scenario: &Scenario, starts: &[Option<FaultTime>]) -> Result<ProgramRun, TrialError>;

    /// Returns the optional calls that the program supports with the key and the servers of `scenario`.
    fn optional_calls(&self, scenario: &Scenario) -> OptionalCalls;
}

/// The calls that a program's adapter supports besides acquire and release. See `docs/review.md`.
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
    /// Every optional call.
    pub const ALL: OptionalCalls = OptionalCalls { extend: true, reenter: true, threads: true, skip_release: true };

    /// Returns the names of the calls that an adapter could have declared, but has not.
    pub(super) fn undeclared(self) -> Vec<&'static str> {
        let calls = [("extend", self.extend), ("reenter", self.reenter), ("threads", self.threads)];
        calls.into_iter().filter(|(_, is_declared)| !is_declared).map(|(name, _)| name).collect()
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
