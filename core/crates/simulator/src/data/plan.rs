//! Decides how each cell is stored and guarded in a run with one lock.

use std::sync::Arc;

use locklab_application::{Requests, Series};
use locklab_guards::{Rejects, TokenType};
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId, hash_slot};
use locklab_history::{Access, CellId, ClientStep, Machine, OperationId, ResourceInfo};
use locklab_i18n::tr;
use locklab_locks::LockSpec;
use locklab_resource::{CellSpec, KeyUse, ResourceRequest, ResourceStore, redis, sql};
use locklab_scenario::{FaultKind, ResourceSettings, Scenario, SkippedRun};
use locklab_servers::database::{DatabaseConfig, Engine, Isolation};

use crate::NotApplicable;

/// The immutable configuration of a run's data.
#[derive(Clone, Debug)]
pub struct DataPlan {
    /// The cells, by id.
    pub cells: Arc<[CellSpec]>,
    /// The machine that runs the SQL database, if any cell is in one.
    pub database: Option<Machine>,
    /// The kind of that database.
    pub engine: Engine,
    isolation: Option<Isolation>,
    innodb_lock_wait_timeout: Span,
    pub(crate) keep_alive: Span,
    pub(crate) colocated: Vec<ColocatedCell>,
    /// Whether a statement may take time, because it does work or waits for a row lock.
    pub(crate) may_block: bool,
    pub(crate) calls_are_idempotent: bool,
    /// In a search, the `by` of each of the scenario's `slow` faults, which it tries too.
    pub stated_slowdowns: Vec<Span>,
}

/// A cell on one of the lock's servers.
#[derive(Clone, Debug)]
pub(crate) struct ColocatedCell {
    pub cell: CellId,
    /// Its host at the start of the run.
    pub first_master: NodeId,
    pub record_key: String,
}

impl DataPlan {
    pub(crate) fn new(scenario: &Scenario, lock: &LockSpec) -> Result<DataPlan, NotApplicable> {
        let topology = scenario.topology_for(lock);
        if scenario.stores_in(ResourceStore::Redis) && !topology.is_redis() {
            return Err(NotApplicable {
                reason: tr!("the resource is stored in a service that this lock does not use"),
            });
        }
        let cells: Arc<[CellSpec]> =
            (0..scenario.resources.len()).flat_map(|index| cell_specs(scenario, lock, index)).collect();
        let colocated = (0..=u8::MAX).zip(&*cells).filter(|(_, spec)| scenario.is_colocated(spec.store, lock));
        let colocated = colocated.map(|(cell, spec)| ColocatedCell {
            cell: CellId(cell),
            first_master: topology.slot_master(hash_slot(spec.name.as_bytes())),
            record_key: spec.record_key(),
        });
        let in_database = scenario.resources.iter().find(|resource| resource.stored_in == ResourceStore::Database);
        let shares_database = scenario.is_colocated(ResourceStore::Database, lock);
        let has_operator = scenario.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Operator { .. }));
        Ok(DataPlan {
            colocated: colocated.collect(),
            cells,
            database: in_database.map(|_| if shares_database { Machine::Node(NodeId(0)) } else { Machine::Resource }),
            engine: in_database.map(|resource| resource.engine).unwrap_or_default(),
            isolation: scenario.servers.isolation,
            innodb_lock_wait_timeout: scenario.servers.limits.innodb_lock_wait_timeout,
            keep_alive: scenario.servers.database.keep_alive,
            may_block: scenario.has_step(ClientStep::Begin)
                || scenario.has_work_in_database()
                || (shares_database && (lock.may_send("BEGIN") || has_operator)),
            calls_are_idempotent: scenario.third_party.idempotency_key,
            stated_slowdowns: Vec::new(),
        })
    }

    /// Works out the requests of a client.
    pub(crate) fn requests(&self, scenario: &Scenario, id: ClientId) -> Requests {
        let client = &scenario.clients[usize::from(id.0)];
        Requests::new(self.series(scenario, id), &client.steps, client.cell, client.amount, self.cells.clone())
    }

    /// A client's operations are those that the file names, or else the runs of its job, or else its own.
    fn series(&self, scenario: &Scenario, id: ClientId) -> Series {
        let client = &scenario.clients[usize::from(id.0)];
        let (first, name) = match (&client.operation_name(&scenario.resources), scenario.job_of(client)) {
            (Some(name), _) => {
                let mut sharers = (0..)
                    .zip(&scenario.clients)
                    .filter(|(_, it)| it.operation_name(&scenario.resources).as_ref() == Some(name));
                let job = sharers.clone().find_map(|(_, sharer)| scenario.job_of(sharer));
                let client = sharers.next().map_or(id, |(first, _)| ClientId(first));
                (OperationId::Named { client, job, run: 1 }, name.clone())
            }
            (None, Some(cell)) => (OperationId::Job { cell, run: 1 }, self.spec(cell).name.clone()),
            (None, None) => (OperationId::Pass { client: id, number: 1 }, client.name.clone()),
        };
        Series { first, name, is_stated: client.states_operation(&scenario.resources) }
    }

    /// Returns whether any cell is on one of the lock's servers.
    pub fn is_colocated(&self) -> bool {
        !self.colocated.is_empty()
    }

    /// Returns the configuration of the database on [`Machine::Resource`], if there is one.
    pub fn separate_database(&self) -> Option<DatabaseConfig> {
        (self.database == Some(Machine::Resource)).then(|| self.database_config())
    }

    /// Returns the settings that the database has wherever it runs.
    pub(crate) fn database_config(&self) -> DatabaseConfig {
        let DataPlan { engine, isolation, innodb_lock_wait_timeout, keep_alive, .. } = *self;
        DatabaseConfig { engine, isolation, innodb_lock_wait_timeout, keep_alive, ..DatabaseConfig::default() }
    }

    /// Returns whether the connections to [`Machine::Resource`] carry transactions, and so are ordered.
    pub(crate) fn has_sessions(&self) -> bool {
        self.may_block && self.database == Some(Machine::Resource)
    }

    pub(crate) fn spec(&self, cell: CellId) -> &CellSpec {
        &self.cells[usize::from(cell.0)]
    }

    pub(crate) fn colocated_cell(&self, cell: CellId) -> Option<&ColocatedCell> {
        self.colocated.iter().find(|colocated| colocated.cell == cell)
    }

    /// Returns where a request goes. The first master of a shard stands for its current master.
    pub(crate) fn destination(&self, request: &ResourceRequest) -> Machine {
        match self.colocated_cell(request.cell) {
            _ if request.access == Access::Call => Machine::ThirdParty,
            Some(colocated) => Machine::Node(colocated.first_master),
            None => Machine::Resource,
        }
    }

    /// Like [`DataPlan::destination`], for a step that sends a request. `own` is the client's cell.
    pub(crate) fn destination_of_step(&self, step: ClientStep, own: CellId) -> Machine {
        match step.cell(own) {
            Some(cell) => self.colocated_cell(cell).map_or(Machine::Resource, |cell| Machine::Node(cell.first_master)),
            None if step.is_call() => Machine::ThirdParty,
            None => self.database.unwrap_or(Machine::Resource),
        }
    }

    /// Returns the commands that store the initial data on the lock's servers.
    pub(crate) fn setup_commands(&self) -> Vec<Command> {
        match self.database {
            Some(Machine::Node(_)) => self.setup_statements(),
            _ => self
                .cells
                .iter()
                .filter(|spec| spec.store == ResourceStore::Redis)
                .filter_map(redis::setup_command)
                .collect(),
        }
    }

    pub(super) fn setup_statements(&self) -> Vec<Command> {
        sql::setup_commands(self.cells.iter().filter(|spec| spec.store == ResourceStore::Database))
    }
}

