//! A *lane* is the share of a search that one thread works on. Lanes run in *rounds*, and their findings are merged
//! after each round.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_simulator::Plan;

use super::SearchCoverage;
use super::answer::PropertyState;
use super::frontier::Frontier;
use super::replayer::{Branch, CheckedWorld, Replayer};
use super::visited::Visited;

/// A part of the frontier of a [`Search`](super::Search), with its findings in the current round.
#[derive(Clone, Debug)]
pub struct SearchLane {
    pub(super) index: usize,
    /// Not shared with other lanes, so that threads do not contend for its reference counts.
    pub(super) plan: Arc<Plan>,
    pub(super) frontier: Frontier,
    pub(super) replayer: Replayer,
    /// The states whose outlook is known, by fingerprint. See [`super::termination`].
    pub(super) outlooks: BTreeMap<u64, Outlook>,
    /// The number of states expanded in all rounds.
    pub(super) expanded: u64,
    /// What the lane's runs reached in all rounds.
    pub(super) coverage: SearchCoverage,
    /// Whether an endless run was abandoned before it revisited a state.
    pub(super) truncated_a_run: bool,
    /// The states visited in this round.
    pub(super) visited: Visited,
    /// The runs added in this round.
    pub(super) runs: Vec<Branch>,
    /// The search's results at the start of this round, updated with the lane's own.
    pub(super) properties: Vec<PropertyState>,
}

/// What lies ahead of a state, under default choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outlook {
    /// The run only repeats itself from here on.
    Endless,
    /// More activity, or the end of the run, is still to come.
    Active,
    /// The lookahead reached its limit first.
    Unknown,
}

impl SearchLane {
    pub(super) fn new(index: usize, plan: Arc<Plan>, initial: CheckedWorld) -> SearchLane {
        SearchLane {
            index,
            plan,
            frontier: Frontier::new(),
            replayer: Replayer::new(initial),
            outlooks: BTreeMap::new(),
            expanded: 0,
            coverage: SearchCoverage::default(),
            truncated_a_run: false,
            visited: Visited::new(),
            runs: Vec::new(),
            properties: Vec::new(),
        }
    }

    /// Returns the approximate memory use in bytes.
    pub(super) fn bytes(&self) -> usize {
        /// An estimate of the unshared size of a world with two clients and one Redis.
        const WORLD_BYTES: usize = 8 * 1_024;
        /// Includes the B-tree overhead.
        const CACHE_ENTRY_BYTES: usize = 16;
        self.visited.bytes()
            + self.outlooks.len() * CACHE_ENTRY_BYTES
            + self.frontier.bytes()
            + self.replayer.world_count() * WORLD_BYTES
    }
}
