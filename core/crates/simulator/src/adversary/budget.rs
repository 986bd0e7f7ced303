//! Fault classes and the fault budget of a search.

use locklab_history::time::Span;
use locklab_i18n::tr;
use locklab_scenario::FaultType;
use serde::{Deserialize, Serialize};

use crate::{NotApplicable, Plan};

/// A kind of fault that a search can inject. One [`FaultType`] can have several, such as `crash` and `crash-restart`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultClass {
    /// A client process is paused.
    Pause,
    /// A client crashes and does not restart.
    Crash,
    /// A machine's wall clock jumps.
    ClockStep,
    /// The master crashes and a replica is promoted.
    Failover,
    /// A request is lost.
    DropRequest,
    /// A reply is lost.
    DropReply,
    /// A request arrives twice.
    Duplicate,
    /// A request or a reply is delayed.
    Delay,
    /// A server crashes and restarts with its data.
    CrashServer,
    /// A server crashes and restarts without its data.
    CrashDataLoss,
    /// A client is partitioned from one server.
    Partition,
    /// All packets between a client and one server are dropped, without a reset.
    PartitionSilent,
    /// A client's connection to one server is reset.
    Reset,
    /// A client's work is paused, while its watchdog keeps running.
    PauseWork,
    /// A client's watchdog is stalled, while its work goes on.
    PauseRenewal,
    /// A client crashes and restarts.
    CrashRestart,
    /// Redis evicts a key.
    Evict,
    /// Redis forgets its cached scripts.
    FlushScripts,
    /// Redis rejects writes for a while.
    RefuseWrites,
    /// The server that stores the data, or the third party, is slow for a while.
    SlowDependency,
    /// A client is partitioned from the resource or the third party.
    PartitionDependency,
    /// All packets between a client and the resource or the third party are dropped, without a reset.
    PartitionDependencySilent,
    /// A client's step raises an error.
    Error,
}

impl FaultClass {
    /// Every class, in declaration order.
    pub const ALL: [FaultClass; 23] = [
        FaultClass::Pause,
        FaultClass::Crash,
        FaultClass::ClockStep,
        FaultClass::Failover,
        FaultClass::DropRequest,
        FaultClass::DropReply,
        FaultClass::Duplicate,
        FaultClass::Delay,
        FaultClass::CrashServer,
        FaultClass::CrashDataLoss,
        FaultClass::Partition,
        FaultClass::PartitionSilent,
        FaultClass::Reset,
        FaultClass::PauseWork,
        FaultClass::PauseRenewal,
        FaultClass::CrashRestart,
        FaultClass::Evict,
        FaultClass::FlushScripts,
        FaultClass::RefuseWrites,
        FaultClass::SlowDependency,
        FaultClass::PartitionDependency,
        FaultClass::PartitionDependencySilent,
        FaultClass::Error,
    ];

    /// Returns the name used on the command line, such as `clock-step`.
    pub fn name(self) -> String {
        let (fault, qualifier) = self.case();
        fault.qualified(qualifier)
    }

    /// Returns the fault type, and the qualifier that tells this class from the type's other cases.
    pub fn case(self) -> (FaultType, &'static str) {
        match self {
            FaultClass::Pause => (FaultType::Pause, ""),
            FaultClass::Crash => (FaultType::Crash, ""),
            FaultClass::ClockStep => (FaultType::Clock, "step"),
            FaultClass::Failover => (FaultType::Failover, ""),
            FaultClass::DropRequest => (FaultType::Drop, "request"),
            FaultClass::DropReply => (FaultType::Drop, "reply"),
            FaultClass::Duplicate => (FaultType::Duplicate, ""),
            FaultClass::Delay => (FaultType::Delay, ""),
            FaultClass::CrashServer => (FaultType::Crash, "server"),
            FaultClass::CrashDataLoss => (FaultType::Crash, "data-loss"),
            FaultClass::Partition => (FaultType::Partition, ""),
            FaultClass::PartitionSilent => (FaultType::Partition, "silent"),
            FaultClass::Reset => (FaultType::Reset, ""),
            FaultClass::PauseWork => (FaultType::Pause, "work"),
            FaultClass::PauseRenewal => (FaultType::Pause, "renewal"),
            FaultClass::CrashRestart => (FaultType::Crash, "restart"),
            FaultClass::Evict => (FaultType::Evict, ""),
            FaultClass::FlushScripts => (FaultType::FlushScripts, ""),
            FaultClass::RefuseWrites => (FaultType::RefuseWrites, ""),
            FaultClass::SlowDependency => (FaultType::Slow, "dependency"),
            FaultClass::PartitionDependency => (FaultType::Partition, "dependency"),
            FaultClass::PartitionDependencySilent => (FaultType::Partition, "dependency-silent"),
            FaultClass::Error => (FaultType::Error, ""),
        }
    }

