//! Marks that tell a hasher which parts of a state belong to which node.
//!
//! Two states that differ only in the numbering of the nodes, such as Redlock holding nodes 1 and 2 or nodes 2 and 3,
//! have equivalent futures. The search uses a special hasher that gives them the same hash.
//!
//! `Hasher` has no method for structure, so a mark is passed through `write_i128`. A state must therefore contain no
//! other `i128`. To an ordinary hasher, a mark is just more input.

use std::hash::{Hash, Hasher};

use super::NodeId;

/// A part of a state's hash input that depends on the numbering of the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HashMark {
    /// The input up to the next [`HashMark::Leave`] describes this node.
    Enter(NodeId),
    /// Ends the input that [`HashMark::Enter`] began.
    Leave,
    /// A reference to a node.
    Node(NodeId),
    /// A request to a node, identified by its age: the number of later requests of the same client. The age depends on
    /// the order in which the client contacts the nodes, and so on their numbering.
    Request(u32),
}

/// A mark is encoded as `variant << VALUE_BITS | value`.
const VALUE_BITS: u32 = 32;

impl HashMark {
    /// The number of significant bytes in an encoded mark: one for the variant and four for the value.
    pub const BYTES: usize = 5;

    /// Returns the mark that was hashed as `word`.
    pub fn decode(word: i128) -> HashMark {
        match word >> VALUE_BITS {
            0 => HashMark::Enter(NodeId(word as u8)),
            1 => HashMark::Leave,
            2 => HashMark::Node(NodeId(word as u8)),
            _ => HashMark::Request(word as u32),
        }
    }
}

impl Hash for HashMark {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let (variant, value): (i128, u32) = match *self {
            HashMark::Enter(node) => (0, node.0.into()),
            HashMark::Leave => (1, 0),
            HashMark::Node(node) => (2, node.0.into()),
            HashMark::Request(age) => (3, age),
        };
        hasher.write_i128(variant << VALUE_BITS | i128::from(value));
    }
}

impl Hash for NodeId {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        HashMark::Node(*self).hash(hasher);
    }
}

impl NodeId {
    /// Hashes a part of a state that concerns only this node.
    ///
    /// The search's hasher ignores the order of consecutive parts for different nodes. Use this only where that order
    /// cannot affect the rest of the run.
    #[inline]
    pub fn hash_part<H: Hasher>(self, hasher: &mut H, part: impl FnOnce(&mut H)) {
        HashMark::Enter(self).hash(hasher);
        part(hasher);
        HashMark::Leave.hash(hasher);
    }
}
