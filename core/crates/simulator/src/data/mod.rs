//! Carries the clients' requests to the stores and the third party, and records what the stores hold.
//!
//! The *host* of a cell is the machine that stores it: one of the lock's servers if the cell is
//! [colocated](locklab_scenario::Scenario::is_colocated), and otherwise [`Machine::Resource`].

mod database;
mod expiry;
mod plan;
mod requests;
mod slowdown;
mod stored;
mod work;

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_history::{CellId, Machine};
use locklab_resource::{Procedure, ResourceRequest, ResourceResponse, Standalone, Versions};

pub use plan::DataPlan;
pub(crate) use plan::resource_info;

use crate::{Executed, Plan};

/// The world's state of the data. It is copied on write, because a search clones it for every branch.
#[derive(Clone, Debug)]
pub(crate) struct DataState {
    pub standalone: Arc<Standalone>,
    pub versions: Arc<Versions>,
    /// When each cache entry in the separate store expires, ordered by cell.
    pub expiries: Vec<(CellId, Time)>,
    /// The requests that are waiting for a row lock, or for the end of their work.
    pub blocked: Vec<(DataRequest, Procedure)>,
    pub slowdowns: Vec<Slowdown>,
}

/// The extra time that the resource or the third party currently takes for each request.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Slowdown {
    pub machine: Machine,
    pub by: Span,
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

impl Plan {
    /// Returns whether a step of `client` sends a request to `dependency`.
    pub fn sends_to(&self, client: ClientId, dependency: Machine) -> bool {
        let client = &self.clients[usize::from(client.0)];
        let steps = client.worker.steps.iter().enumerate();
        let mut requests = steps.filter(|(index, _)| client.worker.requests.of_step(*index).is_some());
        requests.any(|(_, step)| self.data.destination_of_step(*step, client.cell) == dependency)
    }
}

impl DataState {
    pub fn new(plan: &Plan) -> DataState {
        let data = &plan.data;
        let nodes = (0..plan.nodes.len() as u8).map(NodeId).filter(|_| data.is_colocated());
        let hosts = nodes.map(Machine::Node).chain([Machine::Resource]);
        DataState {
            standalone: Arc::new(Standalone::new(&data.cells, data.calls_are_idempotent)),
            versions: Arc::new(Versions::new(&data.cells, hosts, data.database_config().uses_snapshot(false))),
            expiries: Vec::new(),
            blocked: Vec::new(),
            slowdowns: Vec::new(),
        }
    }

    pub fn versions_mut(&mut self) -> &mut Versions {
        Arc::make_mut(&mut self.versions)
    }

    pub fn is_blocked(&self, client: ClientId) -> bool {
        self.blocked.iter().any(|(request, _)| request.client == client)
    }
}
