//! The undo history. It is a tree: a change made after an undo starts a new branch instead of discarding the old one.

use super::{Draft, RunSource};

/// At this size, the tree is reset to its current entry.
const MOST: usize = 1_000;

/// The runs shown so far, and the current position among them.
#[derive(Clone, Debug, PartialEq)]
pub struct UndoTree {
    nodes: Vec<Node>,
    here: usize,
}

#[derive(Clone, Debug, PartialEq)]
struct Node {
    source: RunSource,
    /// Consecutive changes with the same key, such as the moves of one slider, share an entry.
    turned: Option<String>,
    parent: Option<usize>,
    /// The child that redo leads to: the most recently visited one.
    next: Option<usize>,
    /// Invalid editor text to restore when the user returns to this entry.
    left: Option<Draft>,
}

impl UndoTree {
    /// Creates a tree with a single entry.
    pub fn new(source: RunSource) -> UndoTree {
        UndoTree { nodes: vec![Node { source, turned: None, parent: None, next: None, left: None }], here: 0 }
    }

    /// Returns the index of the current entry.
    pub fn here(&self) -> usize {
        self.here
    }

    /// Adds an entry, or replaces the current one if it is a leaf with the same `merge_key`.
    pub fn grow(&mut self, source: RunSource, turned: Option<&str>) {
        let present = &mut self.nodes[self.here];
        if present.source == source && present.left.is_none() {
            return;
        }
        if turned.is_some() && present.turned.as_deref() == turned && present.next.is_none() {
            present.source = source;
            return;
        }
        if self.nodes.len() >= MOST {
            *self = UndoTree::new(self.nodes[self.here].source.clone());
        }
        let new = self.nodes.len();
        self.nodes[self.here].next = Some(new);
        self.nodes.push(Node {
            source,
            turned: turned.map(str::to_owned),
            parent: Some(self.here),
            next: None,
            left: None,
        });
        self.here = new;
    }

    /// Saves invalid editor text with the current entry.
    pub fn leave(&mut self, draft: Option<Draft>) {
        self.nodes[self.here].left = draft;
    }

    /// Removes and returns the draft saved with the current entry.
    pub fn resume(&mut self) -> Option<Draft> {
        self.nodes[self.here].left.take()
    }

    /// Moves to the parent entry, if there is one.
    pub fn back(&mut self) -> Option<RunSource> {
        let parent = self.nodes[self.here].parent?;
        self.nodes[parent].next = Some(self.here);
        self.go(parent)
    }

    /// Moves to the most recently visited child, if there is one.
    pub fn forth(&mut self) -> Option<RunSource> {
        self.nodes[self.here].next.and_then(|next| self.go(next))
    }

    /// Cycles to the next sibling of the current entry.
    pub fn aside(&mut self) -> Option<RunSource> {
        let siblings = self.siblings();
        let place = siblings.iter().position(|node| *node == self.here)?;
        let other = siblings[(place + 1) % siblings.len()];
        let parent = self.nodes[other].parent?;
        self.nodes[parent].next = Some(other);
        self.go(other)
    }

    /// Returns whether undo, redo and switching branches are possible, in that order.
    pub fn undo_options(&self) -> (bool, bool, bool) {
        let node = &self.nodes[self.here];
        (node.parent.is_some(), node.next.is_some(), self.siblings().len() > 1)
    }

    fn siblings(&self) -> Vec<usize> {
        let parent = self.nodes[self.here].parent;
        (0..self.nodes.len()).filter(|node| parent.is_some() && self.nodes[*node].parent == parent).collect()
    }

    fn go(&mut self, node: usize) -> Option<RunSource> {
        // Later changes must not be merged into a revisited entry.
        self.nodes[node].turned = None;
        self.here = node;
        Some(self.nodes[node].source.clone())
    }
}
//@ MOST MAX_ENTRIES, here current, turned merge_key, left draft, grow push, present entry, leave save_draft, resume take_draft, back undo, forth redo, aside next_branch, place position, go move_to
