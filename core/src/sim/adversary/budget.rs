//! Fault classes and the fault budget of a search.

use serde::{Deserialize, Serialize};

/// A kind of fault that a search can inject.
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
    LostRequest,
    /// A reply is lost.
    LostReply,
    /// A request arrives twice.
    Duplicate,
    /// A request or a reply is delayed.
    Delay,
    /// A server crashes and restarts with its data.
    Restart,
    /// A server crashes and restarts without its data.
    RestartEmpty,
    /// A client is partitioned from one server.
    Partition,
    /// All packets between a client and one server are dropped, without a reset.
    SilentPartition,
    /// A client's connection to one server is reset.
    Reset,
}

impl FaultClass {
    /// Every class with its name, in declaration order.
    pub const ALL: [(&'static str, FaultClass); 13] = [
        ("pause", FaultClass::Pause),
        ("crash", FaultClass::Crash),
        ("clock-step", FaultClass::ClockStep),
        ("failover", FaultClass::Failover),
        ("lost-request", FaultClass::LostRequest),
        ("lost-reply", FaultClass::LostReply),
        ("duplicate", FaultClass::Duplicate),
        ("delay", FaultClass::Delay),
        ("restart", FaultClass::Restart),
        ("restart-empty", FaultClass::RestartEmpty),
        ("partition", FaultClass::Partition),
        ("silent-partition", FaultClass::SilentPartition),
        ("reset", FaultClass::Reset),
    ];

    /// Returns the name used on the command line, such as `clock-step`.
    pub fn name(self) -> &'static str {
        FaultClass::ALL[self as usize].0
    }

    /// Looks up a class by its name.
    pub fn from_name(name: &str) -> Option<FaultClass> {
        FaultClass::ALL.iter().find(|(known, _)| *known == name).map(|(_, class)| *class)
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
        FaultClass::ALL.iter().map(|(_, class)| (*class, self.count(*class))).filter(|(_, count)| *count > 0)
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
