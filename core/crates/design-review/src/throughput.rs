//! What a design gets done without faults. This models waiting and round trips, not the capacity of the servers.

use locklab_edits::role::{ASSUMED_LATENCY, roles, scenario_with};
use locklab_edits::{Served, System, work_time};
use locklab_history::choices::Choices;
use locklab_history::time::Span;
use locklab_history::{ClientEvent, ClientStep, EndReason, Event, EventKind, ResourceKind};
use locklab_scenario::ResourceSettings;
use serde::Serialize;

use super::test_case::with_room;

/// The number of clients, unless the file has more than the two that any race needs.
const ASSUMED_CLIENTS: usize = 16;

/// The result of a run in which many clients arrive together on one key, with one operation each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Throughput {
    /// The number of clients.
    pub clients: usize,
    /// Whether that number is not from the file.
    pub is_assumed: bool,
    /// The operations whose effects are all there.
    pub completed: usize,
    /// The time until the last client finished.
    pub elapsed: Span,
    /// The longest time that a client needed beyond its own work.
    pub longest_wait: Span,
    /// The work of all clients that led to no completed operation.
    pub wasted: Span,
}

impl Throughput {
    /// Runs copies of the first kind of client that updates the data. Returns `None` if they do not all finish,
    /// or if a rate means nothing for this data.
    pub(super) fn measure(system: &System) -> Option<Throughput> {
        if !system.updated_resources().into_iter().all(takes_load) {
            return None;
        }
        let stated = system.writers().count();
        let is_assumed = stated <= 2;
        let clients = if is_assumed { ASSUMED_CLIENTS } else { stated };
        let role = roles(system).into_iter().find(|role| role.has_effects())?;
        let mut scenario = with_room(&scenario_with(system, &vec![&role; clients]), clients as i64);
        scenario.clients.iter_mut().for_each(|client| (client.operation, client.redelivery) = (None, None));
        if scenario.network.default.latency == Span::ZERO {
            scenario.network.set_latency(ASSUMED_LATENCY);
        }
        let run = locklab_simulator::run(&scenario, &system.lock, Choices::seeded(1)).ok()?;
        let (work, start) = (work_time(&role.client), scenario.clients[0].starts);
        let mut worked = vec![Span::ZERO; clients];
        let (mut finished, mut elapsed, mut longest_wait) = (0, Span::ZERO, Span::ZERO);
        for Event { at, kind, .. } in &run.history.events {
            let EventKind::Client { client, event } = kind else { continue };
            let own = &mut worked[usize::from(client.0)];
            match event {
                ClientEvent::Step { step: ClientStep::Work(span) } => *own += *span,
                ClientEvent::Finished { .. } => {
                    finished += 1;
                    elapsed = at.since(start);
                    longest_wait = longest_wait.max(elapsed - work.min(*own));
                }
                _ => {}
            }
        }
        (run.end != EndReason::EventLimit && finished >= clients).then(|| {
            let completed = Served::in_run(&run.history).completed;
            let wasted = Span(worked.iter().map(|span| span.0).sum()) - Span(work.0 * completed as u64);
            Throughput { clients, is_assumed, completed, elapsed, longest_wait, wasted }
        })
    }
}

/// Returns whether any number of operations can update a resource in turn. A job or a status is updated once.
fn takes_load(resource: &ResourceSettings) -> bool {
    match resource.kind {
        ResourceKind::Register | ResourceKind::Stock | ResourceKind::Ledger => true,
        ResourceKind::Rows => resource.bound_value() != Some(1),
        ResourceKind::Job | ResourceKind::Status | ResourceKind::Cache | ResourceKind::Work => false,
    }
}
