//! Rejects settings that would be silently ignored, so that a verdict is always about what the user wrote.
//!
//! A scenario can name several locks, so a setting is an error only if none of them supports it. Reports name the
//! settings that the lock of a run ignores; see `crate::ignored`.

use locklab_history::wire::{CommandSpec, command_names};
use locklab_i18n::{nearest, tr};
use locklab_locks::LockSpec;

use crate::config::{Diagnostics, Fields};
use crate::ignored::is_unsupported;
use crate::{FaultType, Topology};

/// Reports the keys of `[servers]` and `[lock]` that none of `specs` supports.
pub(super) fn keys(root: &Fields, topology: Option<&Topology>, specs: &[&LockSpec], diagnostics: &mut Diagnostics) {
    for section in ["servers", "lock"] {
        let table = root.value(section).and_then(|value| value.get_ref().as_table());
        for key in table.iter().flat_map(|table| table.keys()) {
            if specs.iter().all(|spec| is_unsupported(spec, topology, section, key.get_ref())) {
                let (at, key, lock) = (key.span(), key.get_ref().to_string(), &specs[0].name);
                diagnostics
                    .add(at, tr!("this `{key}` setting has no effect on the lock `{lock}`", key, lock))
                    .hint(tr!("remove it, or choose a lock that supports it"));
            }
        }
    }
}

/// Reports a `command` fault whose name is a near miss of a Redis command. Any other unknown name is accepted, because
/// it may exist on a real server. If the server rejects the command, the run ends.
pub(super) fn mistyped_commands(root: &Fields, diagnostics: &mut Diagnostics) {
    let Some(faults) = root.value("fault").and_then(|faults| faults.get_ref().as_array()) else { return };
    for command in faults.iter().filter_map(|fault| fault.get_ref().get(FaultType::Command.key())) {
        if let Some(name) = command.get_ref().as_str().and_then(|text| text.split_whitespace().next())
            && CommandSpec::find(name.as_bytes()).is_none()
            && let Some(known) = nearest(name, command_names())
        {
            diagnostics
                .add(command.span(), tr!("unknown command {name}", name))
                .hint(tr!("did you mean {known}?", known));
        }
    }
}
