//! Sessions that the client keeps alive with heartbeats.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use super::{Answer, Known, OneService, Protocol, Work};
use crate::history::LockEvent;
use crate::time::{LocalTime, Span, between, later};
use crate::wire::{Command, Reply};

/// The client's view of its session, with lock-specific `Data`. Times are on the client's monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Session<Data> {
    pub id: u64,
    /// When the service last confirmed the session. The client measures the TTL from here.
    heard: i64,
    /// `None` once the client considers the session expired.
    beat: Option<i64>,
    pub own: Data,
}

/// A protocol in which the lock lasts only as long as a session.
pub trait OnSession: Protocol<Known = Option<Session<<Self as OnSession>::Data>>> {
    /// Lock-specific state that is discarded with the session.
    type Data: Clone + Debug + Default + Eq + Hash;

    /// The operation that keeps a session alive.
    const BEAT: Self::Question;

    /// The operation that closes a session. Its response is ignored.
    const CLOSE: Self::Question;

    /// Builds the command for [`Self::HEARTBEAT`].
    fn beat(&self, session: u64) -> Command;

    /// Builds the command for [`Self::CLOSE`].
    fn close(&self, session: u64) -> Command;

    /// Returns how long the client waits for a confirmation before it assumes that the session has expired. With
    /// `None`, only the service can declare it expired.
    fn patience(client: &OneService<Self>) -> Option<Span>;

    /// Handles actual or assumed session expiry. A holder loses the lock, and a waiter retries with a new session.
    fn session_is_over(client: &mut OneService<Self>, now: LocalTime) {
        client.stop_beating();
        client.lose();
        if let Work::Acquiring(attempt) = client.work {
            client.desk.drop_questions(|question| question != Self::CLOSE);
            client.known = None;
            client.try_once(now, attempt);
        }
    }
}

impl<P: OnSession> OneService<P> {
    /// Records a new session and schedules its first heartbeat.
    pub fn opened(&mut self, now: LocalTime, id: u64) {
        let beat = Some(later(now.monotonic, self.setup.terms().renew_every));
        self.known = Some(Session { id, heard: now.monotonic, beat, own: P::Data::default() });
    }

    /// Sends a request in the current session. Without a session, the request completes immediately with nil.
    pub fn ask_of_session(&mut self, now: LocalTime, question: P::Question, command: impl Fn(&P, u64) -> Command) {
        match &self.known {
            Some(session) => self.desk.ask(now, question, command(&self.setup, session.id)),
            None => self.answered(now, question, &Answer::Reply(Reply::Nil)),
        }
    }

    /// Expires the session if it has timed out, or else sends a heartbeat if one is due.
    pub fn beat(&mut self, now: LocalTime) {
        if self.ends_at().is_some_and(|ends| ends <= now.monotonic) {
            return P::session_is_over(self, now);
        }
        let every = self.setup.terms().renew_every.micros();
        let Some(session) = &mut self.known else { return };
        if let Some(beat) = session.beat.filter(|beat| *beat <= now.monotonic) {
            // Skip the heartbeats that were missed during a pause.
            let missed = between(beat, now.monotonic).micros() / every;
            session.beat = Some(later(beat, Span(every.saturating_mul(missed + 1))));
            self.desk.ask(now, P::BEAT, self.setup.beat(session.id));
        }
    }

    pub fn beaten(&mut self, now: LocalTime, answer: &Answer) {
        match answer {
            Answer::Reply(reply) if reply.error_code().is_none() => {
                self.start_anew(now);
                self.extended(now);
            }
            Answer::Reply(_) => P::session_is_over(self, now),
            Answer::None(why) => {
                if self.holds() {
                    self.desk.tell(LockEvent::ExtendFailed { why: why.clone() });
                }
            }
        }
    }

    /// Restarts the client's countdown of the session TTL.
    pub fn start_anew(&mut self, now: LocalTime) {
        if let Some(session) = &mut self.known {
            session.heard = now.monotonic;
        }
    }

    pub fn extended(&mut self, now: LocalTime) {
        if self.holds() {
            let valid_for = self.valid_for(now);
            self.desk.tell(LockEvent::Extended { valid_for });
        }
    }

    pub fn stop_beating(&mut self) {
        if let Some(session) = &mut self.known {
            session.beat = None;
        }
    }

    /// Cancels pending requests and closes the session.
    pub fn close(&mut self, now: LocalTime) {
        if let Some(session) = self.known.take() {
            self.desk.drop_questions(|question| question != P::CLOSE);
            self.desk.ask(now, P::CLOSE, self.setup.close(session.id));
        }
    }

    /// Returns the session's remaining TTL according to the client's clock.
    pub fn valid_for(&self, now: LocalTime) -> Option<Span> {
        let session = self.known.as_ref()?;
        Some(between(now.monotonic, later(session.heard, self.setup.terms().params.ttl)))
    }

    /// Returns the time of the next heartbeat or the session timeout, whichever comes first.
    pub fn beats_at(&self) -> Option<i64> {
        let beat = self.known.as_ref().and_then(|session| session.beat);
        [beat, self.ends_at()].into_iter().flatten().min()
    }

    fn ends_at(&self) -> Option<i64> {
        let session = self.known.as_ref().filter(|session| session.beat.is_some())?;
        Some(later(session.heard, P::patience(self)?))
    }
}

impl<Data: Clone + Debug + Eq + Hash> Known for Option<Session<Data>> {
    fn forget_hold(&mut self) {
        *self = None;
    }

    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        if let Some(Session { id, heard, beat, own }) = self {
            (id, heard - now.monotonic, beat.map(|beat| beat - now.monotonic), own).hash(hasher);
        }
    }
}
//@ OnSession SessionProtocol, own data, heard confirmed_at, OnSession.beat heartbeat_command, OneService.beat on_heartbeat_timer, beat next_heartbeat, BEAT HEARTBEAT, OnSession.close close_command, OneService.close close_session, patience session_timeout, session_is_over on_session_expired, opened on_session_opened, ask_of_session send_in_session, beaten on_heartbeat_response, start_anew refresh_session, extended emit_renewal, stop_beating stop_heartbeats, beats_at session_deadline, ends_at session_timeout_at, every interval, why reason, answer response, question operation, ends expires_at
