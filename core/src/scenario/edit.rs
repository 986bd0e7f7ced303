//! Adds and removes faults in a scenario's source, preserving comments and formatting.

use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, TomlError, Value};

use super::Fault;
use super::write::fault_entries;
use crate::history::Header;

/// Appends a fault. `header` supplies the machine names.
///
/// # Errors
/// Fails if `text` is not valid TOML.
pub fn with_fault(text: &str, fault: &Fault, header: &Header) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    let faults = document.entry("fault").or_insert_with(|| Item::ArrayOfTables(ArrayOfTables::new()));
    let entries = fault_entries(fault, header);
    match faults {
        Item::Value(Value::Array(faults)) => faults.push(InlineTable::from_iter(entries)),
        Item::ArrayOfTables(faults) => {
            let mut table = Table::from_iter(entries);
            table.decor_mut().set_prefix("\n");
            faults.push(table);
        }
        // `fault` has the wrong type, which the scenario parser will report.
        _ => {}
    }
    Ok(document.to_string())
}

/// Removes the fault with this number, starting at 1. Does nothing if the number is out of range.
///
/// # Errors
/// Fails if `text` is not valid TOML.
pub fn without_fault(text: &str, number: usize) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    let Some(index) = number.checked_sub(1) else { return Ok(document.to_string()) };
    let is_empty = match document.get_mut("fault") {
        Some(Item::ArrayOfTables(faults)) if index < faults.len() => {
            faults.remove(index);
            faults.is_empty()
        }
        Some(Item::Value(Value::Array(faults))) if index < faults.len() => {
            faults.remove(index);
            Array::is_empty(faults)
        }
        _ => false,
    };
    if is_empty {
        document.remove("fault");
    }
    Ok(document.to_string())
}

/// Returns the number of the table in `text` that defines the scenario's fault with this number. Both start at 1.
///
/// They differ after a partition from several machines, which is one table but several faults.
pub fn fault_table_number(text: &str, fault: usize) -> Option<usize> {
    let document: DocumentMut = text.parse().ok()?;
    let fault_count = |table: &Item| table.get("from").and_then(Item::as_array).map_or(1, Array::len);
    let tables = super::set::elements(&document, "fault").zip(1..);
    tables.flat_map(|(table, number)| std::iter::repeat_n(number, fault_count(table))).nth(fault.checked_sub(1)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{FaultKind, FaultTime, Scenario, library};
    use crate::sim::Plan;
    use crate::time::Span;
    use crate::wire::ClientId;

    fn header(scenario: &Scenario) -> Header {
        Plan::new(scenario, &scenario.lock.spec().expect("a valid lock")).expect("the lock applies").header
    }

    #[test]
    fn adding_and_removing_a_fault_preserves_comments() {
        for scenario in library::all() {
            let before = Scenario::parse(scenario.name, scenario.text).expect("built-in scenario");
            let kind = FaultKind::ClockJump { machine: crate::history::Machine::Client(ClientId(0)), by: 1_000 };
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
}
