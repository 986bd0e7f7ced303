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

use config::{KubernetesConfig, KubernetesOperation};
use record::{ExpiryBasis, ObservedLease};
pub(super) use spec::spec;

use locklab_history::time::Span;
use locklab_history::wire::Reply;
use locklab_history::{LockEvent, LockFailure, Phase, Token};

use super::machine::{Context, Instant, Response};
use super::single_service::{AcquireAttempt, CommonConfig, LockProtocol, Reentrancy, ServiceClient, ServiceOperation};

/// A participant in Kubernetes leader election.
pub type KubernetesLock = ServiceClient<KubernetesConfig>;

/// The last observed Lease and, while this client leads, its renewal schedule.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ElectionState {
    observed: Option<ObservedLease>,
    term: Option<Term>,
}

/// The renewal schedule of a term, the period for which a client is the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Term {
    next_renewal: Instant,
    /// When the leader steps down unless a renewal succeeds first.
    step_down_at: Instant,
}

impl LockProtocol for KubernetesConfig {
    type Operation = KubernetesOperation;
    type State = ElectionState;

    const REENTRANCY: Reentrancy = Reentrancy::Counted;
    const HAS_JITTER: bool = true;

    fn common(&self) -> &CommonConfig {
        &self.common
    }

    fn expires_by_client_clock(&self) -> bool {
        self.expiry_basis == ExpiryBasis::RenewTime
    }

    /// Ends the term, but keeps the last observed Lease.
    fn clear_hold(state: &mut ElectionState) {
        state.term = None;
    }

    fn try_acquire(client: &mut KubernetesLock, cx: &mut Context, _: AcquireAttempt) {
        client.send(cx, KubernetesOperation::Get, client.config.get());
    }

    fn on_acquire_response(
        client: &mut KubernetesLock,
        cx: &mut Context,
        attempt: AcquireAttempt,
        operation: KubernetesOperation,
        response: &Response,
    ) {
        let Some(reply) = response.ok() else {
            // An error reply means that another candidate wrote the Lease first. Also retry if there is no reply.
            let reason = response.reply().err().unwrap_or(LockFailure::Held);
            return client.schedule_retry(cx, attempt, reason);
        };
        let lease = ObservedLease::parse(cx.now, reply);
        let has_written_lease = operation != KubernetesOperation::Get;
        if has_written_lease {
            return match lease {
                Some(lease) => become_leader(client, cx, attempt, lease),
                None => client.schedule_retry(cx, attempt, LockFailure::NotHolder),
            };
        }
        if *reply == Reply::Nil {
            return client.send(cx, KubernetesOperation::Create, client.config.create(cx.wall, attempt.number));
        }
        if let Some(lease) = lease {
            ObservedLease::update_cache(&mut client.protocol_state.observed, lease);
        }
        match &client.protocol_state.observed {
            Some(observed) if observed.holder.is_empty() || !client.config.is_valid(observed, cx) => {
                let command = client.config.replace(cx.wall, attempt.number, observed);
                client.send(cx, KubernetesOperation::TakeOver, command);
            }
            _ => client.schedule_retry(cx, attempt, LockFailure::Held),
        }
    }

    fn on_renewal_timer(client: &mut KubernetesLock, cx: &mut Context) {
        match client.protocol_state.term {
            Some(term) if term.step_down_at <= cx.now => step_down(client, cx),
            Some(term) if term.next_renewal <= cx.now => {
                // Schedule a retry in case this renewal fails. A successful renewal replaces the schedule.
                let retry_at = cx.now + client.config.common.params.retry.max(Span(1));
                client.protocol_state.term = Some(Term { next_renewal: retry_at, ..term });
                // Renewals never overlap.
                if !client.is_pending(|operation| operation.phase() == Phase::Renew) {
                    client.send(cx, KubernetesOperation::GetForRenew, client.config.get());
                }
            }
            _ => {}
        }
    }

    fn renewal_deadline(client: &KubernetesLock) -> Option<Instant> {
        client.protocol_state.term.map(|term| term.next_renewal.min(term.step_down_at))
    }

