//! Checks a scenario that was built or changed as a value.

use locklab_history::{ClientStep, Guard, ResourceKind};
use locklab_i18n::{Text, tr};

use super::{ClientSettings, Fault, FaultKind, ResourceStore, Scenario, Topology};

/// A scenario that no lock can run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", reason.english())]
pub struct InvalidScenario {
    /// A description of the problem.
    pub reason: Text,
}

impl Scenario {
    /// Checks that the scenario has the parts that a run needs. A parsed scenario always passes.
    ///
    /// # Errors
    /// Fails if there is no server, client, lock key or resource cell, or if an id refers to none of them.
    pub fn validate(&self) -> Result<(), InvalidScenario> {
        let has_servers = match &self.servers.topology {
            Some(Topology::Independent { nodes }) => *nodes > 0,
            Some(Topology::Replicated { replication, .. }) => replication.shards > 0,
            _ => true,
        };
        let is_complete = has_servers && !self.clients.is_empty() && !self.lock.keys.is_empty();
        if !is_complete {
            return Err(InvalidScenario { reason: tr!("a scenario needs a server, a client and a lock key") });
        }
        let problem = self
            .resource_problem()
            .or_else(|| self.clients.iter().find_map(|client| self.client_problem(client)))
            .or_else(|| (1..).zip(&self.faults).find_map(|(number, fault)| self.fault_problem(number, fault)));
        problem.map_or(Ok(()), |reason| Err(InvalidScenario { reason }))
    }

    fn resource_problem(&self) -> Option<Text> {
        let mut with_timestamps = self.resources.iter().filter(|resource| resource.guard == Some(Guard::Timestamp));
        if with_timestamps.any(|resource| resource.stored_in == ResourceStore::Redis) {
            return Some(tr!("the `timestamp` guard requires a resource in a database"));
        }
        let has_transactions = self.has_step(ClientStep::Begin) || self.has_step(ClientStep::Commit);
        if has_transactions && !self.stores_in(ResourceStore::Database) {
            return Some(tr!("a transaction requires a resource in a database"));
        }
        let is_independent = matches!(self.servers.topology, Some(Topology::Independent { .. }));
        (is_independent && self.stores_in(ResourceStore::Redis))
            .then(|| tr!("`stored_in = \"redis\"` requires a single or replicated Redis"))
    }

    fn client_problem(&self, client: &ClientSettings) -> Option<Text> {
        let name = &client.name;
        if client.cells().chain([client.cell]).any(|cell| self.cell(cell).is_none()) {
            return Some(tr!("client {name} uses an unknown resource cell", name));
        }
        if client.skip_if_done && self.resources.iter().all(|resource| resource.kind != ResourceKind::Job) {
            return Some(tr!("`skip_if_done` requires a job resource"));
        }
        if let Some(problem) = crate::resources::job_problem(&self.resources, client.cells()) {
            return Some(problem);
        }
        let mut slots = client.steps.iter().filter_map(|step| step.slot());
        let uses_unknown_lock = slots.any(|slot| usize::from(slot) >= client.locks.len())
            || client.locks.iter().any(|(lock, _)| usize::from(lock.0) >= self.lock.keys.len());
        uses_unknown_lock.then(|| tr!("client {name} uses an unknown lock key", name))
    }

    fn fault_problem(&self, number: u32, fault: &Fault) -> Option<Text> {
        if fault.clients().any(|client| usize::from(client.0) >= self.clients.len()) {
            return Some(tr!("fault {number} refers to an unknown client", number));
        }
        if fault.at.occurrence == 0 {
            return Some(tr!("fault {number} waits for occurrence 0, but the first is 1", number));
        }
        let (FaultKind::Failover { to, .. } | FaultKind::Promote { to }) = fault.kind else { return None };
        let shard_size = self.servers.topology.as_ref().map_or(1, Topology::shard_size);
        // Each shard lists its master first, followed by the replicas.
        let is_master = usize::from(to.0).is_multiple_of(shard_size);
        is_master.then(|| tr!("fault {number} promotes a server that is not a replica", number))
    }
}
