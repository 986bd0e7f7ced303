//! The kinds of client that update a system's data, and the scenarios in which they act.

use std::cmp::Reverse;
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{ClientStep, Machine, ResourceKind};
use locklab_scenario::{ClientSettings, Scenario};

use super::System;
use super::system::{active_steps, work};
use crate::workload::FIRST_START;

/// A kind of writer: a client of the scenario, run once and in a process of its own.
#[derive(Clone, Debug)]
pub(super) struct Role {
    id: ClientId,
    pub client: ClientSettings,
    /// Whether the scenario gives this client a clock or a link of its own, so that no other can stand for it.
    is_singled_out: bool,
    /// The name of another client of this kind, if there is one.
    twin: Option<Arc<str>>,
}

/// Returns the kinds of writer. Of clients that differ only in their times, the one that works longest stands for all.
pub(super) fn roles(system: &System) -> Vec<Role> {
    let mut roles: Vec<Role> = Vec::new();
    for (id, client) in (0..).map(ClientId).zip(&system.scenario.clients) {
        if !system.writers().any(|writer| writer.name == client.name) {
            continue;
        }
        let role = Role::new(id, &system.scenario);
        match roles.iter_mut().find(|known| known.shape() == role.shape()) {
            Some(known) if work(&role.client) > work(&known.client) => {
                *known = Role { twin: Some(known.client.name.clone()), ..role };
            }
            Some(known) => known.twin = known.twin.take().or(Some(role.client.name)),
            None => roles.push(role),
        }
    }
    roles
}

/// Returns each holder with each rival on its cell. Of pairs that differ only in their cell and keys, one is kept.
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
        let ClientSettings { process, shares_token, starts, runs, every, .. } = ClientSettings::default();
        let steps = active_steps(original).to_vec();
        let client = ClientSettings { process, shares_token, starts, runs, every, steps, ..original.clone() };
        Role { id, client, is_singled_out: scenario.has_own_clock_or_link(id), twin: None }
    }

    /// Returns the client without its amount and work times, and without its name unless it is singled out.
    fn shape(&self) -> ClientSettings {
        let untimed =
            |step: &ClientStep| if matches!(step, ClientStep::Work(_)) { ClientStep::Work(Span::ZERO) } else { *step };
        let steps = self.client.steps.iter().map(untimed).collect();
        let name = if self.is_singled_out { self.client.name.clone() } else { Arc::default() };
        ClientSettings { name, amount: 1, steps, ..self.client.clone() }
    }

    /// Returns the shape without the cell and the keys.
    fn behavior(&self) -> ClientSettings {
        let mut shape = self.shape();
        shape.cell = Default::default();
        shape.locks.iter_mut().for_each(|(lock, _)| *lock = Default::default());
        shape
    }

    /// Returns the system's scenario with this client alone.
    pub fn alone(&self, system: &System) -> Scenario {
        cast(system, &[self])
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
pub(super) fn cast(system: &System, roles: &[&Role]) -> Scenario {
    let mut scenario = Scenario { seed: None, time_limit: None, liveness_timeout: None, ..system.scenario.clone() };
    // The question is about the original run.
    scenario.question = Default::default();
    scenario.faults.clear();
    scenario.clients.clear();
    for role in roles {
        let own_names = [&role.client.name].into_iter().chain(&role.twin);
        let name = free_name(&scenario, own_names.cloned(), "rival");
        scenario.clients.push(ClientSettings { name, starts: Time::START + FIRST_START, ..role.client.clone() });
    }

    // A rival that is a copy of the holder does not share its clock or its links.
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
