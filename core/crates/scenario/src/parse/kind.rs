//! Resolves lock names and compiles inline definitions.

use locklab_i18n::{msg, tr};
use locklab_locks::{LockSpec, UnknownLock};

use crate::config::{Diagnostics, SpannedStr, unknown_name};
use crate::rules;
use crate::rules::sql::{invalid_sql, token_range};

/// Resolves `kind` to a built-in lock, or compiles the scenario's inline definition under that name.
pub(super) fn resolve(
    kind: &SpannedStr,
    definition: Option<&SpannedStr>,
    diagnostics: &mut Diagnostics,
) -> Option<LockSpec> {
    let Some(definition) = definition else { return built_in(kind, diagnostics) };
    diagnostics.report(&kind.at, rules::lock::custom_name(kind.text));
    match LockSpec::from_definition(kind.text, definition.text) {
        Ok(spec) => {
            for error in invalid_sql(&spec, definition.text) {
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
        diagnostic.hint.get_or_insert_with(|| {
            tr!("{stand_ins}; or put your own commands in `definition`", stand_ins = UnknownLock::stand_ins())
        });
    }
    found.ok().cloned()
}
