//! Localized messages for the comparison, a table with one cell for each mechanism and failure mode.

use locklab_i18n::{Text, suggest_or_list, tr};
use locklab_locks::ServerRequirement;

use super::{
    CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Protection, Threshold, UnknownMechanism, Unmodelled,
    Untested,
};

impl FailureMode {
    /// Returns the heading of its column. That of a [main](FailureMode::MAIN) failure mode has at most three words.
    pub fn heading(self) -> Text {
        match self {
            FailureMode::CrashHolding => tr!("column" => "crash"),
            FailureMode::CrashMidCall => tr!("column" => "crash between commands"),
            FailureMode::Error => tr!("column" => "an error"),
            FailureMode::DelayRelease => tr!("column" => "late release"),
            FailureMode::LongWork => tr!("column" => "slow work"),
            FailureMode::Pause => tr!("column" => "GC pause"),
            FailureMode::Failover => tr!("column" => "failover"),
            FailureMode::DelayRequest => tr!("column" => "late write"),
            FailureMode::ClockServer => tr!("column" => "clock jump"),
            FailureMode::CrashServer => tr!("column" => "one server down"),
            other => other.title(),
        }
    }

    /// Returns a label that can stand alone.
    pub fn title(self) -> Text {
        match self {
            FailureMode::CrashHolding => tr!("client crashes holding the lock"),
            FailureMode::CrashMidCall => tr!("client crashes between commands"),
            FailureMode::Error => tr!("a step raises an error"),
            FailureMode::StoreOutage => tr!("data store is unreachable"),
            FailureMode::ThirdPartyOutage => tr!("third party is unreachable"),
            FailureMode::LongWork => tr!("work outlasts the lease"),
            FailureMode::Pause => tr!("client pauses (GC)"),
            FailureMode::PauseAfterCheck => tr!("pause between check and write"),
            FailureMode::PauseWork => tr!("holder's task hangs forever"),
            FailureMode::DelayRequest => tr!("write or lock command delayed"),
            FailureMode::DelayRelease => tr!("release is delayed"),
            FailureMode::DropReply => tr!("reply is lost"),
            FailureMode::Partition => tr!("cut off from the lock servers"),
            FailureMode::PartitionSilent => tr!("packets to the lock servers are dropped"),
            FailureMode::Reset => tr!("connection is reset"),
            FailureMode::Failover => tr!("failover before replication"),
            FailureMode::CrashDataLoss => tr!("servers restart without data"),
            FailureMode::ClockServer => tr!("clock jumps on one server"),
            FailureMode::ClockMajority => tr!("clock jumps on most servers"),
            FailureMode::ClockClient => tr!("clock jumps on the client"),
            FailureMode::CrashServer => tr!("one server is down"),
            FailureMode::CrashMajority => tr!("most servers are down"),
            FailureMode::Evict => tr!("key is evicted"),
            FailureMode::CommandDelete => tr!("operator deletes the key"),
            FailureMode::Reentry => tr!("holder locks again (reentry)"),
            FailureMode::Duplicate => tr!("request is delivered twice"),
            FailureMode::LongWorkAnd(fault) => tr!("long work, {fault}", fault = fault.title()),
        }
    }

