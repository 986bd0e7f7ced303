//! The unexplored branches of a search.
//!
//! The search follows each run with default choices and sets one bit for every step that offered an alternative. A
//! branch that adds a fault or a choice waits in a more expensive layer. A free branch is explored next, so each layer
//! is searched depth-first.

use std::collections::BTreeMap;

use super::replayer::Position;
use crate::choices::{ChoiceKind, ChoicePoint};
use crate::explore::Cost;

/// The kind of a branch, which determines its cost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BranchKind {
    /// Continues a deferred run. Free.
    Continue,
    /// Ends a fault at a different time. Free.
    FaultEnd,
    /// Makes a non-default choice. Costs one choice.
    Choice,
    /// After a step that affected only one client, runs that client's next event before the other simultaneous events.
    /// Costs one choice.
    SameClient,
    /// Injects a fault. Costs one fault.
    Fault,
}

/// The number of steps that fit in a bit mask.
const MAX_STEPS: u32 = u32::BITS;

/// Unexplored branches of one kind. Bit `i` of the mask refers to step `from + i`.
#[derive(Clone, Copy, Debug)]
pub(super) struct BranchPoints {
    from: Position,
    mask: u32,
    pub kind: BranchKind,
}

/// The most recent steps of a run, with a mask of branch points for each kind.
#[derive(Clone, Debug)]
pub(super) struct PathSuffix {
    from: Position,
    steps: u32,
    free: u32,
    choices: u32,
    faults: u32,
}

/// The unexplored branches, grouped into layers by number of faults and choices.
#[derive(Clone, Debug)]
pub(super) struct Frontier {
    /// The current layer.
    layer: Cost,
    /// A stack of the branches in the current layer.
    current: Vec<BranchPoints>,
    /// The stack height after the last pop. New branches are inserted here, so that they are popped in order of
    /// discovery.
    insert_at: usize,
    /// The deferred branches of each layer, in order of discovery.
    deferred: BTreeMap<Cost, Vec<BranchPoints>>,
    len: usize,
}

impl BranchKind {
    pub fn for_choice(point: &ChoicePoint) -> BranchKind {
        match point.kind {
            ChoiceKind::Duration => BranchKind::FaultEnd,
            ChoiceKind::Fault => BranchKind::Fault,
            ChoiceKind::Order
            | ChoiceKind::NodeOrder
            | ChoiceKind::Delay
            | ChoiceKind::Jitter
            | ChoiceKind::Loss
            | ChoiceKind::Duplicate => BranchKind::Choice,
        }
    }

    /// Returns the layer reached by taking this branch from `layer`.
    pub fn target_layer(self, layer: Cost) -> Cost {
        let (faults, choices) = match self {
            BranchKind::Continue | BranchKind::FaultEnd => (0, 0),
            BranchKind::Choice | BranchKind::SameClient => (0, 1),
            BranchKind::Fault => (1, 0),
        };
        Cost::new(layer.faults() + faults, layer.choices() + choices, layer.time())
    }
}

impl BranchPoints {
    /// Returns the position of the first branch point.
    pub fn first(self) -> Position {
        Position { step: self.from.step + self.mask.trailing_zeros(), ..self.from }
    }

    /// Returns the branch points after the first, if any.
    pub fn rest(self) -> Option<BranchPoints> {
        let mask = self.mask & (self.mask - 1);
        (mask != 0).then_some(BranchPoints { mask, ..self })
    }
}

impl PathSuffix {
    pub fn new(from: Position) -> PathSuffix {
        PathSuffix { from, steps: 0, free: 0, choices: 0, faults: 0 }
    }

    /// Returns the position of the next step.
    pub fn end(&self) -> Position {
        Position { step: self.from.step + self.steps, ..self.from }
    }

