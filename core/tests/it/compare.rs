//! Verdicts, witnesses and overhead in the comparison matrix.

use locklab_core::api::compare::{CompareJob, CompareReport, CompareRequest, LockSelector};
use locklab_core::api::{Job, StopReason, run_job};
use locklab_core::check;
use locklab_core::compare::{
    Cell, CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Overhead, Timing, Witness, find_mechanisms,
    mechanisms,
};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Localize};
use locklab_core::locks::{self, LockCategory};
use locklab_core::scenario::{library, set};

use crate::support;

fn mechanism(name: &str) -> Mechanism<'static> {
    let rows = find_mechanisms(name).expect("a mechanism");
    *rows.first().expect("a lock has a row")
}

fn cell(name: &str, failure_mode: FailureMode) -> CellResult {
    Cell { mechanism: mechanism(name), failure_mode }.evaluate(Timing::default()).expect("supported commands")
}

/// Replays a witness from the scenario source, as `locklab run --set` does.
fn replay(witness: &Witness) -> History {
    let text = library::find(&witness.scenario).expect("a built-in scenario").text.to_owned();
    let text = witness
        .overrides
        .iter()
        .fold(text, |text, (key, value)| set(&text, &format!("{key}={value}")).expect("valid override"));
    support::run(&support::scenario(&witness.scenario, &text), &witness.lock).history
}

#[test]
fn cells_have_the_expected_verdicts() {
    let table = [
        ("none", FailureMode::Pause, CellVerdict::Corrupted),
        ("none+version", FailureMode::Pause, CellVerdict::Safe),
        ("none+unique-key", FailureMode::Duplicate, CellVerdict::Safe),
        ("none+atomic", FailureMode::LongWork, CellVerdict::Safe),
        ("none+script", FailureMode::Failover, CellVerdict::Corrupted),
        ("setnx-del", FailureMode::CrashHolding, CellVerdict::Unavailable),
        ("setnx-expire", FailureMode::CrashMidCall, CellVerdict::Unavailable),
        ("token-lua", FailureMode::CrashHolding, CellVerdict::Safe),
        ("token-lua", FailureMode::LongWork, CellVerdict::Corrupted),
        ("token-lua", FailureMode::Reentry, CellVerdict::Unavailable),
        ("token-lua", FailureMode::CrashServer, CellVerdict::Unavailable),
        ("lease-row", FailureMode::CrashServer, CellVerdict::Unavailable),
        ("watchdog", FailureMode::LongWork, CellVerdict::Safe),
        ("watchdog", FailureMode::Pause, CellVerdict::Corrupted),
        ("fenced+fencing", FailureMode::Pause, CellVerdict::Safe),
        ("fenced+fencing", FailureMode::PauseAfterCheck, CellVerdict::Safe),
        ("fenced+fencing", FailureMode::Failover, CellVerdict::Corrupted),
        ("fenced+none", FailureMode::Pause, CellVerdict::Corrupted),
        ("watchdog", FailureMode::Partition, CellVerdict::Corrupted),
        ("token-lua", FailureMode::Partition, CellVerdict::Safe),
        ("watchdog", FailureMode::DropReply, CellVerdict::Corrupted),
        ("advisory-lock", FailureMode::CrashServer, CellVerdict::Corrupted),
        ("setnx-timestamp", FailureMode::CrashHolding, CellVerdict::Safe),
        ("redlock", FailureMode::ClockServer, CellVerdict::Corrupted),
        ("redlock", FailureMode::CrashServer, CellVerdict::Safe),
        ("redlock", FailureMode::CrashMajority, CellVerdict::Unavailable),
        // The outage stops the renewals, and the work outlasts it.
        ("redisson-multi", FailureMode::CrashServer, CellVerdict::Corrupted),
        ("advisory-lock", FailureMode::CrashMidCall, CellVerdict::Safe),
        ("for-update+none", FailureMode::Partition, CellVerdict::Corrupted),
        ("for-update+transaction", FailureMode::Partition, CellVerdict::Safe),
        ("advisory-xact+transaction", FailureMode::DelayRequest, CellVerdict::Safe),
        ("redlock", FailureMode::ClockMajority, CellVerdict::Corrupted),
        ("token-lua", FailureMode::Duplicate, CellVerdict::Corrupted),
    ];
    for (name, failure_mode, expected) in table {
        let result = cell(name, failure_mode);
        assert_eq!(result.verdict, expected, "{name} against {failure_mode}: {result:?}");
        assert!(result.runs > 0 && !result.coverage.english().is_empty() && !result.coverage.chinese().is_empty());
    }
}

#[test]
fn fencing_keeps_data_safe_despite_overlap() {
    let result = cell("fenced+fencing", FailureMode::Pause);
    assert_eq!((result.corrupted, result.unavailable, result.completed), (0, 0, result.runs));
    assert!(result.overlapped > 0);
    let report = check::check(&replay(result.witness.as_ref().expect("an overlap has a witness")));
    assert!(report.metrics.rejected_writes > 0 && report.metrics.overlap.0 > 0);
}

#[test]
fn witnesses_reproduce_their_violations() {
    let mut checked = 0;
    for name in ["setnx-del", "token-lua", "fenced+fencing", "none+script"] {
        for failure_mode in FailureMode::ALL {
            let Some(witness) = cell(name, failure_mode).witness else { continue };
            let report = check::check(&replay(&witness));
            let violated: Vec<_> = report.violated().collect();
            assert!(
                witness.violated.iter().all(|property| violated.contains(property)),
                "{name}, {failure_mode}: {violated:?}"
            );
            checked += 1;
        }
    }
    assert!(checked > 30, "{checked}");
}

