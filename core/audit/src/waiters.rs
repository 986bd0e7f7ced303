//! The clients whose attempts on one key were refused.

use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::Bytes;

use super::entry::Entry;
use super::hold::Hold;
use super::request::Request;

/// The number of waiters that one key remembers.
const MAX_WAITERS: usize = 64;

/// The longest pause between two attempts of a polling client. One that blocks may also sleep for a whole lease.
const MAX_POLL_INTERVAL: Span = Span::from_secs(1);

/// The waiters of one key.
#[derive(Debug, Default)]
pub(super) struct Waiters {
    /// Ordered by the time of the last attempt, oldest first.
    queue: Vec<Waiter>,
}

#[derive(Debug)]
struct Waiter {
    /// The time of the first attempt.
    since: Time,
    /// The last attempt.
    last: Arc<Request>,
    token: Option<Bytes>,
    /// Whether the client has sent the same token twice, so that its connection is not needed to recognize it.
    keeps_token: bool,
}

impl Waiters {
    /// Records a refused attempt, with the token that tells its client from others.
    pub fn add(&mut self, request: &Arc<Request>, token: Option<&Bytes>) {
        let earlier = self.take(request);
        let keeps_token = earlier.as_ref().is_some_and(|waiter| waiter.has_token_of(request));
        let since = earlier.map_or(request.at, |waiter| waiter.since);
        if self.queue.len() == MAX_WAITERS {
            self.queue.remove(0);
        }
        self.queue.push(Waiter { since, last: request.clone(), token: token.cloned(), keeps_token });
    }

    /// Returns the time of the last refused attempt on the connection of `request`.
    pub fn last_attempt_on(&self, request: &Request) -> Option<Time> {
        self.queue.iter().rfind(|waiter| waiter.last.shares_connection(request)).map(|waiter| waiter.last.at)
    }

    pub fn has_token_of(&self, request: &Request) -> bool {
        self.queue.iter().any(|waiter| waiter.has_token_of(request))
    }

    /// Removes the waiter that has got the lock, and returns the time of its first attempt.
    ///
    /// Returns `None` if its last attempt was too long ago to be part of the same wait.
    pub fn remove(&mut self, hold: &Hold) -> Option<Time> {
        let waiter = self.take(hold.acquire())?;
        let pause = hold.acquire().at.since(waiter.last.at);
        let longest_pause = hold.ttl.unwrap_or(Span::ZERO) + MAX_POLL_INTERVAL;
        if pause <= longest_pause { Some(waiter.since) } else { None }
    }

    /// Returns the hold of the waiter whose last attempt has succeeded after all, as its later `request` shows.
    pub fn promote(&mut self, entry: &Entry, request: &Request) -> Option<Hold> {
        let index = self.queue.iter().rposition(|waiter| waiter.has_token_of(request))?;
        let waiter = self.queue.remove(index);
        let hold = Hold::begin(entry, &waiter.last)?;
        Some(Hold { asked: waiter.since, ..hold })
    }

    /// Removes the waiter that sent `request`, which is recognized by its token or else by its connection.
    fn take(&mut self, request: &Request) -> Option<Waiter> {
        let by_token = self.queue.iter().rposition(|waiter| waiter.has_token_of(request));
        let index = by_token.or_else(|| self.queue.iter().rposition(|waiter| waiter.is_polling_with(request)))?;
        Some(self.queue.remove(index))
    }
}

impl Waiter {
    fn has_token_of(&self, request: &Request) -> bool {
        self.token.as_ref().is_some_and(|token| request.presents(token))
    }

    /// Returns whether `request` looks like the next attempt of a client that does not keep its token.
    fn is_polling_with(&self, request: &Request) -> bool {
        !self.keeps_token && self.last.shares_connection(request) && request.at <= self.last.at + MAX_POLL_INTERVAL
    }
}
