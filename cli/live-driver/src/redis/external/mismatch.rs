//! Compares an external deployment with the servers of a scenario.

use locklab_core::i18n::Text;
use locklab_core::scenario::FailoverMode;
use locklab_core::simulator::Plan;
use locklab_core::tr;

use super::deployment::{ExternalDeployment, ExternalTopology};

/// A kind of Redis deployment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Standalone,
    Replicated,
    Sentinel,
    Cluster,
}

/// Returns a warning if `deployment` is of another kind than the servers of `plan`.
pub fn mismatch(plan: &Plan, deployment: &ExternalDeployment) -> Option<Text> {
    let planned = match plan.replication.failover {
        FailoverMode::Sentinel => Kind::Sentinel,
        FailoverMode::Cluster => Kind::Cluster,
        FailoverMode::Manual if plan.is_replicated => Kind::Replicated,
        FailoverMode::Manual => Kind::Standalone,
    };
    let has_replicas = deployment.masters[0].info.text("connected_slaves").is_some_and(|count| count != "0");
    let actual = match deployment.topology {
        ExternalTopology::Sentinel(_) => Kind::Sentinel,
        ExternalTopology::Cluster(_) => Kind::Cluster,
        ExternalTopology::Standalone if has_replicas => Kind::Replicated,
        ExternalTopology::Standalone => Kind::Standalone,
    };
    (planned != actual).then(|| {
        tr!(
            "The scenario describes {planned}, but --redis is {actual}. This run tests neither replication nor failover.",
            planned = planned.description(),
            actual = actual.description()
        )
    })
}

impl Kind {
    fn description(self) -> Text {
        match self {
            Kind::Standalone => tr!("a standalone server"),
            Kind::Replicated => tr!("a master with replicas"),
            Kind::Sentinel => tr!("a Sentinel deployment"),
            Kind::Cluster => tr!("a Redis Cluster"),
        }
    }
}
