//! The traits that a single-service lock implements.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use super::{Answer, Attempt, OneService, Terms};
use crate::history::{Code, Phase};
use crate::time::LocalTime;

/// The service-specific part of a lock client, implemented on the lock's configuration type.
pub trait Protocol: Clone + Debug + Eq {
    /// The kinds of request that the lock sends.
    type Question: Inquiry;

    /// The service-specific client state, such as a session.
    type Known: Known;

    /// The behavior of a nested acquire.
    const AGAIN: Again;

    /// Returns the configuration common to all protocols.
    fn terms(&self) -> &Terms;

    /// Returns the maximum retry jitter in microseconds.
    fn jitter_micros(&self) -> u32 {
        0
    }

    /// Called for every non-error reply, before the handler for its phase.
    fn heard(_client: &mut OneService<Self>, _now: LocalTime) {}

    /// Sends the request for the first incomplete step of an attempt.
    fn try_once(client: &mut OneService<Self>, now: LocalTime, attempt: Attempt);

    /// Handles the response to an acquire request.
    fn acquiring(
        client: &mut OneService<Self>,
        now: LocalTime,
        attempt: Attempt,
        question: Self::Question,
        answer: &Answer,
    );

    /// Cleans up after a failed acquire.
    fn give_up(_client: &mut OneService<Self>, _now: LocalTime) {}

    /// Renews the lock if a renewal is due, or detects that the lock has expired.
    fn keep(client: &mut OneService<Self>, now: LocalTime);

    /// Returns when [`Self::on_renewal_timer`] must next run, on the client's monotonic clock.
    fn keeps_at(client: &OneService<Self>) -> Option<i64>;

    /// Handles the response to a renewal request.
    fn renewing(client: &mut OneService<Self>, now: LocalTime, question: Self::Question, answer: &Answer);

    /// Starts to release the lock.
    fn give_back(client: &mut OneService<Self>, now: LocalTime);

    /// Handles the response to a release request.
    fn releasing(client: &mut OneService<Self>, now: LocalTime, question: Self::Question, answer: &Answer);

    /// Starts to check whether the lock is still held.
    fn look(client: &mut OneService<Self>, now: LocalTime);

    /// Returns whether the response to a check confirms that this client holds the lock.
    fn is_mine(client: &OneService<Self>, now: LocalTime, answer: &Answer) -> bool;
}

/// A kind of request to a service.
pub trait Inquiry: Copy + Debug + Eq + Hash {
    /// Returns the pseudocode line that sends this request.
    fn code(self) -> Code;

    /// Returns the phase whose handler receives the response.
    fn phase(self) -> Phase {
        self.code().section.phase()
    }

    /// Returns whether the request blocks until something changes on the service.
    fn is_watch(self) -> bool;
}

/// Service-specific client state. A new or restarted client has the default value.
pub trait Known: Clone + Debug + Default + Eq {
    /// Discards the state associated with a lost hold.
    fn forget_hold(&mut self);

    /// Hashes the state, with times relative to `now`.
    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher);
}

/// The behavior of an acquire by a client that already holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Again {
    /// The acquire fails.
    Refused,
    /// The client increments a local hold count.
    Counted,
    /// The client sends the same requests as for a first acquire.
    Asked,
}
//@ Protocol.Known State, Known ProtocolState, AGAIN REENTRANCY, Again Reentrancy, Asked Forwarded, heard on_success, try_once try_acquire, acquiring on_acquire_response, give_up abort_acquire, keep on_renewal_timer, keeps_at renewal_deadline, renewing on_renew_response, give_back start_release, releasing on_release_response, look start_check, is_mine confirms_ownership, Inquiry ServiceOperation, code source_line, forget_hold clear_hold, answer response, Question Operation, question operation, terms common
