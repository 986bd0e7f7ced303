//! The defaults that may have spared a run from harm.
//!
//! Most defaults are the worst case, such as no guard and no persistence. These are not, so a run without harm names
//! each one that the file leaves out and that the run relied on.

use locklab_history::{ClientEvent, ClientStep, EventKind, History, LockEvent};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_scenario::{FaultKind, Replication, Scenario, StatedKeys, Topology};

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
    let loses_session = (lock.is_session_scoped() || lock.is_transaction_scoped())
        && has_fault(|kind| matches!(kind, FaultKind::Partition { .. }));
    let fences_reads = history.header.checks_tokens() && steps().any(|step| step.is_read());
    let errors = Vec::from_iter(history.events.iter().filter_map(|event| reaction_key(&event.kind)));

    let mut clauses = Vec::new();
    let mut add = |table: &str, key: &str, is_relied_on: bool, default: Text| {
        if is_relied_on && !stated.contains(table, key) {
            clauses.push(tr!("{default} (`{key}`)", default, key));
        }
    };
    add("lock", "ttl", uses_ttl, tr!("the lease is {ttl}", ttl = scenario.lock.ttl));
    add("servers", "lag", loses_writes, tr!("replicas lag by {lag}", lag = Replication::DEFAULT_LAG));
    add("servers", "keep_alive", loses_session, tr!("the database notices a lost client at once"));
    add("resource", "fence_reads", fences_reads, tr!("reads also check and record the token"));
    for key in ["on_acquire_failure", "on_resource_timeout"] {
        add("client", key, errors.contains(&key), tr!("a client stops at an error"));
    }
    let goes_on = scenario.clients.iter().any(|client| client.steps.iter().filter(|it| it.is_effect()).count() > 1);
    let is_rejected = goes_on && errors.contains(&"on_write_rejected");
    add("client", "on_write_rejected", is_rejected, tr!("a client stops if its update is rejected"));
    clauses
}

/// Returns the key that decides what a client does after this event, if it is an error.
fn reaction_key(event: &EventKind) -> Option<&'static str> {
    let EventKind::Client { event, .. } = event else { return None };
    match event {
        ClientEvent::Lock { event: LockEvent::AcquireFailed { reason }, .. } if !reason.is_refusal() => {
            Some("on_acquire_failure")
        }
        ClientEvent::ResourceTimeout { .. } => Some("on_resource_timeout"),
        ClientEvent::ResourceReply { accepted: false, .. } => Some("on_write_rejected"),
        _ => None,
    }
}
