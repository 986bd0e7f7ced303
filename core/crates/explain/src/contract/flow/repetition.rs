//! Commands that took effect twice, because they were resent or duplicated.

use std::ops::Range;

use locklab_history::Phase;
use locklab_i18n::tr;

use crate::finding::{TracedCause, join};
use crate::names;
use crate::trace::{Call, Trace};

/// How many of a client's writes are searched for a repetition.
const MAX_SEARCHED: usize = 256;

/// Adds to `finding` that a command of its client took effect twice within `range`, if one did.
pub fn with_repetition<'a>(trace: &Trace<'a>, finding: TracedCause<'a>, range: Range<usize>) -> TracedCause<'a> {
    let calls = trace.calls.iter().filter(|call| Some(call.client) == finding.client && range.contains(&call.executed));
    let writes: Vec<Call> =
        calls.filter(|call| call.wrote && call.phase != Phase::Renew).take(MAX_SEARCHED).copied().collect();
    let Some(&[first, second]) = writes.windows(2).find(|pair| is_duplicate(trace, &pair[0], &pair[1])) else {
        return finding;
    };
    let operation = names::phase(first.phase);
    let name = trace.name(first.client);
    let repeat =
        tr!("{name}'s {operation} reached the server more than once, and was applied each time.", name, operation);
    let fix = tr!("Make the command idempotent, for example with a request id, or do not send it again.");
    // The repeat is the cause, and what the finding says is its effect.
    let claim = finding.claim.reworded(join(&finding.claim.exact, &repeat), repeat);
    let detail = Some(finding.claim.clone());
    TracedCause { claim, detail, ..finding }.citing([first, second]).with_fix(fix)
}

/// Returns whether one operation sent the same command to the same node in both calls.
fn is_duplicate(trace: &Trace, first: &Call, second: &Call) -> bool {
    first.node == second.node
        && first.command == second.command
        && operation_start(trace, first) == operation_start(trace, second)
}

fn operation_start(trace: &Trace, call: &Call) -> Option<usize> {
    trace.operation_at(call.client, call.sent).map(|operation| operation.start)
}
