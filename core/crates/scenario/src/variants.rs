//! Copies of a scenario with one change each, for finding out what a violation depends on.

use std::collections::BTreeSet;
use std::ops::Range;

use locklab_history::time::Span;

use super::{
    ClientSettings, LockSettings, Replication, ResourceSettings, ResourceStore, Scenario, ServerSettings, Topology,
};
use locklab_history::ClientStep;

/// The lock parameters that are never reset, because that would test a different lock.
const ESSENTIAL_PARAMETERS: [&str; 2] = ["quorum", "replicas"];

/// A list of scenarios that each differ from `base` by one edit.
struct Variants<'s> {
    base: &'s Scenario,
    scenarios: Vec<Scenario>,
}

impl Scenario {
    /// Returns a copy of the scenario for each optional setting that it has, with that setting at its default.
    ///
    /// The settings that say what the scenario is, such as the topology, the TTL and the steps, are not optional.
    pub fn without_each_setting(&self) -> Vec<Scenario> {
        let mut variants = Variants::new(self);
        for (machine, ..) in &self.servers.clocks {
            variants.add(|scenario| scenario.servers.clocks.retain(|(other, ..)| other != machine));
        }
        variants.reset_lock_options();
        variants.reset_server_options();
        variants.reset_network_options();
        variants.reset_resource_options();
        for (_, clients) in self.client_groups() {
            variants.reset_client_options(&clients);
        }
        variants.scenarios
    }

    /// Returns the keys of the *application settings*: the optional settings of the lock and of the clients, which an
    /// application chooses, unlike those of the servers or the network.
    pub fn application_settings(&self) -> Vec<String> {
        let settings = self.without_each_application_setting().into_iter().map(|(key, _)| key);
        BTreeSet::from_iter(settings).into_iter().collect()
    }

    /// Returns the scenario with one of its [application settings](Self::application_settings) at its default, in
    /// every table that has it.
    pub fn without_application_setting(&self, key: &str) -> Scenario {
        let mut scenario = self.clone();
        // Each variant resets the setting in one table, so repeat until no table has it.
        while let Some((_, next)) = scenario.without_each_application_setting().into_iter().find(|(it, _)| it == key) {
            scenario = next;
        }
        scenario
    }

    /// Returns the variants that reset a setting of the lock or of a client, each with the key of that setting.
    fn without_each_application_setting(&self) -> Vec<(String, Scenario)> {
        let variants = self.without_each_setting().into_iter();
        let relevant = variants.filter(|variant| variant.lock != self.lock || variant.clients != self.clients);
        relevant.filter_map(|variant| Some((self.setting_missing_from(&variant)?.key, variant))).collect()
    }
}

