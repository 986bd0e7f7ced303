//! The causal chain between the breaches of one run. A breach that another one led to is not a mistake of its own.

use locklab_history::Phase;

use super::rule::Rule;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::Trace;

/// Returns whether `effect` depends on something that `cause` had already broken.
pub fn follows_from(trace: &Trace, effect: &TracedCause, cause: &TracedCause) -> bool {
    // Classes are ordered most severe first. A mistake never hides a more severe one.
    if cause.is_negligible || effect.class < cause.class {
        return false;
    }
    let is_earlier = cause.event <= effect.event;
    match effect.rule {
        // The owner: once an acquire has written its token into another's lease, no check can tell them apart.
        Some(Rule::OwnerOnly) if is_earlier && has_replaced_owner(trace, effect, cause) => true,
        _ if cause.kind == effect.kind => false,
        // Control flow: an acquire that takes itself for the holder sends the commands of one.
        Some(Rule::OwnerOnly) => {
            cause.rule == Some(Rule::SuccessNeedsLease) && is_in_same_operation(trace, effect, cause)
        }
        // The server's data: what an operation has left behind is in the way of later attempts.
        Some(Rule::PromptAcquire) => {
            let was_refused = effect.kind == CauseKind::Stalled;
            was_refused
                && cause.rule == Some(Rule::NoLeftovers)
                && (is_earlier || is_in_same_operation(trace, effect, cause))
        }
        _ => false,
    }
}

fn is_in_same_operation(trace: &Trace, effect: &TracedCause, cause: &TracedCause) -> bool {
    let operation = cause.client.and_then(|client| trace.operation_at(client, cause.event));
    operation.is_some_and(|operation| effect.is_during(operation))
}

/// Returns whether `cause` is an acquire that changed the value of the lease which its client then met in `effect`.
fn has_replaced_owner(trace: &Trace, effect: &TracedCause, cause: &TracedCause) -> bool {
    let is_same_lease = effect.lease.is_some() && effect.lease == cause.lease && effect.client == cause.client;
    let is_after_acquire = cause.operation == Phase::Acquire && effect.operation != Phase::Acquire;
    is_same_lease
        && is_after_acquire
        && cause.rule == Some(Rule::OwnerOnly)
        && trace.origin(cause.event).is_some_and(|call| trace.has_changed_value(call))
}
