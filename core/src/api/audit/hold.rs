//! One client's use of a lock, as far as the log shows it.

use std::sync::Arc;

use super::request::{Access, MIN_TOKEN_BYTES, Request};
use crate::history::Phase;
use crate::servers::redis::{Entry, Redis, Value};
use crate::time::{LocalTime, Span, Time};
use crate::wire::{Bytes, Command, Reply};

/// A longer value is data, not an owner token.
const MAX_TOKEN_BYTES: usize = 256;

/// A hold keeps this many steps. Beyond that, it forgets its earliest renewals.
const MAX_STEPS: usize = 24;

/// A lease and its holder's requests.
#[derive(Clone, Debug)]
pub(super) struct Hold {
    pub key: Bytes,
    /// The stored value, or the field of a hash.
    pub token: Bytes,
    /// The first one is the successful attempt.
    pub steps: Vec<Step>,
    /// The first length of the lease.
    pub ttl: Option<Span>,
    /// The time of the client's first attempt.
    pub asked: Time,
    /// Whether the attempt may have failed: the key's earlier state was unknown, or another lease was just expiring.
    pub is_doubtful: bool,
    /// Whether the holder's last request was a script whose commands are not in the log.
    pub is_unobserved: bool,
    /// A model of the server, with this key only.
    pub store: Redis,
}

/// A request and what it did to the lock.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub request: Arc<Request>,
    pub phase: Phase,
    pub change: Change,
    /// The model's reply to a plain command.
    pub reply: Option<Reply>,
}

impl Step {
    /// Returns whether a read asks for the value. Waiters ask whether the key exists, and for how long.
    pub fn returns_value(&self) -> bool {
        !matches!(self.reply, Some(Reply::Integer(_)))
    }
}

/// What a request did to the current lease, whoever held it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    None,
    /// The lease now ends at this time, or never.
    Expiry(Option<Time>),
    /// The key is gone.
    Deleted,
    /// The key has another owner token.
    Replaced,
}

impl Hold {
    /// Returns the hold that `request` begins if the key is free. There is none if it does not store one owner token.
    pub fn begin(key: &Bytes, request: &Arc<Request>) -> Option<Hold> {
        let mut store = Redis::default();
        let reply = execute(&mut store, key, request);
        let entry = store.entry(key)?;
        let token = token(entry).filter(|token| token.len() <= MAX_TOKEN_BYTES)?.clone();
        // Every use of a hash names a field, so an ordinary field would pass for a token.
        if matches!(entry.value, Value::Hash(_)) && !(request.is_script && token.len() >= MIN_TOKEN_BYTES) {
            return None;
        }
        let (ttl, change) = (length(entry, request.at), Change::Expiry(expiry(entry)));
        let steps = vec![Step { request: request.clone(), phase: Phase::Acquire, change, reply }];
        let (asked, is_doubtful, is_unobserved) = (request.at, false, false);
        Some(Hold { key: key.clone(), token, steps, ttl, asked, is_doubtful, is_unobserved, store })
    }

    /// Returns the hold of a script that writes a lease without testing its key, as a queue does for the job it pops.
    pub fn assigned(key: &Bytes, request: &Arc<Request>) -> Option<Hold> {
        let hold = request.is_script.then(|| Hold::begin(key, request))?;
        hold.filter(|hold| hold.has_unique_token() && hold.ttl.is_some())
    }

    /// Returns the successful attempt.
    pub fn acquire(&self) -> &Request {
        &self.steps[0].request
    }

    /// Returns the last request.
    pub fn last(&self) -> &Request {
        &self.steps[self.steps.len() - 1].request
    }

    /// Returns whether the token is long enough to tell one client from another.
    pub fn has_unique_token(&self) -> bool {
        self.token.len() >= MIN_TOKEN_BYTES
    }

    /// Returns how the successful attempt used the key.
    pub fn access(&self) -> Access {
        Access::of(&self.acquire().commands_on(&self.key))
    }

    /// Returns the first time at which the lease has ended.
    pub fn expires_at(&self) -> Option<Time> {
        self.store.entry(&self.key).and_then(expiry)
    }

    /// Runs anybody's request on the lease, which the log has shown to be valid, whatever its expiry in the model.
    pub fn apply(&mut self, request: &Arc<Request>) -> Step {
        let before = self.expires_at();
        if before.is_some_and(|end| end <= request.at) {
            let (start, millis) = (local(self.acquire().at), (request.at.0 / 1_000).to_string());
            self.store.execute(start, None, &Command::new([b"PEXPIREAT", self.key.as_slice(), millis.as_bytes()]));
        }
        let reply = execute(&mut self.store, &self.key, request);
        let (phase, change) = match self.store.entry(&self.key) {
            None => (Phase::Release, Change::Deleted),
            Some(entry) if token(entry) != Some(&self.token) => (Phase::Renew, Change::Replaced),
            Some(entry) if expiry(entry) == before => (Phase::Check, Change::None),
            Some(entry) if self.ttl.is_none() => {
                self.ttl = length(entry, request.at);
                (Phase::Acquire, Change::Expiry(expiry(entry)))
            }
            Some(entry) => (Phase::Renew, Change::Expiry(expiry(entry))),
        };
        Step { request: request.clone(), phase, change, reply }
    }

    /// Returns the step of a request that changes nothing, given the current lease if there is one.
    pub fn observe(current: Option<&Hold>, key: &Bytes, request: &Arc<Request>, phase: Phase) -> Step {
        let reply = execute(&mut current.map(|hold| hold.store.clone()).unwrap_or_default(), key, request);
        Step { request: request.clone(), phase, change: Change::None, reply }
    }

    /// Adds a request of the holder. The step before a forgotten one inherits its effect, so the lease has no gap.
    pub fn add(&mut self, step: Step) {
        if self.steps.len() == MAX_STEPS {
            let forgotten = self.steps.remove(MAX_STEPS / 4);
            if forgotten.change != Change::None {
                self.steps[MAX_STEPS / 4 - 1].change = forgotten.change;
            }
        }
        self.is_unobserved = false;
        self.steps.push(step);
    }
}

/// Applies the logged commands, and never a script itself: its branches in the log are better evidence than the model.
fn execute(store: &mut Redis, key: &Bytes, request: &Request) -> Option<Reply> {
    let replies = request.commands_on(key).into_iter().map(|command| store.execute(local(request.at), None, command));
    replies.fold(None, |_, execution| execution.reply().cloned()).filter(|_| !request.is_script)
}

/// Returns a Unix time as the reading of a clock.
pub(super) fn local(at: Time) -> LocalTime {
    LocalTime { wall: at.0.cast_signed(), monotonic: at.0.cast_signed() }
}

fn token(entry: &Entry) -> Option<&Bytes> {
    match &entry.value {
        Value::Text(value) => Some(value),
        Value::Hash(fields) if fields.len() == 1 => Some(&fields[0].0),
        Value::Hash(_) | Value::List(_) | Value::Set(_) | Value::SortedSet(_) => None,
    }
}

fn expiry(entry: &Entry) -> Option<Time> {
    entry.expires_at.map(|millis| Time(millis.saturating_add(1).saturating_mul(1_000).max(0).cast_unsigned()))
}

fn length(entry: &Entry, now: Time) -> Option<Span> {
    expiry(entry).map(|end| end.since(Time((now.0 / 1_000 + 1) * 1_000)))
}