/// Describes a resource for the history of a run with `lock`.
pub(crate) fn resource_info(scenario: &Scenario, resource: &ResourceSettings, lock: &LockSpec) -> ResourceInfo {
    ResourceInfo {
        kind: resource.kind,
        guard: resource.guard_for(lock),
        initial: resource.initial,
        cells: resource.cells.iter().map(ToString::to_string).collect(),
        locks_unchanged_rows: resource.engine == Engine::Mysql
            && scenario.has_snapshots()
            && scenario.has_step(ClientStep::Begin),
        duplicate: resource.duplicate,
        bound: resource.bound_value(),
        unit: resource.unit.clone(),
        has_unique_index: resource.unique_index,
        states: resource.states.clone(),
        catches_up: resource.skipped_run == SkippedRun::DoneByNext,
        may_skip_runs: resource.skipped_run == SkippedRun::Acceptable,
    }
}

/// Returns whether the runs of a job need keys: for a claim, for a look at the record, or to tell several apart.
fn needs_run_keys(scenario: &Scenario) -> bool {
    scenario.clients.iter().any(|client| {
        let claims = client.steps.iter().any(|step| matches!(step, ClientStep::Claim { .. }));
        claims || client.skip_if_done || client.runs > 1 || client.operation.is_some()
    })
}

/// Returns the cells of the scenario's resource with this index.
fn cell_specs(scenario: &Scenario, lock: &LockSpec, index: usize) -> impl Iterator<Item = CellSpec> {
    let resource = &scenario.resources[index];
    let ResourceSettings { kind, stored_in: store, engine, fence_reads, resolution, .. } = *resource;
    let info = resource_info(scenario, resource, lock);
    let guard = info.guard;
    let keys = match guard.rejects() {
        _ if resource.idempotency_key => KeyUse::Idempotent,
        Rejects::RepeatedKeys => KeyUse::Unique,
        _ if kind.has_shared_runs() && needs_run_keys(scenario) => KeyUse::Recorded,
        _ => KeyUse::Ignored,
    };
    // A table is named after its kind, because a cell's name may be a keyword of SQL.
    let stem = kind.table_name();
    let table: Arc<str> = match scenario.resources[..index].iter().filter(|other| other.kind == kind).count() {
        0 => stem.into(),
        earlier => format!("{stem}_{}", earlier + 1).into(),
    };
    let key_table = CellSpec::key_table_for(&table, kind);
    let tokens = if lock.guarantees.fencing && !guard.checks_owner() { TokenType::Integer } else { TokenType::Text };
    let names = resource.cells.iter().cloned();
    names.map(move |name| CellSpec {
        name,
        expires_after: resource.expires_after,
        table: table.clone(),
        key_table: key_table.clone(),
        kind,
        initial: info.initial_value(),
        limit: info.limit(),
        has_unique_index: info.has_unique_index,
        states: info.states.clone(),
        store,
        has_repeatable_reads: engine == Engine::Mysql && scenario.has_snapshots(),
        guard,
        tokens,
        fence_reads: fence_reads || !guard.checks_tokens(),
        resolution,
        keys,
    })
}
