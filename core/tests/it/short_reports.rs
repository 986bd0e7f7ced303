//! Tests that a short report keeps the answer at any width, and that its timeline reads without a guide.

use locklab_core::api::{self, RunResult, RunSpec, ScenarioSource};
use locklab_core::i18n::Language;
use locklab_core::scenario::library;
use locklab_core::view::document::{Document, Extent};
use locklab_core::view::{self, Highlight, Scene};

use crate::support;

fn run(name: &str) -> RunResult {
    api::run(&RunSpec::new(ScenarioSource::built_in(name).unwrap())).unwrap()
}

fn scene(text: &str, lock: &str) -> Scene {
    let history = support::run(&support::scenario("test", text), lock).history;
    view::scene(&history, Highlight::from_report(&locklab_core::checker::check(&history), &history.header))
}

fn timeline(name: &str, lock: &str) -> String {
    view::timeline(&scene(library::find(name).unwrap().text, lock), Language::English, 300).to_string()
}

/// Keeps only lowercase letters, which removes line breaks and lanes. An `m` also ends each ANSI style.
fn letters(text: &str) -> String {
    text.chars().filter(|letter| letter.is_ascii_lowercase() && *letter != 'm').collect()
}

fn assert_keeps_answer(name: &str, events: &[&str]) {
    let result = run(name);
    let mut doc = Document::new(Extent::Screen);
    result.write(&mut doc, "");
    let run = result.checked().expect("a scenario runs with its own lock");
    let mut texts = run.explanation.stories();
    texts.extend(run.fix.advice());
    let mut answer = vec![result.takeaway.english()];
    answer.extend(texts.iter().map(|text| text.english()));
    answer.extend(events);
    for width in [50, 80] {
        let report = doc.terminal(Language::English, width);
        for text in &answer {
            assert!(letters(&report).contains(&letters(text)), "{name} at {width} columns lacks {text}:\n{report}");
        }
    }
}

#[test]
fn a_narrow_report_keeps_the_pause_and_the_resume() {
    assert_keeps_answer("expiry/gc-pause", &["A is paused for 15s", "A resumes", "write → accepted"]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_narrow_report_keeps_its_causes_triggers_and_key_point() {
    for scenario in library::all() {
        assert_keeps_answer(scenario.name, &[]);
    }
}

#[test]
fn the_shortest_timeline_of_a_long_run_is_the_evidence() {
    let text = r#"title = "many runs during a pause"
        lock.kind = "token-lua"
        client = [{ name = "A", work = "3s" }, { name = "B", work = "10ms", starts = "11s", runs = 200 }]
        fault = [{ pause = "A", at = "1s", for = "20s" }]"#;
    let shortest = view::abridged_timeline(&scene(text, "token-lua"), Language::English, 300, 0).to_string();
    for event in ["A: read", "A is paused", "B: write", "(version 1)", "A resumes", "A: write", "!! lost update"] {
        assert!(shortest.contains(event), "{event}\n{shortest}");
    }
    assert!(shortest.lines().count() < 30, "{shortest}");
}

#[test]
fn the_shortest_timeline_keeps_the_repeats_of_a_violation() {
    let scene = run("release/cascading-foreign-releases").checked().unwrap().scene();
    let full = view::timeline(&scene, Language::English, 300).to_string();
    let shortest = view::abridged_timeline(&scene, Language::English, 300, 0).to_string();
    assert!(shortest.matches("!! foreign release").count() > 1, "{shortest}");
    assert!(shortest.contains("A: DEL lock") && shortest.contains("B: DEL lock"), "{shortest}");
    assert_eq!(shortest.matches("!!").count(), full.matches("!!").count(), "{shortest}");
}

#[test]
fn the_meaning_of_a_reply_follows_from_the_leases() {
    for (lock, present, absent) in [
        ("token-lua", "→ nil (refused)", "→ nil (granted"),
        ("token-lua", "→ 0 (not the holder)", "→ 1 ("),
        ("redisson", "→ nil (granted)", "→ nil (refused)"),
        ("redlock", "→ OK (granted here)", "(granted)"),
    ] {
        let timeline = timeline("expiry/gc-pause", lock);
        assert!(timeline.contains(present) && !timeline.contains(absent), "{present}\n{timeline}");
    }
}

#[test]
fn an_operation_is_half_done_only_after_the_crash() {
    let scene = run("operations/transfer-half-done").checked().unwrap().scene();
    let timeline = view::timeline(&scene, Language::English, 300).to_string();
    assert!(timeline.find("crashes").unwrap() < timeline.find("!! half-done").unwrap(), "{timeline}");
}
