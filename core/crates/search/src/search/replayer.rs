//! Stores runs compactly and reconstructs their states by replay.
//!
//! A run equals its parent up to one step, makes a different choice there, and then continues with default choices. The
//! [`RunTree`] stores only that difference. To reach a state, the [`Replayer`] starts from the nearest *snapshot* (a
//! saved world). It keeps snapshots near branch points that will be needed soon, and one for each ancestor of the last
//! replayed run. The search visits runs in tree order, so most replays take a single step.

use std::collections::BTreeMap;

use locklab_history::EndReason;
use locklab_i18n::Text;
use locklab_simulator::{Model, StepStatus, World};

use crate::sink::CheckerSink;

/// The most lanes (parallel shares of a search), and so the most threads, that one search can use.
pub(super) const MAX_LANES: usize = 16;

/// A world with a checker. Boxed because it is large and moved often.
pub(super) type CheckedWorld = Box<World<Model, CheckerSink>>;

/// A run in the [`RunTree`]: `1 + index * MAX_LANES + lane`, so that lanes number their runs independently.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RunId(u32);

/// A step of a run. Step 0 is the step in which the run branches from its parent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub run: RunId,
    pub step: u32,
}

/// The difference between a run and its parent: an alternative at one choice point of one step.
///
/// Earlier choice points of that step are resolved as in the parent.
#[derive(Clone, Copy, Debug)]
pub(super) struct Branch {
    at: Position,
    choice_point: u32,
    alternative: u32,
}

/// The branch that created each run except for the root, as one lane sees them. Lanes share their new runs only between
/// *rounds*, the periods in which they work in parallel.
#[derive(Debug)]
pub(super) struct RunTree<'a> {
    /// The runs of earlier rounds, by lane.
    pub shared: &'a [Vec<Branch>; MAX_LANES],
    pub lane: usize,
    /// The runs that this lane has added in this round.
    pub added: Vec<Branch>,
}

/// Reconstructs the world at any position.
#[derive(Clone, Debug)]
pub(super) struct Replayer {
    /// The initial state.
    initial: CheckedWorld,
    /// One snapshot for each ancestor of the last replayed run, taken just before its child branches off.
    path: Vec<(Position, CheckedWorld)>,
    /// Single-use snapshots near pending branch points.
    snapshots: BTreeMap<Position, CheckedWorld>,
    /// The most recently used world.
    last_used: Option<(Position, CheckedWorld)>,
    /// Unused worlds whose allocations can be reused.
    pool: Vec<CheckedWorld>,
    /// The number of snapshots at which [`Replayer::has_room`] turns false. [`Replayer::save`] does not enforce it.
    pub max_snapshots: usize,
    /// The number of steps simulated, including replays.
    pub steps: u64,
    /// Set if a step sent a command that is not modelled, which ends the search.
    pub unsupported: Option<Text>,
    /// Whether any run has [used the absolute time](locklab_simulator::World::uses_absolute_time).
    pub used_absolute_time: bool,
}

/// The initial value of `max_snapshots`, about 16 MB.
const MAX_SNAPSHOTS: usize = 2_048;

/// A few copies are made before any is recycled, so the pool needs more than one world.
const POOL_SIZE: usize = 4;

impl RunId {
    /// The run that makes only default choices.
    pub const ROOT: RunId = RunId(0);
}

impl Position {
    pub fn next(self) -> Position {
        Position { step: self.step + 1, ..self }
    }
}

impl RunTree<'_> {
    /// Adds a run that takes `alternative` at a choice point of step `at`.
    pub fn push(&mut self, at: Position, choice_point: u32, alternative: u32) -> RunId {
        let index = self.shared[self.lane].len() + self.added.len();
        self.added.push(Branch { at, choice_point, alternative });
        RunId(u32::try_from(1 + index * MAX_LANES + self.lane).expect("a lane has fewer than 2^28 runs"))
    }

    /// Removes the most recently added run.
    pub fn pop(&mut self) {
        self.added.pop();
    }

    /// Returns the alternative to take at each choice point of a step, where 0 is the default. Any further choice
    /// points take the default, as do all steps but the one in which the run branches.
    pub fn choices(&self, position: Position) -> Vec<u32> {
        if position.step != 0 {
            return Vec::new();
        }
        let Some(branch) = self.branch(position.run) else { return Vec::new() };
        let mut choices = self.choices(branch.at);
        choices.resize(branch.choice_point as usize, 0);
        choices.push(branch.alternative);
        choices
    }

    /// Returns the branch that created `run`, or `None` for the root.
    fn branch(&self, run: RunId) -> Option<Branch> {
        let number = (run.0 as usize).checked_sub(1)?;
        let (shared, index) = (&self.shared[number % MAX_LANES], number / MAX_LANES);
        Some(shared.get(index).copied().unwrap_or_else(|| self.added[index - shared.len()]))
    }

    /// Returns the branch positions from the root to `to`, followed by `to`.
    fn path(&self, to: Position) -> Vec<Position> {
        let mut path: Vec<Position> =
            std::iter::successors(Some(to), |position| self.branch(position.run).map(|branch| branch.at)).collect();
        path.reverse();
        path
    }
}

