//! Canonical state hashing for workers. See `sim::state_hash` for the rules.

use std::hash::{Hash, Hasher};

use super::Worker;
use super::machine::Doing;
use super::slot::{OWN, Slot, split_request};
use crate::locks::Client;
use crate::time::{LocalTime, Span};
use crate::wire::RequestId;

impl Worker<Client> {
    /// Returns the distance from `request` to the sender's request counter, for use as a canonical request id.
    pub fn age(&self, request: RequestId) -> u32 {
        match split_request(request) {
            (OWN, own) => self.next_request.wrapping_sub(own.0),
            (slot, asked) => self.slots.get(slot).map_or(0, |slot| slot.client.requests().wrapping_sub(asked.0)),
        }
    }

    /// Hashes the worker's state, with times relative to `now` and request and hold numbers relative to the latest.
    pub fn remember_relative<H: Hasher>(&self, now: LocalTime, hasher: &mut H) {
        let Worker {
            plan,
            slots,
            doing,
            stopping,
            suspended,
            position,
            run,
            run_started,
            holds,
            rejected,
            read,
            next_request: _, // The origin for `request_age`.
            outputs,
            choosing,
        } = self;
        // The lock id and mode of a slot are constant.
        for Slot { lock: _, mode: _, client, inside, without_lock, depth, token, drained, until } in slots {
            (inside.map(|number| holds - number), without_lock, depth, token, drained).hash(hasher);
            until.map(|until| until - now.monotonic).hash(hasher);
            client.hash_state(now, hasher);
        }
        std::mem::discriminant(doing).hash(hasher);
        match *doing {
            Doing::Idle | Doing::Ready | Doing::Announced => {}
            Doing::Lock { slot } => slot.hash(hasher),
            Doing::Until { at, then } => (at - now.monotonic, then).hash(hasher),
            Doing::Asking { request, deadline } => {
                (self.age(request), deadline.map(|deadline| deadline - now.monotonic)).hash(hasher);
            }
        }
        (stopping, suspended, position, run, choosing).hash(hasher);
        if plan.every > Span::ZERO {
            (run_started - now.monotonic).hash(hasher);
        }
        if plan.attempts.is_some() {
            rejected.hash(hasher);
        }
        (read, outputs).hash(hasher);
    }
}
//@ age request_age, own id, asked id, remember_relative hash_state, doing state, inside hold, read last_read, stopping aborting
