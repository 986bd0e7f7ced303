//! A run or search that reaches a command which is not modelled gets no verdict.

use locklab_core::check::Property;
use locklab_core::choices::Choices;
use locklab_core::explore::{Answer, Progress, Search, parse_budget};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::Scenario;
use locklab_core::sim;

use crate::support;

fn scenario(lock: &str, faults: &str) -> Scenario {
    let text = format!(
        r#"
        title = "One client"
        lock = {{ kind = "{lock}", ttl = "15s" }}
        client = [{{ name = "A", work = "3s" }}]
        fault = [{faults}]
        expect = {{ happens = ["A.finished"] }}
        "#
    );
    support::scenario("unsupported", &text)
}

fn lock_with_release(release: &str) -> LockSpec {
    let acquire = "SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry";
    LockSpec::from_definition("mine", &format!("acquire:\n    {acquire}\nrelease:\n    {release}\n"))
        .expect("valid definition")
}

fn lock_with_script(script: &str) -> LockSpec {
    lock_with_release(&format!("EVAL @free 1 {{key}}\nscript free:\n    {script}"))
}

fn assert_unsupported(scenario: &Scenario, lock: &LockSpec, expected: &str) {
    let reason = sim::run(scenario, lock, Choices::defaults()).map(drop).expect_err(expected).reason;
    assert!(reason.english().contains(expected), "{reason:?}");
}

#[test]
fn script_cannot_hide_an_unsupported_feature() {
    for (script, expected) in [
        ("return redis.call('SCAN', 0)", "SCAN 0"),
        ("redis.pcall('DELIFEQ', KEYS[1], 'a')", "DELIFEQ lock a"),
        ("pcall(redis.call, 'SET', KEYS[1], 'a', 'IFEQ', 'b')", "SET lock a IFEQ b"),
        ("return cjson.encode(1)", "'cjson'"),
        ("pcall(function() return cjson.encode(1) end)", "'cjson'"),
        ("pcall(tostring, KEYS)", "tostring"),
    ] {
        assert_unsupported(&scenario("token-lua", ""), &lock_with_script(script), expected);
    }
}

#[test]
fn every_server_reports_a_mistyped_injected_command() {
    for lock in locks::all_specs() {
        let scenario = scenario(&lock.name, r#"{ operator = "UNLNK lock", at = "1ms" }"#);
        if sim::Plan::new(&scenario, lock).is_ok() {
            assert_unsupported(&scenario, lock, "cannot execute UNLNK lock");
        }
    }
}

#[test]
fn script_errors_and_huge_timeouts_are_supported() {
    for lock in [
        lock_with_script("return redis.error_reply('this is not modelled')"),
        lock_with_release("DEL {key}\n    BLPOP queue 1e15"),
        lock_with_release("DEL {key}\n    WAIT 1 9223372036854775807"),
    ] {
        sim::run(&scenario("token-lua", ""), &lock, Choices::defaults()).expect("the command is modelled");
    }
}

#[test]
fn search_ends_at_a_command_that_only_a_fault_reaches() {
    let lock = lock_with_script("if redis.call('DEL', KEYS[1]) == 0 then redis.pcall('SCAN', 0) end");
    let budget = parse_budget("pause=1").expect("valid budget");
    let mut search = Search::new(&scenario("token-lua", ""), &lock, budget, &[Property::MutualExclusion])
        .expect("the fault-free run is supported");
    assert_eq!(search.advance(10_000), Progress::Done);
    let summary = search.summary();
    assert_eq!(summary.answers, [(Property::MutualExclusion, Answer::Unknown)]);
    assert!(summary.unsupported.is_some_and(|message| message.english().contains("SCAN 0")));
}