    /// Returns a one-sentence description.
    pub fn description(self) -> Text {
        match self {
            FailureMode::CrashHolding => {
                tr!("The holder crashes at any point in its critical section.")
            }
            FailureMode::CrashMidCall => {
                tr!("A client crashes between any two commands of an acquisition or a release.")
            }
            FailureMode::Error => tr!("Any step but `lock` and `unlock` raises an error, and has no effect."),
            FailureMode::StoreOutage => tr!("For a while, no client can reach the data store."),
            FailureMode::ThirdPartyOutage => tr!("For a while, no client can reach the third party."),
            FailureMode::LongWork => {
                tr!("The work takes longer than the lease. No fault is injected.")
            }
            FailureMode::Pause => {
                tr!("A client is paused at any point, as by garbage collection, for less or more time than the lease.")
            }
            FailureMode::PauseAfterCheck => {
                tr!("A client confirms that it still holds the lock, and is paused before it writes.")
            }
            FailureMode::PauseWork => tr!("The holder's task never finishes, but its process and timers keep running."),
            FailureMode::DelayRequest => {
                tr!("A write, a read or a lock command is delayed until its sender no longer holds the lock.")
            }
            FailureMode::DelayRelease => {
                tr!("A release is delayed until another client holds the lock, while a third client is waiting.")
            }
            FailureMode::DropReply => {
                tr!("A server executes a request, but the reply is lost, so the client does not know the outcome.")
            }
            FailureMode::Partition => {
                tr!("A client is partitioned from the lock servers, but can still reach a separate resource.")
            }
            FailureMode::PartitionSilent => {
                tr!("All packets between a client and the lock servers are dropped, so its requests hang.")
            }
            FailureMode::Reset => tr!("A client's connections are reset, which fails the requests in flight."),
            FailureMode::Failover => {
                tr!("The master crashes before replicating its latest writes, and a replica is promoted.")
            }
            FailureMode::CrashDataLoss => {
                tr!("One or all servers restart and lose their data.")
            }
            FailureMode::ClockServer => {
                tr!("The wall clock of one server jumps forward or backward.")
            }
            FailureMode::ClockMajority => {
                tr!("The wall clocks of a majority of the servers jump at the same time.")
            }
            FailureMode::ClockClient => {
                tr!("A client's wall clock jumps forward or backward.")
            }
            FailureMode::CrashServer => {
                tr!("One server is down for a while. This blocks a single-server lock, but not a quorum.")
            }
            FailureMode::CrashMajority => tr!("More than half of the servers are down for a while."),
            FailureMode::Evict => {
                tr!("A server runs out of memory and evicts a key.")
            }
            FailureMode::CommandDelete => tr!("An operator deletes the key of a lock that appears to be stuck."),
            FailureMode::Reentry => tr!("The holder acquires the same lock again, as in a nested function call."),
            FailureMode::Duplicate => {
                tr!(
                    "Two copies of a request arrive together, as when a proxy sends it again. For a late copy, see the delays."
                )
            }
            FailureMode::LongWorkAnd(fault) => {
                tr!("Like {fault}, during work that takes longer than the lease.", fault = fault.name())
            }
        }
    }
}

impl Protection {
    /// Returns a noun phrase for the protection, such as "a version check".
    pub fn title(self) -> Text {
        match self {
            Protection::Guard(guard) => guard.wording().title.text(),
            Protection::Transaction => tr!("writes in the lock's transaction"),
            Protection::Atomic => tr!("an atomic conditional update"),
            Protection::SameDatabase => tr!("the data in its own database"),
            Protection::Script => tr!("an atomic Redis script"),
        }
    }
}

impl Protection {
    /// Returns its name in a table, such as "version".
    pub fn heading(self) -> Text {
        match self {
            Protection::Guard(guard) => Text::same(guard.name()),
            Protection::Transaction => tr!("row label" => "transaction"),
            Protection::SameDatabase => tr!("row label" => "same DB"),
            Protection::Atomic => tr!("row label" => "conditional"),
            Protection::Script => tr!("row label" => "script"),
        }
    }
}

impl Mechanism<'_> {
    /// Describes the lock and its protection.
    pub fn title(&self) -> Text {
        let (lock, protection) = (locklab_locks::display_name(&self.lock.name), self.protection.title());
        match (self.lock.guarantees.exclusion, self.protection) {
            (false, Protection::NOTHING) => tr!("no lock"),
            (false, _) => tr!("no lock, with {protection}", protection),
            (true, Protection::NOTHING) if !self.has_variants() => lock,
            (true, Protection::NOTHING) if self.lock.requires == ServerRequirement::Database => {
                tr!("{lock}, data elsewhere", lock)
            }
            (true, _) => tr!("{lock} with {protection}", lock, protection),
        }
    }
}

impl CellVerdict {
    /// Returns the word to show in a table cell.
    pub fn title(&self) -> Text {
        match self {
            CellVerdict::Safe => tr!("ok"),
            CellVerdict::Corrupted => tr!("unsafe"),
            CellVerdict::Duplicate => tr!("duplicate"),
            CellVerdict::HalfDone => tr!("half done"),
            CellVerdict::Stuck => tr!("stuck"),
            CellVerdict::Unavailable => tr!("outage"),
            CellVerdict::LockFailed => tr!("lock failed"),
            CellVerdict::Rejected => tr!("cell" => "rejected"),
            CellVerdict::NotModelled { .. } => tr!("not modelled"),
            CellVerdict::NotTested { .. } => tr!("not tested"),
            CellVerdict::NotApplicable { .. } => tr!("n/a"),
            CellVerdict::Unknown => tr!("unknown"),
        }
    }

