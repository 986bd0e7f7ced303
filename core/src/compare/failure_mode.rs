//! The failure modes that the comparison tests.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::check::UnknownName;

/// A kind of fault or misuse that a mechanism may have to tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureMode {
    /// The client crashes in the critical section.
    CrashHolding,
    /// The client crashes while acquiring or releasing the lock.
    CrashBetween,
    /// The work takes longer than the lease.
    LongWork,
    /// The client's process is paused.
    Pause,
    /// The client is paused between an ownership check and its write.
    PauseAfterCheck,
    /// A request arrives late.
    LateRequest,
    /// A release arrives after another client has acquired the lock.
    LateRelease,
    /// A reply never arrives.
    LostReply,
    /// The client is partitioned from the lock servers, but can still reach the resource.
    #[serde(rename = "cut-off")]
    Partition,
    /// The same, but packets are dropped without an error, so requests hang.
    SilentPartition,
    /// The client's connections are reset, and it can reconnect at once.
    Reset,
    /// The master crashes and a lagging replica is promoted.
    Failover,
    /// A server restarts without its data.
    RestartEmpty,
    /// The wall clock of one server jumps.
    ClockOne,
    /// The wall clocks of a majority of the servers jump.
    ClockMajority,
    /// The client's wall clock jumps.
    ClockClient,
    /// One server is down.
    OneDown,
    /// A majority of the servers are down.
    MajorityDown,
    /// A server evicts a key.
    Eviction,
    /// An operator deletes a key.
    ForeignDelete,
    /// The holder acquires the lock again.
    ReEntry,
    /// A request arrives twice.
    Duplicate,
}

impl FailureMode {
    /// All failure modes, in display order.
    pub const ALL: [FailureMode; 22] = [
        FailureMode::CrashHolding,
        FailureMode::CrashBetween,
        FailureMode::LongWork,
        FailureMode::Pause,
        FailureMode::PauseAfterCheck,
        FailureMode::LateRequest,
        FailureMode::LateRelease,
        FailureMode::LostReply,
        FailureMode::Partition,
        FailureMode::SilentPartition,
        FailureMode::Reset,
        FailureMode::Failover,
        FailureMode::RestartEmpty,
        FailureMode::ClockOne,
        FailureMode::ClockMajority,
        FailureMode::ClockClient,
        FailureMode::OneDown,
        FailureMode::MajorityDown,
        FailureMode::Eviction,
        FailureMode::ForeignDelete,
        FailureMode::ReEntry,
        FailureMode::Duplicate,
    ];

    /// Returns the name used by `--faults`.
    pub const fn name(self) -> &'static str {
        match self {
            FailureMode::CrashHolding => "crash-holding",
            FailureMode::CrashBetween => "crash-between",
            FailureMode::LongWork => "long-work",
            FailureMode::Pause => "pause",
            FailureMode::PauseAfterCheck => "pause-after-check",
            FailureMode::LateRequest => "late-request",
            FailureMode::LateRelease => "late-release",
            FailureMode::LostReply => "lost-reply",
            FailureMode::Partition => "cut-off",
            FailureMode::SilentPartition => "silent-partition",
            FailureMode::Reset => "reset",
            FailureMode::Failover => "failover",
            FailureMode::RestartEmpty => "restart-empty",
            FailureMode::ClockOne => "clock-one",
            FailureMode::ClockMajority => "clock-majority",
            FailureMode::ClockClient => "clock-client",
            FailureMode::OneDown => "one-down",
            FailureMode::MajorityDown => "majority-down",
            FailureMode::Eviction => "eviction",
            FailureMode::ForeignDelete => "foreign-delete",
            FailureMode::ReEntry => "re-entry",
            FailureMode::Duplicate => "duplicate",
        }
    }
}

impl fmt::Display for FailureMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for FailureMode {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<FailureMode, UnknownName> {
        let result = FailureMode::ALL.into_iter().find(|failure_mode| failure_mode.name() == name);
        result.ok_or_else(|| UnknownName::new("fault", name, FailureMode::ALL.map(FailureMode::name)))
    }
}
