//! The traits that a single-service lock implements.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};

use super::{Attempt, CommonConfig, Response, ServiceClient};
use crate::history::{CodeLocation, Phase};
use crate::time::LocalTime;

/// The service-specific part of a lock client, implemented on the lock's configuration type.
pub trait Protocol: Clone + Debug + Eq {
    /// The kinds of request that the lock sends.
    type Operation: ServiceOperation;

    /// The service-specific client state, such as a session.
    type State: ProtocolState;

    /// The behavior of a nested acquire.
    const REENTRANCY: Reentrancy;

    /// Returns the configuration common to all protocols.
    fn common(&self) -> &CommonConfig;

    /// Returns the maximum retry jitter in microseconds.
    fn jitter_micros(&self) -> u32 {
        0
    }

    /// Called for every non-error reply, before the handler for its phase.
    fn on_success(_client: &mut ServiceClient<Self>, _now: LocalTime) {}

    /// Sends the request for the first incomplete step of an attempt.
    fn try_acquire(client: &mut ServiceClient<Self>, now: LocalTime, attempt: Attempt);

    /// Handles the response to an acquire request.
    fn on_acquire_response(
        client: &mut ServiceClient<Self>,
        now: LocalTime,
        attempt: Attempt,
        operation: Self::Operation,
        response: &Response,
    );

    /// Cleans up after a failed acquire.
    fn abort_acquire(_client: &mut ServiceClient<Self>, _now: LocalTime) {}

    /// Renews the lock if a renewal is due, or detects that the lock has expired.
    fn on_renewal_timer(client: &mut ServiceClient<Self>, now: LocalTime);

    /// Returns when [`Self::on_renewal_timer`] must next run, on the client's monotonic clock.
    fn renewal_deadline(client: &ServiceClient<Self>) -> Option<i64>;

    /// Handles the response to a renewal request.
    fn on_renew_response(
        client: &mut ServiceClient<Self>,
        now: LocalTime,
        operation: Self::Operation,
        response: &Response,
    );

    /// Starts to release the lock.
    fn start_release(client: &mut ServiceClient<Self>, now: LocalTime);

    /// Handles the response to a release request.
    fn on_release_response(
        client: &mut ServiceClient<Self>,
        now: LocalTime,
        operation: Self::Operation,
        response: &Response,
    );

    /// Starts to check whether the lock is still held.
    fn start_check(client: &mut ServiceClient<Self>, now: LocalTime);

    /// Returns whether the response to a check confirms that this client holds the lock.
    fn confirms_ownership(client: &ServiceClient<Self>, now: LocalTime, response: &Response) -> bool;
}

/// A kind of request to a service.
pub trait ServiceOperation: Copy + Debug + Eq + Hash {
    /// Returns the pseudocode line that sends this request.
    fn source_line(self) -> CodeLocation;

    /// Returns the phase whose handler receives the response.
    fn phase(self) -> Phase {
        self.source_line().section.phase()
    }

    /// Returns whether the request blocks until something changes on the service.
    fn is_watch(self) -> bool;
}

/// Service-specific client state. A new or restarted client has the default value.
pub trait ProtocolState: Clone + Debug + Default + Eq {
    /// Discards the state associated with a lost hold.
    fn clear_hold(&mut self);

    /// Hashes the state, with times relative to `now`.
    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher);
}

/// The behavior of an acquire by a client that already holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reentrancy {
    /// The client increments a local hold count.
    Counted,
    /// The client sends the same requests as for a first acquire.
    Forwarded,
}
