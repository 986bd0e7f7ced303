//! Sessions that the client keeps alive with heartbeats.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use super::{Protocol, ProtocolState, Response, ServiceClient, State};
use crate::history::LockEvent;
use crate::time::{LocalTime, Span, add_span, span_between};
use crate::wire::{Command, Reply};

/// The client's view of its session, with lock-specific `Data`. Times are on the client's monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Session<Data> {
    pub id: u64,
    /// When the service last confirmed the session. The client measures the TTL from here.
    confirmed_at: i64,
    /// `None` once the client considers the session expired.
    next_heartbeat: Option<i64>,
    pub data: Data,
}

/// A protocol in which the lock lasts only as long as a session.
pub trait SessionProtocol: Protocol<State = Option<Session<<Self as SessionProtocol>::Data>>> {
    /// Lock-specific state that is discarded with the session.
    type Data: Clone + Debug + Default + Eq + Hash;

    /// The operation that keeps a session alive.
    const HEARTBEAT: Self::Operation;

    /// The operation that closes a session. Its response is ignored.
    const CLOSE: Self::Operation;

    /// Builds the command for [`Self::HEARTBEAT`].
    fn heartbeat_command(&self, session: u64) -> Command;

    /// Builds the command for [`Self::CLOSE`].
    fn close_command(&self, session: u64) -> Command;

    /// Returns how long the client waits for a confirmation before it assumes that the session has expired. With
    /// `None`, only the service can declare it expired.
    fn session_timeout(client: &ServiceClient<Self>) -> Option<Span>;

    /// Handles actual or assumed session expiry. A holder loses the lock, and a waiter retries with a new session.
    fn on_session_expired(client: &mut ServiceClient<Self>, now: LocalTime) {
        client.stop_heartbeats();
        client.mark_lost();
        if let State::Acquiring(attempt) = client.state {
            client.pending.cancel_where(|operation| operation != Self::CLOSE);
            client.protocol_state = None;
            client.try_acquire(now, attempt);
        }
    }
}

impl<P: SessionProtocol> ServiceClient<P> {
    /// Records a new session and schedules its first heartbeat.
    pub fn on_session_opened(&mut self, now: LocalTime, id: u64) {
        let next_heartbeat = Some(add_span(now.monotonic, self.config.common().renew_every));
        self.protocol_state =
            Some(Session { id, confirmed_at: now.monotonic, next_heartbeat, data: P::Data::default() });
    }

    /// Sends a request in the current session. Without a session, the request completes immediately with nil.
    pub fn send_in_session(&mut self, now: LocalTime, operation: P::Operation, command: impl Fn(&P, u64) -> Command) {
        match &self.protocol_state {
            Some(session) => self.pending.send(now, operation, command(&self.config, session.id)),
            None => self.on_response(now, operation, &Response::Reply(Reply::Nil)),
        }
    }

    /// Expires the session if it has timed out, or else sends a heartbeat if one is due.
    pub fn on_heartbeat_timer(&mut self, now: LocalTime) {
        if self.session_timeout_at().is_some_and(|expires_at| expires_at <= now.monotonic) {
            return P::on_session_expired(self, now);
        }
        let interval = self.config.common().renew_every.micros();
        let Some(session) = &mut self.protocol_state else { return };
        if let Some(next_heartbeat) = session.next_heartbeat.filter(|next_heartbeat| *next_heartbeat <= now.monotonic) {
            // Skip the heartbeats that were missed during a pause.
            let missed = span_between(next_heartbeat, now.monotonic).micros() / interval;
            session.next_heartbeat = Some(add_span(next_heartbeat, Span(interval.saturating_mul(missed + 1))));
            self.pending.send(now, P::HEARTBEAT, self.config.heartbeat_command(session.id));
        }
    }

    pub fn on_heartbeat_response(&mut self, now: LocalTime, response: &Response) {
        match response {
            Response::Reply(reply) if reply.error_code().is_none() => {
                self.refresh_session(now);
                self.emit_renewal(now);
            }
            Response::Reply(_) => P::on_session_expired(self, now),
            Response::NoReply(reason) => {
                if self.holds_lock() {
                    self.pending.emit(LockEvent::RenewFailed { reason: reason.clone() });
                }
            }
        }
    }

    /// Restarts the client's countdown of the session TTL.
    pub fn refresh_session(&mut self, now: LocalTime) {
        if let Some(session) = &mut self.protocol_state {
            session.confirmed_at = now.monotonic;
        }
    }

    pub fn emit_renewal(&mut self, now: LocalTime) {
        if self.holds_lock() {
            let valid_for = self.valid_for(now);
            self.pending.emit(LockEvent::Renewed { valid_for });
        }
    }

    pub fn stop_heartbeats(&mut self) {
        if let Some(session) = &mut self.protocol_state {
            session.next_heartbeat = None;
        }
    }

    /// Cancels pending requests and closes the session.
    pub fn close_session(&mut self, now: LocalTime) {
        if let Some(session) = self.protocol_state.take() {
            self.pending.cancel_where(|operation| operation != P::CLOSE);
            self.pending.send(now, P::CLOSE, self.config.close_command(session.id));
        }
    }

    /// Returns the session's remaining TTL according to the client's clock.
    pub fn valid_for(&self, now: LocalTime) -> Option<Span> {
        let session = self.protocol_state.as_ref()?;
        Some(span_between(now.monotonic, add_span(session.confirmed_at, self.config.common().params.ttl)))
    }

    /// Returns the time of the next heartbeat or the session timeout, whichever comes first.
    pub fn session_deadline(&self) -> Option<i64> {
        let next_heartbeat = self.protocol_state.as_ref().and_then(|session| session.next_heartbeat);
        [next_heartbeat, self.session_timeout_at()].into_iter().flatten().min()
    }

    fn session_timeout_at(&self) -> Option<i64> {
        let session = self.protocol_state.as_ref().filter(|session| session.next_heartbeat.is_some())?;
        Some(add_span(session.confirmed_at, P::session_timeout(self)?))
    }
}

impl<Data: Clone + Debug + Eq + Hash> ProtocolState for Option<Session<Data>> {
    fn clear_hold(&mut self) {
        *self = None;
    }

    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        self.is_some().hash(hasher);
        if let Some(Session { id, confirmed_at, next_heartbeat, data }) = self {
            (
                id,
                confirmed_at - now.monotonic,
                next_heartbeat.map(|next_heartbeat| next_heartbeat - now.monotonic),
                data,
            )
                .hash(hasher);
        }
    }
}
