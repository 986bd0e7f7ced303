//! Leader election on a Kubernetes Lease, as implemented by client-go.
//!
//! The API server never expires a Lease. Each candidate polls it and records the local time of its last change. If it
//! stays unchanged for the lease duration, the candidate takes over; `resourceVersion` ensures that only one succeeds.
//! The leader renews periodically and steps down if it fails to do so within the renew deadline, which is shorter than
//! the lease.
//!
//! The algorithm tolerates clock offsets but not different clock rates, and it does not fence a leader that fails to
//! step down in time.
//!
//! Source: client-go's `tools/leaderelection` and its package documentation.

mod config;
mod record;
mod spec;
#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};

use config::{Config, Operation};
use record::ObservedLease;
pub(super) use spec::spec;

use super::single_service::{
    Attempt, CommonConfig, Protocol, ProtocolState, Reentrancy, Response, ServiceClient, ServiceOperation,
};
use crate::history::{LockEvent, LockFailure, Phase, Token};
use crate::time::{LocalTime, Span, add_span, span_between};
use crate::wire::Reply;

/// A participant in Kubernetes leader election.
pub type Kubernetes = ServiceClient<Config>;

/// The last observed Lease and, while this client leads, its renewal schedule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionState {
    observed: Option<ObservedLease>,
    term: Option<Term>,
}

/// The leader's renewal schedule, on its monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Term {
    next_renewal: i64,
    /// When the leader steps down unless a renewal succeeds first.
    step_down_at: i64,
}

impl ProtocolState for ElectionState {
    fn clear_hold(&mut self) {
        self.term = None;
    }

    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let ElectionState { observed, term } = self;
        observed.is_some().hash(hasher);
        if let Some(observed) = observed {
            observed.hash_state(now, hasher);
        }
        term.map(|Term { next_renewal, step_down_at }| (next_renewal - now.monotonic, step_down_at - now.monotonic))
            .hash(hasher);
    }
}

impl Protocol for Config {
    type Operation = Operation;
    type State = ElectionState;

    const REENTRANCY: Reentrancy = Reentrancy::Counted;

    fn common(&self) -> &CommonConfig {
        &self.common
    }

    fn jitter_micros(&self) -> u32 {
        self.common.params.jitter_micros()
    }

    fn try_acquire(client: &mut Kubernetes, now: LocalTime, _: Attempt) {
        client.pending.send(now, Operation::Get, client.config.get());
    }

    fn on_acquire_response(
        client: &mut Kubernetes,
        now: LocalTime,
        attempt: Attempt,
        operation: Operation,
        response: &Response,
    ) {
        let Some(reply) = response.ok() else {
            // Another candidate won the race, or the request failed. Retry in both cases.
            let reason = match response {
                Response::NoReply(reason) => reason.clone(),
                Response::Reply(_) => LockFailure::Held,
            };
            return client.schedule_retry(now, attempt, reason);
        };
        let lease = ObservedLease::parse(now, reply);
        if operation != Operation::Get {
            return match lease {
                Some(lease) => become_leader(client, now, attempt, lease),
                None => client.schedule_retry(now, attempt, LockFailure::NotHolder),
            };
        }
        if *reply == Reply::Nil {
            return client.pending.send(now, Operation::Create, client.config.create(now, attempt.number));
        }
        if let Some(lease) = lease {
            ObservedLease::update_cache(&mut client.protocol_state.observed, lease);
        }
        match &client.protocol_state.observed {
            Some(observed) if observed.holder.is_empty() || !observed.is_valid(&client.config, now) => {
                let command = client.config.replace(now, attempt.number, observed);
                client.pending.send(now, Operation::TakeOver, command);
            }
            _ => client.schedule_retry(now, attempt, LockFailure::Held),
        }
    }

    fn on_renewal_timer(client: &mut Kubernetes, now: LocalTime) {
        match client.protocol_state.term {
            Some(term) if term.step_down_at <= now.monotonic => step_down(client),
            Some(term) if term.next_renewal <= now.monotonic => {
                let next = add_span(now.monotonic, client.config.common.params.retry.max(Span(1)));
                client.protocol_state.term = Some(Term { next_renewal: next, ..term });
                // Renewals never overlap.
                if ![Operation::GetForRenew, Operation::Renew]
                    .into_iter()
                    .any(|operation| client.pending.contains(operation))
                {
                    client.pending.send(now, Operation::GetForRenew, client.config.get());
                }
            }
            _ => {}
        }
    }