impl<'s> Variants<'s> {
    fn new(base: &'s Scenario) -> Variants<'s> {
        Variants { base, scenarios: Vec::new() }
    }

    /// Adds an edited copy of the base, unless the edit changes nothing.
    fn add(&mut self, edit: impl FnOnce(&mut Scenario)) {
        let mut scenario = self.base.clone();
        edit(&mut scenario);
        if scenario != *self.base {
            self.scenarios.push(scenario);
        }
    }

    /// Adds a copy in which each of `clients` is edited.
    fn add_for(&mut self, clients: &Range<usize>, edit: impl FnMut(&mut ClientSettings)) {
        self.add(|scenario| scenario.clients[clients.clone()].iter_mut().for_each(edit));
    }

    /// Adds a copy for each option with which `clients` use the lock or react to failures.
    fn reset_client_options(&mut self, clients: &Range<usize>) {
        let default = ClientSettings::default();
        // `shares_token` requires `process`, so resetting only `process` would give an invalid scenario.
        if !self.base.clients[clients.start].shares_token {
            self.add_for(clients, |client| client.process = None);
        }
        self.add_for(clients, |client| client.shares_token = default.shares_token);
        if self.base.clients[clients.start].mode() != default.mode() {
            self.add_for(clients, |client| client.locks.iter_mut().for_each(|(_, mode)| *mode = default.mode()));
        }
        let default_wait = self.base.lock.default_wait();
        self.add_for(clients, |client| client.change_wait(default_wait));
        self.add_for(clients, |client| client.skip_if_done = default.skip_if_done);
        self.add_for(clients, |client| client.on_acquire_failure = default.on_acquire_failure);
        self.add_for(clients, |client| client.on_acquire_error = default.on_acquire_error);
        self.add_for(clients, |client| client.on_lock_lost = default.on_lock_lost);
        // `write_attempts` requires `on_write_rejected = "retry"`, so it is reset along with that.
        self.add_for(clients, |client| {
            (client.on_write_rejected, client.write_attempts) = (default.on_write_rejected, None)
        });
        self.add_for(clients, |client| client.write_attempts = default.write_attempts);
        self.add_for(clients, |client| client.on_resource_timeout = default.on_resource_timeout);
        self.add_for(clients, |client| client.redelivery = default.redelivery);
    }

    fn reset_lock_options(&mut self) {
        let base = &self.base.lock;
        let default = base.defaults;
        let mut add = |edit: &dyn Fn(&mut LockSettings)| self.add(|scenario| scenario.edit_lock_settings(edit));
        add(&|lock| lock.backoff = Span::ZERO);
        add(&|lock| (lock.jitter, lock.has_explicit_jitter) = (default.jitter, false));
        add(&|lock| (lock.timeout, lock.connection.has_explicit_timeout) = (default.timeout, false));
        add(&|lock| (lock.token, lock.has_explicit_token) = (default.token, false));
        add(&|lock| lock.connection.read_timeout = None);
        add(&|lock| lock.connection.reconnects = None);
        add(&|lock| lock.connection.resends = None);
        add(&|lock| lock.connection.reconnect_delay = None);
        for name in base.extra.keys().filter(|name| !ESSENTIAL_PARAMETERS.contains(&name.as_str())) {
            add(&|lock| lock.extra.retain(|other, _| other != name));
        }
    }

    fn reset_server_options(&mut self) {
        let mut add = |edit: &dyn Fn(&mut Vec<Span>, &mut Replication, Replication)| {
            self.add(|scenario| {
                if let Some(Topology::Replicated { lags, replication }) = &mut scenario.servers.topology {
                    let default = Replication::new(replication.failover);
                    edit(lags, replication, default);
                }
            });
        };
        add(&|lags, _, _| lags.fill(Replication::DEFAULT_LAG));
        add(&|_, replication, default| replication.reads_from_replica = default.reads_from_replica);
        add(&|_, replication, default| replication.down_after = default.down_after);
        add(&|_, replication, default| replication.min_replicas_to_write = default.min_replicas_to_write);
        add(&|_, replication, default| replication.min_replicas_max_lag = default.min_replicas_max_lag);

        let default = ServerSettings::default();
        let mut add = |edit: &dyn Fn(&mut ServerSettings)| self.add(|scenario| edit(&mut scenario.servers));
        add(&|servers| servers.persistence = default.persistence);
        add(&|servers| servers.memory = default.memory);
        add(&|servers| servers.version = default.version);
        add(&|servers| servers.delayed_restart = default.delayed_restart);
        add(&|servers| servers.database.pool_lifetime = default.database.pool_lifetime);
        add(&|servers| servers.database.keep_alive = default.database.keep_alive);
        add(&|servers| servers.isolation = default.isolation);
        // The bounds are reset together, because one alone could pass the other.
        add(&|servers| servers.limits.session = default.limits.session);
        add(&|servers| servers.limits.innodb_lock_wait_timeout = default.limits.innodb_lock_wait_timeout);
    }

    fn reset_network_options(&mut self) {
        self.add(|scenario| scenario.network.set_latency(Span::ZERO));
        self.add(|scenario| scenario.network.default.loss_ppm = 0);
        self.add(|scenario| scenario.network.default.duplicate_ppm = 0);
        self.add(|scenario| scenario.network.links.clear());
    }

    fn reset_resource_options(&mut self) {
        let default = ResourceSettings::default();
        for index in 0..self.base.resources.len() {
            let resource = &self.base.resources[index];
            let mut steps = self.base.clients.iter().flat_map(|client| &client.steps);
            let needs_database = resource.kind.inserts_rows()
                || resource.guard.is_some_and(|guard| guard.needs_database())
                || steps.any(|step| matches!(step, ClientStep::Begin | ClientStep::Read { for_update: true, .. }));
            let can_move = resource.stored_in != ResourceStore::Database || !needs_database;
            let mut add =
                |edit: &dyn Fn(&mut ResourceSettings)| self.add(|scenario| edit(&mut scenario.resources[index]));
            add(&|resource| resource.guard = default.guard);
            if can_move {
                add(&|resource| (resource.stored_in, resource.engine) = (default.stored_in, default.engine));
            }
            add(&|resource| resource.resolution = default.resolution);
            add(&|resource| resource.fence_reads = default.fence_reads);
            add(&|resource| resource.idempotency_key = default.idempotency_key);
        }
        self.add(|scenario| scenario.third_party.idempotency_key = false);
    }
}