impl Replayer {
    pub fn new(initial: CheckedWorld) -> Replayer {
        Replayer {
            initial,
            path: Vec::new(),
            snapshots: BTreeMap::new(),
            last_used: None,
            pool: Vec::new(),
            max_snapshots: MAX_SNAPSHOTS,
            steps: 0,
            unsupported: None,
            used_absolute_time: false,
        }
    }

    /// Advances a world by one step with the given explicit choices.
    pub fn step(&mut self, world: &mut CheckedWorld, choices: &[u32]) -> StepStatus {
        self.steps += 1;
        world.choices_mut().prepare(choices);
        let status = world.search_step();
        self.used_absolute_time |= world.uses_absolute_time();
        status.unwrap_or_else(|error| {
            self.unsupported.get_or_insert(error.reason);
            StepStatus::Finished(EndReason::EventLimit)
        })
    }

    /// Drops the snapshots that were kept for reaching `position`.
    pub fn forget(&mut self, position: Position) {
        self.take_nearest(position);
    }

    /// Returns the world just before the step at `position`.
    pub fn world_at(&mut self, runs: &RunTree<'_>, position: Position) -> CheckedWorld {
        let Some((mut current, mut world)) = self.take_nearest(position) else {
            return self.replay_path(runs, position);
        };
        while current < position {
            self.step(&mut world, &runs.choices(current));
            current = current.next();
        }
        world
    }

    /// Clones a world, reusing pooled allocations if possible.
    pub fn copy(&mut self, world: &CheckedWorld) -> CheckedWorld {
        let Some(mut copy) = self.pool.pop() else { return world.clone() };
        copy.clone_from(world);
        copy
    }

    /// Returns a world to the pool.
    pub fn recycle(&mut self, world: CheckedWorld) {
        if self.pool.len() < POOL_SIZE {
            self.pool.push(world);
        }
    }

    /// Saves a snapshot for reaching this or a later step of the same run.
    pub fn save(&mut self, position: Position, world: CheckedWorld) {
        self.snapshots.insert(position, world);
    }

    /// Returns whether there is room for a snapshot that the caller could do without.
    pub fn has_room(&self) -> bool {
        self.snapshots.len() < self.max_snapshots
    }

    /// Replaces the most recently used world. The next request is often for a slightly later step.
    pub fn set_last_used(&mut self, position: Position, world: CheckedWorld) {
        self.snapshots.remove(&position);
        self.last_used = Some((position, world));
    }

    /// Takes the latest snapshot of the run at or before `position`.
    ///
    /// Earlier snapshots are dropped, because a run's branch points are visited in order.
    fn take_nearest(&mut self, position: Position) -> Option<(Position, CheckedWorld)> {
        let usable = Position { step: 0, ..position }..=position;
        let mut snapshot = None;
        while let Some((&next, _)) = self.snapshots.range(usable.clone()).next() {
            snapshot = self.snapshots.remove_entry(&next);
        }
        // The most recently used world is better if it is in that range too, and not earlier than the snapshot.
        let is_later = |last_used: Position| snapshot.as_ref().is_none_or(|(snapshot, _)| last_used >= *snapshot);
        self.last_used.take_if(|(last_used, _)| usable.contains(last_used) && is_later(*last_used)).or(snapshot)
    }

    /// Replays the ancestors of a run down to `position`, starting where their path leaves that of the last replay.
    fn replay_path(&mut self, runs: &RunTree<'_>, position: Position) -> CheckedWorld {
        let targets = runs.path(position);
        let common = self.path.iter().zip(&targets).take_while(|((current, _), target)| current == *target).count();
        // The first mismatching snapshot is still usable if it is an earlier step of the right run.
        let can_reuse = match (self.path.get(common), targets.get(common)) {
            (Some((current, _)), Some(target)) => current.run == target.run && current.step < target.step,
            _ => false,
        };
        self.path.truncate(common + usize::from(can_reuse));
        for (depth, target) in targets.iter().enumerate().skip(common) {
            if depth == self.path.len() {
                let start = self.path.last().map_or(&self.initial, |(_, world)| world).clone();
                self.path.push((Position { step: 0, ..*target }, start));
            }
            let (mut current, mut world) = self.path.remove(depth);
            while current.step < target.step {
                self.step(&mut world, &runs.choices(current));
                current = current.next();
            }
            self.path.push((current, world));
        }
        // The caller advances the last world, and no other replay starts from it, so it need not be cloned.
        self.path.pop().map_or_else(|| self.initial.clone(), |(_, world)| world)
    }

    /// Returns the number of worlds held in memory.
    pub fn world_count(&self) -> usize {
        self.path.len() + self.snapshots.len() + self.pool.len() + usize::from(self.last_used.is_some()) + 1
    }
}
