//! Descriptions of guards, the checks that a resource makes on each write. The long texts are in the folder `content`.

use locklab_history::{ClientStep, Guard};
use locklab_i18n::{Message, Text, msg};
use locklab_scenario::Scenario;

/// The documentation of a guard, or of a client step or setting that affects the safety of the data.
pub struct GuardInfo {
    /// The canonical name.
    pub name: &'static str,
    /// Other names that `locklab explain` accepts. Scenarios accept only the canonical one.
    pub aliases: &'static [&'static str],
    /// Returns whether a scenario uses it.
    pub is_used_by: fn(&Scenario) -> bool,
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
pub const ALL: [GuardInfo; 9] = [
    GuardInfo {
        name: "version",
        aliases: &["optimistic", "version-column", "optimistic-lock"],
        is_used_by: |scenario| has_guard(scenario, Guard::Version),
        summary: msg!("Optimistic locking: a write succeeds only if the version has not changed since the read."),
        explanation: explanation!("version"),
    },
    GuardInfo {
        name: "timestamp",
        aliases: &["if-unmodified-since", "updated-at"],
        is_used_by: |scenario| has_guard(scenario, Guard::Timestamp),
        summary: msg!(
            "Uses the modification time as a version, which misses conflicts within one tick or under clock skew."
        ),
        explanation: explanation!("timestamp"),
    },
    GuardInfo {
        name: "unique-key",
        aliases: &["unique-index"],
        is_used_by: |scenario| has_guard(scenario, Guard::UniqueKey),
        summary: msg!("Stores a unique key with each operation, and rejects a second write with that key."),
        explanation: explanation!("unique-key"),
    },
    GuardInfo {
        name: "state-machine",
        aliases: &["status-check"],
        is_used_by: |scenario| has_guard(scenario, Guard::StateMachine),
        summary: msg!("Allows only valid state transitions, so that an order cannot be paid twice, for example."),
        explanation: explanation!("state-machine"),
    },
    GuardInfo {
        name: "fencing",
        aliases: &["fencing-token", "fencing-guard"],
        is_used_by: |scenario| has_guard(scenario, Guard::Fencing),
        summary: msg!("Stores the highest fencing token seen and rejects requests with a lower one."),
        explanation: explanation!("fencing-token"),
    },
    GuardInfo {
        name: "atomic",
        aliases: &["conditional-update", "conditional-write", "script"],
        is_used_by: |scenario| has_step(scenario, |step| matches!(step, ClientStep::Atomic { .. })),
        summary: msg!(
            "A client step that needs no guard: it checks and updates the data in one conditional UPDATE or script."
        ),
        explanation: explanation!("atomic"),
    },
    GuardInfo {
        name: "call",
        aliases: &["third-party"],
        is_used_by: |scenario| has_step(scenario, |step| step == ClientStep::Call),
        summary: msg!(
            "A client step that calls an external service, which accepts stale calls, and duplicates without an idempotency key."
        ),
        explanation: explanation!("call"),
    },
    GuardInfo {
        name: "idempotency-key",
        aliases: &["idempotency", "deduplication"],
        is_used_by: |scenario| {
            scenario.third_party.idempotency_key || scenario.resources.iter().any(|resource| resource.idempotency_key)
        },
        summary: msg!("A setting that works beside a guard: a repeated write or call changes nothing and succeeds."),
        explanation: explanation!("idempotency-key"),
    },
    GuardInfo {
        name: "transaction",
        aliases: &["begin", "commit"],
        is_used_by: |scenario| has_step(scenario, |step| step == ClientStep::Begin),
        summary: msg!(
            "The client steps `begin` and `commit`: the updates between them take effect together or not at all."
        ),
        explanation: explanation!("transaction"),
    },
];

/// Looks up a guard or step by name or alias.
pub fn guard(name: &str) -> Option<&'static GuardInfo> {
    ALL.iter().find(|guard| guard.name == name || guard.aliases.contains(&name))
}

fn has_guard(scenario: &Scenario, guard: Guard) -> bool {
    scenario.resources.iter().any(|resource| resource.guard == Some(guard))
}

fn has_step(scenario: &Scenario, is_wanted: fn(ClientStep) -> bool) -> bool {
    scenario.clients.iter().flat_map(|client| &client.steps).copied().any(is_wanted)
}
