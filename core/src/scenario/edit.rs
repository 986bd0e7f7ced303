//! Adds and removes faults in a scenario's source, preserving comments and formatting.

use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, TomlError, Value};

/// Appends a fault with the given key-value pairs, such as `("pause", "A")` and `("at", "5s")`.
///
/// # Errors
/// Fails if `text` is not valid TOML.
pub fn with_fault(text: &str, keys: &[(&str, &str)]) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    let faults = document.entry("fault").or_insert_with(|| Item::ArrayOfTables(ArrayOfTables::new()));
    let to_value = |text: &str| text.parse::<bool>().map_or_else(|_| Value::from(text), Value::from);
    match faults {
        Item::Value(Value::Array(faults)) => {
            let keys = keys.iter().map(|(key, value)| ((*key).to_owned(), to_value(value)));
            faults.push(InlineTable::from_iter(keys));
        }
        Item::ArrayOfTables(faults) => {
            let mut fault = Table::new();
            fault.decor_mut().set_prefix("\n");
            keys.iter().for_each(|(key, value)| {
                fault.insert(key, Item::Value(to_value(value)));
            });
            faults.push(fault);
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
    use crate::scenario::{Scenario, library};

    const PAUSE: [(&str, &str); 3] = [("pause", "B"), ("at", "5s"), ("for", "2s")];

    #[test]
    fn adding_and_removing_a_fault_preserves_comments() {
        for scenario in library::all() {
            let before = Scenario::parse(scenario.name, scenario.text).expect("built-in scenario");
            let added =
                with_fault(scenario.text, &[("clock", &before.clients[0].name), ("at", "1ms"), ("step", "+1ms")])
                    .expect("valid TOML");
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
        let added = with_fault(text, &PAUSE).expect("valid TOML");
        assert!(added.contains("{ pause = \"B\", at = \"5s\", for = \"2s\" }] # two"), "{added}");
        let none = without_fault(&without_fault(&added, 1).expect("TOML"), 1).expect("TOML");
        assert!(!none.contains("fault"), "{none}");
        assert_eq!(without_fault(text, 7).expect("TOML"), text);
        assert_eq!(without_fault(text, 0).expect("TOML"), text);
    }
}
