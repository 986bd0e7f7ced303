//! Fault classes and the fault budget of a search.

use serde::{Deserialize, Serialize};

use crate::scenario::FaultType;

/// A case of a [`FaultType`] that a search can inject.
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
}

impl FaultClass {
    /// Every class, in declaration order.
    pub const ALL: [FaultClass; 13] = [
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
        }
    }

    /// Looks up a class by its name.
    pub fn from_name(name: &str) -> Option<FaultClass> {
        FaultClass::ALL.into_iter().find(|class| class.name() == name)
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
        let radix = move |class: usize| usize::from(max.0[class].saturating_sub(self.0[class])) + 1;
        let count: usize = (0..self.0.len()).map(radix).product();
        (1..count).map(move |combination| {
            let (mut superset, mut rest) = (self, combination);
            for class in 0..superset.0.len() {
                superset.0[class] += (rest % radix(class)) as u8;
                rest /= radix(class);
            }
            superset
        })
    }

    /// Returns whether the budget allows no faults.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|count| *count == 0)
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
