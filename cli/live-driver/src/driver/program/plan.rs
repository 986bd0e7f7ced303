//! Builds the plan for a run of the user's program, and rejects what the adapter protocol cannot express.

use locklab_core::history::{ClientStep, Machine};
use locklab_core::i18n::Text;
use locklab_core::locks::LockSpec;
use locklab_core::review::OptionalCalls;
use locklab_core::scenario::{FaultKind, Scenario, Topology};
use locklab_core::simulator::{self, Plan};
use locklab_core::time::{Span, Time};
use locklab_core::tr;

use super::calibration::Calibration;
use crate::error::LiveError;

/// Returns the number of independent nodes that a program locks on.
pub fn node_count(scenario: &Scenario) -> u8 {
    match scenario.servers.topology {
        Some(Topology::Independent { nodes }) => nodes,
        _ => 1,
    }
}

/// Builds the plan in which a program replaces the scenario's lock.
pub fn plan(scenario: &Scenario, calibration: &Calibration) -> Result<Plan, LiveError> {
    let lock = LockSpec::program(node_count(scenario), calibration.issues_fencing_tokens);
    let mut plan = Plan::new(scenario, &lock)?;
    if let Some(feature) = unsupported(scenario, &plan, calibration.calls) {
        return Err(LiveError::not_applicable(tr!("a run of real code does not support {feature}", feature)));
    }
    calibration.apply(&mut plan);
    plan.time_limit = plan.time_limit.or_else(|| Some(time_limit(&plan)));
    Ok(plan)
}

/// Names the first feature of the scenario that an adapter with the optional `calls` cannot run.
fn unsupported(scenario: &Scenario, plan: &Plan, calls: OptionalCalls) -> Option<Text> {
    let steps = || scenario.clients.iter().flat_map(|client| &client.steps);
    let is_unsupported_call = |step: &ClientStep| match *step {
        ClientStep::Lock { .. } => *step != ClientStep::lock(0),
        // A release that is cancelled at once is never sent.
        _ => step.cancel().is_some_and(|after| after > Span::ZERO),
    };
    let undeclared = |call: &str| tr!("this scenario unless the adapter declares \"{call}\"", call);
    let affects_client_timers = |kind: &FaultKind| match kind {
        FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => {
            matches!(machine, Machine::Client(_))
        }
        other => matches!(other, FaultKind::StarveRenewal { .. }),
    };
    let features = [
        // `params` has one entry per lock.
        (plan.params.len() > 1, tr!("several locks")),
        (plan.has_threads() && !calls.threads, undeclared("threads")),
        (steps().any(|step| matches!(step, ClientStep::Extend { .. })) && !calls.extend, undeclared("extend")),
        (scenario.clients.iter().any(|client| is_nested(&client.steps)) && !calls.reenter, undeclared("reenter")),
        (plan.resource_observer.is_some(), tr!("a resource on the lock's server")),
        (steps().any(is_unsupported_call), tr!("`cancel=`, or `ttl=` in a `lock` step")),
        (
            plan.faults.iter().any(|fault| affects_client_timers(&fault.kind))
                || plan.clients.iter().any(|client| client.clock.drift_ppm() != 0),
            tr!("faults in a client's timers or clock, other than a fixed offset"),
        ),
    ];
    features.into_iter().find_map(|(is_used, feature)| is_used.then_some(feature))
}

/// Returns whether a client locks again before it has unlocked.
fn is_nested(steps: &[ClientStep]) -> bool {
    let calls = steps.iter().filter(|step| matches!(step, ClientStep::Lock { .. } | ClientStep::Unlock { .. }));
    calls.clone().zip(calls.skip(1)).any(|pair| matches!(pair, (ClientStep::Lock { .. }, ClientStep::Lock { .. })))
}

/// Returns a time by which all clients could have worked one after another, all faults have ended and
/// [`simulator::idle_limit`] has passed. A program can wait forever, and only this limit ends such a run.
fn time_limit(plan: &Plan) -> Time {
    let work = plan.clients.iter().map(|client| {
        let steps = client.worker.steps.iter().map(|step| if let ClientStep::Work(span) = step { span.0 } else { 0 });
        steps.sum::<u64>().max(client.worker.every.0).saturating_mul(client.worker.runs.into())
    });
    let faults = plan.faults.iter().map(|fault| fault.at.delay.0 + fault.kind.duration().map_or(0, Span::micros));
    let last_start = plan.clients.iter().map(|client| client.starts).max().unwrap_or(Time::START);
    last_start
        + Span(work.chain(faults).fold(0, u64::saturating_add))
        + simulator::idle_limit(plan.header.liveness_timeout)
}
