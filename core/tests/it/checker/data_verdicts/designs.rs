//! Which designs do an operation exactly once.
//!
//! The expected results come from an exhaustive, untimed model of two clients that was written apart from Locklab.
//! What it calls half done is `refused` here if the call was made and the item is gone.
//! It is also `oversold` if two clients were charged for one item, and one has crashed or never resumes.

use std::collections::BTreeSet;

use locklab_core::checker::{Property, check};
use locklab_core::scenario::{FaultKind, Scenario};
use locklab_core::simulator::planner::injection_points;
use locklab_core::time::Span;
use locklab_core::wire::ClientId;

use super::reports::explore;
use crate::support;

/// The task, the steps inside the lock, the protection, and the results without a fault, with a pause and with a crash.
const DESIGNS: &str = "\
deposit   | read write      | none                                  | ok | lost      | ok
deposit   | read write      | version                               | ok | ok        | ok
deposit   | read write      | version redelivery                    | ok | missed    | twice
deposit   | atomic          | redelivery                            | ok | missed    | twice
deposit   | read write      | write-key redelivery                  | ok | lost, missed | ok
deposit   | read write      | version write-key redelivery          | ok | missed    | ok
deposit   | atomic          | write-key redelivery                  | ok | missed    | ok
job       | read call write | unique                                | ok | twice     | twice
job       | read write call | unique                                | ok | ok        | half done
job       | read write call | unique call-key redelivery            | ok | ok        | half done
job       | read call write | unique call-key                       | ok | ok        | ok
job       | read call write | unique call-key redelivery            | ok | ok        | ok
job       | read call write | call-key                              | ok | ok        | ok
last item | read call write | version                               | ok | refused, oversold | half done, oversold
last item | read call write | version write-key call-key redelivery | ok | refused, oversold | refused
last item | atomic call     | none                                  | ok | ok        | half done
last item | atomic call     | call-key redelivery                   | ok | ok        | half done
last item | atomic call     | write-key call-key redelivery         | ok | ok        | ok";

const DAMAGE: [(Property, &str); 6] = [
    (Property::NoLostUpdate, "lost"),
    (Property::ExactlyOnce, "twice"),
    (Property::AllOrNothing, "half done"),
    (Property::NoCallIfRefused, "refused"),
    (Property::NoOversell, "oversold"),
    (Property::NoMissedRun, "missed"),
];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_fault_at_each_step_gives_the_known_results_in_every_store() {
    let client = ClientId(0);
    let pauses =
        [Some(Span::from_secs(10)), None].map(|duration| FaultKind::Pause { client, worker_only: false, duration });
    let crash = FaultKind::Crash { client, restart: None };
    for store in ["separate", "redis", "postgresql", "mysql"] {
        for row in rows() {
            let scenario = support::scenario("design", &scenario_text(&row, store));
            let paused = pauses.iter().flat_map(|pause| sweep(&scenario, pause)).collect();
            let found = [violated(&scenario), paused, sweep(&scenario, &crash)];
            assert_eq!(found.map(|properties| describe(&properties)), row[3..], "{row:?} in {store}");
        }
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_search_gives_the_known_results() {
    for row in rows() {
        let found = ["none", "pause=1", "crash=1"].map(|faults| {
            let report = explore(&scenario_text(&row, "separate"), &[], faults);
            describe(&report.counterexamples().map(|(property, _)| property).collect())
        });
        assert_eq!(found, row[3..], "{row:?}");
    }
}

fn rows() -> impl Iterator<Item = Vec<&'static str>> {
    DESIGNS.lines().map(|row| row.split('|').map(str::trim).collect())
}

fn scenario_text(row: &[&str], store: &str) -> String {
    let [task, steps, protection, ..] = *row else { panic!("{row:?}") };
    let kind = match task {
        "deposit" => "kind = 'ledger'",
        "job" => "kind = 'job'",
        _ => "kind = 'stock', initial = 1",
    };
    let with = |name: &str, text: &'static str| if protection.contains(name) { text } else { "" };
    let resource = [
        with("version", ", guard = 'version'"),
        with("unique", ", guard = 'unique-key'"),
        with("write-key", ", idempotency_key = true"),
    ];
    let reactions = [with("version", ", on_write_rejected = 'retry'"), with("redelivery", ", redeliver_after = '6s'")];
    let steps: String = steps.split(' ').map(|step| format!("'{step}', ")).collect();
    let client = format!("steps = ['lock', {steps}'unlock'], skip_if_done = {}{}", task == "job", reactions.concat());
    format!(
        "title = 'design'
         lock = {{ kind = 'token-lua', ttl = '2s', retry = '1s' }}
         resource = {{ {kind}, stored_in = '{store}'{} }}
         third_party.idempotency_key = {}
         client = [{{ name = 'A', {client} }}, {{ name = 'B', starts = '500ms', {client} }}]",
        resource.concat(),
        protection.contains("call-key"),
    )
}

/// Returns what is violated in any run with `fault` at one event of the first client.
fn sweep(scenario: &Scenario, fault: &FaultKind) -> BTreeSet<Property> {
    let mut found = BTreeSet::new();
    for point in injection_points(&support::run(scenario, "token-lua").history, ClientId(0)) {
        let mut faulty = scenario.clone();
        faulty.add_fault(fault.clone(), point.at);
        found.extend(violated(&faulty));
    }
    found
}

fn violated(scenario: &Scenario) -> BTreeSet<Property> {
    check(&support::run(scenario, "token-lua").history).violated().collect()
}

fn describe(violated: &BTreeSet<Property>) -> String {
    let names: Vec<&str> =
        DAMAGE.iter().filter(|(property, _)| violated.contains(property)).map(|(_, name)| *name).collect();
    if names.is_empty() { "ok".to_owned() } else { names.join(", ") }
}
