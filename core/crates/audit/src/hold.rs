//! A [`Hold`] and the requests that belong to it.
//!
//! The lock is stored in an [`Entry`], which is a key or one of its members. The log has no replies, so each hold runs
//! the requests on its own model of that entry, a [`Store`]. The entry's *owners* are the tokens in it: the value of a
//! string, or the members of a collection.

use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{Bytes, Reply};

use super::access::Access;
use super::durations::MICROS_PER_MILLI;
use super::entry::Entry;
use super::request::{MIN_TOKEN_BYTES, Request};
use super::store::Store;
use super::syntax::Verb;

/// How far a real expiry can be from the model's, with room for a busy server.
pub(super) const EXPIRY_ERROR: Span = Span::from_millis(10);

/// A holder that replaces its value with one of these, such as a count of no holders, frees the entry.
const VACANT_VALUES: [&[u8]; 2] = [b"0", b""];

/// A longer value is data, not an owner token.
const MAX_TOKEN_BYTES: usize = 256;

/// A hold keeps this many steps. Beyond that, each new step displaces the one at [`FORGOTTEN_STEP`].
const MAX_STEPS: usize = 24;

/// The index of the step that a full hold forgets. The steps before it show the acquire and the first renewals.
const FORGOTTEN_STEP: usize = MAX_STEPS / 4;

/// A *hold*: one client's use of a lock from acquire to release, as far as the log shows it.
#[derive(Clone, Debug)]
pub(super) struct Hold {
    /// The stored value, or the holder's member of a collection. Empty if there is none, or the log does not show it.
    pub token: Bytes,
    /// Whether the token is a member of a collection.
    pub is_in_collection: bool,
    /// Whether the stored value or score contains a timestamp, which clients may use in place of a TTL.
    pub has_time: bool,
    /// Whether the lease is a member of a sorted set, and its score is the time at which the lease ends.
    pub has_deadline: bool,
    pub start: Start,
    /// The separate read with which the client found the entry free, as in `GET` followed by `SET`.
    pub test: Option<Step>,
    /// The holder's requests. The first one is the successful attempt, unless the start is unseen.
    pub steps: Vec<Step>,
    /// The first instant at which the lease is no longer valid.
    pub expires_at: Option<Time>,
    /// The length of the lease when it first got an expiry, or when a script shortened it.
    pub ttl: Option<Span>,
    /// The time of the client's first attempt.
    pub waiting_since: Time,
    /// Whether the acquire may have failed: the key's earlier state was unknown, or another lease was just expiring.
    pub is_doubtful: bool,
    /// Whether the log may hide a renewal or release: a script's commands are missing, or a line was unreadable.
    pub is_unobserved: bool,
    /// Set if another client has shortened the lease, and the holder has not renewed it since.
    pub shortening: Option<Shortening>,
    pub store: Store,
}

/// A request that cut a lease short, without its token and on another connection.
#[derive(Clone, Debug)]
pub(super) struct Shortening {
    pub request: Arc<Request>,
    /// When the lease would have ended otherwise.
    pub former_end: Time,
}

/// Whether the first step of a hold is its acquire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    Seen,
    /// A script read and wrote an entry whose state was unknown. Both an acquire and a renewal can do that.
    Ambiguous,
    /// The first step is a renewal, so the hold began earlier.
    Unseen,
}

/// A request and what it did to the lock.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub request: Arc<Request>,
    pub phase: Phase,
    pub change: Change,
    /// The model's reply to the last command.
    pub reply: Option<Reply>,
}

impl Step {
    /// Returns whether a read returns the value, as `GET` does, and not an integer, as `EXISTS` and `PTTL` do.
    pub fn returns_value(&self) -> bool {
        !matches!(self.reply, Some(Reply::Integer(_)))
    }

    /// Returns whether a write is also a read, because it returns the old value as `GETDEL` does.
    pub fn returns_old_value(&self) -> bool {
        !self.request.is_script && matches!(self.reply, Some(Reply::Bulk(_)))
    }
}

