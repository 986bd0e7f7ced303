//! Message delays whose duration is chosen by the adversary.
//!
//! A delayed message is parked in the queue at [`Time::NEVER`] until the adversary chooses its arrival time.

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

/// Identifies a delayed request, or the delayed reply to that request.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim) struct Late {
    pub client: ClientId,
    pub request: RequestId,
}

impl<P: Parts, S: Sink> World<P, S> {
    /// Returns the arrival time of a message that is delayed `by` a span.
    ///
    /// If the adversary injected the delay and its size is not fixed, `by` is only an upper bound. The fault then
    /// becomes active and the result is [`Time::NEVER`].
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

    /// Schedules a parked message to arrive `at` the given time, and records the resulting delay in its fault.
    ///
    /// Database connections are FIFO, so this also releases the messages queued after it, up to the next delayed one.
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
//@ Late DelayedMessage, late delayed, come_late delay_message, there is_request, usual normal_arrival, come_late.placed fault, let_arrive.placed fault_index, let_arrive deliver_delayed, open active, waits is_queued_after, is_meant is_released
//@ trouble message_fault
