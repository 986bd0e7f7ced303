//! The mutex of etcd's `concurrency` package: a queue of keys ordered by creation revision.
//!
//! A client creates a lease (its session), attaches a key to it, and holds the lock once no older key remains. Each
//! waiter watches only its predecessor, which avoids a thundering herd. Both waiters and the holder keep their leases
//! alive. After waiting, a client rereads its key, because its lease may have expired in the meantime.
//!
//! Sources: `client/v3/concurrency`, and etcd issue 11456 for the final read.

mod config;
mod reply;
mod spec;
#[cfg(test)]
mod tests;

use config::{Config, Operation};
use reply::{parse_key, parse_lease, parse_position};
pub(super) use spec::spec;

use super::single_service::{
    Attempt, CommonConfig, Protocol, Reentrancy, Response, ServiceClient, ServiceOperation, Session, SessionProtocol,
    State,
};
use crate::history::{LockEvent, LockFailure, Token};
use crate::time::{LocalTime, Span};
use crate::wire::{Command, Reply};

/// A client of the etcd lock. It creates a lease for each hold.
pub type Etcd = ServiceClient<Config>;

/// The client's key in the queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct QueueKey {
    /// The key's creation revision, or 0 before it is created.
    revision: u64,
}

impl Protocol for Config {
    type Operation = Operation;
    type State = Option<Session<QueueKey>>;

    const REENTRANCY: Reentrancy = Reentrancy::Forwarded;

    fn common(&self) -> &CommonConfig {
        &self.common
    }

    fn try_acquire(client: &mut Etcd, now: LocalTime, attempt: Attempt) {
        let (operation, command) = match &client.protocol_state {
            None => (Operation::Grant, client.config.grant()),
            Some(session) => (Operation::Enqueue, client.config.enqueue(session.id, attempt.number)),
        };
        client.pending.send(now, operation, command);
    }

    fn on_acquire_response(
        client: &mut Etcd,
        now: LocalTime,
        attempt: Attempt,
        operation: Operation,
        response: &Response,
    ) {
        let reply = match response {
            Response::NoReply(reason) => return client.schedule_retry(now, attempt, reason.clone()),
            // The lease has expired, which also removed the client from the queue.
            Response::Reply(reply) if reply.error_code().is_some() => {
                return client.fail_acquire(now, LockFailure::Expired);
            }
            Response::Reply(reply) => reply,
        };
        match operation {
            Operation::Grant => match parse_lease(reply) {
                Some(lease) => {
                    client.on_session_opened(now, lease);
                    client.try_acquire(now, attempt);
                }
                None => client.fail_acquire(now, LockFailure::NotHolder),
            },
            Operation::Enqueue => match (parse_position(reply), &mut client.protocol_state) {
                (Some(position), Some(session)) => {
                    session.data.revision = position.revision;
                    if position.is_first {
                        return on_queue_head(client, now, attempt);
                    }
                    if attempt.deadline_passed(now.monotonic) {
                        return client.fail_acquire(now, LockFailure::Held);
                    }
                    client.pending.send(
                        now,
                        Operation::FindPredecessor,
                        client.config.find_predecessor(position.revision),
                    );
                }
                _ => client.fail_acquire(now, LockFailure::Expired),
            },
            Operation::FindPredecessor => match parse_key(reply) {
                Some((predecessor, revision)) => {
                    client.pending.send(now, Operation::Watch, client.config.watch(&predecessor, revision));
                }
                None if client.config.verify_key => client.send_in_session(now, Operation::Reread, Config::read),
                None => on_queue_head(client, now, attempt),
            },
            Operation::Watch => {
                let revision = client.protocol_state.map_or(0, |session| session.data.revision);
                client.pending.send(now, Operation::FindPredecessor, client.config.find_predecessor(revision));
            }
            Operation::Reread if *reply == Reply::Nil => client.fail_acquire(now, LockFailure::Expired),
            _ => on_queue_head(client, now, attempt),
        }
    }

    /// Leaves the queue by revoking the lease, unless an outer hold still uses it.
    fn abort_acquire(client: &mut Etcd, now: LocalTime) {
        client.pending.cancel_where(Operation::is_watch);
        if client.hold.is_none() {
            client.close_session(now);
        }
    }

