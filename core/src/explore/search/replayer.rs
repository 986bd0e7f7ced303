//! Stores runs compactly and reconstructs their states by replay.
//!
//! A run equals its parent up to one step, makes a different choice there, and then continues with default choices. The
//! [`RunTree`] stores only that difference. To reach a state, the [`Replayer`] starts from the nearest snapshot. It
//! keeps snapshots near branch points that will be needed soon, and one for each ancestor of the last replayed run. The
//! search visits runs in tree order, so most replays take a single step.

use std::collections::BTreeMap;

use crate::explore::sink::Onlooker;
use crate::sim::{Model, Progress, World};

/// A world with a checker. Boxed because it is large and moved often.
pub(super) type Judged = Box<World<Model, Onlooker>>;

/// The index of a run in the [`RunTree`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Run(u32);

/// A step of a run. Step 0 is the step in which the run branches from its parent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub run: Run,
    pub step: u32,
}

/// The difference between a run and its parent: an alternative at one choice point of one step.
///
/// Earlier choice points of that step are resolved as in the parent.
#[derive(Clone, Copy, Debug)]
struct Turned {
    at: Place,
    question: u32,
    answer: u32,
}

/// The branch that created each run, except for the root.
#[derive(Clone, Debug, Default)]
pub(super) struct Runs(Vec<Turned>);

/// Reconstructs the world at any position.
#[derive(Clone, Debug)]
pub(super) struct Walker {
    /// The initial state.
    origin: Judged,
    /// One snapshot for each ancestor of the last replayed run, taken just before its child branches off.
    way: Vec<(Place, Judged)>,
    /// Single-use snapshots near pending branch points.
    kept: BTreeMap<Place, Judged>,
    /// The most recently used world.
    left: Option<(Place, Judged)>,
    /// Unused worlds whose allocations can be reused.
    spare: Vec<Judged>,
}

/// The maximum number of optional snapshots, about 16 MB.
const ROOM: usize = 2_048;

/// A few copies are made before any is recycled, so the pool needs more than one world.
const SPARE: usize = 4;

impl Run {
    /// The run that makes only default choices.
    pub const DEFAULT: Run = Run(0);
}

impl Place {
    pub fn next(self) -> Place {
        Place { step: self.step + 1, ..self }
    }
}

impl Runs {
    /// Adds a run that takes `alternative` at a choice point of step `at`.
    pub fn turn(&mut self, at: Place, question: u32, answer: u32) -> Run {
        self.0.push(Turned { at, question, answer });
        Run(self.0.len() as u32)
    }

    /// Removes the most recently added run.
    pub fn forget_latest(&mut self) {
        self.0.pop();
    }

    /// Returns the explicit choices of a step. Any further choice points take the default.
    pub fn answers(&self, place: Place) -> Vec<u32> {
        let Some(turned) = self.turned(place.run).filter(|_| place.step == 0) else { return Vec::new() };
        let mut answers = self.answers(turned.at);
        answers.resize(turned.question as usize, 0);
        answers.push(turned.answer);
        answers
    }

    /// Returns the choice point and alternative that schedule the same client first as when `run` branched.
    pub fn again(&self, run: Run) -> (u32, u32) {
        (0, self.turned(run).map_or(0, |turned| turned.answer))
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.0.capacity() * size_of::<Turned>()
    }

    fn turned(&self, run: Run) -> Option<Turned> {
        (run.0 as usize).checked_sub(1).map(|index| self.0[index])
    }

    /// Returns the branch positions from the root to `to`, followed by `to`.
    fn way(&self, to: Place) -> Vec<Place> {
        let mut way: Vec<Place> =
            std::iter::successors(Some(to), |place| self.turned(place.run).map(|turned| turned.at)).collect();
        way.reverse();
        way
    }
}

impl Walker {
    pub fn new(origin: Judged) -> Walker {
        Walker { origin, way: Vec::new(), kept: BTreeMap::new(), left: None, spare: Vec::new() }
    }

    /// Returns a replayer with the same initial state and no snapshots.
    pub fn anew(&self) -> Walker {
        Walker::new(self.origin.clone())
    }

