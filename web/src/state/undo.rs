//! The undo history. It is a tree: a change made after an undo starts a new branch instead of discarding the old one.

use super::{Draft, RunSource};

/// At this size, the tree is reset to its current entry.
const MAX_ENTRIES: usize = 1_000;

/// The runs shown so far, and the current position among them.
#[derive(Clone, Debug, PartialEq)]
pub struct UndoTree {
    nodes: Vec<Node>,
    current: usize,
}

#[derive(Clone, Debug, PartialEq)]
struct Node {
    source: RunSource,
    /// Consecutive changes with the same key, such as the moves of one slider, share an entry.
    merge_key: Option<String>,
    parent: Option<usize>,
    /// The child that redo leads to: the most recently visited one.
    redo_child: Option<usize>,
    /// Invalid editor text to restore when the user returns to this entry.
    draft: Option<Draft>,
}

impl UndoTree {
    /// Creates a tree with a single entry.
    pub fn new(source: RunSource) -> UndoTree {
        let root = Node { source, merge_key: None, parent: None, redo_child: None, draft: None };
        UndoTree { nodes: vec![root], current: 0 }
    }

    /// Returns the index of the current entry.
    pub fn current(&self) -> usize {
        self.current
    }

    /// Adds an entry, or replaces the current one if it is a leaf with the same `merge_key`.
    pub fn push(&mut self, source: RunSource, merge_key: Option<&str>) {
        let entry = &mut self.nodes[self.current];
        // An unchanged run needs no entry, unless undo must be able to return to the saved draft.
        if entry.source == source && entry.draft.is_none() {
            return;
        }
        if merge_key.is_some() && entry.merge_key.as_deref() == merge_key && entry.redo_child.is_none() {
            entry.source = source;
            return;
        }
        if self.nodes.len() >= MAX_ENTRIES {
            *self = UndoTree::new(self.nodes[self.current].source.clone());
        }
        let new = self.nodes.len();
        self.nodes[self.current].redo_child = Some(new);
        self.nodes.push(Node {
            source,
            merge_key: merge_key.map(str::to_owned),
            parent: Some(self.current),
            redo_child: None,
            draft: None,
        });
        self.current = new;
    }

    /// Saves invalid editor text with the current entry.
    pub fn save_draft(&mut self, draft: Option<Draft>) {
        self.nodes[self.current].draft = draft;
    }

    /// Removes and returns the draft saved with the current entry.
    pub fn take_draft(&mut self) -> Option<Draft> {
        self.nodes[self.current].draft.take()
    }

    /// Moves to the parent entry, if there is one.
    pub fn undo(&mut self) -> Option<RunSource> {
        let parent = self.nodes[self.current].parent?;
        self.nodes[parent].redo_child = Some(self.current);
        self.move_to(parent)
    }

    /// Moves to the most recently visited child, if there is one.
    pub fn redo(&mut self) -> Option<RunSource> {
        self.nodes[self.current].redo_child.and_then(|child| self.move_to(child))
    }

    /// Cycles to the next sibling of the current entry.
    pub fn next_branch(&mut self) -> Option<RunSource> {
        let siblings = self.siblings();
        let position = siblings.iter().position(|node| *node == self.current)?;
        let other = siblings[(position + 1) % siblings.len()];
        let parent = self.nodes[other].parent?;
        self.nodes[parent].redo_child = Some(other);
        self.move_to(other)
    }

    /// Returns whether undo, redo and switching branches are possible, in that order.
    pub fn undo_options(&self) -> (bool, bool, bool) {
        let node = &self.nodes[self.current];
        (node.parent.is_some(), node.redo_child.is_some(), self.siblings().len() > 1)
    }

    fn siblings(&self) -> Vec<usize> {
        let parent = self.nodes[self.current].parent;
        (0..self.nodes.len()).filter(|node| parent.is_some() && self.nodes[*node].parent == parent).collect()
    }

    fn move_to(&mut self, node: usize) -> Option<RunSource> {
        // Later changes must not be merged into a revisited entry.
        self.nodes[node].merge_key = None;
        self.current = node;
        Some(self.nodes[node].source.clone())
    }
}
