//! Warns a user who may have written `redeliver_after` for a queue's visibility timeout.

use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, FaultEvent, History};
use locklab_i18n::{Text, tr};
use locklab_simulator::Plan;

/// Returns the warning if a delivery took longer than its client's `redeliver_after`.
pub(super) fn warning(plan: &Plan, history: &History) -> Option<Text> {
    (0..).map(ClientId).zip(&plan.clients).find_map(|(id, client)| {
        let after = client.worker.redelivery_after_failure()?.after;
        let longest = longest_delivery(history, id);
        (longest > after).then(|| {
            tr!(
                "{name} spent {longest} on one delivery. If your queue delivers again after {after} even while the \
                 worker is running, replace `redeliver_after` with `visibility_timeout`.",
                name = client.worker.name,
                longest,
                after
            )
        })
    })
}

fn longest_delivery(history: &History, worker: ClientId) -> Span {
    let (mut started, mut longest) = (None, Span::ZERO);
    for event in &history.events {
        if let Some(started) = started {
            longest = longest.max(event.at.since(started));
        }
        match event.kind {
            EventKind::Client { client, event: ClientEvent::Started { .. } } if client == worker => {
                started = Some(event.at)
            }
            EventKind::Client { client, event: ClientEvent::Finished { .. } }
            | EventKind::Fault(FaultEvent::Crashed { client })
                if client == worker =>
            {
                started = None
            }
            _ => {}
        }
    }
    longest
}
