//! On the virtual clock, a live run must match the simulation event for event.

use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};

use locklab_core::scenario::Scenario;
use locklab_core::teach::game::{LEVELS, Play};
use serde_json::Value;

use crate::support::{GC_PAUSE, locklab, locklab_with, workspace};
use crate::topology;

/// The number of built-in runs that real Redis supports. Guards against a filter that silently skips them.
const MIN_COMPARED_RUNS: usize = 238;

/// Returns a run's history lines without the header, which identifies the servers.
pub fn events(arguments: &[&str]) -> Vec<String> {
    let output = locklab(&[arguments, &["--format", "history"]].concat());
    // A run that is not judged has exit code 3, as trouble with a server does, but no error message.
    let has_verdict = matches!(output.code, Some(0 | 1)) || (output.code == Some(3) && output.stderr.is_empty());
    assert!(has_verdict, "{arguments:?}: {}", output.stderr);
    output.stdout.lines().skip(1).map(|line| normalize(line.parse().unwrap()).to_string()).collect()
}

/// Like [`events`], but simulates each run only once for all the servers that are compared with it.
fn simulated_events(arguments: &[&str]) -> Arc<[String]> {
    static SIMULATED: Mutex<BTreeMap<String, Arc<[String]>>> = Mutex::new(BTreeMap::new());
    SIMULATED.lock().unwrap().entry(arguments.join(" ")).or_insert_with(|| events(arguments).into()).clone()
}

/// Removes the details that may differ:
///
/// - Key generation numbers. The observer cannot count keys that exist only during one command, such as a list whose
///   only element goes to a blocked client.
/// - The text after an error code, which depends on the server version. The differential test covers it.
fn normalize(mut value: Value) -> Value {
    for (name, field) in value.as_object_mut().into_iter().flatten() {
        *field = match (name.as_str(), field.take()) {
            ("generation", _) => Value::Null,
            ("error", Value::String(text)) => text.split(' ').next().into(),
            (_, other) => normalize(other),
        };
    }
    value
}

fn scenario_files() -> Vec<String> {
    let pattern = workspace().join("scenarios/*/*.toml").display().to_string();
    let files =
        glob::glob(&pattern).expect("the pattern is well-formed").map(|file| file.expect("the dir is readable"));
    let files: Vec<String> = files.map(|file| file.display().to_string()).collect();
    assert!(!files.is_empty());
    files
}

fn runs_on_redis(scenario: &Scenario, lock: &str) -> bool {
    use locklab_core::locks::{ServerRequirement, find};
    let on_redis = match find(lock) {
        Ok(spec) => matches!(spec.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. }),
        // The lock is defined in the scenario.
        Err(_) => true,
    };
    // The lock `none` runs on whatever servers the scenario has.
    let has_redis = scenario.servers.topology.as_ref().is_none_or(|topology| topology.is_redis());
    on_redis && has_redis && scenario.skip_live.is_none()
}

/// Compares every Redis scenario with its simulation. Returns the number of runs compared.
///
/// The server lacks a command of each `unsupported` lock, so their runs must be rejected instead.
pub fn compare_all(binary: &str, unsupported: &[&str]) -> usize {
    let mut compared = 0;
    let mut differences = String::new();
    for file in scenario_files() {
        let text = fs::read_to_string(&file).unwrap();
        let scenario = Scenario::parse(&file, &text).unwrap_or_else(|errors| panic!("{file}: {errors}"));
        for lock in scenario.expectations.iter().map(|expectation| &*expectation.lock) {
            if !runs_on_redis(&scenario, lock) || topology::fails_over(&scenario) {
                continue;
            }
            let run = ["run", &file, "--lock", lock];
            let live_run = [&run[..], &["--server-binary", binary]].concat();
            if unsupported.contains(&lock) {
                assert_eq!(locklab(&live_run).code, Some(2), "{file} with {lock} on {binary}");
                continue;
            }
            let (simulated, live) = (simulated_events(&run), events(&live_run));
            let first = simulated.iter().zip(&live).position(|(simulated, live)| simulated != live);
            if let Some(first) = first.or((simulated.len() != live.len()).then(|| simulated.len().min(live.len()))) {
                let at = |events: &[String]| events.get(first).cloned().unwrap_or_else(|| "end of history".into());
                differences += &format!(
                    "\n{file} with {lock} on {binary}, event {first}:\nsimulated {}\nlive      {}",
                    at(&simulated),
                    at(&live)
                );
            }
            compared += 1;
        }
    }
    assert!(differences.is_empty(), "{differences}");
    assert!(compared >= MIN_COMPARED_RUNS, "only {compared} runs were compared");
    compared + topology::compare_failovers(binary)
}

