//! The commands whose replies a later command can depend on.

use locklab_history::{Lease, NEVER, ServiceKind};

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

/// Returns the position from which events can bear on `lease`: the start of the attempt that got it or, where earlier
/// attempts leave votes or a session behind, of the whole acquire.
pub fn requested_at(trace: &Trace, lease: &Lease) -> usize {
    match trace.creator(lease) {
        Some(creator) if trace.header.service() == ServiceKind::Redis && !trace.header.uses_quorum() => {
            attempt(trace, creator).last().unwrap_or(&creator).sent
        }
        creator => {
            let sent = creator.map_or(lease.start, |creator| creator.sent);
            trace.operation_at(lease.holder, sent).map_or(0, |acquire| acquire.start)
        }
    }
}
