//! Mechanisms: combinations of a lock and a protection at the resource.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Scene, messages};
use crate::i18n::{Language, Text};
use crate::locks::{self, Kind, Standing};

/// A lock combined with a protection at the resource, such as `fenced+fencing`.
#[derive(Clone, Copy, Debug)]
pub struct Mechanism {
    /// The lock.
    pub lock: &'static Kind,
    /// The protection at the resource.
    pub means: Means,
}

/// The protection that the resource provides in addition to the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Means {
    /// Accepts every request.
    Nothing,
    /// Rejects a fencing token that is lower than one already seen.
    Fencing,
    /// Rejects a write that is based on an old version.
    Version,
    /// Rejects a duplicate by its unique key.
    UniqueKey,
    /// Is written in the database transaction that holds the lock.
    Transaction,
    /// Checks and updates atomically, as with a conditional UPDATE.
    Atomic,
    /// Checks and updates atomically in a Redis script.
    Script,
}

impl Means {
    /// All protections with their names.
    pub const ALL: [(&'static str, Means); 7] = [
        ("nothing", Means::Nothing),
        ("fencing", Means::Fencing),
        ("version", Means::Version),
        ("unique-key", Means::UniqueKey),
        ("transaction", Means::Transaction),
        ("atomic", Means::Atomic),
        ("script", Means::Script),
    ];

    /// Returns the canonical name, such as `unique-key`.
    pub fn name(self) -> &'static str {
        Means::ALL.iter().find(|(_, means)| *means == self).map_or("", |(name, _)| name)
    }

    /// Returns the default workload for this protection.
    pub(super) fn scene(self) -> Scene {
        match self {
            Means::Nothing | Means::Fencing | Means::Version | Means::Transaction => Scene::Update,
            Means::UniqueKey => Scene::Once,
            Means::Atomic | Means::Script => Scene::Stock,
        }
    }
}

impl Mechanism {
    /// Returns the name, such as `token-lua` or `fenced+fencing`. The suffix `+nothing` appears only for locks that are
    /// meant to be used with a protection.
    pub fn name(&self) -> String {
        match self.means {
            Means::Nothing if !self.has_choice() => self.lock.name.to_string(),
            means => format!("{}+{}", self.lock.name, means.name()),
        }
    }

    pub(super) fn has_choice(&self) -> bool {
        self.lock.promises.exclusion && rows(self.lock).count() > 1
    }
}

/// Locks are compared by name.
impl PartialEq for Mechanism {
    fn eq(&self, other: &Mechanism) -> bool {
        self.lock.name == other.lock.name && self.means == other.means
    }
}

impl Eq for Mechanism {}

/// Returns the mechanisms of the full comparison: the variants of every built-in lock except library presets.
pub fn mechanisms() -> Vec<Mechanism> {
    locks::kinds().iter().filter(|kind| kind.standing == Standing::Mechanism).flat_map(rows).collect()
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

/// Resolves a lock name or alias (`fenced`) to all of its variants, or `LOCK+PROTECTION` to one mechanism.
///
/// # Errors
/// Fails if the lock or the protection is unknown, or if they cannot be combined.
pub fn mechanisms_named(name: &str) -> Result<Vec<Mechanism>, UnknownMechanism> {
    let (lock, means) = name.split_once('+').map_or((name, None), |(lock, means)| (lock, Some(means.trim())));
    let lock = locks::find(lock.trim())
        .map_err(|unknown| UnknownMechanism { message: unknown.message(), hint: unknown.hint() })?;
    let Some(wanted) = means else { return Ok(rows(lock).collect()) };
    let Some((_, means)) = Means::ALL.into_iter().find(|(known, _)| *known == wanted) else {
        return Err(messages::unknown_protection(wanted));
    };
    if means == Means::Fencing && !lock.promises.fencing {
        return Err(messages::no_fencing_tokens(&lock.name));
    }
    if means == Means::Transaction && !lock.is_transaction() {
        return Err(messages::not_a_transaction(&lock.name));
    }
    Ok(vec![Mechanism { lock, means }])
}

/// Returns the lock by itself and with each protection that it is designed for.
pub fn rows(lock: &'static Kind) -> impl Iterator<Item = Mechanism> {
    let means: &[Means] = match (lock.promises.exclusion, lock.promises.fencing) {
        (false, _) => &[Means::Nothing, Means::Version, Means::UniqueKey, Means::Atomic, Means::Script],
        (true, true) => &[Means::Nothing, Means::Fencing],
        (true, false) if lock.is_transaction() => &[Means::Nothing, Means::Transaction],
        (true, false) => &[Means::Nothing],
    };
    means.iter().map(move |means| Mechanism { lock, means: *means })
}

impl fmt::Display for Mechanism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}
//@ Means Protection, has_choice has_variants, mechanisms_named find_mechanisms, rows lock_variants, wanted suffix
//@ scene workload, means protection
