//! Verdicts, worst runs and prices in the table of `locklab compare`.

use locklab_core::api::{self, CheckedRun, Error, Job, RunSpec, ScenarioSource, StopReason, run_job};
use locklab_core::compare::{
    CompareCell, CompareJob, CompareReport, CompareRequest, ComparedWorkload, LockSelector, STANDARD_WORKLOAD,
};
use locklab_core::i18n::Language;
use locklab_core::sweep::{
    CellResult, CellVerdict, FailureMode, Inapplicable, Unmodelled, Untested, main_mechanisms, mechanisms,
};
use locklab_core::time::Span;
use locklab_core::view::document::Document;

/// The versions v1 to v5 of the Redis lock.
const VERSIONS: [&str; 5] = ["v1", "v2", "v3", "v4", "v5"];

/// Returns a detailed comparison of the standard workload.
pub fn request(locks: &[&str], faults: &[FailureMode]) -> CompareRequest {
    let locks = locks.iter().map(|name| LockSelector::BuiltIn((*name).to_owned())).collect();
    CompareRequest { locks, faults: faults.to_vec(), is_detailed: true, ..CompareRequest::standard() }
}

pub fn report(request: &CompareRequest) -> CompareReport {
    let mut job = CompareJob::new(request).expect("valid request");
    run_job(&mut job, &mut |_| None);
    job.report().expect("every design can run")
}

/// Returns the row of one lock under one fault, with the given TTL and work time.
pub fn timed(name: &str, mode: FailureMode, ttl: Option<Span>, work: Option<Span>) -> CompareReport {
    report(&CompareRequest { workload: ComparedWorkload::Standard { ttl, work }, ..request(&[name], &[mode]) })
}

/// An empty string selects the default.
fn timed_cell(name: &str, mode: FailureMode, ttl: &str, work: &str) -> CellResult {
    timed(name, mode, ttl.parse().ok(), work.parse().ok()).rows.remove(0).cells.remove(0).result
}

pub fn cell(name: &str, mode: FailureMode) -> CellResult {
    timed_cell(name, mode, "", "")
}

