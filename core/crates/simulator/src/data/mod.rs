//! Carries the clients' requests to the stores and the third party, and records what the stores hold.
//!
//! The *host* of a cell is the machine that stores it: one of the lock's servers if the cell is
//! [colocated](locklab_scenario::Scenario::is_colocated), and otherwise [`Machine::Resource`].

mod database;
mod plan;
mod requests;
mod stored;

use std::sync::Arc;

use locklab_history::Machine;
use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_resource::{Procedure, ResourceRequest, ResourceResponse, Standalone, Versions};
use locklab_servers::database::Engine;

pub use plan::DataPlan;

use crate::{Executed, Plan};

/// The world's state of the data. It is copied on write, because a search clones it for every branch.
#[derive(Clone, Debug)]
pub(crate) struct DataState {
    pub standalone: Arc<Standalone>,
    pub versions: Arc<Versions>,
    /// The requests that are waiting for a row lock.
    pub blocked: Vec<(DataRequest, Procedure)>,
}

/// A request with its sender.
#[derive(Clone, Debug)]
pub(crate) struct DataRequest {
    pub client: ClientId,
    pub incarnation: u32,
    pub id: RequestId,
    pub body: Arc<ResourceRequest>,
}

/// What a server did for a request.
pub(crate) struct DataResult {
    pub executed: Executed,
    /// `None` while the request is blocked.
    pub response: Option<Arc<ResourceResponse>>,
}

impl DataState {
    pub fn new(plan: &Plan) -> DataState {
        let data = &plan.data;
        let nodes = (0..plan.nodes.len() as u8).map(NodeId).filter(|_| data.is_colocated());
        let hosts = nodes.map(Machine::Node).chain([Machine::Resource]);
        DataState {
            standalone: Arc::new(Standalone::new(&data.cells, data.calls_are_idempotent)),
            versions: Arc::new(Versions::new(&data.cells, hosts, data.engine == Engine::Mysql)),
            blocked: Vec::new(),
        }
    }

    pub fn versions_mut(&mut self) -> &mut Versions {
        Arc::make_mut(&mut self.versions)
    }

    pub fn is_blocked(&self, client: ClientId) -> bool {
        self.blocked.iter().any(|(request, _)| request.client == client)
    }
}
