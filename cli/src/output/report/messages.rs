//! Phrases that several report formats share.

use anstyle::Style;
use locklab_core::api::{Outcome, RunResult};
use locklab_core::check::{Property, RunVerdict};
use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::CliError;
use crate::output::terminal::{DIM, ERROR, SUCCESS, WARNING};

/// Returns the conclusion of a run and its style.
pub fn headline(result: &RunResult) -> (Text, Style) {
    let Some(run) = result.checked() else { return (tr!("Not applicable", "不适用"), DIM) };
    let style = match run.report.run_verdict {
        RunVerdict::DataCorrupted | RunVerdict::LockViolated => ERROR,
        RunVerdict::DataSafe | RunVerdict::Unknown | RunVerdict::NotTested => WARNING,
        RunVerdict::NoViolations => SUCCESS,
    };
    (run.report.headline(), style)
}

/// Returns the suffix of a one-line headline: the violations, or the reason that the run was skipped.
pub fn headline_details(result: &RunResult) -> Text {
    let details = match &result.outcome {
        Outcome::NotApplicable { reason, .. } => reason.clone(),
        Outcome::Checked(run) if run.report.run_verdict.is_violation() => run.report.violation_names(),
        Outcome::Checked(_) => return Text::default(),
    };
    tr!(": {details}", "：{details}", details)
}

/// Formats properties as a comma-separated list.
pub fn property_list(properties: impl IntoIterator<Item = Property>) -> Text {
    let labels: Vec<Text> = properties.into_iter().map(Property::label).collect();
    Text::from_fn(|language| {
        Text::list(labels.iter().map(|label| label.in_language(language))).in_language(language).to_owned()
    })
}

/// Returns the error for several runs in a format that supports only one.
pub fn single_run_format(runs: usize) -> CliError {
    CliError::input(tr!(
        "this format supports only one run, but {runs} were selected",
        "此格式只支持单次运行，但选择了 {runs} 次",
        runs = runs as u64
    ))
    .hint(tr!("pass one scenario and select one lock with --lock", "请只指定一个场景，并用 --lock 选择一把锁"))
}
