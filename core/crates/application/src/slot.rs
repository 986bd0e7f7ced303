//! A worker's state for one lock, called a *slot*. Request ids include the slot's index, so replies find their lock.

use locklab_history::time::LocalTime;
use locklab_history::wire::{LockId, Reply, RequestId};
use locklab_history::{Mode, Token};
use locklab_locks::{Input, LockClient, LockRequestId, Output};

use super::connection::{Connection, Failure};

/// One of a worker's locks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Slot<L> {
    pub lock: LockId,
    pub mode: Mode,
    pub client: L,
    /// `None` if the Redis client neither times out nor retries.
    pub connection: Option<Box<Connection>>,
    /// Set from the cancellation of an operation until the lock client next returns `Wait`.
    pub cancellation: Option<Cancellation>,
    pub standing: Standing,
    /// The reentrancy depth.
    pub depth: u32,
    /// The fencing token of the last acquire.
    pub token: Option<Token>,
    /// Whether the lock client has returned `Wait` since its last input. `until` is the deadline of that wait.
    pub drained: bool,
    pub until: Option<i64>,
}

/// Whether the worker is in a lock's critical section, and whether it is going to unlock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    Outside,
    /// In the critical section with this number, after a successful acquire.
    Inside {
        hold: u32,
    },
    /// In the critical section although the acquire failed. The worker unlocks as usual.
    InsideWithoutLock {
        hold: u32,
    },
    /// Outside, but an unlock will follow: in a `finally` block after a failed acquire, or after the end of the
    /// transaction that held the lock.
    OwesUnlock,
}

/// The point at which the application cancelled an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Cancellation {
    BeforeSending,
    InFlight,
}

impl<L: LockClient> Slot<L> {
    pub fn new(lock: LockId, mode: Mode, client: L, connection: Option<Box<Connection>>) -> Slot<L> {
        Slot {
            lock,
            mode,
            client,
            connection,
            cancellation: None,
            standing: Standing::Outside,
            depth: 0,
            token: None,
            drained: true,
            until: None,
        }
    }

    /// Returns the number of the current critical section.
    pub fn hold(&self) -> Option<u32> {
        match self.standing {
            Standing::Inside { hold } | Standing::InsideWithoutLock { hold } => Some(hold),
            Standing::Outside | Standing::OwesUnlock => None,
        }
    }

    pub fn needs_release(&self) -> bool {
        self.standing != Standing::Outside
    }

    pub fn handle(&mut self, now: LocalTime, input: Input) {
        if let (Some(connection), Input::Timer) = (&mut self.connection, &input) {
            connection.on_timer(now.monotonic);
        }
        self.client.handle(now, input);
        self.drained = false;
    }

    pub fn on_reply(&mut self, now: LocalTime, sent: LockRequestId, reply: Reply) {
        let completed = match &mut self.connection {
            Some(connection) => connection.on_reply(now.monotonic, sent, &reply),
            None => Some(sent),
        };
        if let Some(request) = completed {
            self.handle(now, Input::Reply { request, reply });
        }
        self.drained = false;
    }

    pub fn on_failure(&mut self, now: LocalTime, request: LockRequestId, failure: Failure) {
        match &mut self.connection {
            Some(connection) => connection.on_failure(now.monotonic, request, failure),
            None => self.client.handle(now, Input::Disconnected { request }),
        }
        self.drained = false;
    }

    pub fn cancel(&mut self, now: LocalTime, cancellation: Cancellation) {
        self.cancellation = Some(cancellation);
        self.handle(now, Input::Cancel);
    }

    pub fn poll(&mut self, now: LocalTime) -> Output {
        match &mut self.connection {
            Some(connection) => connection.poll(now, &mut self.client),
            None => self.client.poll(),
        }
    }
}

const SLOT_SHIFT: u32 = 28;

/// Combines a slot (top 4 bits) and a lock client's request number into a request id.
pub(super) fn request_id(slot: usize, request: LockRequestId) -> RequestId {
    RequestId(((slot as u32) << SLOT_SHIFT) | (request.0 & ((1 << SLOT_SHIFT) - 1)))
}

/// The inverse of [`request_id`].
pub(super) fn split_request(request: RequestId) -> (usize, LockRequestId) {
    ((request.0 >> SLOT_SHIFT) as usize, LockRequestId(request.0 & ((1 << SLOT_SHIFT) - 1)))
}

/// The slot number reserved for resource requests.
pub(super) const RESOURCE_SLOT: usize = 15;
