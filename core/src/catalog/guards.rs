//! Descriptions of guards, the checks that a resource makes on each write. The long texts are in the folder `content`.

use locklab_history::Guard;
use locklab_i18n::{Message, Text, msg};

/// The documentation of a guard, or of a client step that accesses the resource without one.
pub struct GuardInfo {
    /// The canonical name.
    pub name: &'static str,
    /// Other names that `locklab explain` accepts. Scenarios accept only the canonical one.
    pub aliases: &'static [&'static str],
    /// The guard, or `None` for a client step.
    pub guard: Option<Guard>,
    summary: Message,
    explanation: [&'static str; 2],
}

impl GuardInfo {
    /// Returns a one-sentence description.
    pub fn summary(&self) -> Text {
        self.summary.into()
    }

    /// Returns the steps and limitations as Markdown.
    pub fn explanation(&self) -> Text {
        self.explanation.into()
    }
}

macro_rules! explanation {
    ($name:literal) => {
        [include_str!(concat!("content/", $name, ".en.md")), include_str!(concat!("content/", $name, ".zh.md"))]
    };
}

/// All documented guards and steps.
pub const ALL: [GuardInfo; 7] = [
    GuardInfo {
        name: "version",
        aliases: &["optimistic", "version-column", "optimistic-lock"],
        guard: Some(Guard::Version),
        summary: msg!("Optimistic locking: a write succeeds only if the version has not changed since the read."),
        explanation: explanation!("version"),
    },
    GuardInfo {
        name: "timestamp",
        aliases: &["if-unmodified-since", "updated-at"],
        guard: Some(Guard::Timestamp),
        summary: msg!(
            "Uses the modification time as a version, which misses conflicts within one tick or under clock skew."
        ),
        explanation: explanation!("timestamp"),
    },
    GuardInfo {
        name: "unique-key",
        aliases: &["idempotency-key", "unique-index"],
        guard: Some(Guard::UniqueKey),
        summary: msg!("Stores a unique key with each operation, so that repeating the operation has no effect."),
        explanation: explanation!("unique-key"),
    },
    GuardInfo {
        name: "state-machine",
        aliases: &["status-check"],
        guard: Some(Guard::StateMachine),
        summary: msg!("Allows only valid state transitions, so that an order cannot be paid twice, for example."),
        explanation: explanation!("state-machine"),
    },
    GuardInfo {
        name: "fencing",
        aliases: &["fencing-token", "fencing-guard"],
        guard: Some(Guard::Fencing),
        summary: msg!("Stores the highest fencing token seen and rejects requests with a lower one."),
        explanation: explanation!("fencing-token"),
    },
    GuardInfo {
        name: "atomic",
        aliases: &["conditional-update", "conditional-write", "script"],
        guard: None,
        summary: msg!(
            "A client step that needs no guard: it checks and updates the data in one conditional UPDATE or script."
        ),
        explanation: explanation!("atomic"),
    },
    GuardInfo {
        name: "call",
        aliases: &["third-party"],
        guard: None,
        summary: msg!(
            "A client step that has no guard: it calls an external service, which cannot reject stale or duplicate requests."
        ),
        explanation: explanation!("call"),
    },
];

/// Looks up a guard or step by name or alias.
pub fn guard(name: &str) -> Option<&'static GuardInfo> {
    ALL.iter().find(|guard| guard.name == name || guard.aliases.contains(&name))
}
