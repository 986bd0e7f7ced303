//! Groups the clients that update a design's data into roles, and builds scenarios with only one or two of them.
//!
//! Ten buyers and one refund job are two roles. Neither the order of the clients nor the way in which their
//! work is split into steps changes a role.

use std::cmp::Reverse;
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{ClientStep, Machine};
use locklab_scenario::{ClientSettings, ResourceSettings, Scenario};
use locklab_sweep::FIRST_START;

use super::Design;
use super::design::{active_steps, work_time};
use super::steps::is_lock;

/// The one-way latency where the file has none, but round trips must take time.
pub const ASSUMED_LATENCY: Span = Span(500);

/// A group of clients that update the data in the same way. One of them represents the group.
#[derive(Clone, Debug)]
pub struct Role {
    /// The representative's id in the design's scenario.
    pub id: ClientId,
    /// The representative's settings, changed so that it runs once.
    pub client: ClientSettings,
    /// Whether the scenario gives this client its own clock or network link. Such a client shares its role with nobody.
    has_own_clock_or_link: bool,
    /// The name of another client in the group, if any. The rival gets this name if the holder has the same role.
    second_name: Option<Arc<str>>,
}

/// Groups the clients that update, lock, or act on what they read. Clients that differ only in their times and amounts
/// share a role, and the slowest represents it. The slowest role comes first.
pub fn roles(design: &Design) -> Vec<Role> {
    let mut roles: Vec<Role> = Vec::new();
    for (id, client) in (0..).map(ClientId).zip(&design.scenario.clients) {
        // A client that only reads can still block the others.
        let takes_lock = design.takes_lock() && client.steps.iter().any(is_lock);
        if !takes_lock && !design.writers().any(|writer| writer.name == client.name) {
            continue;
        }
        let role = Role::new(id, &design.scenario);
        match roles.iter_mut().find(|known| known.grouping_key() == role.grouping_key()) {
            Some(known) if role.weight() > known.weight() => {
                *known = Role { second_name: Some(known.client.name.clone()), ..role };
            }
            Some(known) => known.second_name = known.second_name.take().or(Some(role.client.name)),
            None => roles.push(role),
        }
    }
    roles.sort_by_key(|role| (Reverse(role.weight()), role.client.steps.clone()));
    roles
}

impl Role {
    fn new(id: ClientId, scenario: &Scenario) -> Role {
        let original = &scenario.clients[usize::from(id.0)];
        // Reset the settings that say when and how often the client runs.
        let ClientSettings { starts, runs, every, .. } = ClientSettings::default();
        let steps =
            join_work(if original.does_work(&scenario.resources) { &original.steps } else { active_steps(original) });
        let client = ClientSettings { starts, runs, every, steps, ..original.clone() };
        Role { id, client, has_own_clock_or_link: scenario.has_own_clock_or_link(id), second_name: None }
    }

    /// Returns the settings that all clients of a role share: all but the name, the work times and the amount's size.
    /// A client with its own clock or link keeps its name, so that its key equals no other.
    fn grouping_key(&self) -> ClientSettings {
        let steps = self.client.steps.iter().map(|step| step.retimed(|_| Span::ZERO)).collect();
        let name = if self.has_own_clock_or_link { self.client.name.clone() } else { Arc::default() };
        ClientSettings {
            name,
            amount: self.client.amount.signum(),
            steps,
            states_default_wait: false,
            ..self.client.clone()
        }
    }

    fn weight(&self) -> (Span, u64) {
        (work_time(&self.client), self.client.amount.unsigned_abs())
    }

    /// Returns whether the role updates data or calls the third party.
    pub fn has_effects(&self) -> bool {
        self.client.steps.iter().any(|step| step.is_effect())
    }

    /// Returns the design's scenario with this client alone.
    pub fn scenario_alone(&self, design: &Design) -> Scenario {
        scenario_with(design, &[self])
    }

    /// Returns the role with another duration for each step of work, and each call that takes time.
    pub fn with_work(&self, retimed: impl Fn(Span) -> Span) -> Role {
        let steps = self.client.steps.iter().map(|step| step.retimed(&retimed));
        Role { client: self.client.clone().with_steps(steps), ..self.clone() }
    }
}

/// Returns the design's scenario with one client for each of `roles`, and no faults. Every link has its maximum
/// latency.
pub fn scenario_with(design: &Design, roles: &[&Role]) -> Scenario {
    let mut scenario = Scenario { seed: None, time_limit: None, liveness_timeout: None, ..design.scenario.clone() };
    // `question` is the author's introduction to the full scenario, and would not describe this reduced copy.
    scenario.question = Default::default();
    scenario.faults.clear();
    scenario.clients.clear();
    for role in roles {
        let mut own_names = [&role.client.name].into_iter().chain(&role.second_name);
        let name = match own_names.find(|name| scenario.clients.iter().all(|client| client.name != **name)) {
            Some(name) => name.clone(),
            None => scenario.name_like(&role.client.name, &design.scenario.clients),
        };
        scenario.clients.push(ClientSettings { name, starts: Time::START + FIRST_START, ..role.client.clone() });
    }

    // Move clocks and links to the new client ids. If holder and rival have the same role, only the holder gets them.
    let renumber = |machine: Machine| match machine {
        Machine::Client(client) => {
            roles.iter().position(|role| role.id == client).map(|index| Machine::Client(ClientId(index as u16)))
        }
        Machine::Node(_) | Machine::Resource | Machine::ThirdParty => Some(machine),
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
    // An operation that takes no time at all could not meet a rival or a fault on a server.
    if network.default.latency == Span::ZERO && design.writers().any(|client| work_time(client) == Span::ZERO) {
        network.set_latency(ASSUMED_LATENCY);
    }
    scenario.resources.iter_mut().for_each(ResourceSettings::keep_one_run);
    scenario
}

/// Joins consecutive steps of work.
fn join_work(steps: &[ClientStep]) -> Vec<ClientStep> {
    let mut joined = Vec::new();
    for step in steps {
        match (joined.last_mut(), step) {
            (Some(ClientStep::Work(total)), ClientStep::Work(span)) => *total += *span,
            _ => joined.push(*step),
        }
    }
    joined
}
