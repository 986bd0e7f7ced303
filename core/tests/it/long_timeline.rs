//! Timelines of very long runs.

use locklab_core::i18n::Language;
use locklab_core::{scenario, view};

use crate::support;

#[test]
fn long_timeline_omits_middle_rows() {
    let built_in = scenario::library::find("basics/uncontended").expect("a built-in scenario");
    let settings = ["A.runs=2000", "A.every=1s"];
    let text = settings
        .iter()
        .fold(built_in.text.to_owned(), |text, setting| scenario::set(&text, setting).expect("a valid override"));
    let run = support::run(&support::scenario(built_in.name, &text), "token-lua");
    let scene = view::scene(&run.history, Vec::new());
    let lines = view::timeline(&scene, Language::English, 100).lines;
    let omissions = lines.iter().filter(|line| line.to_string().contains("rows omitted")).count();
    assert_eq!(omissions, 1);
    assert!(lines.len() < 10_000, "{} lines", lines.len());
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
