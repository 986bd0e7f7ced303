//! Rejects a scenario whose clients use a lock in a way that its model does not support.

use locklab_history::ClientStep;
use locklab_i18n::{Text, tr};
use locklab_locks::{Capability, Identity, LockClient, LockSpec, Params, ServerRequirement};
use locklab_scenario::{ClientSettings, FaultKind, Scenario, Topology};

use super::NotApplicable;

/// Checks the connection settings, and the steps and settings of every client.
pub(super) fn check(scenario: &Scenario, lock: &LockSpec, params: &Params) -> Result<(), NotApplicable> {
    let reject = |feature: Text| {
        let reason = tr!("lock {lock} does not support {feature}", lock = lock.name, feature);
        Err(NotApplicable { reason })
    };
    let uses_redis = matches!(lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. });
    if scenario.lock.connection.has_overrides() && !uses_redis {
        return reject(tr!("`read_timeout`, `reconnects`, `resends` or `reconnect_delay`; use `timeout`"));
    }
    if scenario.lock.has_explicit_token
        && params.token != lock.defaults.token
        && lock.build(params, Identity::new("")).ignored_params().contains(&"token")
    {
        return reject(tr!("`token`, because it generates its own owner ID"));
    }
    let is_custom = scenario.lock.definition.is_some() && scenario.lock.kind == lock.name;
    let has_several_nodes = matches!(scenario.servers.topology, Some(Topology::Independent { nodes: 2.. }));
    if is_custom && has_several_nodes && lock.requires == ServerRequirement::Redis {
        return reject(tr!("`redis = \"independent\"` unless its definition has the header `acquire, on a quorum:`"));
    }
    let pauses_renewal = scenario.faults.iter().any(|fault| matches!(fault.kind, FaultKind::StarveRenewal { .. }));
    let mut needed = scenario.clients.iter().flat_map(needed_by).chain(pauses_renewal.then_some(Capability::Watchdog));
    // A real program is not checked here, because only the live driver knows which calls it supports.
    let is_missing =
        |needed: &Capability| !lock.is_program() && !lock.build(params, Identity::new("")).supports(*needed);
    if let Some(missing) = needed.find(is_missing) {
        return reject(describe(missing));
    }
    for ttl in scenario.clients.iter().flat_map(|client| &client.steps).filter_map(|step| step.ttl()) {
        lock.check(&Params { ttl, ..params.clone() }).map_err(|error| NotApplicable { reason: error.message() })?;
    }
    Ok(())
}

fn needed_by(client: &ClientSettings) -> impl Iterator<Item = Capability> {
    let any = |predicate: fn(&ClientStep) -> bool| client.steps.iter().any(predicate);
    let needed = [
        any(|step| matches!(step, ClientStep::Lock { ttl: Some(_), .. })).then_some(Capability::TtlPerAcquire),
        any(|step| matches!(step, ClientStep::Extend { .. })).then_some(Capability::Extend),
        any(|step| step.cancel().is_some()).then_some(Capability::Cancel),
        client.shares_token.then_some(Capability::SharedToken),
        client.process.is_some().then_some(Capability::Threads),
    ];
    needed.into_iter().flatten()
}

fn describe(capability: Capability) -> Text {
    match capability {
        Capability::TtlPerAcquire => tr!("`ttl=` in a `lock` step"),
        Capability::Extend => {
            tr!("the `extend` step; use redis-py, redlock or a lock definition with a `renew on request:` section")
        }
        Capability::Cancel => tr!("`cancel=`; use `wait` or `timeout`"),
        Capability::SharedToken => tr!("`shares_token`, because it identifies the owner by thread or session"),
        Capability::Watchdog => {
            tr!("`scope = \"renewal\"`, because it has no watchdog")
        }
        Capability::Threads => {
            tr!("`process`, because its local mutex is not modelled")
        }
    }
}
