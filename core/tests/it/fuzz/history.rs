//! Fuzzes the history parser and the checker.

use locklab_core::checker::{Property, check};
use locklab_core::history::{History, ResourceKind};
use locklab_core::locks;
use locklab_core::scenario::{Scenario, library};

use super::scenario::simulate;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_history_is_rejected_or_round_trips() {
    super::fuzz(&samples(), DICTIONARY, run);
}

#[test]
fn a_negative_stock_is_checked_as_an_empty_one() {
    let scenario = library::find("expiry/gc-pause").unwrap().scenario();
    let mut history = simulate(&scenario, locks::find("token-lua").unwrap()).unwrap();
    history.header.resources[0].kind = ResourceKind::Stock;
    history.header.resources[0].initial = 0;
    let empty = check(&history);
    history.header.resources[0].initial = i64::MIN;
    assert_eq!(check(&history).verdict(Property::NoOversell), empty.verdict(Property::NoOversell));
}

const DICTIONARY: &[&str] =
    &["{", "}", "[", "]", "\"at\":", "null", "true", "\"client\":", ",", "\\u0000", "\n", "{\"version\":2}\n"];

fn samples() -> Vec<Vec<u8>> {
    let scenarios = library::all().iter().filter_map(|scenario| Scenario::parse(scenario.name, scenario.text).ok());
    let histories =
        scenarios.flat_map(|scenario| locks::all_specs().iter().filter_map(move |lock| simulate(&scenario, lock)));
    histories.map(|history| history.to_jsonl().into_bytes()).filter(|lines| lines.len() < 20_000).take(50).collect()
}

fn run(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    if let Ok(history) = History::from_jsonl(&text) {
        let reparsed = History::from_jsonl(&history.to_jsonl());
        assert_eq!(reparsed.as_ref(), Ok(&history), "the history round-trips");
        check(&history);
    }
}
