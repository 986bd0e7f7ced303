//! Checks that a player can reproduce the search's solution to every game level.

use std::collections::BTreeSet;

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::scenario::{Scenario, format_faults, library};
use locklab_core::search::{SearchAnswer, SearchProgress};
use locklab_core::simulator::{self, FaultClass};
use locklab_core::teach::game::{AttemptError, LEVELS, Level};

/// Searches a level to completion.
fn solve(level: &Level) -> SearchAnswer {
    let mut search = level.search();
    while search.advance(1_000) == SearchProgress::Running {
        assert!(search.states() < 200_000, "{}: too many states for an interactive search", level.name);
    }
    let (_, result) = search.answers().next().expect("one property was checked");
    result
}

#[test]
fn no_level_is_violated_without_faults() {
    for level in LEVELS {
        let scenario = level.scenario();
        let run = simulator::run(&scenario, level.lock(), Choices::defaults()).expect("the lock applies");
        let report = check(&run.history);
        assert!(!report.verdict(level.goal()).is_violated(), "{}", level.name);
        let expectation = &scenario.expectations[0];
        assert!(expectation.compare(&report, &run.history).as_expected(), "{}", level.name);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn all_levels_but_the_last_are_solvable_within_the_budget() {
    for level in LEVELS {
        let (result, plan) = (solve(level), level.search().plan().clone());
        if level.name == "fenced" {
            assert_eq!(result, SearchAnswer::Holds);
            continue;
        }
        let SearchAnswer::Violated(counterexample) = result else { panic!("{}: {result:?}", level.name) };
        assert!(!counterexample.faults.is_empty(), "{}", level.name);
        let hints = level.hints(&counterexample, &plan);
        assert_eq!(hints.len(), 3 * counterexample.faults.len(), "{}: {hints:?}", level.name);

        // The faults that the hints describe must parse and solve the level.
        let faults = format_faults(&counterexample.faults, &plan.header);
        let text = format!("fault = {faults}\n{}", level.scenario().to_toml());
        let attempt =
            Scenario::parse(level.name, &text).unwrap_or_else(|error| panic!("{}: {error}\n{text}", level.name));
        let attempt = level.attempt(&attempt).unwrap_or_else(|error| panic!("{}: {error}", level.name));
        assert_eq!(attempt.faults as u32, counterexample.cost.faults(), "{}", level.name);
        assert!(attempt.violates_goal, "{}: {faults}", level.name);
    }
}

#[test]
fn an_attempt_over_the_budget_is_rejected() {
    let level = Level::find("token").expect("a level");
    let with_faults =
        |faults: &str| Scenario::parse("attempt", &(level.scenario().to_toml() + faults)).expect("a scenario");
    let pause = "\n[[fault]]\npause = \"A\"\nat = \"A.acquired\"\nfor = \"15s\"\n";
    assert!(level.attempt(&with_faults(pause)).expect("within the budget").violates_goal);
    let twice = AttemptError::OverBudget { class: FaultClass::Pause, used: 2, allowed: 1 };
    assert_eq!(level.attempt(&with_faults(&pause.repeat(2))), Err(twice));
    let crash = level.attempt(&with_faults("\n[[fault]]\ncrash = \"A\"\nat = \"A.acquired\"\n"));
    assert!(matches!(crash, Err(AttemptError::OverBudget { class: FaultClass::Crash, .. })));
    assert!(matches!(
        level.attempt(&with_faults("\n[[fault]]\ncommand = \"DEL lock\"\nat = \"A.acquired\"\n")),
        Err(AttemptError::UnsupportedFault(_))
    ));
}

#[test]
fn level_names_are_unique() {
    let names: BTreeSet<&str> = LEVELS.iter().map(|level| level.name).collect();
    assert_eq!(names.len(), LEVELS.len());
    assert!(library::all().iter().all(|scenario| !names.contains(scenario.name)));
}
