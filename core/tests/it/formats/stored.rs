//! Opens the replay codes and files that each release has written, which are in `tests/stored`.
//!
//! No `bless` rewrites those samples. A test compares the scenario and the [steps](History::steps_digest), but no
//! wording and no verdict. If an edit of a built-in scenario fails one, add its former text to `api::replay`.

use std::path::Path;

use locklab_core::api::{self, Error, RunResult, RunSpec, ScenarioSource};
use locklab_core::history::History;
use locklab_core::scenario::parse_custom_lock;
use locklab_core::{ReplayCode, find_lock};

/// The samples of one release.
struct Release {
    commit: &'static str,
    folder: &'static str,
    /// The samples whose run has changed because a model, a default or a built-in scenario was corrected, each with the
    /// correction.
    changed_runs: &'static [(&'static str, &'static str)],
}

const RELEASES: [Release; 3] = [
    Release { commit: "caefc466", folder: "tests/stored", changed_runs: CHANGED_SINCE_CAEFC466 },
    Release { commit: "83f6ae26b", folder: "tests/stored/83f6ae26b", changed_runs: &[] },
    Release { commit: "6aec4ff63", folder: "tests/stored/6aec4ff63", changed_runs: &[] },
];

const CHANGED_SINCE_CAEFC466: &[(&str, &str)] = &[
    ("kubernetes/uncontended", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/contended", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/paused-leader", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/scheduled-job", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/duplicate-job", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/clock-jump", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/clock-jump-monotonic", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/lease-duration-mismatch", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/lease-duration-from-record", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/slow-shutdown", "the leader renews as client-go v0.38.0 does"),
    ("kubernetes/exit-without-release", "the leader renews as client-go v0.38.0 does"),
    ("lock:kubernetes", "the leader renews as client-go v0.38.0 does"),
    ("libraries/minimum-validity", "DistributedLock goes on with a quorum"),
    ("lock:medallion", "DistributedLock goes on with a quorum"),
    ("libraries/renewal-recreates-lock", "RedLock.net waits 1 s for a node"),
    ("lock:redlock-net", "RedLock.net waits 1 s for a node"),
    ("libraries/keep-alive", "KeepAlive retries after an error"),
    ("lock:shedlock-keep-alive", "KeepAlive refuses a TTL under 30 s"),
    ("database/app-clock-skew", "ShedLock's owner on JDBC is the hostname"),
    ("lock:shedlock-jdbc", "ShedLock's owner on JDBC is the hostname"),
    ("lock:shedlock-app-clock", "ShedLock's owner on JDBC is the hostname"),
    ("redisson/fair-order", "Redisson's fair lock follows 4.8.0"),
    ("redisson/crashed-waiters", "Redisson's fair lock follows 4.8.0"),
    ("lock:redisson-fair", "Redisson's fair lock follows 4.8.0"),
    ("redisson/readers-delay-writer", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/crashed-reader", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/downgrade", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/upgrade", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/write-reentry-accumulates-ttl", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/lock-and-read-lock-share-key", "Redisson's read/write lock follows 4.8.0"),
    ("lock:redisson-read-write", "Redisson's read/write lock follows 4.8.0"),
    ("redisson/multi-lock", "Redisson's multi-lock follows 4.8.0"),
    ("redisson/multi-lock-negative-ttl", "Redisson's multi-lock follows 4.8.0"),
    ("redisson/red-lock-minority-down", "Redisson's multi-lock follows 4.8.0"),
    ("redisson/red-lock-no-validity-check", "Redisson's multi-lock follows 4.8.0"),
    ("lock:redisson-multi", "Redisson's multi-lock follows 4.8.0"),
    ("lock:redisson-red-lock", "Redisson's multi-lock follows 4.8.0"),
    ("zookeeper/paused-holder", "a release after the expiry of the session succeeds"),
    ("zookeeper/lost-update", "a release after the expiry of the session succeeds"),
    ("zookeeper/session-expires-without-listener", "LOST comes after 4/3 of the session timeout"),
    ("lock:zookeeper", "a release after the expiry of the session succeeds"),
    ("etcd/lost-update", "an unanswered keep-alive is repeated"),
    ("etcd/version-check", "an unanswered keep-alive is repeated"),
    ("application/cancelled-release", "bsm/redislock has its refresh script"),
    ("libraries/token-prefix-collision", "bsm/redislock has its refresh script"),
    ("lock:bsm-redislock", "bsm/redislock has its refresh script"),
    ("libraries/retry-blocked-by-own-keys", "node-redlock refuses a late extend"),
    ("libraries/validity-from-first-attempt", "node-redlock refuses a late extend"),
    ("libraries/acquire-returns-expired-lock", "node-redlock refuses a late extend"),
    ("libraries/data-key-collision", "node-redlock refuses a late extend"),
    ("lock:node-redlock", "node-redlock refuses a late extend"),
];

impl Release {
    #[expect(clippy::disallowed_methods, reason = "the samples are files, which only this test reads")]
    fn read(&self, path: &str) -> String {
        std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(self.folder).join(path)).unwrap()
    }

    fn is_corrected(&self, sample: &str) -> bool {
        self.changed_runs.iter().any(|(name, _)| *name == sample)
    }
}

/// Returns the rows of a table, without its heading.
fn rows<const N: usize>(table: &str) -> impl Iterator<Item = [&str; N]> {
    table.lines().skip(1).map(|line| line.split('\t').collect::<Vec<_>>().try_into().unwrap())
}

fn replay(code: &ReplayCode) -> RunResult {
    api::run(&RunSpec::from_replay_code::<Error>(code, |_| unreachable!("no sample names a file")).unwrap()).unwrap()
}

fn history(result: &RunResult) -> &History {
    &result.checked().expect("the lock applies").history
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_stored_code_opens_and_warns_only_if_its_run_has_changed() {
    let mut unexpected = Vec::new();
    for release in RELEASES {
        for [sample, scenario, lock, steps, code] in rows(&release.read("replay-codes.tsv")) {
            let (name, is_corrected) = (format!("{sample} from {}", release.commit), release.is_corrected(sample));
            let code = code.parse().unwrap();
            let result = replay(&code);
            assert_eq!((&*result.scenario, &*result.lock), (scenario, lock), "{name}");
            let Some(run) = result.checked() else {
                assert!(is_corrected, "{name} no longer runs");
                continue;
            };
            let has_changed = run.history.steps_digest().short() != steps;
            let warns = result.verify_replay(&code).is_some();
            // A checksum from `caefc466` covers the lock's source, so a corrected lock warns even with the same steps.
            if warns != is_corrected || (has_changed && !warns) {
                unexpected.push(format!("{name}: other steps: {has_changed}, warning: {warns}"));
            }
        }
    }
    assert!(unexpected.is_empty(), "{unexpected:#?}");
}

#[test]
fn a_stored_file_has_the_same_steps() {
    let run = |source| history(&api::run(&RunSpec::new(source)).unwrap()).clone();
    for release in RELEASES {
        for [file, steps] in rows(&release.read("files.tsv")) {
            let text = release.read(file);
            let history = match file.split_once('/').unwrap().0 {
                "histories" => History::from_jsonl(&text).unwrap(),
                "scenarios" => run(ScenarioSource::new("stored", &text)),
                _ => {
                    let lock = parse_custom_lock(file, "stored", &text).unwrap();
                    run(ScenarioSource::new("stored", &release.read("scenarios/orders.toml")).with_lock(&lock).unwrap())
                }
            };
            let has_changed = history.steps_digest().short() != steps;
            assert_eq!(has_changed, release.is_corrected(file), "{file} from {}", release.commit);
        }
    }
}

#[test]
fn a_code_opens_although_its_scenario_or_lock_is_gone() {
    let stock = "L1-AAANY29tcGFyZS9zdG9ja5S1xJsM-Ah3YXRjaGRvZwIOcmVzb3VyY2UuZ3VhcmQEbm9uZQVmYXVsdDBbeyBwYXVzZSA9ICJBIiwgZm9yID0gIjVzIiwgYXQgPSAiQS5hY3F1aXJlZCIgfV0AFCwUBO6H1ATk0w";
    let stock = stock.parse().unwrap();
    let result = replay(&stock);
    assert_eq!((&*result.scenario, result.verify_replay(&stock)), ("compare/stock", None));

    let hold = "L1-AAARam9icy9taW5pbXVtLWhvbGQGshGfmsAMYXQtbGVhc3QtZm9yAAAAAAAAAAAwRJ-Z";
    let result = replay(&hold.parse().unwrap());
    assert_eq!((&*result.lock, result.as_expected()), ("at-least-for", Some(true)));

    assert!(ScenarioSource::built_in("compare/stock").is_err() && find_lock("at-least-for").is_err());
}

#[test]
fn a_code_opens_although_its_definition_has_a_placeholder_without_braces() {
    // It has `SET {key} token` and `DEL key`.
    let code = "L1-AT2OQWoCQRBFlSSbPsWnl8Essh1IIJAhi4RkkSwEkTDMlFB0W43dJSrD3MUDeBTxCl7FaRVrVfXq8_8fPiRtWA5DZfWEF1i1pvZMov0xaSHV_Izf7AirEF3en5NFNzUTH2o3NY6lyTQsY7KmoRkLKwfJzFpT1YslRyoM-vkt_9A62nTQ4EjwPUY5Rqvq_1OHp1f8fBYQWusIwr5AJI0bE8lTla4WHzeLXv54UZ8f7-UXem5y6H0uMxjcbY-7fXECSM9a-g";
    let code = code.parse().unwrap();
    assert_eq!(replay(&code).verify_replay(&code), None);
}
