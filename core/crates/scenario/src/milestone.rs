//! Lock-independent client events that can trigger faults.

use std::fmt;

use locklab_history::{Access, ClientStep, Ending};

/// A point in a client's execution, as in `at = "A.acquired"`. A milestone has the same meaning for every lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Milestone {
    /// The client started an iteration of its steps.
    Started,
    /// The client is about to begin a step of any kind.
    BeforeStep,
    /// The client sent an acquire command.
    AcquireSent,
    /// A server executed an acquire command.
    AcquireExecuted,
    /// The client read its clock to check that the lease is still valid.
    ValidityChecked,
    /// The acquisition succeeded.
    Acquired,
    /// The acquisition failed.
    AcquireFailed,
    /// The client sent a renewal command.
    RenewSent,
    /// A server executed a renewal command.
    RenewExecuted,
    /// The client learned that a renewal succeeded.
    Renewed,
    /// The client learned that a renewal failed.
    RenewFailed,
    /// The client learned that it lost the lock.
    Lost,
    /// The client received the result of an ownership check.
    OwnershipChecked,
    /// The client is about to read the resource.
    BeforeRead,
    /// The read completed.
    Read,
    /// The client is about to write.
    BeforeWrite,
    /// The client sent its write.
    WriteSent,
    /// The client learned that its write was accepted.
    Wrote,
    /// The client is about to call the third party.
    BeforeCall,
    /// The client sends a call.
    CallSent,
    /// The client learns that its call was accepted.
    Called,
    /// The client is about to begin a transaction.
    BeforeBegin,
    /// The client learns that its transaction has begun.
    Began,
    /// The client is about to commit.
    BeforeCommit,
    /// The client sends a commit.
    CommitSent,
    /// The client learns that its transaction was committed.
    Committed,
    /// The client learns that its rollback is complete.
    RolledBack,
    /// The client has sent work to the database.
    WorkSent,
    /// The client learns that the database has done that work.
    Worked,
    /// The client is about to release the lock.
    BeforeUnlock,
    /// The client sent a release command.
    ReleaseSent,
    /// A server executed a release command.
    ReleaseExecuted,
    /// The release completed.
    Released,
    /// The client finished its steps or gave up.
    Finished,
}

impl Milestone {
    /// All milestones with their names in scenario files, in execution order.
    pub const ALL: [(&'static str, Milestone); 34] = [
        ("started", Milestone::Started),
        ("before-step", Milestone::BeforeStep),
        ("acquire-sent", Milestone::AcquireSent),
        ("acquire-executed", Milestone::AcquireExecuted),
        ("validity-checked", Milestone::ValidityChecked),
        ("acquired", Milestone::Acquired),
        ("acquire-failed", Milestone::AcquireFailed),
        ("renew-sent", Milestone::RenewSent),
        ("renew-executed", Milestone::RenewExecuted),
        ("renewed", Milestone::Renewed),
        ("renew-failed", Milestone::RenewFailed),
        ("lost", Milestone::Lost),
        ("ownership-checked", Milestone::OwnershipChecked),
        ("before-read", Milestone::BeforeRead),
        ("read", Milestone::Read),
        ("before-write", Milestone::BeforeWrite),
        ("write-sent", Milestone::WriteSent),
        ("wrote", Milestone::Wrote),
        ("before-call", Milestone::BeforeCall),
        ("call-sent", Milestone::CallSent),
        ("called", Milestone::Called),
        ("before-begin", Milestone::BeforeBegin),
        ("began", Milestone::Began),
        ("before-commit", Milestone::BeforeCommit),
        ("commit-sent", Milestone::CommitSent),
        ("committed", Milestone::Committed),
        ("rolled-back", Milestone::RolledBack),
        ("work-sent", Milestone::WorkSent),
        ("worked", Milestone::Worked),
        ("before-unlock", Milestone::BeforeUnlock),
        ("release-sent", Milestone::ReleaseSent),
        ("release-executed", Milestone::ReleaseExecuted),
        ("released", Milestone::Released),
        ("finished", Milestone::Finished),
    ];

    /// Returns the name used in scenario files, such as `before-write`.
    pub fn name(self) -> &'static str {
        Milestone::ALL.iter().find(|(_, milestone)| *milestone == self).map_or("", |(name, _)| name)
    }

