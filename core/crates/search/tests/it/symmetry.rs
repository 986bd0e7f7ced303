//! Checks that the search does not depend on the names of identical clients.

use locklab_checker::Property;
use locklab_scenario::Scenario;
use locklab_search::{Cost, Search, SearchAnswer, SearchProgress};
use locklab_simulator::parse_budget;

const PROPERTIES: [Property; 4] =
    [Property::MutualExclusion, Property::NoOverrun, Property::NoStaleWrite, Property::NoForeignRelease];

/// Returns the cost of each minimal counterexample, for two clients that differ only in name.
fn costs(lock: &str, faults: &str, [one, other]: [&str; 2]) -> Vec<Option<Cost>> {
    let text = format!(
        r#"
        title = "equal"
        lock = {{ kind = "{lock}", ttl = "400ms", retry = "100ms" }}
        client = [{{ name = "{one}", work = "150ms" }}, {{ name = "{other}", work = "150ms" }}]
        "#
    );
    let scenario = Scenario::parse("equal", &text).unwrap_or_else(|errors| panic!("{errors}"));
    let lock = locklab_locks::find(lock).expect("built-in lock");
    let budget = parse_budget(faults).expect("valid budget");
    let mut search = Search::new(&scenario, lock, budget, &PROPERTIES).expect("compatible lock");
    while search.advance(10_000) == SearchProgress::Running {}
    let costs = search.answers().map(|(property, answer)| match answer {
        SearchAnswer::Violated(counterexample) => Some(counterexample.cost),
        SearchAnswer::Holds | SearchAnswer::NotTested => None,
        SearchAnswer::Unknown => panic!("{property}: the search should be conclusive"),
    });
    costs.collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn order_of_identical_clients_changes_no_answer() {
    for (lock, faults) in [("token-lua", "pause=1"), ("token-lua", "crash=1"), ("setnx-del", "crash=1")] {
        assert_eq!(costs(lock, faults, ["A", "B"]), costs(lock, faults, ["B", "A"]), "{lock} {faults}");
    }
}
