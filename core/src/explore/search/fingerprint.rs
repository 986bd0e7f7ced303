//! The hash function for search states.

use std::hash::Hasher;

/// A non-cryptographic 64-bit hasher whose result is independent of pointer width and byte order.
///
/// States consist of many small fields, so writes are buffered and mixed in one block at a time.
#[derive(Clone, Copy, Debug)]
pub struct Fingerprint {
    /// Two independent accumulators, which the CPU can update in parallel.
    halves: [u64; 2],
    /// The first `length` bytes are pending input. The rest is left over from earlier writes.
    kept: [u8; ROOM],
    length: usize,
}

const ROOM: usize = 64;
const WORD: usize = size_of::<u64>();

const START: [u64; 2] = [0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344];
const FACTORS: [u64; 2] = [0x9e37_79b9_7f4a_7c15, 0xd6e8_feb8_6659_fd93];

/// A `usize` below this value takes one byte. Any other is written as this marker and a `u64`.
const LARGE: usize = u8::MAX as usize;

impl Fingerprint {
    pub fn new() -> Fingerprint {
        Fingerprint { halves: START, kept: [0; ROOM], length: 0 }
    }

    /// Appends the low `bytes` bytes of `word`. Its other bytes must be zero.
    #[inline(always)]
    fn keep(&mut self, word: u64, bytes: usize) {
        if self.length > ROOM - WORD {
            self.mix_kept();
            self.length = 0;
        }
        self.kept[self.length..self.length + WORD].copy_from_slice(&word.to_le_bytes());
        self.length += bytes;
    }

    #[inline(never)]
    fn mix_kept(&mut self) {
        let [mut one, mut other] = self.halves;
        // Spread the length over all bits, so that a small change in the input cannot cancel it.
        one ^= (self.length as u64).wrapping_mul(FACTORS[0]);
        for words in self.kept.chunks_exact(4 * WORD) {
            let word = |index: usize| {
                let bytes = &words[index * WORD..(index + 1) * WORD];
                u64::from_le_bytes(bytes.try_into().expect("a word has 8 bytes"))
            };
            one = multiplied(one ^ word(0), FACTORS[0] ^ word(1));
            other = multiplied(other ^ word(2), FACTORS[1] ^ word(3));
        }
        self.halves = [one, other];
    }
}

/// Returns the XOR of the two halves of the 128-bit product.
#[inline(always)]
fn multiplied(one: u64, other: u64) -> u64 {
    let wide = u128::from(one) * u128::from(other);
    (wide as u64) ^ (wide >> 64) as u64
}

impl Hasher for Fingerprint {
    fn write(&mut self, bytes: &[u8]) {
        for bytes in bytes.chunks(WORD) {
            let mut word = [0; WORD];
            word[..bytes.len()].copy_from_slice(bytes);
            self.keep(u64::from_le_bytes(word), bytes.len());
        }
    }

    #[inline]
    fn write_u8(&mut self, word: u8) {
        self.keep(u64::from(word), 1);
    }

    #[inline]
    fn write_u16(&mut self, word: u16) {
        self.keep(u64::from(word), 2);
    }

    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.keep(u64::from(word), 4);
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        self.keep(word, WORD);
    }

    /// Uses a compact encoding, because lengths and enum discriminants are frequent and small.
    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.keep(word.min(LARGE) as u64, 1);
        if word >= LARGE {
            self.write_u64(word as u64);
        }
    }

    fn finish(&self) -> u64 {
        let mut last = *self;
        last.mix_kept();
        let [one, other] = last.halves;
        multiplied(one ^ FACTORS[1], other ^ FACTORS[0])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn small_differences_give_different_numbers() {
        let of = |words: &[u64]| {
            let mut hasher = Fingerprint::new();
            words.iter().for_each(|word| hasher.write_u64(*word));
            hasher.finish()
        };
        let mut seen = BTreeSet::new();
        for first in 0..300 {
            for second in 0..300 {
                assert!(seen.insert(of(&[first, second])), "{first} {second}");
            }
            assert!(seen.insert(of(&[first])));
        }
    }

    #[test]
    fn the_number_is_the_same_for_ever() {
        let mut hasher = Fingerprint::new();
        hasher.write(b"a lease, a holder, a token");
        hasher.write_usize(3);
        hasher.write_usize(1_000);
        (0..16).for_each(|word| hasher.write_u64(word));
        expect_test::expect!["35ddeacd6ce61dac"].assert_eq(&format!("{:016x}", hasher.finish()));
    }
}
//@ halves lanes, kept buffer, ROOM BLOCK_BYTES, WORD WORD_BYTES, START SEEDS, LARGE USIZE_ESCAPE, keep push, mix_kept mix_block, multiplied folded_multiply, one a, other b, of hash, small_differences_give_different_numbers similar_inputs_do_not_collide, the_number_is_the_same_for_ever hash_is_stable
