//! Checks across the whole matrix that each counterexample's explanation names the injected fault.

use super::cell::Stage;
use super::injection::placements;
use super::outcome::Severity;
use super::{Mechanism, Threat, Witness, mechanisms, workload};
use crate::check::{Property, check};
use crate::choices::Choices;
use crate::locks;
use crate::scenario::{Scenario, library, set};
use crate::sim;

/// Returns the phrases, one of which must occur in the explanation.
fn names(threat: Threat) -> &'static [&'static str] {
    match threat {
        Threat::CrashHolding | Threat::CrashBetween => &["A crashed"],
        Threat::LongWork => &["work took longer than its lease"],
        Threat::Pause | Threat::PauseAfterCheck => &["A was paused"],
        Threat::LateRequest | Threat::LateRelease => &["was delayed"],
        Threat::LostReply => &["was lost"],
        Threat::CutOff => &["a network partition separated"],
        Threat::Failover => &["was promoted to master"],
        Threat::RestartEmpty => &["restarted without its data"],
        Threat::ClockOne | Threat::ClockMajority | Threat::ClockClient => &["clock jumped"],
        Threat::OneDown | Threat::MajorityDown => &["went down"],
        Threat::Eviction => &["evicted"],
        Threat::ForeignDelete => &["an operator ran"],
        Threat::ReEntry => &["while already in the critical section"],
        Threat::Duplicate => &["delivered twice"],
    }
}

/// The number of runs to try per cell. Nearly every unsafe cell fails within this many.
const TRIED: usize = 8;

/// Returns the first run of a cell that corrupts data.
fn witness(mechanism: &Mechanism, threat: Threat) -> Option<Witness> {
    let (scene, variants) = workload::variants(mechanism, threat);
    variants.into_iter().take(TRIED).find_map(|settings| {
        let stage = Stage::new(scene, settings, mechanism.lock).ok()?;
        let all = placements(threat, &stage).ok()?.all;
        all.into_iter().take(TRIED).find_map(|faults| {
            let run = stage.play(&faults, threat);
            (run.severity == Severity::Broken)
                .then(|| Witness { breaks: run.breaks, ..stage.witness(&faults, mechanism) })
        })
    })
}

/// Replays a witness with only the overrides whose keys satisfy `keep`.
fn played(witness: &Witness, wanted: impl Fn(&str) -> bool) -> crate::history::History {
    let text = library::find(&witness.scenario).expect("a built-in scenario").text.to_owned();
    let changes = witness.changes.iter().filter(|(key, _)| wanted(key));
    let text = changes.fold(text, |text, (key, value)| set(&text, &format!("{key}={value}")).expect("valid override"));
    let scenario = Scenario::parse(&witness.scenario, &text).expect("a scenario");
    let lock = locks::find(&witness.lock).expect("a lock");
    sim::run(&scenario, lock, Choices::scripted()).expect("the lock is applicable").history
}

#[test]
fn every_witness_tells_what_struck_and_no_other_cause() {
    let mut wrong = String::new();
    let mut told = 0;
    for mechanism in mechanisms() {
        for threat in Threat::ALL {
            let Some(witness) = witness(&mechanism, threat) else { continue };
            let history = played(&witness, |_| true);
            let report = check(&history);
            let explanation = crate::explain::explain(&history, &report);
            // Skip violations that also occur without the fault.
            let calm: Vec<Property> =
                check(&played(&witness, |key| key != "fault" && key != "A.steps")).broken().collect();
            if witness.breaks.iter().any(|property| calm.contains(property)) {
                continue;
            }
            let story: Vec<&str> = explanation.iter().map(|said| said.en.as_str()).collect();
            let says = |words: &str| story.iter().any(|said| said.contains(words));
            let is_named = names(threat).iter().any(|words| says(words));
            let blames_the_work = threat != Threat::LongWork && says("work took longer than its lease");
            if !is_named || blames_the_work || !report.unstruck.is_empty() {
                wrong += &format!("{mechanism} against {threat}, {:?}\n  {}\n", witness.changes, story.join("\n  "));
            }
            told += 1;
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    assert!(told > 150, "{told}");
}
//@ names expected_phrases, TRIED MAX_RUNS, played replay, wanted keep, changes overrides, every_witness_tells_what_struck_and_no_other_cause explanations_name_the_injected_fault, wrong failures, told checked, calm baseline_violations, story sentences, said sentence, says mentions, words phrase
//@ threat failure_mode, stage baseline, scene workload, settings overrides
