//! An adapter's lease renewal commands.
//!
//! They are learned in a separate run. The warm-up, one acquire and release before each run, ends before any renewal.

use std::collections::BTreeSet;

use locklab_core::history::{EventKind, History, Phase};
use locklab_core::wire::{Command, script_digest};

/// The commands and Lua scripts that an adapter sent between its acquire and its release.
#[derive(Clone, Debug, Default)]
pub struct Watchdog {
    scripts: BTreeSet<String>,
    /// The [`signature`] of each of these commands that neither the acquire nor the release also sent.
    signatures: BTreeSet<String>,
}

impl Watchdog {
    /// Collects the commands from a run in which a single client holds the lock long enough to renew it.
    pub fn learn(history: &History) -> Watchdog {
        let (mut scripts, mut renewals, mut others) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for event in &history.events {
            let EventKind::Sent { phase, command, .. } = &event.kind else { continue };
            if *phase == Phase::Renew {
                scripts.extend(script(command).map(str::to_owned));
                renewals.insert(signature(command));
            } else {
                others.insert(signature(command));
            }
        }
        Watchdog { scripts, signatures: &renewals - &others }
    }

    /// Returns the Lua scripts that a long-running application would have in the server's cache.
    pub fn scripts(&self) -> impl Iterator<Item = &str> {
        self.scripts.iter().map(String::as_str)
    }

    /// Returns whether only the watchdog is known to send such a command.
    pub fn sends(&self, command: &Command) -> bool {
        self.signatures.contains(&signature(command))
    }
}

fn script(command: &Command) -> Option<&str> {
    match command.name().as_str() {
        "EVAL" => command.arg(1),
        "SCRIPT" if command.arg(1)?.eq_ignore_ascii_case("LOAD") => command.arg(2),
        _ => None,
    }
}

/// Identifies a script by its digest, a function by its name, and any other command by the command name.
fn signature(command: &Command) -> String {
    match (command.name().as_str(), command.arg(1)) {
        ("EVALSHA" | "FCALL", Some(target)) => target.to_ascii_lowercase(),
        (name, _) => script(command).map_or_else(|| name.to_owned(), |source| script_digest(source.as_bytes())),
    }
}
