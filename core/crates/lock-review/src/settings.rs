//! The workload and the servers that all trials of a review start from.

use locklab_history::time::Span;
use serde::{Deserialize, Serialize};

/// The workload and topology of a review, with the defaults applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewSettings {
    /// The requested lease duration.
    pub ttl: Span,
    /// The duration of the critical section.
    pub work: Span,
    /// The number of independent servers.
    pub nodes: u8,
    /// The number of replicas.
    pub replicas: u8,
    /// The deployment, unless the servers are standalone.
    pub topology: Option<Deployment>,
}

/// A Redis deployment that fails over by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Deployment {
    /// One master with its replicas, and three Sentinels.
    Sentinel,
    /// Three masters with their replicas.
    Cluster,
}

impl Deployment {
    /// Returns `Sentinel` or `Cluster`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Deployment::Sentinel => "Sentinel",
            Deployment::Cluster => "Cluster",
        }
    }
}
