//! Checks that state-space reductions preserve verdicts and counterexample costs.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_i18n::Language;
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_scenario::{ClientSettings, Scenario, Topology};
use locklab_search::{Arrivals, Cost, Reductions, Search, SearchAnswer, SearchOptions, SearchProgress};
use locklab_simulator::{FaultClass, parse_budget};

/// A scenario template with two clients and one Redis node. Placeholders start with `@`.
const SINGLE_NODE: &str = r#"
title = "one node"
[lock]
kind = "@lock"
ttl = "@ttl"
retry = "@retry"
[resource]
kind = "register"
[network]
latency = "@latency"
[[client]]
name = "A"
work = "4ms"
[[client]]
name = "B"
starts = "@starts"
work = "2ms"
[expect.@lock]
violated = []
events = ["A.acquired"]
"#;

/// A scenario template with two clients and three Redis nodes.
const THREE_NODES: &str = r#"
title = "three nodes"
[servers]
redis = "independent"
nodes = 3
[lock]
kind = "redlock"
ttl = "6ms"
retry = "3ms"
drift = "1ms"
timeout = "2ms"
@sends
@clocks
[[client]]
name = "A"
work = "4ms"
[[client]]
name = "B"
starts = "@starts"
work = "2ms"
[expect.redlock]
violated = []
events = ["A.acquired"]
"#;

const MAX_STATES: usize = 60_000;

/// Returns the state count and the verdict for each property.
fn run_search(scenario: &Scenario, lock: &LockSpec, options: SearchOptions) -> (usize, Vec<(Property, Verdict)>) {
    finish(Search::with_options(scenario, lock, options, &Property::ALL).expect("compatible lock"))
}

fn finish(mut search: Search) -> (usize, Vec<(Property, Verdict)>) {
    while search.advance(1_000) == SearchProgress::Running {
        assert!(search.states() < MAX_STATES, "too large for a test: {:?}", search.budget());
    }
    let verdicts = search.answers().map(|(property, answer)| match answer {
        SearchAnswer::Violated(counterexample) => (property, Verdict::Violated(counterexample.cost)),
        SearchAnswer::Holds => (property, Verdict::Holds),
        SearchAnswer::NotTested => (property, Verdict::NotApplicable),
        SearchAnswer::Unknown => (property, Verdict::Unknown),
    });
    (search.states(), verdicts.collect())
}

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Violated(Cost),
    Holds,
    NotApplicable,
    Unknown,
}

/// Asserts that both searches agree. Returns the unreduced and reduced state counts and the number of violations.
fn compare(text: &str, lock: &str, faults: &str) -> [usize; 3] {
    let scenario = Scenario::parse("small", text).map_err(|errors| errors.render(Language::English));
    compare_in(
        &scenario.expect("valid input"),
        locklab_locks::find(lock).expect("built-in lock"),
        faults,
        Arrivals::Scripted,
    )
}

