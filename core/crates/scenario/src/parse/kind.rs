//! Resolves lock names and compiles inline definitions.

use std::ops::Range;

use locklab_i18n::{msg, tr};
use locklab_locks::LockSpec;

use crate::config::{Diagnostics, SpannedStr, excerpt, unknown_name};

/// Resolves `kind` to a built-in lock, or compiles the scenario's inline definition under that name.
pub(super) fn resolve(
    kind: &SpannedStr,
    definition: Option<&SpannedStr>,
    diagnostics: &mut Diagnostics,
) -> Option<LockSpec> {
    let Some(definition) = definition else { return built_in(kind, diagnostics) };
    let given = excerpt(kind.text);
    if locklab_locks::lookup(kind.text).is_some() {
        diagnostics
            .add(kind.at.clone(), tr!("\"{given}\" is the name of a built-in lock", given))
            .hint(tr!("choose a different name for a custom lock"));
    } else if !super::is_valid_name(kind.text) {
        diagnostics.add(kind.at.clone(), tr!("invalid name \"{given}\"", given)).allowed(super::NAME_RULE.text());
    }
    match LockSpec::from_definition(kind.text, definition.text) {
        Ok(spec) => {
            for error in super::invalid_sql(&spec, definition.text) {
                diagnostics.add(definition.subrange(error.at, diagnostics), error.message);
            }
            Some(spec)
        }
        Err(errors) => {
            for error in errors {
                let at = token_range(definition.text, error.line, error.column);
                let diagnostic = diagnostics.add(definition.subrange(at, diagnostics), error.message());
                diagnostic.hint = error.hint();
            }
            None
        }
    }
}

/// Looks up a built-in lock by name or alias.
pub(super) fn built_in(input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<LockSpec> {
    let found = locklab_locks::find(input.text);
    if found.is_err() {
        let names = locklab_locks::all_specs().iter().map(|spec| &*spec.name);
        let diagnostic = unknown_name(input, msg!("lock"), names, diagnostics);
        diagnostic
            .hint
            .get_or_insert_with(|| tr!("to define a custom lock, put its commands in `definition` in [lock]"));
    }
    found.ok().cloned()
}

/// Returns the byte range of the token at a line and column (both starting at 1) of a lock definition.
pub(crate) fn token_range(definition: &str, line: u32, column: u32) -> Range<usize> {
    let start: usize = definition.split_inclusive('\n').take(line.saturating_sub(1) as usize).map(str::len).sum();
    let rest = &definition[start.min(definition.len())..];
    let before = rest.chars().take(column.saturating_sub(1) as usize).map(char::len_utf8).sum::<usize>();
    let at = start + before;
    let length =
        rest[before..].find(|letter: char| letter.is_whitespace() || letter == ',').unwrap_or(rest.len() - before);
    at..at + length
}
