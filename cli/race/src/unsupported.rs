//! Takes the place of `lab` on systems without Unix processes and signals, such as Windows.

use locklab_core::{api, tr};

use crate::console::Console;
use crate::options::RaceOptions;
use crate::report::RaceReport;
use crate::spec::Spec;

/// Looks for races, which this system does not support.
///
/// # Errors
/// Always fails.
pub fn race(_spec: &Spec, _options: &RaceOptions, _console: &dyn Console) -> Result<RaceReport, api::Error> {
    Err(api::Error::Server {
        message: tr!("runs on real servers or real programs need Linux, macOS or WSL"),
        hint: Some(tr!("on Windows, run `wsl --install` and install Locklab there; simulations work without it")),
    })
}
