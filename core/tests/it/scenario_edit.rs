//! Edits of a scenario file keep what the user wrote.

use locklab_core::history::{Header, Machine};
use locklab_core::scenario::{Fault, FaultKind, FaultTime, Scenario, library, with_fault, without_fault};
use locklab_core::simulator::Plan;
use locklab_core::time::Span;
use locklab_core::wire::ClientId;
use toml_edit::{Array, ArrayOfTables, DocumentMut};

fn header(scenario: &Scenario) -> Header {
    Plan::new(scenario, &scenario.lock.spec().expect("a valid lock")).expect("the lock applies").header
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn adding_and_removing_a_fault_preserves_comments() {
    for scenario in library::all() {
        let before = Scenario::parse(scenario.name, scenario.text).expect("built-in scenario");
        let kind = FaultKind::ClockJump { machine: Machine::Client(ClientId(0)), by: 1_000 };
        let jump = Fault { kind, at: FaultTime::at(Span::from_millis(1)) };
        let added = with_fault(scenario.text, &jump, &header(&before)).expect("valid TOML");
        let after = Scenario::parse(scenario.name, &added).expect("valid with the added fault");
        assert_eq!(after.faults.len(), before.faults.len() + 1, "{}", scenario.name);
        assert_eq!(after.faults[..before.faults.len()], before.faults);
        // One table can expand to several faults, such as a partition from two nodes.
        let document: DocumentMut = added.parse().expect("valid TOML");
        let table_count = document["fault"].as_array_of_tables().map(ArrayOfTables::len);
        let table_count = table_count.or(document["fault"].as_array().map(Array::len)).expect("there are faults");
        let removed = without_fault(&added, table_count).expect("valid TOML");
        assert_eq!(Scenario::parse(scenario.name, &removed).expect("as before"), before);
        let comments = |text: &str| text.lines().filter(|line| line.trim_start().starts_with('#')).count();
        assert_eq!(comments(&added), comments(scenario.text), "{}", scenario.name);
    }
}

#[test]
fn inline_fault_arrays_are_edited_in_place() {
    let text = "fault = [{ pause = \"A\", at = \"1s\", for = \"1s\" }] # two\n";
    let kind = FaultKind::Pause { client: ClientId(1), worker_only: false, duration: Some(Span::from_secs(2)) };
    let pause = Fault { kind, at: FaultTime::at(Span::from_secs(5)) };
    let header = header(&library::find("expiry/gc-pause").expect("a built-in scenario").scenario());
    let added = with_fault(text, &pause, &header).expect("valid TOML");
    assert!(added.contains("{ pause = \"B\", for = \"2s\", at = \"5s\" }] # two"), "{added}");
    let none = without_fault(&without_fault(&added, 1).expect("TOML"), 1).expect("TOML");
    assert!(!none.contains("fault"), "{none}");
    assert_eq!(without_fault(text, 7).expect("TOML"), text);
    assert_eq!(without_fault(text, 0).expect("TOML"), text);
}
