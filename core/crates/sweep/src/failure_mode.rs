//! The failure modes that the comparison tests.

use std::fmt;
use std::str::FromStr;

use locklab_checker::UnknownName;
use locklab_history::Machine;
use locklab_i18n::{Language, Text};
use locklab_scenario::FaultType;
use locklab_simulator::FaultClass;
use serde::{Deserialize, Serialize};

/// Something that a mechanism may have to tolerate: a particular use of a [`FaultType`], or a difficult workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum FailureMode {
    /// The client crashes in the critical section.
    CrashHolding,
    /// The client crashes while acquiring or releasing the lock.
    CrashMidCall,
    /// A step other than `lock` and `unlock` raises an error.
    Error,
    /// The work takes longer than the lease.
    LongWork,
    /// The client's process is paused.
    Pause,
    /// The client is paused between an ownership check and its write.
    PauseAfterCheck,
    /// The holder's task hangs forever, while its process and timers keep running.
    PauseWork,
    /// A request arrives late.
    DelayRequest,
    /// A release arrives after another client has acquired the lock.
    DelayRelease,
    /// A reply never arrives.
    DropReply,
    /// The client is partitioned from the lock servers, but can still reach the resource.
    Partition,
    /// The same, but packets are dropped without an error, so requests hang.
    PartitionSilent,
    /// The client's connections are reset, and it can reconnect at once.
    Reset,
    /// The master crashes and a lagging replica is promoted.
    Failover,
    /// A server restarts without its data.
    CrashDataLoss,
    /// The wall clock of one server jumps.
    ClockServer,
    /// The wall clocks of a majority of the servers jump.
    ClockMajority,
    /// The client's wall clock jumps.
    ClockClient,
    /// One server is down.
    CrashServer,
    /// A majority of the servers are down.
    CrashMajority,
    /// No client can reach a data store that is separate from the lock's servers.
    StoreOutage,
    /// No client can reach the third party.
    ThirdPartyOutage,
    /// A server evicts a key.
    Evict,
    /// An operator deletes a key.
    CommandDelete,
    /// The holder acquires the lock again.
    Reentry,
    /// A request arrives twice.
    Duplicate,
    /// Another failure mode occurs during work that takes longer than the lease.
    LongWorkAnd(&'static FailureMode),
}

impl FailureMode {
    /// All failure modes, in display order. Long work is combined with the faults that can stop a lease's renewal.
    pub const ALL: [FailureMode; 33] = [
        FailureMode::CrashHolding,
        FailureMode::CrashMidCall,
        FailureMode::Error,
        FailureMode::LongWork,
        FailureMode::Pause,
        FailureMode::PauseAfterCheck,
        FailureMode::PauseWork,
        FailureMode::DelayRequest,
        FailureMode::DelayRelease,
        FailureMode::DropReply,
        FailureMode::Partition,
        FailureMode::PartitionSilent,
        FailureMode::Reset,
        FailureMode::Failover,
        FailureMode::CrashDataLoss,
        FailureMode::ClockServer,
        FailureMode::ClockMajority,
        FailureMode::ClockClient,
        FailureMode::CrashServer,
        FailureMode::CrashMajority,
        FailureMode::StoreOutage,
        FailureMode::ThirdPartyOutage,
        FailureMode::Evict,
        FailureMode::CommandDelete,
        FailureMode::Reentry,
        FailureMode::Duplicate,
        FailureMode::LongWorkAnd(&FailureMode::CrashHolding),
        FailureMode::LongWorkAnd(&FailureMode::DropReply),
        FailureMode::LongWorkAnd(&FailureMode::Partition),
        FailureMode::LongWorkAnd(&FailureMode::PartitionSilent),
        FailureMode::LongWorkAnd(&FailureMode::Reset),
        FailureMode::LongWorkAnd(&FailureMode::CrashServer),
        FailureMode::LongWorkAnd(&FailureMode::CrashMajority),
    ];

    /// The failure modes of the default comparison: those of the front page, a late write, and two faults of a server.
    pub const MAIN: [FailureMode; 9] = [
        FailureMode::CrashHolding,
        FailureMode::CrashMidCall,
        FailureMode::DelayRelease,
        FailureMode::LongWork,
        FailureMode::Pause,
        FailureMode::DelayRequest,
        FailureMode::Failover,
        FailureMode::ClockServer,
        FailureMode::CrashServer,
    ];

    /// Returns the name used on the command line and in JSON, such as `crash-holding`.
    pub fn name(self) -> String {
        match (self, self.case()) {
            (FailureMode::LongWorkAnd(fault), _) => format!("{}+{fault}", FailureMode::LongWork),
            (_, Some((fault, qualifier))) => fault.qualified(qualifier),
            (FailureMode::LongWork, None) => "long-work".to_owned(),
            (_, None) => "reentry".to_owned(),
        }
    }

    /// Returns the failure mode with this name or title, or else all cases of the fault type with this name.
    ///
    /// # Errors
    /// Fails if the name selects nothing.
    pub fn select(name: &str) -> Result<Vec<FailureMode>, UnknownFailureMode> {
        let name = FaultType::normalize(name);
        if let Some(mode) =
            FailureMode::ALL.into_iter().find(|mode| mode.name() == name || is_same(&mode.title(), &name))
        {
            // Whoever asks for a partition means one with errors or without.
            let silent = (name == FailureMode::Partition.name()).then_some(FailureMode::PartitionSilent);
            return Ok([mode].into_iter().chain(silent).collect());
        }
        let mut cases = FailureMode::ALL.to_vec();
        cases.retain(|mode| mode.case().is_some_and(|(fault, _)| fault.name() == name));
        if cases.is_empty() { Err(UnknownFailureMode(name)) } else { Ok(cases) }
    }

