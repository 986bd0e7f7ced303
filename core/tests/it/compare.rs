//! Verdicts, witnesses and overhead in the comparison matrix.

use locklab_core::api::compare::{CompareJob, CompareReport, CompareRequest, LockSelector};
use locklab_core::api::{Job, StopReason, run_job};
use locklab_core::check;
use locklab_core::compare::{
    Answer, Cell, Cost, Found, Inapplicable, Mechanism, Threat, Witness, mechanisms, mechanisms_named,
};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Localize};
use locklab_core::locks::{self, Standing};
use locklab_core::scenario::{library, set};

use crate::support;

fn mechanism(name: &str) -> Mechanism {
    let rows = mechanisms_named(name).expect("a mechanism");
    *rows.first().expect("a lock has a row")
}

fn cell(name: &str, threat: Threat) -> Found {
    Cell { mechanism: mechanism(name), threat }.play()
}

/// Replays a witness from the scenario source, as `locklab run --set` does.
fn replayed(witness: &Witness) -> History {
    let text = library::find(&witness.scenario).expect("a built-in scenario").text.to_owned();
    let text = witness
        .changes
        .iter()
        .fold(text, |text, (key, value)| set(&text, &format!("{key}={value}")).expect("valid override"));
    support::run(&support::scenario(&witness.scenario, &text), &witness.lock).history
}

#[test]
fn what_a_mechanism_keeps_is_found_by_playing_it() {
    let table = [
        ("none", Threat::Pause, Answer::Broken),
        ("none+version", Threat::Pause, Answer::Held),
        ("none+unique-key", Threat::Duplicate, Answer::Held),
        ("none+atomic", Threat::LongWork, Answer::Held),
        ("none+script", Threat::Failover, Answer::Broken),
        ("setnx-del", Threat::CrashHolding, Answer::Unavailable),
        ("setnx-expire", Threat::CrashBetween, Answer::Unavailable),
        ("token-lua", Threat::CrashHolding, Answer::Held),
        ("token-lua", Threat::LongWork, Answer::Broken),
        ("token-lua", Threat::ReEntry, Answer::Unavailable),
        ("token-lua", Threat::OneDown, Answer::Unavailable),
        ("lease-row", Threat::OneDown, Answer::Unavailable),
        ("watchdog", Threat::LongWork, Answer::Held),
        ("watchdog", Threat::Pause, Answer::Broken),
        ("fenced+fencing", Threat::Pause, Answer::Held),
        ("fenced+fencing", Threat::PauseAfterCheck, Answer::Held),
        ("fenced+fencing", Threat::Failover, Answer::Broken),
        ("fenced+nothing", Threat::Pause, Answer::Broken),
        ("redlock", Threat::OneDown, Answer::Held),
        ("redlock", Threat::MajorityDown, Answer::Unavailable),
        ("redisson-multi", Threat::OneDown, Answer::Unavailable),
        ("advisory-lock", Threat::CrashBetween, Answer::Held),
        ("for-update+nothing", Threat::CutOff, Answer::Broken),
        ("for-update+transaction", Threat::CutOff, Answer::Held),
        ("advisory-xact+transaction", Threat::LateRequest, Answer::Held),
        ("redlock", Threat::ClockMajority, Answer::Broken),
        ("token-lua", Threat::Duplicate, Answer::Broken),
    ];
    for (name, threat, expected) in table {
        let found = cell(name, threat);
        assert_eq!(found.answer, expected, "{name} against {threat}: {found:?}");
        assert!(found.runs > 0 && !found.tried.en.is_empty() && !found.tried.zh.is_empty());
    }
}

#[test]
fn a_late_write_that_the_resource_refuses_is_no_harm_but_sections_overlapped() {
    let found = cell("fenced+fencing", Threat::Pause);
    assert_eq!((found.broken, found.unavailable, found.served), (0, 0, found.runs));
    assert!(found.overlapped > 0);
    let report = check::check(&replayed(found.witness.as_ref().expect("an overlap has a witness")));
    assert!(report.totals.rejected_writes > 0 && report.totals.overlap.0 > 0);
}

#[test]
fn every_witness_breaks_what_it_says_when_it_is_played_from_its_text() {
    let mut played = 0;
    for name in ["setnx-del", "token-lua", "fenced+fencing", "none+script"] {
        for threat in Threat::ALL {
            let Some(witness) = cell(name, threat).witness else { continue };
            let report = check::check(&replayed(&witness));
            let broken: Vec<_> = report.broken().collect();
            assert!(witness.breaks.iter().all(|property| broken.contains(property)), "{name}, {threat}: {broken:?}");
            played += 1;
        }
    }
    assert!(played > 30, "{played}");
}

