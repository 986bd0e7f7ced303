//! Tests of the exhaustive search: known verdicts, replayable counterexamples and state counts.

mod api;
mod envelope;
mod naive;
mod reductions;
mod risk;
mod scenarios;
mod state_hash;
mod symmetry;
mod timers;

use locklab_core::check::{Property, check};
use locklab_core::explore::{Answer, Progress, Search, parse_allowance};
use locklab_core::locks;
use locklab_core::scenario::{self, Scenario, library};
use locklab_core::time::Time;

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
broken = []
happens = ["A.acquired"]
"#;

/// Two clients and a short lease, which keeps the state space small.
const SMALL: &str = r#"
title = "small"
[lock]
kind = "token-lua"
ttl = "400ms"
retry = "100ms"
[resource]
kind = "register"
[[client]]
name = "A"
work = "150ms"
[[client]]
name = "B"
starts = "50ms"
work = "100ms"
[expect.token-lua]
broken = []
happens = ["A.acquired"]
"#;

#[test]
fn who_waits_for_ever_is_found_though_the_run_comes_back_to_no_state_for_minutes() {
    // Renewals every 3,333 ms and retries every 100 ms give a cycle of 333 s.
    let text = library::find("pitfalls/re-entry").expect("built-in scenario").text;
    let search = search_in(text, "watchdog", "none", &[Property::NoDeadlock]);
    let Some((_, Answer::Broken(attack))) = search.answers().next() else { panic!("{}", told(&search)) };
    assert!(attack.faults.is_empty() && attack.cost.length() < Time(70_000_000), "{}", told(&search));
}

/// D holds the lock briefly twice, three seconds apart. B and C each try once and run the job if they succeed.
const TWO_WHO_TRY_ONCE: &str = r#"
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
happens = ["B.wrote"]
"#;

