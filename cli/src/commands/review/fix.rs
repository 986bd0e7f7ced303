//! `locklab review --fix`: writes the definition with its verified fixes.

use std::path::Path;

use locklab_core::i18n::{Language, Text};
use locklab_core::review::ReviewReport;
use locklab_core::tr;

use super::ReviewArgs;
use crate::error::{CliError, Exit};
use crate::output::{ReportOutput, note};

/// Returns the lock to review and the file to write. In `review --fix our.lock`, the only name is the lock.
///
/// Fails if the file exists, so that no definition is overwritten.
pub fn split_arguments(args: &ReviewArgs) -> Result<(Option<&str>, Option<&Path>), CliError> {
    // `--fix` without a value parses as `-`, which means stdout.
    match (args.lock.as_deref(), args.fix.as_deref()) {
        (None, Some("-")) => Err(CliError::input(tr!("--fix needs a lock to review"))),
        (None, Some(lock)) => Ok((Some(lock), Some(Path::new("-")))),
        (Some(_), Some(file)) if file != "-" && Path::new(file).exists() => {
            Err(CliError::input(tr!("{file} already exists", file)).hint(tr!("--fix writes only to a new file")))
        }
        (lock, file) => Ok((lock, file.map(Path::new))),
    }
}

/// Writes the patched definition, and says what it fixes. A failing finding is one that makes the review fail. If there
/// are such findings and the patch fixes none of them, nothing is written.
///
/// The command succeeds if no failing finding remains, unless the review was incomplete and fixed nothing.
pub fn write(report: &ReviewReport, file: &Path, language: Language) -> Result<Exit, CliError> {
    let failing: Vec<String> =
        report.findings.iter().filter(|finding| report.fails(finding)).map(|finding| finding.key()).collect();
    let remaining = report.patched.as_ref().map_or(&failing, |patched| &patched.remaining);
    let fixed: Vec<&String> = failing.iter().filter(|key| !remaining.contains(key)).collect();
    if let Some(patched) = &report.patched
        && (!fixed.is_empty() || remaining.is_empty())
    {
        ReportOutput::create(Some(file))?.finish(&patched.definition)?;
    }
    if !fixed.is_empty() {
        note::note(&tr!("Fixed and verified: {ids}.", ids = Text::list(&fixed)), language);
    }
    if !remaining.is_empty() {
        let ids = Text::list(remaining);
        note::note(&tr!("No verified fix for {ids}. For advice, review without --fix.", ids), language);
    }
    if failing.is_empty() {
        note::note(&report.headline(), language);
    }
    let is_inconclusive = !report.incomplete.is_empty() && fixed.is_empty();
    Ok(Exit::success_if(remaining.is_empty() && !is_inconclusive))
}
