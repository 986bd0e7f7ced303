//! The commands whose replies a later command can depend on.

use locklab_history::NEVER;

use crate::trace::{Call, Trace};

/// Returns the answered commands that the same attempt sent before `call`, latest first.
///
/// An attempt reaches back to the start of its operation, or to a command that the client has since repeated. On a
/// quorum, it includes only the commands to the same node.
pub fn attempt<'a>(trace: &Trace<'a>, call: Call<'a>) -> Vec<Call<'a>> {
    let start = trace.operation_at(call.client, call.sent).map_or(0, |operation| operation.start);
    let mut attempt: Vec<Call> = Vec::new();
    for earlier in trace.calls(call.client, call.phase, start..call.sent).rev() {
        if earlier.received == NEVER || (earlier.node != call.node && trace.header.uses_quorum()) {
            continue;
        }
        if attempt.iter().chain([&call]).any(|later| later.is_repeat_of(&earlier)) {
            break;
        }
        attempt.push(earlier);
    }
    attempt
}
