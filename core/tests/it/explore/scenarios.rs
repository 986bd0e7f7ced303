//! Checks that a search never reports "holds" for a property that the scripted scenario violates.

use locklab_core::check::{self, Verdict};
use locklab_core::choices::Choices;
use locklab_core::explore::{Answer, Progress, Search, allowance_of};
use locklab_core::scenario::{FaultKind, Scenario, library};
use locklab_core::sim;

/// Searches that need more states are skipped.
const STATES: usize = 4_000;

/// Returns whether the scenario restarts a client or pauses a single task, which a search never does.
fn is_beyond(scenario: &Scenario) -> bool {
    let beyond = |kind: &FaultKind| {
        matches!(kind, FaultKind::Crash { restart: Some(_), .. } | FaultKind::Pause { task: true, .. })
    };
    scenario.faults.iter().any(|fault| beyond(&fault.kind))
}

#[test]
fn what_a_scenario_breaks_is_never_said_to_hold() {
    let (mut searched, mut wrong) = (0, Vec::new());
    for found in library::all() {
        let scenario = Scenario::parse(found.name, found.text).expect("built-in scenario");
        let Ok(allowance) = allowance_of(&scenario) else { continue };
        if is_beyond(&scenario) {
            continue;
        }
        for expectation in &scenario.expectations {
            let lock = sim::kind(&scenario, &expectation.lock).expect("known lock");
            let Ok(run) = sim::run(&scenario, &lock, Choices::scripted()) else { continue };
            let broken: Vec<_> = check::check(&run.history)
                .verdicts
                .into_iter()
                .filter_map(|(property, verdict)| matches!(verdict, Verdict::Broken { .. }).then_some(property))
                .collect();
            let Ok(mut search) = Search::new(&scenario, &lock, allowance, &broken) else { continue };
            if broken.is_empty() || search.advance(STATES) == Progress::Going {
                continue;
            }
            searched += 1;
            let held = search.answers().filter(|(_, answer)| matches!(answer, Answer::Holds | Answer::NotApplicable));
            let held: Vec<&str> = held.map(|(property, _)| property.name()).collect();
            if !held.is_empty() {
                wrong.push(format!("{} ({}): {}", found.name, expectation.lock, held.join(", ")));
            }
        }
    }
    assert!(wrong.is_empty(), "{searched} searched\n{}", wrong.join("\n"));
    assert!(searched > 50, "only {searched} searches completed");
}
//@ STATES MAX_STATES, is_beyond is_out_of_bounds, beyond is_unsupported, wrong failures, found entry, allowance budget, broken violated, held missed, what_a_scenario_breaks_is_never_said_to_hold search_misses_no_violation_of_a_built_in_scenario
