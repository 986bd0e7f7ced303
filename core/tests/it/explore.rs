//! The exhaustive search: known answers, witnesses that play again, counts of states.

mod envelope;
mod naive;
mod names;
mod quiet;
mod reductions;
mod risk;
mod state_hash;
mod stories;

use locklab_core::check::{Property, check};
use locklab_core::explore::{Answer, Progress, Search, parse_allowance};
use locklab_core::locks;
use locklab_core::scenario::{self, Scenario, library};
use locklab_core::time::Time;

/// For a lock whose lease is in whole seconds.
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

/// Two clients and a short lease: small enough to exhaust in a test.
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
    // Renewals every 3,333 ms and tries every 100 ms fall together again after 333 s.
    let text = library::find("pitfalls/re-entry").expect("it is built in").text;
    let search = search_in(text, "watchdog", "none", &[Property::NoDeadlock]);
    let Some((_, Answer::Broken(attack))) = search.answers().next() else { panic!("{}", told(&search)) };
    assert!(attack.faults.is_empty() && attack.cost.length() < Time(70_000_000), "{}", told(&search));
}

/// D holds the lock for a moment, and once more three seconds later; B and C try once each and do the job if they get it.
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

/// One works for a minute with a lock that is renewed every second, the other only waits for it: nothing new happens for long.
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
    // A watchdog that gives up lets the other in, long after the last thing that was new.
    let tired = LONG_WORK.replace("ttl =", "max_renewals = 40\nttl =");
    let mut search = search_in(&tired, "watchdog", "", &[Property::MutualExclusion]);
    while search.advance(1_000) == Progress::Going {}
    assert!(search.answers().all(|(_, answer)| matches!(answer, Answer::Broken(_))), "{}", told(&search));
}

fn search(lock: &str, faults: &str, properties: &[Property]) -> Search {
    search_in(SMALL, lock, faults, properties)
}

fn search_in(text: &str, lock: &str, faults: &str, properties: &[Property]) -> Search {
    let scenario = Scenario::parse("small", text).expect("the scenario is right");
    let lock = locks::find(lock).expect("a lock");
    let allowance = parse_allowance(faults).expect("an allowance");
    let mut search = Search::new(&scenario, lock, allowance, properties).expect("they go together");
    while search.advance(10_000) == Progress::Going {}
    search
}

/// The answers in words, and the simplest attack on each property as a scenario writes it.
fn told(search: &Search) -> String {
    let mut told = format!("{} states\n", search.states());
    for (property, answer) in search.answers() {
        let answer = match answer {
            Answer::Holds => "holds".into(),
            Answer::NotApplicable => "not applicable".into(),
            Answer::Unknown => "unknown".into(),
            Answer::Broken(attack) => {
                let faults = scenario::written_faults(&attack.faults, &search.plan().header);
                format!("broken at {} by {faults} {:?} until {:?}", attack.cost.length(), attack.taken, attack.until)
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
        mutual-exclusion: broken at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: broken at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-stale-write: broken at 0.450001s by [{ pause = "A", for = "300.001ms", at = "A.before-write" }] [] until None
        no-lost-update: broken at 0.55s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-foreign-release: holds
        no-false-success: broken at 0.401s by [{ pause = "A", for = "401ms", at = "A.acquire-sent" }] [] until None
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
        no-deadlock: broken at 0.05s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&told(&search("setnx-del", "crash=1", &[Property::NoDeadlock])));
    expect_test::expect![[r#"
        59 states
        no-deadlock: broken at 0.1s by [{ crash = "A", at = "A.acquire-sent" }] [] until Some(Time(2000000))
    "#]]
    .assert_eq(&told(&search_in(SECONDS, "setnx-expire", "crash=1", &[Property::NoDeadlock])));
}

/// A's work ends, and with it its connection, at the instant at which B asks.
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
        no-stale-write: broken at 0.004s by [{ crash = "A", at = "4ms" }] [Taken { at: 0, index: 1 }, Taken { at: 2, index: 1 }, Taken { at: 3, index: 1 }] until None
    "#]].assert_eq(&told(&search_in(SESSIONS, "advisory-lock", "crash=1", &[Property::NoStaleWrite])));
}

#[test]
fn a_fenced_resource_keeps_its_data_whatever_stops() {
    let data = [Property::NoStaleWrite, Property::NoLostUpdate, Property::MutualExclusion, Property::NoOverrun];
    expect_test::expect![[r#"
        6673 states
        no-stale-write: holds
        no-lost-update: holds
        mutual-exclusion: broken at 0.45s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
        no-overrun: broken at 0.401s by [{ pause = "A", for = "301.001ms", at = "A.acquire-sent" }] [] until None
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
    let scenario = Scenario::parse("small", SMALL).expect("the scenario is right");
    let lock = locks::find("token-lua").expect("a lock");
    let allowance = parse_allowance("pause=1").expect("an allowance");
    let mut pieces = Search::new(&scenario, lock, allowance, &Property::ALL).expect("they go together");
    while pieces.advance(7) == Progress::Going {}
    assert_eq!(told(&whole), told(&pieces));
}

#[test]
fn a_question_that_is_asked_twice_has_the_same_answer_twice() {
    let search = search("token-lua", "pause=1", &[Property::MutualExclusion; 2]);
    let answers: Vec<_> = search.answers().map(|(_, answer)| answer).collect();
    assert!(matches!(answers[0], Answer::Broken(_)) && answers[0] == answers[1], "{}", told(&search));
}

/// What is found of `expiry/gc-pause` with a lock.
fn asked(lock: &str, faults: &str, properties: &[Property]) -> Vec<(Property, Answer)> {
    asked_of("expiry/gc-pause", "", lock, faults, properties)
}

/// What is found of a built-in scenario with a change.
fn asked_of(name: &str, change: &str, lock: &str, faults: &str, properties: &[Property]) -> Vec<(Property, Answer)> {
    let text = library::find(name).expect("it is shipped").text;
    let text = if change.is_empty() { text.to_owned() } else { scenario::set(text, change).expect("it can be set") };
    let scenario = Scenario::parse(name, &text).expect("it is right");
    let allowance = parse_allowance(faults).expect("an allowance");
    let lock = locks::find(lock).expect("a lock");
    let mut search = Search::new(&scenario, lock, allowance, properties).expect("they go together");
    while search.advance(10_000) == Progress::Going {}
    search.answers().collect()
}

#[test]
fn the_simplest_run_is_the_same_whatever_else_is_asked() {
    // A lock that stays taken is known of when the run is over; that nobody gets it in time, long before.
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
    // A waits for its own lease of 30 s, and asks every millisecond.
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
    let scenario = Scenario::parse("small", SMALL).expect("the scenario is right");
    let allowance = parse_allowance("failover=1").expect("an allowance");
    let lock = locks::find("token-lua").expect("a lock");
    assert!(Search::new(&scenario, lock, allowance, &Property::ALL).is_err());
}

#[test]
fn a_search_that_is_not_over_holds_nothing() {
    let scenario = Scenario::parse("small", SMALL).expect("the scenario is right");
    let lock = locks::find("fenced").expect("a lock");
    let allowance = parse_allowance("pause=1").expect("an allowance");
    let mut search = Search::new(&scenario, lock, allowance, &[Property::NoStaleWrite]).expect("they go together");
    assert_eq!(search.advance(10), Progress::Going);
    assert_eq!(search.answers().map(|(_, answer)| answer).collect::<Vec<_>>(), [Answer::Unknown]);
}
