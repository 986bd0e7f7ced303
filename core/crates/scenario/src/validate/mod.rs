//! Applies the [`rules`] to a scenario that was built or changed as a value.

mod error;
mod ranges;
mod references;
mod runnable;

pub use error::{InvalidScenario, Section};

use locklab_history::Machine;
use locklab_i18n::tr;
use locklab_locks::LockSpec;

use crate::config::Problem;
use crate::rules::{self, limits};
use crate::write::Setting;
use crate::{ClientSettings, FaultKind, ResourceSettings, Scenario, Topology, Trigger};

impl Scenario {
    /// Checks the scenario by the rules of a scenario file. What [`Scenario::parse`] returns passes, and what passes
    /// can be [written](Scenario::to_toml) and parsed again.
    ///
    /// # Errors
    /// Returns the first problem that it finds.
    pub fn validate(&self) -> Result<(), InvalidScenario> {
        // The other rules rely on valid ids, and on durations that can be added without overflow.
        self.check_runnable()?;
        ranges::check(self)?;
        let lock = references::own_lock(&self.lock)?;
        let expected_locks = self.expected_locks(&lock)?;
        let locks: Vec<&LockSpec> = [&lock].into_iter().chain(expected_locks).collect();
        let stated = self.settings(&lock);
        self.validate_servers(&keys_of("servers", &stated), &[&lock])?;
        self.validate_clocks()?;
        self.validate_lock(&keys_of("lock", &stated), &locks)?;
        self.validate_resources()?;
        self.validate_links()?;
        self.validate_clients(&lock)?;
        if let Some((index, problem)) = rules::kind::usage(&self.resources, &self.clients) {
            return Err(Section::Resource(index).error(problem));
        }
        self.validate_faults(&lock)?;
        self.validate_expectations()
    }

