//! Lets lock clients use `#[derive(Hash)]` for the hash by which the search recognizes a state that it has seen.
//!
//! "Retry at 7 s" at time 5 s is the same state as "retry at 12 s" at time 10 s. Times are therefore hashed relative to
//! the current time, and request IDs relative to the next ID. `Hash::hash` cannot be given those current values.
//! Instead, [`Instant`](super::Instant), [`WallTime`](super::WallTime) and [`LockRequestId`] write a `u128` that pairs
//! the value with its [`HashOrigin`]. A chain of [`RelativeHasher`]s, one for each origin, does the subtraction.
//!
//! A client's state must therefore keep times and request IDs in those types, and contain no other `u128`.

use std::hash::{Hash, Hasher};
use std::ops::Deref;

use locklab_history::wire::HashMark;

use crate::LockRequestId;

/// The clock or counter that a hashed value is relative to.
#[derive(Clone, Copy, Debug)]
pub enum HashOrigin {
    MonotonicClock,
    WallClock,
    NextRequest,
}

impl HashOrigin {
    /// Writes `value`, tagged with this origin.
    pub(super) fn hash_value(self, value: i64, hasher: &mut impl Hasher) {
        hasher.write_u128(((self as u128) << u64::BITS) | u128::from(value.cast_unsigned()));
    }
}

impl Hash for LockRequestId {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        HashOrigin::NextRequest.hash_value(self.0.into(), hasher);
    }
}

/// Subtracts `current` from the values tagged with `origin`, and passes everything else on to `hasher` unchanged.
pub struct RelativeHasher<H> {
    pub origin: HashOrigin,
    pub current: i64,
    /// All values below this one are hashed alike. See [`StateMachine::memory`](super::StateMachine::memory).
    pub forgotten_before: Option<i64>,
    pub hasher: H,
}

/// Forwards each `write_*` method. The default methods would turn integers into bytes that depend on the platform.
macro_rules! forward {
    ($($method:ident($type:ty)),+) => {
        $(fn $method(&mut self, value: $type) {
            self.hasher.$method(value);
        })+
    };
}

impl<H: Hasher> Hasher for RelativeHasher<H> {
    fn write_u128(&mut self, pair: u128) {
        // The high half is the origin and the low half the value. Pairs of another origin are left for the next hasher.
        let distance = (pair as i64).saturating_sub(self.current);
        match self.origin {
            origin if pair >> u64::BITS != origin as u128 => self.hasher.write_u128(pair),
            _ if self.forgotten_before.is_some_and(|limit| (pair as i64) < limit) => self.hasher.write_i64(i64::MIN),
            HashOrigin::MonotonicClock | HashOrigin::WallClock => self.hasher.write_i64(distance),
            // A request is hashed as its age, the number of IDs used since it was sent.
            HashOrigin::NextRequest => HashMark::Request((-distance) as u32).hash(&mut self.hasher),
        }
    }

    forward!(write(&[u8]), write_u8(u8), write_u16(u16), write_u32(u32), write_u64(u64), write_usize(usize));
    forward!(write_i8(i8), write_i16(i16), write_i32(i32), write_i64(i64), write_i128(i128), write_isize(isize));

    fn finish(&self) -> u64 {
        self.hasher.finish()
    }
}

/// A field that cannot distinguish two states, because it is constant or follows from the other fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unhashed<T>(pub T);

impl<T> Hash for Unhashed<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<T> Deref for Unhashed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