    /// Returns the class with this name, or else all cases of the fault type with this name.
    pub fn select(name: &str) -> Vec<FaultClass> {
        let name = FaultType::normalize(name);
        match FaultClass::ALL.into_iter().find(|class| class.name() == name) {
            Some(class) => vec![class],
            None => FaultClass::ALL.into_iter().filter(|class| class.case().0.name() == name).collect(),
        }
    }
}

/// The maximum number of faults of each class in one run. The default allows none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct FaultBudget([u8; FaultClass::ALL.len()]);

impl FaultBudget {
    /// Returns the number of allowed faults of `class`.
    pub fn count(&self, class: FaultClass) -> u8 {
        self.0[class as usize]
    }

    /// Sets the number of allowed faults of `class`.
    pub fn with(mut self, class: FaultClass, count: u8) -> FaultBudget {
        self.0[class as usize] = count;
        self
    }

    /// Iterates over the classes with a non-zero count.
    pub fn iter(&self) -> impl Iterator<Item = (FaultClass, u8)> + '_ {
        FaultClass::ALL.into_iter().map(|class| (class, self.count(class))).filter(|(_, count)| *count > 0)
    }

    /// Iterates over every other budget whose count for each class lies between this budget's and `max`'s.
    pub fn supersets(self, max: FaultBudget) -> impl Iterator<Item = FaultBudget> {
        // Count like an odometer, with one digit for each class.
        let mut superset = self;
        std::iter::from_fn(move || {
            let class = superset.0.iter().zip(&max.0).position(|(count, max)| count < max)?;
            superset.0[class] += 1;
            superset.0[..class].copy_from_slice(&self.0[..class]);
            Some(superset)
        })
    }

    /// Returns whether the budget allows no faults.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|count| *count == 0)
    }
}

impl Plan {
    /// Returns the longest fault of a dependency that a search tries, if a client would otherwise retry forever.
    ///
    /// Each such retry is a new request, and not mere polling, so the search would never be done with that run.
    pub fn retry_limit(&self, class: FaultClass) -> Option<Span> {
        use FaultClass::{PartitionDependency, PartitionDependencySilent, SlowDependency};
        let is_endless = matches!(class, SlowDependency | PartitionDependency | PartitionDependencySilent)
            && self.clients.iter().any(|client| client.worker.on_resource_timeout.is_retry());
        is_endless.then(|| self.max_delay_and_clock_step())
    }

    /// Checks that the lock and its servers support every fault class in the budget.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] if a class needs a replica, a watchdog or Redis, and there is none.
    pub fn check_budget(&self, budget: FaultBudget) -> Result<(), NotApplicable> {
        let lock = &self.lock.name;
        let problem = budget.iter().find_map(|(class, _)| match class {
            FaultClass::Failover if !self.is_replicated => {
                Some(tr!("failover requires a replica, but lock {lock} has none in this scenario", lock))
            }
            FaultClass::PauseRenewal if !self.header.has_watchdog => {
                Some(tr!("pause-renewal requires a watchdog, but lock {lock} has none", lock))
            }
            _ if class.case().0.requires_redis() && !self.topology.is_redis() => {
                Some(tr!("`{key}` requires Redis", key = class.name()))
            }
            _ => None,
        });
        problem.map_or(Ok(()), |reason| Err(NotApplicable { reason }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_uses_the_command_line_names() {
        for class in FaultClass::ALL {
            assert_eq!(serde_json::json!(class), class.name());
        }
    }
}