    /// Returns the lock of each expectation.
    fn expected_locks<'a>(&self, own: &'a LockSpec) -> Result<Vec<&'a LockSpec>, InvalidScenario> {
        let mut locks: Vec<&LockSpec> = Vec::new();
        for (index, expectation) in self.expectations.iter().enumerate() {
            let section = Section::Expect(index);
            let is_own = expectation.is_plain || expectation.lock == own.name;
            let lock = if is_own { own } else { references::built_in_lock(section, &expectation.lock)? };
            section.check(rules::expect::lock_is_new(&lock.name, locks.iter().map(|lock| &*lock.name)))?;
            locks.push(lock);
        }
        Ok(locks)
    }

    fn validate_servers(&self, stated: &[&str], locks: &[&LockSpec]) -> Result<(), InvalidScenario> {
        let (section, topology) = (Section::Servers, self.servers.topology.as_ref());
        section.check(stated.iter().find_map(|key| rules::lock::has_effect("servers", key, topology, locks)))?;
        if let Some(Topology::Replicated { replication, .. }) = topology {
            section.check(rules::servers::replication_keys(Some(replication.failover), stated))?;
            section.check(rules::servers::max_lag(replication.min_replicas_max_lag))?;
        }
        if !self.servers.version.is_modelled() {
            return Err(section.error(rules::servers::unsupported_version(&self.servers.version.to_string())));
        }
        section.check(rules::servers::accepted_limits(self.servers.limits))?;
        section.check(rules::servers::database_keys(topology, stated))
    }

    fn validate_clocks(&self) -> Result<(), InvalidScenario> {
        let machines: Vec<Machine> = self.servers.clocks.iter().map(|(machine, ..)| *machine).collect();
        Section::Clocks.check(machines.iter().find_map(|machine| references::machine(self, *machine)))?;
        Section::Clocks.check(distinct_entries("clocks", &machines))
    }

    fn validate_lock(&self, stated: &[&str], locks: &[&LockSpec]) -> Result<(), InvalidScenario> {
        let (section, topology) = (Section::Lock, self.servers.topology.as_ref());
        let keys = Vec::from_iter(self.lock.keys.iter().map(ToString::to_string));
        match &keys[..] {
            [key] => section.check(rules::key::key(key, &self.resources))?,
            _ => section.check(rules::key::list(&Vec::from_iter(keys.iter().map(String::as_str)), &self.resources))?,
        }
        section.check(rules::key::distinct_meanings(self))?;
        section.check(stated.iter().find_map(|key| rules::lock::has_effect("lock", key, topology, locks)))?;
        section.check(locks.iter().flat_map(|lock| rules::lock::parameter_values(&self.lock, lock)))?;
        section.check(self.lock.extra.keys().find_map(|name| rules::lock::parameter_exists(name, locks)))
    }

    fn validate_resources(&self) -> Result<(), InvalidScenario> {
        let mut cell_count = 0;
        for (index, resource) in self.resources.iter().enumerate() {
            let (section, default) = (Section::Resource(index), ResourceSettings::new(resource.kind));
            if resource.cells.is_empty() {
                return Err(section.error(Problem::new(tr!("missing `{key}`", key = "cells"))));
            }
            cell_count += resource.cells.len();
            section.check(rules::resource::cell_count(cell_count))?;
            for (position, name) in resource.cells.iter().enumerate() {
                section.check(rules::resource::cell_name(name, &resource.cells[..position]))?;
            }
            if resource.initial != default.initial {
                section.check(rules::resource::stated_initial(resource.kind))?;
            }
            let earlier = &self.resources[..index];
            section.check(rules::resource::settings(resource, earlier, self.servers.topology.as_ref()))?;
            section.check(rules::resource::parents(resource, &self.resources))?;
            if resource.resolution != default.resolution {
                section.check(rules::resource::stated_resolution(resource))?;
            }
        }
        Ok(())
    }

    fn validate_links(&self) -> Result<(), InvalidScenario> {
        for (index, &(from, to, _)) in self.network.links.iter().enumerate() {
            let section = Section::Link(index);
            section.check(references::machine(self, from))?;
            section.check(references::machine(self, to))?;
            section.check(rules::network::link_exists(from, to))?;
            section.check(rules::network::link_is_new(from, to, &self.network.links[..index]))?;
        }
        Ok(())
    }

    fn validate_clients(&self, lock: &LockSpec) -> Result<(), InvalidScenario> {
        Section::TopLevel.check(rules::client::count(self.clients.len()))?;
        let names: Vec<_> = self.clients.iter().map(|client| client.name.clone()).collect();
        let servers: Vec<_> =
            crate::server_names::reserved(self.servers.topology.as_ref()).into_iter().map(|(name, _)| name).collect();
        let default = ClientSettings::default();
        for (index, client) in self.clients.iter().enumerate() {
            let section = Section::Client(index);
            section.check(rules::client::name(&client.name, false))?;
            section.check(rules::client::unique_names(
                &client.name,
                &names[index..=index],
                &names[..index],
                &servers,
            ))?;
            section.check(rules::steps::count(client.steps.len()))?;
            section.check(rules::steps::lock_count(client.locks.len()))?;
            for (position, step) in client.steps.iter().enumerate() {
                section.check(rules::steps::step(&client.steps[..position], *step, client.cell, &self.resources))?;
            }
            section.check(rules::client::settings(client, client.amount != default.amount, &self.resources))?;
            section.check(rules::client::shared_operation(client, &self.clients[..index], &self.resources))?;
            section.check(references::reactions(client))?;
            section.check(client.wait.and_then(|limit| rules::lock::obeys_wait(Some(limit), &[lock])))?;
        }
        Ok(())
    }

    fn validate_faults(&self, lock: &LockSpec) -> Result<(), InvalidScenario> {
        Section::TopLevel.check(rules::fault::count(self.faults.len()))?;
        for (index, fault) in self.faults.iter().enumerate() {
            let section = Section::Fault(index);
            // `check_runnable` covers the clients, which here include the standbys.
            let mut servers = fault.kind.machines().into_iter().filter(|machine| machine.client().is_none());
            section.check(servers.find_map(|machine| references::machine(self, machine)))?;
            section.check(self.fault_kind_problem(&fault.kind, lock))?;
            section.check(self.trigger_problem(&fault.at.trigger))?;
            section.check(rules::fault::timing(fault, &self.clients, self.time_limit))?;
        }
        Ok(())
    }

    fn fault_kind_problem(&self, kind: &FaultKind, lock: &LockSpec) -> Option<Problem> {
        let topology = self.servers.topology.as_ref();
        match kind {
            FaultKind::Failover { .. } | FaultKind::Promote { .. } => rules::fault::manual_promotion(topology),
            FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => {
                rules::network::link_exists(*from, *to)
            }
            FaultKind::Slow { machine: Machine::Client(_), .. } => Some(rules::fault::slow_client()),
            FaultKind::Operator { command, .. } => match command.arg(0) {
                Some(name) if command.to_string().len() <= limits::MAX_COMMAND_BYTES => {
                    rules::fault::command_syntax(command, topology)
                        .or_else(|| rules::fault::command_spelling(name, topology, lock))
                }
                _ => Some(rules::fault::invalid_command()),
            },
            _ => None,
        }
    }

    fn trigger_problem(&self, trigger: &Trigger) -> Option<Problem> {
        match trigger {
            Trigger::Start | Trigger::Client { .. } => None,
            Trigger::Sent { command, .. } | Trigger::Received { command, .. } => rules::fault::trigger_command(command),
            Trigger::Executed { node, command, .. } => {
                references::machine(self, Machine::Node(*node)).or_else(|| rules::fault::trigger_command(command))
            }
        }
    }

    fn validate_expectations(&self) -> Result<(), InvalidScenario> {
        for (index, expectation) in self.expectations.iter().enumerate() {
            let section = Section::Expect(index);
            for (key, properties) in [("violated", &expectation.violated), ("unknown", &expectation.unknown)] {
                for (position, property) in properties.iter().enumerate() {
                    section.check(rules::expect::property_is_new(key, *property, &properties[..position]))?;
                }
            }
            section.check(expectation.events.iter().find_map(|event| references::event(self, event)))?;
            section.check(expectation.metrics.iter().find_map(|(name, amount)| references::metric(name, amount)))?;
            let metrics: Vec<&str> = expectation.metrics.iter().map(|(name, _)| *name).collect();
            section.check(distinct_entries("metrics", &metrics))?;
            section.check(rules::expect::can_fail(expectation))?;
        }
        Ok(())
    }
}

fn keys_of<'a>(table: &str, settings: &'a [Setting]) -> Vec<&'a str> {
    settings.iter().filter(|setting| setting.section == table).map(|setting| setting.key.as_str()).collect()
}

/// Checks a list that a file has as the table `key`, where TOML itself allows each entry only once.
fn distinct_entries<T: PartialEq>(key: &str, entries: &[T]) -> Option<Problem> {
    let has_duplicate = entries.iter().enumerate().any(|(index, entry)| entries[..index].contains(entry));
    has_duplicate.then(|| Problem::at_key(key, tr!("`{key}` has the same entry twice", key)))
}
