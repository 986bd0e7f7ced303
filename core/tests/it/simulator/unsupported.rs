//! A run or search that reaches a command which is not modelled gets no verdict.

use locklab_core::api::explore::{ExploreJob, ExploreRequest};
use locklab_core::api::{Job, RunSpec, ScenarioSource, run_job};
use locklab_core::checker::Property;
use locklab_core::choices::Choices;
use locklab_core::compare::{CompareRequest, LockSelector};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::Scenario;
use locklab_core::search::{Search, SearchAnswer, SearchProgress};
use locklab_core::servers::redis::Version;
use locklab_core::simulator;
use locklab_core::simulator::parse_budget;
use locklab_core::sweep::FailureMode;

use crate::support;

fn scenario(lock: &str, faults: &str) -> Scenario {
    let text = format!(
        r#"
        title = "One client"
        lock = {{ kind = "{lock}", ttl = "30s" }}
        client = [{{ name = "A", work = "3s" }}]
        fault = [{faults}]
        expect = {{ events = ["A.finished"] }}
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
    let reason = simulator::run(scenario, lock, Choices::defaults()).map(drop).expect_err(expected).reason;
    assert!(reason.english().contains(expected), "{reason:?}");
}

#[test]
fn a_selected_lock_that_ignores_the_token_setting_is_rejected() {
    let text = "title = 't'\nlock = { kind = 'v4', token = 'fixed' }\nclient = [{ name = 'A', work = '1s' }]";
    for lock in ["redisson", "redisson-multi"] {
        assert_unsupported(&support::scenario("token", text), locks::find(lock).unwrap(), "`token`");
    }
}

#[test]
fn a_value_that_does_not_fit_its_line_is_an_error() {
    let scenario = scenario("token-lua", "");
    for (release, expected) in [
        ("old = GET {key}\n if {old} < {now_s}: lost", "line 5 of the definition needs an integer, but got \"A-1\""),
        ("GET {key} -> >0: next, *: lost", "line 4 of the definition needs an integer"),
        ("old = GET {key}\n SET {key} {old + 1}", "needs an integer"),
        ("old = GET {key}\n DEL {old[0]}", "needs an array with element 0"),
        ("old = MGET {key}\n DEL {old}", "needs a single value"),
        ("SET {key} {ttl_ms / 0}", "divides by zero"),
    ] {
        assert_unsupported(&scenario, &lock_with_release(release), expected);
    }
    for release in ["GET {key} -> >0: lost, {token}: next", "old = GET {key}:none\n if {old[0] + 1} < 5: lost"] {
        simulator::run(&scenario, &lock_with_release(release), Choices::defaults()).expect(release);
    }
}

#[test]
fn a_real_command_is_called_not_modelled_rather_than_unknown() {
    for command in ["WAITAOF 1 0 0", "XADD a * b c", "DUMP a"] {
        let errors = LockSpec::from_definition("mine", &format!("acquire:\n {command}\nrelease:\n")).unwrap_err();
        assert!(errors[0].message().english().contains("not modelled"), "{errors:?}");
        let fault = format!("{{ command = '{command}', at = '1ms' }}");
        assert_unsupported(&scenario("token-lua", &fault), &lock_with_release("DEL {key}"), "not modelled");
    }
    assert_unsupported(&scenario("token-lua", ""), &lock_with_script("redis.call('scan', 0)"), "not modelled");
}

#[test]
fn a_cluster_checks_the_slot_of_every_key() {
    let text = "title = 't'\nservers.redis = 'cluster'\nlock.kind = 'v4'\nclient = [{ name = 'A', work = '1s' }]";
    let scenario = support::scenario("slots", text);
    for (release, crosses_slots) in
        [("COPY {key} last-holder", true), ("COPY {key} {key_tag}:last", false), ("BRPOP {key} last-holder 1", true)]
    {
        let run = simulator::run(&scenario, &lock_with_release(release), Choices::defaults()).expect(release);
        assert_eq!(format!("{:?}", run.history.events).contains("CROSSSLOT"), crosses_slots, "{release}");
    }
}

#[test]
fn script_cannot_hide_an_unsupported_feature() {
    for (script, expected) in [
        ("return redis.call('SCAN', 0)", "SCAN 0"),
        ("redis.pcall('HPEXPIRE', KEYS[1], 1)", "HPEXPIRE lock 1"),
        ("pcall(redis.call, 'SET', KEYS[1], 'a', 'IFDEQ', 'b')", "SET lock a IFDEQ b"),
        ("redis.pcall('SELECT', 1)", "SELECT 1"),
        ("pcall(function() return cmsgpack.pack(1) end)", "'cmsgpack'"),
        ("pcall(function() return os.clock() end)", "'os'"),
        ("pcall(function() cjson.encode_sparse_array(true) end)", "'cjson'"),
        ("pcall(cjson.decode, '[0x10]')", "nonstandard JSON"),
        ("local t = {} t[1] = t pcall(cjson.encode, t)", "large or deep"),
        ("pcall(redis.setresp, 3)", "redis.setresp(3)"),
        ("redis.set_repl(redis.REPL_NONE)", "redis.set_repl(0)"),
        ("pcall(tostring, KEYS)", "tostring"),
    ] {
        assert_unsupported(&scenario("token-lua", ""), &lock_with_script(script), expected);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_server_reports_an_unknown_injected_command() {
    for lock in locks::all_specs() {
        let scenario = scenario(&lock.name, r#"{ command = "FROBNICATE lock", at = "1ms" }"#);
        if simulator::Plan::new(&scenario, lock).is_ok() {
            assert_unsupported(&scenario, lock, "cannot execute FROBNICATE lock");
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
        simulator::run(&scenario("token-lua", ""), &lock, Choices::defaults()).expect("the command is modelled");
    }
}

#[test]
fn search_ends_at_a_command_that_only_a_fault_reaches() {
    let lock = lock_with_script("if redis.call('DEL', KEYS[1]) == 0 then redis.pcall('SCAN', 0) end");
    let budget = parse_budget("pause=1").expect("valid budget");
    let mut search = Search::new(&scenario("token-lua", ""), &lock, budget, &[Property::MutualExclusion])
        .expect("the fault-free run is supported");
    assert_eq!(search.advance(10_000), SearchProgress::Done);
    let summary = search.summary();
    assert_eq!(summary.answers, [(Property::MutualExclusion, SearchAnswer::Unknown)]);
    assert!(summary.unsupported.is_some_and(|message| message.english().contains("SCAN 0")));
}

#[test]
fn the_server_version_determines_the_available_commands() {
    for (command, without, with) in [
        ("'DELEX', KEYS[1], 'IFEQ', 'a'", ["7", "redis 8.2", "valkey 9.1"], "redis 8.4"),
        ("'DELEX', KEYS[1], 'IFNE', 'a'", ["valkey 7.2", "valkey 9.0", "valkey 9.1"], "valkey 9.2"),
        ("'SET', KEYS[1], 'a', 'IFNE', 'b'", ["redis 8.2", "valkey 8.1", "valkey 9.1"], "valkey 9.2"),
        ("'DELIFEQ', KEYS[1], 'a'", ["redis 7.0.15", "redis 8.8", "valkey 8.1"], "Valkey-9"),
        ("'SET', KEYS[1], 'a', 'IFEQ', 'b'", ["7.4", "redis 8.2", "valkey 8.0"], "valkey 8.1"),
    ] {
        let (mut scenario, lock) = (scenario("token-lua", ""), lock_with_script(&format!("redis.pcall({command})")));
        for version in [Version::Unspecified, Version::parse(with).expect("a valid version")] {
            scenario.servers.version = version;
            simulator::run(&scenario, &lock, Choices::defaults()).expect("the server has the command");
        }
        for version in without {
            scenario.servers.version = Version::parse(version).expect("a valid version");
            assert_unsupported(&scenario, &lock, &format!("{} cannot execute", scenario.servers.version));
        }
    }
}

#[test]
fn input_without_effect_is_rejected_at_its_line() {
    for (lock, line, expected) in [
        ("v4", "fault = [{ command = 'UNLNK lock', at = '2s' }]", "did you mean UNLINK?"),
        ("v4", "servers.service = 'etcd'", "`service` setting has no effect"),
        ("v4", "servers.version = 'redis 6.2'", "unsupported server version"),
        ("etcd", "servers.redis = 'replicated'", "`redis` setting has no effect"),
        ("etcd", "servers.memory = 'full'", "`memory` setting has no effect"),
        ("zookeeper", "lock.jitter = '1s'", "`jitter` setting has no effect"),
        ("redisson", "lock.token = 'fixed'", "`token` setting has no effect"),
    ] {
        let text = format!("title = 'T'\nlock.kind = '{lock}'\n{line}\nclient = [{{ name = 'A', work = '3s' }}]");
        let error = Scenario::parse("file", &text).expect_err(line).to_string();
        assert!(error.contains(expected) && error.contains("file:3:"), "{error}");
    }
}

#[test]
fn every_job_ends_at_a_command_that_only_a_fault_reaches() {
    fn assert_fails(mut job: impl Job) {
        run_job(&mut job, &mut |_| None);
        let error = job.report().map(drop).expect_err("no verdict").to_string();
        assert!(error.contains("SCAN 0"), "{error}");
    }
    let lock = lock_with_script("if redis.call('DEL', KEYS[1]) == 0 then redis.pcall('SCAN', 0) end");
    let source = ScenarioSource::built_in("compare/update").unwrap().with_lock(&lock).unwrap();
    let spec = RunSpec { lock: Some("mine".into()), ..RunSpec::new(source) };
    let request = ExploreRequest { faults: parse_budget("pause=1").ok(), ..ExploreRequest::new(spec) };
    assert_fails(ExploreJob::new(&request).unwrap());
    let locks =
        vec![LockSelector::Custom { name: "mine".into(), definition: lock.source.to_string(), protection: None }];
    let request = CompareRequest { locks, faults: vec![FailureMode::Pause], ..CompareRequest::standard() };
    let result = crate::compare::table::report(&request).rows.remove(0).cells.remove(0).result;
    assert!(
        result.summary().english().starts_with("unknown") && result.summary().english().contains("SCAN 0"),
        "{result:?}"
    );
}

#[test]
fn comments_and_names_are_not_taken_for_commands() {
    let lock = lock_with_release("DEL {key} -> timeout: next, *: next # no time for EXPIRE");
    assert!(lock.may_send("del") && !lock.may_send("EXPIRE"));
}
