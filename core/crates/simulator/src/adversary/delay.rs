//! Message delays whose duration is chosen by a search's [adversary](super).
//!
//! A delayed message is *parked*: it waits in the queue at [`Time::NEVER`] until its arrival time is chosen.

use std::sync::Arc;

use locklab_history::MessageFault;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, RequestId};
use locklab_scenario::{FaultKind, MessageDirection};

use super::budget::FaultClass;
use super::durations::EndWindow;
use super::state::{ActiveFault, DelayedMessage, FaultEnd};
use crate::Backend;
use crate::sink::Sink;
use crate::state::{ClientItem, Pending};
use crate::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Returns the arrival time of a message that is delayed `by` a span.
    ///
    /// If the adversary injected the delay and its size is not fixed, `by` is only an upper bound. The fault then
    /// becomes an [`ActiveFault`], whose end has yet to be chosen, and the result is [`Time::NEVER`].
    pub(crate) fn delay_message(
        &mut self,
        delayed: DelayedMessage,
        is_request: bool,
        normal_arrival: Time,
        by: Span,
    ) -> Time {
        let direction = if is_request { MessageDirection::Request } else { MessageDirection::Reply };
        let kind = FaultKind::Message { client: delayed.client, direction, fault: MessageFault::Delayed(by) };
        let Some(adversary) = &mut self.adversary else { return normal_arrival + by };
        let has_fixed_size = adversary.durations.bounds(FaultClass::Delay).is_some();
        if has_fixed_size {
            return normal_arrival + by;
        }
        let Some(index) = adversary.injected.iter().rposition(|fault| fault.kind == kind) else {
            return normal_arrival + by;
        };
        let window =
            EndWindow { from: normal_arrival + Span(1), to: normal_arrival + by, earliest_start: normal_arrival };
        adversary.active.push(ActiveFault { index, end: FaultEnd::Delivery(delayed), window: Some(window) });
        Time::NEVER
    }

    /// Returns the client's requests for which the adversary has yet to choose an arrival time.
    pub(crate) fn delayed_requests(&self, client: ClientId) -> Vec<RequestId> {
        let active = self.adversary.iter().flat_map(|adversary| &adversary.active);
        let requests = active.filter_map(|active| match active.end {
            FaultEnd::Delivery(delayed) if delayed.client == client => Some(delayed.request),
            _ => None,
        });
        requests.collect()
    }

    /// Schedules a parked message to arrive `at` the given time, and records the delay `by` in the injected fault.
    ///
    /// A session (a connection with state, as to a database) keeps its messages in order. The messages behind the
    /// delayed one were therefore parked too, and are released with it, up to the next message with its own delay.
    pub(crate) fn deliver_delayed(&mut self, fault_index: usize, delayed: DelayedMessage, at: Time, by: Span) {
        let Some(adversary) = &mut self.adversary else { return };
        if let FaultKind::Message { fault, .. } = &mut Arc::make_mut(&mut adversary.injected)[fault_index].kind {
            *fault = MessageFault::Delayed(by);
        }
        let still_delayed = self.delayed_requests(delayed.client);
        let next_delayed = still_delayed.into_iter().filter(|request| *request > delayed.request).min();
        let has_sessions = self.plan.has_sessions;
        let is_queued_after = |request: RequestId| {
            has_sessions && request > delayed.request && next_delayed.is_none_or(|next| request < next)
        };
        let is_released = |client: ClientId, request| {
            client == delayed.client && (request == delayed.request || is_queued_after(request))
        };
        self.queue.unpark(at, |item| match item {
            Pending::Request { client, message, .. } => is_released(*client, message.request),
            Pending::ResourceRequest { to, request } => {
                let is_behind = self.plan.has_session_with(*to) && next_delayed.is_none_or(|next| request.id < next);
                request.client == delayed.client && (request.id == delayed.request || is_behind)
            }
            Pending::CloseConnection { client, .. } | Pending::CloseDatabase(client) => {
                *client == delayed.client && next_delayed.is_none()
            }
            Pending::Client {
                client,
                item: ClientItem::Reply { request, .. } | ClientItem::ResourceReply { request, .. },
                ..
            } => is_released(*client, *request),
            _ => false,
        });
    }
}
