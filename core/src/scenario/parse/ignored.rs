//! Rejects input that would otherwise have no effect, because the verdict would not be about what the user wrote.
//!
//! A scenario can name several locks, so a setting is an error only if all of them ignore it. The simulator checks
//! the settings that affect safety again for the lock that it runs.

use super::lock::ParsedLock;
use crate::config::{Diagnostics, Fields};
use crate::i18n::nearest;
use crate::locks::LockSpec;
use crate::scenario::{FaultType, Topology};
use crate::servers::redis::command_names;
use crate::tr;

/// Reports the keys of `[lock]` that none of `specs` uses.
pub(super) fn lock_keys(lock: &ParsedLock, specs: &[&LockSpec], diagnostics: &mut Diagnostics) {
    for (key, at) in &lock.ranges {
        if specs.iter().all(|spec| spec.ignored_params().contains(&key.as_str())) {
            report(key, at.clone(), &lock.spec, diagnostics);
        }
    }
}

/// Reports the keys of `[servers]` that describe servers on which none of `specs` runs.
pub(super) fn server_keys(
    fields: &Fields,
    topology: Option<&Topology>,
    specs: &[&LockSpec],
    diagnostics: &mut Diagnostics,
) {
    let redis_keys = ["persistence", "memory", "version"].map(|key| (key, Some(&Topology::Single)));
    for (key, topology) in [("redis", topology), ("service", topology)].into_iter().chain(redis_keys) {
        if let (Some(topology), Some(_)) = (topology, fields.value(key))
            && !specs.iter().any(|spec| spec.is_no_op() || topology.can_host(spec))
        {
            report(key, fields.key_range(key), specs[0], diagnostics);
        }
    }
}

/// Reports an injected command whose name resembles a Redis command. Any other unknown name may exist on a real server,
/// and ends the run when a server rejects it.
pub(super) fn mistyped_commands(root: &Fields, diagnostics: &mut Diagnostics) {
    let Some(faults) = root.value("fault").and_then(|faults| faults.get_ref().as_array()) else { return };
    for command in faults.iter().filter_map(|fault| fault.get_ref().get(FaultType::Command.key())) {
        if let Some(name) = command.get_ref().as_str().and_then(|text| text.split_whitespace().next())
            && let Some(known) = nearest(name, command_names())
            && !known.eq_ignore_ascii_case(name)
        {
            diagnostics
                .add(command.span(), tr!("unknown command {name}", name))
                .hint(tr!("did you mean {known}?", known));
        }
    }
}

fn report(key: &str, at: std::ops::Range<usize>, spec: &LockSpec, diagnostics: &mut Diagnostics) {
    let lock = &spec.name;
    diagnostics
        .add(at, tr!("this `{key}` setting has no effect on the lock `{lock}`", key, lock))
        .hint(tr!("remove it, or choose a lock that supports it"));
}