    /// Returns the failure mode with this [heading](FailureMode::heading), such as `late-release`.
    pub fn with_heading(name: &str) -> Option<FailureMode> {
        FailureMode::ALL.into_iter().find(|mode| is_same(&mode.heading(), &FaultType::normalize(name)))
    }

    /// Returns the failure modes of `compare --all`. The outage of a dependency is the same for every lock.
    pub fn of_locks() -> Vec<FailureMode> {
        FailureMode::ALL.into_iter().filter(|mode| mode.dependency().is_none()).collect()
    }

    /// Returns the dependency of which this is an outage.
    pub fn dependency(self) -> Option<Machine> {
        match self {
            FailureMode::StoreOutage => Some(Machine::Resource),
            FailureMode::ThirdPartyOutage => Some(Machine::ThirdParty),
            _ => None,
        }
    }

    /// Returns whether the work takes longer than the lease.
    pub fn has_long_work(self) -> bool {
        matches!(self, FailureMode::LongWork | FailureMode::LongWorkAnd(_))
    }

    /// Returns whether the fault can make a server forget a lock, or be unable to confirm it.
    pub fn changes_server(self) -> bool {
        use FailureMode::{ClockMajority, ClockServer, CrashDataLoss, CrashServer, Evict};
        matches!(self, ClockServer | ClockMajority | CrashDataLoss | CrashServer | Evict)
    }

    /// Returns the `fault` of `LongWorkAnd(fault)`. Any other failure mode returns itself.
    pub fn base(self) -> FailureMode {
        if let FailureMode::LongWorkAnd(fault) = self { *fault } else { self }
    }

    /// Returns the fault type and the qualifier that tells this mode from others of that type, such as `Crash` and
    /// `"holding"`. Returns `None` if no fault is injected.
    pub fn case(self) -> Option<(FaultType, &'static str)> {
        Some(match self {
            FailureMode::LongWork | FailureMode::Reentry => return None,
            FailureMode::LongWorkAnd(fault) => return fault.case(),
            FailureMode::CrashHolding => (FaultType::Crash, "holding"),
            FailureMode::CrashMidCall => (FaultType::Crash, "mid-call"),
            FailureMode::Error => FaultClass::Error.case(),
            FailureMode::StoreOutage => (FaultType::Partition, "store"),
            FailureMode::ThirdPartyOutage => (FaultType::Partition, "third-party"),
            FailureMode::CrashServer => FaultClass::CrashServer.case(),
            FailureMode::CrashMajority => (FaultType::Crash, "majority"),
            FailureMode::CrashDataLoss => FaultClass::CrashDataLoss.case(),
            FailureMode::Pause => FaultClass::Pause.case(),
            FailureMode::PauseAfterCheck => (FaultType::Pause, "after-check"),
            FailureMode::PauseWork => FaultClass::PauseWork.case(),
            FailureMode::DelayRequest => (FaultType::Delay, "request"),
            FailureMode::DelayRelease => (FaultType::Delay, "release"),
            FailureMode::DropReply => FaultClass::DropReply.case(),
            FailureMode::Duplicate => FaultClass::Duplicate.case(),
            FailureMode::Partition => FaultClass::Partition.case(),
            FailureMode::PartitionSilent => FaultClass::PartitionSilent.case(),
            FailureMode::Reset => FaultClass::Reset.case(),
            FailureMode::Failover => FaultClass::Failover.case(),
            FailureMode::ClockServer => (FaultType::Clock, "server"),
            FailureMode::ClockMajority => (FaultType::Clock, "majority"),
            FailureMode::ClockClient => (FaultType::Clock, "client"),
            FailureMode::Evict => (FaultType::Evict, ""),
            FailureMode::CommandDelete => (FaultType::Command, "delete"),
        })
    }
}

/// Returns whether `name` is `label` in any language, perhaps with hyphens for its spaces.
fn is_same(label: &Text, name: &str) -> bool {
    let hyphenated = |text: &str| text.to_ascii_lowercase().replace(' ', "-");
    Language::ALL.into_iter().any(|language| hyphenated(label.in_language(language)) == hyphenated(name))
}

/// A name that [selects](FailureMode::select) no failure mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownFailureMode(String);

impl UnknownFailureMode {
    /// Names the nearest failure modes.
    pub fn hint(&self) -> Text {
        let names = FailureMode::ALL.map(FailureMode::name);
        FaultType::suggest(&self.0, &names.each_ref().map(String::as_str))
    }
}

impl fmt::Display for FailureMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}

impl From<FailureMode> for String {
    fn from(failure_mode: FailureMode) -> String {
        failure_mode.name()
    }
}

impl TryFrom<String> for FailureMode {
    type Error = UnknownName;

    fn try_from(name: String) -> Result<FailureMode, UnknownName> {
        name.parse()
    }
}

impl FromStr for FailureMode {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<FailureMode, UnknownName> {
        let found = FailureMode::ALL.into_iter().find(|failure_mode| failure_mode.name() == name);
        found.ok_or_else(|| UnknownName::new("fault", name, FailureMode::ALL.map(FailureMode::name)))
    }
}
