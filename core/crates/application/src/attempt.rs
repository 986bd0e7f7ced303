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
    /// The number of rejected writes, if they are limited.
    pub rejections: u32,
    /// The cell and the version on which the last rejected write was based, if a retry from them cannot succeed.
    pub rejected: Option<(CellId, u32)>,
    /// The index of the step that started the open transaction: a `begin`, or the `lock` of a lock that is one.
    pub transaction: Option<usize>,
    /// Why the worker is skipping its remaining steps and only releasing its locks, if it is.
    pub abort: Option<Abort>,
}

/// A reason to skip the remaining steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Abort {
    /// A read showed that this run of the job is done.
    AlreadyDone,
    /// The operation has failed for good, as when the stock is sold out.
    Failed,
    /// A timeout or an error has left the operation unfinished, so a queue would deliver it again.
    Interrupted,
    /// The transaction was lost, and the worker tries again from its first step.
    Restart,
}
