//! Checks that a search never reports "holds" for a property that the scripted scenario violates.

use expect_test::expect_file;
use locklab_checker::Property;
use locklab_history::choices::Choices;
use locklab_locks::LockSpec;
use locklab_scenario::{Scenario, library};
use locklab_search::{Search, SearchAnswer, SearchProgress, scenario_budget};

const MAX_STATES: usize = 14_000;

/// The most runs that `unsearched.txt` may excuse, so that updating that file cannot hide a search that has grown.
const MAX_UNSEARCHED: usize = 22;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn search_misses_no_violation_of_a_built_in_scenario() {
    let (mut searched, mut skipped, mut failures) = (0, String::new(), Vec::new());
    for entry in library::all() {
        let scenario = Scenario::parse(entry.name, entry.text).expect("built-in scenario");
        for expectation in &scenario.expectations {
            let lock = locklab_simulator::resolve_lock(&scenario, &expectation.lock).expect("known lock");
            let run = locklab_simulator::run(&scenario, &lock, Choices::defaults()).expect("the lock applies");
            let verdicts = locklab_checker::check_trial(&run.history).verdicts.into_iter();
            let violated: Vec<_> =
                verdicts.filter(|(_, verdict)| verdict.is_violated()).map(|(name, _)| name).collect();
            if violated.is_empty() {
                continue;
            }
            match missed(&scenario, &lock, &violated) {
                Ok(missed) if missed.is_empty() => searched += 1,
                Ok(missed) => failures.push(format!("{} ({}): {missed:?}", entry.name, lock.name)),
                Err(reason) => skipped += &format!("{} ({}): {reason}\n", entry.name, lock.name),
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(skipped.lines().count() <= MAX_UNSEARCHED, "more than {MAX_UNSEARCHED} runs were not searched:\n{skipped}");
    expect_file!["unsearched.txt"].assert_eq(&format!("{searched} runs were searched. These were not:\n{skipped}"));
}

/// Returns the `violated` properties for which the search finds no counterexample, or the reason that it has no answer.
fn missed(scenario: &Scenario, lock: &LockSpec, violated: &[Property]) -> Result<Vec<Property>, &'static str> {
    let budget = scenario_budget(scenario).map_err(|_| "a search cannot inject one of its faults")?;
    let mut search = Search::new(scenario, lock, budget, violated).expect("the search starts");
    while search.advance(500) == SearchProgress::Running {
        if search.states() >= MAX_STATES {
            return Err("too many states for this test");
        }
    }
    let missed = search.answers().filter(|(_, answer)| matches!(answer, SearchAnswer::Holds | SearchAnswer::NotTested));
    Ok(missed.map(|(property, _)| property).collect())
}
