//! One client's use of a lock, as far as the log shows it.

use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::{LocalTime, Span, Time};
use locklab_history::wire::{Bytes, Command, Reply};
use locklab_servers::redis::{Entry, Redis, Value};

use super::access::Access;
use super::durations::MICROS_PER_MILLI;
use super::request::{MIN_TOKEN_BYTES, Request};

/// A longer value is data, not an owner token.
const MAX_TOKEN_BYTES: usize = 256;

/// A hold keeps this many steps. Beyond that, each new step displaces the one at [`FORGOTTEN_STEP`].
const MAX_STEPS: usize = 24;

/// The index of the step that a full hold forgets. The steps before it show the acquire and the first renewals.
const FORGOTTEN_STEP: usize = MAX_STEPS / 4;

/// A lease and its holder's requests.
#[derive(Clone, Debug)]
pub(super) struct Hold {
    pub key: Bytes,
    /// The stored value, or the field of a hash.
    pub token: Bytes,
    /// The holder's requests. The first one is the successful attempt.
    pub steps: Vec<Step>,
    /// The length of the lease when it first got an expiry.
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
    /// Returns whether a read asks for the value. An integer answers a waiter's `EXISTS` or `PTTL` instead.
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
        let is_hash = matches!(entry.value, Value::Hash(_));
        let field_may_be_token = request.is_script && token.len() >= MIN_TOKEN_BYTES;
        if is_hash && !field_may_be_token {
            return None;
        }
        let change = Change::Expiry(expiry(entry));
        Some(Hold {
            key: key.clone(),
            token,
            steps: vec![Step { request: request.clone(), phase: Phase::Acquire, change, reply }],
            ttl: time_to_live(entry, request.at),
            asked: request.at,
            is_doubtful: false,
            is_unobserved: false,
            store,
        })
    }

    /// Returns the hold of a script that writes a lease without testing its key, as a queue does for the job it pops.
    pub fn assigned(key: &Bytes, request: &Arc<Request>) -> Option<Hold> {
        if !request.is_script {
            return None;
        }
        Hold::begin(key, request).filter(|hold| hold.has_unique_token() && hold.ttl.is_some())
    }

    /// Returns the successful attempt.
    pub fn acquire(&self) -> &Request {
        &self.steps[0].request
    }

    /// Returns the last request.
    pub fn last(&self) -> &Request {
        &self.steps.last().expect("a hold begins with its acquire").request
    }

    /// Returns the steps after the successful attempt.
    pub fn later_steps(&self) -> &[Step] {
        &self.steps[1..]
    }

    /// Returns whether the token is long enough to tell one client from another.
    pub fn has_unique_token(&self) -> bool {
        self.token.len() >= MIN_TOKEN_BYTES
    }

    /// Returns whether `request` came on the connection of the acquire.
    pub fn shares_connection(&self, request: &Request) -> bool {
        self.acquire().source == request.source
    }

    /// Returns how the successful attempt used the key.
    pub fn access(&self) -> Access {
        Access::of(&self.acquire().commands_on(&self.key))
    }

    /// Returns the first time at which the lease has ended.
    pub fn expires_at(&self) -> Option<Time> {
        self.store.entry(&self.key).and_then(expiry)
    }

    /// Runs a request of any client on the lease.
    ///
    /// The log has shown the lease to be valid, so the request finds it even if it has expired in the model.
    pub fn apply(&mut self, request: &Arc<Request>) -> Step {
        let old_expiry = self.expires_at();
        if old_expiry.is_some_and(|end| end <= request.at) {
            self.extend_until(request.at);
        }
        let reply = execute(&mut self.store, &self.key, request);
        let entry = self.store.entry(&self.key);
        let change = match entry {
            None => Change::Deleted,
            Some(entry) if token(entry) != Some(&self.token) => Change::Replaced,
            Some(entry) if expiry(entry) == old_expiry => Change::None,
            Some(entry) => Change::Expiry(expiry(entry)),
        };
        let phase = match change {
            Change::Deleted => Phase::Release,
            Change::None => Phase::Check,
            // The first expiry completes the acquire, as in `SETNX` followed by `EXPIRE`.
            Change::Expiry(_) if self.ttl.is_none() => {
                self.ttl = entry.and_then(|entry| time_to_live(entry, request.at));
                Phase::Acquire
            }
            Change::Expiry(_) | Change::Replaced => Phase::Renew,
        };
        Step { request: request.clone(), phase, change, reply }
    }

    /// Keeps the model's key alive at `time`. The command runs at the time of the acquire, before the key expired.
    fn extend_until(&mut self, time: Time) {
        let start = local(self.acquire().at);
        let millis = (time.0 / MICROS_PER_MILLI).to_string();
        self.store.execute(start, None, &Command::new([b"PEXPIREAT", self.key.as_slice(), millis.as_bytes()]));
    }

    /// Returns the step of a request that changes nothing, given the current lease if there is one.
    pub fn observe(current: Option<&Hold>, key: &Bytes, request: &Arc<Request>, phase: Phase) -> Step {
        let mut store = current.map(|hold| hold.store.clone()).unwrap_or_default();
        let reply = execute(&mut store, key, request);
        Step { request: request.clone(), phase, change: Change::None, reply }
    }

    /// Returns the step of a plain read. It is labelled as the owner check of a release until a change follows it.
    pub fn observe_read(current: Option<&Hold>, key: &Bytes, request: &Arc<Request>) -> Step {
        Hold::observe(current, key, request, Phase::Release)
    }

    /// Adds a request of the holder. The step before a forgotten one inherits its effect, so the lease has no gap.
    pub fn add(&mut self, step: Step) {
        if self.steps.len() == MAX_STEPS {
            let forgotten = self.steps.remove(FORGOTTEN_STEP);
            if forgotten.change != Change::None {
                self.steps[FORGOTTEN_STEP - 1].change = forgotten.change;
            }
        }
        self.is_unobserved = false;
        self.steps.push(step);
    }
}

