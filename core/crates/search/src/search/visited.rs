//! The set of visited states, with the lowest cost at which each was reached.

use crate::Cost;

/// An open-addressing hash table with 16-byte slots and, once it has grown, a load factor of 64% to 80%.
///
/// Its segments grow independently by 25%, so resizing needs little extra memory.
#[derive(Clone, Debug)]
pub(super) struct Visited {
    segments: Vec<Segment>,
    count: usize,
    slots: usize,
}

/// The fingerprints that share their low bits.
#[derive(Clone, Debug)]
struct Segment {
    /// Uses linear probing from the slot selected by the high bits.
    slots: Vec<(u64, Cost)>,
    occupied: usize,
}

const SEGMENTS: usize = 64;
const INITIAL_SLOTS: usize = 16;
/// The fingerprint in an empty slot. A state with this fingerprint is stored as `EMPTY + 1`.
const EMPTY: u64 = 0;

impl Visited {
    pub fn new() -> Visited {
        let segment = Segment { slots: vec![(EMPTY, Cost::ZERO); INITIAL_SLOTS], occupied: 0 };
        Visited { segments: vec![segment; SEGMENTS], count: 0, slots: SEGMENTS * INITIAL_SLOTS }
    }

    pub fn count(&self) -> usize {
        self.count
    }

    /// Returns the memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.slots * size_of::<(u64, Cost)>()
    }

    /// Returns the lowest cost at which a state was visited.
    pub fn cost(&self, fingerprint: u64) -> Option<Cost> {
        let fingerprint = fingerprint.max(EMPTY + 1);
        let segment = &self.segments[fingerprint as usize % SEGMENTS];
        let (stored, cost) = segment.slots[segment.slot(fingerprint)];
        (stored != EMPTY).then_some(cost)
    }

    /// Moves all visits from `other` into this set. `other` keeps its capacity.
    pub fn append(&mut self, other: &mut Visited) {
        for segment in other.segments.iter_mut().filter(|segment| segment.occupied > 0) {
            for (fingerprint, cost) in segment.slots.iter_mut().filter(|(fingerprint, _)| *fingerprint != EMPTY) {
                self.insert(std::mem::replace(fingerprint, EMPTY), *cost);
            }
            segment.occupied = 0;
        }
        other.count = 0;
    }

    /// Records a visit. Returns `false` if the state was already visited at the same or a lower cost.
    pub fn insert(&mut self, fingerprint: u64, cost: Cost) -> bool {
        let fingerprint = fingerprint.max(EMPTY + 1);
        let segment = &mut self.segments[fingerprint as usize % SEGMENTS];
        let slot = segment.slot(fingerprint);
        let (stored, best) = &mut segment.slots[slot];
        if *stored != EMPTY {
            let better = cost < *best;
            *best = cost.min(*best);
            return better;
        }
        segment.slots[slot] = (fingerprint, cost);
        segment.occupied += 1;
        self.count += 1;
        let is_over_80_percent_full = segment.occupied * 5 > segment.slots.len() * 4;
        if is_over_80_percent_full {
            self.slots += segment.grow();
        }
        true
    }
}

impl Segment {
    /// Returns the slot that contains the fingerprint, or the empty slot where it belongs.
    fn slot(&self, fingerprint: u64) -> usize {
        // Scales the fingerprint from `0..2^64` to `0..slots.len()`, without a division.
        let mut slot = ((u128::from(fingerprint) * self.slots.len() as u128) >> 64) as usize;
        while self.slots[slot].0 != EMPTY && self.slots[slot].0 != fingerprint {
            slot += 1;
            if slot == self.slots.len() {
                slot = 0;
            }
        }
        slot
    }

    /// Grows by 25% and returns the number of slots added.
    fn grow(&mut self) -> usize {
        let added = self.slots.len() / 4;
        let larger = vec![(EMPTY, Cost::ZERO); self.slots.len() + added];
        for (fingerprint, cost) in std::mem::replace(&mut self.slots, larger) {
            if fingerprint != EMPTY {
                let slot = self.slot(fingerprint);
                self.slots[slot] = (fingerprint, cost);
            }
        }
        added
    }
}

#[cfg(test)]
mod tests {
    use locklab_history::time::Time;

    use super::*;

    #[test]
    fn states_are_revisited_only_at_a_lower_cost() {
        let mut visited = Visited::new();
        let cost = |micros| Cost::new(0, 0, Time(micros));
        for state in 0..5_000 {
            assert!(visited.insert(state * 0x1_0001, cost(7)));
        }
        assert_eq!(visited.count(), 5_000);
        for state in 0..5_000 {
            assert!(!visited.insert(state * 0x1_0001, cost(7)));
            assert!(!visited.insert(state * 0x1_0001, cost(8)));
            assert!(visited.insert(state * 0x1_0001, cost(6)));
        }
        assert_eq!(visited.count(), 5_000);
        assert!(visited.bytes() < 5_000 * 26, "{}", visited.bytes());
    }
}
