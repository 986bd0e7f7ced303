//! A request that a slow store or third party carried out after its client had stopped waiting.

use locklab_history::ActiveFault;
use locklab_i18n::tr;

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Request, Trace};
use crate::{CauseKind, names};

/// Explains a request that was `executed` after its critical section, if its receiver was slow.
pub fn explain<'a>(trace: &Trace<'a>, request: Request, executed: usize) -> Option<TracedCause<'a>> {
    let receiver = request.effect.access.dependency();
    if !trace.was_ever(trace.sent(request)?..executed, |faults| faults.contains(ActiveFault::Slow(receiver))) {
        return None;
    }
    let claim = Statement::new(
        tr!(
            "{name} had already left the critical section when {receiver}, which was slow, carried out its request at {at}.",
            name = trace.name(request.effect.client),
            receiver = names::machine(trace.header, receiver),
            at = trace.time(executed)
        ),
        tr!(
            "{name} had already given up the lock when {receiver}, which was slow, carried out its request.",
            name = trace.name(request.effect.client),
            receiver = names::machine(trace.header, receiver)
        ),
    );
    Some(CauseKind::Delay.at(request.position, claim))
}
