//! Finds the version that a write to a colocated resource was computed from.

use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::ClientId;
use locklab_history::{ResourceKind, VersionedValue};

use super::{ObservedCommand, next_value};

/// The number of results that are kept for each client.
const MAX_RESULTS: usize = 8;

/// The recent results that a server has sent to each client.
///
/// A write usually follows from the last of them. It follows from an earlier one if a reply was lost, or if the write
/// was delayed or duplicated. The value that it stores tells which.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Bases {
    kind: ResourceKind,
    /// The version of each result and the value that the client would write after it, oldest first.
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
        results.retain(|(_, value)| *value != next);
        results.push((result.version, next));
        results.drain(..results.len().saturating_sub(MAX_RESULTS));
    }

    /// Returns the version from which `client` computed `written`. One that is too old to be kept counts as 0.
    pub fn find(&self, client: ClientId, written: &str) -> u32 {
        let mut results = self.results.get(&client).into_iter().flatten();
        results.find(|(_, value)| **value == *written).map_or(0, |(version, _)| *version)
    }
}