pub fn replay(cell: &CompareCell) -> Option<CheckedRun> {
    let code = cell.replay_code.as_ref()?.parse().unwrap();
    let spec = RunSpec::from_replay_code::<Error>(&code, |_| unreachable!("the scenario is embedded")).unwrap();
    api::run(&spec).unwrap().checked().cloned()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_default_table_has_the_cells_of_its_file() {
    let cells = |request: CompareRequest| {
        let report = report(&request);
        let mut cells =
            Vec::from_iter(report.cells().map(|(row, it)| (row.mechanism.clone(), it.fault, it.result.verdict.name())));
        cells.sort();
        cells
    };
    let file = ComparedWorkload::File(RunSpec::new(ScenarioSource::built_in(STANDARD_WORKLOAD).unwrap()).into());
    let standard = cells(CompareRequest::standard());
    assert_eq!(standard.len(), main_mechanisms().len() * FailureMode::MAIN.len());
    assert_eq!(standard, cells(CompareRequest::new(file)));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn cells_have_the_expected_verdicts() {
    let table = [
        ("none+version", FailureMode::Pause, CellVerdict::Safe),
        ("none+version", FailureMode::Duplicate, CellVerdict::Safe),
        ("none+atomic", FailureMode::LongWork, CellVerdict::Safe),
        ("none+script", FailureMode::Failover, CellVerdict::Corrupted),
        ("none+script", FailureMode::CrashDataLoss, CellVerdict::Corrupted),
        ("setnx-del", FailureMode::CrashHolding, CellVerdict::Stuck),
        ("setnx-del", FailureMode::CrashServer, CellVerdict::Stuck),
        ("setnx-del", FailureMode::Pause, CellVerdict::Unavailable),
        ("setnx-del", FailureMode::DelayRelease, CellVerdict::Unavailable),
        ("setnx-expire", FailureMode::CrashMidCall, CellVerdict::Stuck),
        ("token-lua", FailureMode::CrashHolding, CellVerdict::Safe),
        ("token-lua", FailureMode::LongWork, CellVerdict::Corrupted),
        ("token-lua", FailureMode::Reentry, CellVerdict::Unavailable),
        ("token-lua", FailureMode::CrashServer, CellVerdict::Unavailable),
        ("lease-row", FailureMode::CrashServer, CellVerdict::Unavailable),
        ("watchdog", FailureMode::LongWork, CellVerdict::Safe),
        ("watchdog", FailureMode::Pause, CellVerdict::Corrupted),
        ("fenced+fencing", FailureMode::Pause, CellVerdict::Rejected),
        ("fenced+fencing", FailureMode::LongWork, CellVerdict::Rejected),
        ("redlock+owner", FailureMode::Pause, CellVerdict::Rejected),
        ("watchdog+version", FailureMode::Pause, CellVerdict::Safe),
        ("advisory-lock", FailureMode::Failover, CellVerdict::Corrupted),
        ("fenced+fencing", FailureMode::PauseAfterCheck, CellVerdict::Rejected),
        ("fenced+fencing", FailureMode::Failover, CellVerdict::Corrupted),
        ("fenced+none", FailureMode::Pause, CellVerdict::Corrupted),
        ("etcd+fencing", FailureMode::LongWorkAnd(&FailureMode::Partition), CellVerdict::Rejected),
        ("v6", FailureMode::DelayRequest, CellVerdict::Rejected),
        ("etcd+fencing", FailureMode::Failover, CellVerdict::Safe),
        ("watchdog", FailureMode::Partition, CellVerdict::Safe),
        ("watchdog", FailureMode::LongWorkAnd(&FailureMode::Partition), CellVerdict::Corrupted),
        ("token-lua", FailureMode::Partition, CellVerdict::Safe),
        ("watchdog", FailureMode::LongWorkAnd(&FailureMode::DropReply), CellVerdict::Corrupted),
        ("advisory-lock", FailureMode::CrashServer, CellVerdict::Corrupted),
        ("setnx-timestamp", FailureMode::CrashHolding, CellVerdict::Safe),
        ("redlock", FailureMode::ClockServer, CellVerdict::Corrupted),
        ("redlock", FailureMode::CrashServer, CellVerdict::Safe),
        ("redlock", FailureMode::CrashMajority, CellVerdict::Unavailable),
        ("redisson", FailureMode::Failover, CellVerdict::Corrupted),
        ("shedlock", FailureMode::Pause, CellVerdict::Corrupted),
        // The outage stops the renewals, and the work outlasts it.
        ("redisson-multi", FailureMode::LongWorkAnd(&FailureMode::CrashServer), CellVerdict::Corrupted),
        ("advisory-lock", FailureMode::CrashMidCall, CellVerdict::Safe),
        ("for-update+none", FailureMode::Partition, CellVerdict::Corrupted),
        ("for-update+transaction", FailureMode::Partition, CellVerdict::Safe),
        // The data is safe, but the rival keeps asking for longer than the liveness timeout, behind a delayed commit.
        ("advisory-xact+transaction", FailureMode::DelayRequest, CellVerdict::Unavailable),
        ("redlock", FailureMode::ClockMajority, CellVerdict::Corrupted),
        ("none+atomic", FailureMode::Duplicate, CellVerdict::Corrupted),
    ];
    for (name, failure_mode, expected) in table {
        let result = cell(name, failure_mode);
        assert_eq!(result.verdict, expected, "{name} against {failure_mode}: {result:?}");
        assert!(result.runs > 0 && !result.coverage.english().is_empty() && !result.coverage.chinese().is_empty());
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn each_version_is_no_worse_than_its_predecessor_except_in_known_cells() {
    let exceptions = [
        "long-work, pause, pause-after-check, delay-release, partition-silent, clock-server, clock-majority",
        "",
        "",
        "pause-work, reentry",
    ];
    let report = report(&CompareRequest { is_detailed: false, ..request(&VERSIONS, &FailureMode::of_locks()) });
    let order = ["not-applicable", "safe", "unavailable", "stuck", "corrupted"];
    let rank = |cell: &CompareCell| order.iter().position(|name| *name == cell.result.verdict.name());
    for ((rows, names), expected) in report.rows.windows(2).zip(VERSIONS.windows(2)).zip(exceptions) {
        let worse =
            rows[0].cells.iter().zip(&rows[1].cells).filter(|(old, new)| rank(old).is_some() && rank(new) > rank(old));
        let worse: Vec<String> = worse.map(|(_, cell)| cell.fault.name()).collect();
        assert_eq!(worse.join(", "), expected, "the cells in which {} is worse than {}", names[1], names[0]);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn longer_work_does_not_hide_a_partition_during_the_acquire() {
    // etcd's `Lock()` fails if it is cut off at once, so this takes a holder that has waited.
    for work in ["200ms", "1500ms", "2500ms", "4s"] {
        assert_eq!(
            timed_cell("etcd+none", FailureMode::Partition, "3s", work).verdict,
            CellVerdict::Corrupted,
            "{work}"
        );
    }
    assert_eq!(timed_cell("etcd+none", FailureMode::PartitionSilent, "3s", "2500ms").verdict, CellVerdict::Corrupted);
    // This takes a partition that is shorter than the request timeout.
    assert_eq!(timed_cell("v4", FailureMode::PartitionSilent, "3s", "2700ms").verdict, CellVerdict::Corrupted);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_example_of_a_cell_has_its_fault_during_the_work() {
    let faults = |name, failure_mode| cell(name, failure_mode).worst_run.and_then(|it| it.faults).unwrap();
    assert_eq!(faults("v4", FailureMode::Pause), r#"[{ pause = "client-1", for = "8s", at = "client-1.read" }]"#);
    assert!(faults("v2", FailureMode::CrashMidCall).contains("client-1.acquire"), "no crash during the work fails");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_first_line_follows_from_the_results_and_names_no_winner() {
    let first_line = |locks: &[&str], fault| {
        let lesson = report(&request(locks, &[fault])).lesson();
        Document::build(|doc| doc.paragraph(lesson)).markdown(Language::English).trim().replace('*', "")
    };
    assert_eq!(
        first_line(&["v3", "v4", "none+atomic"], FailureMode::LongWork),
        "Both locks alone corrupted data; an atomic conditional update kept it intact"
    );
    assert_eq!(first_line(&["v4", "v5"], FailureMode::LongWork), "v4 Lua release corrupted data");
    assert_eq!(first_line(&["v4", "etcd+fencing"], FailureMode::LongWork), "v4 Lua release corrupted data");
    assert!(first_line(&["none", "v4"], FailureMode::CrashHolding).starts_with("Tests without a lock corrupted data"));
    assert_eq!(
        first_line(&["fenced+fencing"], FailureMode::LongWork),
        "No tested fault corrupted data, but some kept work from being done"
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_lock_runs_the_requested_work_and_ttl() {
    for name in VERSIONS {
        let result = timed_cell(name, FailureMode::CrashHolding, "20s", "9s");
        assert!(result.coverage.english().contains("TTL 20 s; 9 s of work"), "{name}: {:?}", result.coverage);
    }
    let row = timed("v4", FailureMode::Partition, None, Some(Span::from_secs(15))).rows.remove(0);
    assert_eq!(row.without_fault, CellVerdict::Corrupted);
    assert_eq!(row.cells[0].result.summary().english(), "not tested: it fails even without the fault");
}

#[test]
fn a_store_that_was_left_running_is_not_tested() {
    let untested = CellVerdict::NotTested { reason: Untested::OnlyDataStore };
    assert_eq!(cell("for-update+transaction", FailureMode::Failover).verdict, untested);
    for name in ["none+script", "none+version"] {
        assert_eq!(cell(name, FailureMode::CrashServer).verdict, untested, "{name}");
    }
}

#[test]
fn a_fault_that_cannot_be_injected_is_not_called_impossible() {
    let not_modelled = |reason| CellVerdict::NotModelled { reason };
    assert_eq!(cell("etcd", FailureMode::CrashDataLoss).verdict, not_modelled(Unmodelled::DataLoss));
    assert_eq!(cell("etcd", FailureMode::CommandDelete).verdict, not_modelled(Unmodelled::Operator));
    assert_eq!(cell("lease-row", FailureMode::Failover).verdict, not_modelled(Unmodelled::DatabaseReplica));
}

#[test]
fn fencing_keeps_data_safe_despite_overlap() {
    let cell = timed("v6", FailureMode::Pause, None, None).rows.remove(0).cells.remove(0);
    assert_eq!((cell.result.corrupted, cell.result.unavailable), (0, 0));
    let metrics = replay(&cell).expect("an overlap has a run").report.metrics;
    assert!(cell.result.overlapped > 0 && metrics.rejected_writes > 0 && metrics.overlap.0 > 0);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn each_worst_run_replays_and_has_a_cause() {
    let report = report(&request(&["v1", "v4", "v6", "none+script"], &FailureMode::of_locks()));
    let mut checked = 0;
    for (row, cell) in report.cells() {
        let Some((worst, run)) = cell.result.worst_run.as_ref().zip(replay(cell)) else { continue };
        assert_eq!(worst.violated, Vec::from_iter(run.report.violated()), "{}, {}", row.mechanism, cell.fault);
        let is_explained = run.explanation.why.text().is_some();
        assert!(is_explained || !cell.result.has_wrong_data(), "{}, {}", row.mechanism, cell.fault);
        checked += 1;
    }
    assert!(checked > 30, "{checked}");
}

#[test]
fn inapplicable_cells_give_a_reason() {
    let reason = |name, failure_mode| match cell(name, failure_mode).verdict {
        CellVerdict::NotApplicable { reason } => reason,
        other => panic!("{name} against {failure_mode}: {other:?}"),
    };
    assert_eq!(reason("none+version", FailureMode::Partition), Inapplicable::NoServer);
    assert_eq!(reason("none+version", FailureMode::Reentry), Inapplicable::NoLock);
    assert_eq!(reason("redlock", FailureMode::Failover), Inapplicable::NoReplicas);
    assert_eq!(reason("lease-row", FailureMode::CrashMajority), Inapplicable::SingleServer);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn cells_are_deterministic() {
    assert_eq!(cell("redlock", FailureMode::Partition), cell("redlock", FailureMode::Partition));
}

#[test]
fn a_mechanism_is_a_lock_with_a_check_that_it_can_have() {
    assert!(main_mechanisms().iter().all(|main| mechanisms().contains(main)), "--all has the default rows too");
    let error = |name| CompareJob::new(&request(&[name], &[])).expect_err(name).to_string();
    assert_eq!(error("token-lua+fencing"), "token-lua does not issue fencing tokens");
    assert_eq!(error("advisory-lock+transaction"), "advisory-lock is not a transaction-scoped lock");
    let rows = report(&request(&["v4", "v6", "etcd"], &[])).rows;
    assert_eq!(Vec::from_iter(rows.iter().map(|row| &*row.mechanism)), ["token-lua", "fenced+fencing", "etcd+none"]);
    let suggestion = "pauze".parse::<FailureMode>().expect_err("a typo").nearest;
    assert_eq!(suggestion.as_deref(), Some("pause"));
}

/// The expected figures are worked out by hand, from a round trip of 2 ms and 10 ms of work.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn prices_agree_with_arithmetic() {
    let price = |name| report(&request(&[name], &[])).rows.remove(0).price.expect("the lock is applicable");
    let (single, redlock, row) = (price("token-lua"), price("redlock"), price("for-update+transaction"));
    // SET, the read, the write and EVAL. Redlock sends its commands to five nodes at once.
    assert_eq!((single.round_trips, redlock.round_trips, row.round_trips), (4, 4, 5));
    assert_eq!(price("wait-replicas").round_trips, 5);
    assert_eq!([single.servers.map(|it| it.count), redlock.servers.map(|it| it.count)], [Some(1), Some(5)]);

    // A waiter polls every 100 ms until the TTL of 10 s is over. A row lock ends with its session.
    assert!(single.blocked_after_crash.is_some_and(|wait| (9_980..10_110).contains(&wait.as_millis())));
    assert!(row.blocked_after_crash.is_some_and(|wait| wait <= Span::from_millis(2)));
    assert_eq!(price("setnx-del").blocked_after_crash, None);

    // The row is locked for a read, the work, a write and one round trip for the handover.
    assert_eq!(row.usage.throughput() as u64, 1_000 / 16);
    // In each round of 14 ms, one write wins and those of all other unfinished clients are rejected.
    let optimistic = price("none+version").usage;
    assert_eq!((optimistic.throughput() as u64, optimistic.rejected_writes), (1_000 / 14, 10 * (0..20).sum::<u64>()));
    assert_eq!(report(&request(&["none"], &[])).rows[0].price, None, "lost updates are no throughput");

    // One operation at a time, of 2 s each.
    let slow = timed("v4", FailureMode::Evict, Some(Span::from_secs(30)), Some(Span::from_secs(2))).rows.remove(0);
    assert!((0.45..0.5).contains(&slow.price.unwrap().usage.throughput()));
}

#[test]
fn a_stopped_job_keeps_its_results_and_round_trips_through_json() {
    let request = request(&["v4"], &[FailureMode::LongWork, FailureMode::CrashHolding, FailureMode::Pause]);
    let mut job = CompareJob::new(&request).expect("valid request");
    let mut started = 0;
    run_job(&mut job, &mut |step| {
        started += step.work;
        (started > 0 && step.work == 0).then_some(StopReason::Interrupted)
    });
    let report = job.report().expect("a partial report");
    let verdicts: Vec<_> = report.cells().map(|(_, cell)| cell.result.verdict.name()).collect();
    assert_eq!(verdicts, ["unknown", "safe", "corrupted"]);
    let json = serde_json::to_string(&report).expect("serializable");
    assert_eq!(serde_json::from_str::<CompareReport>(&json).expect("valid JSON"), report);
}

#[test]
fn serialized_names_match_command_line_names() {
    for mode in FailureMode::ALL {
        assert_eq!(serde_json::json!(mode), mode.name());
        assert_eq!(mode.name().parse(), Ok(mode));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn verdicts_do_not_depend_on_the_scale_of_the_ttl() {
    let verdicts = |ttl: &str| {
        let workload = ComparedWorkload::Standard { ttl: ttl.parse().ok(), work: None };
        let report = report(&CompareRequest {
            workload,
            is_detailed: false,
            ..request(&["constant-token"], &FailureMode::of_locks())
        });
        Vec::from_iter(report.cells().map(|(_, cell)| (cell.fault, cell.result.verdict.name())))
    };
    assert_eq!([verdicts("1s"), verdicts("1m")], [verdicts("3s"), verdicts("3s")]);
}

#[test]
fn protections_keep_their_names_in_json() {
    use locklab_core::sweep::Protection;

    let json = r#"["nothing","unique-key","script"]"#;
    let protections: [Protection; 3] = serde_json::from_str(json).unwrap();
    assert_eq!(protections.map(Protection::name), ["none", "unique-key", "script"]);
    assert_eq!(serde_json::to_string(&protections).unwrap(), json);
}
