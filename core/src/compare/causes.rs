//! The cause that a witness tells is the fault that struck: looked at in the whole comparison.

use super::cell::Stage;
use super::judgement::Severity;
use super::placement::placements;
use super::{Mechanism, Threat, Witness, mechanisms, scene};
use crate::check::{Property, check};
use crate::choices::Choices;
use crate::locks;
use crate::scenario::{Scenario, library, set};
use crate::sim;

/// How a story names what struck: one of these.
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

/// Of each cell so many runs are tried: nearly all that break show it by then.
const TRIED: usize = 8;

/// The run that a broken cell shows: the first that harms the resource.
fn witness(mechanism: &Mechanism, threat: Threat) -> Option<Witness> {
    let (scene, variants) = scene::variants(mechanism, threat);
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

/// The run of a witness, with only those of its changes that are wanted.
fn played(witness: &Witness, wanted: impl Fn(&str) -> bool) -> crate::history::History {
    let text = library::find(witness.scenario).expect("a built-in scenario").text.to_owned();
    let changes = witness.changes.iter().filter(|(key, _)| wanted(key));
    let text = changes.fold(text, |text, (key, value)| set(&text, &format!("{key}={value}")).expect("a change"));
    let scenario = Scenario::parse(witness.scenario, &text).expect("a scenario");
    let lock = locks::find(&witness.lock).expect("a lock");
    sim::run(&scenario, lock, Choices::scripted()).expect("it applies").history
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
            // What breaks without the fault has another cause.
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
