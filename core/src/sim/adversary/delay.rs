//! Late messages: an adversary holds one back, and lets it go when it likes, as long as it is no later than a fault says.
//!
//! What is held back stands in the queue for [`Time::NEVER`].

use std::sync::Arc;

use super::budget::FaultClass;
use super::durations::Window;
use super::{End, Open};
use crate::history::Trouble;
use crate::scenario::{FaultKind, Leg, Topology};
use crate::sim::Parts;
use crate::sim::sink::Sink;
use crate::sim::state::{ForClient, Pending};
use crate::sim::world::World;
use crate::time::{Span, Time};
use crate::wire::{ClientId, RequestId};

/// A request that is held back, or the reply to it.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim) struct Late {
    pub client: ClientId,
    pub request: RequestId,
}

impl<P: Parts, S: Sink> World<P, S> {
    /// When a message arrives that comes `by` later than `usual`: an adversary without fixed lengths leaves that open. `there`: on the way to the server.
    pub(in crate::sim) fn come_late(&mut self, late: Late, there: bool, usual: Time, by: Span) -> Time {
        let leg = if there { Leg::Request } else { Leg::Reply };
        let kind = FaultKind::Message { client: late.client, leg, trouble: Trouble::Delayed(by) };
        let adversary = self.adversary.as_mut().filter(|adversary| adversary.lengths.of(FaultClass::Delay).is_none());
        let Some(adversary) = adversary else { return usual + by };
        let Some(index) = adversary.placed.iter().rposition(|placed| placed.kind == kind) else { return usual + by };
        let window = Window { from: usual + Span(1), to: usual + by, soonest: usual };
        adversary.open.push(Open { index: index as u8, end: End::Arrival(late), window: Some(window) });
        Time::NEVER
    }

    /// A message that was held back arrives at an instant, `by` later than usual. On a session, what waits behind it comes right after, up to the next that is held back itself.
    pub(in crate::sim) fn let_arrive(&mut self, placed: u8, late: Late, at: Time, by: Span) {
        let Some(adversary) = &mut self.adversary else { return };
        if let FaultKind::Message { trouble, .. } = &mut Arc::make_mut(&mut adversary.placed)[usize::from(placed)].kind
        {
            *trouble = Trouble::Delayed(by);
        }
        let next = adversary.open.iter().filter_map(|open| match open.end {
            End::Arrival(other) if other.client == late.client => Some(other.request),
            _ => None,
        });
        let next = next.filter(|request| *request > late.request).min();
        let has_sessions = self.plan.topology == Topology::Database;
        let waits =
            |request: RequestId| has_sessions && request > late.request && next.is_none_or(|next| request < next);
        let is_meant = |client: ClientId, request| client == late.client && (request == late.request || waits(request));
        self.queue.hasten(at, |item| match item {
            Pending::Request { client, message, .. } => is_meant(*client, message.request),
            Pending::Ask { client, request, .. } => (*client, *request) == (late.client, late.request),
            Pending::HangUp { client, .. } => *client == late.client && next.is_none(),
            Pending::ForClient {
                client,
                item: ForClient::Reply { request, .. } | ForClient::Answer { request, .. },
                ..
            } => is_meant(*client, *request),
            _ => false,
        });
    }
}
