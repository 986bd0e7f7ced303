//! Checks across the lock comparison matrix that each counterexample's explanation names the injected fault.

use locklab_checker::{Property, check};
use locklab_history::choices::Choices;
use locklab_scenario::{Scenario, library, set};

use super::setup::Setup;
use super::{Cell, FailureMode, Mechanism, Timing, Witness, mechanisms};

/// Returns the phrases, one of which must occur in the explanation.
fn expected_phrases(failure_mode: FailureMode) -> &'static [&'static str] {
    match failure_mode {
        FailureMode::CrashHolding | FailureMode::CrashMidCall => &["A crashed"],
        FailureMode::LongWork => &["work took longer than its lease"],
        FailureMode::LongWorkAnd(fault) => expected_phrases(*fault),
        FailureMode::Pause | FailureMode::PauseAfterCheck | FailureMode::PauseWork => &["A was paused"],
        FailureMode::DelayRequest | FailureMode::DelayRelease => &["was delayed"],
        FailureMode::DropReply => &["was lost"],
        FailureMode::Partition => &["a network partition separated"],
        FailureMode::PartitionSilent => &["began to drop all packets"],
        FailureMode::Reset => &["connections were reset"],
        FailureMode::Failover => &["was promoted to master"],
        FailureMode::CrashDataLoss => &["restarted without its data"],
        FailureMode::ClockServer | FailureMode::ClockMajority | FailureMode::ClockClient => &["clock jumped"],
        FailureMode::CrashServer | FailureMode::CrashMajority => &["went down"],
        FailureMode::Evict => &["evicted"],
        FailureMode::CommandDelete => &["an operator ran"],
        FailureMode::Reentry => &["while already in the critical section"],
        FailureMode::Duplicate => &["delivered twice"],
    }
}

/// The number of runs to try per cell. Nearly every unsafe cell fails within this many.
const MAX_RUNS: usize = 8;

/// A lower limit on the cells that the test checks, so that it cannot pass by skipping most of them.
const MIN_CHECKED_CELLS: usize = 150;

/// Returns the first run of a cell that corrupts data.
fn witness(mechanism: &Mechanism, failure_mode: FailureMode) -> Option<Witness> {
    let setup = Setup::new(Cell { mechanism: *mechanism, failure_mode }, Timing::default()).ok()?;
    let baseline = setup.baseline(setup.variants()[0]).ok()?;
    baseline.injections().ok()?.into_iter().take(MAX_RUNS).find_map(|faults| {
        let run = baseline.run(&faults).expect("supported commands");
        run.is_corrupted().then(|| Witness { violated: run.violated, ..baseline.witness(&faults) })
    })
}

/// Replays a witness with only the overrides whose keys satisfy `keep`.
fn replay(witness: &Witness, keep: impl Fn(&str) -> bool) -> locklab_history::History {
    let text = library::find(&witness.scenario).expect("a built-in scenario").text.to_owned();
    let overrides = witness.overrides.iter().filter(|(key, _)| keep(key));
    let text =
        overrides.fold(text, |text, (key, value)| set(&text, &format!("{key}={value}")).expect("valid override"));
    let scenario = Scenario::parse_for(&witness.scenario, &text, &[&witness.lock]).expect("a scenario");
    let lock = locklab_locks::find(&witness.lock).expect("a lock");
    locklab_simulator::run(&scenario, lock, Choices::defaults()).expect("the lock is applicable").history
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn explanations_name_the_injected_fault() {
    let mut failures = String::new();
    let mut checked = 0;
    for mechanism in mechanisms() {
        for failure_mode in FailureMode::ALL {
            let Some(witness) = witness(&mechanism, failure_mode) else { continue };
            let history = replay(&witness, |_| true);
            let report = check(&history);
            let explanation = locklab_explain::explain(&history, &report).texts();
            // Skip violations that also occur without the fault.
            let adds_fault_to_long_work = matches!(failure_mode, FailureMode::LongWorkAnd(_));
            // The override of A's steps is the failure itself for long work and reentry, so it is removed too.
            let is_kept = |key: &str| key != "fault" && (key != "A.steps" || adds_fault_to_long_work);
            let baseline_violations: Vec<Property> = check(&replay(&witness, is_kept)).violated().collect();
            if witness.violated.iter().any(|property| baseline_violations.contains(property)) {
                continue;
            }
            let sentences: Vec<&str> = explanation.iter().map(|sentence| sentence.english()).collect();
            let mentions = |phrase: &str| sentences.iter().any(|sentence| sentence.contains(phrase));
            // A database's failover is injected as a restart that ends its sessions.
            let is_restart = failure_mode == FailureMode::Failover
                && mechanism.lock.requires == locklab_locks::ServerRequirement::Database;
            let injected = if is_restart { FailureMode::CrashServer } else { failure_mode };
            let is_named = expected_phrases(injected).iter().any(|phrase| mentions(phrase));
            let blames_the_work = failure_mode != FailureMode::LongWork && mentions("work took longer than its lease");
            if !is_named || blames_the_work || !report.ineffective_faults.is_empty() {
                failures += &format!(
                    "{mechanism} against {failure_mode}, {:?}\n  {}\n",
                    witness.overrides,
                    sentences.join("\n  ")
                );
            }
            checked += 1;
        }
    }
    assert!(failures.is_empty(), "{failures}");
    assert!(checked > MIN_CHECKED_CELLS, "{checked}");
}
