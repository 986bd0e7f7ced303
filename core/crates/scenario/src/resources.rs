//! Looks up a scenario's cells, and the servers that store them.

use std::collections::BTreeSet;
use std::iter::repeat_n;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::{CellId, ClientStep, Machine, ResourceKind};
use locklab_locks::LockSpec;

use super::{ClientSettings, Fault, FaultKind, Placeholder, ResourceSettings, ResourceStore, Scenario, Topology};

impl Scenario {
    /// Iterates over the name and the resource of each cell, in the order of their ids.
    pub fn cells(&self) -> impl Iterator<Item = (&Arc<str>, &ResourceSettings)> {
        cells(&self.resources)
    }

    /// Returns the name and the resource of a cell, or `None` if there is no such cell.
    pub fn cell(&self, cell: CellId) -> Option<(&Arc<str>, &ResourceSettings)> {
        self.cells().nth(cell.0.into())
    }

    /// Returns the cell with this name, if there is one.
    pub fn cell_named(&self, name: &str) -> Option<CellId> {
        self.cells().position(|(known, _)| **known == *name).map(|index| CellId(index as u8))
    }

    /// Returns the cell to which a cell [belongs](ResourceSettings::belongs_to), if any.
    pub fn parent_of(&self, cell: CellId) -> Option<CellId> {
        let (name, resource) = self.cell(cell)?;
        match &resource.belongs_to[..] {
            [parent] => self.cell_named(parent),
            parents => self.cell_named(parents.get(resource.cells.iter().position(|own| own == name)?)?),
        }
    }

    /// Returns all cells that requests share if they share `cell`: that cell, its parent, and so on.
    pub fn with_parents(&self, cell: CellId) -> Vec<CellId> {
        let mut cells = vec![cell];
        // Two resources may belong to each other.
        while let Some(parent) = self.parent_of(cells[cells.len() - 1]).filter(|parent| !cells.contains(parent)) {
            cells.push(parent);
        }
        cells
    }

    /// Returns the index of a cell's resource.
    ///
    /// # Panics
    /// Panics if there is no such cell.
    pub fn resource_index(&self, cell: CellId) -> usize {
        let mut owners = self.resources.iter().enumerate().flat_map(|(index, it)| repeat_n(index, it.cells.len()));
        owners.nth(cell.0.into()).expect("the cell exists")
    }

    /// Returns the cells that a client's requests are about, each once: those of its steps, its work, and those after
    /// which its keys are named.
    pub fn cells_of(&self, client: &ClientSettings) -> Vec<CellId> {
        let work = client.does_work(&self.resources).then_some(client.cell);
        let own = self.keys_of(client).any(|key| key.has(&Placeholder::OwnCell)).then_some(client.cell);
        let in_keys = self.keys_of(client).flat_map(|key| self.cells_named_in(key)).chain(own);
        let mut cells = Vec::new();
        for cell in client.cells_in_use().chain(work).chain(in_keys) {
            if !cells.contains(&cell) {
                cells.push(cell);
            }
        }
        cells
    }

    /// Returns whether a client updates a cell or, if the cell is work, does it.
    pub fn updates(&self, client: &ClientSettings, cell: CellId) -> bool {
        (client.cell == cell && client.does_work(&self.resources)) || updates(&client.steps, client.cell, cell)
    }

    /// Returns the job that a client runs, if any.
    pub fn job_of(&self, client: &ClientSettings) -> Option<CellId> {
        let work = client.does_work(&self.resources).then_some(client.cell);
        client.cells_in_use().chain(work).find(|cell| self.cell(*cell).is_some_and(|(_, it)| it.kind.has_shared_runs()))
    }

    /// Returns the [inputs](locklab_history::ClientInfo::inputs) of a client with these steps and this `own` cell.
    ///
    /// A `for-update` read of a row that nobody updates is only a lock, and not an input.
    pub fn inputs(&self, steps: &[ClientStep], own: CellId) -> Vec<CellId> {
        let before_last_effect = &steps[..steps.iter().rposition(|step| step.is_effect()).unwrap_or(0)];
        let reads = before_last_effect.iter().filter_map(|step| match *step {
            ClientStep::Read { cell, for_update } => Some((cell.unwrap_or(own), for_update)),
            _ => None,
        });
        let inputs =
            reads.filter(|(cell, for_update)| !updates(steps, own, *cell) && (!for_update || self.is_updated(*cell)));
        Vec::from_iter(BTreeSet::from_iter(inputs.map(|(cell, _)| cell)))
    }

