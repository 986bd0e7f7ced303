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

    /// Returns the job that a client runs, if any.
    pub fn job_of(&self, client: &ClientSettings) -> Option<CellId> {
        client.cells_in_use().find(|cell| self.cell(*cell).is_some_and(|(_, it)| it.kind == ResourceKind::Job))
    }

    /// Returns whether any resource is in this kind of store.
    pub fn stores_in(&self, store: ResourceStore) -> bool {
        self.resources.iter().any(|resource| resource.stored_in == store)
    }

    /// Returns whether any work runs as statements in the database.
    pub fn has_work_in_database(&self) -> bool {
        self.resources
            .iter()
            .any(|resource| (resource.kind, resource.stored_in) == (ResourceKind::Work, ResourceStore::Database))
    }

    /// Returns whether any client has this step.
    pub fn has_step(&self, step: ClientStep) -> bool {
        self.clients.iter().any(|client| client.steps.contains(&step))
    }

    /// Returns whether `store` is *colocated* in a run with `lock`: it is on the lock's own server.
    ///
    /// A client has one connection to each database. If the lock needs one to itself, the data gets a database of its
    /// own: a lock in a row must not be part of the transactions of `begin` steps, and a renewal cannot wait for work.
    pub fn is_colocated(&self, store: ResourceStore, lock: &LockSpec) -> bool {
        match store {
            ResourceStore::Separate => false,
            ResourceStore::Redis => true,
            ResourceStore::Database => {
                let allows_transactions = lock.is_no_op() || lock.is_transaction_scoped() || lock.is_session_scoped();
                let needs_own_connection = (self.has_step(ClientStep::Begin) && !allows_transactions)
                    || (self.has_work_in_database() && lock.has_renew_section());
                !needs_own_connection && self.topology_for(lock) == Topology::Database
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

impl ClientSettings {
    /// Iterates over the cells of its steps or, if they use none, over its own.
    pub(crate) fn cells_in_use(&self) -> impl Iterator<Item = CellId> {
        self.cells().chain(self.cells().next().is_none().then_some(self.cell))
    }

    /// Returns whether the client's cell is work that must not overlap, so that its duration steps are that work.
    pub fn does_work(&self, resources: &[ResourceSettings]) -> bool {
        is_work(resources, self.cell)
    }
}

/// Returns whether `cell` is work, and so has no data.
pub(crate) fn is_work(resources: &[ResourceSettings], cell: CellId) -> bool {
    cells(resources).nth(cell.0.into()).is_some_and(|(_, resource)| resource.kind == ResourceKind::Work)
}

/// Returns whether any resource is work.
pub(crate) fn has_work(resources: &[ResourceSettings]) -> bool {
    resources.iter().any(|resource| resource.kind == ResourceKind::Work)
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
