//! Per-lock worker state, and the request ids that multiplex several lock clients.

use crate::history::{Mode, Token};
use crate::locks::LockRequestId;
use crate::wire::{LockId, RequestId};

/// One of a worker's locks.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Slot<L> {
    pub lock: LockId,
    pub mode: Mode,
    pub client: L,
    /// The number of the current critical section, or `None` outside of one.
    pub hold: Option<u32>,
    /// Whether the worker entered after a failed acquire, and so has nothing to release.
    pub without_lock: bool,
    /// The reentrancy depth.
    pub depth: u32,
    pub token: Option<Token>,
    /// Whether the lock client has returned `Wait` since its last input. `until` is the deadline of that wait.
    pub drained: bool,
    pub until: Option<i64>,
}

impl<L> Slot<L> {
    pub fn new(lock: LockId, mode: Mode, client: L) -> Slot<L> {
        let (hold, without_lock, depth, token, until) = (None, false, 0, None, None);
        Slot { lock, mode, client, hold, without_lock, depth, token, drained: true, until }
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
