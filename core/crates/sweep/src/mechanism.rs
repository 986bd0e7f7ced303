//! Mechanisms: combinations of a lock and a protection at the resource.

use std::fmt;

use locklab_history::Guard;
use locklab_i18n::{Language, Text};
use locklab_locks::{LockCategory, LockSpec, ServerRequirement};
use locklab_scenario::{ResourceSettings, ResourceStore};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::messages;

/// A lock combined with a protection at the resource, such as `fenced+fencing`.
#[derive(Clone, Copy, Debug)]
pub struct Mechanism<'a> {
    /// The lock.
    pub lock: &'a LockSpec,
    /// The protection at the resource.
    pub protection: Protection,
}

/// The protection that the resource provides in addition to the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Protection {
    /// Applies the write inside the database transaction that holds the lock.
    Transaction,
    /// Keeps the data in the database that holds the lock, so that a write fails once the lock's session has ended.
    SameDatabase,
    /// Checks and updates atomically, as with a conditional UPDATE.
    Atomic,
    /// Checks and updates atomically in a Redis script.
    Script,
    /// Checks each request with a guard.
    Guard(Guard),
}

impl Protection {
    /// No protection: the resource accepts every request.
    pub const NOTHING: Protection = Protection::Guard(Guard::None);

    /// Iterates over all protections.
    pub fn all() -> impl Iterator<Item = Protection> {
        Guard::ALL.into_iter().map(Protection::Guard).chain([
            Protection::Transaction,
            Protection::SameDatabase,
            Protection::Atomic,
            Protection::Script,
        ])
    }

    /// Returns the canonical name, such as `unique-key`.
    pub fn name(self) -> &'static str {
        match self {
            Protection::Guard(guard) => guard.name(),
            Protection::Transaction => "transaction",
            Protection::SameDatabase => "same-database",
            Protection::Atomic => "atomic",
            Protection::Script => "script",
        }
    }

    fn name_in_json(self) -> &'static str {
        if self == Protection::NOTHING { "nothing" } else { self.name() }
    }

    /// Looks up a protection to combine with `lock`.
    ///
    /// # Errors
    /// Fails if the name is unknown, or if the lock does not support the protection.
    pub fn find(name: &str, lock: &LockSpec) -> Result<Protection, UnknownMechanism> {
        let known = Protection::all().find(|known| known.name() == name || known.heading().english() == name);
        let protection = known.ok_or_else(|| messages::unknown_protection(name))?;
        protection.check(lock).map(|()| protection)
    }

    /// Fails if the protection needs something that `lock` does not provide.
    pub fn check(self, lock: &LockSpec) -> Result<(), UnknownMechanism> {
        match self {
            Protection::Guard(guard) if guard.checks_tokens() && !lock.guarantees.fencing => {
                Err(messages::no_fencing_tokens(&lock.name))
            }
            Protection::Transaction if !lock.is_transaction_scoped() => Err(messages::not_a_transaction(&lock.name)),
            Protection::SameDatabase if lock.requires != ServerRequirement::Database => {
                Err(messages::not_in_a_database(&lock.name))
            }
            _ => Ok(()),
        }
    }

    /// Returns the check that the resource makes.
    pub fn guard(self) -> Guard {
        match self {
            Protection::Guard(guard) => guard,
            Protection::Transaction | Protection::SameDatabase | Protection::Atomic | Protection::Script => Guard::None,
        }
    }

    /// Returns whether the store checks and changes the value in one step, in a database or in Redis.
    pub fn is_atomic(self) -> bool {
        matches!(self, Protection::Atomic | Protection::Script)
    }

    /// Gives a resource the guard and the server that the protection needs.
    pub fn configure(self, resource: &mut ResourceSettings) {
        resource.guard = Some(self.guard());
        match self {
            Protection::Guard(guard) if guard.needs_database() => resource.stored_in = ResourceStore::Database,
            Protection::Transaction | Protection::SameDatabase => resource.stored_in = ResourceStore::Database,
            Protection::Script => resource.stored_in = ResourceStore::Redis,
            Protection::Guard(_) | Protection::Atomic => {}
        }
        // Fencing that is added is the complete kind, and no other protection has this setting.
        resource.fence_reads = true;
        // `resolution` is the precision of a guard's clock, so no other protection may keep a custom value.
        if !self.guard().uses_clock() {
            resource.resolution = ResourceSettings::default().resolution;
        }
    }
}

impl Serialize for Protection {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name_in_json())
    }
}

