//! Checks the library of built-in scenarios. The `scenarios` test target runs each of them.

use std::fs;
use std::path::{Path, PathBuf};

use locklab_core::choices::Choices;
use locklab_core::history::EndReason;
use locklab_core::scenario::{Scenario, library};
use locklab_core::time::Span;
use locklab_core::{locks, sim};

fn scenarios() -> impl Iterator<Item = Scenario> {
    library::all()
        .iter()
        .map(|built_in| Scenario::parse(built_in.name, built_in.text).unwrap_or_else(|errors| panic!("{errors}")))
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios")
}

#[test]
fn a_run_that_would_not_end_is_cut_before_it_is_too_long_to_keep() {
    let mut scenario = scenarios().find(|scenario| &*scenario.name == "basics/uncontended").expect("built-in scenario");
    for client in &mut scenario.clients {
        (client.runs, client.every) = (100_000, Span::from_secs(10));
    }
    let lock = locks::find("token-lua").expect("built-in lock");
    let run = sim::run(&scenario, lock, Choices::scripted()).expect("the lock is applicable");
    assert_eq!(run.end, EndReason::Bound);
    assert!(run.history.events.len() < 700_000, "{}", run.history.events.len());
}

#[test]
fn every_scenario_is_in_the_library() {
    let mut files = Vec::new();
    for topic in fs::read_dir(folder()).expect("the scenarios directory exists").flatten() {
        for file in fs::read_dir(topic.path()).into_iter().flatten().flatten() {
            let path = file.path();
            if path.extension().is_some_and(|extension| extension == "toml") {
                let stem = path.file_stem().expect("it has an extension").to_string_lossy().into_owned();
                files.push(format!("{}/{stem}", topic.file_name().to_string_lossy()));
            }
        }
    }
    let mut listed: Vec<String> = library::all().iter().map(|scenario| scenario.name.to_owned()).collect();
    files.sort();
    listed.sort();
    assert_eq!(files, listed);
}

#[test]
fn every_scenario_asks_and_teaches_in_both_languages() {
    for scenario in scenarios() {
        for text in [&scenario.title, &scenario.question, &scenario.lesson] {
            assert!(!text.en.is_empty() && text.en.is_ascii(), "{}: {}", scenario.name, text.en);
            assert!(
                text.zh.chars().any(|letter| ('\u{4e00}'..='\u{9fff}').contains(&letter)),
                "{}: {}",
                scenario.name,
                text.zh
            );
        }
    }
}

//@ play run_and_check, kind resolve_lock, play.kind lock, listing definition, drawing render, broken violated, folder scenarios_dir, every_scenario_ends_as_it_expects every_scenario_meets_its_expectations, a_run_that_would_not_end_is_cut_before_it_is_too_long_to_keep long_runs_stop_at_the_event_limit, every_scenario_is_drawn_beside_it timelines_match_the_golden_files, every_scenario_asks_and_teaches_in_both_languages every_scenario_is_translated, every_scenario_has_one_history every_scenario_is_deterministic
//@ letter char, page output
