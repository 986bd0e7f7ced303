//! Checks that the ids and names in a scenario refer to something, as the parser does when it looks up a name.

use std::mem::discriminant;

use locklab_checker::{Amount, Metrics, event_names};
use locklab_history::Machine;
use locklab_i18n::{Localize, Text, msg, tr};
use locklab_locks::LockSpec;

use super::error::{InvalidScenario, Section};
use crate::config::{Place, Problem, excerpt};
use crate::parse::client::{ACQUIRE_REACTIONS, REACTIONS, WRITE_REACTIONS};
use crate::rules::expect::ANY_CLIENT;
use crate::{ClientSettings, LockSettings, Scenario, rules};

/// Looks up the scenario's lock, or compiles its definition.
pub(super) fn own_lock(lock: &LockSettings) -> Result<LockSpec, InvalidScenario> {
    let Some(definition) = &lock.definition else { return built_in_lock(Section::Lock, &lock.kind).cloned() };
    Section::Lock.check(rules::lock::custom_name(&lock.kind))?;
    let spec =
        LockSpec::from_definition(&lock.kind, definition).map_err(|errors| invalid_definition(errors[0].message()))?;
    match rules::sql::invalid_sql(&spec, definition).into_iter().next() {
        Some(error) => Err(invalid_definition(error.message)),
        None => Ok(spec),
    }
}

pub(super) fn built_in_lock(section: Section, name: &str) -> Result<&'static LockSpec, InvalidScenario> {
    locklab_locks::lookup(name).ok_or_else(|| section.error(unknown(msg!("lock"), name)))
}

pub(super) fn machine(scenario: &Scenario, machine: Machine) -> Option<Problem> {
    match machine {
        Machine::Client(client) => {
            let index = usize::from(client.0);
            (index >= scenario.clients.len()).then(|| unknown(msg!("client"), &format!("#{}", index + 1)))
        }
        Machine::Node(node) => {
            let servers =
                crate::server_names::available(scenario.servers.topology.as_ref(), scenario.lock.spec().as_ref());
            let exists = servers.iter().any(|(_, id)| *id == node);
            (!exists).then(|| unknown(msg!("server"), &format!("#{}", usize::from(node.0) + 1)))
        }
        Machine::Resource | Machine::ThirdParty => None,
    }
}

/// Checks that each reaction is one that its key allows.
pub(super) fn reactions(client: &ClientSettings) -> Option<Problem> {
    let reactions = [
        ("on_acquire_failure", client.on_acquire_failure, &ACQUIRE_REACTIONS[..]),
        ("on_acquire_error", client.reaction_to_acquire_error(), &ACQUIRE_REACTIONS[..]),
        ("on_lock_lost", client.on_lock_lost, &REACTIONS[..]),
        ("on_write_rejected", client.on_write_rejected, &WRITE_REACTIONS[..]),
        ("on_resource_timeout", client.on_resource_timeout, &REACTIONS[..]),
    ];
    let (key, ..) =
        reactions.into_iter().find(|(_, given, allowed)| allowed.iter().all(|(_, known)| known != given))?;
    Some(Problem::at_value(key, tr!("`{key}` cannot have this value", key)))
}

/// Checks an expected event such as `A.acquired`.
pub(super) fn event(scenario: &Scenario, event: &str) -> Option<Problem> {
    let exists = event.split_once('.').is_some_and(|(client, name)| {
        let has_client = client == ANY_CLIENT || scenario.worker_names().any(|known| *known == *client);
        has_client && event_names().any(|(known, _)| known == name)
    });
    (!exists).then(|| unknown(msg!("event"), event).at(Place::Value("events")))
}

/// Checks that there is a metric with this name, and that a file can expect this kind of amount of it.
pub(super) fn metric(key: &str, amount: &Amount) -> Option<Problem> {
    let exists = Metrics::default().by_name(key).is_ok_and(|default| discriminant(&default) == discriminant(amount));
    let is_valid = exists && !matches!(amount, Amount::Ratio(ratio) if ratio.hundredths().is_none());
    (!is_valid).then(|| Problem::at_value("metrics", tr!("`{key}` cannot have this value", key)))
}

fn invalid_definition(message: Text) -> InvalidScenario {
    Section::Lock.error(Problem::at_value("definition", message))
}

fn unknown(noun: impl Localize, name: &str) -> Problem {
    Problem::new(tr!("unknown {noun} \"{given}\"", noun, given = excerpt(name)))
}
