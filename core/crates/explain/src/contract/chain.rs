//! Decides whether one [breach](crate::contract) is only the consequence of another in the same run.

use locklab_history::Phase;

use super::rule::Rule;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::Trace;

/// Returns whether `effect` depends on something that `cause` had already broken.
pub fn follows_from(trace: &Trace, effect: &TracedCause, cause: &TracedCause) -> bool {
    // Classes sort from most to least severe. A breach never counts as the consequence of a less severe one.
    if cause.is_negligible || effect.class < cause.class {
        return false;
    }
    let is_earlier = cause.event <= effect.event;
    match effect.rule {
        // Once an acquire has written its token into another client's lease, no owner check can tell the two apart.
        Some(Rule::OwnerOnly) if is_earlier && has_replaced_owner(trace, effect, cause) => true,
        // Otherwise, a second breach of the same kind is the same mistake again, and not a consequence.
        _ if cause.kind == effect.kind => false,
        // An acquire that wrongly believes that it has won goes on to change the real holder's lease.
        Some(Rule::OwnerOnly) => {
            cause.rule == Some(Rule::SuccessNeedsLease) && is_in_same_operation(trace, effect, cause)
        }
        // What an operation has left on the server blocks later attempts to acquire.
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

/// Returns whether `cause` is an acquire that overwrote the value of another client's lease, and `effect` is a later
/// release or renewal of that lease by the same client.
fn has_replaced_owner(trace: &Trace, effect: &TracedCause, cause: &TracedCause) -> bool {
    let is_same_lease = effect.lease.is_some() && effect.lease == cause.lease && effect.client == cause.client;
    let is_after_acquire = cause.operation == Phase::Acquire && effect.operation != Phase::Acquire;
    is_same_lease
        && is_after_acquire
        && cause.rule == Some(Rule::OwnerOnly)
        && trace.call_behind(cause.event).is_some_and(|call| trace.has_changed_value(call))
}
