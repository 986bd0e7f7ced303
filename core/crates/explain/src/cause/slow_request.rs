//! A request that a slow store or third party carried out after its client had stopped waiting.

use locklab_history::time::Span;
use locklab_history::{ActiveFault, ClientEvent};
use locklab_i18n::tr;

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Request, Trace};
use crate::{CauseKind, names};

/// Explains a request that was `executed` after its critical section, if its receiver was slow.
pub fn explain<'a>(trace: &Trace<'a>, request: Request, executed: usize) -> Option<TracedCause<'a>> {
    let receiver = request.effect.access.dependency();
    let sent = trace.sent(request)?;
    let mut earlier = trace.client_events(request.effect.client, 0..sent).rev();
    let step = earlier.find_map(|(_, event)| if let ClientEvent::Step { step } = event { Some(step) } else { None });
    let takes_time = step.is_some_and(|step| step.is_call() && step.duration() > Span::ZERO);
    if !takes_time && !trace.was_ever(sent..executed, |faults| faults.contains(ActiveFault::Slow(receiver))) {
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
