//! An effect that was applied twice because a queue gave its operation to a second worker.

use locklab_checker::{Report, effect_name};
use locklab_history::ClientEvent;
use locklab_i18n::tr;

use crate::finding::{TracedCause, join};
use crate::trace::{Request, Trace};
use crate::{CauseKind, data_advice};

/// Explains two accepted requests for one effect, if they come from two deliveries of one message.
pub fn explain<'a>(trace: &Trace<'a>, report: &Report, first: Request, second: Request) -> Option<TracedCause<'a>> {
    // Standbys are used in the order of their ids.
    let earlier = first.effect.client.min(second.effect.client);
    let later = first.effect.client.max(second.effect.client);
    if trace.header.standby_for(later)? != trace.header.first_worker(earlier) {
        return None;
    }
    let (delivered, _) = trace
        .client_events(later, 0..second.position)
        .find(|(_, event)| matches!(event, ClientEvent::Started { .. }))?;
    let reason = tr!(
        "{earlier} had not reported its operation as finished when the visibility timeout ended at {at}, so the queue \
         gave it to {later}",
        earlier = trace.name(earlier),
        later = trace.name(later),
        at = trace.time(delivered)
    );
    let claim = tr!(
        "{reason}. Nothing recognized the repeat, so {effect} took effect at {first} and again at {second}.",
        reason,
        effect = effect_name(trace.header, second.effect.id?),
        first = trace.time(first.position),
        second = trace.time(second.position)
    );
    let caveat = tr!("A lock only makes the deliveries take turns, and a longer timeout only makes this rarer.");
    Some(
        CauseKind::RepeatedRequest
            .at(second.position, claim)
            .with_fix(join(&data_advice::deduplication(report), &caveat)),
    )
}
