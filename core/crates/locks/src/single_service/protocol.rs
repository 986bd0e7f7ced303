//! The traits that a single-service lock implements.

use std::fmt::Debug;
use std::hash::Hash;

use locklab_history::time::Span;
use locklab_history::wire::Reply;
use locklab_history::{CodeLocation, Phase};

use super::{AcquireAttempt, CommonConfig, ServiceClient};
use crate::machine::{Context, Instant, Response};

/// The service-specific part of a lock client, implemented on the lock's configuration type.
pub trait LockProtocol: Clone + Debug + Eq + Hash {
    /// The kinds of request that the lock sends.
    type Operation: ServiceOperation;

    /// The service-specific client state, such as a session. A new or restarted client has the default value.
    type State: Clone + Debug + Default + Eq + Hash;

    /// The behavior of a nested acquire.
    const REENTRANCY: Reentrancy;

    /// Whether retries are delayed by the parameter `jitter`.
    const HAS_JITTER: bool = false;

    /// Returns the configuration common to all protocols.
    fn common(&self) -> &CommonConfig;

    /// See [`LockInfo::waiter_renewal`](locklab_history::LockInfo::waiter_renewal).
    fn waiter_renewal(&self) -> Option<Span> {
        None
    }

    /// See [`LockInfo::expires_by_client_clock`](locklab_history::LockInfo::expires_by_client_clock).
    fn expires_by_client_clock(&self) -> bool {
        false
    }

    /// Discards the state of a lock that was lost, before the client acquires it again.
    fn clear_hold(state: &mut Self::State) {
        *state = Self::State::default();
    }

    /// Called for every non-error reply, before the handler for its phase.
    fn on_success(_client: &mut ServiceClient<Self>, _cx: &mut Context) {}

    /// Sends the request for the first incomplete step of an attempt.
    fn try_acquire(client: &mut ServiceClient<Self>, cx: &mut Context, attempt: AcquireAttempt);

    /// Handles the response to an acquire request.
    fn on_acquire_response(
        client: &mut ServiceClient<Self>,
        cx: &mut Context,
        attempt: AcquireAttempt,
        operation: Self::Operation,
        response: &Response,
    );

    /// Cleans up after a failed acquire.
    fn abort_acquire(_client: &mut ServiceClient<Self>, _cx: &mut Context) {}

    /// Renews the lock if a renewal is due, or detects that the lock has expired.
    fn on_renewal_timer(client: &mut ServiceClient<Self>, cx: &mut Context);

    /// Returns when [`Self::on_renewal_timer`] must next run.
    fn renewal_deadline(client: &ServiceClient<Self>) -> Option<Instant>;

    /// See [`StateMachine::memory`](crate::machine::StateMachine::memory).
    fn memory(_client: &ServiceClient<Self>, _now: Instant) -> Option<Span> {
        None
    }

    /// Handles the response to a renewal request.
    fn on_renew_response(
        client: &mut ServiceClient<Self>,
        cx: &mut Context,
        operation: Self::Operation,
        response: &Response,
    );

    /// Starts to release the lock.
    fn start_release(client: &mut ServiceClient<Self>, cx: &mut Context);

    /// Handles the response to a release request.
    fn on_release_response(
        client: &mut ServiceClient<Self>,
        cx: &mut Context,
        operation: Self::Operation,
        response: &Response,
    );

    /// Starts to check whether the lock is still held.
    fn start_check(client: &mut ServiceClient<Self>, cx: &mut Context);

    /// Returns whether the response to a check confirms that this client holds the lock.
    fn confirms_ownership(_client: &ServiceClient<Self>, _cx: &Context, response: &Response) -> bool {
        response.ok().is_some_and(|reply| *reply != Reply::Nil)
    }
}

/// A kind of request to a service.
pub trait ServiceOperation: Copy + Debug + Eq + Hash {
    /// Returns the pseudocode line that sends this request.
    fn source_line(self) -> CodeLocation;

    /// Returns the phase, such as acquire or renew, whose handler receives the response.
    fn phase(self) -> Phase {
        self.source_line().section.phase()
    }

    /// Returns whether the request blocks until something changes on the service.
    fn is_watch(self) -> bool {
        false
    }
}

/// The behavior of an acquire by a client that already holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reentrancy {
    /// The client increments a local hold count.
    Counted,
    /// The client sends the same requests as for a first acquire.
    Forwarded,
}
