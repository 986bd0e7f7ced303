//! The hash function for search states.

use std::hash::Hasher;

use locklab_history::wire::HashMark;

/// A non-cryptographic 64-bit hasher whose result is independent of pointer width and byte order.
///
/// States consist of many small fields, so writes are buffered and mixed in one block at a time.
#[derive(Clone, Copy, Debug)]
pub struct Fingerprint {
    /// Two independent accumulators, which the CPU can update in parallel.
    lanes: [u64; 2],
    /// The first `length` bytes are pending input. The rest is left over from earlier writes.
    buffer: [u8; BLOCK_BYTES],
    length: usize,
}

const BLOCK_BYTES: usize = 64;
const WORD_BYTES: usize = size_of::<u64>();

/// Arbitrary starting values for the lanes: the first hexadecimal digits of the fraction of pi.
const SEEDS: [u64; 2] = [0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344];
/// Arbitrary odd multipliers with well-mixed bits, one for each lane.
const FACTORS: [u64; 2] = [0x9e37_79b9_7f4a_7c15, 0xd6e8_feb8_6659_fd93];

/// A `usize` below this value takes one byte. Any other is written as this marker and a `u64`.
const USIZE_ESCAPE: usize = u8::MAX as usize;

impl Default for Fingerprint {
    fn default() -> Fingerprint {
        Fingerprint { lanes: SEEDS, buffer: [0; BLOCK_BYTES], length: 0 }
    }
}

impl Fingerprint {
    /// Appends the low `bytes` bytes of `word`. Its other bytes must be zero.
    #[inline(always)]
    fn push(&mut self, word: u64, bytes: usize) {
        if self.length > BLOCK_BYTES - WORD_BYTES {
            self.mix_block();
            self.length = 0;
        }
        self.buffer[self.length..self.length + WORD_BYTES].copy_from_slice(&word.to_le_bytes());
        self.length += bytes;
    }

    #[inline(never)]
    fn mix_block(&mut self) {
        let [mut a, mut b] = self.lanes;
        // Spread the length over all bits, so that a small change in the input cannot cancel it.
        a ^= (self.length as u64).wrapping_mul(FACTORS[0]);
        for words in self.buffer.chunks_exact(4 * WORD_BYTES) {
            let word = |index: usize| {
                let bytes = &words[index * WORD_BYTES..(index + 1) * WORD_BYTES];
                u64::from_le_bytes(bytes.try_into().expect("a word has 8 bytes"))
            };
            a = folded_multiply(a ^ word(0), FACTORS[0] ^ word(1));
            b = folded_multiply(b ^ word(2), FACTORS[1] ^ word(3));
        }
        self.lanes = [a, b];
    }
}

/// Returns the XOR of the two halves of the 128-bit product.
#[inline(always)]
fn folded_multiply(a: u64, b: u64) -> u64 {
    let wide = u128::from(a) * u128::from(b);
    (wide as u64) ^ (wide >> 64) as u64
}

impl Hasher for Fingerprint {
    fn write(&mut self, bytes: &[u8]) {
        for bytes in bytes.chunks(WORD_BYTES) {
            let mut word = [0; WORD_BYTES];
            word[..bytes.len()].copy_from_slice(bytes);
            self.push(u64::from_le_bytes(word), bytes.len());
        }
    }

    #[inline]
    fn write_u8(&mut self, word: u8) {
        self.push(u64::from(word), 1);
    }

    #[inline]
    fn write_u16(&mut self, word: u16) {
        self.push(u64::from(word), 2);
    }

    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.push(u64::from(word), 4);
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        self.push(word, WORD_BYTES);
    }

    /// Only a [`HashMark`], which tags the parts of a state that refer to a server, is an `i128`. It needs few bytes.
    #[inline]
    fn write_i128(&mut self, mark: i128) {
        self.push(mark as u64, HashMark::BYTES);
    }

    /// Uses a compact encoding, because lengths and enum discriminants are frequent and small.
    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.push(word.min(USIZE_ESCAPE) as u64, 1);
        if word >= USIZE_ESCAPE {
            self.write_u64(word as u64);
        }
    }

    fn finish(&self) -> u64 {
        let mut last = *self;
        last.mix_block();
        let [a, b] = last.lanes;
        folded_multiply(a ^ FACTORS[1], b ^ FACTORS[0])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn similar_inputs_do_not_collide() {
        let hash = |words: &[u64]| {
            let mut hasher = Fingerprint::default();
            words.iter().for_each(|word| hasher.write_u64(*word));
            hasher.finish()
        };
        let mut seen = BTreeSet::new();
        for first in 0..300 {
            for second in 0..300 {
                assert!(seen.insert(hash(&[first, second])), "{first} {second}");
            }
            assert!(seen.insert(hash(&[first])));
        }
    }

    #[test]
    fn hash_is_stable() {
        let mut hasher = Fingerprint::default();
        hasher.write(b"a lease, a holder, a token");
        hasher.write_usize(3);
        hasher.write_usize(1_000);
        (0..16).for_each(|word| hasher.write_u64(word));
        expect_test::expect!["35ddeacd6ce61dac"].assert_eq(&format!("{:016x}", hasher.finish()));
    }
}