    /// Returns the reason that the cell has no runs to report.
    pub fn reason(&self) -> Option<Text> {
        match self {
            CellVerdict::NotApplicable { reason } => Some(reason.message()),
            CellVerdict::NotModelled { reason } => Some(reason.message()),
            CellVerdict::NotTested { reason } => Some(reason.message()),
            _ => None,
        }
    }
}

impl Inapplicable {
    /// Returns the reason as a clause.
    pub fn message(&self) -> Text {
        match self {
            Inapplicable::NoServer => tr!("no lock server is used"),
            Inapplicable::NoLock => tr!("no lock is used"),
            Inapplicable::NoReplicas => tr!("the servers have no replicas"),
            Inapplicable::Durable => tr!("the servers persist writes before they reply"),
            Inapplicable::NoRedisKeys => tr!("no keys are stored in Redis"),
            Inapplicable::SingleServer => {
                tr!("there is only one server (see crash-server)")
            }
            Inapplicable::NoOwnershipCheck => tr!("the lock has no ownership check"),
            Inapplicable::NoInjectionPoint => {
                tr!("the run has no event at which to inject this fault")
            }
            Inapplicable::SameAsOneClock => tr!("one server's clock decides (see clock-server)"),
            Inapplicable::NoDuplicates => tr!("TCP delivers a request once; to test more, set `network.duplication`"),
            Inapplicable::NoHang => tr!("no task in the file hangs for good"),
            Inapplicable::NoSeparateStore => tr!("no data is stored apart from the lock's servers"),
            Inapplicable::NoCall => tr!("no step calls a third party"),
            Inapplicable::NoSuchServer => tr!("the faults are on servers that this system does not have"),
        }
    }
}

impl Unmodelled {
    fn message(self) -> Text {
        match self {
            Unmodelled::DataLoss => tr!("the model of this service never loses data"),
            Unmodelled::DatabaseReplica => tr!("the model of a database has no replica that could lose recent commits"),
            Unmodelled::Operator => tr!("an operator can delete a lock only in the model of Redis"),
        }
    }
}

impl Untested {
    fn message(&self) -> Text {
        match self {
            Untested::NotReached => tr!("in no run did the fault take effect while clients competed"),
            Untested::OnlyDataStore => tr!("it has no server but the data store, which every design needs"),
            Untested::FailsWithoutFault => tr!("it fails even without the fault"),
            Untested::Incompatible(reason) => reason.clone(),
        }
    }
}

impl CellResult {
    /// Returns the verdict with its run counts, such as "data corrupted in 3 of 60 runs".
    pub fn summary(&self) -> Text {
        let runs = self.runs;
        match &self.verdict {
            CellVerdict::Safe if runs == 1 => tr!("ok in 1 run"),
            CellVerdict::Safe => tr!("ok in all {runs} runs", runs),
            CellVerdict::Corrupted => {
                tr!("data corrupted in {share}", share = self.share(self.corrupted))
            }
            CellVerdict::Duplicate => tr!("the work was done twice, which does no damage"),
            CellVerdict::HalfDone => {
                tr!("an operation was left half done in {share}", share = self.share(self.half_done))
            }
            CellVerdict::Stuck => {
                tr!("stuck in {share}, until an operator steps in; the data is safe", share = self.share(self.stuck))
            }
            CellVerdict::Unavailable => {
                tr!("unavailable during the fault in {share}; the data is safe", share = self.share(self.unavailable))
            }
            CellVerdict::LockFailed => {
                tr!(
                    "the lock broke in {share}, with no sign of what that does to the data",
                    share = self.share(self.lock_failed)
                )
            }
            CellVerdict::Rejected => {
                tr!(
                    "the data is safe, but work was rejected and never completed in {share}",
                    share = self.share(self.abandoned)
                )
            }
            CellVerdict::NotModelled { reason } => tr!("not modelled: {cause}", cause = reason.message()),
            CellVerdict::NotTested { reason } => tr!("not tested: {cause}", cause = reason.message()),
            CellVerdict::NotApplicable { reason } => {
                tr!("not applicable: {cause}", cause = reason.message())
            }
            CellVerdict::Unknown => match &self.undecided {
                Some(cause) => tr!("unknown: {cause}", cause),
                None => tr!("skipped"),
            },
        }
    }

