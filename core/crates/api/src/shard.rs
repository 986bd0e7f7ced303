//! Divides a job among machines.

/// One machine's share of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The shard's number, in `1..=count`.
    pub index: u32,
    /// The total number of shards.
    pub count: u32,
}

impl Shard {
    /// The only shard of an undivided job.
    pub const WHOLE: Shard = Shard { index: 1, count: 1 };

    /// Returns this shard's indices in `0..len`, assigned round-robin.
    pub fn indices(self, len: usize) -> impl Iterator<Item = usize> {
        (self.index as usize - 1..len).step_by(self.count as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_cover_every_item_exactly_once() {
        for count in [1, 2, 3, 7, 16] {
            let shards = || (1..=count).map(|index| Shard { index, count });
            let mut indices: Vec<usize> = shards().flat_map(|shard| shard.indices(16)).collect();
            indices.sort_unstable();
            assert_eq!(indices, (0..16).collect::<Vec<_>>());
        }
    }
}
