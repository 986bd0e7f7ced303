//! Checks that a search never reports "holds" for a property that the scripted scenario violates.

use locklab_core::check::{self, Verdict};
use locklab_core::choices::Choices;
use locklab_core::explore::{Answer, Progress, Search, scenario_budget};
use locklab_core::scenario::{FaultKind, Scenario, library};
use locklab_core::sim;

/// Searches that need more states are skipped.
const MAX_STATES: usize = 4_000;

/// Returns whether the scenario restarts a client or pauses a single task, which a search never does.
fn is_out_of_bounds(scenario: &Scenario) -> bool {
    let is_unsupported = |kind: &FaultKind| {
        matches!(kind, FaultKind::Crash { restart: Some(_), .. } | FaultKind::Pause { worker_only: true, .. })
    };
    scenario.faults.iter().any(|fault| is_unsupported(&fault.kind))
}

#[test]
fn search_misses_no_violation_of_a_built_in_scenario() {
    let (mut searched, mut failures) = (0, Vec::new());
    for entry in library::all() {
        let scenario = Scenario::parse(entry.name, entry.text).expect("built-in scenario");
        let Ok(budget) = scenario_budget(&scenario) else { continue };
        if is_out_of_bounds(&scenario) {
            continue;
        }
        for expectation in &scenario.expectations {
            let lock = sim::resolve_lock(&scenario, &expectation.lock).expect("known lock");
            let Ok(run) = sim::run(&scenario, &lock, Choices::defaults()) else { continue };
            let violated: Vec<_> = check::check(&run.history)
                .verdicts
                .into_iter()
                .filter_map(|(property, verdict)| matches!(verdict, Verdict::Violated { .. }).then_some(property))
                .collect();
            let Ok(mut search) = Search::new(&scenario, &lock, budget, &violated) else { continue };
            if violated.is_empty() || search.advance(MAX_STATES) == Progress::Running {
                continue;
            }
            searched += 1;
            let missed = search.answers().filter(|(_, answer)| matches!(answer, Answer::Holds | Answer::NotApplicable));
            let missed: Vec<&str> = missed.map(|(property, _)| property.name()).collect();
            if !missed.is_empty() {
                failures.push(format!("{} ({}): {}", entry.name, expectation.lock, missed.join(", ")));
            }
        }
    }
    assert!(failures.is_empty(), "{searched} searched\n{}", failures.join("\n"));
    assert!(searched > 50, "only {searched} searches completed");
}
