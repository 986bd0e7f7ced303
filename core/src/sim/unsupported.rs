//! Detects runs that use a feature which the server models lack. Such a run gets no verdict.

use std::sync::Arc;

use super::{MAX_STEPS, Model, NotApplicable, NullSink, Plan, Progress, Sink, World};
use crate::choices::Choices;
use crate::history::EndReason;
use crate::servers::Unsupported;
use crate::servers::redis::Version;
use crate::tr;

/// Simulates a plan and returns the first command that the server models could not execute.
pub fn first_unsupported(plan: Plan, choices: Choices) -> Option<Unsupported> {
    let plan = Arc::new(plan);
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), NullSink, choices);
    let Ok(_) = world.run_steps(MAX_STEPS);
    world.backend.unsupported.as_deref().cloned()
}

impl<S: Sink> World<Model, S> {
    /// Runs until the end or for `max_steps` steps, then emits the end event.
    ///
    /// # Errors
    ///
    /// Fails if the run used a command that is not modelled.
    pub fn run_to_end(&mut self, max_steps: u64) -> Result<EndReason, NotApplicable> {
        let Ok(end) = self.run_steps(max_steps);
        self.check_supported().map(|()| end)
    }

    /// Advances to the next search state. Unlike [`World::step`], this treats an expiry as a step of its own and lets
    /// the adversary schedule timed faults and end active ones.
    ///
    /// # Errors
    ///
    /// Fails if the run has used a command that is not modelled.
    pub fn search_step(&mut self) -> Result<Progress, NotApplicable> {
        let Ok(progress) = self.step_with_adversary();
        self.check_supported().map(|()| progress)
    }

    /// Checks that the server models supported every command so far.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] for the first unsupported command.
    pub(crate) fn check_supported(&self) -> Result<(), NotApplicable> {
        let Some(unsupported) = self.backend.unsupported.as_deref() else { return Ok(()) };
        let server = match self.plan.redis_settings.version {
            Version::Unspecified => tr!("the simulator"),
            version => tr!("the model of {version}", version = version.to_string()),
        };
        let reason = tr!(
            "{server} cannot execute {command}: {error}. If the command is correct, run it on real servers with locklab run --live",
            server,
            command = unsupported.command_text(),
            error = unsupported.error.as_str()
        );
        Err(NotApplicable { reason })
    }
}
