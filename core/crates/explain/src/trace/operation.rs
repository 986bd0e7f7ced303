//! The acquires and releases of a history, each from its call to its result.

use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientEvent, EventKind, FaultEvent, History, LockEvent, NEVER, Phase, Token};

/// One call of acquire or release.
#[derive(Clone, Copy, Debug)]
pub struct LockOperation<'a> {
    pub client: ClientId,
    pub lock: LockId,
    pub phase: Phase,
    pub start: usize,
    /// The position of the result or of the client's crash, or [`NEVER`].
    pub end: usize,
    pub result: Option<&'a LockEvent>,
}

impl LockOperation<'_> {
    /// Returns whether this is an acquire that reported success.
    pub fn has_succeeded(&self) -> bool {
        matches!(self.result, Some(LockEvent::Acquired { .. } | LockEvent::Reentered { .. }))
    }

    pub fn fencing_token(&self) -> Option<u64> {
        match self.result? {
            LockEvent::Acquired { token: Some(Token::Fencing(token)), .. } => Some(*token),
            _ => None,
        }
    }
}

/// Returns the operations in order of their start.
pub fn index_operations(history: &History) -> Vec<LockOperation<'_>> {
    let mut operations: Vec<LockOperation> = Vec::new();
    let mut open: Vec<usize> = Vec::new();
    for (position, event) in history.events.iter().enumerate() {
        match event.kind {
            EventKind::Client { client, event: ClientEvent::Lock { lock, ref event } } => match event {
                LockEvent::Acquiring | LockEvent::Releasing => {
                    let phase = if *event == LockEvent::Acquiring { Phase::Acquire } else { Phase::Release };
                    open.push(operations.len());
                    operations.push(LockOperation { client, lock, phase, start: position, end: NEVER, result: None });
                }
                LockEvent::Acquired { .. }
                | LockEvent::Reentered { .. }
                | LockEvent::AcquireFailed { .. }
                | LockEvent::Released
                | LockEvent::ReleasedNested { .. }
                | LockEvent::ReleaseFailed { .. } => close(&mut operations, &mut open, client, position, Some(event)),
                _ => {}
            },
            EventKind::Fault(FaultEvent::Crashed { client }) => {
                close(&mut operations, &mut open, client, position, None)
            }
            _ => {}
        }
    }
    operations
}

/// Ends the `open` operations of `client` at `position`.
fn close<'a>(
    operations: &mut [LockOperation<'a>],
    open: &mut Vec<usize>,
    client: ClientId,
    position: usize,
    result: Option<&'a LockEvent>,
) {
    open.retain(|index| {
        let operation = &mut operations[*index];
        if operation.client == client {
            operation.end = position;
            operation.result = result;
        }
        operation.end == NEVER
    });
}
