//! Resolves client and server ids to their names in a scenario file.

use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{Header, Machine};
use locklab_locks::LockSpec;

use crate::{Scenario, Topology};

/// The machine names, indexed by id.
pub(super) struct Names {
    clients: Vec<String>,
    nodes: Vec<String>,
}

impl Names {
    /// Returns the names in a scenario. If it does not specify its servers, they are the default ones of `lock`.
    pub fn from_scenario(scenario: &Scenario, lock: Option<&LockSpec>) -> Names {
        let topology = scenario.servers.topology.clone().or_else(|| lock.map(Topology::default_for));
        Names {
            clients: scenario.worker_names().map(|name| name.to_string()).collect(),
            nodes: topology.iter().flat_map(Topology::names).map(|name| name.to_string()).collect(),
        }
    }

    /// Returns the names in a run.
    pub fn from_header(header: &Header) -> Names {
        Names {
            clients: header.clients.iter().map(|client| client.name.clone()).collect(),
            nodes: header.nodes.iter().map(|node| node.name.clone()).collect(),
        }
    }

    pub fn machine(&self, machine: Machine) -> String {
        match machine {
            Machine::Client(client) => self.client(client),
            Machine::Node(node) => self.node(node),
            Machine::Resource => "resource".to_owned(),
            Machine::ThirdParty => "third-party".to_owned(),
        }
    }

    pub fn client(&self, client: ClientId) -> String {
        self.clients.get(usize::from(client.0)).map_or("?", String::as_str).to_owned()
    }

    /// Returns a server's name. An id that is out of range must belong to a lock with more servers, such as Redlock.
    pub fn node(&self, node: NodeId) -> String {
        let index = usize::from(node.0);
        self.nodes.get(index).cloned().unwrap_or_else(|| format!("node-{}", index + 1))
    }
}
