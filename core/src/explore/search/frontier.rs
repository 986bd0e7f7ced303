//! The unexplored branches of a search.
//!
//! The search follows each run with default choices and sets one bit for every step that offered an alternative. A
//! branch that adds a fault or a choice waits in a more expensive layer. A free branch is explored next, so each layer
//! is searched depth-first.

use std::collections::BTreeMap;

use super::replayer::Place;
use crate::choices::{Asked, ChoiceLabel};
use crate::explore::Cost;

/// The kind of a branch, which determines its cost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    /// Continues a deferred run. Free.
    None,
    /// Ends a fault at a different time. Free.
    Free,
    /// Makes a non-default choice. Costs one choice.
    Choice,
    /// Schedules the same client first again. Costs one choice.
    Again,
    /// Injects a fault. Costs one fault.
    Fault,
}

/// The number of steps that fit in a bit mask.
const LONGEST: u32 = u32::BITS;

/// Unexplored branches of one kind. Bit `i` of the mask refers to step `from + i`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stretch {
    from: Place,
    marks: u32,
    pub turn: Turn,
}

/// The most recent steps of a run, with a mask of branch points for each kind.
#[derive(Clone, Debug)]
pub(super) struct Trail {
    from: Place,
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
    next: Vec<Stretch>,
    /// The stack height after the last pop. New branches are inserted here, so that they are popped in order of
    /// discovery.
    earlier: usize,
    /// The deferred branches of each layer, in order of discovery.
    later: BTreeMap<Cost, Vec<Stretch>>,
    waiting: usize,
}

impl Turn {
    pub fn of(asked: &Asked) -> Turn {
        match asked.label {
            ChoiceLabel::Length => Turn::Free,
            ChoiceLabel::Fault => Turn::Fault,
            ChoiceLabel::Order
            | ChoiceLabel::NodeOrder
            | ChoiceLabel::Delay
            | ChoiceLabel::Jitter
            | ChoiceLabel::Loss
            | ChoiceLabel::Duplicate => Turn::Choice,
        }
    }

    /// Returns the layer reached by taking this branch from `layer`.
    pub fn from(self, layer: Cost) -> Cost {
        let (faults, choices) = match self {
            Turn::None | Turn::Free => (0, 0),
            Turn::Choice | Turn::Again => (0, 1),
            Turn::Fault => (1, 0),
        };
        Cost::new(layer.faults() + faults, layer.choices() + choices, layer.length())
    }
}

impl Stretch {
    /// Returns the position of the first branch point.
    pub fn first(self) -> Place {
        Place { step: self.from.step + self.marks.trailing_zeros(), ..self.from }
    }

    /// Returns the branch points after the first, if any.
    pub fn rest(self) -> Option<Stretch> {
        let marks = self.marks & (self.marks - 1);
        (marks != 0).then_some(Stretch { marks, ..self })
    }
}

impl Trail {
    pub fn new(from: Place) -> Trail {
        Trail { from, steps: 0, free: 0, choices: 0, faults: 0 }
    }

    /// Returns the position of the next step.
    pub fn place(&self) -> Place {
        Place { step: self.from.step + self.steps, ..self.from }
    }

    /// Appends a step with its choice points. Returns whether it has a branch in this layer or the next.
    pub fn step<'a>(&mut self, asked: impl Iterator<Item = &'a Asked>) -> bool {
        for asked in asked {
            match Turn::of(asked) {
                Turn::None | Turn::Again => {}
                Turn::Free => self.free |= 1 << self.steps,
                Turn::Choice => self.choices |= 1 << self.steps,
                Turn::Fault => self.faults |= 1 << self.steps,
            }
        }
        self.steps += 1;
        (self.free | self.choices) >> (self.steps - 1) != 0
    }

    /// Returns whether any step has a branch in this layer or the next.
    pub fn turns_soon(&self) -> bool {
        self.free | self.choices != 0
    }

    pub fn is_full(&self) -> bool {
        self.steps == LONGEST
    }

    fn stretches(&self) -> impl Iterator<Item = Stretch> + use<> {
        let from = self.from;
        let marked = [(Turn::Free, self.free), (Turn::Choice, self.choices), (Turn::Fault, self.faults)];
        marked.into_iter().filter(|(_, marks)| *marks != 0).map(move |(turn, marks)| Stretch { from, marks, turn })
    }
}

