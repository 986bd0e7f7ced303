//! Recognizes the commands of an adapter's watchdog: the background task with which a library renews its lease.
//!
//! The commands are learned from a separate run in which a client holds the lock long enough to renew it.

use std::collections::BTreeSet;

use locklab_core::history::{Event, EventKind, History, Phase};
use locklab_core::wire::{Command, script_digest};

/// The commands and Lua scripts that an adapter sent between its acquire and its release.
#[derive(Clone, Debug, Default)]
pub struct Watchdog {
    scripts: BTreeSet<String>,
    /// The [`signature`] of each of these commands that neither the acquire nor the release also sent.
    signatures: BTreeSet<String>,
    /// Whether any of these commands changed a key.
    pub is_active: bool,
}

impl Watchdog {
    /// Collects the commands from a run in which a single client holds the lock long enough to renew it.
    pub fn learn(history: &History) -> Watchdog {
        let (mut scripts, mut renewals, mut others) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for event in &history.events {
            let EventKind::Sent { phase, command, .. } = &event.kind else { continue };
            if *phase == Phase::Renew {
                scripts.extend(command.script_source().map(str::to_owned));
                renewals.insert(signature(command));
            } else {
                others.insert(signature(command));
            }
        }
        // In the history, key changes directly follow the command that made them, so look at adjacent events.
        let is_renewal_write = |pair: &[Event]| {
            matches!(pair[0].kind, EventKind::Executed { phase: Phase::Renew, .. })
                && matches!(pair[1].kind, EventKind::Key { record: Some(_), by: Some(_), .. })
        };
        let is_active = history.events.windows(2).any(is_renewal_write);
        Watchdog { scripts, signatures: &renewals - &others, is_active }
    }

    /// Returns the Lua scripts that a long-running application would have in the server's cache.
    pub fn scripts(&self) -> impl Iterator<Item = &str> {
        self.scripts.iter().map(String::as_str)
    }

    /// Returns whether only the watchdog is known to send such a command.
    pub fn recognizes(&self, command: &Command) -> bool {
        self.signatures.contains(&signature(command))
    }
}

/// Identifies a script by its digest, a function by its name, and any other command by the command name.
fn signature(command: &Command) -> String {
    let source_digest = || Some(script_digest(command.script_source()?.as_bytes()));
    let fcall_name = || if command.name() == "FCALL" { command.arg(1).map(str::to_ascii_lowercase) } else { None };
    command.script_digest().or_else(source_digest).or_else(fcall_name).unwrap_or_else(|| command.name())
}
