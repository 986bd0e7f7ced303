//! The failure modes that the comparison tests.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::check::UnknownName;

/// A kind of fault or misuse that a mechanism may have to tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Threat {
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
    CutOff,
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

impl Threat {
    /// All failure modes, in display order.
    pub const ALL: [Threat; 20] = [
        Threat::CrashHolding,
        Threat::CrashBetween,
        Threat::LongWork,
        Threat::Pause,
        Threat::PauseAfterCheck,
        Threat::LateRequest,
        Threat::LateRelease,
        Threat::LostReply,
        Threat::CutOff,
        Threat::Failover,
        Threat::RestartEmpty,
        Threat::ClockOne,
        Threat::ClockMajority,
        Threat::ClockClient,
        Threat::OneDown,
        Threat::MajorityDown,
        Threat::Eviction,
        Threat::ForeignDelete,
        Threat::ReEntry,
        Threat::Duplicate,
    ];

    /// Returns the name used by `--against`.
    pub const fn name(self) -> &'static str {
        match self {
            Threat::CrashHolding => "crash-holding",
            Threat::CrashBetween => "crash-between",
            Threat::LongWork => "long-work",
            Threat::Pause => "pause",
            Threat::PauseAfterCheck => "pause-after-check",
            Threat::LateRequest => "late-request",
            Threat::LateRelease => "late-release",
            Threat::LostReply => "lost-reply",
            Threat::CutOff => "cut-off",
            Threat::Failover => "failover",
            Threat::RestartEmpty => "restart-empty",
            Threat::ClockOne => "clock-one",
            Threat::ClockMajority => "clock-majority",
            Threat::ClockClient => "clock-client",
            Threat::OneDown => "one-down",
            Threat::MajorityDown => "majority-down",
            Threat::Eviction => "eviction",
            Threat::ForeignDelete => "foreign-delete",
            Threat::ReEntry => "re-entry",
            Threat::Duplicate => "duplicate",
        }
    }
}

impl fmt::Display for Threat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Threat {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Threat, UnknownName> {
        let found = Threat::ALL.into_iter().find(|threat| threat.name() == name);
        found.ok_or_else(|| UnknownName::new("fault", name, Threat::ALL.map(Threat::name)))
    }
}
//@ Threat FailureMode, CutOff Partition
//@ threat failure_mode, found result
