//! Waits for a long lease: skipped attempts change nothing, and a longer retry delay never passes.

use std::sync::Arc;

use locklab_core::api::{self, CheckedRun, RunResult, RunSpec, ScenarioSource};
use locklab_core::checker::{RunVerdict, check};
use locklab_core::choices::{ChoiceKind, Choices};
use locklab_core::history::{EventKind, History};
use locklab_core::simulator::{MAX_STEPS, Plan, simulate_once};

use crate::support;

const UNLOCK_BEFORE_COMMIT: &str = "
    title = 'Unlock before commit, after a crash under a long TTL'
    lock = { kind = 'token-lua', ttl = '1h' }
    resource = { name = 'wallet', kind = 'ledger', stored_in = 'postgresql' }
    fault = [{ crash = 'req-1', at = 'req-1.acquired' }]
    [[client]]
    name = 'req'
    count = 3
    steps = ['begin', 'lock', 'read', '50ms', 'write amount=10', 'unlock', '300ms', 'commit']";

fn run(text: &str, max_steps: u64) -> RunResult {
    let (loaded, lock) = RunSpec::new(ScenarioSource::new("test", text)).load().unwrap();
    api::PreparedRun::new(&loaded, &lock, loaded.choices(None)).unwrap().run(max_steps).unwrap()
}

#[test]
fn a_long_ttl_hides_no_lost_deposit() {
    for ttl in ["1h", "24h"] {
        let result = run(&UNLOCK_BEFORE_COMMIT.replace("1h", ttl), 5_000);
        assert_eq!(result.verdict(), Some(RunVerdict::DataCorrupted), "{ttl}");
        assert_eq!(result.checked().unwrap().history.header.longer_retry, None);
    }
}

#[test]
fn a_run_with_a_longer_retry_delay_can_fail_but_not_pass() {
    let random = format!("seed = 1\n{}", UNLOCK_BEFORE_COMMIT.replace("'1h'", "'1h', jitter = '1ms'"));
    assert_eq!(run(&random.replace("300ms", "5s"), 20_000).verdict(), Some(RunVerdict::DataCorrupted));

    let result = run(&format!("{random}\n[expect]\nevents = ['req-2.acquired']"), 20_000);
    assert!(result.has_no_answer() && result.passed() == Some(false));
    assert!(result.headline().0.english().contains("retried only every 1.8 s"), "{:?}", result.headline());
    let saved = History::from_jsonl(&result.checked().unwrap().history.to_jsonl()).unwrap();
    assert_eq!(CheckedRun::new(saved).report.run_verdict, RunVerdict::NotJudged);
}

#[test]
fn a_lock_without_an_expiry_is_stuck_also_under_a_long_ttl() {
    let text = UNLOCK_BEFORE_COMMIT.replace("token-lua", "setnx-expire").replace(".acquired", ".received SETNX");
    let result = run(&text, 5_000);
    assert_eq!(result.verdict(), Some(RunVerdict::LockStuck));
    assert_eq!(result.checked().unwrap().history.header.longer_retry, None);
}

/// Takes the lock early, by what is left of its TTL, which its replies do not show.
const STEALS: &str = "kind = 'steals'
definition = '''
acquire:
    EVAL @steal 1 {key} {token} {ttl_ms} -> OK: next, nil: retry
release:
    DEL {key}
script steal:
    if redis.call('PTTL', KEYS[1]) < 7000 then return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) end
'''";