/// What a request did to the current lease, whoever held it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    None,
    /// The lease now ends at this time, or never.
    Expiry(Option<Time>),
    /// The entry is free.
    Deleted,
    /// The key has another owner token.
    Replaced,
}

impl Hold {
    /// Returns the hold that `request` begins if the entry is free. `None` unless it stores exactly one owner token.
    pub fn from_acquire(entry: &Entry, request: &Arc<Request>) -> Option<Hold> {
        let mut store = Store::empty(entry);
        let reply = store.execute(request);
        let mut owners = store.owners();
        if store.is_collection() {
            // A member that the client has not sent, such as `mode`, is the lock's bookkeeping and not an owner.
            owners.retain(|member| request.may_be_token(member) && request.presents(member));
        }
        let [token] = owners.try_into().ok()?;
        Hold::new(store, token, request, reply)
    }

    /// Returns a hold that began before the log, if `request` would renew a lease that its sender already had.
    pub fn from_renewal(entry: &Entry, request: &Arc<Request>) -> Option<Hold> {
        let token = if request.is(Verb::Expire) { Bytes::from("") } else { compared_token(entry, request)? };
        let mut store = Store::held_by(entry, &token, request)?;
        let reply = store.execute(request);
        if !store.owners().contains(&token) {
            return None;
        }
        let mut hold = Hold::new(store, token, request, reply).filter(|hold| hold.ttl.is_some())?;
        hold.set_start_unseen();
        Some(hold)
    }

    /// Returns the hold of a script that writes a lease without testing its key, as a queue does for the job it pops.
    pub fn from_blind_write(entry: &Entry, request: &Arc<Request>) -> Option<Hold> {
        if !request.is_script || request.calls_on(entry).any(|call| !call.syntax.members.is_empty()) {
            return None;
        }
        Hold::from_acquire(entry, request).filter(|hold| hold.has_unique_token() && hold.ttl.is_some())
    }

    fn new(store: Store, token: Bytes, request: &Arc<Request>, reply: Option<Reply>) -> Option<Hold> {
        if token.len() > MAX_TOKEN_BYTES {
            return None;
        }
        let deadline = store.score_expiry(&token, request.at);
        let expires_at = deadline.or(store.key_expiry());
        let change = Change::Expiry(expires_at);
        Some(Hold {
            is_in_collection: store.is_collection(),
            has_time: store.has_time(&token, request.at),
            has_deadline: deadline.is_some(),
            token,
            start: Start::Seen,
            test: None,
            steps: vec![Step { request: request.clone(), phase: Phase::Acquire, change, reply }],
            expires_at,
            ttl: expires_at.map(|end| time_to_live(end, request)),
            waiting_since: request.at,
            is_doubtful: false,
            is_unobserved: false,
            shortening: None,
            store,
        })
    }

    pub fn set_start_unseen(&mut self) {
        self.start = Start::Unseen;
        self.steps[0].phase = Phase::Renew;
    }

    pub fn entry(&self) -> &Entry {
        &self.store.entry
    }

    /// Returns the successful attempt or, if the start is unseen, the first renewal.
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

    /// Returns whether a separate read of the owner came before the last request, as in `GET` followed by `DEL`.
    pub fn ends_with_checked_step(&self) -> bool {
        matches!(self.later_steps(), [.., check, _] if check.change == Change::None)
    }

    /// Returns whether the token is long enough to tell one client from another.
    pub fn has_unique_token(&self) -> bool {
        self.token.len() >= MIN_TOKEN_BYTES
    }

    /// Returns whether `request` came on the connection of the acquire.
    pub fn shares_connection(&self, request: &Request) -> bool {
        self.acquire().shares_connection(request)
    }

    /// Returns whether the acquire used this script digest or command name. See [`Request::shape`].
    pub fn may_be_acquired_with(&self, shape: &str) -> bool {
        self.start != Start::Unseen && self.acquire().shape() == shape
    }

