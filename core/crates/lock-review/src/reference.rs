//! The reference lock is a correct lock for the same servers, which gets the same faults as the reviewed lock.
//!
//! If a fault harms the reference lock too, the harm is an *inherent limit*, and not a mistake of the reviewed lock.

use std::collections::BTreeSet;

use locklab_api::replay::Override;
use locklab_explain::CauseKind;
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_scenario::FaultType;

use super::evidence::Entry;
use super::request::{ReviewRequest, ReviewedLock};
use super::settings::ReviewSettings;
use super::trial::Trial;

/// The definition of the reference lock for one Redis server.
pub const REFERENCE_LOCK: &str = include_str!("reference.lock");
/// The definition of the reference lock for a SQL database.
const REFERENCE_SQL_LOCK: &str = include_str!("reference-sql.lock");

/// The inherent limits: what harmed the reference lock.
#[derive(Clone, Debug, Default)]
pub(super) struct Limits {
    all: BTreeSet<Limit>,
}

/// A cause of harm, with the type of the fault that led to it, if there was one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Limit {
    cause: CauseKind,
    fault: Option<FaultType>,
}

impl Limits {
    /// Collects the limits from the trials of the reference lock.
    pub fn from_runs(entries: &[Entry]) -> Limits {
        let mut all = BTreeSet::new();
        for entry in entries {
            for cause in entry.causes() {
                all.extend(limits_in(&entry.trial, cause.kind));
            }
        }
        Limits { all }
    }

    /// Returns whether a fault of `trial` harms the reference lock through the same cause.
    pub fn includes(&self, cause: CauseKind, trial: &Trial) -> bool {
        limits_in(trial, cause).iter().any(|limit| self.all.contains(limit))
    }
}

/// Pairs a cause with each fault of the trial in which it occurred.
fn limits_in(trial: &Trial, cause: CauseKind) -> Vec<Limit> {
    let mut types: Vec<FaultType> = trial.faults.iter().map(|fault| fault.kind.fault_type()).collect();
    if let Some(search) = trial.search {
        let (searched_type, _qualifier) = search.fault.case();
        types.push(searched_type);
    }
    if types.is_empty() {
        return vec![Limit { cause, fault: None }];
    }
    types.into_iter().map(|fault| Limit { cause, fault: Some(fault) }).collect()
}

/// Returns the request to review the reference lock on the servers of `lock`. For a real program, `lock` is `None`.
pub(super) fn request(lock: Option<&LockSpec>, settings: ReviewSettings) -> ReviewRequest {
    let mut request = ReviewRequest::new(definition(REFERENCE_LOCK));
    request.ttl = Some(settings.ttl);
    match lock {
        Some(lock) if lock.requires == ServerRequirement::Database => request.subject = definition(REFERENCE_SQL_LOCK),
        Some(lock) if is_own_reference(lock) => request.subject = ReviewedLock::BuiltIn(lock.name.to_string()),
        // On a quorum, the reference is Redlock, with renewals that report a lost lock.
        _ if settings.nodes > 1 => {
            request.subject = ReviewedLock::BuiltIn("redlock".to_owned());
            request.nodes = Some(settings.nodes);
            request.overrides = vec![
                Override { key: "renew".to_owned(), value: "extend".to_owned() },
                Override { key: "on_renew_failure".to_owned(), value: "report-lost".to_owned() },
            ];
        }
        _ => {
            request.replicas = Some(settings.replicas);
            request.topology = settings.topology;
        }
    }
    request
}

fn definition(text: &str) -> ReviewedLock {
    ReviewedLock::Definition { name: "reference.lock".to_owned(), text: text.to_owned() }
}

/// Returns whether the lock is its own reference, because its service has only one standard way to lock.
fn is_own_reference(lock: &LockSpec) -> bool {
    matches!(lock.requires, ServerRequirement::ZooKeeper | ServerRequirement::Etcd | ServerRequirement::Kubernetes)
}
