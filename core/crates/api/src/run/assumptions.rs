//! The defaults that may have spared a run from harm.
//!
//! Most defaults are the worst case, such as no guard and no persistence. These are not, so a run without harm names
//! each one that the file leaves out and that the run relied on.

use locklab_checker::{CoveragePoint, Report};
use locklab_history::wire::{ClientId, SqlCode};
use locklab_history::{ClientEvent, ClientStep, EventKind, History, LockEvent, Outcome, ResourceKind};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_scenario::{FaultKind, Replication, ResourceSettings, Scenario, StatedKeys, Topology};

/// Returns a clause for each such default. `scenario` is the one that ran, and `stated` has the keys of its file.
pub(super) fn relied_on(scenario: &Scenario, lock: &LockSpec, history: &History, stated: &StatedKeys) -> Vec<Text> {
    let steps = || scenario.clients.iter().flat_map(|client| &client.steps);
    let has_fault = |is_match: fn(&FaultKind) -> bool| scenario.faults.iter().any(|fault| is_match(&fault.kind));
    let uses_ttl = lock.has_lease
        && !stated.contains("lock", LockSpec::EXPLICIT_LEASE)
        && steps().any(|step| matches!(step, ClientStep::Lock { ttl: None, .. }));
    let loses_writes = matches!(scenario.topology_for(lock), Topology::Replicated { .. })
        && has_fault(|kind| {
            matches!(kind, FaultKind::Failover { .. } | FaultKind::Promote { .. } | FaultKind::Down { .. })
        });
    let loses_session =
        scenario.locks_in_session(lock) && has_fault(|kind| matches!(kind, FaultKind::Partition { .. }));
    let mut fenced = scenario.resources.iter().enumerate().filter(|(_, it)| it.guard_for(lock).checks_tokens());
    let fences_reads =
        fenced.any(|(index, _)| !stated.resource_has(index, "fence_reads")) && steps().any(|step| step.is_read());
    let reacts_by_default = |key: &str| {
        let mut reactions = history.events.iter().filter_map(|event| reaction(&event.kind));
        reactions.any(|(worker, own)| {
            let states = |key| stated.client_has(scenario.standby_for(worker.0.into()).unwrap_or(worker), key);
            own == key && !states(key) && !(key == "on_acquire_failure" && states("on_acquire_error"))
        })
    };

    let mut clauses = Vec::new();
    let mut add = |key: &str, is_relied_on: bool, default: Text| {
        clauses.extend(is_relied_on.then(|| tr!("{default} (`{key}`)", default, key)));
    };
    let lease = tr!("the lease is {ttl}", ttl = scenario.granted_ttl(lock));
    add("ttl", uses_ttl && !stated.contains("lock", "ttl"), lease);
    let lag = tr!("replicas lag by {lag}", lag = Replication::DEFAULT_LAG);
    add("lag", loses_writes && !stated.contains("servers", "lag"), lag);
    let notices = tr!("the database notices a lost client at once");
    add("keep_alive", loses_session && !stated.contains("servers", "keep_alive"), notices);
    add("fence_reads", fences_reads, tr!("reads also check and record the token"));
    for key in ["on_acquire_failure", "on_resource_timeout"] {
        add(key, reacts_by_default(key), tr!("a client stops at an error"));
    }
    let goes_on = scenario.clients.iter().any(|client| client.steps.iter().filter(|it| it.is_effect()).count() > 1);
    let stops = tr!("a client stops if its update is rejected");
    add("on_write_rejected", goes_on && reacts_by_default("on_write_rejected"), stops);
    if let Some(shared) = scenario.describe_constant_keys(lock) {
        add("key", scenario.clients.len() > 1, shared);
    }
    clauses
}

/// Says how the library waits, if clients competed and the file leaves that to it. This can prevent harm or cause it,
/// so any run names it: a job's second instance either skips the run, or waits and repeats it.
pub(super) fn library_wait(scenario: &Scenario, lock: &LockSpec, report: &Report) -> Option<Text> {
    let mut users = scenario.clients.iter().filter(|client| client.steps.iter().any(|step| step.slot().is_some()));
    let is_relied_on = report.coverage.has_reached(CoveragePoint::Contention)
        && users.any(|client| client.stated_wait(&scenario.lock).is_none());
    let default = lock.defaults.describe_wait().filter(|_| is_relied_on)?;
    Some(tr!("{default} (`{key}`)", default, key = "wait"))
}

/// Returns a clause for each limit with which a server overruled a client in this run, and for its isolation level.
pub(super) fn server_limits(scenario: &Scenario, lock: &LockSpec, history: &History) -> Vec<Text> {
    let ends_wait = scenario.uses_mysql() && history.events.iter().any(|event| is_lock_timeout(&event.kind));
    let row_wait = ends_wait.then(|| scenario.describe_row_wait());
    [scenario.describe_granted_ttl(lock), row_wait, scenario.describe_isolation(lock)].into_iter().flatten().collect()
}

fn is_lock_timeout(event: &EventKind) -> bool {
    match event {
        EventKind::Effect(effect) => {
            matches!(&effect.outcome, Outcome::Failed { error } if SqlCode::LOCK_TIMEOUT.matches(error))
        }
        EventKind::Received { reply, .. } => reply.error_code().is_some_and(|code| SqlCode::LOCK_TIMEOUT.matches(code)),
        _ => false,
    }
}

/// Says that a stock is empty, if the file leaves it so. Nothing can then be sold, whatever the lock does.
pub(super) fn empty_stock(scenario: &Scenario, source: &str) -> Option<Text> {
    let is_empty = |resource: &ResourceSettings| resource.kind == ResourceKind::Stock && resource.initial == 0;
    let mut empty = scenario.resources.iter().enumerate().filter(|(_, resource)| is_empty(resource));
    let is_relied_on = empty.any(|(index, _)| !StatedKeys::new(source).resource_has(index, "initial"));
    is_relied_on
        .then(|| tr!("{default} (`{key}`)", default = tr!("the stock is 0, so nothing can be sold"), key = "initial"))
}

/// If an event is a client's error, returns that client and the key that decides what it does next.
fn reaction(event: &EventKind) -> Option<(ClientId, &'static str)> {
    let EventKind::Client { client, event } = event else { return None };
    let key = match event {
        ClientEvent::Lock { event: LockEvent::AcquireFailed { reason }, .. } if !reason.is_refusal() => {
            "on_acquire_failure"
        }
        ClientEvent::ResourceTimeout { .. } => "on_resource_timeout",
        ClientEvent::ResourceReply { accepted: false, .. } => "on_write_rejected",
        _ => return None,
    };
    Some((*client, key))
}
