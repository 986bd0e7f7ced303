//! Names a program's Lua scripts after the operations that run them, such as `@renew`.

use std::collections::BTreeMap;

use locklab_core::history::{EventKind, History, Phase, Script};

/// Adds the scripts that ran in `history` to `known`. `sources` has the source of each digest that the run revealed.
///
/// A script keeps the name of its first use. For example, the release script is still `@release` when a failed acquire
/// later runs it to roll back.
pub fn name_scripts(known: &mut Vec<Script>, history: &History, sources: &BTreeMap<String, String>) {
    for event in &history.events {
        let EventKind::Sent { phase, command, .. } = &event.kind else { continue };
        let is_new = |digest: &String| known.iter().all(|script| script.digest != *digest);
        let Some(digest) = command.script_digest().filter(is_new) else { continue };
        let role = match phase {
            Phase::Renew => "@renew",
            Phase::Release => "@release",
            Phase::Acquire | Phase::Check | Phase::Resource => "@acquire",
        };
        let name = match known.iter().filter(|script| script.name.starts_with(role)).count() {
            0 => role.to_owned(),
            earlier => format!("{role}-{}", earlier + 1),
        };
        known.push(Script { name, source: sources.get(&digest).cloned(), digest });
    }
}