    fn on_renewal_timer(client: &mut Etcd, now: LocalTime) {
        client.on_heartbeat_timer(now);
    }

    fn renewal_deadline(client: &Etcd) -> Option<i64> {
        client.session_deadline()
    }

    fn on_renew_response(client: &mut Etcd, now: LocalTime, operation: Operation, response: &Response) {
        if operation != Operation::KeepAlive {
            on_reacquire_response(client, now, operation, response);
        } else if client.protocol_state.is_some() {
            client.on_heartbeat_response(now, response);
        }
    }

    fn start_release(client: &mut Etcd, now: LocalTime) {
        client.send_in_session(now, Operation::Delete, Config::delete);
    }

    /// Like the real library, this ignores whether the key existed, and even a nested release deletes the key.
    fn on_release_response(client: &mut Etcd, now: LocalTime, operation: Operation, response: &Response) {
        let Some(mut hold) = client.hold.filter(|_| operation == Operation::Delete) else { return };
        hold.depth -= 1;
        if hold.depth == 0 {
            client.close_session(now);
        }
        client.finish_release(match response.failure() {
            Some(reason) => LockEvent::ReleaseFailed { reason },
            None if hold.depth > 0 => LockEvent::ReleasedNested { count: hold.depth },
            None => LockEvent::Released,
        });
        client.hold = Some(hold).filter(|hold| hold.depth > 0);
    }

    fn start_check(client: &mut Etcd, now: LocalTime) {
        client.send_in_session(now, Operation::Check, Config::read);
    }

    fn confirms_ownership(_: &Etcd, _: LocalTime, response: &Response) -> bool {
        response.ok().is_some_and(|reply| *reply != Reply::Nil)
    }
}

impl SessionProtocol for Config {
    type Data = QueueKey;

    const HEARTBEAT: Operation = Operation::KeepAlive;
    const CLOSE: Operation = Operation::Revoke;

    fn heartbeat_command(&self, lease: u64) -> Command {
        self.keep_alive(lease)
    }

    fn close_command(&self, lease: u64) -> Command {
        self.revoke(lease)
    }

    /// With `reacquire`, the client relies on etcd to report expiry instead of timing out locally.
    fn session_timeout(client: &Etcd) -> Option<Span> {
        (!client.config.reacquire).then_some(client.config.common.params.ttl)
    }

    /// A waiter does not start over. It detects the expiry when it rereads its key.
    fn on_session_expired(client: &mut Etcd, now: LocalTime) {
        if client.config.reacquire && client.holds_lock() {
            return client.pending.send(now, Operation::Regrant, client.config.grant());
        }
        client.stop_heartbeats();
        client.mark_lost();
    }
}

/// Completes the acquire once the client has reached the head of the queue.
fn on_queue_head(client: &mut Etcd, now: LocalTime, attempt: Attempt) {
    client.state = State::Idle;
    let Some(session) = client.protocol_state else { return client.fail_acquire(now, LockFailure::Expired) };
    if let Some(hold) = &mut client.hold {
        hold.depth += 1;
        let count = hold.depth;
        return client.pending.emit(LockEvent::Reentered { count });
    }
    let valid_for = client.valid_for(now);
    client.finish_acquire(attempt, Some(Token::Fencing(session.data.revision)), valid_for);
}

/// Continues to replace an expired lease. If the queue is empty, the application only sees a successful renewal.
fn on_reacquire_response(client: &mut Etcd, now: LocalTime, operation: Operation, response: &Response) {
    let held = client.hold.filter(|_| client.holds_lock());
    let (Some(hold), Some(reply)) = (held, response.ok()) else { return client.mark_lost() };
    if operation == Operation::Regrant {
        let Some(lease) = parse_lease(reply) else {
            client.protocol_state = None;
            return client.mark_lost();
        };
        client.on_session_opened(now, lease);
        return client.pending.send(now, Operation::Requeue, client.config.enqueue(lease, hold.number));
    }
    match (parse_position(reply), &mut client.protocol_state) {
        (Some(position), Some(session)) if position.is_first => {
            session.data.revision = position.revision;
            client.emit_renewal(now);
        }
        _ => {
            client.mark_lost();
            client.close_session(now);
        }
    }
}