    /// Returns whether a successful script with this hold's token is a new acquire, and not a renewal or a release.
    pub fn is_acquired_again_by(&self, request: &Arc<Request>) -> bool {
        let first = self.acquire();
        let entry = self.entry();
        if self.start != Start::Unseen {
            return first.shape() == request.shape();
        }
        // Only the renewal is known, so any other way of storing the token is taken for the acquire.
        first.names_on(entry) != request.names_on(entry) && Hold::from_acquire(entry, request).is_some()
    }

    /// Returns whether `request` presents the token and makes its write depend on it.
    pub fn is_compared_by(&self, request: &Arc<Request>) -> bool {
        let entry = self.entry();
        let mut reads = request.calls_on(entry).filter(|call| call.syntax.verb == Verb::Read);
        // If the entry is one member, a read of the whole key, such as `EXISTS`, does not show its owner.
        let reads_owner = reads.any(|read| entry.member.is_none() || !read.syntax.members.is_empty());
        // The log lacks the script's arguments, so assume that a script which reads a token also compares it.
        if request.lacks_eval_line() {
            return reads_owner && self.has_unique_token();
        }
        // `DELEX key IFEQ token` and `ZREM key token` compare the token without a read. `SET XX`, or any request that
        // could also acquire, only stores the token again.
        let may_compare_itself = (!request.is_script || self.is_in_collection) && !request.is(Verb::Update);
        let compares_itself = || may_compare_itself && Hold::from_acquire(entry, request).is_none();
        request.presents(&self.token) && (reads_owner || compares_itself())
    }

    /// Returns whether nothing but a release could have ended the lease.
    pub fn never_expires(&self) -> bool {
        self.ttl.is_none() && !self.has_time && !self.is_unobserved
    }

    /// Returns how the first step used the entry.
    pub fn access(&self) -> Option<Access> {
        Access::classify(self.acquire(), self.entry())
    }

    /// Returns whether the release was a `SET XX` with a shorter TTL, which keeps others out for a minimum time.
    pub fn is_left_to_expire(&self) -> bool {
        self.steps.last().is_some_and(|step| step.phase == Phase::Release && step.request.is(Verb::Update))
    }

    /// Runs a request of any client on the lease, and returns what it did.
    ///
    /// The caller has decided that the lease is still valid, so it is kept alive even if it has expired in the model.
    pub fn apply(&mut self, request: &Arc<Request>) -> Step {
        let old_expiry = self.expires_at;
        self.store.keep_until(request.at, self.acquire().at);
        let expiry_before = self.stored_expiry();
        let reply = self.store.execute(request);
        if self.stored_expiry() != expiry_before {
            self.expires_at = self.stored_expiry();
        }
        let change = match self.lost_ownership(request) {
            Some(change) => change,
            None if self.expires_at == old_expiry => Change::None,
            None => Change::Expiry(self.expires_at),
        };
        let is_shortened = self.expires_at.zip(old_expiry).is_some_and(|(new, old)| new + EXPIRY_ERROR < old);
        let phase = match change {
            Change::Deleted => Phase::Release,
            Change::None => Phase::Check,
            // The first expiry completes the acquire, as in `SETNX` followed by `EXPIRE`.
            Change::Expiry(_) if self.ttl.is_none() => Phase::Acquire,
            // Some locks release with a `SET XX` that leaves only a short TTL. See `is_left_to_expire`.
            Change::Expiry(_) if is_shortened && request.is(Verb::Update) => Phase::Release,
            Change::Expiry(_) | Change::Replaced => Phase::Renew,
        };
        if phase == Phase::Acquire || (phase == Phase::Renew && is_shortened && request.is_script) {
            self.ttl = self.expires_at.map(|end| time_to_live(end, request));
        }
        Step { request: request.clone(), phase, change, reply }
    }

    /// Runs another client's request that brings the expiry forward.
    pub fn shorten(&mut self, request: &Arc<Request>) {
        let former_end = self.shortening.as_ref().map(|earlier| earlier.former_end).or(self.expires_at);
        self.shortening = former_end.map(|former_end| Shortening { request: request.clone(), former_end });
        self.apply(request);
    }

    /// Returns what a request would do to the lease.
    pub fn dry_run(&self, request: &Arc<Request>) -> Step {
        self.clone().apply(request)
    }

