//! Renders advice as JSON. The format is described in `docs/compare.md`.

use locklab_core::compare::Mechanism;
use locklab_core::compare::advice::{Advice, Check, Evidence, Server, Situation};
use serde_json::{Value, json};

/// Returns the JSON document.
pub fn render(situation: &Situation, advice: &Advice) -> String {
    let servers: Vec<&str> = situation.servers.iter().copied().map(Server::name).collect();
    let document = json!({
        "format": 1,
        "situation": {
            "task": situation.task.name(),
            "stakes": situation.stakes.name(),
            "check": situation.check.name(),
            "work_micros": situation.work.map(|work| work.0),
            "servers": servers,
        },
        "choice": mechanism(&advice.choice),
        "needs_no_lock": advice.needs_no_lock(),
        "is_sufficient": advice.is_sufficient(),
        "alternatives": advice.alternatives.iter().map(mechanism).collect::<Vec<_>>(),
        "reasons": advice.reasons.iter().map(reason).collect::<Vec<_>>(),
        "rejected": advice.rejected.iter().map(reason).collect::<Vec<_>>(),
        "remaining_risks": advice.remaining_risks.iter().map(|reason| risk(reason, situation.check)).collect::<Vec<_>>(),
    });
    format!("{document:#}\n")
}

fn mechanism(mechanism: &Mechanism) -> Value {
    json!({ "mechanism": mechanism.name(), "title": mechanism.title() })
}

fn reason(reason: &Evidence) -> Value {
    json!({
        "mechanism": reason.cell.mechanism.name(),
        "against": reason.cell.failure_mode.name(),
        "answer": reason.result.verdict.name(),
        "runs": reason.result.runs,
        "broken": reason.result.broken,
        "unavailable": reason.result.unavailable,
        "overlapped": reason.result.overlapped,
        "passes": reason.passes(),
    })
}

fn risk(evidence: &Evidence, check: Check) -> Value {
    let mut value = reason(evidence);
    value["remedy"] = json!(evidence.remedy(check).message());
    value
}
