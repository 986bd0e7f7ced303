//! Runs the trials of `locklab review --exec`, so that Ctrl-C does not have to wait for them.

use std::path::PathBuf;
use std::sync::{Arc, mpsc};
use std::thread;

use locklab_core::lock_review::{OptionalCalls, Program, ProgramRun, TrialError};
use locklab_core::scenario::{FaultTime, Scenario};
use locklab_core::tr;
use locklab_live_driver::Adapter;

use crate::error::CliError;
use crate::execution::STACK_BYTES;
use crate::execution::interrupt::Interrupt;

/// Prepares the user's program for a review.
pub fn review_program(command: &str, server_binary: Option<PathBuf>) -> Result<Arc<dyn Program>, CliError> {
    let program = Arc::new(Adapter::new(command, server_binary));
    Ok(Arc::new(Interruptible { program, interrupt: Interrupt::install() }))
}

/// A program whose runs are abandoned after a signal. Their supervisor processes clean up when the command exits.
struct Interruptible {
    program: Arc<dyn Program>,
    interrupt: Interrupt,
}

impl Program for Interruptible {
    fn run(&self, scenario: &Scenario, starts: &[Option<FaultTime>]) -> Result<ProgramRun, TrialError> {
        let (program, scenario, starts) = (Arc::clone(&self.program), scenario.clone(), starts.to_vec());
        let (sender, result) = mpsc::channel();
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(move || drop(sender.send(program.run(&scenario, &starts))))
            .expect("failed to start a thread");
        self.interrupt.receive(&result).unwrap_or_else(|| Err(TrialError::Inconclusive(tr!("the run did not finish"))))
    }

    fn optional_calls(&self, scenario: &Scenario) -> OptionalCalls {
        self.program.optional_calls(scenario)
    }
}
