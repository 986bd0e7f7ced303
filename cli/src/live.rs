//! Connects [`locklab_live`] to the CLI's progress display and exit codes.

use locklab_core::choices::Choices;
use locklab_core::sim::Run;
use locklab_core::tr;
pub use locklab_live::{
    Adapter, Capabilities, Clock, Diagnosis, LiveError, LiveOptions, LiveRequest, Risk, probe, run_helper_process,
};

use crate::error::CliError;
use crate::output::progress::ProgressLine;

/// Runs a scenario against real servers. Wall-clock runs show the elapsed time.
pub fn run(request: LiveRequest<'_>, options: &LiveOptions, choices: Choices) -> Result<Run, LiveError> {
    let mut progress = None;
    locklab_live::run(request, options, choices, |duration| {
        let label = tr!("of {duration} (wall clock)", "/ {duration}（真实时钟）", duration);
        progress = Some(ProgressLine::with_timer(&label, options.language));
    })
}

impl From<LiveError> for CliError {
    fn from(error: LiveError) -> CliError {
        let (message, hint) = (error.message(), error.hint());
        if error.is_bad_input() { CliError::Input { message, hint } } else { CliError::Server { message, hint } }
    }
}
