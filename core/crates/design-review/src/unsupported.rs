//! The forms of a scenario for which a review has no rivals or edits yet. It would pass them untested, so it refuses.

use locklab_history::{ClientStep, ResourceKind};
use locklab_scenario::{ClientSettings, ResourceSettings, Scenario};

/// Returns the first form in a scenario that a review refuses, as a file has it.
pub fn unsupported_form(scenario: &Scenario) -> Option<&'static str> {
    scenario.resources.iter().find_map(in_resource).or_else(|| scenario.clients.iter().find_map(in_client))
}

fn in_resource(resource: &ResourceSettings) -> Option<&'static str> {
    match resource.kind {
        ResourceKind::Register | ResourceKind::Stock => None,
        ResourceKind::Ledger => resource.bound_value().map(|_| "minimum"),
        ResourceKind::Job => resource.catches_up.then_some("skipped_run"),
        ResourceKind::Work => Some("kind = \"work\""),
        ResourceKind::Rows => Some("kind = \"rows\""),
        ResourceKind::Cache => Some("kind = \"cache\""),
        ResourceKind::Status => Some("kind = \"status\""),
    }
}

fn in_client(client: &ClientSettings) -> Option<&'static str> {
    if client.has_visibility_timeout() {
        return Some("visibility_timeout");
    }
    if client.operation.is_some() {
        return Some("operation");
    }
    client.steps.iter().find_map(|step| match step {
        ClientStep::Claim { .. } => Some("claim"),
        ClientStep::Atomic { is_checked: false, .. } => Some("unchecked"),
        _ => step.options().stores_call_result.then_some("call-result"),
    })
}
