//! Resolves replay codes given on the command line.

use std::path::Path;

use locklab_core::i18n::Language;
use locklab_core::jobs::{self, RunSpec};
use locklab_core::replay::ReplayCode;

use crate::error::CliError;
use crate::output::note::note;

/// Parses a replay code and reconstructs the run that it describes. Prints a note if the scenario has since changed.
pub fn load(text: &str, language: Language) -> Result<(RunSpec, ReplayCode), CliError> {
    let code: ReplayCode = text.parse().map_err(jobs::Error::from)?;
    let (spec, warning) = RunSpec::from_replay_code(&code, |path| super::read_scenario_file(Path::new(path)))?;
    if let Some(warning) = warning {
        note(&warning.message(), language);
    }
    Ok((spec, code))
}
