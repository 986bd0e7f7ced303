//! Builds the plan for a run of the user's program, and rejects what the adapter protocol cannot express.

use locklab_core::history::{ClientStep, Machine};
use locklab_core::i18n::Text;
use locklab_core::lock_review::OptionalCalls;
use locklab_core::locks::LockSpec;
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

/// Builds the plan in which a program replaces the scenario's lock. `calibration` is what earlier runs have shown about
/// that program, such as whether it issues fencing tokens.
pub fn plan(scenario: &Scenario, calibration: &Calibration) -> Result<Plan, LiveError> {
    let lock = LockSpec::program(node_count(scenario), calibration.issues_fencing_tokens);
    let mut plan = Plan::new(scenario, &lock)?;
    if let Some(feature) = unsupported_feature(scenario, &plan, calibration.calls) {
        return Err(LiveError::not_applicable(tr!("a run of real code does not support {feature}", feature)));
    }
    calibration.apply(&mut plan);
    plan.time_limit = plan.time_limit.or_else(|| Some(default_time_limit(&plan)));
    Ok(plan)
}

/// Names the first feature of the scenario that an adapter with the optional `calls` cannot run.
fn unsupported_feature(scenario: &Scenario, plan: &Plan, calls: OptionalCalls) -> Option<Text> {
    let steps = || scenario.clients.iter().flat_map(|client| &client.steps);
    let has_unsupported_option = |step: &ClientStep| match *step {
        // Only a plain `lock` step is supported: on the first lock, and without `ttl=` or `cancel=`.
        ClientStep::Lock { .. } => *step != ClientStep::lock(0),
        // The protocol cannot interrupt a call. A zero `cancel=` is supported, because the release is then never sent.
        ClientStep::Unlock { cancel, .. } => cancel.is_some_and(|after| after > Span::ZERO),
        _ => false,
    };
    let undeclared = |call: &str| tr!("this scenario unless the adapter declares \"{call}\"", call);
    let affects_client_timers = |kind: &FaultKind| match kind {
        FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => {
            matches!(machine, Machine::Client(_))
        }
        FaultKind::StarveRenewal { .. } => true,
        _ => false,
    };
    let disturbs_client_timers = plan.faults.iter().any(|fault| affects_client_timers(&fault.kind))
        || plan.clients.iter().any(|client| client.clock.drift_ppm() != 0);
    let lock_count = plan.params.len();
    let features = [
        (scenario.clients.iter().any(|client| client.has_visibility_timeout()), Text::same("`visibility_timeout`")),
        (lock_count > 1, tr!("several locks")),
        (plan.has_threads() && !calls.threads, undeclared("threads")),
        (steps().any(|step| matches!(step, ClientStep::Extend { .. })) && !calls.extend, undeclared("extend")),
        (scenario.clients.iter().any(|client| is_nested(&client.steps)) && !calls.reenter, undeclared("reenter")),
        (plan.data.is_colocated(), tr!("a resource on the lock's server")),
        (steps().any(has_unsupported_option), tr!("`cancel=`, or `ttl=` in a `lock` step")),
        (disturbs_client_timers, tr!("faults in a client's timers or clock, other than a fixed offset")),
    ];
    features.into_iter().find_map(|(is_used, feature)| is_used.then_some(feature))
}

/// Returns whether a client locks again before it has unlocked.
fn is_nested(steps: &[ClientStep]) -> bool {
    let calls = steps.iter().filter(|step| step.is_lock_or_unlock());
    calls.clone().zip(calls.skip(1)).any(|pair| matches!(pair, (ClientStep::Lock { .. }, ClientStep::Lock { .. })))
}

/// Returns a time by which all clients could have worked one after another, all faults have ended and
/// [`simulator::idle_limit`] has passed. A program can wait forever, and only this limit ends such a run.
fn default_time_limit(plan: &Plan) -> Time {
    let work_micros = |step: &ClientStep| step.duration().micros();
    // A client performs its steps `runs` times. One round lasts as long as its work, but at least the interval `every`.
    let client_micros = plan.clients.iter().map(|client| {
        let round = client.worker.steps.iter().map(work_micros).sum::<u64>().max(client.worker.every.micros());
        // A redelivery repeats the round after its delay.
        let all_deliveries = client.worker.redelivery.map_or(round, |redelivery| {
            round.saturating_add(redelivery.after.micros()).saturating_mul(redelivery.deliveries.into())
        });
        all_deliveries.saturating_mul(client.worker.runs.into())
    });
    // A fault starts `delay` after the event that triggers it, and then lasts for its duration, if it has one.
    let fault_micros =
        plan.faults.iter().map(|fault| fault.at.delay.micros() + fault.kind.duration().map_or(0, Span::micros));
    let total = Span(client_micros.chain(fault_micros).fold(0, u64::saturating_add));
    let last_start = plan.clients.iter().map(|client| client.starts).max().unwrap_or(Time::START);
    last_start + total + simulator::idle_limit(plan.header.liveness_timeout)
}
