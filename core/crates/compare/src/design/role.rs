//! Groups the clients that update a system's data into roles, and builds scenarios with only one or two of them.
//!
//! Ten buyers and one refund job are two roles. A review tests roles in pairs: the *holder* suffers the faults, and the
//! *rival* competes with it. In this file, a *cell* is one value of the resource, such as one order.

use std::cmp::Reverse;
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{ClientStep, Machine, ResourceKind};
use locklab_scenario::{ClientSettings, Scenario};

use super::System;
use super::system::{active_steps, work};
use crate::workload::FIRST_START;

/// A kind of writer, represented by one client of the scenario, which runs once and in a process of its own.
#[derive(Clone, Debug)]
pub(super) struct Role {
    id: ClientId,
    pub client: ClientSettings,
    /// Whether the scenario gives this client a clock or a link of its own, which makes it a role by itself.
    is_singled_out: bool,
    /// The name of another client with this role, if there is one. It names the rival if the role meets itself.
    second_name: Option<Arc<str>>,
}

/// Returns the kinds of writer. Clients with equal [`Role::grouping_key`]s share a role, and the one that works
/// longest represents it.
pub(super) fn roles(system: &System) -> Vec<Role> {
    let mut roles: Vec<Role> = Vec::new();
    for (id, client) in (0..).map(ClientId).zip(&system.scenario.clients) {
        if !system.writers().any(|writer| writer.name == client.name) {
            continue;
        }
        let role = Role::new(id, &system.scenario);
        match roles.iter_mut().find(|known| known.grouping_key() == role.grouping_key()) {
            Some(known) if work(&role.client) > work(&known.client) => {
                *known = Role { second_name: Some(known.client.name.clone()), ..role };
            }
            Some(known) => known.second_name = known.second_name.take().or(Some(role.client.name)),
            None => roles.push(role),
        }
    }
    roles
}

/// Returns the `[holder, rival]` pairs that update the same cell, longest holder first. Pairs that differ only in the
/// cell and the lock keys are equivalent, so only the first is kept.
pub(super) fn pairs(roles: &[Role]) -> Vec<[&Role; 2]> {
    let all = roles.iter().flat_map(|holder| roles.iter().map(move |rival| [holder, rival]));
    let mut pairs: Vec<[&Role; 2]> = all.filter(|[holder, rival]| holder.client.cell == rival.client.cell).collect();
    pairs.sort_by_key(|[holder, _]| Reverse(work(&holder.client)));
    let mut seen = Vec::new();
    pairs.retain(|[holder, rival]| {
        let kind = (holder.behavior(), rival.behavior(), holder.client.locks == rival.client.locks);
        let is_new = !seen.contains(&kind);
        seen.push(kind);
        is_new
    });
    pairs
}

impl Role {
    fn new(id: ClientId, scenario: &Scenario) -> Role {
        let original = &scenario.clients[usize::from(id.0)];
        // Reset the settings that say when, how often and in which process the client runs.
        let ClientSettings { process, shares_token, starts, runs, every, .. } = ClientSettings::default();
        let steps = active_steps(original).to_vec();
        let client = ClientSettings { process, shares_token, starts, runs, every, steps, ..original.clone() };
        Role { id, client, is_singled_out: scenario.has_own_clock_or_link(id), second_name: None }
    }

    /// Returns the client without its amount and work times, and without its name unless it is singled out.
    fn grouping_key(&self) -> ClientSettings {
        let untimed =
            |step: &ClientStep| if matches!(step, ClientStep::Work(_)) { ClientStep::Work(Span::ZERO) } else { *step };
        let steps = self.client.steps.iter().map(untimed).collect();
        let name = if self.is_singled_out { self.client.name.clone() } else { Arc::default() };
        ClientSettings { name, amount: 1, steps, ..self.client.clone() }
    }

    /// Returns the grouping key without the cell and the lock keys.
    fn behavior(&self) -> ClientSettings {
        let mut key = self.grouping_key();
        key.cell = Default::default();
        key.locks.iter_mut().for_each(|(lock, _)| *lock = Default::default());
        key
    }

    /// Returns the system's scenario with this client alone.
    pub fn alone(&self, system: &System) -> Scenario {
        scenario_with(system, &[self])
    }

    /// Returns the role with no step of work longer than `limit`.
    pub fn shortened(&self, limit: Span) -> Role {
        let shorten = |step: &ClientStep| {
            if let ClientStep::Work(span) = step { ClientStep::Work(limit.min(*span)) } else { *step }
        };
        Role { client: self.client.clone().with_steps(self.client.steps.iter().map(shorten)), ..self.clone() }
    }
}

/// Returns the system's scenario with only these clients and no faults, in its least favorable setting: every link is
/// as slow as it can be, and a stock is down to its last item.
pub(super) fn scenario_with(system: &System, roles: &[&Role]) -> Scenario {
    let mut scenario = Scenario { seed: None, time_limit: None, liveness_timeout: None, ..system.scenario.clone() };
    // The question is about the original run.
    scenario.question = Default::default();
    scenario.faults.clear();
    scenario.clients.clear();
    for role in roles {
        let own_names = [&role.client.name].into_iter().chain(&role.second_name);
        let name = free_name(&scenario, own_names.cloned(), "rival");
        scenario.clients.push(ClientSettings { name, starts: Time::START + FIRST_START, ..role.client.clone() });
    }

    // Move clocks and links to the new client ids. If holder and rival have the same role, only the holder gets them.
    let renumber = |machine: Machine| match machine {
        Machine::Client(client) => {
            roles.iter().position(|role| role.id == client).map(|index| Machine::Client(ClientId(index as u16)))
        }
        Machine::Node(_) | Machine::Resource => Some(machine),
    };
    let clocks = scenario.servers.clocks.iter();
    scenario.servers.clocks =
        clocks.filter_map(|(machine, offset, drift)| Some((renumber(*machine)?, *offset, *drift))).collect();
    let network = &mut scenario.network;
    let links = network.links.iter().filter_map(|(from, to, link)| Some((renumber(*from)?, renumber(*to)?, *link)));
    network.links = links.collect();

    for link in network.links.iter_mut().map(|(.., link)| link).chain([&mut network.default]) {
        link.latency = link.latency_max;
    }
    if scenario.resource.kind == ResourceKind::Stock {
        scenario.resource.initial = scenario.resource.initial.min(1);
    }
    scenario
}

/// Returns the first of `preferred` that no client has, or else a name that starts with `stem`.
pub(super) fn free_name(scenario: &Scenario, preferred: impl IntoIterator<Item = Arc<str>>, stem: &str) -> Arc<str> {
    let made_up = [stem.to_owned()].into_iter().chain((2..).map(|number| format!("{stem}{number}")));
    let mut names = preferred.into_iter().chain(made_up.map(Arc::from));
    names.find(|name| scenario.clients.iter().all(|client| client.name != *name)).expect("the names never run out")
}