    fn renewal_deadline(client: &Kubernetes) -> Option<i64> {
        client.protocol_state.term.map(|term| term.next_renewal.min(term.step_down_at))
    }

    fn on_renew_response(client: &mut Kubernetes, now: LocalTime, operation: Operation, response: &Response) {
        // Ignore renewal responses once a release has started.
        let is_leader = |client: &Kubernetes| client.protocol_state.term.is_some();
        let Some(hold) = client.hold.filter(|hold| !hold.lost && is_leader(client)) else { return };
        let identity = client.config.common.token(hold.number);
        let lease = response.ok().and_then(|reply| ObservedLease::parse(now, reply));
        match (operation, lease) {
            (Operation::GetForRenew, Some(lease)) if lease.holder == identity => {
                let command = client.config.replace(now, hold.number, &lease);
                client.protocol_state.observed = Some(lease);
                client.pending.send(now, Operation::Renew, command);
            }
            // The Lease no longer names this client.
            (Operation::GetForRenew, _) if response.ok().is_some() => step_down(client),
            (Operation::Renew, Some(lease)) => {
                client.protocol_state.observed = Some(lease);
                let valid_for = Some(schedule_renewal(client, now));
                client.pending.emit(LockEvent::Renewed { valid_for });
            }
            _ => {
                let reason = response.failure().unwrap_or(LockFailure::NotHolder);
                client.pending.emit(LockEvent::RenewFailed { reason });
            }
        }
    }

    fn start_release(client: &mut Kubernetes, now: LocalTime) {
        client.protocol_state.term = None;
        if client.hold.is_some_and(|hold| hold.lost) {
            client.finish_release(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
        } else if !client.config.release_on_cancel {
            // Stop renewing and let the Lease expire.
            client.finish_release(LockEvent::Released);
        } else {
            client.pending.send(now, Operation::GetForRelease, client.config.get());
        }
    }

    fn on_release_response(client: &mut Kubernetes, now: LocalTime, operation: Operation, response: &Response) {
        let identity = client.hold.map(|hold| client.config.common.token(hold.number));
        let lease = response.ok().and_then(|reply| ObservedLease::parse(now, reply));
        if let (Operation::GetForRelease, Some(lease)) = (operation, &lease)
            && identity.as_ref() == Some(&lease.holder)
        {
            return client.pending.send(now, Operation::Release, client.config.release(now, lease));
        }
        client.finish_release(match response {
            Response::NoReply(reason) => LockEvent::ReleaseFailed { reason: reason.clone() },
            Response::Reply(_) if operation == Operation::Release && lease.is_some() => LockEvent::Released,
            Response::Reply(_) => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
        });
    }

    fn start_check(client: &mut Kubernetes, now: LocalTime) {
        client.pending.send(now, Operation::Check, client.config.get());
    }

    fn confirms_ownership(client: &Kubernetes, now: LocalTime, response: &Response) -> bool {
        let holder = response.ok().and_then(|reply| ObservedLease::parse(now, reply)).map(|lease| lease.holder);
        client.hold.is_some_and(|hold| holder == Some(client.config.common.token(hold.number)))
    }
}

/// Completes the acquire after the candidate has written the Lease.
fn become_leader(client: &mut Kubernetes, now: LocalTime, attempt: Attempt, lease: ObservedLease) {
    let token = Some(Token::Opaque(lease.holder.as_str().into()));
    client.protocol_state.observed = Some(lease);
    let valid_for = Some(schedule_renewal(client, now));
    client.finish_acquire(attempt, token, valid_for);
}

/// Schedules the next renewal and returns how long the leader may continue without one.
fn schedule_renewal(client: &mut Kubernetes, now: LocalTime) -> Span {
    let next_renewal = add_span(now.monotonic, client.config.common.renew_every);
    let step_down_at = add_span(next_renewal, client.config.renew_deadline);
    client.protocol_state.term = Some(Term { next_renewal, step_down_at });
    span_between(now.monotonic, step_down_at)
}

fn step_down(client: &mut Kubernetes) {
    client.protocol_state.term = None;
    client.pending.cancel_where(|operation| operation.phase() == Phase::Renew);
    client.mark_lost();
}
