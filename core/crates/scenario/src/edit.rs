//! Adds and removes faults in a scenario's source, preserving comments and formatting.

use locklab_history::Header;
use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, TomlError, Value};

use super::Fault;
use super::write::fault_entries;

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

/// Maps the number of a parsed fault to the number of its `[[fault]]` table in `text`. Both start at 1.
///
/// The numbers can differ, because a table with `from = ["A", "B"]` defines two partitions.
pub fn fault_table_number(text: &str, fault: usize) -> Option<usize> {
    let document: DocumentMut = text.parse().ok()?;
    let fault_count = |table: &Item| table.get("from").and_then(Item::as_array).map_or(1, Array::len);
    let tables = super::stated::elements(&document, "fault").zip(1..);
    tables.flat_map(|(table, number)| std::iter::repeat_n(number, fault_count(table))).nth(fault.checked_sub(1)?)
}