impl<'de> Deserialize<'de> for Protection {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Protection, D::Error> {
        let name = String::deserialize(deserializer)?;
        let known = Protection::all().find(|protection| protection.name_in_json() == name);
        known.ok_or_else(|| D::Error::custom(format!("unknown protection `{name}`")))
    }
}

impl Mechanism<'_> {
    /// Returns the name, such as `token-lua` or `fenced+fencing`. The suffix `+none` appears only for locks that are
    /// also compared with a protection.
    pub fn name(&self) -> String {
        match self.protection {
            Protection::NOTHING if !self.has_variants() => self.lock.name.to_string(),
            protection => format!("{}+{}", self.lock.name, protection.name()),
        }
    }

    /// Returns the service that keeps the fencing counter, if the resource checks fencing tokens.
    pub fn fencing_counter(&self) -> Option<&'static str> {
        self.protection.guard().checks_tokens().then_some(match self.lock.requires {
            ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. } => "Redis",
            ServerRequirement::ZooKeeper => "ZooKeeper",
            ServerRequirement::Etcd => "etcd",
            ServerRequirement::Kubernetes => "Kubernetes",
            ServerRequirement::Database => "SQL",
        })
    }

    /// Returns whether the lock provides exclusion (unlike `none`), and is compared with and without a protection.
    pub(super) fn has_variants(&self) -> bool {
        self.lock.guarantees.exclusion && lock_variants(self.lock).count() > 1
    }
}

/// Locks are compared by name.
impl PartialEq for Mechanism<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.lock.name == other.lock.name && self.protection == other.protection
    }
}

impl Eq for Mechanism<'_> {}

/// The mechanisms of the default comparison: the classic locks alone, and some of them with each check in the store.
const MAIN: [&str; 19] = [
    "setnx-del",
    "setnx-expire",
    "set-nx-ex",
    "token-lua",
    "watchdog",
    "redlock",
    "zookeeper+none",
    "etcd+none",
    "advisory-lock+none",
    "fenced+fencing",
    "zookeeper+fencing",
    "etcd+fencing",
    "token-lua+version",
    "watchdog+version",
    "redlock+version",
    "none+version",
    "none+atomic",
    "advisory-lock+same-database",
    "for-update+transaction",
];

/// Returns the mechanisms of the default comparison.
pub fn main_mechanisms() -> Vec<Mechanism<'static>> {
    MAIN.into_iter().map(built_in).collect()
}

/// Returns the mechanisms of the full comparison: every built-in lock, alone and with its usual checks, except for the
/// presets that model a particular client library, and then the other [`main_mechanisms`] and the owner check.
pub fn mechanisms() -> Vec<Mechanism<'static>> {
    let locks = locklab_locks::all_specs().iter().filter(|lock| lock.category == LockCategory::Algorithm);
    let mut all = Vec::from_iter(locks.flat_map(lock_variants));
    let others = Vec::from_iter(main_mechanisms().into_iter().filter(|mechanism| !all.contains(mechanism)));
    all.extend(others.into_iter().chain([built_in("redlock+owner")]));
    all
}

/// Resolves `LOCK` or `LOCK+PROTECTION`.
fn built_in(name: &str) -> Mechanism<'static> {
    let (lock, protection) = name.split_once('+').unwrap_or((name, "none"));
    let lock = locklab_locks::lookup(lock).expect("a built-in lock");
    Mechanism { lock, protection: Protection::find(protection, lock).expect("a protection for that lock") }
}

/// An invalid mechanism name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", message.in_language(Language::English))]
pub struct UnknownMechanism {
    /// The error message.
    pub message: Text,
    /// A suggested fix.
    pub hint: Option<Text>,
}

/// Returns the lock by itself and with each protection that it is designed for.
fn lock_variants(lock: &LockSpec) -> impl Iterator<Item = Mechanism<'_>> {
    let protections: &[Protection] = if !lock.guarantees.exclusion {
        &[Protection::NOTHING, Protection::Guard(Guard::Version), Protection::Atomic, Protection::Script]
    } else if lock.guarantees.fencing {
        &[Protection::NOTHING, Protection::Guard(Guard::Fencing)]
    } else if lock.is_transaction_scoped() {
        &[Protection::NOTHING, Protection::Transaction]
    } else if lock.is_session_scoped() {
        &[Protection::NOTHING, Protection::SameDatabase]
    } else {
        &[Protection::NOTHING]
    };
    protections.iter().map(move |protection| Mechanism { lock, protection: *protection })
}

impl fmt::Display for Mechanism<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}
