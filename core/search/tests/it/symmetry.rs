//! Checks that the search distinguishes identical machines and does not depend on their names.

use locklab_checker::Property;
use locklab_i18n::Language;
use locklab_scenario::Scenario;
use locklab_search::{Answer, Arrivals, Cost, FaultModel, Progress, Search, SearchOptions};
use locklab_simulator::{FaultDurations, parse_budget};

/// A scenario template with two identical clients. Placeholders start with `@`.
const TEMPLATE: &str = r#"
title = "equal"
[servers]
@servers
[lock]
kind = "@lock"
ttl = "400ms"
retry = "100ms"
[resource]
kind = "register"
[[client]]
name = "@one"
work = "150ms"
[[client]]
name = "@other"
work = "150ms"
@fault
[expect.@lock]
violated = []
events = ["A.acquired"]
"#;

const NODES: &str = "redis = \"independent\"\nnodes = 3";

struct Case<'a> {
    lock: &'a str,
    servers: &'a str,
    clients: [&'a str; 2],
    fault: &'a str,
}

impl Case<'_> {
    /// Returns the cost of each minimal counterexample. Without a budget, uses the scripted faults.
    fn search(&self, faults: Option<&str>, properties: &[Property]) -> Vec<Option<Cost>> {
        let text = TEMPLATE.replace("@lock", self.lock).replace("@servers", self.servers);
        let text =
            text.replace("@one", self.clients[0]).replace("@other", self.clients[1]).replace("@fault", self.fault);
        let scenario = Scenario::parse("equal", &text).map_err(|errors| errors.render(Language::English));
        let scenario = scenario.unwrap_or_else(|error| panic!("{error}\n{text}"));
        let fault_model = faults.map_or(FaultModel::Scripted, |faults| {
            FaultModel::Searched(parse_budget(faults).expect("valid budget"), FaultDurations::default())
        });
        let lock = locklab_locks::find(self.lock).expect("built-in lock");
        let mut search =
            Search::with_options(&scenario, lock, SearchOptions::new(fault_model, Arrivals::Scripted), properties)
                .expect("compatible lock");
        while search.advance(10_000) == Progress::Running {}
        let costs = search.answers().map(|(property, answer)| match answer {
            Answer::Violated(counterexample) => Some(counterexample.cost),
            Answer::Holds | Answer::NotTested => None,
            Answer::Unknown => panic!("{property}: the search should be conclusive"),
        });
        costs.collect()
    }
}

const SINGLE_NODE: Case<'static> = Case { lock: "token-lua", servers: "", clients: ["A", "B"], fault: "" };

#[test]
fn faults_distinguish_identical_clients() {
    // By default the first client acquires first. Pausing the second is harmful only if events are reordered.
    let cost_with_pause = |client: &str, clients| {
        let fault = format!("[[fault]]\npause = \"{client}\"\nat = \"{client}.acquired\"\nfor = \"600ms\"\n");
        Case { fault: &fault, clients, ..SINGLE_NODE }.search(None, &[Property::MutualExclusion])[0]
            .expect("a violation")
    };
    let (first, second) = (cost_with_pause("A", ["A", "B"]), cost_with_pause("B", ["A", "B"]));
    assert!(first.choices() == 0 && second.choices() > 0, "{first:?} {second:?}");
    assert_eq!(
        (cost_with_pause("A", ["B", "A"]), cost_with_pause("B", ["B", "A"])),
        (second, first),
        "swapping the names should swap the results"
    );
}

#[test]
fn faults_distinguish_identical_nodes() {
    // A node that restarts empty loses its lease. The request order determines which client held it.
    let cost_with_restarts = |node: u32, count: u32| {
        let faults: String = (node..node + count)
            .map(|node| format!("[[fault]]\ncrash = \"node-{node}\"\nat = \"A.acquired\"\nrestart_after = \"1ms\"\ndata = \"lost\"\n"))
            .collect();
        Case { lock: "redlock", servers: NODES, fault: &faults, ..SINGLE_NODE }
            .search(None, &[Property::MutualExclusion])[0]
    };
    assert_eq!(cost_with_restarts(1, 2).map(Cost::choices), Some(0), "a majority lost the lease");
    for node in 1..=3 {
        let cost = cost_with_restarts(node, 1).expect("the other client can already hold one node");
        assert!(cost.choices() > 0, "the violation should require reordering: {cost:?}");
    }
}

#[test]
fn order_of_identical_clients_changes_no_answer() {
    let all = [Property::MutualExclusion, Property::NoOverrun, Property::NoStaleWrite, Property::NoForeignRelease];
    for (lock, faults) in [("token-lua", "pause=1"), ("token-lua", "crash=1"), ("setnx-del", "crash=1")] {
        let costs = |clients| Case { lock, clients, ..SINGLE_NODE }.search(Some(faults), &all);
        assert_eq!(costs(["A", "B"]), costs(["B", "A"]), "{lock} {faults}");
    }
}
