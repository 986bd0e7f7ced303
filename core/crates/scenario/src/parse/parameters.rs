//! Validates the parameters in `[lock]` against the locks that use them.
//!
//! The common parameters, such as `ttl`, have fields of their own. The lock-specific ones are in `extra`.

use std::ops::Range;
use std::sync::Arc;

use locklab_i18n::{Text, tr};
use locklab_locks::{LockParameter, LockSpec, ParamError, Params};

use super::key::{ValueType, has_key, key_names};
use super::lock::ParsedLock;
use super::{network, resource, servers};
use crate::config::{Diagnostics, excerpt};

/// Validates the parameters for the locks `selected` with `--lock` or, if there are none, for every lock that the
/// scenario names: `lock` itself, and the `others` that have an `[expect.LOCK]` table.
pub(super) fn validate_parameters(
    lock: &ParsedLock,
    others: &[LockSpec],
    selected: &[&str],
    diagnostics: &mut Diagnostics,
) {
    let named = || [&lock.spec].into_iter().chain(others.iter().filter(|spec| spec.name != lock.spec.name));
    let lookup = |name: &&str| if **name == *lock.spec.name { Some(&lock.spec) } else { locklab_locks::lookup(name) };
    let mut specs: Vec<&LockSpec> = selected.iter().filter_map(lookup).collect();
    if selected.is_empty() {
        specs.extend(named());
    }
    for spec in &specs {
        let mut params = common_params(lock, spec);
        if let Err(error) = spec.check(&params) {
            let at = lock.ranges.get(&error.name).cloned().unwrap_or(0..0);
            report_param_error(at, spec, &error, diagnostics);
        }
        // `check` stops at the first error, so pass the parameters one at a time.
        for (name, value) in lock.settings.extra.iter().filter(|(name, _)| spec.parameter(name).is_ok()) {
            params.extra = [(name.clone(), value.clone())].into();
            if let Err(error) = spec.check(&params) {
                report_param_error(lock.ranges.get(name).cloned().unwrap_or(0..0), spec, &error, diagnostics);
            }
        }
    }
    // A parameter is unknown only if none of the named or selected locks accepts it.
    for name in lock.settings.extra.keys() {
        if named().chain(specs.iter().copied()).all(|spec| spec.parameter(name).is_err()) {
            let spec = specs.first().copied().unwrap_or(&lock.spec);
            unknown_parameter(lock, name, spec, diagnostics);
        }
    }
}

/// Returns the parameters that are common to all locks, without the lock-specific ones.
fn common_params(lock: &ParsedLock, spec: &LockSpec) -> Params {
    let mut settings = lock.settings.clone();
    settings.use_defaults_of(spec);
    Params {
        key: settings.keys.first().cloned().unwrap_or_else(|| Arc::from("lock")),
        ttl: settings.ttl,
        retry: settings.retry,
        backoff: settings.backoff,
        jitter: settings.jitter,
        timeout: settings.timeout,
        token: settings.token,
        nodes: Vec::new(),
        extra: Default::default(),
    }
}

fn report_param_error(at: Range<usize>, spec: &LockSpec, error: &ParamError, diagnostics: &mut Diagnostics) {
    let (name, message) = (&spec.name, error.message());
    let key = &error.name;
    let unset = spec.parameter(key).is_ok().then(|| tr!("for the default, remove the key, or use --set {key}=", key));
    diagnostics.add(at, tr!("{message} (lock `{name}`)", message, name)).hint = error.hint().or(unset);
}

fn unknown_parameter(table: &ParsedLock, name: &str, spec: &LockSpec, diagnostics: &mut Diagnostics) {
    let at = table.ranges.get(name).cloned().unwrap_or(0..0);
    let lock_specific = spec.parameters.iter().map(|parameter| parameter.name.as_str());
    let given = excerpt(name);
    let lock = &spec.name;
    let diagnostic = diagnostics.add(at, tr!("the lock `{lock}` has no parameter `{given}`", lock, given));
    diagnostic.names(&given, key_names(super::lock::KEYS).into_iter().chain(lock_specific));
    let hint = library_hint(table, name, spec).or_else(|| table_hint(name)).or_else(|| lock_hint(table, name, spec));
    if let Some(hint) = hint {
        diagnostic.hint(hint);
    }
}

/// Suggests Locklab's name if `name` is what the real library calls a parameter. If a duration is given as a bare
/// number, as libraries expect it, the hint also asks for a unit.
fn library_hint(table: &ParsedLock, name: &str, spec: &LockSpec) -> Option<Text> {
    let key = spec.key_for_library_name(name)?;
    let is_count = super::lock::KEYS.iter().any(|ours| ours.name == key && matches!(ours.value, ValueType::Integer(_)));
    Some(match table.settings.extra.get(name) {
        Some(LockParameter::Integer(_)) if !is_count => {
            tr!("Locklab calls it `{key}`, and needs a unit, as in \"30s\" or \"500ms\"", key)
        }
        _ => tr!("Locklab calls it `{key}`", key),
    })
}

/// Suggests the right table for a misplaced key. This is common, because `--set guard=...` means `lock.guard`.
fn table_hint(key: &str) -> Option<Text> {
    let tables = [("resource", resource::KEYS), ("servers", servers::KEYS), ("network", network::KEYS)];
    let (table, _) = tables.into_iter().find(|(_, keys)| has_key(keys, key))?;
    Some(tr!("it belongs in [{table}]; with --set, write {table}.{key}", table, key))
}

/// Suggests a lock that has the parameter, preferably one for the same servers that accepts all of the table's keys.
fn lock_hint(table: &ParsedLock, name: &str, spec: &LockSpec) -> Option<Text> {
    let params = Params { extra: table.settings.extra.clone(), ..common_params(table, spec) };
    let mut owners = locklab_locks::all_specs().iter().filter(|other| other.parameter(name).is_ok()).peekable();
    let first = owners.peek()?.name.clone();
    Some(match owners.find(|other| other.requires == spec.requires && other.check(&params).is_ok()) {
        Some(other) => tr!("this parameter belongs to `{other}`; set `kind` to use that lock", other = other.name),
        None => tr!("remove it; it belongs to other locks, such as `{first}`", first),
    })
}
