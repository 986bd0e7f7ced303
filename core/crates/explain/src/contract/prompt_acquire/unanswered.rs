//! An acquire that hangs because a request or its reply was lost.

use locklab_history::{NEVER, Phase};
use locklab_i18n::tr;

use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::{Call, LockOperation, Trace};

/// Finds that a client of one server waited for more than a TTL for a message that was lost.
pub fn check<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    if trace.header.uses_quorum() {
        return None;
    }
    let mut calls = trace.calls_of(acquire.client, acquire.start..acquire.end).peekable();
    let has_sent_command = calls.peek().is_some();
    let call = if has_sent_command {
        calls.find(|call| hangs_on(trace, acquire, call)).filter(|call| call.phase != Phase::Renew)
    } else {
        // On a shared connection, the acquire's commands are stuck behind the unanswered one.
        let previous = trace.calls_of(acquire.client, 0..acquire.start).next_back();
        previous.filter(|call| hangs_on(trace, acquire, call))
    };
    Some(no_timeout(trace, call?))
}

/// Returns whether the reply to `call` never came, although the server was not holding it back.
pub fn is_lost(trace: &Trace, call: &Call) -> bool {
    call.received == NEVER && !trace.is_blocked(call)
}

/// Describes the wait for the reply to `call`.
pub fn no_timeout<'a>(trace: &Trace<'a>, call: Call<'a>) -> TracedCause<'a> {
    let claim = tr!("{name} kept waiting for a reply that did not arrive.", name = trace.name(call.client));
    CauseKind::NoTimeout.at_call(call, claim)
}

/// Returns whether `call` was lost, and the running client waited for it for more than a TTL of `acquire`.
fn hangs_on(trace: &Trace, acquire: &LockOperation, call: &Call) -> bool {
    if !is_lost(trace, call) {
        return false;
    }
    // If nothing else can happen, the run ends early, and the client would have waited forever.
    let is_still_waiting = call.failed == NEVER && acquire.end == NEVER;
    if is_still_waiting && trace.has_ended_idle() && trace.ends_healthy(acquire.client) {
        return true;
    }
    let waiting = call.sent.max(acquire.start)..call.failed.min(acquire.end);
    trace.span(waiting.clone()) - trace.stopped_time(call.client, waiting) > trace.ttl()
}