#[test]
fn inapplicable_cells_give_a_reason() {
    let reason = |name, failure_mode| match cell(name, failure_mode).verdict {
        CellVerdict::NotApplicable { reason } => reason,
        other => panic!("{name} against {failure_mode}: {other:?}"),
    };
    assert_eq!(reason("none", FailureMode::CrashMajority), Inapplicable::NoServer);
    assert_eq!(reason("none", FailureMode::Reentry), Inapplicable::NoLock);
    assert_eq!(reason("redlock", FailureMode::Failover), Inapplicable::NoReplicas);
    assert_eq!(reason("token-lua", FailureMode::CrashMajority), Inapplicable::SingleServer);
    assert_eq!(reason("etcd", FailureMode::CrashServer), Inapplicable::Cluster);
}

#[test]
fn cells_are_deterministic() {
    assert_eq!(cell("redlock", FailureMode::Partition), cell("redlock", FailureMode::Partition));
}

#[test]
fn locks_are_paired_with_their_protections() {
    let rows = mechanisms();
    for spec in locks::all_specs() {
        let protections: Vec<_> =
            rows.iter().filter(|row| row.lock.name == spec.name).map(|row| row.protection.name()).collect();
        match (spec.category, spec.guarantees.exclusion, spec.guarantees.fencing) {
            (LockCategory::Preset, ..) => assert!(protections.is_empty(), "{}", spec.name),
            (_, true, true) => assert_eq!(protections, ["none", "fencing"], "{}", spec.name),
            (_, true, false) if spec.is_transaction_scoped() => {
                assert_eq!(protections, ["none", "transaction"], "{}", spec.name)
            }
            (_, true, false) => assert_eq!(protections, ["none"], "{}", spec.name),
            (_, false, _) => assert!(protections.contains(&"version"), "{}", spec.name),
        }
    }
    let error = find_mechanisms("token-lua+fencing").expect_err("no fencing tokens");
    assert_eq!(error.message.english(), "token-lua does not issue fencing tokens");
    let error = find_mechanisms("advisory-lock+transaction").expect_err("a session-level lock");
    assert_eq!(error.message.english(), "advisory-lock is not a transaction-scoped lock");
    assert_eq!(find_mechanisms("v4").expect("an alias")[0].name(), "token-lua");
    let suggestion = "pauze".parse::<FailureMode>().expect_err("a typo").nearest;
    assert_eq!(suggestion.as_deref(), Some("pause"));
}

#[test]
fn overhead_is_measured_without_faults() {
    let overhead = |name| Overhead::measure(&mechanism(name)).expect("the lock is applicable");
    let (single, redlock, optimistic) = (overhead("token-lua"), overhead("redlock"), overhead("none+version"));
    // SET, EVAL and their replies. Redlock sends five times as many, in parallel.
    assert_eq!(
        (
            single.round_trips_in_hundredths(),
            redlock.round_trips_in_hundredths(),
            optimistic.round_trips_in_hundredths()
        ),
        (100, 100, 0)
    );
    let messages = |overhead: &Overhead| check::Amount::from(overhead.messages).localize(Language::English);
    assert_eq!((messages(&single), messages(&redlock), messages(&optimistic)), ("4".into(), "20".into(), "0".into()));
    // A client that polls every 200 ms can wait almost that long for a free lock.
    assert!(single.handover.is_some_and(|span| span.0 > 150_000 && span.0 <= 204_000));
    assert_eq!(optimistic.handover, None);
}

#[test]
fn a_stopped_job_keeps_its_results_and_round_trips_through_json() {
    let request = CompareRequest {
        locks: vec![LockSelector::BuiltIn("v4".into())],
        faults: vec![FailureMode::LongWork, FailureMode::CrashMajority, FailureMode::Pause],
        timing: Timing::default(),
    };
    let mut job = CompareJob::new(&request).expect("valid request");
    let mut started = 0;
    run_job(&mut job, &mut |step| {
        started += step.work;
        (started > 2).then_some(StopReason::Interrupted)
    });
    let report = job.report().expect("a partial report");
    let verdicts: Vec<_> = report.cells().map(|(_, cell)| cell.result.verdict.name()).collect();
    assert_eq!(verdicts, ["corrupted", "not-applicable", "unknown"]);
    let json = serde_json::to_string(&report).expect("serializable");
    assert_eq!(serde_json::from_str::<CompareReport>(&json).expect("valid JSON"), report);
}

#[test]
fn serialized_names_match_command_line_names() {
    for mode in FailureMode::ALL {
        assert_eq!(serde_json::json!(mode), mode.name());
    }
}

#[test]
fn verdicts_do_not_depend_on_the_scale_of_the_ttl() {
    for failure_mode in FailureMode::ALL {
        let verdict = |ttl: &str| {
            let timing = Timing::new(ttl.parse().ok(), None).expect("valid TTL");
            Cell { mechanism: mechanism("constant-token"), failure_mode }
                .decide(timing)
                .expect("supported commands")
                .verdict
        };
        assert_eq!([verdict("100ms"), verdict("1h")], [verdict("3s"), verdict("3s")], "{failure_mode}");
    }
}