    fn stored_expiry(&self) -> Option<Time> {
        let by_score = if self.has_deadline { self.store.score_expiry(&self.token, self.acquire().at) } else { None };
        by_score.or(self.store.key_expiry())
    }

    /// Returns how the holder lost the entry to `request`, which has just run. `None` if it still owns the entry.
    fn lost_ownership(&self, request: &Request) -> Option<Change> {
        let owners = self.store.owners();
        if owners.contains(&self.token) {
            return None;
        }
        if self.is_in_collection || owners.iter().all(|value| VACANT_VALUES.contains(&value.as_slice())) {
            return Some(Change::Deleted);
        }
        // The owner is the same after `SET XX`, with which the holder replaces its token, and after a refused `SET NX`.
        let keeps_owner = (request.is(Verb::Update) && self.has_unique_token()) || request.is(Verb::Create);
        if keeps_owner { None } else { Some(Change::Replaced) }
    }

    /// Returns the step of a request that changes nothing, given the current lease if there is one.
    pub fn observe(current: Option<&Hold>, entry: &Entry, request: &Arc<Request>, phase: Phase) -> Step {
        let mut store = current.map_or_else(|| Store::empty(entry), |hold| hold.store.clone());
        Step { request: request.clone(), phase, change: Change::None, reply: store.execute(request) }
    }

    /// Adds a step. If the hold is full, drops an old step and moves its new expiry to the step before it, so that the
    /// lease does not seem to have expired in between.
    pub fn add(&mut self, step: Step) {
        if self.steps.len() == MAX_STEPS {
            let forgotten = self.steps.remove(FORGOTTEN_STEP);
            if forgotten.change != Change::None {
                self.steps[FORGOTTEN_STEP - 1].change = forgotten.change;
            }
        }
        // The holder has been seen again, so an earlier hidden request no longer matters.
        self.is_unobserved = false;
        self.steps.push(step);
    }
}

/// Returns the token that a script may have checked before its first write. That is a member which it looked up, as
/// with `HEXISTS`. Failing that, if the script ran `GET`, it is the script's longest argument.
fn compared_token(entry: &Entry, request: &Request) -> Option<Bytes> {
    let tests: Vec<_> = request.calls_on(entry).take_while(|call| !call.syntax.writes()).collect();
    // `HGET` and `HMGET` read data, so the fields that they name are not tokens.
    let lookups = tests.iter().filter(|test| !matches!(test.command.name().as_str(), "HGET" | "HMGET"));
    let mut members = lookups.flat_map(|test| &test.syntax.members);
    let member = members.find(|member| request.may_be_token(member) && request.presents(member));
    let reads_string = tests.iter().any(|test| test.command.name() == "GET");
    let longest_argument = if reads_string { request.token() } else { None };
    let token = member.or(longest_argument)?;
    // A value that also occurs in the key, such as an order number, is an id of the data and not a token.
    let is_id = entry.key.windows(token.len()).any(|part| part == token.as_slice());
    (!is_id).then(|| token.clone())
}

/// Returns the TTL, in whole milliseconds, that `request` has asked for if its lease is gone at `end`.
fn time_to_live(end: Time, request: &Request) -> Span {
    // `end` is a millisecond after the stored expiry, so measure from the millisecond after the request.
    let next_millisecond = Time((request.at.0 / MICROS_PER_MILLI + 1) * MICROS_PER_MILLI);
    let measured = end.since(next_millisecond);
    // A script that computes `TIME` + TTL is off by a few milliseconds, so prefer an argument that is that close.
    let values = if request.is_script { request.values() } else { Vec::new() };
    let numbers = values.into_iter().filter_map(|value| str::from_utf8(value).ok()?.parse::<u32>().ok());
    let spans = numbers.map(|millis| Span::from_millis(millis.into()));
    let nearest = spans.min_by_key(|span| span.0.abs_diff(measured.0));
    nearest.filter(|span| span.0.abs_diff(measured.0) < EXPIRY_ERROR.0).unwrap_or(measured)
}
