//! The part of the validation on which the simulator relies.

use locklab_history::ClientStep;
use locklab_i18n::tr;

use super::error::{InvalidScenario, Section};
use crate::config::Problem;
use crate::{ClientSettings, Fault, FaultKind, KeyTemplate, ResourceStore, Scenario, Topology, rules};

impl Scenario {
    /// Checks that the scenario has the parts that a run needs. Planning a run does this.
    ///
    /// It asks for less than [`Scenario::validate`], because reviews and live runs derive scenarios that are not for
    /// a file: their lock may be a program, and their durations may be scaled below the limits.
    ///
    /// # Errors
    /// Fails if there is no server, client, lock key or resource cell, if an id refers to none of them, or if a step
    /// needs a store that is not there.
    pub fn check_runnable(&self) -> Result<(), InvalidScenario> {
        let topology = self.servers.topology.as_ref();
        let has_servers = match topology {
            Some(Topology::Independent { nodes }) => *nodes > 0,
            Some(Topology::Replicated { replication, .. }) => replication.shards > 0,
            _ => true,
        };
        if !has_servers || self.clients.is_empty() || self.lock.keys.is_empty() {
            let problem = Problem::new(tr!("a scenario needs a server, a client and a lock key"));
            return Err(Section::TopLevel.error(problem));
        }
        for (index, resource) in self.resources.iter().enumerate() {
            Section::Resource(index).check(rules::kind::settings(resource))?;
            if resource.stored_in == ResourceStore::Redis {
                Section::Resource(index).check(rules::resource::guard_suits_store(resource))?;
            }
        }
        for (index, client) in self.clients.iter().enumerate() {
            let section = Section::Client(index);
            if client.steps.iter().any(|step| matches!(step, ClientStep::Begin | ClientStep::Commit)) {
                section.check(rules::steps::database_for_transaction(&self.resources))?;
            }
            section.check(self.client_ids(client))?;
            section.check(rules::key::count_in_all_runs(client, &self.lock.keys))?;
            for (position, step) in client.steps.iter().enumerate().filter(|(_, step)| step.is_update()) {
                section.check(rules::steps::step(&client.steps[..position], *step, client.cell, &self.resources))?;
            }
            section.check(rules::client::job(client, &self.resources))?;
        }
        if !self.lock.keys.iter().all(KeyTemplate::is_literal) {
            Section::TopLevel.check(rules::key::expanded_count(self.expanded_keys().len()))?;
        }
        Section::TopLevel.check(rules::client::standbys(&self.clients))?;
        for (index, fault) in self.faults.iter().enumerate() {
            Section::Fault(index).check(self.fault_ids(index as u32 + 1, fault))?;
        }
        Ok(())
    }

    fn client_ids(&self, client: &ClientSettings) -> Option<Problem> {
        let name = &client.name;
        if client.cells().chain([client.cell]).any(|cell| self.cell(cell).is_none()) {
            return Some(Problem::new(tr!("client {name} uses an unknown resource cell", name)));
        }
        let mut slots = client.steps.iter().filter_map(|step| step.slot());
        let uses_unknown_lock = slots.any(|slot| usize::from(slot) >= client.locks.len())
            || client.locks.iter().any(|(lock, _)| usize::from(lock.0) >= self.lock.keys.len());
        uses_unknown_lock.then(|| Problem::new(tr!("client {name} uses an unknown lock key", name)))
    }

    fn fault_ids(&self, number: u32, fault: &Fault) -> Option<Problem> {
        if fault.clients().any(|client| usize::from(client.0) >= self.worker_names().count()) {
            return Some(Problem::new(tr!("fault {number} refers to an unknown client", number)));
        }
        if fault.at.occurrence == 0 {
            let message = tr!("fault {number} waits for occurrence 0, but the first is 1", number);
            return Some(Problem::at_value("at", message));
        }
        let (FaultKind::Failover { to, .. } | FaultKind::Promote { to }) = fault.kind else { return None };
        let problem = rules::fault::promoted_node(to, self.servers.topology.as_ref())?;
        Some(Problem { message: tr!("fault {number} promotes a server that is not a replica", number), ..problem })
    }
}
