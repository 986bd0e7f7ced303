//! Reads each count in a headline, as a user does, and counts the same thing among the events of the history.

use std::collections::{BTreeMap, BTreeSet};

use locklab_core::api::CheckedRun;
use locklab_core::history::{Access, ClientEvent, EventKind, History, LockEvent, OperationId, Outcome};
use locklab_core::scenario::library;

use super::faults;
use super::why::random_attacks;
use crate::support::random_inputs;

/// What the table of a run shows.
#[derive(Default)]
struct Tally {
    started: BTreeSet<OperationId>,
    /// The operations for which an acquire has failed.
    refused: BTreeSet<OperationId>,
    /// Those whose last delivery got into the critical section, or finished.
    ran: BTreeSet<OperationId>,
    answered: BTreeSet<OperationId>,
    /// The requests that the report calls failed, and so not skipped.
    failed: usize,
    refusals: usize,
    rejected_writes: usize,
    updates: usize,
}

impl Tally {
    fn of(history: &History) -> Tally {
        let (mut tally, mut current) = (Tally::default(), BTreeMap::new());
        for event in &history.events {
            match &event.kind {
                EventKind::Client { client, event } => {
                    if let ClientEvent::Started { operation: Some(operation), .. } = event {
                        current.insert(*client, *operation);
                    }
                    current.get(client).into_iter().for_each(|operation| tally.add(*operation, event));
                }
                EventKind::Effect(effect) if effect.access.is_effect() => match effect.outcome {
                    Outcome::Rejected { .. } => tally.rejected_writes += 1,
                    Outcome::Accepted(_) if effect.access != Access::Claim => tally.updates += 1,
                    _ => {}
                },
                _ => {}
            }
        }
        tally
    }

    fn add(&mut self, operation: OperationId, event: &ClientEvent) {
        match event {
            ClientEvent::Started { .. } => _ = self.started.insert(operation),
            ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } => {
                self.refusals += 1;
                self.refused.insert(operation);
            }
            ClientEvent::Entered { .. } => _ = self.ran.insert(operation),
            ClientEvent::Finished { done: true } | ClientEvent::Refused { .. } => {
                self.ran.insert(operation);
                self.answered.insert(operation);
            }
            _ => {}
        }
    }
}

/// Returns the numbers in the places of the `#` signs, if the words of `pattern` occur in `text`.
fn numbers(text: &str, pattern: &str) -> Option<Vec<usize>> {
    let words = Vec::from_iter(text.split([' ', ',', '.']).filter(|word| !word.is_empty()));
    let pattern = Vec::from_iter(pattern.split(' '));
    words.windows(pattern.len()).find_map(|window| {
        let mut found = Vec::new();
        for (word, expected) in window.iter().zip(&pattern) {
            match *expected {
                "#" => found.push(word.parse().ok()?),
                choices if choices.split('|').any(|choice| choice == *word) => {}
                _ => return None,
            }
        }
        Some(found)
    })
}

/// A pattern, and the test of its numbers. Some are only bounded, because the rule that selects them is the checker's.
type Count = (&'static str, fn(&[usize], &Tally) -> bool);

const COUNTS: [Count; 8] = [
    ("# of # runs was|were skipped", |it, tally| {
        let never_ran = tally.refused.difference(&tally.ran).count();
        let unanswered = tally.refused.difference(&tally.answered).count();
        it[1] == tally.started.len() && (never_ran.saturating_sub(tally.failed)..=unanswered).contains(&it[0])
    }),
    ("# of # operations was|were not completed", |it, tally| {
        it[1] == tally.started.len() && (tally.started.len() - tally.answered.len()..=it[1]).contains(&it[0])
    }),
    ("# of # runs was|were never|still", |it, tally| it[0] <= it[1] && it[1] - it[0] <= tally.started.len()),
    ("store rejected # writes", |it, tally| it[0] == tally.rejected_writes),
    ("blocked # runs in a row", |it, tally| it[0] <= tally.refusals),
    ("and # more request|requests failed", |it, tally| it[0] < tally.started.len()),
    ("# item|items was|were oversold", |it, tally| it[0] <= tally.updates),
    ("# updates|deposits were lost", |it, tally| it[0] <= tally.updates),
];

fn check(runs: impl Iterator<Item = CheckedRun>, least: usize) {
    let (mut checked, mut wrong) = (0, String::new());
    for run in runs {
        let headline = run.report.headline(&run.history);
        let tally = Tally { failed: run.report.failed_requests.len(), ..Tally::of(&run.history) };
        for line in [headline.text()].iter().chain(&headline.notes).map(|line| line.english()) {
            for (found, is_right) in COUNTS.iter().filter_map(|(pattern, test)| Some((numbers(line, pattern)?, test))) {
                checked += 1;
                if !is_right(&found, &tally) {
                    wrong += &format!("{line}\n{}\n", run.replay_command("").unwrap_or_default());
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    assert!(checked >= least, "only {checked} counts were checked");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_counts_in_the_headlines_of_the_built_in_scenarios_are_those_of_their_histories() {
    check(library::all().iter().filter_map(|built_in| faults::run(&built_in.scenario())), 20);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_counts_in_the_headlines_of_random_runs_are_those_of_their_histories() {
    check(random_attacks(random_inputs(400)).filter_map(|attack| faults::run(&attack)), 20);
}
