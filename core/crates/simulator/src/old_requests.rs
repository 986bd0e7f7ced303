//! Keeps the age of an old request out of the state hash.
//!
//! A waiter's watch stays open while its heartbeats come and go, so the watch's *age*, the number of later requests,
//! grows without limit. But an age only tells requests apart and orders them. The old ages `90, 70, 90` are therefore
//! hashed as "a first one, a second one that is younger, the first one again", and so are `95, 71, 95`.

use std::hash::{Hash, Hasher};

use locklab_history::wire::HashMark;
use smallvec::SmallVec;

/// A request is old after this many later ones for each server.
const RECENT_PER_NODE: u32 = 4;

/// Further old requests keep their ages, so that hashing stays linear in a state where they pile up.
const MAX_RENUMBERED: usize = 16;

/// Renumbers the old requests in a state, and passes everything else on unchanged.
pub(crate) struct OldRequestHasher<'a, H> {
    hasher: &'a mut H,
    /// The least age that counts as old.
    old_age: u32,
    /// The old ages so far, in order of appearance.
    seen: SmallVec<[u32; 4]>,
}

impl<'a, H: Hasher> OldRequestHasher<'a, H> {
    pub fn new(hasher: &'a mut H, nodes: usize) -> Self {
        OldRequestHasher { hasher, old_age: RECENT_PER_NODE * nodes as u32, seen: SmallVec::new() }
    }

    fn write_old(&mut self, age: u32) {
        if self.seen.len() < MAX_RENUMBERED && !self.seen.contains(&age) {
            self.seen.push(age);
        }
        let number = match self.seen.iter().position(|other| *other == age) {
            Some(index) => self.old_age + index as u32,
            None => age.saturating_add(MAX_RENUMBERED as u32),
        };
        let younger = self.seen.iter().filter(|other| **other < age).count();
        (HashMark::Request(number), younger).hash(self.hasher);
    }
}

macro_rules! forward {
    ($($method:ident($type:ty)),+) => {
        $(#[inline]
        fn $method(&mut self, value: $type) {
            self.hasher.$method(value);
        })+
    };
}

impl<H: Hasher> Hasher for OldRequestHasher<'_, H> {
    fn write_i128(&mut self, word: i128) {
        match HashMark::decode(word) {
            HashMark::Request(age) if age >= self.old_age => self.write_old(age),
            _ => self.hasher.write_i128(word),
        }
    }

    forward!(write(&[u8]), write_u8(u8), write_u16(u16), write_u32(u32), write_u64(u64), write_usize(usize));

    fn finish(&self) -> u64 {
        self.hasher.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fingerprint;

    fn hash(ages: [u32; 3]) -> u64 {
        let mut fingerprint = Fingerprint::default();
        ages.map(HashMark::Request).hash(&mut OldRequestHasher::new(&mut fingerprint, 1));
        fingerprint.finish()
    }

    #[test]
    fn old_requests_keep_their_identity_and_order() {
        assert_eq!(hash([90, 70, 90]), hash([95, 71, 95]));
        for other in [[90, 70, 70], [70, 90, 70], [90, 70, 91], [90, 1, 90]] {
            assert_ne!(hash([90, 70, 90]), hash(other));
        }
    }
}