    /// Returns whether any client updates a cell.
    fn is_updated(&self, cell: CellId) -> bool {
        self.clients.iter().any(|client| updates(&client.steps, client.cell, cell))
    }

    /// Returns whether any resource is in this kind of store.
    pub fn stores_in(&self, store: ResourceStore) -> bool {
        self.resources.iter().any(|resource| resource.stored_in == store)
    }

    /// Returns whether any work runs as statements in the database.
    pub fn has_work_in_database(&self) -> bool {
        self.resources
            .iter()
            .any(|resource| resource.kind.forbids_overlap() && resource.stored_in == ResourceStore::Database)
    }

    /// Returns whether any client calls the third party.
    pub fn has_call(&self) -> bool {
        self.clients.iter().any(ClientSettings::has_call)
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
                    || (self.has_work_in_database() && lock.has_watchdog(&self.lock.extra));
                !needs_own_connection && self.topology_for(lock) == Topology::Database
            }
        }
    }

    /// Returns the numbers, from 1, of the `faults` that should hold up the data in the lock's database, but cannot in
    /// a run with `lock`, because that gives the data [a database of its own](Scenario::is_colocated).
    pub fn faults_that_miss_the_data(&self, faults: &[Fault], lock: &LockSpec) -> Vec<u32> {
        let is_split = self.stores_in(ResourceStore::Database)
            && self.topology_for(lock) == Topology::Database
            && !self.is_colocated(ResourceStore::Database, lock)
            && self.lock.spec().is_some_and(|own| self.topology_for(&own) == Topology::Database);
        let missing = (1..).zip(faults).filter(|(_, fault)| is_split && obstructs_server(&fault.kind));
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

    /// Returns the client with a `new` cell in the place of each one. All steps that use a cell then name it.
    pub fn with_cells(&self, new: impl Fn(CellId) -> CellId) -> ClientSettings {
        let mut steps = self.steps.clone();
        for step in &mut steps {
            if let ClientStep::Read { cell, .. }
            | ClientStep::Write { cell, .. }
            | ClientStep::Atomic { cell, .. }
            | ClientStep::Insert { cell, .. }
            | ClientStep::Claim { cell } = step
            {
                *cell = Some(new(cell.unwrap_or(self.cell)));
            }
        }
        ClientSettings { steps, cell: new(self.cell), ..self.clone() }
    }

    /// Returns whether the client's duration steps are the work of its cell: work that must not overlap, or a job.
    pub fn does_work(&self, resources: &[ResourceSettings]) -> bool {
        let Some((_, resource)) = cells(resources).nth(self.cell.0.into()) else { return false };
        resource.kind.forbids_overlap() || (resource.kind.is_timed_job() && self.has_only_timed_work())
    }

    fn has_only_timed_work(&self) -> bool {
        self.takes_time() && !self.steps.iter().any(|step| step.is_effect())
    }

    pub(crate) fn takes_time(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, ClientStep::Work(span) if *span > Span::ZERO))
    }
}

/// Makes a [`ResourceKind::TimedJob`] of each job that has timed work, and no call or step on its data.
pub(crate) fn mark_timed_jobs(resources: &mut [ResourceSettings], clients: &[ClientSettings]) {
    let mut first_cell = 0;
    for resource in resources {
        let own = first_cell..first_cell + resource.cells.len() as u8;
        first_cell = own.end;
        let mut users = clients.iter().filter(|client| client.cells_in_use().any(|cell| own.contains(&cell.0)));
        if resource.kind == ResourceKind::Job
            && clients.iter().any(|client| own.contains(&client.cell.0) && client.has_only_timed_work())
            && users.all(|client| client.cells().next().is_none() && !client.has_call())
        {
            resource.kind = ResourceKind::TimedJob;
        }
    }
}

fn updates(steps: &[ClientStep], own: CellId, cell: CellId) -> bool {
    steps.iter().any(|step| step.is_update() && step.cell(own) == Some(cell))
}

/// Returns whether `cell` is work, and so has no data.
pub(crate) fn is_work(resources: &[ResourceSettings], cell: CellId) -> bool {
    cells(resources).nth(cell.0.into()).is_some_and(|(_, resource)| !resource.kind.has_data())
}

/// Returns whether any resource is work.
pub(crate) fn has_work(resources: &[ResourceSettings]) -> bool {
    resources.iter().any(|resource| !resource.kind.has_data())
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
