//! A model of Redis that has only one [`Entry`]: the key or member that stores a lock. It supplies the replies, effects
//! and expiries that a log lacks.

use locklab_history::time::{Span, Time};
use locklab_history::wire::{Bytes, Command, Reply};
use locklab_servers::redis::{Redis, RedisValue};

use super::clock::{as_time, local, time_within};
use super::durations::MICROS_PER_MILLI;
use super::entry::Entry;
use super::request::Request;

/// A stored time is the end of a lease only if it is this far ahead. A nearer one may be a client's current time.
const MIN_DEADLINE: Span = Span::from_millis(400);

/// What the server has in one entry.
#[derive(Clone, Debug)]
pub(super) struct Store {
    pub entry: Entry,
    server: Redis,
}

impl Store {
    pub fn empty(entry: &Entry) -> Store {
        Store { entry: entry.clone(), server: Redis::default() }
    }

    /// Returns a store in which `token` holds the entry, with a type that the commands of `request` can work on.
    pub fn held_by(entry: &Entry, token: &Bytes, request: &Request) -> Option<Store> {
        let key = entry.key.as_slice();
        let acquires: [&[&[u8]]; 3] =
            [&[b"SET", key, token], &[b"HSET", key, token, b"1"], &[b"ZADD", key, b"inf", token]];
        // Try a string, a hash and a sorted set, and keep the first on which no command fails with an error.
        acquires.into_iter().find_map(|acquire| {
            let mut store = Store::empty(entry);
            store.run(request.at, &Command::new(acquire));
            let mut trial = store.clone();
            let mut replies = request.calls_on(entry).filter_map(|call| trial.run(request.at, &call.command));
            replies.all(|reply| reply.error_code().is_none()).then_some(store)
        })
    }

    /// Runs the logged commands of a request, and returns the last reply.
    ///
    /// A script itself is never run: the branches that it took in the log are better evidence than the model.
    pub fn execute(&mut self, request: &Request) -> Option<Reply> {
        let mut reply = None;
        for call in request.calls_on(&self.entry.clone()) {
            reply = self.run(request.at, &call.command);
        }
        reply
    }

    /// Postpones the key's expiry until `time`, with a `PEXPIREAT` that runs at the earlier time `before_expiry`.
    pub fn keep_until(&mut self, time: Time, before_expiry: Time) {
        if self.key_expiry().is_some_and(|end| end <= time) {
            let millis = (time.0 / MICROS_PER_MILLI).to_string();
            self.run(before_expiry, &Command::new([b"PEXPIREAT", self.entry.key.as_slice(), millis.as_bytes()]));
        }
    }

    fn run(&mut self, at: Time, command: &Command) -> Option<Reply> {
        self.server.execute(local(at), None, command).reply().cloned()
    }

    pub fn value(&self) -> Option<&RedisValue> {
        self.server.entry(&self.entry.key).map(|stored| &stored.value)
    }

    /// Returns whether the entry is a collection, whose members are then its owners.
    pub fn is_collection(&self) -> bool {
        self.entry.member.is_none() && !matches!(self.value(), None | Some(RedisValue::Text(_)))
    }

    /// Returns what may identify an owner: the value of a string or a hash field, or the members of a whole collection.
    /// If the entry is one member of a set or a sorted set, it has no value, and its owner is the empty string.
    pub fn owners(&self) -> Vec<Bytes> {
        let members: Vec<Bytes> = match (self.value(), &self.entry.member) {
            (Some(RedisValue::Text(value)), None) => return vec![value.clone()],
            (Some(RedisValue::Hash(fields)), Some(member)) => {
                return fields.iter().filter(|(field, _)| field == member).map(|(_, value)| value.clone()).collect();
            }
            (Some(RedisValue::Hash(fields)), None) => fields.iter().map(|(field, _)| field.clone()).collect(),
            (Some(RedisValue::Set(members)), _) => members.iter().cloned().collect(),
            (Some(RedisValue::SortedSet(members)), _) => members.iter().map(|(_, member)| member.clone()).collect(),
            (None | Some(RedisValue::Text(_) | RedisValue::List(_)), _) => Vec::new(),
        };
        match &self.entry.member {
            None => members,
            Some(member) if members.contains(member) => vec![Bytes::from("")],
            Some(_) => Vec::new(),
        }
    }

    /// Returns the first time at which the key is gone. Redis deletes a key one millisecond after its expiry.
    pub fn key_expiry(&self) -> Option<Time> {
        let millis = self.server.entry(&self.entry.key)?.expires_at?.saturating_add(1);
        let micros = millis.saturating_mul(MICROS_PER_MILLI.cast_signed());
        Some(Time(micros.max(0).cast_unsigned()))
    }

    /// Returns when a lease in a sorted set is gone, if its score is a Unix time well after `now`.
    pub fn score_expiry(&self, token: &Bytes, now: Time) -> Option<Time> {
        let deadline = self.score_as_time(token, now).filter(|time| *time >= now + MIN_DEADLINE)?;
        Some(deadline + Span::from_millis(1))
    }

    fn score_as_time(&self, token: &Bytes, now: Time) -> Option<Time> {
        let RedisValue::SortedSet(members) = self.value()? else { return None };
        let name = self.entry.member.as_ref().unwrap_or(token);
        let (score, _) = members.iter().find(|(_, member)| member == name)?;
        as_time(score.to_string().as_bytes(), now)
    }

    /// Returns whether a hash field, the token or its score has a Unix time, from which clients may compute the expiry.
    pub fn has_time(&self, token: &Bytes, now: Time) -> bool {
        if let Some(RedisValue::Hash(fields)) = self.value()
            && fields.iter().filter_map(|(_, value)| time_within(value, now)).any(|time| time >= now + MIN_DEADLINE)
        {
            return true;
        }
        time_within(token, now).is_some() || self.score_as_time(token, now).is_some()
    }
}
