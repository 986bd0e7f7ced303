//! Renders the report of `explore`.

pub mod explore;

use locklab_core::api::CounterexampleReport;
use locklab_core::view::document::Document;

/// Adds the start times and faults of a counterexample and, in a full report, the command that replays it.
fn write_reproduction(doc: &mut Document, counterexample: &CounterexampleReport) {
    let starts: String = counterexample.starts.iter().map(|(name, at)| format!("{name}.starts = \"{at}\"\n")).collect();
    let replay = if doc.is_full() { format!("locklab replay {}", counterexample.replay_code) } else { String::new() };
    doc.code(&format!("{starts}fault = {}\n{replay}", counterexample.faults));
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