#[test]
fn a_pause_ends_where_a_client_then_meets_what_another_does_by_its_own_clock() {
    let search = search_in(TWO_WHO_TRY_ONCE, "token-lua", "pause=1", &[Property::ExactlyOnce]);
    let answer = search.answers().next();
    assert!(matches!(answer, Some((_, Answer::Broken(_)))), "{}", told(&search));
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
happens = ["A.wrote"]
"#;

#[test]
fn work_that_outlasts_everybodys_patience_is_waited_for() {
    let mut search = search_in(LONG_WORK, "watchdog", "", &[Property::ExactlyOnce, Property::MutualExclusion]);
    while search.advance(1_000) == Progress::Going {}
    let answers: Vec<bool> = search.answers().map(|(_, answer)| matches!(answer, Answer::Holds)).collect();
    assert_eq!(answers, [true, true], "{}", told(&search));
    // With a renewal limit, B acquires the lock long after the last activity.
    let tired = LONG_WORK.replace("ttl =", "max_renewals = 40\nttl =");
    let mut search = search_in(&tired, "watchdog", "", &[Property::MutualExclusion]);
    while search.advance(1_000) == Progress::Going {}
    assert!(search.answers().all(|(_, answer)| matches!(answer, Answer::Broken(_))), "{}", told(&search));
}

fn search(lock: &str, faults: &str, properties: &[Property]) -> Search {
    search_in(SMALL, lock, faults, properties)
}

fn search_in(text: &str, lock: &str, faults: &str, properties: &[Property]) -> Search {
    let scenario = Scenario::parse("small", text).expect("valid input");
    let lock = locks::find(lock).expect("built-in lock");
    let allowance = parse_allowance(faults).expect("valid budget");
    let mut search = Search::new(&scenario, lock, allowance, properties).expect("compatible lock");
    while search.advance(10_000) == Progress::Going {}
    search
}

/// Formats the state count, the answers and the counterexamples.
fn told(search: &Search) -> String {
    let mut told = format!("{} states\n", search.states());
    for (property, answer) in search.answers() {
        let answer = match answer {
            Answer::Holds => "holds".into(),
            Answer::NotApplicable => "not applicable".into(),
            Answer::Unknown => "unknown".into(),
            Answer::Broken(attack) => {
                let faults = scenario::written_faults(&attack.faults, &search.plan().header);
                let choices: Vec<_> = attack.taken.iter().map(|choice| (choice.at, choice.index)).collect();
                format!("violated at {} by {faults} {choices:?} until {:?}", attack.cost.length(), attack.until)
            }
        };
        told += &format!("{property}: {answer}\n");
    }
    told
}

#[test]
fn a_pause_breaks_a_lease_and_the_run_plays_again() {
    let search = search("token-lua", "pause=1", &Property::ALL);
    expect_test::expect![[r#"
        948 states
        mutual-exclusion: violated at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: violated at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-stale-write: violated at 0.450001s by [{ pause = "A", for = "300.001ms", at = "A.before-write" }] [] until None
        no-lost-update: violated at 0.55s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-foreign-release: holds
        no-false-success: violated at 0.401s by [{ pause = "A", for = "401ms", at = "A.acquire-sent" }] [] until None
        continuity: holds
        no-deadlock: holds
        progress: holds
        available: not applicable
        fencing-monotonic: not applicable
        no-oversell: not applicable
        exactly-once: not applicable
        fairness: not applicable
    "#]]
    .assert_eq(&told(&search));
    for (property, answer) in search.answers() {
        if let Answer::Broken(attack) = answer {
            assert!(check(&attack.play(search.plan())).verdict(property).is_broken());
        }
    }
}

#[test]
fn a_crash_alone_does_not_break_a_lock_with_a_lease() {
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
        progress: holds
        available: not applicable
        fencing-monotonic: not applicable
        no-oversell: not applicable
        exactly-once: not applicable
        fairness: not applicable
    "#]]
    .assert_eq(&told(&search("token-lua", "crash=1", &Property::ALL)));
}

#[test]
fn a_crash_leaves_a_lock_without_a_lease_taken_for_ever() {
    expect_test::expect![[r#"
        49 states
        no-deadlock: violated at 0.05s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&told(&search("setnx-del", "crash=1", &[Property::NoDeadlock])));
    expect_test::expect![[r#"
        59 states
        no-deadlock: violated at 0.1s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&told(&search_in(SECONDS, "setnx-expire", "crash=1", &[Property::NoDeadlock])));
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
broken = []
happens = ["A.acquired"]
"#;

#[test]
fn a_crash_that_ends_a_session_may_come_behind_what_falls_on_its_instant() {
    expect_test::expect![[r#"
        137 states
        no-stale-write: violated at 0.004s by [{ crash = "A", at = "4ms" }] [(0, 1), (2, 1), (3, 1)] until None
    "#]]
    .assert_eq(&told(&search_in(SESSIONS, "advisory-lock", "crash=1", &[Property::NoStaleWrite])));
}

#[test]
fn a_fenced_resource_keeps_its_data_whatever_stops() {
    let data = [Property::NoStaleWrite, Property::NoLostUpdate, Property::MutualExclusion, Property::NoOverrun];
    expect_test::expect![[r#"
        6673 states
        no-stale-write: holds
        no-lost-update: holds
        mutual-exclusion: violated at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: violated at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
    "#]]
    .assert_eq(&told(&search("fenced", "pause=1,crash=1", &data)));
}

#[test]
fn a_fenced_resource_keeps_its_data_whatever_comes_late_or_by_a_wrong_clock() {
    let data = [Property::NoStaleWrite, Property::NoLostUpdate];
    for faults in ["delay=1", "clock-step=1", "lost-reply=1,lost-request=1"] {
        let search = search("fenced", faults, &data);
        assert!(search.answers().all(|(_, answer)| answer == Answer::Holds), "{faults}: {}", told(&search));
    }
}

#[test]
fn a_search_that_is_interrupted_or_repeated_says_the_same() {
    let whole = search("token-lua", "pause=1", &Property::ALL);
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let lock = locks::find("token-lua").expect("built-in lock");
    let allowance = parse_allowance("pause=1").expect("valid budget");
    let mut pieces = Search::new(&scenario, lock, allowance, &Property::ALL).expect("compatible lock");
    while pieces.advance(7) == Progress::Going {}
    assert_eq!(told(&whole), told(&pieces));
}

#[test]
fn a_question_that_is_asked_twice_has_the_same_answer_twice() {
    let search = search("token-lua", "pause=1", &[Property::MutualExclusion; 2]);
    let answers: Vec<_> = search.answers().map(|(_, answer)| answer).collect();
    assert!(matches!(answers[0], Answer::Broken(_)) && answers[0] == answers[1], "{}", told(&search));
}

fn asked(lock: &str, faults: &str, properties: &[Property]) -> Vec<(Property, Answer)> {
    asked_of("expiry/gc-pause", "", lock, faults, properties)
}

/// Searches a built-in scenario with an optional override.
fn asked_of(name: &str, change: &str, lock: &str, faults: &str, properties: &[Property]) -> Vec<(Property, Answer)> {
    let text = library::find(name).expect("built-in scenario").text;
    let text = if change.is_empty() { text.to_owned() } else { scenario::set(text, change).expect("valid override") };
    let scenario = Scenario::parse(name, &text).expect("valid input");
    let allowance = parse_allowance(faults).expect("valid budget");
    let lock = locks::find(lock).expect("built-in lock");
    let mut search = Search::new(&scenario, lock, allowance, properties).expect("compatible lock");
    while search.advance(10_000) == Progress::Going {}
    search.answers().collect()
}

#[test]
fn the_simplest_run_is_the_same_whatever_else_is_asked() {
    // A deadlock is detected at the end of the run, long after the progress violation.
    for (property, beside) in asked("setnx-del", "crash=1", &[Property::NoDeadlock, Property::Progress]) {
        let alone = asked("setnx-del", "crash=1", &[property]);
        let (Answer::Broken(beside), [(_, Answer::Broken(alone))]) = (beside, &alone[..]) else { panic!("{alone:?}") };
        assert!(alone.is_run_of(&beside), "{alone:?} {beside:?}");
    }
}

#[test]
fn who_waits_for_a_lost_reply_waits_while_the_lock_is_free_again() {
    let answers = asked("watchdog", "lost-reply=1", &[Property::Progress]);
    assert!(matches!(answers[..], [(_, Answer::Broken(_))]), "{answers:?}");
}

#[test]
fn what_shows_only_behind_tens_of_thousands_of_steps_is_found() {
    // A polls every millisecond while waiting for its own 30 s lease.
    let name = "redisson/inner-unlock-sets-the-lease";
    let answers = asked_of(name, "", "fixed-value", "pause=0", &[Property::NoOverrun, Property::NoDeadlock]);
    assert!(matches!(answers[..], [(_, Answer::Broken(_)), (_, Answer::Broken(_))]), "{answers:?}");
}

#[test]
fn a_server_may_die_while_a_client_is_inside_and_nothing_is_on_its_way() {
    let answers = asked_of("redisson/acquire-sent-twice", "", "redisson", "restart-empty=1", &[Property::NoOverrun]);
    assert!(matches!(answers[..], [(_, Answer::Broken(_))]), "{answers:?}");
}

#[test]
fn a_wrong_clock_by_which_nobody_counts_changes_no_answer() {
    let properties = [Property::NoOverrun, Property::NoStaleWrite, Property::NoFalseSuccess];
    let wrong = asked_of("expiry/gc-pause", "clocks.B=-2s", "token-lua", "pause=1", &properties);
    assert_eq!(wrong, asked("token-lua", "pause=1", &properties));
}

#[test]
fn a_master_without_replicas_cannot_fail_over() {
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let allowance = parse_allowance("failover=1").expect("valid budget");
    let lock = locks::find("token-lua").expect("built-in lock");
    assert!(Search::new(&scenario, lock, allowance, &Property::ALL).is_err());
}

#[test]
fn a_search_that_is_not_over_holds_nothing() {
    let scenario = Scenario::parse("small", SMALL).expect("valid input");
    let lock = locks::find("fenced").expect("built-in lock");
    let allowance = parse_allowance("pause=1").expect("valid budget");
    let mut search = Search::new(&scenario, lock, allowance, &[Property::NoStaleWrite]).expect("compatible lock");
    assert_eq!(search.advance(10), Progress::Going);
    assert_eq!(search.answers().map(|(_, answer)| answer).collect::<Vec<_>>(), [Answer::Unknown]);
}
//@ told summary, attack counterexample, allowance budget, TWO_WHO_TRY_ONCE SINGLE_ATTEMPTS, tired limited, pieces incremental, asked search_gc_pause, asked_of search_built_in, beside combined, wrong skewed, who_waits_for_ever_is_found_though_the_run_comes_back_to_no_state_for_minutes finds_a_deadlock_with_a_very_long_cycle, a_pause_ends_where_a_client_then_meets_what_another_does_by_its_own_clock pause_end_times_align_with_other_clients_timers, work_that_outlasts_everybodys_patience_is_waited_for long_work_is_not_mistaken_for_an_idle_run, a_pause_breaks_a_lease_and_the_run_plays_again pause_gives_replayable_counterexamples, a_crash_alone_does_not_break_a_lock_with_a_lease lease_tolerates_a_crash, a_crash_leaves_a_lock_without_a_lease_taken_for_ever crash_deadlocks_a_lock_without_a_lease, a_crash_that_ends_a_session_may_come_behind_what_falls_on_its_instant session_ending_crash_is_reordered_with_simultaneous_events, a_fenced_resource_keeps_its_data_whatever_stops fencing_protects_data_from_pauses_and_crashes, a_fenced_resource_keeps_its_data_whatever_comes_late_or_by_a_wrong_clock fencing_protects_data_from_message_faults_and_clock_jumps, a_search_that_is_interrupted_or_repeated_says_the_same increment_size_does_not_affect_the_result, a_question_that_is_asked_twice_has_the_same_answer_twice duplicate_properties_get_the_same_answer, the_simplest_run_is_the_same_whatever_else_is_asked minimal_counterexample_is_independent_of_other_properties, who_waits_for_a_lost_reply_waits_while_the_lock_is_free_again lost_reply_violates_progress, what_shows_only_behind_tens_of_thousands_of_steps_is_found finds_violations_after_tens_of_thousands_of_steps, a_server_may_die_while_a_client_is_inside_and_nothing_is_on_its_way server_can_restart_while_no_message_is_in_flight, a_wrong_clock_by_which_nobody_counts_changes_no_answer skew_of_an_unused_clock_changes_no_answer, a_search_that_is_not_over_holds_nothing unfinished_search_answers_unknown
