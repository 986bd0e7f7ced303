//! Measures how the search scales with the number of clients, faults and nodes.
//!
//! Each configuration is searched exhaustively for a property that holds, within a time limit.

use locklab_core::check::Property;
use locklab_core::explore::{Cost, Progress};
use serde::Serialize;

use crate::search::Question;
use crate::stopwatch::Stopwatch;

/// The time limit per configuration, in seconds.
pub const BUDGET: f64 = 20.0;

/// The time limit, in seconds, once a smaller configuration has already timed out.
pub const LARGER: f64 = 2.0;

/// The memory limit per configuration, in bytes.
const MEMORY: usize = 3 << 30;

/// The numbers of clients.
pub const CLIENTS: [u32; 4] = [2, 3, 4, 5];

/// One, two and three faults.
pub const FAULTS: [&str; 3] = ["pause=1", "pause=1,crash=1", "pause=2,crash=1"];

/// The numbers of Redis nodes. One node uses `token-lua`; more use `redlock`.
pub const NODES: [u32; 4] = [1, 3, 5, 7];

/// The result for one configuration.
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
    pub is_over: bool,
    /// All runs with fewer faults, or as many faults and fewer choices, were explored.
    pub reached: Reached,
}

/// The depth that a search reached.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Reached {
    /// The number of injected faults.
    pub faults: u32,
    /// The number of non-default scheduling choices.
    pub choices: u32,
}

impl From<Cost> for Reached {
    fn from(cost: Cost) -> Reached {
        Reached { faults: cost.faults(), choices: cost.choices() }
    }
}

/// Measures every cell.
pub fn measure() -> anyhow::Result<Vec<Cell>> {
    let mut cells: Vec<Cell> = Vec::new();
    for nodes in NODES {
        for clients in CLIENTS {
            for (place, faults) in FAULTS.into_iter().enumerate() {
                // Compare only configurations that use the same lock.
                let is_smaller = |cell: &&Cell| {
                    (cell.nodes == 1) == (nodes == 1)
                        && (cell.nodes <= nodes && cell.clients <= clients)
                        && FAULTS[..=place].contains(&cell.faults)
                };
                let is_hopeless = cells.iter().filter(is_smaller).any(|cell| !cell.is_over);
                cells.push(cell(clients, faults, nodes, if is_hopeless { LARGER } else { BUDGET })?);
            }
        }
    }
    Ok(cells)
}

fn cell(clients: u32, faults: &'static str, nodes: u32, budget: f64) -> anyhow::Result<Cell> {
    let (lock, text) = scenario(clients, nodes);
    let question = Question::new("bench/growth", &text, lock, faults, Property::NoForeignRelease)?;
    let stopwatch = Stopwatch::start();
    let mut search = question.search()?;
    let mut bytes = search.bytes();
    let mut is_over = false;
    while !is_over && stopwatch.seconds() < budget && bytes < MEMORY {
        is_over = search.advance(32) == Progress::Over;
        bytes = bytes.max(search.bytes());
    }
    let (states, seconds, reached) = (search.states() as u64, stopwatch.seconds(), search.reached().into());
    Ok(Cell { clients, faults, nodes, states, seconds, bytes, is_over, reached })
}

/// Returns the lock name and a scenario whose clients start one second apart and retry once a second.
fn scenario(clients: u32, nodes: u32) -> (&'static str, String) {
    let (lock, servers) = match nodes {
        1 => ("token-lua", "redis = \"single\"".to_owned()),
        nodes => ("redlock", format!("redis = \"independent\"\nnodes = {nodes}")),
    };
    let mut text =
        format!("title = \"growth\"\n[servers]\n{servers}\n[lock]\nkind = \"{lock}\"\nttl = \"10s\"\nretry = \"1s\"\n");
    for client in 0..clients {
        text.push_str(&format!("[[client]]\nname = \"C{client}\"\nstarts = \"{client}s\"\nwork = \"3s\"\n"));
    }
    text.push_str(&format!("[expect.{lock}]\nbroken = []\nhappens = [\"C0.acquired\"]\n"));
    (lock, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_tells_how_far_it_came() -> anyhow::Result<()> {
        let cell = cell(2, FAULTS[2], 3, 0.0)?;
        assert!(!cell.is_over && cell.states >= 1 && cell.bytes > 0, "{cell:?}");
        Ok(())
    }
}
//@ BUDGET TIME_LIMIT, LARGER REDUCED_TIME_LIMIT, MEMORY MEMORY_LIMIT, is_over is_complete, Reached Depth, place index, is_hopeless will_time_out, question case, a_cell_tells_how_far_it_came an_incomplete_search_reports_its_progress
