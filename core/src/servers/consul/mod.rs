//! Models a Consul cluster as a single server: sessions, key locking, blocking queries and lock-delay.
//!
//! A *session* has a TTL that its owner renews. A session that *acquires* a key holds it until it releases the key or
//! is invalidated. After an invalidation, the key cannot be acquired for the session's *lock-delay*, which gives the
//! old holder time to notice. Every write has an index, and a blocking query waits for a key's index to increase.
//!
//! # Commands
//!
//! The syntax follows the `consul` CLI, with options first:
//!
//! - `session create -ttl=15s -lock-delay=15s`, `session renew ID`, `session destroy ID`
//! - `kv put -acquire=ID KEY VALUE` and `kv put -release=ID KEY` return 1 on success and 0 otherwise.
//! - `kv get KEY` returns the value, the session (empty if unlocked), `LockIndex` and `ModifyIndex`. With `-index=N
//!   -wait=15s`, it blocks until `ModifyIndex` exceeds N or the wait times out.
//! - `kv delete KEY`
//!
//! # Limitations
//!
//! Sessions always use the `release` behavior and have no health checks. They expire exactly at their TTL, while a real
//! cluster can take up to twice as long. Source: the Consul documentation on sessions and the KV API.

#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};

use litemap::LiteMap;

use super::lease::{LeaseId, Leases};
use super::service::{Delivery, Execution, Outcome, Service};
use crate::time::{LocalClock, LocalTime, Span, Time, add_span};
use crate::wire::{ClientId, Command, Record, RecordValue, Records, Reply};

/// The session TTLs that Consul accepts.
const TTL_RANGE: std::ops::RangeInclusive<Span> = Span::from_secs(10)..=Span::from_secs(86_400);

type SessionId = LeaseId;

