//! Loads user-defined locks from `.lock` files and inserts them into scenarios.

use locklab_locks::{LockSpec, ServerRequirement};
use toml_edit::{DocumentMut, Item, Table, TomlError, Value};

use crate::config::{Diagnostics, FileErrors};
use crate::rules::name::is_valid_name;
use crate::rules::sql::{invalid_sql, token_range};
use crate::{Adaptation, LockSetup, Scenario, Topology};

/// Parses a lock definition. The lock is named after the file's `stem`; `file` is the path shown in errors.
///
/// # Errors
/// Returns every error in the definition.
pub fn parse_custom_lock(file: &str, stem: &str, definition: &str) -> Result<LockSpec, FileErrors> {
    let mut diagnostics = Diagnostics::new(definition);
    match LockSpec::from_definition(&lock_name(stem), definition) {
        Ok(lock) => {
            for error in invalid_sql(&lock, definition) {
                diagnostics.add(error.at, error.message);
            }
            if diagnostics.is_empty() {
                return Ok(lock);
            }
        }
        Err(errors) => {
            for error in errors {
                diagnostics.add(token_range(definition, error.line, error.column), error.message()).hint = error.hint();
            }
        }
    }
    Err(diagnostics.into_errors(file))
}

/// Replaces the lock in a scenario's source. The parameters in `[lock]` and a plain `[expect]` table then apply to the
/// new lock.
///
/// # Errors
/// Fails if `text` is not valid TOML.
pub fn with_custom_lock(text: &str, lock: &LockSpec) -> Result<String, TomlError> {
    let mut document: DocumentMut = with_servers_stated(text, lock).as_deref().unwrap_or(text).parse()?;
    let table = document.entry("lock").or_insert(Item::Table(Table::new()));
    if let Some(table) = table.as_table_like_mut() {
        table.insert("kind", Item::Value(Value::from(&*lock.name)));
        table.insert("definition", Item::Value(Value::from(&*lock.source)));
    }
    Ok(document.to_string())
}

/// Returns a scenario's source with another text of its lock definition, or `None` if `edit` changes none.
pub fn with_edited_definition(text: &str, edit: impl FnOnce(&str) -> String) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    let definition = document.get_mut("lock")?.as_table_like_mut()?.get_mut("definition")?;
    let old = definition.as_str()?;
    *definition = toml_edit::value(Some(edit(old)).filter(|new| new != old)?);
    Some(document.to_string())
}

/// Adds `[servers]` if the scenario has faults, clocks or links on servers that only its old lock implies. Their names
/// then stay valid, and a run adapts them to `lock` as it would to a built-in one.
fn with_servers_stated(text: &str, lock: &LockSpec) -> Option<String> {
    let mut scenario = Scenario::parse("", text).ok().filter(|scenario| scenario.servers.topology.is_none())?;
    if scenario.clone().change_lock(lock, LockSetup::AsStated).iter().all(Adaptation::is_ignored_setting) {
        return None;
    }
    scenario.servers.topology = Some(match scenario.topology_for(&scenario.lock.spec()?) {
        // A definition for one Redis is not run on several nodes, in case its author meant a quorum.
        Topology::Independent { .. } if lock.requires == ServerRequirement::Redis => Topology::Independent { nodes: 1 },
        servers => servers,
    });
    Some(scenario.rewrite(text))
}

/// Derives a valid lock name from a file stem. Adds `my-` if the name does not start with a letter.
fn lock_name(stem: &str) -> String {
    let sanitize = |letter: char| if letter.is_ascii_alphanumeric() || letter == '_' { letter } else { '-' };
    let name: String = stem.chars().map(sanitize).take(LockSpec::MAX_NAME_CHARS).collect();
    if is_valid_name(&name) { name } else { format!("my-{name}").chars().take(LockSpec::MAX_NAME_CHARS).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::library;

    const DEFINITION: &str = "acquire:\n    SET {key} \"x\" NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n";

    #[test]
    fn lock_names_are_derived_from_file_stems() {
        for (stem, name) in [
            ("mine", "mine"),
            ("token-lua", "my-token-lua"),
            ("2 of us", "my-2-of-us"),
            ("", "my-"),
            ("订单", "my---"),
            (&"long-".repeat(21), &"long-".repeat(20)),
        ] {
            assert_eq!(&*parse_custom_lock("file", stem, DEFINITION).expect("valid definition").name, name);
            assert!(is_valid_name(name), "{stem}");
        }
    }

    #[test]
    fn most_built_in_scenarios_accept_a_custom_lock() {
        let lock = parse_custom_lock("mine.lock", "mine", DEFINITION).expect("valid definition");
        let mut accepted = 0;
        for built_in in library::all() {
            let text = with_custom_lock(built_in.text, &lock).expect("valid TOML");
            // Some scenarios have parameters or expectations that only fit their original lock.
            let Ok(scenario) = Scenario::parse_for(built_in.name, &text, &["mine"]) else { continue };
            accepted += 1;
            assert_eq!(&*scenario.lock.kind, "mine", "{}", built_in.name);
            assert_eq!(scenario.lock.definition.as_deref(), Some(DEFINITION), "{}", built_in.name);
        }
        assert!(accepted * 10 > library::all().len() * 9, "{accepted} of {}", library::all().len());
    }

    #[test]
    fn definition_errors_have_source_locations() {
        let errors =
            parse_custom_lock("mine.lock", "mine", &DEFINITION.replace("SET", "STE")).expect_err("unknown command");
        assert_eq!((errors.diagnostics[0].line, errors.diagnostics[0].column, errors.diagnostics[0].length), (2, 5, 3));
        assert!(errors.to_string().contains("--> mine.lock:2:5"), "{errors}");
    }
}
