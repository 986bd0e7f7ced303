//! Resolves the names of the findings that a user accepts, so that they do not fail a review or an audit.
//!
//! A finding's *key* is `id:operation`, such as `no-owner-check:release`. A user can give the key, or only the id.

use locklab_api::Error;
use locklab_explain::CauseKind;
use locklab_i18n::Text;

use super::{errors, messages};

/// Checks the names of accepted findings.
///
/// # Errors
/// Fails if a name is not that of any finding.
pub fn check_accepted(names: &[String]) -> Result<(), Error> {
    match names.iter().find(|name| CauseKind::from_name(name).is_none()) {
        Some(name) => Err(errors::unknown_finding(name)),
        None => Ok(()),
    }
}

/// Returns the one key that `name` stands for, among the `keys` of a report's findings.
///
/// # Errors
/// Returns a note for the report if `name` matches no key, or several.
pub fn accepted_key(name: &str, keys: impl Iterator<Item = String>) -> Result<String, Text> {
    let mut named = Vec::new();
    for key in keys {
        let has_operation = name.split_once(':').is_none_or(|(_, operation)| key.ends_with(operation));
        let is_named = has_operation && CauseKind::from_name(&key) == CauseKind::from_name(name);
        if is_named && !named.contains(&key) {
            named.push(key);
        }
    }
    match named.len() {
        0 => Err(messages::unused_acceptance(name)),
        1 => Ok(named.remove(0)),
        _ => Err(messages::ambiguous_acceptance(name, named)),
    }
}