fn random_scenario(random: &mut Choices) -> String {
    let mut pick = |options: &[&'static str]| options[random.choose(ChoiceKind::Order, options.len() as u32) as usize];
    let lock = pick(&[
        "kind = 'token-lua'",
        "kind = 'token-lua'\nbackoff = '900ms'",
        "kind = 'token-lua'\njitter = '20ms'",
        "kind = 'set-nx-ex'",
        "kind = 'setnx-expire'",
        "kind = 'setnx-timestamp'",
        "kind = 'watchdog'",
        "kind = 'fenced'",
        "kind = 'redis-py'",
        "kind = 'redlock'",
        STEALS,
    ]);
    let (seed, ttl, retry) = (pick(&["", "", "seed = 1"]), pick(&["20s", "31s"]), pick(&["100ms", "137ms", "450ms"]));
    let (latency, skew) = (pick(&["0ms", "0ms", "1ms", "13ms", "1ms..3ms"]), pick(&["0s", "-2s"]));
    let mut text = format!(
        "title = 'T'\n{seed}\ntime_limit = '{}'\nresource = {{ kind = 'ledger' }}\nclocks = {{ B = '{skew}' }}\n\
         network = {{ latency = '{latency}' }}\n[lock]\n{lock}\nttl = '{ttl}'\nretry = '{retry}'\n",
        pick(&["15s", "70s", "70s"])
    );
    for name in ["A", "B", "C", "D"] {
        let starts = if name == "A" { "0s" } else { pick(&["0s", "50ms", "1033ms", "9s"]) };
        let steps = pick(&[
            "'lock', 'read', '50ms', 'write', 'unlock'",
            "'lock', 'read', '6s', 'write', 'unlock'",
            "'lock', 'read', '50ms', 'unlock', '300ms', 'write'",
        ]);
        let wait = pick(&["", "", "wait = '11s'", "wait = '8s'\non_acquire_failure = 'continue'"]);
        text += &format!("[[client]]\nname = '{name}'\nstarts = '{starts}'\nsteps = [{steps}]\n{wait}\n");
    }
    text += pick(&["[[fault]]\ncrash = 'A'\n", "[[fault]]\npause = 'A'\nfor = '40s'\n"]);
    text += "at = 'A.acquired'\n";
    text + pick(&[
        "",
        "[[fault]]\ncommand = 'DEL lock'\nat = '12s'",
        "[[fault]]\npause = 'B'\nfor = '3333ms'\nat = '5s'",
        "[[fault]]\ncrash = 'C'\nat = '14s'",
        "[[fault]]\npause = 'B'\nfor = '1234ms'\nat = 'B.sent SET #30'",
        "[[fault]]\ndelay = 'request'\nclient = 'B'\nby = '9s'\nat = '10s'",
        "[[fault]]\ndrop = 'reply'\nclient = 'C'\nat = '10s'",
    ])
}

/// Returns all but the commands, without the ids of requests, which count the attempts.
fn outline(history: &History) -> Vec<String> {
    let lines = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Sent { .. } | EventKind::Executed { .. } | EventKind::Received { .. } => None,
        EventKind::RequestFailed { .. } | EventKind::Fault(_) => Some(event.at.0.to_string()),
        _ => Some(event.to_json()),
    });
    lines.collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn skipped_attempts_change_no_grant_no_effect_and_no_verdict() {
    let (mut random, inputs, mut shortened) = (Choices::seeded(1), support::random_inputs(600), 0);
    for _ in 0..inputs {
        let text = random_scenario(&mut random);
        let scenario = support::scenario("test", &text);
        // Not every lock sends the `SET` that a trigger may name.
        let Ok(plan) = Plan::new(&scenario, &scenario.lock.spec().unwrap()) else { continue };
        let [exact, skipping] = [false, true].map(|skips_attempts| {
            let plan = Arc::new(Plan { skips_attempts, ..plan.clone() });
            let choices = scenario.seed.map_or_else(Choices::defaults, Choices::seeded);
            simulate_once(plan, choices, MAX_STEPS).unwrap().0.history
        });
        assert_eq!(outline(&exact), outline(&skipping), "{text}");
        let [exact_verdicts, skipping_verdicts] = [&exact, &skipping].map(|history| {
            let report = check(history);
            let properties = Vec::from_iter(report.verdicts.iter().map(|(_, verdict)| verdict.name()));
            (report.run_verdict, properties, report.headline(history).text())
        });
        assert_eq!(exact_verdicts, skipping_verdicts, "{text}");
        shortened += usize::from(skipping.events.len() * 2 < exact.events.len());
    }
    assert!(shortened * 3 > inputs, "only {shortened} of {inputs} runs skipped most of their attempts");
}
