//! The commands whose replies a later command can depend on.

use locklab_history::{Lease, NEVER, ServiceKind};

use crate::trace::{Call, Trace};

/// Returns the answered commands that the same attempt sent before `call`, latest first.
///
/// The search goes back to the start of the operation, and stops early at a command that the client has since repeated,
/// because that belongs to the previous attempt. On a quorum, only the commands to the same node count.
pub fn preceding_calls<'a>(trace: &Trace<'a>, call: Call<'a>) -> Vec<Call<'a>> {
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

/// Returns the position at which the holder began to ask for `lease`.
///
/// On one Redis server, that is the start of the successful attempt. Elsewhere it is the start of the whole acquire,
/// because earlier attempts can leave keys on some nodes, or a session, behind.
pub fn requested_at(trace: &Trace, lease: &Lease) -> usize {
    match trace.creator(lease) {
        Some(creator) if trace.header.service() == ServiceKind::Redis && !trace.header.uses_quorum() => {
            preceding_calls(trace, creator).last().unwrap_or(&creator).sent
        }
        creator => {
            let sent = creator.map_or(lease.start, |creator| creator.sent);
            trace.operation_at(lease.holder, sent).map_or(0, |acquire| acquire.start)
        }
    }
}
