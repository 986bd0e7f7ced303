//! The further workers that a queue with a visibility timeout needs.
//!
//! A client `A` with `deliveries = 3` gets the *standbys* `A_2` and `A_3`, and two more for each further run. Each
//! has a process of its own, and handles at most one delivery. Their ids follow those of the scenario's clients.

use std::borrow::Cow;
use std::sync::Arc;

use locklab_application::RedeliveryTiming;
use locklab_history::Machine;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;

use crate::rules::limits::MAX_CLIENTS;
use crate::{ClientSettings, Fault, Scenario};

impl ClientSettings {
    /// Returns whether a queue can deliver the client's operations to other workers.
    pub fn has_visibility_timeout(&self) -> bool {
        self.redelivery.is_some_and(|redelivery| redelivery.timing == RedeliveryTiming::VisibilityTimeout)
    }

    /// Iterates over the names of the client's standbys. It stops where the scenario would have too many clients.
    pub(crate) fn standby_names(&self) -> impl Iterator<Item = Arc<str>> {
        let redelivery = self.redelivery.filter(|_| self.has_visibility_timeout());
        let count = redelivery.map_or(0, |it| it.deliveries.saturating_sub(1).saturating_mul(self.runs));
        (2..).take(MAX_CLIENTS.min(count as usize)).map(|number| format!("{}_{number}", self.name).into())
    }
}

impl Scenario {
    /// Iterates over the names of the clients and then of their standbys, in the order of their ids.
    pub(crate) fn worker_names(&self) -> impl Iterator<Item = Arc<str>> {
        self.clients.iter().map(|client| client.name.clone()).chain(self.standbys().map(|(_, name)| name))
    }

    /// Returns the client for which the worker with this index is a standby, if it is one.
    pub fn standby_for(&self, worker: usize) -> Option<ClientId> {
        self.standbys().nth(worker.checked_sub(self.clients.len())?).map(|(client, _)| client)
    }

    /// Returns the settings of a client or, for a standby, those of its client. Every id in a fault has them.
    pub fn settings_of(&self, worker: ClientId) -> &ClientSettings {
        &self.clients[usize::from(self.standby_for(worker.0.into()).unwrap_or(worker).0)]
    }

    /// Keeps each fault at its standby. This scenario is `old` with more deliveries, which renumbers the standbys.
    pub fn follow_standbys(&mut self, old: &Scenario) {
        let names = Vec::from_iter(self.worker_names());
        for client in self.faults.iter_mut().flat_map(Fault::clients_mut) {
            let name = old.worker_names().nth(client.0.into());
            if let Some(index) = names.iter().position(|other| Some(other) == name.as_ref()) {
                *client = ClientId(index as u16);
            }
        }
    }

    /// Lists the standbys as clients too, for planning a run. They get the steps and network links of their client.
    pub fn with_standbys(&self) -> Cow<'_, Scenario> {
        let mut expanded = Cow::Borrowed(self);
        for (client, name) in self.standbys() {
            let scenario = expanded.to_mut();
            let standby = Machine::Client(ClientId(scenario.clients.len() as u16));
            let settings = self.clients[usize::from(client.0)].clone();
            scenario.clients.push(ClientSettings {
                name,
                process: None,
                shares_token: false,
                starts: Time::START,
                runs: 1,
                every: Span::ZERO,
                ..settings
            });
            for &(one, other, link) in &self.network.links {
                if one.client() == Some(client) {
                    scenario.network.links.push((standby, other, link));
                } else if other.client() == Some(client) {
                    scenario.network.links.push((one, standby, link));
                }
            }
        }
        expanded
    }

    fn standbys(&self) -> impl Iterator<Item = (ClientId, Arc<str>)> {
        let clients = (0..).map(ClientId).zip(&self.clients);
        clients.flat_map(|(id, client)| client.standby_names().map(move |name| (id, name)))
    }
}
