//! The result of evaluating a cell of the comparison: one mechanism under one failure mode.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_i18n::Text;
use serde::{Deserialize, Serialize};

/// The verdict of a cell, which is [that](crate::RunOutcome::verdict) of its worst run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "verdict", rename_all = "kebab-case")]
pub enum CellVerdict {
    /// In every run, the data was safe and the healthy client (the one without a fault) made progress.
    Safe,
    /// A run corrupted the data: a lost update, overselling or an effect that happened twice.
    Corrupted,
    /// A run wasted work, as it does without the fault.
    Duplicate,
    /// No run corrupted the data, but in one an operation ended with only some of its effects.
    HalfDone,
    /// The data was always safe, but in some run the lock stayed blocked after the fault had ended.
    Stuck,
    /// The data was always safe, but in some run the healthy client was blocked for as long as the fault lasted.
    Unavailable,
    /// In some run the lock broke, and that run shows nothing about the data.
    LockFailed,
    /// The data was always safe and the lock available, but in some run only because the store rejected an operation
    /// that was then never completed. A design review does not give this verdict.
    Rejected,
    /// The fault cannot happen to the mechanism.
    NotApplicable {
        /// The reason.
        reason: Inapplicable,
    },
    /// The fault can happen, but Locklab cannot inject it.
    NotModelled {
        /// What the model lacks.
        reason: Unmodelled,
    },
    /// The failure mode applies, but no run exercised it.
    NotTested {
        /// The reason.
        reason: Untested,
    },
    /// A run was [undecided](CellResult::undecided), or the comparison was stopped before this cell.
    #[default]
    Unknown,
}

impl CellVerdict {
    /// Returns the identifier used in JSON and CSV.
    pub fn name(&self) -> &'static str {
        match self {
            CellVerdict::Safe => "safe",
            CellVerdict::Corrupted => "corrupted",
            CellVerdict::Duplicate => "duplicate",
            CellVerdict::HalfDone => "half-done",
            CellVerdict::Stuck => "stuck",
            CellVerdict::Unavailable => "unavailable",
            CellVerdict::LockFailed => "lock-failed",
            CellVerdict::Rejected => "rejected",
            CellVerdict::NotApplicable { .. } => "not-applicable",
            CellVerdict::NotModelled { .. } => "not-modelled",
            CellVerdict::NotTested { .. } => "not-tested",
            CellVerdict::Unknown => "unknown",
        }
    }

    /// Returns whether the mechanism was shown not to tolerate the failure mode.
    pub fn is_failure(&self) -> bool {
        use CellVerdict::{Duplicate, LockFailed, Rejected, Stuck, Unavailable};
        self.has_wrong_data() || matches!(self, Duplicate | Stuck | Unavailable | LockFailed | Rejected)
    }

    /// Returns whether a run corrupted the data or left an operation half done.
    pub fn has_wrong_data(&self) -> bool {
        matches!(self, CellVerdict::Corrupted | CellVerdict::HalfDone)
    }

    /// Returns whether runs showed that the mechanism tolerates the failure mode, or that it does not.
    pub fn is_decided(&self) -> bool {
        *self == CellVerdict::Safe || self.is_failure()
    }
}

/// The reason that a failure mode does not apply to a mechanism.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inapplicable {
    /// The mechanism contacts no lock server.
    NoServer,
    /// The mechanism is lock-free.
    NoLock,
    /// The servers have no replicas, so there is no failover.
    NoReplicas,
    /// The scenario says that its servers keep their data.
    Durable,
    /// The mechanism stores no keys in Redis.
    NoRedisKeys,
    /// There is only one server, so there is no majority to lose.
    SingleServer,
    /// The lock has no ownership check.
    NoOwnershipCheck,
    /// The fault-free run has no event at which to inject the fault.
    NoInjectionPoint,
    /// One server's clock decides when a lease expires, so a jump on most servers is the same as a jump on one.
    SameAsOneClock,
    /// The scenario does not say that a request can arrive twice.
    NoDuplicates,
    /// The scenario does not say that a task can hang for good.
    NoHang,
    /// All data is on the lock's servers, or there is none.
    NoSeparateStore,
    /// No client calls the third party.
    NoCall,
    /// The scenario's faults are on servers that this system does not have.
    NoSuchServer,
}

/// A fault that real servers can have, and their models cannot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unmodelled {
    /// Only Redis can lose writes that it has acknowledged.
    DataLoss,
    /// A SQL database has no replica that could lack the latest commits.
    DatabaseReplica,
    /// Only in Redis can an operator delete a lock.
    Operator,
}

/// The reason that a failure mode applies to a mechanism, but was not tested.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Untested {
    /// In no run did the fault take effect while clients competed.
    NotReached,
    /// The mechanism has no server but the data store, which every design needs, and whose outages count against none.
    OnlyDataStore,
    /// The workload does harm even without the fault, so none could be blamed on the fault.
    FailsWithoutFault,
    /// The lock cannot run the workload at all.
    Incompatible(Text),
}

/// The verdict and statistics of a cell.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CellResult {
    /// The verdict.
    #[serde(flatten)]
    pub verdict: CellVerdict,
    /// The number of runs. Harmless ones count only if the fault took effect and clients competed.
    pub runs: u32,
    /// The number of runs that corrupted data.
    pub corrupted: u32,
    /// The number of runs that corrupted nothing, but left an operation half done.
    pub half_done: u32,
    /// The number of runs in which the lock broke, and that show nothing about the data.
    pub lock_failed: u32,
    /// The number of runs that have no verdict, for another reason than an outdated read.
    pub unknown: u32,
    /// The number of runs in which the data was safe but the lock stayed blocked after the fault.
    pub stuck: u32,
    /// The number of runs in which the data was safe but the healthy client was blocked during the fault.
    pub unavailable: u32,
    /// The number of runs that violated mutual exclusion.
    pub overlapped: u32,
    /// The number of runs in which the resource rejected an update.
    pub rejected: u32,
    /// The number of runs in which it rejected an operation that was then never completed.
    pub abandoned: u32,
    /// The number of runs in which the healthy client's work was completed.
    pub completed: u32,
    /// The healthy client's longest wait for the lock. An unsuccessful wait lasts until the end of the run.
    #[serde(rename = "longest_wait_micros")]
    pub longest_wait: Span,
    /// The reason that the verdict is unknown although the cell was evaluated.
    pub undecided: Option<Text>,
    /// A description of the workloads and fault durations that were tried.
    pub coverage: Text,
    /// A safe and an unsafe size of the fault, if it has a size and the lease protects against small ones.
    pub threshold: Option<Threshold>,
    /// A typical run with the worst result. If all runs were safe, one that violated mutual exclusion, if any.
    pub worst_run: Option<WorstRun>,
}

impl CellResult {
    /// Returns whether a run corrupted the data or left an operation half done.
    pub fn has_wrong_data(&self) -> bool {
        self.corrupted + self.half_done > 0
    }
}

/// A safe and an unsafe size of a fault. Sizes in between depend on the other client's timing, or were not tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Threshold {
    /// The size up to which the fault is safe at any moment, whenever the other client arrives and retries.
    #[serde(rename = "safe_micros")]
    pub safe: Span,
    /// The smallest size that was seen to corrupt data.
    #[serde(rename = "unsafe_micros")]
    pub corrupting: Span,
}

/// One run of a cell. Its replay code repeats it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorstRun {
    /// The injected faults in scenario syntax, if there are any.
    pub faults: Option<String>,
    /// The properties that the run violates.
    pub violated: Vec<Property>,
}
