//! Connects [`locklab_live`] to the CLI's progress display and exit codes.

use locklab_core::choices::Choices;
use locklab_core::sim::Run;
use locklab_core::tr;
pub use locklab_live::{
    Access, Asked, Checkup, Clock, LiveError, Login, Named, Piece, Setting, checkup, helper_process,
};

use crate::error::Failure;
use crate::output::progress::ProgressLine;

/// Runs a scenario against real servers. Wall-clock runs show the elapsed time.
pub fn play(request: Piece<'_>, options: &Setting, choices: Choices) -> Result<Run, LiveError> {
    let mut progress = None;
    locklab_live::play(request, options, choices, |duration| {
        let label = tr!("of {duration} (wall clock)", "/ {duration}（真实时钟）", duration);
        progress = Some(ProgressLine::waiting(&label, options.language));
    })
}

impl From<LiveError> for Failure {
    fn from(error: LiveError) -> Failure {
        let (message, hint) = (error.message(), error.hint());
        if error.is_bad_input() { Failure::Input { message, hint } } else { Failure::Server { message, hint } }
    }
}
//@ play run
