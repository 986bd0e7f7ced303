//! Renders the reports of `explore`, `envelope`, `risk` and `shrink`.

pub mod envelope;
pub mod explore;
pub mod risk;
pub mod shrink;

use anstyle::Style;
use locklab_core::api::CounterexampleReport;
use locklab_core::i18n::Text;
use serde::Serialize;

use super::Output;
use super::document::Document;
use super::terminal;
use crate::error::{CliError, Exit};

/// Serializes a report as JSON, adding the format version.
pub fn to_json(report: &impl Serialize) -> String {
    #[derive(Serialize)]
    struct Versioned<T> {
        version: u32,
        #[serde(flatten)]
        report: T,
    }
    serde_json::to_string_pretty(&Versioned { version: 1, report }).expect("reports are JSON objects") + "\n"
}

/// Writes the last part of a report and returns the exit status.
fn finish(mut output: Output, text: &str, success: bool) -> Result<Exit, CliError> {
    output.write(text)?;
    output.finish()?;
    Ok(if success { Exit::Success } else { Exit::Failure })
}

/// Appends a styled paragraph.
pub fn styled(doc: &mut Document, style: Style, text: &Text) {
    doc.line(&format!("{style}{}{style:#}", terminal::wrap("", "", doc.localize(text))));
}

/// Appends the faults of a counterexample and the command that replays it.
fn reproduction(doc: &mut Document, counterexample: &CounterexampleReport) {
    doc.code(&format!("fault = {}\nlocklab replay {}", counterexample.faults, counterexample.replay_code));
}

/// Groups values by key, in order of first appearance.
pub fn group_by_key<K: PartialEq, V>(items: impl Iterator<Item = (K, V)>) -> Vec<(K, Vec<V>)> {
    let mut groups: Vec<(K, Vec<V>)> = Vec::new();
    for (key, value) in items {
        match groups.iter_mut().find(|(other, _)| *other == key) {
            Some((_, values)) => values.push(value),
            None => groups.push((key, vec![value])),
        }
    }
    groups
}
