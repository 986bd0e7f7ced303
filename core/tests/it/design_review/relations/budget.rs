//! What the model checker adds to the ordinary runs, and whether the default budget is enough for that.

use locklab_core::design_review::{Budget, Review, Scope, Stage, TestBed, Verdict};
use locklab_core::scenario::Scenario;

use super::generator::{Dice, Spelling, Template};
use crate::design_review::remedies::files;
use crate::design_review::search::system;
use crate::support::is_full_tier;

/// How many times the default budget the second review has.
const FACTOR: usize = 10;

/// Reviews a design to the end of a stage. Returns its verdict and that of its first remedy, and a line for each
/// failure that only the model checker found.
fn review(scenario: &Scenario, states: usize, last: Stage) -> ([Verdict; 2], Vec<String>) {
    let scope = Scope { budget: Budget { states, ..Budget::default() }, ..Scope::default() };
    let (mut review, mut finds) = (Review::new(TestBed::new(system(scenario)).unwrap(), scope), Vec::new());
    loop {
        let tasks = review.next_tasks();
        if review.stage > last {
            return ([review.current(), review.first_advised()].map(|it| review.verdict(it)), finds);
        }
        for task in tasks {
            let result = review.evaluate(task, &mut |_| false);
            let (found, before) = (result.states_to_counterexample(), review.verdict(review.subject_of(task)));
            review.record(task, result);
            let (subject, total) = (review.subject_of(task), review.effort.states);
            let (edits, after) = (subject.design.edit_ids(), review.verdict(subject));
            finds.extend(
                found.map(|states| format!("{states} states ({total} in all), {before:?} to {after:?} {edits:?}")),
            );
        }
    }
}

/// Checks every other design. `--nocapture` shows the figures of `docs/performance.md`.
fn check_half(first: usize) {
    let (questions, generated) = if is_full_tier() { (usize::MAX, 300) } else { (2, 0) };
    let questions = files("questions").into_iter().take(questions).map(|(name, text)| (name, text, Stage::Remedies));
    let generated = (0..generated).map(|seed| {
        (format!("seed {seed}"), Template::random(&mut Dice::new(seed)).file(Spelling::PLAIN), Stage::Diagnosis)
    });
    let mut different = Vec::new();
    for (name, text, last) in questions.chain(generated).skip(first).step_by(2) {
        let (scenario, states) = (Scenario::parse(&name, &text).unwrap(), Budget::default().states);
        let (verdicts, finds) = review(&scenario, FACTOR * states, last);
        println!("{name}: {verdicts:?} {finds:?}");
        // Without a find, fewer states cannot change anything.
        different.extend((!finds.is_empty() && review(&scenario, states, last).0 != verdicts).then_some(name));
    }
    assert!(different.is_empty(), "{different:?}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn more_states_change_no_verdict_in_one_half_of_the_designs() {
    check_half(0);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn more_states_change_no_verdict_in_the_other_half_of_the_designs() {
    check_half(1);
}
