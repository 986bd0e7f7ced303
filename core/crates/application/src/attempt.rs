//! What a worker remembers during one delivery of an operation.

use litemap::LiteMap;
use locklab_history::CellId;
use locklab_resource::KnownCell;

/// The local variables of the application's code. A redelivered operation starts with none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Attempt {
    /// Each cell after its last successful read or update. A write builds on this.
    pub known: LiteMap<CellId, KnownCell>,
    /// The indices of the updates and calls that have succeeded, and that a retry therefore skips.
    pub completed: Vec<usize>,
    /// The index of the furthest step that has committed a transaction. No rollback undoes the steps before it.
    pub committed_until: usize,
    /// The number of rejected writes, if they are limited.
    pub rejections: u32,
    /// What the last rejected write was based on, if a retry from that cannot succeed.
    pub rejected: Option<WriteBase>,
    /// The index of the step that started the open transaction: a `begin`, or the `lock` of a lock that is one.
    pub transaction: Option<usize>,
    pub course: Course,
}

impl Attempt {
    pub fn is_aborting(&self) -> bool {
        matches!(self.course, Course::Aborting(_))
    }
}

/// Where the worker is heading.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Course {
    /// Through its steps.
    #[default]
    Forward,
    /// Back to an earlier step, after a `rejection`. It has started the first `undone` actions of its retry.
    Undoing { undone: u8, rejection: Rejection },
    /// To the end of the run. It only rolls back and releases its locks.
    Aborting(Abort),
}

/// A reason to skip the remaining steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Abort {
    /// A read showed that the job is done, or that the cache has the entry.
    AlreadyDone,
    /// The operation has failed for good, as when the stock is sold out.
    Failed,
    /// A timeout or an error has left the operation unfinished, so a queue would deliver it again.
    Interrupted,
    /// The transaction was lost, and the worker tries again from its first step.
    Restart,
}

/// Why a store did not carry out a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Rejection {
    /// The guard said no, as for an outdated version.
    ByGuard,
    /// The store answered with an error, such as `OOM`.
    StoreError,
}

impl From<Rejection> for Abort {
    fn from(rejection: Rejection) -> Abort {
        match rejection {
            Rejection::ByGuard => Abort::Failed,
            Rejection::StoreError => Abort::Interrupted,
        }
    }
}

/// The value from which a write was computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct WriteBase {
    pub cell: CellId,
    pub version: u32,
}
