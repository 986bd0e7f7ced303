//! Runs the lanes of a search in rounds. A lane is the share of the search that one thread works on at a time.
//!
//! A search proceeds in rounds (the bulk synchronous parallel model). In a round, each lane explores its own part of
//! the frontier for a fixed number of steps. It reads the shared visited set, which does not change during the round,
//! and buffers what it finds. Between rounds, the buffers are merged in lane order and idle lanes steal work.
//!
//! No lane can observe another's timing, so a search is repeatable. The price is that two lanes can expand the same
//! state within one round, so there are no more lanes than threads. Only a [scouting](super::stage) search has several.

use std::sync::Arc;

use locklab_simulator::Plan;

use super::expander::Expander;
use super::lane::SearchLane;
use super::replayer::{MAX_LANES, RunTree};
use super::{Search, initial_world, search_plan};

/// The steps after which an undivided search ends its round, and can be stopped.
const STEPS_PER_ROUND: u64 = 512;

/// The same for each of several lanes. Longer rounds repeat more work; shorter ones synchronize more often.
const STEPS_PER_PARALLEL_ROUND: u64 = 2_048;

/// A search stays in one lane for this many states, because each further lane has to be set up.
const MIN_PARALLEL_STATES: usize = 2_048;

/// A lane gives away half of its entries only if it has this many. The receiver must replay runs to reach them.
const MIN_ENTRIES_TO_SPLIT: usize = 8;

/// The limit on the snapshots (saved worlds) of several lanes together, about 32 MB.
const SNAPSHOTS_OF_ALL_LANES: usize = 4_096;

impl Search {
    /// Starts a round in the next unexplored layer. Returns up to `threads` lanes, or none if the search has finished.
    ///
    /// Pass each lane to [`Search::run_lane`] on any thread, and then all of them, in order, to
    /// [`Search::merge_lane`]. The other methods are meaningful only between rounds.
    pub fn start_round(&mut self, threads: usize) -> Vec<SearchLane> {
        let next_layers = self.lanes.iter().filter_map(|lane| lane.frontier.next_layer());
        let Some((layer, min_cost)) = next_layers.min().zip(self.min_cost()) else { return Vec::new() };
        self.reached = min_cost;
        self.choose_stage(layer, threads);
        if threads > 1 && self.lanes.len() == 1 && self.is_scouting() && self.states() >= MIN_PARALLEL_STATES {
            self.divide(threads.min(MAX_LANES));
        }
        let mut lanes = std::mem::take(&mut self.lanes);
        lanes.iter_mut().for_each(|lane| lane.frontier.enter(layer));
        steal_work(&mut lanes);
        lanes
    }

    /// Explores a lane's share of the round, which takes a few milliseconds.
    pub fn run_lane(&self, lane: &mut SearchLane) {
        self.expand_entries(lane, u64::MAX);
    }

    /// Takes back a lane, whether or not it has run. The last lane ends the round.
    pub fn merge_lane(&mut self, mut lane: SearchLane) {
        assert_eq!(lane.index, self.lanes.len(), "lanes must be merged in order");
        self.visited.append(&mut lane.visited);
        self.runs[lane.index].append(&mut lane.runs);
        self.properties.iter_mut().zip(lane.properties.drain(..)).for_each(|(result, found)| result.merge(found));
        self.lanes.push(lane);
        if self.lanes.len() < self.lane_count {
            return;
        }
        self.minimize_findings();
        if self.needs_absolute_time() {
            self.restart_with_absolute_time();
        } else {
            self.finalize_minimal();
        }
    }

    /// Expands frontier entries until the lane's round is over or `limit` states are expanded. Returns the number of
    /// states expanded. An entry that finds no new state counts as one, so that it still uses up the limit.
    pub(super) fn expand_entries(&self, lane: &mut SearchLane, limit: u64) -> u64 {
        let steps = if self.lane_count == 1 { STEPS_PER_ROUND } else { STEPS_PER_PARALLEL_ROUND };
        let last_step = lane.replayer.steps + steps;
        let mut used = 0;
        self.with_expander(lane, |expander| {
            while used < limit
                && expander.lane.replayer.steps < last_step
                && let Some(branches) = expander.lane.frontier.pop()
            {
                let before = expander.lane.expanded;
                expander.expand(branches);
                used += (expander.lane.expanded - before).max(1);
            }
        });
        used
    }

    pub(super) fn with_expander(&self, lane: &mut SearchLane, work: impl FnOnce(&mut Expander<'_>)) {
        assert!(lane.properties.is_empty(), "a lane runs once per round");
        lane.properties.clone_from(&self.properties);
        let runs = RunTree { shared: &self.runs, lane: lane.index, added: std::mem::take(&mut lane.runs) };
        let mut expander = Expander { search: self, lane, runs };
        work(&mut expander);
        expander.lane.runs = expander.runs.added;
    }

    fn divide(&mut self, count: usize) {
        let properties: Vec<_> = self.properties.iter().map(|result| result.property).collect();
        for index in 1..count {
            let plan = search_plan(&self.scenario, &self.lock).expect("the first lane has the same plan");
            let plan = Arc::new(Plan { uses_absolute_time: self.plan.uses_absolute_time, ..plan });
            let world = initial_world(&plan, &self.adversary, &properties);
            self.lanes.push(SearchLane::new(index, plan, world));
        }
        self.lanes.iter_mut().for_each(|lane| lane.replayer.max_snapshots = SNAPSHOTS_OF_ALL_LANES / count);
        self.lane_count = self.lanes.len();
    }
}

/// Gives each idle lane half of the frontier entries of the busiest lane.
///
/// Neighboring entries stay together, because they share most of their replay and often lead to the same states.
fn steal_work(lanes: &mut [SearchLane]) {
    for idle in 0..lanes.len() {
        let busiest = (0..lanes.len()).max_by_key(|index| lanes[*index].frontier.ready().len()).unwrap_or(idle);
        if let Ok([idle, busiest]) = lanes.get_disjoint_mut([idle, busiest])
            && idle.frontier.ready().is_empty()
            && busiest.frontier.ready().len() >= MIN_ENTRIES_TO_SPLIT
        {
            idle.frontier.steal(&mut busiest.frontier);
            idle.frontier.ready().iter().for_each(|branches| busiest.replayer.forget(branches.first()));
        }
    }
}
