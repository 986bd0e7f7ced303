//! Decides which server holds the resource of a run, and how the clients reach it.
//!
//! A *standalone* resource is a server of its own. A *colocated* one is stored in the lock's Redis or database, and an
//! observer derives what happened to it from the commands that this server executes.

use locklab_history::Guard;
use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_i18n::tr;
use locklab_locks::LockSpec;
use locklab_resource::{DatabaseObserver, RedisCommands, RedisObserver, Resource, ResourceObserver, Statements};
use locklab_scenario::{ResourceStore, Scenario};
use locklab_worker::ResourceLocation;

use super::NotApplicable;

/// Returns where a client finds the resource. `redis` is the server of its lock, if that is in Redis.
pub(super) fn location(scenario: &Scenario, spec: &LockSpec, redis: NodeId) -> ResourceLocation {
    let kind = scenario.resource.kind;
    let guard = scenario.resource.guard_for(spec);
    let records_runs = scenario.clients.iter().any(|client| client.skip_if_done);
    match scenario.resource.stored_in {
        ResourceStore::Redis => ResourceLocation::Redis(redis, RedisCommands { kind, records_runs }),
        ResourceStore::Database if scenario.is_resource_colocated(spec) => {
            ResourceLocation::Database(NodeId(0), Statements { kind, guard, records_runs })
        }
        ResourceStore::Database | ResourceStore::Separate => ResourceLocation::Standalone,
    }
}

/// Creates the observer for a colocated resource.
pub(super) fn observer(scenario: &Scenario, spec: &LockSpec) -> Result<Option<ResourceObserver>, NotApplicable> {
    let initial = scenario.resource.initial;
    let cells = scenario.resource.cells.len();
    match location(scenario, spec, NodeId(0)) {
        ResourceLocation::Standalone => Ok(None),
        ResourceLocation::Redis(..) if !scenario.topology_for(spec).is_redis() => {
            Err(NotApplicable { reason: tr!("the resource is stored in a service that this lock does not use") })
        }
        ResourceLocation::Redis(_, commands) => {
            Ok(Some(ResourceObserver::Redis(RedisObserver::new(commands, initial, cells))))
        }
        ResourceLocation::Database(_, statements) => {
            Ok(Some(ResourceObserver::Database(DatabaseObserver::new(statements, initial, cells))))
        }
    }
}

/// Creates the standalone resource. It also exists if the data is colocated, to act as the third party of `call` steps.
pub(super) fn standalone(scenario: &Scenario, spec: &LockSpec) -> Resource {
    let settings = &scenario.resource;
    let resource = Resource::new(settings.kind, settings.guard_for(spec), settings.initial, settings.cells.len());
    if settings.stored_in == ResourceStore::Database { resource.in_sql() } else { resource }
}

/// Returns the precision of the timestamp guard, if that is the guard.
pub(super) fn timestamp_resolution(scenario: &Scenario) -> Option<Span> {
    (scenario.resource.guard == Some(Guard::Timestamp)).then_some(scenario.resource.resolution)
}
