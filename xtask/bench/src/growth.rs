//! Measures how the search scales with the number of clients, faults and nodes.
//!
//! Each configuration is searched exhaustively for a property that holds, within a time limit.

use anyhow::Context;
use locklab_core::checker::Property;
use locklab_core::locks;
use locklab_core::scenario::{ClientSettings, Scenario, Topology};
use locklab_core::search::{Cost, SearchProgress};
use locklab_core::time::Span;
use serde::Serialize;

use crate::case::Case;
use crate::stopwatch::Stopwatch;

/// The time limit per configuration, in seconds.
pub const TIME_LIMIT: f64 = 20.0;

/// The time limit, in seconds, once a smaller configuration has already timed out.
pub const REDUCED_TIME_LIMIT: f64 = 2.0;

/// The memory limit per configuration, in bytes.
const MEMORY_LIMIT: usize = 3 << 30;

/// The numbers of clients.
pub const CLIENTS: [u32; 4] = [2, 3, 4, 5];

/// One, two and three faults.
pub const FAULTS: [&str; 3] = ["pause=1", "pause=1,crash=1", "pause=2,crash=1"];

/// The numbers of Redis nodes. One node uses `token-lua`; more use `redlock`.
pub const NODES: [u32; 4] = [1, 3, 5, 7];

/// The result for one configuration, which is a cell of a table in `docs/performance.md`.
#[derive(Clone, Debug, Serialize)]
pub struct Cell {
    pub clients: u32,
    /// The fault budget.
    pub faults: &'static str,
    pub nodes: u32,
    /// The number of distinct states explored.
    pub states: u64,
    /// CPU time.
    pub seconds: f64,
    /// Peak memory use.
    pub bytes: usize,
    /// Whether the search finished within the limits.
    pub is_complete: bool,
    /// How far the search got. It explored all runs with fewer faults, or with as many faults and fewer choices.
    pub reached: Depth,
}

/// The depth that a search reached.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Depth {
    /// The number of injected faults.
    pub faults: u32,
    /// The number of non-default scheduling choices.
    pub choices: u32,
}

impl From<Cost> for Depth {
    fn from(cost: Cost) -> Depth {
        Depth { faults: cost.faults(), choices: cost.choices() }
    }
}

/// Measures every cell.
pub fn measure() -> anyhow::Result<Vec<Cell>> {
    let mut cells: Vec<Cell> = Vec::new();
    for nodes in NODES {
        for clients in CLIENTS {
            for (index, faults) in FAULTS.into_iter().enumerate() {
                // Compare only configurations that use the same lock.
                let is_smaller = |cell: &&Cell| {
                    (cell.nodes == 1) == (nodes == 1)
                        && (cell.nodes <= nodes && cell.clients <= clients)
                        && FAULTS[..=index].contains(&cell.faults)
                };
                let will_time_out = cells.iter().filter(is_smaller).any(|cell| !cell.is_complete);
                cells.push(cell(clients, faults, nodes, if will_time_out { REDUCED_TIME_LIMIT } else { TIME_LIMIT })?);
            }
        }
    }
    Ok(cells)
}

fn cell(clients: u32, faults: &'static str, nodes: u32, time_limit: f64) -> anyhow::Result<Cell> {
    let case = case(clients, faults, nodes)?;
    let stopwatch = Stopwatch::start();
    let mut search = case.search()?;
    let mut bytes = search.bytes();
    let mut is_complete = false;
    while !is_complete && stopwatch.cpu_seconds() < time_limit && bytes < MEMORY_LIMIT {
        is_complete = search.advance(32) == SearchProgress::Done;
        bytes = bytes.max(search.bytes());
    }
    let (states, seconds, reached) = (search.states() as u64, stopwatch.cpu_seconds(), search.reached().into());
    Ok(Cell { clients, faults, nodes, states, seconds, bytes, is_complete, reached })
}

/// Returns a search whose clients start one second apart and retry once a second.
pub fn case(clients: u32, faults: &str, nodes: u32) -> anyhow::Result<Case> {
    let lock = if nodes == 1 { "token-lua" } else { "redlock" };
    let mut scenario = Scenario::new("bench/growth", locks::find(lock).ok().context("unknown lock")?);
    let nodes = u8::try_from(nodes)?;
    scenario.servers.topology = Some(if nodes == 1 { Topology::Single } else { Topology::Independent { nodes } });
    (scenario.lock.ttl, scenario.lock.retry) = (Span::from_secs(10), Span::from_secs(1));
    for index in 0..clients {
        let client = ClientSettings::new(&format!("C{index}"), Span::from_secs(3));
        scenario.add_client(client.starting_at(Span::from_secs(index.into())));
    }
    Case::new(scenario, lock, faults, Property::NoForeignRelease)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_search_reports_its_progress() -> anyhow::Result<()> {
        let cell = cell(2, FAULTS[2], 3, 0.0)?;
        assert!(!cell.is_complete && cell.states >= 1 && cell.bytes > 0, "{cell:?}");
        Ok(())
    }
}
