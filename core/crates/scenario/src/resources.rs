//! Looks up a scenario's cells, and the servers that store them.

use std::sync::Arc;

use locklab_history::{CellId, ClientStep, Machine, ResourceKind};
use locklab_locks::LockSpec;

use super::{ClientSettings, FaultKind, ResourceSettings, ResourceStore, Scenario, Topology};

impl Scenario {
    /// Iterates over the name and the resource of each cell, in the order of their ids.
    pub fn cells(&self) -> impl Iterator<Item = (&Arc<str>, &ResourceSettings)> {
        cells(&self.resources)
    }

    /// Returns the name and the resource of a cell, or `None` if there is no such cell.
    pub fn cell(&self, cell: CellId) -> Option<(&Arc<str>, &ResourceSettings)> {
        self.cells().nth(cell.0.into())
    }

    /// Returns the job that a client runs, if any. A client whose steps use no cell runs its own, if that is a job.
    pub fn job_of(&self, client: &ClientSettings) -> Option<CellId> {
        let own = client.cells().next().is_none().then_some(client.cell);
        client.cells().chain(own).find(|cell| self.cell(*cell).is_some_and(|(_, it)| it.kind == ResourceKind::Job))
    }

    /// Returns whether any resource is in this kind of store.
    pub fn stores_in(&self, store: ResourceStore) -> bool {
        self.resources.iter().any(|resource| resource.stored_in == store)
    }

    /// Returns whether any client has this step.
    pub fn has_step(&self, step: ClientStep) -> bool {
        self.clients.iter().any(|client| client.steps.contains(&step))
    }

    /// Returns whether `store` is *colocated* in a run with `lock`: it is on the lock's own server.
    ///
    /// A client has one connection to each database. A lock that outlasts transactions must not run inside those of
    /// `begin` steps, so their data gets a database of its own.
    pub fn is_colocated(&self, store: ResourceStore, lock: &LockSpec) -> bool {
        match store {
            ResourceStore::Separate => false,
            ResourceStore::Redis => true,
            ResourceStore::Database => {
                let can_share = lock.is_no_op() || lock.is_transaction_scoped() || !self.has_step(ClientStep::Begin);
                can_share && self.topology_for(lock) == Topology::Database
            }
        }
    }

    /// Returns the numbers, from 1, of the faults that should hold up the data in the lock's database, but cannot in a
    /// run with `lock`, because that gives the data [a database of its own](Scenario::is_colocated).
    pub fn faults_that_miss_the_data(&self, lock: &LockSpec) -> Vec<u32> {
        let is_split = self.stores_in(ResourceStore::Database)
            && self.topology_for(lock) == Topology::Database
            && !self.is_colocated(ResourceStore::Database, lock)
            && self.lock.spec().is_some_and(|own| self.topology_for(&own) == Topology::Database);
        let missing = (1..).zip(&self.faults).filter(|(_, fault)| is_split && obstructs_server(&fault.kind));
        missing.map(|(number, _)| number).collect()
    }

    /// Returns whether any resource is [colocated](Scenario::is_colocated) in a run with `lock`.
    pub fn is_resource_colocated(&self, lock: &LockSpec) -> bool {
        self.resources.iter().any(|resource| self.is_colocated(resource.stored_in, lock))
    }
}

/// See [`Scenario::cells`].
pub(crate) fn cells(resources: &[ResourceSettings]) -> impl Iterator<Item = (&Arc<str>, &ResourceSettings)> {
    resources.iter().flat_map(|resource| resource.cells.iter().map(move |name| (name, resource)))
}

/// Returns whether a fault affects any request to a lock server. A command or a clock concerns only the lock itself.
fn obstructs_server(kind: &FaultKind) -> bool {
    !matches!(kind, FaultKind::Operator { .. } | FaultKind::ClockJump { .. } | FaultKind::ClockDrift { .. })
        && kind.machines().iter().any(|machine| matches!(machine, Machine::Node(_)))
}
