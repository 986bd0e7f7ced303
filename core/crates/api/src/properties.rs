//! Selects the properties that a job checks.

use locklab_checker::Property;

use super::{Error, messages};

/// Parses property names.
///
/// # Errors
/// Fails if a name is unknown.
pub fn parse_properties(names: &[String]) -> Result<Vec<Property>, Error> {
    let parse =
        |name: &String| name.parse::<Property>().map_err(|error| messages::unknown_property(name).hint(error.hint()));
    names.iter().map(parse).collect()
}

/// Returns whether a job tested enough to pass: `tested` is not empty and contains every property in `requested`.
pub(super) fn are_tested(requested: &[Property], tested: &[Property]) -> bool {
    !tested.is_empty() && requested.iter().all(|property| tested.contains(property))
}

/// Returns `requested` without duplicates, or `default` if it is empty.
pub(super) fn select(requested: &[Property], default: &[Property]) -> Vec<Property> {
    let mut selected = Vec::new();
    for property in if requested.is_empty() { default } else { requested } {
        if !selected.contains(property) {
            selected.push(*property);
        }
    }
    selected
}
