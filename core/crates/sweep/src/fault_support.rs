//! Which commands can inject a fault of a given name.
//!
//! A comparison injects a [`FailureMode`] at chosen moments, and a search injects a [`FaultClass`] at every moment. So
//! a search for `crash` includes `crash-holding`, but none includes `long-work`, which changes the workload.

use locklab_i18n::{Text, tr};
use locklab_scenario::FaultType;
use locklab_simulator::FaultClass;

use crate::FailureMode;

/// The commands that take a fault's name. What a review takes depends on the lock or the design.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultSupport {
    /// Both `compare` and `explore`.
    Both,
    /// `compare`, but not `explore`.
    Compare,
    /// `explore`, but not `compare`.
    Explore,
    /// Neither: the fault needs a `[[fault]]` table.
    ScenarioOnly,
}

impl FaultSupport {
    /// Returns `None` if no fault has this name.
    pub fn of(name: &str) -> Option<FaultSupport> {
        let is_compared = FailureMode::select(name).is_ok();
        let is_explored = !FaultClass::select(name).is_empty() || wider_class(name).is_some();
        match (is_compared, is_explored) {
            (true, true) => Some(FaultSupport::Both),
            (true, false) => Some(FaultSupport::Compare),
            (false, true) => Some(FaultSupport::Explore),
            (false, false) => FaultType::from_name(&FaultType::normalize(name)).map(|_| FaultSupport::ScenarioOnly),
        }
    }

    /// Names a command that can inject the fault `name`.
    pub fn hint(self, name: &str) -> Text {
        let command = match self {
            FaultSupport::Both | FaultSupport::Compare => "compare LOCK",
            FaultSupport::Explore => "explore SCENARIO",
            FaultSupport::ScenarioOnly => {
                return tr!(
                    "`locklab run` injects it from a [[fault]] table; for an example: locklab explain {name}",
                    name
                );
            }
        };
        tr!("another command can inject it: locklab {command} --faults {name}", command, name)
    }
}

/// Returns the class that includes the failure mode `name`, unless a search knows that name itself.
pub fn wider_class(name: &str) -> Option<FaultClass> {
    match FailureMode::select(name).ok()?[..] {
        [mode] if FaultClass::select(name).is_empty() => class_of(mode),
        _ => None,
    }
}

fn class_of(mode: FailureMode) -> Option<FaultClass> {
    Some(match mode {
        FailureMode::CrashHolding | FailureMode::CrashMidCall => FaultClass::Crash,
        FailureMode::Pause | FailureMode::PauseAfterCheck => FaultClass::Pause,
        FailureMode::PauseWork => FaultClass::PauseWork,
        FailureMode::DelayRequest | FailureMode::DelayRelease => FaultClass::Delay,
        FailureMode::DropReply => FaultClass::DropReply,
        FailureMode::Duplicate => FaultClass::Duplicate,
        FailureMode::Partition => FaultClass::Partition,
        FailureMode::PartitionSilent => FaultClass::PartitionSilent,
        FailureMode::Reset => FaultClass::Reset,
        FailureMode::Failover => FaultClass::Failover,
        FailureMode::CrashServer => FaultClass::CrashServer,
        FailureMode::CrashDataLoss => FaultClass::CrashDataLoss,
        FailureMode::ClockServer | FailureMode::ClockClient => FaultClass::ClockStep,
        FailureMode::Error => FaultClass::Error,
        FailureMode::Evict => FaultClass::Evict,
        // One fault of a search hits one server, or one link.
        FailureMode::ClockMajority
        | FailureMode::CrashMajority
        | FailureMode::StoreOutage
        | FailureMode::ThirdPartyOutage => return None,
        // A search has no operator, and keeps the scenario's workload.
        FailureMode::CommandDelete | FailureMode::LongWork | FailureMode::LongWorkAnd(_) | FailureMode::Reentry => {
            return None;
        }
    })
}