#[test]
fn a_run_whose_watchdog_renews_forever_ends_where_its_simulation_does() {
    let run = ["run", "cli/tests/it/command/inputs/missing-unlock.toml"];
    assert_eq!(events(&[&run[..], &["--live"]].concat()), events(&run));
}

#[test]
fn transactions_and_subscriptions_end_as_on_a_real_server() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("connection.toml").display().to_string();
    let slow = "{ slow = 'redis', at = '0s', by = '10ms', for = '1s' }, { crash = 'A', at = 'A.sent SET' }";
    for (lock, faults, expected) in [
        ("watch-lock-sent-as-one-batch", "{ crash = 'A', at = 'A.sent SET' }", "QUEUED"),
        ("watch-lock-sent-as-one-batch", slow, "QUEUED"),
        ("watch-lock-sent-as-one-batch", "{ crash = 'A', at = 'A.sent EXEC' }", "expired"),
        ("watch-lock-sent-as-one-batch", "{ reset = 'A', at = 'A.received MULTI' }", "disconnected"),
        ("watch-lock-sent-as-one-batch", "{ refuse_writes = 'redis', at = '0s', for = '500ms' }", "EXECABORT"),
        ("watchdog-in-a-transaction", "{ evict = 'lock', at = '500ms' }", "UNWATCH"),
        ("waiter-subscribes-first", "", "pushed"),
        ("waiter-subscribes-first", "{ crash = 'A', at = 'A.sent SUBSCRIBE' }", "UNSUBSCRIBE"),
    ] {
        let clients = "[{ name = 'A', work = '2s' }, { name = 'B', starts = '1s', work = '1s' }]";
        let settings = "title = 't'\ntime_limit = '20s'\nlock = { kind = 'token-lua', ttl = '3s', retry = '1s' }";
        fs::write(&file, format!("{settings}\nclient = {clients}\nfault = [{faults}]")).unwrap();
        let run = ["run", &file, "--lock", &format!("core/tests/corpus/{lock}.lock")];
        let live = events(&[&run[..], &["--live"]].concat());
        assert_eq!(events(&run), live, "{lock} with {faults}");
        assert!(live.iter().any(|event| event.contains(expected)), "{lock} with {faults} lacks {expected}");
        let is_unqueued = |event: &String| event.contains(r#""SET""#) && event.contains(r#""OK""#);
        assert!(!lock.starts_with("watch-lock") || !live.iter().any(is_unqueued), "a SET left MULTI with {faults}");
    }
}

#[test]
fn live_runs_are_deterministic() {
    let run = ["run", GC_PAUSE, "--lock", "token-lua", "--live"];
    let first = events(&run);
    for _ in 1..20 {
        assert_eq!(events(&run), first);
    }
}

#[test]
fn failure_to_load_the_clock_shim_is_reported() {
    let dir = tempfile::Builder::new().prefix("path with spaces ").tempdir().unwrap();
    let path = dir.path().to_str().unwrap();
    let output = locklab_with(&["run", GC_PAUSE, "--live"], &[("TMPDIR", path)], b"");
    assert_eq!(output.code, Some(3), "{}{}", output.stdout, output.stderr);
    assert!(
        output.stderr.contains("it did not load the virtual clock") && output.stderr.contains("TMPDIR"),
        "{}",
        output.stderr
    );
}

#[test]
fn the_winning_run_of_each_level_is_the_same_on_a_real_redis() {
    let directory = tempfile::tempdir().unwrap();
    for won in LEVELS.iter().filter_map(|level| Play::replay(level, &level.solution()?)) {
        let file = directory.path().join(format!("{}.toml", won.level.name));
        fs::write(&file, won.scenario().to_toml()).unwrap();
        let file = file.to_str().unwrap();
        assert_eq!(events(&["run", file, "--live"]), events(&["run", file]), "{file}");
    }
}
