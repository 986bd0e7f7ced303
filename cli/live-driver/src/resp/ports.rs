//! Keeps a client behind its proxy when Sentinels or cluster nodes tell it where to connect.

use std::collections::BTreeMap;

/// The port that a client must use for each port that a server announces.
#[derive(Clone, Debug, Default)]
pub struct PortMap(BTreeMap<Vec<u8>, Vec<u8>>);

impl PortMap {
    /// Creates a map from pairs of an announced port and its replacement. Both must have five digits, as Locklab's own
    /// ports and the ephemeral ones do, so that no length in a frame changes.
    pub fn new(pairs: impl Iterator<Item = (u16, u16)>) -> PortMap {
        let digits = |port: u16| format!("{port:05}").into_bytes();
        PortMap(pairs.map(|(announced, proxy)| (digits(announced), digits(proxy))).collect())
    }

    /// Replaces each number in a frame that is an announced port, unless it is the length of a string.
    pub fn rewrite(&self, frame: &mut [u8]) {
        // The frame is split into runs of digits and runs of other bytes. Digits after `$` or `=` are a length.
        let mut is_length = false;
        for run in frame.chunk_by_mut(|left, right| left.is_ascii_digit() == right.is_ascii_digit()) {
            if !is_length && let Some(replacement) = self.0.get(&*run) {
                run.copy_from_slice(replacement);
            }
            is_length = matches!(run.last(), Some(b'$' | b'='));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_ports_are_replaced() {
        let mut frame = *b"-MOVED 1 127.0.0.1:40001\r\n:40001\r\n$40001\r\n140001 40002";
        PortMap::new([(40_001, 50_001), (50_001, 60_001)].into_iter()).rewrite(&mut frame);
        assert_eq!(&frame, b"-MOVED 1 127.0.0.1:50001\r\n:50001\r\n$40001\r\n140001 40002");
    }
}
