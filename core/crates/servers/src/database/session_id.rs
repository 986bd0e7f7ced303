//! The identity of a session, by which locks and rows refer to their owner.

/// A session id, starting at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct SessionId(pub u32);
