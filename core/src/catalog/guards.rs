//! What protects the data. The guards describe themselves, and are the entries of `locklab list guards`.
//! Some steps and settings have a page too, whose long text is in the folder `content`.

use locklab_guards::Page;
use locklab_history::{ClientStep, Guard};
use locklab_i18n::{Message, Text, msg};
use locklab_scenario::Scenario;

/// The documentation of a guard, or of a client step or setting that affects the safety of the data.
pub struct GuardInfo {
    /// The canonical name.
    pub name: &'static str,
    /// Other names that `locklab explain` accepts. Scenarios accept only the canonical one.
    pub aliases: &'static [&'static str],
    subject: Subject,
    summary: Message,
    explanation: [&'static str; 2],
}

enum Subject {
    Guard(Guard),
    /// A step or a setting, with the test of whether a scenario has it.
    Other(fn(&Scenario) -> bool),
}

impl GuardInfo {
    fn of(guard: Guard) -> Option<GuardInfo> {
        let Page { aliases, summary, explanation } = guard.wording().page?;
        Some(GuardInfo { name: guard.name(), aliases, subject: Subject::Guard(guard), summary, explanation })
    }

    /// Returns whether a scenario uses it.
    pub fn is_used_by(&self, scenario: &Scenario) -> bool {
        match self.subject {
            Subject::Guard(guard) => scenario.resources.iter().any(|resource| resource.guard == Some(guard)),
            Subject::Other(is_used_by) => is_used_by(scenario),
        }
    }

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

/// The steps and settings that have a page. They are not values of `guard`.
pub const STEPS_AND_SETTINGS: [GuardInfo; 4] = [
    GuardInfo {
        name: "atomic",
        aliases: &["conditional-update", "conditional-write", "script"],
        subject: Subject::Other(|scenario| has_step(scenario, |step| matches!(step, ClientStep::Atomic { .. }))),
        summary: msg!(
            "A client step that needs no guard: it checks and updates the data in one conditional UPDATE or script."
        ),
        explanation: explanation!("atomic"),
    },
    GuardInfo {
        name: "call",
        aliases: &["third-party"],
        subject: Subject::Other(|scenario| has_step(scenario, |step| step.is_call())),
        summary: msg!(
            "A client step that calls an external service, which accepts stale calls, and duplicates without an idempotency key."
        ),
        explanation: explanation!("call"),
    },
    GuardInfo {
        name: "idempotency-key",
        aliases: &["idempotency", "deduplication"],
        subject: Subject::Other(|scenario| {
            scenario.third_party.idempotency_key || scenario.resources.iter().any(|resource| resource.idempotency_key)
        }),
        summary: msg!("A setting that works beside a guard: a repeated write or call changes nothing and succeeds."),
        explanation: explanation!("idempotency-key"),
    },
    GuardInfo {
        name: "transaction",
        aliases: &["begin", "commit"],
        subject: Subject::Other(|scenario| has_step(scenario, |step| step == ClientStep::Begin)),
        summary: msg!(
            "The client steps `begin` and `commit`: the updates between them take effect together or not at all."
        ),
        explanation: explanation!("transaction"),
    },
];

/// Iterates over the values of a resource's `guard` that check something.
pub fn all() -> impl Iterator<Item = GuardInfo> {
    Guard::ALL.into_iter().filter_map(GuardInfo::of)
}

/// Looks up a guard, step or setting by name or alias.
pub fn guard(name: &str) -> Option<GuardInfo> {
    all().chain(STEPS_AND_SETTINGS).find(|guard| guard.name == name || guard.aliases.contains(&name))
}

fn has_step(scenario: &Scenario, is_wanted: fn(ClientStep) -> bool) -> bool {
    scenario.clients.iter().flat_map(|client| &client.steps).copied().any(is_wanted)
}
