//! A fingerprint that is the same for states that differ only in the numbering of their nodes.
//! For example, Redlock holding servers 1 and 2 is equivalent to Redlock holding servers 2 and 3.
//!
//! Each node has its own hasher, which receives the parts of the state that are [marked](HashMark) as that node's.
//! The fingerprint combines the rest of the state with the *sorted* hashes of the nodes.

use std::hash::{Hash, Hasher};

use locklab_history::wire::{HashMark, NodeId};
use smallvec::{SmallVec, smallvec};

use super::Fingerprint;

/// Hashes a state whose nodes are interchangeable.
#[derive(Clone, Debug)]
pub struct SymmetricHasher {
    /// Receives the input that belongs to no node.
    shared: Fingerprint,
    /// The number of writes to `shared`. It is hashed with each part of a node, to tell where in the state the part is.
    position: u32,
    nodes: SmallVec<[NodeHash; 7]>,
    /// The node whose part is being written.
    current: Option<NodeId>,
    /// Set if one node's part refers to another node, or if a request occurs outside any node's part. Renumbering
    /// would change the meaning of such a state, so the nodes are not sorted.
    keeps_numbering: bool,
}

#[derive(Clone, Debug)]
struct NodeHash {
    hasher: Fingerprint,
    /// The requests to this node, in order of appearance. The number in a [`HashMark::Request`] depends on the order
    /// in which the nodes were contacted, so the index in this list is hashed instead.
    requests: SmallVec<[u32; 4]>,
}

impl SymmetricHasher {
    /// Creates a hasher for a state with this many nodes.
    pub fn new(nodes: usize) -> SymmetricHasher {
        let nodes = smallvec![NodeHash { hasher: Fingerprint::default(), requests: SmallVec::new() }; nodes];
        SymmetricHasher { shared: Fingerprint::default(), position: 0, nodes, current: None, keeps_numbering: false }
    }

    /// Returns an ordinary hasher that has consumed the whole state.
    pub fn combine(&self) -> Fingerprint {
        let mut combined = self.shared;
        let mut hashes: SmallVec<[u64; 7]> = self.nodes.iter().map(|node| node.hasher.finish()).collect();
        if self.keeps_numbering {
            // A request may also occur outside its node's part, so the numbers that the indexes replaced are needed.
            self.nodes.iter().flat_map(|node| &node.requests).for_each(|request| request.hash(&mut combined));
        } else {
            hashes.sort_unstable();
        }
        hashes.into_iter().for_each(|hash| combined.write_u64(hash));
        combined
    }

    #[inline]
    fn current_hasher(&mut self) -> &mut Fingerprint {
        match self.current {
            Some(node) => &mut self.nodes[usize::from(node.0)].hasher,
            None => {
                self.position += 1;
                &mut self.shared
            }
        }
    }

    fn hash_position_into(&mut self, node: NodeId) {
        self.nodes[usize::from(node.0)].hasher.write_u32(self.position);
    }
}

macro_rules! forward {
    ($($method:ident($type:ty)),+) => {
        $(#[inline]
        fn $method(&mut self, value: $type) {
            self.current_hasher().$method(value);
        })+
    };
}

impl Hasher for SymmetricHasher {
    /// Interprets a [`HashMark`], the only value that is written as an `i128`.
    fn write_i128(&mut self, word: i128) {
        match (HashMark::decode(word), self.current) {
            (HashMark::Enter(node), current) => {
                assert!(current.is_none(), "the parts of nodes are not nested");
                self.hash_position_into(node);
                self.current = Some(node);
            }
            (HashMark::Leave, _) => self.current = None,
            (HashMark::Node(node), Some(current)) if node == current => {}
            // Shared state refers to a node. Its number must not be hashed, so the node's hasher gets the position of
            // the reference. The dummy writes advance `position`, so that no neighbouring mark has the same one.
            (HashMark::Node(node), None) => {
                self.write_u8(0);
                self.hash_position_into(node);
                self.write_u8(0);
            }
            (HashMark::Request(age), Some(node)) => {
                let NodeHash { hasher, requests } = &mut self.nodes[usize::from(node.0)];
                let index = requests.iter().position(|other| *other == age).unwrap_or_else(|| {
                    requests.push(age);
                    requests.len() - 1
                });
                hasher.write_usize(index);
            }
            (HashMark::Node(_), Some(_)) | (HashMark::Request(_), None) => {
                self.keeps_numbering = true;
                self.current_hasher().write_i128(word);
            }
        }
    }

    forward!(write(&[u8]), write_u8(u8), write_u16(u16), write_u32(u32), write_u64(u64), write_usize(usize));

    fn finish(&self) -> u64 {
        self.combine().finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use HashMark::{Enter, Leave, Node, Request};

    /// Hashes lists of marks. Each list starts at a new position.
    fn hash(lists: &[&[HashMark]]) -> u64 {
        let mut hasher = SymmetricHasher::new(2);
        lists.iter().for_each(|list| list.hash(&mut hasher));
        hasher.finish()
    }

    #[test]
    fn only_a_consistent_renumbering_keeps_the_hash() {
        let (a, b) = (NodeId(0), NodeId(1));
        let on = |node, age| [Enter(node), Request(age), Leave];
        let original = hash(&[&on(a, 1), &on(a, 1), &[Node(b)]]);
        assert_eq!(original, hash(&[&on(b, 2), &on(b, 2), &[Node(a)]]));
        assert_ne!(original, hash(&[&on(a, 1), &on(a, 2), &[Node(b)]]), "another request");
        assert_ne!(original, hash(&[&on(a, 1), &on(b, 1), &[Node(b)]]), "a part moved to another node");
        assert_ne!(original, hash(&[&on(a, 1), &on(a, 1), &[Node(a)]]), "a reference to another node");
        assert_ne!(hash(&[&on(a, 1), &[Request(1)]]), hash(&[&on(a, 2), &[Request(1)]]), "a request without a node");
    }
}
