//! The set of visited states, with the lowest cost at which each was reached.

use crate::explore::Cost;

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
    /// Uses linear probing from the slot selected by the high bits. Fingerprint 0 marks an empty slot.
    slots: Vec<(u64, Cost)>,
    taken: usize,
}

const SEGMENTS: usize = 64;
const FIRST: usize = 16;

impl Visited {
    pub fn new() -> Visited {
        let segment = Segment { slots: vec![(0, Cost::NOTHING); FIRST], taken: 0 };
        Visited { segments: vec![segment; SEGMENTS], count: 0, slots: SEGMENTS * FIRST }
    }

    pub fn count(&self) -> usize {
        self.count
    }

    /// Returns the memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.slots * size_of::<(u64, Cost)>()
    }

    pub fn has(&self, fingerprint: u64) -> bool {
        let fingerprint = fingerprint.max(1);
        let segment = &self.segments[fingerprint as usize % SEGMENTS];
        segment.slots[segment.slot(fingerprint)].0 != 0
    }

    /// Records a visit. Returns `false` if the state was already visited at the same or a lower cost.
    pub fn meet(&mut self, fingerprint: u64, cost: Cost) -> bool {
        let fingerprint = fingerprint.max(1);
        let segment = &mut self.segments[fingerprint as usize % SEGMENTS];
        let slot = segment.slot(fingerprint);
        let (taken, known) = &mut segment.slots[slot];
        if *taken != 0 {
            let better = cost < *known;
            *known = cost.min(*known);
            return better;
        }
        segment.slots[slot] = (fingerprint, cost);
        segment.taken += 1;
        self.count += 1;
        if segment.taken * 5 > segment.slots.len() * 4 {
            self.slots += segment.grow();
        }
        true
    }
}

impl Segment {
    /// Returns the slot that contains the fingerprint, or the empty slot where it belongs.
    fn slot(&self, fingerprint: u64) -> usize {
        let mut slot = ((u128::from(fingerprint) * self.slots.len() as u128) >> 64) as usize;
        while self.slots[slot].0 != 0 && self.slots[slot].0 != fingerprint {
            slot += 1;
            if slot == self.slots.len() {
                slot = 0;
            }
        }
        slot
    }

    /// Grows by 25% and returns the number of slots added.
    fn grow(&mut self) -> usize {
        let more = self.slots.len() / 4;
        let larger = vec![(0, Cost::NOTHING); self.slots.len() + more];
        for (fingerprint, cost) in std::mem::replace(&mut self.slots, larger) {
            if fingerprint != 0 {
                let slot = self.slot(fingerprint);
                self.slots[slot] = (fingerprint, cost);
            }
        }
        more
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Time;

    #[test]
    fn a_state_is_met_anew_only_at_a_lesser_cost() {
        let mut visited = Visited::new();
        let cost = |length| Cost::new(0, 0, Time(length));
        for state in 0..5_000 {
            assert!(visited.meet(state * 0x1_0001, cost(7)));
        }
        assert_eq!(visited.count(), 5_000);
        for state in 0..5_000 {
            assert!(!visited.meet(state * 0x1_0001, cost(7)));
            assert!(!visited.meet(state * 0x1_0001, cost(8)));
            assert!(visited.meet(state * 0x1_0001, cost(6)));
        }
        assert_eq!(visited.count(), 5_000);
        assert!(visited.bytes() < 5_000 * 26, "{}", visited.bytes());
    }
}
//@ Segment.taken occupied, meet.taken stored, FIRST INITIAL_SLOTS, has contains, meet insert, known best, more added, length micros, a_state_is_met_anew_only_at_a_lesser_cost states_are_revisited_only_at_a_lower_cost
