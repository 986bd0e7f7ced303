//! The lock of Consul's Go API package, in which a session acquires a key.
//!
//! The client renews its session every TTL/2. Waiters watch the key with a blocking query. If the holder's session is
//! invalidated, Consul refuses to grant the key for the duration of the lock-delay. This grace period only helps if the
//! old holder notices the loss in time.
//!
//! Sources: "Sessions" in the Consul documentation, `api/lock.go`, and Consul issue 9788.

mod config;
mod spec;
#[cfg(test)]
mod tests;

use config::{Config, Operation};
pub(super) use spec::spec;

use super::single_service::{Attempt, CommonConfig, Protocol, Reentrancy, Response, ServiceClient, SessionProtocol};
use crate::history::{LockEvent, LockFailure, Token};
use crate::time::{LocalTime, Span};
use crate::wire::{Command, Reply};

/// A client of the Consul lock. It creates a session for each hold.
pub type Consul = ServiceClient<Config>;

/// The result of `kv get`.
struct KvEntry {
    session: Option<u64>,
    lock_index: u64,
    modify_index: u64,
}

impl Protocol for Config {
    type Operation = Operation;
    type State = Option<super::single_service::Session<()>>;

    /// The library refuses a second acquire of the same lock.
    const REENTRANCY: Reentrancy = Reentrancy::Refused;

    fn common(&self) -> &CommonConfig {
        &self.common
    }

    fn try_acquire(client: &mut Consul, now: LocalTime, attempt: Attempt) {
        let (operation, command) = match &client.protocol_state {
            None => (Operation::Create, client.config.create()),
            Some(session) => (Operation::Acquire, client.config.acquire(session.id, attempt.number)),
        };
        client.pending.send(now, operation, command);
    }

    fn on_acquire_response(
        client: &mut Consul,
        now: LocalTime,
        attempt: Attempt,
        operation: Operation,
        response: &Response,
    ) {
        let Some(reply) = response.ok() else {
            let reason = response.failure().expect("an unsuccessful response has a failure reason");
            return match (operation, response) {
                // Consul rejected the TTL, so a retry would also fail.
                (Operation::Create, Response::Reply(_)) => client.fail_acquire(now, reason),
                // The session has expired. The next attempt creates a new one.
                (_, Response::Reply(_)) => {
                    client.protocol_state = None;
                    client.schedule_retry(now, attempt, reason);
                }
                (_, Response::NoReply(_)) => client.schedule_retry(now, attempt, reason),
            };
        };
        match operation {
            Operation::Create => match reply.integer().and_then(|id| u64::try_from(id).ok()) {
                Some(id) => {
                    client.on_session_opened(now, id);
                    client.try_acquire(now, attempt);
                }
                None => client.fail_acquire(now, LockFailure::NotHolder),
            },
            Operation::Acquire => {
                let operation = if reply.integer() == Some(1) { Operation::ReadIndex } else { Operation::ReadHolder };
                client.pending.send(now, operation, client.config.get());
            }
            Operation::ReadIndex => match parse_entry(reply).filter(|entry| is_held_by(client, entry)) {
                Some(entry) => {
                    let valid_for = client.valid_for(now);
                    client.finish_acquire(attempt, Some(Token::Fencing(entry.lock_index)), valid_for);
                }
                None => client.schedule_retry(now, attempt, LockFailure::Expired),
            },
            _ => on_contention(client, now, attempt, operation, parse_entry(reply)),
        }
    }

    fn abort_acquire(client: &mut Consul, now: LocalTime) {
        client.close_session(now);
    }

    fn on_renewal_timer(client: &mut Consul, now: LocalTime) {
        client.on_heartbeat_timer(now);
    }

    fn renewal_deadline(client: &Consul) -> Option<i64> {
        client.session_deadline()
    }

    fn on_renew_response(client: &mut Consul, now: LocalTime, _: Operation, response: &Response) {
        if client.protocol_state.is_some() {
            client.on_heartbeat_response(now, response);
        }
    }

    fn start_release(client: &mut Consul, now: LocalTime) {
        client.send_in_session(now, Operation::Release, Config::release);
    }

    fn on_release_response(client: &mut Consul, now: LocalTime, operation: Operation, response: &Response) {
        if operation != Operation::Release {
            return;
        }
        client.close_session(now);
        client.finish_release(match response.failure() {
            Some(reason) => LockEvent::ReleaseFailed { reason },
            None if response.ok().and_then(Reply::integer) == Some(1) => LockEvent::Released,
            None => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
        });
    }

    fn start_check(client: &mut Consul, now: LocalTime) {
        client.pending.send(now, Operation::Check, client.config.get());
    }

    fn confirms_ownership(client: &Consul, _: LocalTime, response: &Response) -> bool {
        response.ok().and_then(parse_entry).is_some_and(|entry| is_held_by(client, &entry))
    }
}

impl SessionProtocol for Config {
    type Data = ();

    const HEARTBEAT: Operation = Operation::Renew;
    const CLOSE: Operation = Operation::Destroy;

    fn heartbeat_command(&self, session: u64) -> Command {
        self.session_command("renew", session)
    }

    fn close_command(&self, session: u64) -> Command {
        self.session_command("destroy", session)
    }

    fn session_timeout(client: &Consul) -> Option<Span> {
        Some(client.config.common.params.ttl)
    }
}

fn on_contention(client: &mut Consul, now: LocalTime, attempt: Attempt, operation: Operation, entry: Option<KvEntry>) {
    match entry {
        Some(KvEntry { session: Some(_), .. }) if attempt.deadline_passed(now.monotonic) => {
            client.fail_acquire(now, LockFailure::Held)
        }
        Some(KvEntry { session: Some(_), modify_index, .. }) => {
            client.pending.send(now, Operation::Watch, client.config.watch(modify_index));
        }
        // The key was just released.
        _ if operation == Operation::Watch => client.try_acquire(now, attempt),
        // The key is free but the acquire failed, so the lock-delay is in effect.
        _ => client.schedule_retry(now, attempt, LockFailure::Held),
    }
}

fn parse_entry(reply: &Reply) -> Option<KvEntry> {
    let Reply::Array(items) = reply else { return None };
    let [_, session, lock_index, modify_index] = &items[..] else { return None };
    let number = |reply: &Reply| reply.integer().and_then(|number| u64::try_from(number).ok());
    Some(KvEntry { session: number(session), lock_index: number(lock_index)?, modify_index: number(modify_index)? })
}

/// Returns whether the client's session holds the key.
fn is_held_by(client: &Consul, entry: &KvEntry) -> bool {
    entry.session.is_some() && entry.session == client.protocol_state.map(|session| session.id)
}
