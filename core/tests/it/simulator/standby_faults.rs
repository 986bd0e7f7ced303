//! A fault may name any worker, also a standby such as `A_2`. Every report must cope with that.

use std::panic::catch_unwind;

use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::design_review::{Budget, DesignRequest, review_design};
use locklab_core::edits::Edit;
use locklab_core::scenario::{Scenario, set};
use locklab_core::sweep::FailureMode;
use locklab_core::view::document::Document;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::design_review::search::system;
use crate::support;
use crate::support::pick;

const SECOND_WORKER: &str = include_str!("../data/literal/fault-on-second-worker.toml");

fn spec(text: &str) -> RunSpec {
    RunSpec::new(ScenarioSource::new("standbys", text))
}

/// Writes the report of a run, with its fix.
fn run(text: &str) {
    let result = api::run(&spec(text)).unwrap();
    Document::build(|doc| result.write(doc, ""));
}

/// Writes the report of a review that ends after this many runs. It may decline a file, as when nothing is updated.
fn review(text: &str, runs: u64) {
    let budget = Budget { runs, ..Budget::per_search(100) };
    let request =
        DesignRequest { only: vec![FailureMode::CrashHolding.into()], budget, ..DesignRequest::new(spec(text)) };
    if let Ok(review) = review_design(&request) {
        Document::build(|doc| review.write(doc));
        support::scenario("fixed", &review.fixed_scenario);
    }
}

#[test]
fn a_fault_on_the_second_worker_gets_a_report() {
    for text in [SECOND_WORKER, &set(SECOND_WORKER, "fault=[{ crash = 'A_2', at = '40s' }]").unwrap()] {
        run(text);
        review(text, 1);
    }
}

#[test]
fn more_deliveries_keep_a_fault_at_its_worker() {
    let text = "title = 'T'\nlock = { kind = 'token-lua' }\n\
        client = [{ name = 'A', count = 2, work = '1s', visibility_timeout = '5s', deliveries = 2 }]\n\
        fault = [{ crash = 'A-2_2', at = 'A-2_2.read' }]";
    let edited = system(&support::scenario("standbys", text)).with([&Edit::Redelivery]);
    assert_eq!(edited.edit_ids(), ["redelivery"]);
    assert_eq!(edited.scenario.to_toml().matches("A-2_2").count(), 2, "{}", edited.scenario.to_toml());
}

const LOCKS: [&str; 7] = ["token-lua", "set-nx-ex", "watchdog", "redlock", "etcd", "for-update", "none"];

/// The settings of a resource, and steps that use it.
const TASKS: [(&str, &str); 7] = [
    ("kind = 'job'", "read, WORK, call, write"),
    ("kind = 'job'", "claim, WORK, call"),
    ("kind = 'ledger'", "read, WORK, write, call"),
    ("kind = 'stock', initial = 1", "begin, read, WORK, write, commit"),
    ("kind = 'rows', limit = 1", "read, WORK, insert"),
    ("kind = 'register'", "read, WORK, write"),
    ("kind = 'work'", "WORK"),
];

const PROGRAMS: [&str; 4] = ["lock, STEPS, unlock", "lock, STEPS, unlock", "lock, STEPS", "STEPS"];

const QUEUES: [&str; 5] = [
    "visibility_timeout = '2s'",
    "visibility_timeout = '3s', deliveries = 2",
    "visibility_timeout = '2s', deliveries = 2, runs = 2",
    "redeliver_after = '5s'",
    "wait = '0s'",
];

/// Each kind of fault that names a client.
const FAULTS: [&str; 15] = [
    "pause = 'WHO', for = '6s'",
    "pause = 'WHO', scope = 'work', for = '6s'",
    "pause = 'WHO', scope = 'renewal', for = '6s'",
    "crash = 'WHO'",
    "crash = 'WHO', restart_after = '1s'",
    "partition = 'WHO', from = 'resource', for = '3s'",
    "partition = 'WHO', from = 'redis', silent = true, for = '3s'",
    "partition = 'third-party', from = 'WHO', for = '3s'",
    "reset = 'WHO'",
    "drop = 'request', client = 'WHO'",
    "drop = 'reply', client = 'WHO'",
    "delay = 'request', client = 'WHO', by = '5s'",
    "duplicate = 'request', client = 'WHO'",
    "clock = 'WHO', step = '+8s'",
    "clock = 'WHO', drift = '200ppm', for = '5s'",
];

const TRIGGERS: [&str; 10] = [
    "3s",
    "WHO.started",
    "WHO.acquired",
    "WHO.read",
    "WHO.write-sent",
    "WHO.called",
    "WHO.before-unlock",
    "WHO.finished",
    "WHO.sent SET",
    "redis.executed SET by WHO",
];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn random_faults_on_any_worker_get_a_fix_and_a_review() {
    const COUNT: usize = 24;
    let runner = &mut TestRunner::deterministic();
    let files = std::iter::repeat_with(|| random_file(runner)).flatten().take(COUNT);
    let (mut on_standbys, mut panics) = (0, Vec::new());
    for text in files {
        on_standbys += usize::from(text.contains("_2"));
        panics.extend(catch_unwind(|| (run(&text), review(&text, 40))).is_err().then_some(text));
    }
    assert!(panics.is_empty(), "{}", panics.join("\n\n"));
    assert!(on_standbys * 3 > COUNT, "only {on_standbys} files name a standby");
}

/// Returns `None` if the parts do not make a valid scenario.
fn random_file(runner: &mut TestRunner) -> Option<String> {
    let (lock, (resource, steps)) = pick((select(&LOCKS), select(&TASKS)), runner);
    let store = pick(select(&["separate", "postgresql", "mysql", "redis"]), runner);
    let clients = ["A", "B"].map(|name| {
        let (program, work, queue) = pick((select(&PROGRAMS), select(&["1s", "5s"]), select(&QUEUES)), runner);
        let steps = program.replace("STEPS", steps).replace("WORK", work).replace(", ", "', '");
        format!("{{ name = '{name}', starts = '{}ms', steps = ['{steps}'], {queue} }}", pick(0..2_000, runner))
    });
    let lease = if matches!(lock, "for-update" | "none") { "" } else { ", ttl = '4s', retry = '1s'" };
    let text = format!(
        "title = 'T'\nlock = {{ kind = '{lock}', timeout = '2s'{lease} }}\n\
        resource = {{ {resource}, stored_in = '{store}' }}\nclient = [{}]\n",
        clients.join(", ")
    );
    let workers = Scenario::parse("random", &text).ok()?.with_standbys().clients.clone();
    let faults = Vec::from_iter((0..pick(1..3, runner)).map(|_| {
        let [victim, bystander] = [(); 2].map(|()| pick(select(workers.clone()), runner).name);
        let (fault, trigger, is_own) = pick((select(&FAULTS), select(&TRIGGERS), 0..3), runner);
        let trigger = trigger.replace("WHO", if is_own > 0 { &victim } else { &bystander });
        format!("{{ {}, at = '{trigger}' }}", fault.replace("WHO", &victim))
    }));
    let text = format!("{text}fault = [{}]\n", faults.join(", "));
    Scenario::parse("random", &text).is_ok().then_some(text)
}