fn compare_in(scenario: &Scenario, lock: &LockSpec, faults: &str, arrivals: Arrivals) -> [usize; 3] {
    let options = SearchOptions::with_budget(parse_budget(faults).expect("valid budget"), arrivals);
    let (full_states, unreduced) = run_search(scenario, lock, SearchOptions { reductions: Reductions::Off, ..options });
    let (reduced_states, reduced) = run_search(scenario, lock, options);
    let text = scenario.to_toml();
    assert_eq!(unreduced, reduced, "{faults} in {text}");
    assert!(reduced_states <= full_states, "{reduced_states} of {full_states} with {faults} in {text}");
    [
        full_states,
        reduced_states,
        unreduced.iter().filter(|(_, verdict)| matches!(verdict, Verdict::Violated(_))).count(),
    ]
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_on_one_node() {
    const FAULTS: [&str; 10] = [
        "none",
        "pause=1",
        "crash=1",
        "clock-step=1",
        "drop-reply=1",
        "duplicate=1",
        "partition=1",
        "partition-silent=1",
        "reset=1",
        "crash-data-loss=1",
    ];
    let (mut full_states, mut reduced_states, mut violated) = (0, 0, 0);
    // Redisson publishes its release, so one client's step can wake another.
    for (lock, latency, faults) in [
        ("token-lua", "0ms", &FAULTS[..]),
        ("token-lua", "1ms", &FAULTS),
        ("fenced", "1ms", &FAULTS),
        ("redisson", "1ms", &FAULTS[..2]),
    ] {
        for starts in ["0ms", "2500us"] {
            for faults in faults {
                let text = SINGLE_NODE.replace("@lock", lock).replace("@latency", latency).replace("@starts", starts);
                let text = text.replace("@ttl", "6ms").replace("@retry", "3ms");
                let [unreduced, reduced, violations] = compare(&text, lock, faults);
                (full_states, reduced_states, violated) =
                    (full_states + unreduced, reduced_states + reduced, violated + violations);
            }
        }
    }
    assert!(
        reduced_states < full_states && violated > 0,
        "{reduced_states} of {full_states} states, {violated} violations"
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_with_frequent_polling() {
    let (mut full_states, mut reduced_states) = (0, 0);
    for (lock, faults) in [
        ("get-then-del", "pause=1"),
        ("get-then-del", "partition=1"),
        ("fenced", "pause=1"),
        ("redisson", "delay=1"),
        ("watchdog", "crash-server=1"),
    ] {
        let text = SINGLE_NODE.replace("@lock", lock).replace("@latency", "300us").replace("@starts", "2500us");
        let [unreduced, reduced, violations] =
            compare(&text.replace("@ttl", "15ms").replace("@retry", "1ms"), lock, faults);
        assert!(violations > 0, "{lock} with {faults}");
        (full_states, reduced_states) = (full_states + unreduced, reduced_states + reduced);
    }
    assert!(reduced_states * 3 < full_states * 2, "{reduced_states} of {full_states} states");
}

/// With one client paused and one polling, the next step of a third client affects both.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_with_three_clients() {
    let third = "[[client]]\nname = \"C\"\nstarts = \"3100us\"\nwork = \"1ms\"\n[expect";
    let text = SINGLE_NODE.replace("[expect", third).replace("@lock", "get-then-del").replace("@latency", "300us");
    let text = text.replace("@starts", "2500us").replace("@ttl", "8ms").replace("@retry", "1ms");
    let [full_states, reduced_states, violations] = compare(&text, "get-then-del", "pause=1");
    assert!(
        reduced_states < full_states && violations > 0,
        "{reduced_states} of {full_states} states, {violations} violations"
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_on_three_nodes() {
    let sequential = "dispatch = \"sequential\"";
    let (mut full_states, mut reduced_states, mut violated) = (0, 0, 0);
    let skewed_clock = "[clocks]\nnode-2 = \"+1s\"";
    for (sends, clocks) in [("", ""), (sequential, ""), ("", skewed_clock)] {
        for faults in ["none", "clock-step=1", "crash=1", "drop-request=1"] {
            let text = THREE_NODES.replace("@sends", sends).replace("@clocks", clocks).replace("@starts", "0ms");
            let [unreduced, reduced, violations] = compare(&text, "redlock", faults);
            (full_states, reduced_states, violated) =
                (full_states + unreduced, reduced_states + reduced, violated + violations);
        }
    }
    assert!(
        reduced_states < full_states && violated > 0,
        "{reduced_states} of {full_states} states, {violated} violations"
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn node_symmetry_hides_no_planted_mistake() {
    for (mistake, faults) in [
        ("check_validity = false", "pause=1"),
        ("rollback = \"never\"", "drop-reply=2"),
        ("rollback = \"granted-nodes\"", "drop-reply=2"),
        ("quorum = \"responding\"", "drop-request=2"),
        ("renew = \"recreate\"", "evict=2"),
        ("", "evict=1"),
    ] {
        let text = THREE_NODES.replace("@sends", mistake).replace("@clocks", "").replace("@starts", "0ms");
        let text = text.replace("work = \"", "wait = \"3ms\"\nwork = \"");
        let [full, reduced, violations] = compare(&text, "redlock", faults);
        assert!(violations > 0 && reduced < full, "{mistake}: {violations} violations, {reduced} of {full} states");
    }
}

/// Clients that start together and retry in lock-step, on three nodes if the lock needs several.
fn lock_step(lock: &LockSpec, clients: usize) -> Scenario {
    let mut scenario = Scenario::new("lock-step", lock);
    if let ServerRequirement::IndependentRedis { .. } = lock.requires {
        scenario.servers.topology = Some(Topology::Independent { nodes: 3 });
    }
    (scenario.lock.retry, scenario.lock.jitter) = (Span::from_secs(1), Span::ZERO);
    scenario
        .add_client(ClientSettings { wait: Some(Span::from_secs(2)), ..ClientSettings::new("A", Span::from_secs(2)) });
    scenario.with_client_count(clients)
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_for_any_built_in_lock() {
    for lock in locklab_locks::all_specs() {
        compare_in(&lock_step(lock, 2), lock, "crash=1", Arrivals::Scripted);
        compare_in(&lock_step(lock, 2), lock, "none", Arrivals::Free);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_hide_no_planted_race() {
    const SET: &str = "SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry";
    const CHECK_THEN_SET: &str = "EXISTS {key} -> 0: next, *: retry\n    SET {key} {token} PX {ttl_ms}";
    for (header, acquire, clients) in [
        ("acquire", CHECK_THEN_SET, 3),
        ("acquire, on a quorum", CHECK_THEN_SET, 2),
        // The rollback of a failed attempt deletes the winner's keys.
        ("acquire, on a quorum", SET, 2),
    ] {
        let definition = format!("{header}:\n    {acquire}\nrelease:\n    DEL {{key}}\n");
        let lock = LockSpec::from_definition("planted", &definition).expect("a valid definition");
        let [full, reduced, violations] = compare_in(&lock_step(&lock, clients), &lock, "none", Arrivals::Scripted);
        assert!(violations > 0 && reduced < full, "{definition}: {violations} violations, {reduced} of {full} states");
    }
}

/// Compares the searches for each violated property alone, so that scouting must find each violation by itself. In a
/// search for all properties, the first violation in a layer has the whole layer searched again.
///
/// `plant` may add a reduction. Returns the number of violations.
fn compare_each_property(text: &str, faults: &str, arrivals: Arrivals, plant: fn(&mut SearchOptions)) -> usize {
    let scenario = Scenario::parse("small", &format!("title = 'T'\n{text}"));
    let scenario = scenario.unwrap_or_else(|errors| panic!("{}", errors.render(Language::English)));
    let lock = scenario.lock.spec().expect("built-in lock");
    let mut options = SearchOptions::with_budget(parse_budget(faults).expect("valid budget"), arrivals);
    let (_, mut unreduced) = run_search(&scenario, &lock, SearchOptions { reductions: Reductions::Off, ..options });
    plant(&mut options);
    assert_eq!(run_search(&scenario, &lock, options).1, unreduced, "a reduction is unsound: {faults} in {text}");
    unreduced.retain(|(_, verdict)| matches!(verdict, Verdict::Violated(_)));
    for expected in &unreduced {
        let (_, alone) =
            finish(Search::with_options(&scenario, &lock, options, &[expected.0]).expect("compatible lock"));
        assert_eq!(alone[0], *expected, "a reduction is unsound: {faults} in {text}");
    }
    unreduced.len()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn scouting_misses_no_violation() {
    for (lock, faults) in [
        ("get-then-del", "pause=1"),
        ("setnx-expire", "crash=1"),
        ("setnx-del", "crash-restart=1"),
        ("watchdog", "drop-reply=1"),
    ] {
        let text = format!(
            "lock = {{ kind = '{lock}', ttl = '3s', retry = '2s' }}\nclient = [{{ name = 'A', count = 2, work = '1s' }}]"
        );
        assert!(compare_each_property(&text, faults, Arrivals::Free, |_| {}) > 0, "{lock} with {faults}");
    }
}

/// Two clients that take these steps at the same instant, with their data in a database.
fn transactions(lock: &str, steps: &str) -> String {
    format!(
        "lock = {{ kind = '{lock}', ttl = '3s', retry = '2s', timeout = '2s' }}
        resource = {{ kind = 'register', stored_in = 'mysql' }}
        client = [{{ name = 'A', count = 2, steps = [{steps}] }}]"
    )
}

/// This loses an update only if the rival gets in between two steps of one instant.
const COMMIT_AFTER_UNLOCK: &str = "'begin', 'lock', 'read', 'write', 'unlock', 'commit'";

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reductions_change_no_answer_with_transactions() {
    assert!(compare_each_property(&transactions("token-lua", COMMIT_AFTER_UNLOCK), "none", Arrivals::Free, |_| {}) > 0);
    for (lock, steps) in [
        ("token-lua", COMMIT_AFTER_UNLOCK),
        ("token-lua", "'begin', 'read', 'write', 'commit'"),
        // The rival's blocked read times out at the instant of the commit.
        ("token-lua", "'begin', 'read for-update', '2s', 'write', 'commit'"),
        ("for-update", "'lock', 'read', '2s', 'write', 'unlock'"),
        ("advisory-lock", "'lock', 'read', 'unlock', 'write'"),
    ] {
        for faults in ["none", "pause=1", "crash=1", "reset=1", "drop-reply=1"] {
            compare_each_property(&transactions(lock, steps), faults, Arrivals::Scripted, |_| {});
        }
    }
}

/// The planted reduction assumes that the longest pause is the worst. But a holder that comes back after its rival has
/// finished deletes nobody's lock.
#[test]
#[should_panic(expected = "a reduction is unsound")]
fn the_comparison_catches_a_planted_unsound_reduction() {
    let text = "lock = { kind = 'get-then-del', ttl = '3s', retry = '2s' }
        client = [{ name = 'A', work = '1s' }, { name = 'B', starts = '500ms', work = '1s' }]";
    compare_each_property(text, "pause=1", Arrivals::Scripted, |options| {
        options.durations = options.durations.with(FaultClass::Pause, Span::from_secs(60));
    });
}

/// Steps of a job in which the first effect is the record, a call, a claim, or a write that may be rolled back.
const JOB_STEPS: [&str; 4] = [
    "'lock', 'read', '1s', 'write', 'unlock'",
    "'lock', 'read', 'call', '1s', 'write', 'unlock'",
    "'lock', 'claim', '1s', 'write', 'unlock'",
    "'lock', 'begin', 'write', '1s', 'commit', 'unlock'",
];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn ending_a_run_once_its_jobs_are_done_hides_no_missed_run() {
    let (mut full_states, mut short_states, mut violated, mut held) = (0, 0, 0, 0);
    let faults = ["none", "crash=1", "crash-restart=1", "drop-request=1"];
    for (steps, faults) in JOB_STEPS.iter().flat_map(|steps| faults.map(|faults| (steps, faults))) {
        for (first, second) in [
            ("", ""),
            ("", "wait = '0s'"),
            ("runs = 2", "wait = '0s'"),
            ("runs = 2, every = '4s'", "runs = 2, every = '4s', wait = '0s'"),
            ("operation = 'one'", "operation = 'other'"),
            ("runs = 2, every = '4s', wait = '0s'", "operation = 'other', starts = '3500ms'"),
            ("wait = '0s', redeliver_after = '2s'", "wait = '0s'"),
        ] {
            let [a, b] = [("A", first), ("B", second)].map(|(name, settings)| {
                format!("[[client]]\nname = '{name}'\nsteps = [{steps}]\n{}\n", settings.replace(", ", "\n"))
            });
            let text = format!(
                "title = 'T'\nlock = {{ kind = 'token-lua', ttl = '3s', retry = '2s', timeout = '2s' }}
                resource = {{ kind = 'job', stored_in = 'postgresql' }}\n{a}{b}"
            );
            let scenario =
                Scenario::parse("job", &text).unwrap_or_else(|it| panic!("{}", it.render(Language::English)));
            let lock = scenario.lock.spec().expect("built-in lock");
            let options = SearchOptions::with_budget(parse_budget(faults).expect("valid budget"), Arrivals::Scripted);
            let [full, short] = [true, false].map(|needs_coverage| {
                let options = SearchOptions { needs_coverage, ..options };
                finish(
                    Search::with_options(&scenario, &lock, options, &[Property::NoMissedRun]).expect("a valid search"),
                )
            });
            assert_eq!(full.1, short.1, "{faults} in {text}");
            (full_states, short_states) = (full_states + full.0, short_states + short.0);
            violated += usize::from(matches!(full.1[0].1, Verdict::Violated(_)));
            held += usize::from(full.1[0].1 == Verdict::Holds);
        }
    }
    assert!(
        short_states < full_states && violated > 0 && held > 0,
        "{short_states} of {full_states}, {violated}, {held}"
    );
}