/// Runs the logged commands of a request on the model, and returns the reply unless the request is a script.
///
/// A script itself is never run: the branches that it took in the log are better evidence than the model.
fn execute(store: &mut Redis, key: &Bytes, request: &Request) -> Option<Reply> {
    let mut reply = None;
    for command in request.commands_on(key) {
        reply = store.execute(local(request.at), None, command).reply().cloned();
    }
    if request.is_script { None } else { reply }
}

/// Returns a Unix time as the reading of a clock.
pub(super) fn local(at: Time) -> LocalTime {
    LocalTime { wall: at.0.cast_signed(), monotonic: at.0.cast_signed() }
}

/// Returns the owner token of an entry: the value of a string, or the only field of a hash.
fn token(entry: &Entry) -> Option<&Bytes> {
    match &entry.value {
        Value::Text(value) => Some(value),
        Value::Hash(fields) if fields.len() == 1 => fields.first().map(|(field, _)| field),
        Value::Hash(_) | Value::List(_) | Value::Set(_) | Value::SortedSet(_) => None,
    }
}

/// Returns the first time at which an entry is gone. Redis keeps a key through the millisecond of its expiry.
fn expiry(entry: &Entry) -> Option<Time> {
    let millis = entry.expires_at?.saturating_add(1);
    let micros = millis.saturating_mul(MICROS_PER_MILLI.cast_signed());
    Some(Time(micros.max(0).cast_unsigned()))
}

/// Returns the TTL of an entry at `now`, in whole milliseconds.
fn time_to_live(entry: &Entry, now: Time) -> Option<Span> {
    let end = expiry(entry)?;
    // `end` is a millisecond after the stored expiry, so the count starts a millisecond later too.
    let next_millisecond = Time((now.0 / MICROS_PER_MILLI + 1) * MICROS_PER_MILLI);
    Some(end.since(next_millisecond))
}
