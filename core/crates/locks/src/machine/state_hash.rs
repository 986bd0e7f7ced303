//! Lets lock clients derive their state hash.
//!
//! The search must recognize the same state at a later time and after more requests, so it hashes times and request IDs
//! as distances from their current values. `Hash` has no argument for those. Instead, [`Instant`](super::Instant),
//! [`WallTime`](super::WallTime) and [`LockRequestId`] write a `u128` that pairs the value with its [`HashOrigin`], and
//! a [`RelativeHasher`] does the subtraction.
//!
//! A client's state must therefore keep times and request IDs in those types, and contain no other `u128`.

use std::hash::{Hash, Hasher};
use std::ops::Deref;

use locklab_history::wire::HashMark;

use crate::LockRequestId;

/// A counter from whose current value distances are measured.
#[derive(Clone, Copy, Debug)]
pub enum HashOrigin {
    MonotonicClock,
    WallClock,
    NextRequest,
}

impl HashOrigin {
    /// Hashes a value of this counter.
    pub(super) fn hash_value(self, value: i64, hasher: &mut impl Hasher) {
        hasher.write_u128(((self as u128) << u64::BITS) | u128::from(value.cast_unsigned()));
    }
}

impl Hash for LockRequestId {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        HashOrigin::NextRequest.hash_value(self.0.into(), hasher);
    }
}

/// Subtracts `current` from the values of one counter, and passes everything else on.
pub struct RelativeHasher<H> {
    pub origin: HashOrigin,
    pub current: i64,
    pub hasher: H,
}

/// Forwards integers as such, because the search's hasher makes them independent of the platform.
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
            HashOrigin::MonotonicClock | HashOrigin::WallClock => self.hasher.write_i64(distance),
            // A request is hashed as its age, the number of requests since.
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