    /// Returns the milestone that a client reaches when it begins `step`, if there is one.
    pub fn before(step: ClientStep) -> Option<Milestone> {
        match step {
            ClientStep::Read { .. } => Some(Milestone::BeforeRead),
            ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. } => Some(Milestone::BeforeWrite),
            ClientStep::Call(_) => Some(Milestone::BeforeCall),
            ClientStep::Begin => Some(Milestone::BeforeBegin),
            ClientStep::Commit => Some(Milestone::BeforeCommit),
            ClientStep::Unlock { .. } => Some(Milestone::BeforeUnlock),
            ClientStep::Lock { .. } | ClientStep::Extend { .. } | ClientStep::Check { .. } | ClientStep::Work(_) => {
                None
            }
        }
    }

    /// Returns the milestone that a client reaches when it sends a request, if there is one.
    pub fn on_sending(access: Access) -> Option<Milestone> {
        match access {
            Access::Write
            | Access::Atomic
            | Access::Increment
            | Access::Insert
            | Access::CheckedInsert
            | Access::Claim
            | Access::Replace => Some(Milestone::WriteSent),
            Access::Call => Some(Milestone::CallSent),
            Access::Commit => Some(Milestone::CommitSent),
            Access::Work => Some(Milestone::WorkSent),
            Access::Read | Access::Begin | Access::Rollback => None,
        }
    }

    /// Returns the milestone that a client reaches when it learns that a request has succeeded.
    pub fn after(access: Access) -> Milestone {
        match access {
            Access::Read => Milestone::Read,
            Access::Write
            | Access::Atomic
            | Access::Increment
            | Access::Insert
            | Access::CheckedInsert
            | Access::Claim
            | Access::Replace => Milestone::Wrote,
            Access::Call => Milestone::Called,
            Access::Work => Milestone::Worked,
            Access::Begin => Milestone::Began,
            Access::Commit => Milestone::Committed,
            Access::Rollback => Milestone::RolledBack,
        }
    }

    /// Returns whether a client that reaches `other` thereby reaches this milestone. A call also counts as a write.
    pub fn includes(self, other: Milestone) -> bool {
        let as_write = match other {
            Milestone::BeforeCall => Milestone::BeforeWrite,
            Milestone::CallSent => Milestone::WriteSent,
            Milestone::Called => Milestone::Wrote,
            _ => other,
        };
        self == other || self == as_write
    }

    /// Returns whether a client with these steps can reach the milestone.
    pub fn is_reachable(self, steps: &[ClientStep]) -> bool {
        let any = |predicate: fn(&ClientStep) -> bool| steps.iter().any(predicate);
        match self {
            Milestone::Started | Milestone::BeforeStep | Milestone::Finished => true,
            Milestone::AcquireSent
            | Milestone::AcquireExecuted
            | Milestone::ValidityChecked
            | Milestone::Acquired
            | Milestone::AcquireFailed
            | Milestone::RenewSent
            | Milestone::RenewExecuted
            | Milestone::Renewed
            | Milestone::RenewFailed
            | Milestone::Lost => any(|step| matches!(step, ClientStep::Lock { .. })),
            Milestone::OwnershipChecked => any(|step| matches!(step, ClientStep::Check { .. })),
            Milestone::BeforeRead | Milestone::Read => any(|step| matches!(step, ClientStep::Read { .. })),
            Milestone::BeforeWrite | Milestone::WriteSent | Milestone::Wrote => any(|step| step.is_effect()),
            Milestone::BeforeCall | Milestone::CallSent | Milestone::Called => steps.iter().any(|step| step.is_call()),
            Milestone::WorkSent | Milestone::Worked => any(|step| matches!(step, ClientStep::Work(_))),
            Milestone::BeforeBegin
            | Milestone::Began
            | Milestone::BeforeCommit
            | Milestone::CommitSent
            | Milestone::Committed
            | Milestone::RolledBack => steps.contains(&ClientStep::Begin),
            // A client that aborts releases its locks, even without an `unlock` step.
            Milestone::ReleaseSent | Milestone::ReleaseExecuted | Milestone::Released => {
                any(|step| matches!(step, ClientStep::Lock { .. }))
            }
            Milestone::BeforeUnlock => any(|step| step.unlocks_after(Ending::Normal)),
        }
    }
}

impl fmt::Display for Milestone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