    /// Returns what was tested, the threshold and the overlaps. Empty if the cell has no runs.
    pub fn figures(&self, failure_mode: FailureMode) -> Vec<Text> {
        if self.runs == 0 {
            return Vec::new();
        }
        let coverage = &self.coverage;
        let mut lines = Vec::from_iter((*coverage != Text::default()).then(|| tr!("Tested: {coverage}", coverage)));
        lines.extend(self.threshold.map(|threshold| threshold.describe(failure_mode)));
        if self.overlapped > 0 {
            lines.push(tr!(
                "Overlap: two clients were in the critical section together in {share}",
                share = self.share(self.overlapped)
            ));
        }
        if self.abandoned > 0 && self.verdict != CellVerdict::Rejected {
            lines.push(tr!(
                "Rejected: work was rejected and never completed in {share}",
                share = self.share(self.abandoned)
            ));
        }
        lines
    }

    /// Returns the lines of the cell's detail view. Empty if the cell has no runs.
    pub fn details(&self, failure_mode: FailureMode) -> Vec<Text> {
        if self.runs == 0 {
            return Vec::new();
        }
        let mut lines = self.figures(failure_mode);
        lines.push(tr!(
            "Progress: the healthy client's work was completed in {share} (longest wait: {wait})",
            share = self.share(self.completed),
            wait = self.longest_wait
        ));
        let Some(run) = &self.worst_run else { return lines };
        if let Some(faults) = &run.faults {
            lines.push(tr!("Example: fault = {faults}", faults));
        }
        if !run.violated.is_empty() {
            let violations = Text::join_clauses(run.violated.iter().map(|property| property.violation()));
            lines.push(tr!("Violations in the example: {violations}", violations));
        }
        lines
    }

    /// Formats `count` as a share of the cell's runs.
    fn share(&self, count: u32) -> Text {
        match self.runs {
            1 if count == 1 => tr!("the only run"),
            1 => tr!("no run"),
            runs => tr!("{count} of {runs} runs", count, runs),
        }
    }
}

impl Threshold {
    /// Describes the threshold in terms of the quantity that `failure_mode` varies.
    pub fn describe(&self, failure_mode: FailureMode) -> Text {
        let quantity = match failure_mode {
            FailureMode::LongWork => tr!("work"),
            FailureMode::DelayRequest | FailureMode::DelayRelease => tr!("delays"),
            FailureMode::ClockServer | FailureMode::ClockMajority | FailureMode::ClockClient => {
                tr!("clock jumps")
            }
            _ => tr!("pauses"),
        };
        tr!(
            "Threshold: safe for {quantity} of up to {safe}; data is corrupted at {corrupting}",
            quantity,
            safe = self.safe,
            corrupting = self.corrupting
        )
    }
}

pub(super) fn unknown_protection(name: &str) -> UnknownMechanism {
    UnknownMechanism {
        message: tr!("unknown resource protection \"{name}\"", name),
        hint: Some(suggest_or_list(name, &Vec::from_iter(Protection::all().map(Protection::name)))),
    }
}

pub(super) fn no_fencing_tokens(lock: &str) -> UnknownMechanism {
    UnknownMechanism {
        message: tr!("{lock} does not issue fencing tokens", lock),
        hint: Some(tr!("write +version in place of +fencing")),
    }
}

pub(super) fn not_in_a_database(lock: &str) -> UnknownMechanism {
    UnknownMechanism { message: tr!("{lock} is not a lock in a SQL database", lock), hint: None }
}

pub(super) fn not_a_transaction(lock: &str) -> UnknownMechanism {
    UnknownMechanism { message: tr!("{lock} is not a transaction-scoped lock", lock), hint: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_run_is_not_counted_in_the_plural() {
        let result = CellResult { verdict: CellVerdict::Corrupted, runs: 1, corrupted: 1, ..CellResult::default() };
        assert_eq!(result.summary().english(), "data corrupted in the only run");
        assert_eq!(CellResult { runs: 3, ..result }.summary().english(), "data corrupted in 1 of 3 runs");
    }
}
