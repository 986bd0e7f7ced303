//! The comparison of a user's file, and the failover that loses no write.

use locklab_core::Language;
use locklab_core::api::RunSpec;
use locklab_core::compare::{CompareReport, CompareRequest, ComparedWorkload};
use locklab_core::design_review::{DesignRequest, Verdict, review_design};
use locklab_core::scenario::library;
use locklab_core::sweep::{CellVerdict, FailureMode};
use locklab_core::time::Span;
use locklab_core::view::document::{Document, Extent};

use crate::compare::table::{cell, report, request};
use crate::design_review::designs::scenario;

pub fn compare(spec: RunSpec, locks: &[&str], faults: &[FailureMode]) -> CompareReport {
    report(&CompareRequest {
        workload: ComparedWorkload::File(spec.into()),
        is_detailed: false,
        ..request(locks, faults)
    })
}

fn on_screen(report: &CompareReport) -> String {
    let mut doc = Document::new(Extent::Screen);
    doc.paragraph(report.lesson());
    report.write_tables(&mut doc, &|_, cell| cell.word());
    doc.terminal(Language::English, 200)
}

#[test]
fn a_lock_has_the_check_that_its_name_includes() {
    let report =
        compare(RunSpec::from(&scenario("resource.kind=ledger")), &["v6", "v6+none"], &[FailureMode::LongWork]);
    let cells = Vec::from_iter(report.cells().map(|(row, cell)| (&*row.mechanism, cell.result.verdict.name())));
    assert_eq!(cells, [("token-lua", "corrupted"), ("fenced+fencing", "rejected"), ("fenced+none", "corrupted")]);
}

#[test]
fn a_design_that_no_lock_helps_gets_one_sentence() {
    let spec = RunSpec::from(&library::find("tasks/sign-up").unwrap().scenario());
    let text = on_screen(&compare(spec, &["v5", "etcd"], &[FailureMode::Pause]));
    assert!(
        text.contains("fails with every lock") && text.contains("locklab review") && !text.contains("etcd"),
        "{text}"
    );
}

#[test]
fn a_wait_excludes_the_requests_own_work_and_a_rate_needs_a_latency() {
    let file = scenario("resource.kind=stock ; initial=2 ; B.starts=0s");
    let report = compare(RunSpec::from(&file), &["none+atomic"], &[]);
    let waits = Vec::from_iter(report.rows.iter().map(|row| row.price.as_ref().unwrap().longest_wait));
    assert_eq!(waits, [Span::from_secs(2), Span::ZERO]);
    assert!(!on_screen(&report).contains("per second"));
}

#[test]
fn the_price_for_a_file_follows_from_its_work_clients_and_latency() {
    let file = scenario("latency=50ms ; lock.retry=10ms");
    let report = compare(RunSpec::from(&file), &["none+version"], &[]);
    let [own, optimistic] = [0, 1].map(|row| report.rows[row].price.clone().unwrap());
    // Two operations in turn, each with 2 s of work and four round trips of 100 ms.
    assert_eq!((own.round_trips, own.usage.completed), (4, 2));
    assert!((4_700..5_000).contains(&own.usage.total_time.as_millis()), "{own:?}");
    assert_eq!((optimistic.usage.completed, optimistic.usage.rejected_writes), (2, 1), "the loser retries");
}

#[test]
fn little_stock_does_not_hide_a_late_release() {
    let balance = "resource.kind=ledger ; resource.minimum=0 ; amount=-30 ; resource.initial=40";
    for data in ["resource.kind=stock ; resource.initial=1", "resource.kind=stock ; resource.initial=1000", balance] {
        let file = scenario(&format!("lock.kind=set-nx-ex ; {data}"));
        let report = compare(RunSpec::from(&file), &["v4"], &[FailureMode::DelayRelease]);
        let verdicts = [0, 1].map(|row| report.rows[row].cells[0].result.verdict.clone());
        assert_eq!(verdicts, [CellVerdict::Corrupted, CellVerdict::Safe], "{data}");
    }
}

#[test]
fn a_stock_of_one_that_can_hide_a_repeat_gets_a_note() {
    for (initial, has_note) in [(1, true), (5, false)] {
        let file = scenario(&format!("resource.kind=stock ; resource.initial={initial} ; redeliver_after=30s"));
        let notes = compare(RunSpec::from(&file), &["v4"], &[]).file.notes;
        assert_eq!(notes.iter().any(|note| note.english().contains("never had more than")), has_note, "{initial}");
    }
}

#[test]
fn a_redlock_node_that_comes_back_empty_is_unsafe() {
    assert_eq!(cell("redlock", FailureMode::CrashDataLoss).verdict, CellVerdict::Corrupted);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_durable_failover_keeps_the_lock_but_does_not_cure_a_pause() {
    for redis in ["replicated", "sentinel"] {
        let review = |persistence: &str, fault: FailureMode| {
            let file = scenario(&format!("servers.redis={redis} ; servers.lag=1s ; servers.persistence={persistence}"));
            let request = DesignRequest { only: vec![fault.into()], ..DesignRequest::new(RunSpec::from(&file)) };
            let report = review_design(&request).unwrap();
            let mentions_lag = report.scope.iter().any(|sentence| sentence.english().contains("longer lag"));
            (report.diagnosis.verdict, mentions_lag)
        };
        if redis == "replicated" {
            assert_eq!(review("always", FailureMode::Failover), (Verdict::AtRisk, true));
        }
        assert_eq!(review("durable", FailureMode::Failover), (Verdict::Safe, false), "{redis}");
        assert_eq!(review("durable", FailureMode::Pause).0, Verdict::AtRisk, "{redis}");
    }
}