    /// Returns the world just before the step at `position`.
    pub fn world(&mut self, runs: &Runs, place: Place) -> Judged {
        let Some((mut have, mut world)) = self.nearest(place) else { return self.walk(runs, place) };
        while have < place {
            step(&mut world, &runs.answers(have));
            have = have.next();
        }
        world
    }

    /// Clones a world, reusing pooled allocations if possible.
    pub fn copy(&mut self, world: &Judged) -> Judged {
        let Some(mut copy) = self.spare.pop() else { return world.clone() };
        copy.clone_from(world);
        copy
    }

    /// Returns a world to the pool.
    pub fn give_up(&mut self, world: Judged) {
        if self.spare.len() < SPARE {
            self.spare.push(world);
        }
    }

    /// Saves a snapshot for reaching this or a later step of the same run.
    pub fn keep(&mut self, place: Place, world: Judged) {
        self.kept.insert(place, world);
    }

    /// Returns whether another optional snapshot fits.
    pub fn has_room(&self) -> bool {
        self.kept.len() < ROOM
    }

    /// Replaces the most recently used world. The next request is often for a slightly later step.
    pub fn leave(&mut self, place: Place, world: Judged) {
        self.kept.remove(&place);
        self.left = Some((place, world));
    }

    /// Takes the latest snapshot of the run at or before `position`.
    ///
    /// Earlier snapshots are dropped, because a run's branch points are visited in order.
    fn nearest(&mut self, place: Place) -> Option<(Place, Judged)> {
        let run = Place { step: 0, ..place }..=place;
        let mut kept = None;
        while let Some((&next, _)) = self.kept.range(run.clone()).next() {
            kept = self.kept.remove_entry(&next);
        }
        let is_behind = |left: Place| kept.as_ref().is_none_or(|(kept, _)| left >= *kept);
        self.left.take_if(|(left, _)| run.contains(left) && is_behind(*left)).or(kept)
    }

    fn walk(&mut self, runs: &Runs, place: Place) -> Judged {
        let wanted = runs.way(place);
        let is_passed = |((have, _), want): (&(Place, Judged), &Place)| have.run == want.run && have.step == want.step;
        let common = self.way.iter().zip(&wanted).take_while(|pair| is_passed(*pair)).count();
        // The first mismatching snapshot is still usable if it is an earlier step of the right run.
        let is_before = |have: Place, want: Place| have.run == want.run && have.step < want.step;
        let is_on_run =
            self.way.get(common).zip(wanted.get(common)).is_some_and(|((have, _), want)| is_before(*have, *want));
        self.way.truncate(common + usize::from(is_on_run));
        for (turns, want) in wanted.iter().enumerate().skip(common) {
            if turns == self.way.len() {
                let start = self.way.last().map_or(&self.origin, |(_, world)| world).clone();
                self.way.push((Place { step: 0, ..*want }, start));
            }
            let (have, world) = &mut self.way[turns];
            while have.step < want.step {
                step(world, &runs.answers(*have));
                *have = have.next();
            }
        }
        // The caller advances the last world, and no other replay starts from it, so it need not be cloned.
        self.way.pop().map_or_else(|| self.origin.clone(), |(_, world)| world)
    }

    /// Returns the number of worlds held in memory.
    pub fn worlds(&self) -> usize {
        self.way.len() + self.kept.len() + self.spare.len() + usize::from(self.left.is_some()) + 1
    }
}

/// Advances a world by one step with the given explicit choices.
pub(super) fn step(world: &mut Judged, answers: &[u32]) -> Progress {
    world.choices_mut().prepare(answers);
    let Ok(progress) = world.stride();
    progress
}
//@ Judged CheckedWorld, Run RunId, DEFAULT ROOT, Place Position, place position, Turned Branch, turned branch, question choice_point, answer alternative, answers choices, Runs RunTree, Walker Replayer, origin initial, way path, Walker.kept snapshots, nearest.kept snapshot, left last_used, spare pool, ROOM MAX_SNAPSHOTS, SPARE POOL_SIZE, turn push, forget_latest pop, again same_client_choice, anew without_snapshots, Walker.world world_at, have current, want target, wanted targets, give_up recycle, keep save, leave set_last_used, nearest take_nearest, is_behind is_later, walk replay_path, is_passed is_same, is_on_run can_reuse, turns depth, worlds world_count
