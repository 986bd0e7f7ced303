//! Whether work that is done twice is damage or waste.

use serde::{Deserialize, Serialize};

/// What it costs if two clients do the same work: whether the lock is there for correctness or for efficiency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DuplicateCost {
    /// The data is wrong afterwards, as with a payment.
    #[default]
    CorruptsData,
    /// The result is the same, as with a cache that is rebuilt twice.
    WastesWork,
}

impl DuplicateCost {
    pub(crate) fn is_default(&self) -> bool {
        *self == DuplicateCost::default()
    }
}
