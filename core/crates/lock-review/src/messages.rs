//! The notes that a review stores in its report: why a trial gave no verdict, and what else the reader should know.

use std::collections::BTreeMap;

use locklab_api::Error;
use locklab_explain::names;
use locklab_history::LockFailure;
use locklab_i18n::{Text, tr};
use locklab_view::document::Remark;

use super::report::Repeats;

/// The number of trial ids that a sentence lists before it says "and N more".
const MAX_LISTED: usize = 4;

/// The ids of trials, grouped by the reason why they gave no verdict.
#[derive(Default)]
pub(super) struct TrialReasons<'a> {
    ids_by_reason: BTreeMap<Text, Vec<&'a str>>,
}

impl<'a> TrialReasons<'a> {
    pub fn add(&mut self, id: &'a str, reason: Text) {
        self.ids_by_reason.entry(reason).or_default().push(id);
    }

    /// Returns one sentence per reason, with the ids of the trials that it applies to.
    pub fn sentences(&self) -> Vec<Text> {
        self.ids_by_reason.iter().map(|(reason, ids)| ids_with_reason(ids, reason)).collect()
    }
}

fn ids_with_reason(all: &[&str], reason: &Text) -> Text {
    let ids = Text::list(all.iter().take(MAX_LISTED));
    match all.len().saturating_sub(MAX_LISTED) as u64 {
        0 => tr!("{ids}: {reason}", ids, reason),
        more => tr!("{ids} and {more} more: {reason}", ids, more, reason),
    }
}

pub(super) fn search_complete(states: u64) -> Text {
    tr!("explored {states} state (complete)" | "explored {states} states (complete)", states)
}

pub(super) fn search_cut_off(states: u64) -> Text {
    tr!(
        "stopped after {states} state; locklab explore can go further"
            | "stopped after {states} states; locklab explore can go further",
        states
    )
}

pub(super) fn unconfirmed(title: &Text, trial: &str, Repeats { seen, runs }: Repeats) -> Text {
    tr!(
        "Not confirmed: \"{title}\" appeared in {seen} of {runs} run of {trial}."
            | "Not confirmed: \"{title}\" appeared in {seen} of {runs} runs of {trial}.",
        runs,
        title,
        seen,
        trial
    )
}

pub(super) fn unused_acceptance(id: &str) -> Text {
    tr!("The accepted finding {id} did not occur.", id)
}

pub(super) fn ambiguous_acceptance(id: &str, keys: Vec<String>) -> Text {
    tr!(
        "{id} was not accepted, because several findings have this id. Name each one: {keys}.",
        id,
        keys = Text::list(keys)
    )
}

pub(super) fn unexplained() -> Text {
    tr!("the run violated a property, and no finding explains why")
}

pub(super) fn release_failed(failure: &LockFailure) -> Text {
    tr!("the holder's release failed without any fault ({reason})", reason = names::lock_failure(failure))
}

pub(super) fn minor_harm(violation: &Text) -> Text {
    tr!("{violation}. It was brief or unavoidable, so it counts as a limit.", violation)
}

pub(super) fn only(filters: &[String]) -> Text {
    tr!("This report covers only {filters}.", filters = Text::list(filters))
}

pub(super) fn unchecked_model() -> Remark {
    Remark::new(
        tr!("This model has not been checked against the real library."),
        tr!("To review the library itself, use --exec."),
    )
}

pub(super) fn no_exclusion() -> Text {
    tr!("Even without a fault, two clients were in the critical section at the same time.")
}

pub(super) fn no_validity_check() -> Text {
    tr!("Like most locks, it does not check that a slow acquire has time left. A pause there can admit two holders.")
}

pub(super) fn semaphore() -> Text {
    tr!("Only a fault-free trial fills this semaphore. To test it with faults, use locklab explore.")
}

pub(super) fn no_handover() -> Text {
    tr!("Even without a fault, two competing clients did not both get the lock.")
}

pub(super) fn stopped() -> Text {
    tr!("the review was stopped")
}

pub(super) fn ineffective_fault() -> Text {
    tr!("the fault had no effect in this run")
}

pub(super) fn event_limit() -> Text {
    tr!("the run reached the event limit; a client may be retrying without a delay")
}

pub(super) fn first_error(error: Error) -> Text {
    match error {
        Error::Invalid { message, .. } | Error::Server { message, .. } => message,
        Error::File(errors) => errors.diagnostics.into_iter().next().map(|first| first.message).unwrap_or_default(),
    }
}

pub(super) fn decided_by(cause: &Text, line: u16) -> Text {
    tr!("{cause} The `if` on line {line} led to this.", cause, line = line.to_string())
}

pub(super) fn replaced_value(value: &str) -> Text {
    tr!("The edit stores only the token, and drops the value `{value}`. If anything reads that, store both.", value)
}
