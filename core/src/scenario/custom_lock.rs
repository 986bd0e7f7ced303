//! Loads user-defined locks from `.lock` files and inserts them into scenarios.

use toml_edit::{DocumentMut, Item, Table, TomlError, Value};

use super::parse::{is_name, listing_place};
use crate::config::{FileErrors, Problems};
use crate::locks::{self, Kind};

/// Parses a lock definition. The lock is named after the file's `stem`; `file` is the path shown in errors.
///
/// # Errors
/// Returns every error in the definition.
pub fn own_lock(file: &str, stem: &str, listing: &str) -> Result<Kind, FileErrors> {
    Kind::from_listing(&own_name(stem), listing).map_err(|errors| {
        let mut problems = Problems::in_text(listing);
        for error in errors {
            problems.add(listing_place(listing, error.line, error.column), error.message()).hint = error.hint();
        }
        problems.into_errors(file)
    })
}

/// Replaces the lock in a scenario's source. The parameters in `[lock]` and a plain `[expect]` table then apply to the
/// new lock.
///
/// # Errors
/// Fails if `text` is not valid TOML.
pub fn with_own_lock(text: &str, lock: &Kind) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    let table = document.entry("lock").or_insert(Item::Table(Table::new()));
    if let Some(table) = table.as_table_like_mut() {
        table.insert("kind", Item::Value(Value::from(&*lock.name)));
        table.insert("listing", Item::Value(Value::from(&*lock.code)));
    }
    Ok(document.to_string())
}

/// Derives a valid lock name from a file stem. Adds `my-` if the name is built in or does not start with a letter.
fn own_name(stem: &str) -> String {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() || letter == '_' { letter } else { '-' };
    let name: String = stem.chars().map(plain).take(LONGEST).collect();
    let is_free = is_name(&name) && locks::find(&name).is_err();
    if is_free { name } else { format!("my-{name}").chars().take(LONGEST).collect() }
}

const LONGEST: usize = 24;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Scenario, library};

    const LISTING: &str = "acquire:\n    SET {key} \"x\" NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n";

    #[test]
    fn a_lock_is_called_like_its_file_as_far_as_a_lock_can_be() {
        for (stem, name) in [
            ("mine", "mine"),
            ("token-lua", "my-token-lua"),
            ("2 of us", "my-2-of-us"),
            ("", "my-"),
            ("订单", "my---"),
            ("a-name-that-is-longer-than-any", "a-name-that-is-longer-th"),
        ] {
            assert_eq!(own_name(stem), name);
            assert!(is_name(&own_name(stem)), "{stem}");
        }
    }

    #[test]
    fn every_built_in_scenario_can_be_told_of_a_lock_of_ones_own() {
        let lock = own_lock("valid definition", "mine", LISTING).expect("it is a listing");
        let mut told = 0;
        for built_in in library::all() {
            let text = with_own_lock(built_in.text, &lock).expect("valid TOML");
            // Some scenarios have parameters or expectations that only fit their original lock.
            let Ok(scenario) = Scenario::parse(built_in.name, &text) else { continue };
            told += 1;
            assert_eq!(&*scenario.lock.kind, "mine", "{}", built_in.name);
            assert_eq!(scenario.lock.listing.as_deref(), Some(LISTING), "{}", built_in.name);
        }
        assert!(told * 10 > library::all().len() * 9, "{told} of {}", library::all().len());
    }

    #[test]
    fn what_is_wrong_with_a_listing_is_shown_at_its_line() {
        let errors = own_lock("unknown command", "mine", &LISTING.replace("SET", "STE")).expect_err("it has a slip");
        assert_eq!((errors.problems[0].line, errors.problems[0].column, errors.problems[0].length), (2, 5, 3));
        assert!(errors.to_string().contains("--> mine.lock:2:5"), "{errors}");
    }
}
//@ own_lock parse_custom_lock, with_own_lock with_custom_lock, own_name lock_name, listing definition, LISTING DEFINITION, plain sanitize, LONGEST MAX_NAME_CHARS, told accepted, a_lock_is_called_like_its_file_as_far_as_a_lock_can_be lock_names_are_derived_from_file_stems, every_built_in_scenario_can_be_told_of_a_lock_of_ones_own most_built_in_scenarios_accept_a_custom_lock, what_is_wrong_with_a_listing_is_shown_at_its_line definition_errors_have_source_locations
//@ problems diagnostics, letter char