#[test]
fn what_does_not_concern_a_mechanism_says_why() {
    let why = |name, threat| match cell(name, threat).answer {
        Answer::NotApplicable { why } => why,
        other => panic!("{name} against {threat}: {other:?}"),
    };
    assert_eq!(why("none", Threat::MajorityDown), Inapplicable::NoServer);
    assert_eq!(why("none", Threat::ReEntry), Inapplicable::NoLock);
    assert_eq!(why("redlock", Threat::Failover), Inapplicable::NoReplicas);
    assert_eq!(why("token-lua", Threat::MajorityDown), Inapplicable::SingleServer);
    assert_eq!(why("etcd", Threat::OneDown), Inapplicable::Cluster);
}

#[test]
fn a_cell_is_the_same_every_time() {
    assert_eq!(cell("redlock", Threat::CutOff), cell("redlock", Threat::CutOff));
}

#[test]
fn the_rows_are_the_locks_that_are_mechanisms_and_a_token_is_checked_where_there_is_one() {
    let rows = mechanisms();
    for kind in locks::kinds() {
        let own: Vec<_> = rows.iter().filter(|row| row.lock.name == kind.name).map(|row| row.means.name()).collect();
        match (kind.standing, kind.promises.exclusion, kind.promises.fencing) {
            (Standing::Preset, ..) => assert!(own.is_empty(), "{}", kind.name),
            (_, true, true) => assert_eq!(own, ["nothing", "fencing"], "{}", kind.name),
            (_, true, false) if kind.is_transaction() => assert_eq!(own, ["nothing", "transaction"], "{}", kind.name),
            (_, true, false) => assert_eq!(own, ["nothing"], "{}", kind.name),
            (_, false, _) => assert!(own.contains(&"version"), "{}", kind.name),
        }
    }
    let error = mechanisms_named("token-lua+fencing").expect_err("no fencing tokens");
    assert_eq!(error.message.en, "token-lua does not issue fencing tokens");
    let error = mechanisms_named("advisory-lock+transaction").expect_err("a session-level lock");
    assert_eq!(error.message.en, "advisory-lock is not a transaction-scoped lock");
    assert_eq!(mechanisms_named("v4").expect("an alias")[0].name(), "token-lua");
    let near = "pauze".parse::<Threat>().expect_err("a typo").nearest;
    assert_eq!(near.as_deref(), Some("pause"));
}

#[test]
fn the_cost_of_a_lock_is_measured_where_nothing_goes_wrong() {
    let cost = |name| Cost::of(&mechanism(name)).expect("the lock is applicable");
    let (one, many, checked) = (cost("token-lua"), cost("redlock"), cost("none+version"));
    // SET, EVAL and their replies. Redlock sends five times as many, in parallel.
    assert_eq!((one.round_trips(), many.round_trips(), checked.round_trips()), (100, 100, 0));
    let messages = |cost: &Cost| check::Amount::from(cost.messages).localize(Language::English);
    assert_eq!((messages(&one), messages(&many), messages(&checked)), ("4".into(), "20".into(), "0".into()));
    // A client that polls every 200 ms can wait almost that long for a free lock.
    assert!(one.hand_over.is_some_and(|span| span.0 > 150_000 && span.0 <= 204_000));
    assert_eq!(checked.hand_over, None);
}
//@ replayed replay, played checked, broken violated, own protections, what_a_mechanism_keeps_is_found_by_playing_it cells_have_the_expected_verdicts, a_late_write_that_the_resource_refuses_is_no_harm_but_sections_overlapped fencing_keeps_data_safe_despite_overlap, every_witness_breaks_what_it_says_when_it_is_played_from_its_text witnesses_reproduce_their_violations, what_does_not_concern_a_mechanism_says_why inapplicable_cells_give_a_reason, a_cell_is_the_same_every_time cells_are_deterministic, the_rows_are_the_locks_that_are_mechanisms_and_a_token_is_checked_where_there_is_one locks_are_paired_with_their_protections, the_cost_of_a_lock_is_measured_where_nothing_goes_wrong overhead_is_measured_without_faults
//@ threat failure_mode, stage baseline, found result, why reason

#[test]
fn a_stopped_job_keeps_its_results_and_round_trips_through_json() {
    let request = CompareRequest {
        locks: vec![LockSelector::BuiltIn("v4".into())],
        against: vec![Threat::LongWork, Threat::MajorityDown, Threat::Pause],
    };
    let mut job = CompareJob::new(&request).expect("valid request");
    let mut started = 0;
    run_job(&mut job, &mut |step| {
        started += step.work;
        (started > 2).then_some(StopReason::Interrupted)
    });
    let report = job.report().expect("a partial report");
    let verdicts: Vec<_> = report.cells().map(|(_, cell)| cell.result.answer.name()).collect();
    assert_eq!(verdicts, ["broken", "not-applicable", "unknown"]);
    let json = serde_json::to_string(&report).expect("serializable");
    assert_eq!(serde_json::from_str::<CompareReport>(&json).expect("valid JSON"), report);
}

#[test]
fn serialized_names_match_command_line_names() {
    for mode in Threat::ALL {
        assert_eq!(serde_json::json!(mode), mode.name());
    }
}
