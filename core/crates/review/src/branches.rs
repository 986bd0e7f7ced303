//! Finds the `if` lines of a lock definition that led to a finding.
//!
//! An `if` sends no command, so a history does not show it. Instead, the run is repeated with each `if` removed.

use locklab_history::History;
use locklab_jobs::{LoadedScenario, PreparedRun};
use locklab_locks::dsl::Statement;

use super::candidate::Candidate;
use super::evidence::Witness;
use super::report::finding_key;
use super::request::{ReviewRequest, ReviewedLock};
use super::state::Review;

/// Returns the numbers of the `if` lines that led to the finding in `example`. Without such a line, the run stays the
/// same up to the first command that the finding cites, and the finding disappears.
pub(super) fn deciding_branches(review: &Review, scenario: &LoadedScenario, example: &Candidate<'_>) -> Vec<u16> {
    let ReviewedLock::Definition { text, .. } = &review.request.subject else { return Vec::new() };
    let Candidate { witness, cause, .. } = *example;
    let start = cause.commands.first().copied().unwrap_or(cause.event);
    let key = finding_key(cause.kind, cause.operation);
    let is_deciding = |number: &u16| {
        let Some(history) = run_without(*number, text, scenario, witness) else { return false };
        let starts_alike = history.events.get(..start) == witness.history.events.get(..start);
        let again = Witness::new(witness.scenario.clone(), witness.choices.clone(), history);
        starts_alike && again.causes.iter().all(|other| finding_key(other.kind, other.operation) != key)
    };
    // A key ends with its operation, as in `no-expiry:acquire`, and that is also the name of the section.
    let branches =
        Statement::all(text).into_iter().filter(|line| key.ends_with(&line.section) && line.code.word(0) == "if");
    branches.map(|line| line.number).filter(is_deciding).collect()
}

/// Repeats the run of `witness` with line `number` left blank. Returns `None` if the lock cannot run without it.
fn run_without(number: u16, definition: &str, scenario: &LoadedScenario, witness: &Witness) -> Option<History> {
    let lines: Vec<&str> =
        (1..).zip(definition.lines()).map(|(at, line)| if at == number { "" } else { line }).collect();
    let subject = ReviewedLock::Definition { name: "experiment.lock".to_owned(), text: lines.join("\n") };
    let lock = ReviewRequest::new(subject).lock().ok()??;
    PreparedRun::new(scenario, &lock, witness.choices.clone()).ok()?.simulate(locklab_simulator::MAX_STEPS).ok()
}