impl Frontier {
    pub fn new() -> Frontier {
        Frontier { layer: Cost::NOTHING, next: Vec::new(), earlier: 0, later: BTreeMap::new(), waiting: 0 }
    }

    pub fn layer(&self) -> Cost {
        self.layer
    }

    /// Returns the cheapest layer with unexplored branches, if any.
    pub fn least(&self) -> Option<Cost> {
        if self.next.is_empty() { self.later.keys().next().copied() } else { Some(self.layer) }
    }

    pub fn waiting(&self) -> usize {
        self.waiting
    }

    /// Removes the next entry, moving to the next layer if the current one is exhausted.
    pub fn take(&mut self) -> Option<Stretch> {
        if self.next.is_empty() {
            (self.layer, self.next) = self.later.pop_first()?;
            self.next.reverse();
        }
        let stretch = self.next.pop();
        self.waiting -= 1;
        self.earlier = self.next.len();
        stretch
    }

    /// Puts back the remainder of the last popped entry. Branches added afterwards are explored before it.
    pub fn put_back(&mut self, rest: Stretch) {
        self.next.push(rest);
        self.waiting += 1;
        self.earlier = self.next.len();
    }

    /// Adds the branch points of a run in the current layer.
    pub fn add(&mut self, trail: &Trail) {
        for stretch in trail.stretches() {
            self.waiting += 1;
            match stretch.turn {
                Turn::None | Turn::Free => self.next.insert(self.earlier, stretch),
                Turn::Choice | Turn::Again | Turn::Fault => self.add_later(stretch),
            }
        }
    }

    /// Defers the rest of a run to the end of the layer that `kind` leads to.
    pub fn put_off(&mut self, from: Place, turn: Turn) {
        self.waiting += 1;
        self.add_later(Stretch { from, marks: 1, turn });
    }

    fn add_later(&mut self, stretch: Stretch) {
        self.later.entry(stretch.turn.from(self.layer)).or_default().push(stretch);
    }

    pub fn clear(&mut self) {
        *self = Frontier { layer: self.layer, ..Frontier::new() };
    }

    /// Returns part `index` of `count`, assigning entries round-robin.
    pub fn part(&self, index: u32, of: u32) -> Frontier {
        let mut part = Frontier { layer: self.layer, ..Frontier::new() };
        let next = self.next.iter().rev().map(|stretch| (self.layer, stretch));
        let later = self.later.iter().flat_map(|(layer, waiting)| waiting.iter().map(|stretch| (*layer, stretch)));
        let places = (0..of).cycle();
        for (_, (layer, stretch)) in places.zip(next.chain(later)).filter(|(place, _)| *place == index) {
            part.later.entry(layer).or_default().push(*stretch);
            part.waiting += 1;
        }
        part
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        let places: usize = self.later.values().map(Vec::capacity).sum();
        (self.next.capacity() + places) * size_of::<Stretch>()
    }
}
//@ Turn BranchKind, None Continue, Again SameClient, LONGEST MAX_STEPS, Stretch BranchPoints, marks mask, marked masks, turn kind, Trail PathSuffix, trail suffix, next current, earlier insert_at, later deferred, Frontier.waiting len, part.waiting entries, Turn.of for_choice, asked point, step.asked points, Turn.from target_layer, Trail.place end, Trail.step push, turns_soon has_cheap_branch, stretches branch_points, stretch branches, least min_cost, take pop, put_off defer, add_later add_deferred, part.of count, places owners, part.place owner, bytes.places capacity
