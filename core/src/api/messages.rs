//! User-visible text that is not specific to one report.

use super::{Error, StopReason};
use crate::check::Property;
use crate::i18n::Text;
use crate::tr;

impl StopReason {
    /// Describes the reason as a short phrase.
    pub fn description(self) -> Text {
        match self {
            StopReason::Interrupted => tr!("interrupted"),
            StopReason::Time => tr!("time limit reached"),
            StopReason::Memory => tr!("memory limit reached"),
        }
    }
}

pub(super) fn unknown_property(name: &str) -> Error {
    Error::new(tr!("unknown property \"{name}\"", name))
}

pub(super) fn inconsistent_shards() -> Error {
    Error::new(tr!("the shard results are incomplete or inconsistent"))
        .hint(tr!("rerun all shards with the same version of locklab"))
}

pub(super) fn nothing_to_shrink(lock: &str) -> Error {
    Error::new(tr!("the run with lock {lock} has no violations", lock))
        .hint(tr!("choose another lock with --lock, or find a counterexample with locklab explore"))
}

pub(super) fn not_reproduced(lock: &str, property: Property) -> Error {
    Error::new(tr!("the simulated run with lock {lock} does not violate {name}", lock, name = property.label()))
        .hint(tr!("pass the --seed and --set options of the original run"))
}
