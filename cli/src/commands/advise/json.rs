//! Renders advice as JSON. The format is described in `docs/compare.md`.

use locklab_core::compare::Mechanism;
use locklab_core::compare::advice::{Advice, Check, Evidence, Server, Situation};
use serde_json::{Value, json};

use crate::output::data;

/// Returns the JSON document.
pub fn render(situation: &Situation, advice: &Advice) -> String {
    let servers: Vec<&str> = situation.servers.iter().copied().map(Server::name).collect();
    let risks: Vec<Value> = advice.remaining_risks.iter().map(|risk| risk_json(risk, situation.check)).collect();
    data::versioned_json(&json!({
        "situation": {
            "task": situation.task.name(),
            "impact": situation.impact.name(),
            "check": situation.check.name(),
            "work_micros": situation.timing.work().map(|work| work.0),
            "ttl_micros": situation.timing.ttl().0,
            "servers": servers,
        },
        "choice": mechanism_json(&advice.choice),
        "needs_no_lock": advice.needs_no_lock(),
        "is_sufficient": advice.is_sufficient(),
        "alternatives": advice.alternatives.iter().map(mechanism_json).collect::<Vec<_>>(),
        "reasons": advice.reasons.iter().map(evidence_json).collect::<Vec<_>>(),
        "rejected": advice.rejected.iter().map(evidence_json).collect::<Vec<_>>(),
        "remaining_risks": risks,
    }))
}

fn mechanism_json(mechanism: &Mechanism) -> Value {
    json!({ "mechanism": mechanism.name(), "title": mechanism.title() })
}

fn evidence_json(evidence: &Evidence) -> Value {
    json!({
        "mechanism": evidence.cell.mechanism.name(),
        "fault": evidence.cell.failure_mode.name(),
        "verdict": evidence.result.verdict.name(),
        "runs": evidence.result.runs,
        "corrupted": evidence.result.corrupted,
        "stuck": evidence.result.stuck,
        "unavailable": evidence.result.unavailable,
        "overlapped": evidence.result.overlapped,
        "passes": evidence.passes(),
    })
}

fn risk_json(evidence: &Evidence, check: Check) -> Value {
    let mut value = evidence_json(evidence);
    value["remedy"] = json!(evidence.remedy(check).message());
    value
}
