//! Tests of the exhaustive search: known verdicts, replayable counterexamples and state counts.

mod claims;
mod endless;
mod lease_margins;
mod naive;
mod node_symmetry;
mod parallel;
mod reductions;
mod scenarios;
mod state_hash;
mod successors;
mod symmetry;
mod timers;
mod unmerged;

use locklab_allocator as _;
use locklab_checker::{Property, check};
use locklab_history::time::Time;
use locklab_scenario::{Scenario, library, set};
use locklab_search::{Bound, Search, SearchAnswer, SearchProgress};
use locklab_simulator::parse_budget;

/// A scenario for locks that require a TTL in whole seconds.
const SECONDS: &str = r#"
title = "seconds"
[lock]
kind = "setnx-expire"
ttl = "1s"
retry = "400ms"
[resource]
kind = "register"
[[client]]
name = "A"
work = "500ms"
[[client]]
name = "B"
starts = "100ms"
work = "300ms"
[expect.setnx-expire]
violated = []
events = ["A.acquired"]
"#;

/// Two clients and a short lease, which keeps the state space small.
const SMALL: &str = include_str!("small.toml");

#[test]
fn warns_if_the_timing_profile_is_truncated() {
    let warns = |setting| {
        let text = set(library::find("expiry/gc-pause").unwrap().text, setting).unwrap();
        let scenario = Scenario::parse("gc-pause", &text).unwrap();
        let (lock, budget) = (locklab_locks::find("token-lua").unwrap(), parse_budget("pause").unwrap());
        Search::new(&scenario, lock, budget, &[]).unwrap().bounds().contains(&Bound::ProfileStepsTruncated)
    };
    assert!(warns("retry=1ms"));
    assert!(!warns("retry=1s"));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn finds_a_deadlock_with_a_very_long_cycle() {
    // Renewals every 3,333 ms and retries every 100 ms give a cycle of 333 s.
    let text = library::find("pitfalls/self-deadlock").expect("built-in scenario").text;
    let search = search_in(text, "watchdog", "none", &[Property::NoDeadlock]);
    let Some((_, SearchAnswer::Violated(counterexample))) = search.answers().next() else {
        panic!("{}", summary(&search))
    };
    assert!(counterexample.faults.is_empty() && counterexample.cost.time() < Time(70_000_000), "{}", summary(&search));
}

#[test]
fn a_run_that_will_be_endless_is_not_judged_before_it_has_done_its_work() {
    // The winner does the job and then renews forever. The orders of the first instant merge before that.
    let text = "title = 'T'\nlock = { kind = 'watchdog', wait = '0s' }\nresource.kind = 'job'\n\
        client = [{ name = 'A', steps = ['lock', 'read', '1s', 'write'] }, { name = 'B', steps = ['1us'] }]";
    let search = search_in(text, "watchdog", "none", &[Property::NoMissedRun]);
    assert!(matches!(search.answers().next(), Some((_, SearchAnswer::Holds))), "{}", summary(&search));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_job_that_waits_for_ever_is_missed() {
    let text = "title = 'T'\nlock.kind = 'watchdog'\nresource.kind = 'job'\n\
        client = [{ name = 'A', steps = ['lock'] }, { name = 'B', starts = '1s', work = '1s' }]";
    let search = search_in(text, "watchdog", "none", &[Property::NoMissedRun]);
    assert!(matches!(search.answers().next(), Some((_, SearchAnswer::Violated(_)))), "{}", summary(&search));
}

#[test]
fn cutting_off_an_endless_run_is_reported() {
    let caps = |text| search_in(text, "watchdog", "none", &[Property::MutualExclusion]).summary().caps;
    assert_eq!(caps(SMALL), []);
    let endless = library::find("pitfalls/self-deadlock").expect("built-in scenario").text;
    assert_eq!(caps(endless), [Bound::EndlessRunsTruncated(4_096)]);
}

/// D holds the lock briefly twice, three seconds apart. B and C each try once and run the job if they succeed.
const SINGLE_ATTEMPTS: &str = r#"
title = "two late workers that try once"
[lock]
kind = "token-lua"
ttl = "2s"
retry = "100ms"
[resource]
kind = "job"
guard = "unique-key"
[[client]]
name = "D"
steps = ["10ms", "lock", "100ms", "unlock", "2900ms", "lock", "100ms", "unlock"]
[[client]]
name = "B"
starts = "5050ms"
wait = "0s"
steps = ["lock", "atomic", "unlock"]
[[client]]
name = "C"
starts = "8s"
wait = "0s"
steps = ["lock", "atomic", "unlock"]
[expect]
events = ["B.wrote"]
"#;

#[test]
fn pause_end_times_align_with_other_clients_timers() {
    let search = search_in(SINGLE_ATTEMPTS, "token-lua", "pause=1", &[Property::NoMissedRun]);
    let answer = search.answers().next();
    assert!(matches!(answer, Some((_, SearchAnswer::Violated(_)))), "{}", summary(&search));
}

/// A works for a minute and renews every second while B waits, so the run appears idle for a long time.
const LONG_WORK: &str = r#"
title = "long work"
[lock]
kind = "watchdog"
ttl = "3s"
[resource]
kind = "job"
[[client]]
name = "A"
steps = ["lock", "1m", "atomic", "unlock"]
[[client]]
name = "B"
starts = "1s"
steps = ["lock", "1s", "unlock"]
[expect]
events = ["A.wrote"]
"#;

#[test]
fn long_work_is_not_mistaken_for_an_idle_run() {
    let mut search = search_in(LONG_WORK, "watchdog", "", &[Property::NoMissedRun, Property::MutualExclusion]);
    while search.advance(1_000) == SearchProgress::Running {}
    let answers: Vec<bool> = search.answers().map(|(_, answer)| matches!(answer, SearchAnswer::Holds)).collect();
    assert_eq!(answers, [true, true], "{}", summary(&search));
    // With a renewal limit, B acquires the lock long after the last activity.
    let limited = LONG_WORK.replace("ttl =", "max_renewals = 40\nttl =");
    let mut search = search_in(&limited, "watchdog", "", &[Property::MutualExclusion]);
    while search.advance(1_000) == SearchProgress::Running {}
    assert!(search.answers().all(|(_, answer)| matches!(answer, SearchAnswer::Violated(_))), "{}", summary(&search));
}

fn search(lock: &str, faults: &str, properties: &[Property]) -> Search {
    search_in(SMALL, lock, faults, properties)
}

fn search_in(text: &str, lock: &str, faults: &str, properties: &[Property]) -> Search {
    let scenario = Scenario::parse("small", text).expect("valid input");
    let lock = locklab_locks::find(lock).expect("built-in lock");
    let budget = parse_budget(faults).expect("valid budget");
    let mut search = Search::new(&scenario, lock, budget, properties).expect("compatible lock");
    while search.advance(10_000) == SearchProgress::Running {}
    search
}

/// Formats the state count, the answers and the counterexamples.
fn summary(search: &Search) -> String {
    let mut summary = format!("{} states\n", search.states());
    for (property, answer) in search.answers() {
        let answer = match answer {
            SearchAnswer::Holds => "holds".into(),
            SearchAnswer::NotTested => "not applicable".into(),
            SearchAnswer::Unknown => "unknown".into(),
            SearchAnswer::Violated(counterexample) => {
                let faults = locklab_scenario::format_faults(&counterexample.faults, &search.plan().header);
                let choices: Vec<_> = counterexample.choices.iter().map(|choice| (choice.at, choice.index)).collect();
                format!(
                    "violated at {} by {faults} {choices:?} until {:?}",
                    counterexample.cost.time(),
                    counterexample.time_limit
                )
            }
        };
        summary += &format!("{property}: {answer}\n");
    }
    summary
}

#[test]
fn pause_gives_replayable_counterexamples() {
    let search = search("token-lua", "pause=1", &Property::ALL);
    expect_test::expect![[r#"
        925 states
        mutual-exclusion: violated at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: violated at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-stale-write: violated at 0.450001s by [{ pause = "A", for = "300.001ms", at = "A.before-write" }] [] until None
        no-lost-update: violated at 0.55s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-foreign-release: holds
        no-false-success: violated at 0.401s by [{ pause = "A", for = "401ms", at = "A.acquire-sent" }] [] until None
        continuity: holds
        no-deadlock: holds
        no-leak: holds
        progress: holds
        available: not applicable
        fencing-monotonic: not applicable
        no-oversell: not applicable
        no-overdraft: not applicable
        row-limit: not applicable
        one-winner: not applicable
        exactly-once: not applicable
        all-or-nothing: not applicable
        no-missed-run: not applicable
        no-wasted-work: not applicable
        fairness: not applicable
        no-overlap: not applicable
        no-outdated-read: not applicable
        no-call-if-refused: not applicable
    "#]]
    .assert_eq(&summary(&search));
    for (property, answer) in search.answers() {
        if let SearchAnswer::Violated(counterexample) = answer {
            assert!(check(&counterexample.replay(search.plan())).verdict(property).is_violated());
        }
    }
}

#[test]
fn lease_tolerates_a_crash() {
    expect_test::expect![[r#"
        194 states
        mutual-exclusion: holds
        no-overrun: holds
        no-stale-write: holds
        no-lost-update: holds
        no-foreign-release: holds
        no-false-success: holds
        continuity: not applicable
        no-deadlock: holds
        no-leak: holds
        progress: holds
        available: not applicable
        fencing-monotonic: not applicable
        no-oversell: not applicable
        no-overdraft: not applicable
        row-limit: not applicable
        one-winner: not applicable
        exactly-once: not applicable
        all-or-nothing: not applicable
        no-missed-run: not applicable
        no-wasted-work: not applicable
        fairness: not applicable
        no-overlap: not applicable
        no-outdated-read: not applicable
        no-call-if-refused: not applicable
    "#]]
    .assert_eq(&summary(&search("token-lua", "crash=1", &Property::ALL)));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn crash_deadlocks_a_lock_without_a_lease() {
    expect_test::expect![[r#"
        51 states
        no-deadlock: violated at 0.05s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&summary(&search("setnx-del", "crash=1", &[Property::NoDeadlock])));
    expect_test::expect![[r#"
        63 states
        no-deadlock: violated at 0.1s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&summary(&search_in(SECONDS, "setnx-expire", "crash=1", &[Property::NoDeadlock])));
}

/// A finishes and closes its connection at the instant of one of B's requests.
const SESSIONS: &str = r#"
title = "sessions"
[lock]
kind = "advisory-lock"
retry = "3ms"
[resource]
kind = "register"
[network]
latency = "0ms"
[[client]]
name = "A"
work = "4ms"
[[client]]
name = "B"
starts = "2500us"
work = "2ms"
[expect.advisory-lock]
violated = []
events = ["A.acquired"]
"#;

#[test]
fn session_ending_crash_is_reordered_with_simultaneous_events() {
    expect_test::expect![[r#"
        130 states
        no-stale-write: violated at 0.004s by [{ crash = "A", at = "4ms" }] [(0, 1), (2, 1), (3, 1)] until None
    "#]]
    .assert_eq(&summary(&search_in(SESSIONS, "advisory-lock", "crash=1", &[Property::NoStaleWrite])));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn fencing_protects_data_from_pauses_and_crashes() {
    let data = [Property::NoStaleWrite, Property::NoLostUpdate, Property::MutualExclusion, Property::NoOverrun];
    expect_test::expect![[r#"
        6570 states
        no-stale-write: holds
        no-lost-update: holds
        mutual-exclusion: violated at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: violated at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
    "#]]
    .assert_eq(&summary(&search("fenced", "pause=1,crash=1", &data)));
}

#[test]
fn fencing_protects_data_from_message_faults_and_clock_jumps() {
    let data = [Property::NoStaleWrite, Property::NoLostUpdate];
    for faults in ["delay=1", "clock-step=1", "drop-reply=1,drop-request=1"] {
        let search = search("fenced", faults, &data);
        assert!(search.answers().all(|(_, answer)| answer == SearchAnswer::Holds), "{faults}: {}", summary(&search));
    }
}

#[test]
fn increment_size_does_not_affect_the_result() {
    let whole = search("token-lua", "pause=1", &Property::ALL);
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let lock = locklab_locks::find("token-lua").expect("built-in lock");
    let budget = parse_budget("pause=1").expect("valid budget");
    let mut incremental = Search::new(&scenario, lock, budget, &Property::ALL).expect("compatible lock");
    while incremental.advance(7) == SearchProgress::Running {}
    assert_eq!(summary(&whole), summary(&incremental));
}

#[test]
fn duplicate_properties_get_the_same_answer() {
    let search = search("token-lua", "pause=1", &[Property::MutualExclusion; 2]);
    let answers: Vec<_> = search.answers().map(|(_, answer)| answer).collect();
    assert!(matches!(answers[0], SearchAnswer::Violated(_)) && answers[0] == answers[1], "{}", summary(&search));
}

fn search_gc_pause(lock: &str, faults: &str, properties: &[Property]) -> Vec<(Property, SearchAnswer)> {
    search_built_in("expiry/gc-pause", "", lock, faults, properties)
}

/// Searches a built-in scenario with an optional override.
fn search_built_in(
    name: &str,
    setting: &str,
    lock: &str,
    faults: &str,
    properties: &[Property],
) -> Vec<(Property, SearchAnswer)> {
    let text = library::find(name).expect("built-in scenario").text;
    let text = if setting.is_empty() {
        text.to_owned()
    } else {
        locklab_scenario::set(text, setting).expect("valid override")
    };
    let scenario = Scenario::parse(name, &text).expect("valid input");
    let budget = parse_budget(faults).expect("valid budget");
    let lock = locklab_locks::find(lock).expect("built-in lock");
    let mut search = Search::new(&scenario, lock, budget, properties).expect("compatible lock");
    while search.advance(10_000) == SearchProgress::Running {}
    search.answers().collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn minimal_counterexample_is_independent_of_other_properties() {
    // A deadlock is detected at the end of the run, long after the progress violation.
    for (property, combined) in search_gc_pause("setnx-del", "crash=1", &[Property::NoDeadlock, Property::Progress]) {
        let alone = search_gc_pause("setnx-del", "crash=1", &[property]);
        let (SearchAnswer::Violated(combined), [(_, SearchAnswer::Violated(alone))]) = (combined, &alone[..]) else {
            panic!("{alone:?}")
        };
        assert!(alone.is_same_run(&combined), "{alone:?} {combined:?}");
    }
}

#[test]
fn lost_reply_violates_progress() {
    let answers = search_gc_pause("watchdog", "drop-reply=1", &[Property::Progress]);
    assert!(matches!(answers[..], [(_, SearchAnswer::Violated(_))]), "{answers:?}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn finds_violations_after_tens_of_thousands_of_steps() {
    // A polls every millisecond while waiting for its own 30 s lease.
    let name = "redisson/nested-unlock-wrong-ttl";
    let answers = search_built_in(name, "", "constant-token", "pause=0", &[Property::NoOverrun, Property::NoDeadlock]);
    assert!(matches!(answers[..], [(_, SearchAnswer::Violated(_)), (_, SearchAnswer::Violated(_))]), "{answers:?}");
}

#[test]
fn server_can_restart_while_no_message_is_in_flight() {
    let answers =
        search_built_in("redisson/resent-acquire", "", "redisson", "crash-data-loss=1", &[Property::NoOverrun]);
    assert!(matches!(answers[..], [(_, SearchAnswer::Violated(_))]), "{answers:?}");
}

#[test]
fn skew_of_an_unused_clock_changes_no_answer() {
    let properties = [Property::NoOverrun, Property::NoStaleWrite, Property::NoFalseSuccess];
    let skewed = search_built_in("expiry/gc-pause", "clocks.B=-2s", "token-lua", "pause=1", &properties);
    assert_eq!(skewed, search_gc_pause("token-lua", "pause=1", &properties));
}

#[test]
fn a_master_without_replicas_cannot_fail_over() {
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let budget = parse_budget("failover=1").expect("valid budget");
    let lock = locklab_locks::find("token-lua").expect("built-in lock");
    assert!(Search::new(&scenario, lock, budget, &Property::ALL).is_err());
}

#[test]
fn unfinished_search_answers_unknown() {
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let lock = locklab_locks::find("fenced").expect("built-in lock");
    let budget = parse_budget("pause=1").expect("valid budget");
    let mut search = Search::new(&scenario, lock, budget, &[Property::NoStaleWrite]).expect("compatible lock");
    assert_eq!(search.advance(10), SearchProgress::Running);
    assert_eq!(search.answers().map(|(_, answer)| answer).collect::<Vec<_>>(), [SearchAnswer::Unknown]);
}
