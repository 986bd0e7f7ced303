//! Finds the *base* of a write: the version of the cell (such as one order) from which the new value was computed.
//!
//! If the resource is stored in the lock service, a write is a plain `SET` or `UPDATE` that names no version. The base
//! is inferred from the value instead: a client that sets a stock to 4 must have read the version in which it was 5.

use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::ClientId;
use locklab_history::{ResourceKind, VersionedValue};

use super::{ObservedCommand, next_value};

/// The number of results that are kept for each client.
const MAX_RESULTS: usize = 8;

/// The recent results that a server has sent to each client. A result is a cell's value after a read or an update.
///
/// A write is usually based on the latest result. It is based on an earlier one if a reply was lost, or if the write
/// was delayed or duplicated.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Bases {
    kind: ResourceKind,
    /// For each result, oldest first: its version, and the next value that the client would compute from it.
    results: LiteMap<ClientId, Vec<(u32, Arc<str>)>>,
}

impl Bases {
    pub fn new(kind: ResourceKind) -> Bases {
        Bases { kind, results: LiteMap::new() }
    }

    /// Records the result of an accepted read or update.
    pub fn record(&mut self, observed: ObservedCommand<'_>, result: &VersionedValue) {
        let next = next_value(self.kind, &result.value, observed.name, observed.amount);
        let results = self.results.entry(observed.client).or_default();
        results.retain(|(_, earlier_next)| *earlier_next != next);
        results.push((result.version, next));
        results.drain(..results.len().saturating_sub(MAX_RESULTS));
    }

    /// Returns the version from which `client` computed `written`. Returns 0 if that result is no longer kept.
    pub fn find(&self, client: ClientId, written: &str) -> u32 {
        let mut results = self.results.get(&client).into_iter().flatten();
        results.find(|(_, next)| **next == *written).map_or(0, |(version, _)| *version)
    }
}