    fn on_renew_response(
        client: &mut KubernetesLock,
        cx: &mut Context,
        operation: KubernetesOperation,
        response: &Response,
    ) {
        // Ignore the response if the leader has stepped down or started to release.
        let is_leader = client.protocol_state.term.is_some();
        let Some(hold) = client.hold.filter(|hold| !hold.lost && is_leader) else { return };
        let identity = client.config.common.token(hold.number);
        let lease = response.ok().and_then(|reply| ObservedLease::parse(cx.now, reply));
        match (operation, lease) {
            (KubernetesOperation::GetForRenew, Some(lease)) if lease.holder == identity => {
                let command = client.config.replace(cx.wall, hold.number, &lease);
                client.protocol_state.observed = Some(lease);
                client.send(cx, KubernetesOperation::Renew, command);
            }
            // The Lease no longer names this client.
            (KubernetesOperation::GetForRenew, _) if response.ok().is_some() => step_down(client, cx),
            (KubernetesOperation::Renew, Some(lease)) => {
                client.protocol_state.observed = Some(lease);
                let valid_for = Some(schedule_renewal(client, cx));
                cx.emit(LockEvent::Renewed { valid_for });
            }
            _ => {
                let reason = response.result().err().unwrap_or(LockFailure::NotHolder);
                cx.emit(LockEvent::RenewFailed { reason });
            }
        }
    }

    fn start_release(client: &mut KubernetesLock, cx: &mut Context) {
        client.protocol_state.term = None;
        if client.hold.is_some_and(|hold| hold.lost) {
            client.finish_release(cx, LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
        } else if !client.config.release_on_cancel {
            // Stop renewing and let the Lease expire.
            client.finish_release(cx, LockEvent::Released);
        } else {
            client.send(cx, KubernetesOperation::GetForRelease, client.config.get());
        }
    }

    fn on_release_response(
        client: &mut KubernetesLock,
        cx: &mut Context,
        operation: KubernetesOperation,
        response: &Response,
    ) {
        let identity = client.hold.map(|hold| client.config.common.token(hold.number));
        let lease = response.ok().and_then(|reply| ObservedLease::parse(cx.now, reply));
        if let (KubernetesOperation::GetForRelease, Some(lease)) = (operation, &lease)
            && identity.as_ref() == Some(&lease.holder)
        {
            return client.send(cx, KubernetesOperation::Release, client.config.release(cx.wall, lease));
        }
        client.finish_release(
            cx,
            match response.reply() {
                Err(reason) => LockEvent::ReleaseFailed { reason },
                Ok(_) if operation == KubernetesOperation::Release && lease.is_some() => LockEvent::Released,
                Ok(_) => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
            },
        );
    }

    fn start_check(client: &mut KubernetesLock, cx: &mut Context) {
        client.send(cx, KubernetesOperation::Check, client.config.get());
    }

    fn confirms_ownership(client: &KubernetesLock, cx: &Context, response: &Response) -> bool {
        let holder = response.ok().and_then(|reply| ObservedLease::parse(cx.now, reply)).map(|lease| lease.holder);
        client.hold.is_some_and(|hold| holder == Some(client.config.common.token(hold.number)))
    }
}

/// Completes the acquire after the candidate has written the Lease.
fn become_leader(client: &mut KubernetesLock, cx: &mut Context, attempt: AcquireAttempt, lease: ObservedLease) {
    // The reply to a renewal from an earlier term must not affect the new term, so cancel it.
    client.cancel_where(cx, |operation| operation.phase() == Phase::Renew);
    let token = Some(Token::Opaque(lease.holder.as_str().into()));
    client.protocol_state.observed = Some(lease);
    let valid_for = Some(schedule_renewal(client, cx));
    client.finish_acquire(cx, attempt, token, valid_for);
}

/// Schedules the next renewal and returns how long the leader may continue without one.
fn schedule_renewal(client: &mut KubernetesLock, cx: &Context) -> Span {
    let next_renewal = cx.now + client.config.common.renew_every;
    let step_down_at = next_renewal + client.config.renew_deadline;
    client.protocol_state.term = Some(Term { next_renewal, step_down_at });
    step_down_at.since(cx.now)
}

fn step_down(client: &mut KubernetesLock, cx: &mut Context) {
    client.protocol_state.term = None;
    client.cancel_where(cx, |operation| operation.phase() == Phase::Renew);
    client.mark_lost(cx);
}