/// A Consul cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Consul {
    keys: LiteMap<String, Entry>,
    /// The index of the latest write.
    index: u64,
    sessions: Leases<Session>,
    /// The end of each key's lock-delay, in microseconds on the leader's monotonic clock.
    lock_delays: LiteMap<String, i64>,
    /// Pending blocking queries.
    queries: Vec<Query>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Session {
    lock_delay: Span,
    created_by: Option<ClientId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    value: String,
    session: Option<SessionId>,
    /// The number of times the key has been acquired.
    lock_index: u64,
    modify_index: u64,
    create_index: u64,
    created_by: Option<ClientId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Query {
    client: ClientId,
    key: String,
    index: u64,
}

impl Consul {
    fn run(&mut self, now: LocalTime, client: Option<ClientId>, args: &[&str]) -> Option<Outcome> {
        Some(Outcome::Reply(match *args {
            ["session", "create", ttl, delay] => {
                let (ttl, lock_delay) = (parse_duration(ttl, "-ttl=")?, parse_duration(delay, "-lock-delay=")?);
                if TTL_RANGE.contains(&ttl) {
                    let session = Session { lock_delay, created_by: client };
                    Reply::bulk(self.sessions.grant(now.monotonic, ttl, session).to_string())
                } else {
                    Reply::Error("500 Invalid Session TTL, must be between 10s and 24h".into())
                }
            }
            ["session", "renew", session] => match self.sessions.renew(now.monotonic, session.parse().ok()?) {
                Some(_) => Reply::ok(),
                None => Reply::Error("404 Session id not found".into()),
            },
            ["session", "destroy", session] => {
                let id = session.parse().ok()?;
                if let Some(session) = self.sessions.revoke(id) {
                    self.release_all(now, id, session.lock_delay);
                }
                Reply::ok()
            }
            ["kv", "put", option, key, value] => {
                let session = option.strip_prefix("-acquire=")?.parse().ok()?;
                self.acquire(now, client, session, key, value)
            }
            ["kv", "put", option, key] => self.release(option.strip_prefix("-release=")?.parse().ok()?, key),
            ["kv", "get", key] => self.get(key),
            ["kv", "get", index, wait, key] => {
                let (index, wait) = (index.strip_prefix("-index=")?.parse().ok()?, parse_duration(wait, "-wait=")?);
                let has_changed = self.keys.get(key).is_none_or(|entry| entry.modify_index > index);
                match client {
                    Some(client) if !has_changed => {
                        self.queries.push(Query { client, key: key.to_owned(), index });
                        return Some(Outcome::Blocked { timeout: Some(wait) });
                    }
                    _ => self.get(key),
                }
            }
            ["kv", "delete", key] => {
                self.keys.remove(key);
                Reply::ok()
            }
            _ => return None,
        }))
    }

    fn acquire(
        &mut self,
        now: LocalTime,
        client: Option<ClientId>,
        session: SessionId,
        key: &str,
        value: &str,
    ) -> Reply {
        if !self.sessions.is_active(session) {
            return Reply::Error("500 invalid session".into());
        }
        let is_delayed = self.lock_delays.get(key).is_some_and(|until| *until > now.monotonic);
        let holder = self.keys.get(key).and_then(|entry| entry.session);
        if holder.is_some_and(|holder| holder != session) || (holder.is_none() && is_delayed) {
            return Reply::Integer(0);
        }
        self.index += 1;
        let index = self.index;
        let new_entry = || Entry {
            value: String::new(),
            session: None,
            lock_index: 0,
            modify_index: index,
            create_index: index,
            created_by: client,
        };
        let entry = self.keys.entry(key.to_owned()).or_insert_with(new_entry);
        // Acquiring a key again from the same session only updates the value.
        if entry.session.is_none() {
            entry.lock_index += 1;
        }
        (entry.value, entry.session, entry.modify_index) = (value.to_owned(), Some(session), index);
        Reply::Integer(1)
    }

    fn release(&mut self, session: SessionId, key: &str) -> Reply {
        let Some(entry) = self.keys.get_mut(key).filter(|entry| entry.session == Some(session)) else {
            return Reply::Integer(0);
        };
        self.index += 1;
        (entry.session, entry.modify_index) = (None, self.index);
        Reply::Integer(1)
    }

    /// Releases the keys of an invalidated session and starts their lock-delay.
    fn release_all(&mut self, now: LocalTime, session: SessionId, delay: Span) {
        for (key, entry) in self.keys.iter_mut().filter(|(_, entry)| entry.session == Some(session)) {
            self.index += 1;
            (entry.session, entry.modify_index) = (None, self.index);
            self.lock_delays.insert(key.clone(), add_span(now.monotonic, delay));
        }
    }

    fn expire_sessions(&mut self, now: LocalTime) {
        for (id, session) in self.sessions.remove_expired(now.monotonic) {
            self.release_all(now, id, session.lock_delay);
        }
        self.lock_delays.retain(|_, until| *until > now.monotonic);
    }

    fn get(&self, key: &str) -> Reply {
        let number = |number: u64| Reply::Integer(i64::try_from(number).unwrap_or(i64::MAX));
        self.keys.get(key).map_or(Reply::Nil, |entry| {
            let session = entry.session.map(|session| session.to_string()).unwrap_or_default();
            let (lock_index, modify_index) = (number(entry.lock_index), number(entry.modify_index));
            Reply::Array(vec![Reply::bulk(&entry.value), Reply::bulk(session), lock_index, modify_index])
        })
    }

    /// Completes the blocking queries whose key has changed.
    fn complete_queries(&mut self) -> Vec<Delivery> {
        let has_changed =
            |query: &Query| self.keys.get(&query.key).is_none_or(|entry| entry.modify_index > query.index);
        let (due, rest): (Vec<Query>, Vec<Query>) = self.queries.iter().cloned().partition(has_changed);
        self.queries = rest;
        let to_delivery =
            |query: Query| Delivery { client: query.client, message: self.get(&query.key), is_reply: true };
        due.into_iter().map(to_delivery).collect()
    }
}

/// Parses a duration option such as `-ttl=15s`.
fn parse_duration(arg: &str, option: &str) -> Option<Span> {
    arg.strip_prefix(option)?.parse().ok()
}

impl Service for Consul {
    fn execute(&mut self, now: LocalTime, client: Option<ClientId>, command: &Command) -> Execution {
        self.expire_sessions(now);
        let args = command.str_args().unwrap_or_default();
        let outcome =
            self.run(now, client, &args).unwrap_or_else(|| Outcome::Reply(super::unsupported::reply("400", command)));
        Execution { outcome, deliveries: self.complete_queries() }
    }

    fn time_out(&mut self, _now: LocalTime, client: ClientId) -> Reply {
        let position = self.queries.iter().position(|query| query.client == client);
        position.map_or(Reply::Nil, |position| {
            let query = self.queries.remove(position);
            self.get(&query.key)
        })
    }

    fn disconnect(&mut self, _now: LocalTime, client: ClientId) -> Vec<Delivery> {
        self.queries.retain(|query| query.client != client);
        Vec::new()
    }

    fn expire(&mut self, now: LocalTime) -> Vec<Delivery> {
        self.expire_sessions(now);
        self.complete_queries()
    }

    /// Sessions do not expire while there is no leader.
    fn stop(&mut self, _now: LocalTime) {
        self.queries.clear();
        self.sessions.suspend_expiry();
    }

    /// A new leader resets every session's TTL. Lock-delays are not replicated, so they are lost.
    fn restart(&mut self, now: LocalTime, data_kept: bool) {
        if !data_kept {
            *self = Consul::default();
        }
        self.lock_delays.clear();
        self.sessions.renew_all(now.monotonic);
    }

    /// Returns the keys, plus a `session/ID` record for each session.
    fn records(&self, clock: &LocalClock, now: Time) -> Records {
        let keys = self.keys.iter().map(|(key, entry)| {
            let session = entry.session.map(|session| session.to_string()).unwrap_or_default();
            let fields = [
                ("Value", entry.value.clone()),
                ("Session", session),
                ("LockIndex", entry.lock_index.to_string()),
                ("ModifyIndex", entry.modify_index.to_string()),
            ];
            let fields = fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
            let (created_by, generation) = (entry.created_by, entry.create_index);
            (key.clone(), Record { value: RecordValue::Fields(fields), expires_at: None, created_by, generation })
        });
        let sessions = self.sessions.iter().map(|(id, ttl, session)| {
            let value = RecordValue::Text(format!("TTL {ttl}"));
            let expires_at = self.sessions.expiry(id).map(|expiry| clock.time_at_monotonic(now, expiry));
            (format!("session/{id}"), Record { value, expires_at, created_by: session.created_by, generation: id })
        });
        keys.chain(sessions).collect()
    }

    /// A session that holds no key is no lease, and the end of a lock-delay changes no record.
    fn hidden_expiries(&self, clock: &LocalClock, now: Time) -> Vec<Time> {
        let expiries = self.sessions.expiries().chain(self.lock_delays.values().copied());
        expiries.map(|expiry| clock.time_at_monotonic(now, expiry)).collect()
    }

    fn hash_state<H: Hasher>(&self, now: LocalTime, hasher: &mut H) {
        let Consul { keys, index, sessions, lock_delays, queries } = self;
        (keys.len(), lock_delays.len(), queries.len()).hash(hasher);
        for (key, entry) in keys.iter() {
            // `create_index` only identifies the record to observers. No reply contains it.
            let Entry { value, session, lock_index, modify_index, create_index: _, created_by } = entry;
            (key, value, session, created_by, lock_index).hash(hasher);
            modify_index.hash(hasher);
        }
        index.hash(hasher);
        sessions.hash_state(now.monotonic, hasher);
        for (key, until) in lock_delays.iter() {
            (key, until - now.monotonic).hash(hasher);
        }
        for Query { client, key, index } in queries {
            (client, key, index).hash(hasher);
        }
    }
}
