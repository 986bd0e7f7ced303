//! Moves what happened on remote servers to its true time.
//!
//! The world records an event of a server when the news of it arrives. Left there, a lease would seem to last half a
//! round trip longer than it did, and a holder that overran it could pass.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_core::history::{Access, CellId, Event, EventKind, FaultEvent, GrantEnd, GrantEvent, KeyChange};
use locklab_core::resource::ResourceStore;
use locklab_core::simulator::Plan;
use locklab_core::time::{Span, Time};

/// Dates each command by the server's clock, and moves all events of the servers `one_way` earlier. They keep their
/// order, and no command runs before it was sent.
///
/// `executions` has the server's time of each executed command, as read over the network, if that is known.
pub fn redate(events: &mut [Event], executions: &[Option<Time>], one_way: Span, plan: &Plan) {
    let (mut executions, mut sent) = (executions.iter().peekable(), BTreeMap::new());
    // The new time of the last event of a server, and the old time of the last command.
    let (mut latest, mut reported) = (Time::START, None);
    for event in events.iter_mut() {
        let true_time = |read: Option<Time>| (read.unwrap_or(event.at) - one_way).min(event.at);
        let time = match &event.kind {
            EventKind::Sent { client, request, .. } => {
                sent.insert((*client, *request), event.at);
                continue;
            }
            EventKind::Fault(FaultEvent::Operator { .. }) => true_time(executions.peek().and_then(|time| **time)),
            EventKind::Executed { client, request, .. } => {
                reported = Some(event.at);
                let sent = client.zip(*request).and_then(|request| sent.get(&request));
                true_time(executions.next().and_then(|time| *time)).max(sent.copied().unwrap_or_default())
            }
            EventKind::Key { change: KeyChange::Expired, .. }
            | EventKind::Grant { event: GrantEvent::Ended { reason: GrantEnd::Expired, .. }, .. } => true_time(None),
            kind if !is_change_on_server(kind, plan) => continue,
            _ if reported == Some(event.at) => latest,
            _ => true_time(None),
        };
        latest = latest.max(time);
        event.at = latest;
        if let Some(expiry) = expiry_in(&mut event.kind) {
            *expiry = *expiry - one_way;
        }
    }
    events.sort_by_key(|event| event.at);
}

/// Returns the expiry that an event states, unless that never comes.
pub fn expiry_in(kind: &mut EventKind) -> Option<&mut Time> {
    let expiry = match kind {
        EventKind::Grant {
            event: GrantEvent::Granted { expires_at, .. } | GrantEvent::ExpiryChanged { expires_at, .. },
            ..
        } => expires_at.as_mut(),
        EventKind::Key { record: Some(record), .. } => Arc::make_mut(record).expires_at.as_mut(),
        _ => None,
    };
    expiry.filter(|expiry| **expiry != Time::NEVER)
}

fn is_change_on_server(kind: &EventKind, plan: &Plan) -> bool {
    let is_in_redis = |cell: CellId| plan.data.cells[usize::from(cell.0)].store == ResourceStore::Redis;
    match kind {
        EventKind::Key { .. } | EventKind::Grant { .. } => true,
        EventKind::Effect(effect) => effect.access != Access::Call && is_in_redis(effect.cell),
        EventKind::Stored { cell, .. } => is_in_redis(*cell),
        _ => false,
    }
}
