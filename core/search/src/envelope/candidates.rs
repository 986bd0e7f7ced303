//! Predicts where thresholds may lie, so that a sweep does not miss intervals narrower than its grid.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::Time;
use locklab_history::{ClientEvent, Event, EventKind, GrantEvent, LockEvent};
use locklab_simulator::{FaultDurations, Model, Plan, Recorder, World};

/// The number of steps of the fault-free run that are inspected.
const MAX_STEPS: u64 = 2_000;

/// Larger sets of gaps are subsampled evenly.
const MAX_GAPS: usize = 24;

/// Returns likely thresholds in microseconds, in increasing order.
///
/// These are the TTL, retry interval and timeout of each client, and the gaps between key events of the fault-free run.
/// Each gap is also shifted by the fixed fault `durations`.
pub fn candidate_thresholds(plan: &Plan, durations: FaultDurations) -> Vec<u64> {
    let key_times: Vec<Time> = key_times(plan).into_iter().collect();
    let mut candidates = BTreeSet::new();
    for params in &plan.params {
        candidates.extend([params.ttl.0, params.ttl.0 * 2, params.retry.0]);
        candidates.extend(params.timeout.map(|timeout| timeout.0));
    }
    let mut gaps = BTreeSet::new();
    for (index, later) in key_times.iter().enumerate() {
        gaps.extend(key_times[..index].iter().map(|earlier| later.since(*earlier).0));
    }
    let fixed: Vec<u64> = durations.iter().map(|(_, duration)| duration.0).collect();
    candidates.extend(subsample(gaps).into_iter().flat_map(|gap| {
        let shifted = fixed.iter().flat_map(move |fixed| [gap.saturating_add(*fixed), gap.abs_diff(*fixed)]);
        std::iter::once(gap).chain(shifted)
    }));
    candidates.remove(&0);
    candidates.into_iter().collect()
}

/// Returns the times of client starts and steps, critical section boundaries, resource accesses, grants and expiries.
fn key_times(plan: &Plan) -> BTreeSet<Time> {
    let plan = Arc::new(Plan { faults: Vec::new(), ..plan.clone() });
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan.clone()), Recorder::default(), Choices::defaults());
    // These are only hints. The searches report a command that is not modelled.
    let _ = world.run_to_end(MAX_STEPS);
    let mut key_times: BTreeSet<Time> = plan.clients.iter().map(|client| client.starts).collect();
    for Event { at, kind } in world.into_sink().events {
        match kind {
            EventKind::Grant { event: GrantEvent::Granted { expires_at, .. }, .. } => {
                key_times.insert(at);
                key_times.extend(expires_at);
            }
            EventKind::Grant { .. } | EventKind::Effect(_) => {
                key_times.insert(at);
            }
            EventKind::Client {
                event: ClientEvent::Lock { event: LockEvent::Acquired { valid_for, .. }, .. }, ..
            } => {
                key_times.extend(valid_for.map(|validity| at + validity));
            }
            EventKind::Client {
                event: ClientEvent::Entered { .. } | ClientEvent::Left { .. } | ClientEvent::Step { .. },
                ..
            } => {
                key_times.insert(at);
            }
            _ => {}
        }
    }
    key_times
}

fn subsample(values: BTreeSet<u64>) -> Vec<u64> {
    let stride = values.len().div_ceil(MAX_GAPS).max(1);
    values.into_iter().step_by(stride).collect()
}
