//! Worker configuration.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::LockId;
use locklab_history::{ClientStep, Ending, Mode, WorkPart};
use locklab_locks::ConnectionPolicy;

use crate::Requests;

/// The scenario settings that one worker needs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WorkerPlan {
    /// The client's name. If the resource is a register, a write appends this name to its value.
    pub name: Arc<str>,
    /// The steps of one run.
    pub steps: Vec<ClientStep>,
    /// The number of times to run the steps.
    pub runs: u32,
    /// The interval between run starts, on the client's wall clock. Zero runs them back to back.
    pub every: Span,
    /// The microseconds to add to the first run's start on the monotonic clock to get its due time on the wall clock.
    /// This is [`EPOCH`](locklab_history::time::EPOCH) if the client's clock starts out correct.
    pub schedule_shift: i64,
    /// The locks that the client uses, with their modes. In the first run, a step's `slot` is an index into this list.
    pub locks: Vec<(LockId, Mode)>,
    /// The slots that have another key in each run. `locks` ends with their locks for the second run, the third, and
    /// so on.
    pub slots_per_run: Vec<u8>,
    /// The acquire timeout, or `None` to wait forever.
    pub wait: Option<Span>,
    /// The delay before a failed step is retried.
    pub retry: Span,
    /// The timeout for resource requests, or `None` to wait forever.
    pub timeout: Option<Span>,
    /// The timeouts and retries of the Redis client that sends the locks' commands.
    pub connection: ConnectionPolicy,
    /// The default lease duration.
    pub ttl: Span,
    /// The name of the process of which the client is a thread.
    pub process: Option<Arc<str>>,
    /// The time from the start of the process to the first run.
    pub start_delay: Span,
    /// Whether the owner token is stored in a lock object that the threads of the process share.
    pub shares_token: bool,
    /// Whether the client's duration steps are the work of its cell.
    pub does_work: bool,
    /// The requests that the steps send.
    pub requests: Requests,
    /// Whether the lock lasts as long as the data's transaction, so that a commit or a rollback releases it.
    pub transaction_holds_lock: bool,
    /// Whether that transaction is still open after the lock was found busy.
    pub refusal_keeps_transaction: bool,
    /// `None` if an unfinished operation is not delivered again.
    pub redelivery: Option<Redelivery>,
    /// Whether the client skips its remaining steps if a read shows that this run of a periodic job is already done.
    pub skip_if_done: bool,
    /// The reaction to an acquire that finds the lock taken.
    pub on_acquire_failure: Reaction,
    /// The reaction to an acquire that fails in any other way.
    pub on_acquire_error: Reaction,
    /// The reaction to detecting that the lock is lost.
    pub on_lock_lost: Reaction,
    /// The reaction to a request that the resource rejects.
    pub on_write_rejected: Reaction,
    /// The maximum number of attempts at a rejected write, including the first. `None` is unlimited.
    pub write_attempts: Option<u32>,
    /// The reaction to a resource request that times out or is disconnected.
    pub on_resource_timeout: Reaction,
}

impl WorkerPlan {
    /// Returns the redelivery, if it follows a failure.
    pub fn redelivery_after_failure(&self) -> Option<Redelivery> {
        self.redelivery.filter(|redelivery| redelivery.timing == RedeliveryTiming::AfterFailure)
    }

    /// Returns the redelivery, if it follows a visibility timeout.
    pub fn visibility_timeout(&self) -> Option<Redelivery> {
        self.redelivery.filter(|redelivery| redelivery.timing == RedeliveryTiming::VisibilityTimeout)
    }

    /// Returns the number of slots that the steps can name.
    pub fn slots_of_steps(&self) -> u8 {
        (self.locks.len() - self.slots_per_run.len() * (self.runs as usize - 1)) as u8
    }

    /// Returns how many times the client holds a lock before the step `end`, if nothing fails.
    pub fn depth_before(&self, end: usize, slot: u8) -> u32 {
        self.steps[..end].iter().fold(0, |depth, step| match *step {
            ClientStep::Commit if self.transaction_holds_lock => 0,
            _ if step.slot() != Some(slot) => depth,
            ClientStep::Lock { .. } => depth + 1,
            _ => depth.saturating_sub(step.unlocks_after(Ending::Normal).into()),
        })
    }

    /// Returns how many times the client still holds a lock after it has stopped at the step `first`, and has run those
    /// of the remaining `unlock` steps that belong to an earlier `lock` and to this `ending`.
    pub fn depth_after_abort(&self, first: usize, slot: u8, ending: Ending) -> u32 {
        let (mut depth, mut skipped_locks) = (self.depth_before(first, slot), 0);
        for step in &self.steps[first..] {
            match *step {
                ClientStep::Commit if self.transaction_holds_lock => return 0,
                _ if step.slot() != Some(slot) => {}
                ClientStep::Lock { .. } => skipped_locks += 1,
                ClientStep::Unlock { .. } if skipped_locks > 0 => skipped_locks -= 1,
                _ => depth = depth.saturating_sub(step.unlocks_after(ending).into()),
            }
        }
        depth
    }

    /// Returns the part of the work that the step with this index does, if it does one.
    pub(crate) fn work_part(&self, index: usize) -> Option<WorkPart> {
        let ClientStep::Work(duration) = self.steps[index] else { return None };
        self.does_work.then(|| WorkPart {
            duration,
            is_first: !has_duration(&self.steps[..index]),
            is_last: !has_duration(&self.steps[index + 1..]),
        })
    }
}

fn has_duration(steps: &[ClientStep]) -> bool {
    steps.iter().any(|step| matches!(step, ClientStep::Work(_)))
}

/// *Redelivery*: an unfinished operation starts again from its first step, as from a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Redelivery {
    /// What makes the queue deliver again.
    pub timing: RedeliveryTiming,
    /// The time to the next delivery.
    pub after: Span,
    /// The maximum number of deliveries, including the first.
    pub deliveries: u32,
}

/// The moment from which [`Redelivery::after`] counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RedeliveryTiming {
    /// From a crash or a timeout. The same client starts again, so deliveries never overlap.
    AfterFailure,
    /// From each delivery, whatever has become of its worker. Another worker gets the next one.
    VisibilityTimeout,
}

impl RedeliveryTiming {
    /// Returns the key in a scenario file.
    pub const fn key(self) -> &'static str {
        match self {
            RedeliveryTiming::AfterFailure => "redeliver_after",
            RedeliveryTiming::VisibilityTimeout => "visibility_timeout",
        }
    }
}

impl Redelivery {
    /// The default of [`Redelivery::deliveries`].
    pub const DEFAULT_DELIVERIES: u32 = 3;
}

/// A client's reaction to a failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reaction {
    /// Skip the remaining steps and release any held locks.
    #[default]
    Stop,
    /// Like `Stop`, but also unlock the lock whose acquire failed, as an unconditional `finally` block does.
    Unlock,
    /// Like `Stop`, but put the message back into its queue, even after a first try-lock.
    Requeue,
    /// Ignore the failure and continue with the next step.
    Continue,
    /// Retry the failed step. A rejected request goes back further, as its [`Retry`](crate::Retry) says.
    Retry,
    /// Like `Retry`, but a rejected request also rolls back the open transaction, and begins it again.
    Restart,
}

impl Reaction {
    /// Returns whether the client tries again, in either way.
    pub fn is_retry(self) -> bool {
        matches!(self, Reaction::Retry | Reaction::Restart)
    }
}
