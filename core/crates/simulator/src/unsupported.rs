//! Detects runs that use a feature which the server models lack, call a broken script, or give the lock definition a
//! value that it cannot use. Such a run gets no verdict.

use std::sync::Arc;

use locklab_history::EndReason;
use locklab_history::choices::Choices;
use locklab_history::wire::{Command, CommandSpec, script_digest};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_locks::dsl::Definition;
use locklab_servers::Unsupported;
use locklab_servers::redis::{
    MAX_RUN_COST, MAX_SCRIPT_COMMANDS, MAX_SCRIPT_DATA, MAX_SCRIPT_NESTING, MAX_SCRIPT_VALUE, ScriptBudget,
    ScriptFailure, Version,
};

use super::{MAX_STEPS, Model, NotApplicable, Plan, Recorder, Sink, StepStatus, World};

/// Simulates a plan and returns the first command that the server models could not execute.
pub fn first_unsupported(plan: Plan, choices: Choices) -> Option<Unsupported> {
    let plan = Arc::new(plan);
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), choices);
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

    /// Takes a *search step*, which handles one queued event or one expiry. Unlike [`World::step`], this treats an
    /// expiry as a step of its own and lets the adversary schedule timed faults and end active ones.
    ///
    /// # Errors
    ///
    /// Fails if the run has used a command that is not modelled.
    pub fn search_step(&mut self) -> Result<StepStatus, NotApplicable> {
        let Ok(progress) = self.step_with_adversary();
        self.check_supported().map(|()| progress)
    }

    /// Checks that the server models supported every command so far.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] for the first unsupported command, or else the first invalid value.
    pub fn check_supported(&self) -> Result<(), NotApplicable> {
        let Some(unsupported) = self.backend.unsupported.as_deref() else {
            return match &self.backend.invalid_value {
                Some(invalid) => Err(NotApplicable { reason: invalid.message() }),
                None => Ok(()),
            };
        };
        if let Some(failure) = &unsupported.script_failure {
            return Err(NotApplicable {
                reason: describe_script_failure(&self.plan.lock, &unsupported.command, failure),
            });
        }
        let server = match self.plan.redis_settings.version {
            Version::Unspecified => tr!("the simulator"),
            version => tr!("the model of {version}", version = version.to_string()),
        };
        let spec = CommandSpec::find(unsupported.command.name().as_bytes()).filter(|_| self.plan.topology.is_redis());
        let error = match spec {
            Some(spec) if !spec.is_modelled() => tr!("this Redis command is not modelled"),
            _ => Text::same(&unsupported.error),
        };
        let reason = tr!(
            "{server} cannot execute {command}: {error}. If it is a correct Redis command on keys, use a live run, which has real servers",
            server,
            command = unsupported.command_text(),
            error
        );
        Err(NotApplicable { reason })
    }
}

/// Says what went wrong in the script that `command` ran, and on which line of the lock definition.
fn describe_script_failure(lock: &LockSpec, command: &Command, failure: &ScriptFailure) -> Text {
    const MIB: usize = 1 << 20;
    let ScriptBudget { instructions, memory } = ScriptBudget::default();
    let [memory, value, data] = [memory, MAX_SCRIPT_VALUE, MAX_SCRIPT_DATA].map(|bytes| (bytes / MIB) as u64);
    let too_long = tr!(
        "it exceeds the limit of {instructions} instructions, {nesting} nested calls or {commands} commands; check its loops and the size of its values",
        instructions,
        nesting = MAX_SCRIPT_NESTING,
        commands = MAX_SCRIPT_COMMANDS
    );
    let too_large = tr!(
        "it exceeds the limit of {memory} MiB of allocations, {value} MiB for one value or {data} MiB of data in commands",
        memory,
        value,
        data
    );
    let (line, problem) = match failure {
        ScriptFailure::Error { line, message } => (*line, Text::same(message)),
        ScriptFailure::TooLong => (1, too_long),
        ScriptFailure::TooLarge => (1, too_large),
        ScriptFailure::RunTooCostly => {
            return tr!(
                "lock {lock}: its Redis commands exceed the limit of {limit} instructions per run, which also counts the data that they handle; look for a slow script or for data that keeps growing",
                lock = &lock.name,
                limit = MAX_RUN_COST
            );
        }
    };
    // Find the script by its source (EVAL) or digest (EVALSHA), and map its line to a line of the definition.
    let sent = command.arg(1).unwrap_or_default();
    let location = Definition::parse(&lock.source).ok().and_then(|definition| {
        let mut scripts = definition.scripts.into_iter().zip(definition.script_lines);
        let ((name, _), lines) =
            scripts.find(|((_, source), _)| **source == *sent || script_digest(source.as_bytes()) == sent)?;
        Some((name, *lines.get((line as usize).checked_sub(1)?)?))
    });
    let lock = &lock.name;
    match location {
        Some((name, line)) => {
            tr!(
                "lock {lock}: script @{name} failed on line {line} of the definition: {problem}",
                lock,
                name,
                line = line.to_string(),
                problem
            )
        }
        None => tr!("lock {lock}: a script failed: {problem}", lock, problem),
    }
}
