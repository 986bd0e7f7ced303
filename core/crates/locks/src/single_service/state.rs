//! The mutable state of a single-service client.

use locklab_history::LockFailure;

use crate::machine::{Instant, WaitDeadline};

/// The state of the acquire, release or check in progress. Renewal runs separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum OperationState {
    #[default]
    Idle,
    /// An acquire request is in flight. It may be a watch, which blocks until something changes on the service.
    Acquiring(AcquireAttempt),
    /// The attempt failed, and the driver is choosing the retry jitter.
    ChoosingJitter(AcquireAttempt, LockFailure),
    /// The attempt failed, and the client retries at the given time.
    BackingOff(AcquireAttempt, LockFailure, Instant),
    Releasing,
    Checking,
}

/// An attempt to acquire the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct AcquireAttempt {
    /// The acquisition's sequence number, which determines its owner token.
    pub number: u32,
    pub deadline: WaitDeadline,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LocalHold {
    /// The sequence number of the outermost acquisition.
    pub number: u32,
    /// The reentrancy depth.
    pub depth: u32,
    /// Whether the application has been notified that the lock is lost.
    pub lost: bool,
}
