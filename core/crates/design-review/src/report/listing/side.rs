//! One side of the diff: a design, with the names that its reader would use.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_edits::Design;
use locklab_guards::Dialect;
use locklab_history::CellId;
use locklab_history::time::Span;
use locklab_locks::{Library, LockSpec, lookup};
use locklab_resource::{CellSpec, KeyUse, ResourceStore};
use locklab_scenario::{ResourceSettings, Scenario};
use locklab_servers::database::Engine;
use locklab_simulator::Plan;

use super::database_lock::DatabaseLock;

/// The design in the file, or the recommended one.
pub(super) struct Side<'a> {
    pub design: &'a Design,
    pub plan: Plan,
    pub dialect: Dialect,
    /// The plan's cells, as they are printed.
    pub cells: Vec<CellSpec>,
    /// The claims of each cell, which only a job can have.
    pub claims: Vec<CellSpec>,
}

impl<'a> Side<'a> {
    pub fn new(design: &'a Design) -> Option<Side<'a>> {
        let plan = Plan::new(&design.scenario, &design.lock).ok()?;
        let dialect = match plan.data.engine {
            Engine::Postgres => Dialect::Postgres,
            Engine::Mysql => Dialect::Mysql,
        };
        let cells = plan.data.cells.iter().zip(design.scenario.cells());
        let cells = Vec::from_iter(cells.map(|(spec, (_, resource))| printed(spec, resource, &design.scenario)));
        let claims = cells.iter().map(claims).collect();
        Some(Side { design, plan, dialect, cells, claims })
    }

    /// Returns the library through which the clients lock. A patch of its commands keeps it.
    pub fn library(&self) -> Option<&'static Library> {
        let lock = &self.design.lock;
        LockSpec::original_of(&lock.name).and_then(lookup).map_or(lock.library, |original| original.library)
    }

    /// Returns the lock of a client that waits this long, if the reader's own code sends its statements.
    pub fn database_lock(&self, wait: Option<Span>) -> Option<DatabaseLock> {
        let lock = &self.design.lock;
        let is_shown = match lock.is_transaction_scoped() {
            true => self.plan.clients.iter().any(|client| client.worker.transaction_holds_lock),
            false => lock.library.is_none(),
        };
        DatabaseLock::new(lock, self.design.ttl(), wait, self.dialect).filter(|_| is_shown)
    }

    /// Returns whether this side has a cell, which an edit may have added.
    pub fn has(&self, cell: CellId) -> bool {
        usize::from(cell.0) < self.cells.len()
    }

    pub fn spec(&self, cell: CellId) -> &CellSpec {
        &self.cells[usize::from(cell.0)]
    }

    /// Iterates over the cells that a step reads or updates.
    pub fn used_cells(&self) -> impl Iterator<Item = CellId> {
        BTreeSet::from_iter(self.design.scenario.clients.iter().flat_map(|client| client.cells())).into_iter()
    }

    /// Returns whether an operation can record keys for other cells in the same table as for this one.
    pub fn shares_key_table(&self, cell: CellId) -> bool {
        let scenario = &self.design.scenario;
        self.spec(cell).store != ResourceStore::Redis
            && scenario.cell(cell).is_some_and(|(_, resource)| has_cells_used_together(resource, scenario))
    }
}

fn printed(spec: &CellSpec, resource: &ResourceSettings, scenario: &Scenario) -> CellSpec {
    let table = table(spec, resource, scenario);
    let mut spec = CellSpec { key_table: CellSpec::key_table_for(&table, spec.kind), table, ..spec.clone() };
    // An entry that is absent or expires is not a row.
    if spec.kind.is_volatile() {
        spec.store = ResourceStore::Redis;
    }
    // Clients that each have a cell of their own still run one program.
    if resource.cells.len() > 1 && !has_cells_used_together(resource, scenario) {
        spec.name = format!("{}:<id>", spec.table).into();
    }
    spec
}

/// Names a table after its resource. The cells `order-1` and `order-2` are rows of `order`. The file has no name for
/// `alice` and `bob` together, so their table is named after their kind, as in a run.
fn table(spec: &CellSpec, resource: &ResourceSettings, scenario: &Scenario) -> Arc<str> {
    if let [name] = &resource.cells[..] {
        return name.clone();
    }
    let first = stem(&resource.cells[0]);
    let others = scenario.cells().filter(|(_, owner)| *owner != resource);
    let taken = Vec::from_iter(others.map(|(name, _)| stem(name)));
    if resource.cells.iter().all(|name| stem(name) == first) && !taken.contains(&first) {
        first.into()
    } else if taken.contains(&stem(&spec.table)) {
        format!("{}_{}", resource.cells[0], spec.table).into()
    } else {
        spec.table.clone()
    }
}

fn stem(name: &str) -> &str {
    match name.rsplit_once(['-', '_']) {
        Some((stem, _)) => stem,
        None => name.trim_end_matches(|letter: char| letter.is_ascii_digit()),
    }
}

fn has_cells_used_together(resource: &ResourceSettings, scenario: &Scenario) -> bool {
    scenario.clients.iter().any(|client| {
        let own = client.cells().filter(|cell| scenario.cell(*cell).is_some_and(|(_, owner)| owner == resource));
        BTreeSet::from_iter(own).len() > 1
    })
}

/// Returns the claims of a job as a cell. In SQL they have a table of their own, with one row for each run.
fn claims(job: &CellSpec) -> CellSpec {
    let table = format!("{}_claims", job.table);
    CellSpec { table: table.as_str().into(), key_table: table.into(), keys: KeyUse::Unique, ..job.clone() }
}
