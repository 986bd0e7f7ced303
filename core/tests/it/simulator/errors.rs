//! A step that fails, on random programs, against a naive reading of those programs.

use locklab_core::history::{ClientEvent, EventKind, FaultEvent, History, LockEvent, Outcome};
use locklab_core::scenario::{Fault, FaultKind, Scenario};
use locklab_core::simulator::planner::error_times;
use locklab_core::time::{Span, Time};
use locklab_core::wire::ClientId;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::support::{pick, random_inputs, run, scenario};

const A: ClientId = ClientId(0);
const UNLOCKS: [&str; 3] = ["unlock", "unlock on=success", "unlock on=error"];

fn program(steps: &[&str], more: &str) -> Scenario {
    let text = format!(
        "title = 'Errors'\nlock.kind = 'redisson'\nresource.kind = 'ledger'\n[[client]]\nname = 'A'\nsteps = {steps:?}\n{more}"
    );
    scenario("errors", &text)
}

fn effects(history: &History) -> usize {
    let is_effect = |kind: &EventKind| matches!(kind, EventKind::Effect(it) if it.access.is_effect() && matches!(it.outcome, Outcome::Accepted(_)));
    history.events.iter().filter(|event| is_effect(&event.kind)).count()
}

fn count(history: &History, is_counted: impl Fn(&ClientEvent) -> bool) -> usize {
    history.events.iter().filter(|it| matches!(&it.kind, EventKind::Client { event, .. } if is_counted(event))).count()
}

fn releases(history: &History) -> usize {
    count(history, |event| matches!(event, ClientEvent::Lock { event: LockEvent::Releasing, .. }))
}

/// Returns the effects and the releases of `steps` if the one with the index `failing` raises an error.
fn expected(steps: &[&str], failing: usize) -> (usize, usize) {
    let (done, rest) = steps.split_at(failing);
    let effects = done.iter().filter(|step| step.starts_with("call") || **step == "atomic").count();
    let mut releases = done.iter().filter(|step| UNLOCKS[..2].contains(step)).count();
    let mut depth_of_skipped = 0;
    for step in rest {
        match *step {
            "lock" => depth_of_skipped += 1,
            _ if UNLOCKS.contains(step) && depth_of_skipped > 0 => depth_of_skipped -= 1,
            "unlock" | "unlock on=error" => releases += 1,
            _ => {}
        }
    }
    (effects, releases)
}

#[test]
fn an_error_strikes_each_step_and_leaves_only_the_unlocks_that_are_meant_for_it() {
    let mut runner = TestRunner::deterministic();
    for _ in 0..random_inputs(200) {
        let work = select(&["1s", "2s", "read", "atomic", "call", "call 2s"][..]);
        let [a, b, c, d, e] = pick([(); 5].map(|()| work.clone()), &mut runner);
        let [inner, outer] = pick([select(&UNLOCKS[..]), select(&UNLOCKS[..])], &mut runner);
        let shapes = vec![vec![a, "lock", b, c, outer, d], vec!["lock", a, "lock", b, c, inner, d, outer, e]];
        let steps = pick(select(shapes), &mut runner);
        let file = program(&steps, pick(select(&["", "[network]\nlatency = '1ms'"][..]), &mut runner));
        // After a skipped unlock, the watchdog would renew for a long time.
        let file = Scenario { time_limit: Some(Time::START + Span::from_secs(60)), ..file };
        let plain = run(&file, "redisson").history;
        assert_eq!((effects(&plain), releases(&plain)), expected(&steps, steps.len()), "{steps:?}");

        let failing = Vec::from_iter((0..steps.len()).filter(|index| !steps[*index].contains("lock")));
        let times = error_times(&plain, A);
        assert_eq!(times.len(), failing.len(), "{steps:?}");
        for (index, at) in failing.into_iter().zip(times) {
            let faults = vec![Fault { kind: FaultKind::Error { client: A }, at }];
            let history = run(&Scenario { faults, ..file.clone() }, "redisson").history;
            assert_eq!((effects(&history), releases(&history)), expected(&steps, index), "step {index} of {steps:?}");
            assert_eq!(count(&history, |event| *event == ClientEvent::Finished { done: false }), 1);
        }
    }
}

#[test]
fn an_error_in_the_unlock_leaves_the_lock_taken() {
    let history =
        run(&program(&["lock", "atomic", "unlock"], "[[fault]]\nerror = 'A'\nat = 'A.before-unlock'"), "redisson")
            .history;
    assert_eq!((effects(&history), releases(&history)), (1, 0));
}

#[test]
fn an_error_waits_for_a_pause_and_is_ineffective_without_a_step() {
    let faults = |history: &History| {
        let has = |is_it: fn(&EventKind) -> bool| history.events.iter().any(|event| is_it(&event.kind));
        (
            has(|kind| matches!(kind, EventKind::Fault(FaultEvent::StepFailed { .. }))),
            has(|kind| matches!(kind, EventKind::IneffectiveFault { .. })),
        )
    };
    for scope in ["process", "work"] {
        let both = format!(
            "[[fault]]\npause = 'A'\nscope = '{scope}'\nfor = '1s'\nat = 'A.before-write'\n[[fault]]\nerror = 'A'\nat = 'A.before-write'"
        );
        let history = run(&program(&["lock", "atomic", "unlock"], &both), "redisson").history;
        assert_eq!((effects(&history), releases(&history), faults(&history)), (0, 1, (true, false)), "{scope}");
    }
    let late = run(&program(&["lock", "atomic", "unlock"], "[[fault]]\nerror = 'A'\nat = 'A.finished'"), "redisson");
    assert_eq!(faults(&late.history), (false, true));
}

#[test]
fn a_call_takes_effect_at_its_end_whatever_becomes_of_its_client() {
    for (more, is_answered) in [("", true), ("[[fault]]\ncrash = 'A'\nat = '1s'", false)] {
        let history = run(&program(&["lock", "call 1h", "unlock"], more), "redisson").history;
        let call = history.events.iter().find(|event| matches!(event.kind, EventKind::Effect(_))).unwrap();
        assert_eq!((call.at.0 / 1_000_000, releases(&history) == 1), (3_600, is_answered));
    }
}
