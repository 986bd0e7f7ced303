//! Records which parts of a live run were real.

use locklab_core::history::{
    ClientStep, EventKind, FaultEvent, History, LiveSetup, RealServers, RunPart, ServerTopology,
};
use locklab_core::resource::ResourceStore;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::database::Engine;
use locklab_core::simulator::Plan;

use self::Realism::{Real, Simulated};
use crate::clock::source::Clock;

/// How the driver provides a part of a run.
enum Realism {
    Real(RunPart),
    Simulated(RunPart),
}

/// Describes servers that Locklab has started.
pub fn temporary(software: String, topology: ServerTopology) -> RealServers {
    RealServers { software, topology, addresses: Vec::new() }
}

/// Describes a finished run. A fault that never happened is left out.
pub fn describe(
    servers: Vec<RealServers>,
    plan: &Plan,
    clock: Clock,
    simulates_database: bool,
    history: &History,
) -> LiveSetup {
    let plans_reset = plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Reset { .. }));
    let first_request = history.events.iter().position(|event| matches!(event.kind, EventKind::Sent { .. }));
    let faults = history.events.iter().enumerate().filter_map(|(index, event)| match &event.kind {
        // Before any request, a command only prepares the data.
        EventKind::Fault(FaultEvent::Operator { .. }) if first_request.is_none_or(|first| index < first) => None,
        EventKind::Fault(FaultEvent::Reset { .. }) if !plans_reset => Some(Real(RunPart::ServerReset)),
        EventKind::Fault(event) => fault(event),
        _ => None,
    });
    let mut setup = LiveSetup { servers, ..LiveSetup::default() };
    for realism in
        clients_and_clocks(plan, clock).into_iter().chain(dependencies(plan, simulates_database)).chain(faults)
    {
        match realism {
            Real(part) => setup.real.insert(part),
            Simulated(part) => setup.simulated.insert(part),
        };
    }
    setup
}

fn clients_and_clocks(plan: &Plan, clock: Clock) -> Vec<Realism> {
    let mut parts = vec![
        Real(RunPart::ClientProcesses),
        if plan.header.is_program() { Real(RunPart::ClientLibrary) } else { Simulated(RunPart::ClientLibrary) },
        if clock == Clock::Virtual { Simulated(RunPart::Clock) } else { Real(RunPart::Clock) },
    ];
    if !plan.initial_clock_offsets().is_empty() {
        parts.push(Simulated(RunPart::ClockError));
    }
    parts
}

/// Returns the stores and the third party, if the clients have steps for them.
fn dependencies(plan: &Plan, simulates_database: bool) -> Vec<Realism> {
    let steps: Vec<ClientStep> = plan.clients.iter().flat_map(|client| client.worker.steps.iter().copied()).collect();
    let uses_data = steps.iter().any(|step| step.is_request() && !step.is_call());
    let stores = plan.data.cells.iter().filter_map(|cell| match cell.store {
        ResourceStore::Database if plan.data.engine == Engine::Mysql => Some(Simulated(RunPart::MysqlData)),
        _ if !uses_data || !cell.kind.has_data() => None,
        ResourceStore::Database if simulates_database => Some(Simulated(RunPart::PostgresqlData)),
        ResourceStore::Database => Some(Real(RunPart::PostgresqlData)),
        ResourceStore::Redis => Some(Real(RunPart::RedisData)),
        ResourceStore::Separate => Some(Simulated(RunPart::DataStore)),
    });
    stores.chain(steps.iter().any(|step| step.is_call()).then_some(Simulated(RunPart::ThirdParty))).collect()
}

/// A fault is real if a signal or the server itself brings it about, and simulated if the driver imitates its effect.
/// Returns `None` for the end or the consequence of another fault.
fn fault(event: &FaultEvent) -> Option<Realism> {
    Some(match event {
        FaultEvent::Paused { worker_only: false, .. } => Real(RunPart::Pause),
        FaultEvent::Crashed { .. } | FaultEvent::Down { .. } => Real(RunPart::Crash),
        FaultEvent::Promoted { .. } => Real(RunPart::Failover),
        FaultEvent::WritesRefused { .. } => Real(RunPart::RefusedWrites),
        FaultEvent::ScriptsFlushed { .. } | FaultEvent::Operator { .. } => Real(RunPart::OperatorCommand),
        FaultEvent::Paused { worker_only: true, .. } | FaultEvent::RenewalStarved { .. } => {
            Simulated(RunPart::StalledThread)
        }
        FaultEvent::Partitioned { .. }
        | FaultEvent::Reset { .. }
        | FaultEvent::Request { .. }
        | FaultEvent::Reply { .. } => Simulated(RunPart::NetworkFault),
        FaultEvent::ClockJumped { .. } | FaultEvent::ClockDrifted { .. } => Simulated(RunPart::ClockError),
        FaultEvent::StepFailed { .. } => Simulated(RunPart::StepError),
        FaultEvent::Slowed { .. } => Simulated(RunPart::Slowdown),
        FaultEvent::Evicted { .. } => Simulated(RunPart::Eviction),
        FaultEvent::Resumed { .. }
        | FaultEvent::Restarted { .. }
        | FaultEvent::Up { .. }
        | FaultEvent::Healed { .. }
        | FaultEvent::FailureDetected { .. }
        | FaultEvent::Demoted { .. } => return None,
    })
}
