//! Every name that `locklab list` prints is accepted where its kind is asked for.

use locklab_core::api::ScenarioSource;
use locklab_core::catalog::Topic;
use locklab_core::lock_review::check_accepted;
use locklab_core::locks;
use locklab_core::scenario::Scenario;
use locklab_core::sweep::Protection;

/// Its client has a step for every milestone.
const SCENARIO: &str = r#"title = "names"
    lock.kind = "fenced"
    resource.stored_in = "postgresql"
    client = [{ name = "A", steps = ["lock", "begin", "read", "1s", "check", "write", "commit", "call", "unlock"] }]
"#;

fn names(topic: Topic) -> impl Iterator<Item = String> {
    topic.entries().into_iter().map(|entry| entry.name)
}

fn assert_valid(text: &str) {
    Scenario::parse("names", text).unwrap_or_else(|errors| panic!("{errors}"));
}

#[test]
fn every_listed_lock_and_alias_is_accepted() {
    for entry in Topic::Locks.entries() {
        for name in entry.aliases.iter().copied().chain([&*entry.name]) {
            assert_eq!(*locks::find(name).unwrap().name, *entry.name);
            assert_valid(&format!("title = 't'\nlock.kind = '{name}'\nclient = [{{ name = 'A', work = '1s' }}]"));
            assert_valid(&format!("{SCENARIO}expect.'{name}'.events = 'A.acquired'"));
        }
    }
}

#[test]
fn every_listed_guard_is_accepted() {
    for name in names(Topic::Guards) {
        assert_valid(&format!("{SCENARIO}resource.guard = '{name}'"));
        assert_valid(&format!("{SCENARIO}ruled_out = '{name}'"));
        assert!(Protection::find(&name, locks::find("fenced").unwrap()).is_ok(), "{name}");
    }
}

#[test]
fn every_listed_scenario_and_finding_is_accepted() {
    for name in names(Topic::Scenarios) {
        assert!(ScenarioSource::built_in(&name).is_ok(), "{name}");
    }
    check_accepted(&Vec::from_iter(names(Topic::Findings))).unwrap();
}

#[test]
fn every_listed_milestone_can_trigger_a_fault() {
    for name in names(Topic::Milestones) {
        assert_valid(&format!("{SCENARIO}fault = [{{ crash = 'A', at = 'A.{name}' }}]"));
    }
}

#[test]
fn every_listed_property_event_and_metric_can_be_expected() {
    for name in names(Topic::Properties) {
        assert_valid(&format!("{SCENARIO}expect.violated = '{name}'"));
    }
    for name in names(Topic::Events) {
        assert_valid(&format!("{SCENARIO}expect.events = 'A.{name}'"));
    }
    for name in names(Topic::Metrics) {
        let accepts = |value: &str| {
            let text = format!("{SCENARIO}expect = {{ events = 'A.acquired', metrics.{name} = {value} }}");
            Scenario::parse("names", &text).is_ok()
        };
        assert!(["1", "'1s'", "['1s', '2s']"].into_iter().any(accepts), "{name}");
    }
}
