//! Divides a job among machines.

use std::ops::Range;

/// One machine's share of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The shard's number, in `1..=count`.
    pub index: u32,
    /// The total number of shards.
    pub of: u32,
}

impl Shard {
    /// The only shard of an undivided job.
    pub const WHOLE: Shard = Shard { index: 1, of: 1 };

    /// Returns this shard's indices in `0..len`, assigned round-robin.
    pub fn pieces(self, len: usize) -> impl Iterator<Item = usize> {
        (self.index as usize - 1..len).step_by(self.of as usize)
    }

    /// Returns this shard's contiguous part of `all`. The parts differ in length by at most one.
    pub fn runs(self, all: &Range<u64>) -> Range<u64> {
        let len = u128::from(all.end - all.start);
        let boundary = |shards: u32| all.start + (len * u128::from(shards) / u128::from(self.of)) as u64;
        boundary(self.index - 1)..boundary(self.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_cover_every_item_exactly_once() {
        for of in [1, 2, 3, 7, 16] {
            let shards = || (1..=of).map(|index| Shard { index, of });
            let mut pieces: Vec<usize> = shards().flat_map(|shard| shard.pieces(16)).collect();
            pieces.sort_unstable();
            assert_eq!(pieces, (0..16).collect::<Vec<_>>());
            let runs: Vec<u64> = shards().flat_map(|shard| shard.runs(&(5..28))).collect();
            assert_eq!(runs, (5..28).collect::<Vec<_>>());
        }
    }
}
//@ of count, pieces indices, Shard.runs subrange