    /// Appends a step with its choice points. Returns whether it has a branch in this layer or the next.
    pub fn push<'a>(&mut self, points: impl Iterator<Item = &'a ChoicePoint>) -> bool {
        for point in points {
            match BranchKind::for_choice(point) {
                BranchKind::Continue | BranchKind::SameClient => {}
                BranchKind::FaultEnd => self.free |= 1 << self.steps,
                BranchKind::Choice => self.choices |= 1 << self.steps,
                BranchKind::Fault => self.faults |= 1 << self.steps,
            }
        }
        self.steps += 1;
        (self.free | self.choices) >> (self.steps - 1) != 0
    }

    /// Returns whether any step has a branch in this layer or the next.
    pub fn has_cheap_branch(&self) -> bool {
        self.free | self.choices != 0
    }

    pub fn is_full(&self) -> bool {
        self.steps == MAX_STEPS
    }

    fn branch_points(&self) -> impl Iterator<Item = BranchPoints> + use<> {
        let from = self.from;
        let masks =
            [(BranchKind::FaultEnd, self.free), (BranchKind::Choice, self.choices), (BranchKind::Fault, self.faults)];
        masks.into_iter().filter(|(_, mask)| *mask != 0).map(move |(kind, mask)| BranchPoints { from, mask, kind })
    }
}

impl Frontier {
    pub fn new() -> Frontier {
        Frontier { layer: Cost::ZERO, current: Vec::new(), insert_at: 0, deferred: BTreeMap::new(), len: 0 }
    }

    pub fn layer(&self) -> Cost {
        self.layer
    }

    /// Returns the cheapest layer with unexplored branches, if any.
    pub fn min_cost(&self) -> Option<Cost> {
        if self.current.is_empty() { self.deferred.keys().next().copied() } else { Some(self.layer) }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    /// Moves to `layer`, which must not be more expensive than [`Frontier::min_cost`].
    pub fn enter(&mut self, layer: Cost) {
        self.layer = layer;
        if self.current.is_empty() {
            self.current = self.deferred.remove(&layer).unwrap_or_default();
            self.current.reverse();
        }
    }

    /// Returns the entries that are ready to be popped, last first.
    pub fn ready(&self) -> &[BranchPoints] {
        &self.current
    }

    /// Takes the half of the ready entries of `other` that it would explore last.
    pub fn steal(&mut self, other: &mut Frontier) {
        let count = other.current.len() / 2;
        self.current.extend(other.current.drain(..count));
        self.len += count;
        other.len -= count;
    }

    /// Removes the next ready entry.
    pub fn pop(&mut self) -> Option<BranchPoints> {
        let branches = self.current.pop()?;
        self.len -= 1;
        self.insert_at = self.current.len();
        Some(branches)
    }

    /// Puts back the remainder of the last popped entry. Branches added afterwards are explored before it.
    pub fn put_back(&mut self, rest: BranchPoints) {
        self.current.push(rest);
        self.len += 1;
        self.insert_at = self.current.len();
    }

    /// Adds the branch points of a run in the current layer.
    pub fn add(&mut self, suffix: &PathSuffix) {
        for branches in suffix.branch_points() {
            self.len += 1;
            match branches.kind {
                BranchKind::Continue | BranchKind::FaultEnd => self.current.insert(self.insert_at, branches),
                BranchKind::Choice | BranchKind::SameClient | BranchKind::Fault => self.add_deferred(branches),
            }
        }
    }

    /// Defers the rest of a run to the end of the layer that `kind` leads to.
    pub fn defer(&mut self, from: Position, kind: BranchKind) {
        self.len += 1;
        self.add_deferred(BranchPoints { from, mask: 1, kind });
    }

    fn add_deferred(&mut self, branches: BranchPoints) {
        self.deferred.entry(branches.kind.target_layer(self.layer)).or_default().push(branches);
    }

    pub fn clear(&mut self) {
        *self = Frontier { layer: self.layer, ..Frontier::new() };
    }

    /// Calls `keep` once for each entry, and drops the entry if it returns `false`.
    pub fn retain(&mut self, mut keep: impl FnMut(&BranchPoints) -> bool) {
        self.len = 0;
        for entries in std::iter::once(&mut self.current).chain(self.deferred.values_mut()) {
            entries.retain(&mut keep);
            self.len += entries.len();
        }
        self.deferred.retain(|_, entries| !entries.is_empty());
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        let capacity: usize = self.deferred.values().map(Vec::capacity).sum();
        (self.current.capacity() + capacity) * size_of::<BranchPoints>()
    }
}
