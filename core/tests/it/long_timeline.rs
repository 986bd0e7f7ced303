//! Timelines of very long runs.

use locklab_core::checker::{Property, check};
use locklab_core::choices::Choices;
use locklab_core::i18n::Language;
use locklab_core::view::{self, Highlight};
use locklab_core::{scenario, simulator};

use crate::support;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn long_timeline_keeps_its_start_end_faults_and_violations() {
    let text = r#"title = "a pause in the middle of many runs"
        lock.kind = "token-lua"
        client = [{ name = "A", work = "1s", runs = 400 }, { name = "B", work = "1s", starts = "200.6s" }]
        fault = [{ pause = "A", at = "200.5s", for = "20s" }]"#;
    let history = support::run(&support::scenario("long", text), "token-lua").history;
    let highlights = Highlight::from_report(&check(&history), &history.header);
    let scene = view::scene(&history, highlights);
    let abridged = view::abridged_timeline(&scene, Language::English, 200, 119).to_string();
    let full = view::timeline(&scene, Language::English, 200).to_string();
    assert!(abridged.lines().count() < 120, "{abridged}");
    let is_important = |line: &&str| ["!!", " * ", "lock A-1 ", "lock A-400 "].iter().any(|text| line.contains(text));
    assert!(full.contains("!!") && full.lines().filter(is_important).eq(abridged.lines().filter(is_important)));
    assert!(abridged.contains("events omitted") && !full.contains("omitted"));
}

#[test]
fn repeated_events_without_requests_are_folded() {
    let built_in = scenario::library::find("compare/update").expect("a built-in scenario");
    // The ZooKeeper client counts nested acquires locally, without a request.
    let steps = format!(r#"A.steps=["lock", {} "unlock"]"#, r#""lock", "unlock", "100ms","#.repeat(5));
    let text = scenario::set(built_in.text, &steps).expect("a valid override");
    let run = support::run(&support::scenario(built_in.name, &text), "zookeeper");
    let timeline = view::timeline(&view::scene(&run.history, Vec::new()), Language::English, 200).lines;
    let rows = timeline.iter().filter(|line| line.to_string().contains("A re-enters")).count();
    assert_eq!(rows, 2, "one row for the first nested acquire and one for the repeats");
}

#[test]
fn a_violation_that_repeats_is_one_row() {
    let built_in = scenario::library::find("crash/waiters-extend-lease").expect("a built-in scenario");
    let scenario = support::scenario(built_in.name, built_in.text);
    let lock = scenario.lock.spec().expect("the scenario defines its lock");
    let history = simulator::run(&scenario, &lock, Choices::defaults()).expect("the lock runs on Redis").history;
    let scene = view::scene(&history, Highlight::from_report(&check(&history), &history.header));
    let repeated = scene.highlights.iter().filter(|highlight| highlight.property == Property::NoForeignRelease);
    let times: Vec<_> = repeated.map(|highlight| highlight.from).collect();
    let timeline = view::timeline(&scene, Language::English, 200).to_string();
    let rows: Vec<&str> = timeline.lines().filter(|line| line.contains("foreign release")).collect();
    let range = format!("{} times from {} to {}", times.len(), times[0], times[times.len() - 1]);
    assert!(matches!(rows[..], [row] if row.ends_with(&range)), "{timeline}");
    assert_eq!(view::mermaid::render(&scene, Language::English).matches("foreign release").count(), 1);
    let steps = view::steps(&scene).into_iter().filter(|step| step.description.english().contains("foreign release"));
    assert_eq!(steps.count(), times.len());
}
