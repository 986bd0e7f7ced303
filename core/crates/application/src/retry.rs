//! What the retry of a rejected request does. The worker carries out a [`Retry`], and reports describe the same value.
//!
//! A retry goes back to the last read of the cell, and arrives there as it did the first time. A *scope* is a `lock`
//! with its `unlock`, or a `begin` with its `commit`.
//!
//! 1. A scope that has opened since, and is still open, is undone: by a rollback, or by an unlock.
//! 2. A scope that was open then, and has closed since, must be opened again. So the retry goes back to its start.
//! 3. A write that is rolled back must be computed or checked again. So the retry goes back to its read too.
//!
//! | Steps up to the rejected write | Undoes | Goes back to |
//! | --- | --- | --- |
//! | `lock, begin, read, write` | nothing | `read` |
//! | `read, lock, begin, write` | `begin`, `lock` | `read` |
//! | `lock, read, unlock, lock, write` | the second `lock` | the first `lock` |
//! | `read a, read b, begin, write a, write b` | `begin` | `read a` |
//!
//! [`Reaction::Restart`] goes back at least to the start of the open transaction. The rest follows from the same rules.

use locklab_history::{Access, ClientStep, UnlockOn};

use super::{Reaction, WorkerPlan};

/// The retry of one step. All positions are indices into the client's steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Retry {
    /// What the client does first, in order.
    pub undo: Vec<Undo>,
    /// The step with which it then goes on.
    pub resume_at: usize,
    /// The last read of the step's cell or, without one, the step itself.
    pub read_at: usize,
    /// The updates and calls on its way that it does not make again, because they have taken effect.
    pub skipped: Vec<usize>,
    /// Whether it goes on in the transaction in which it was rejected, and so in MySQL with the same snapshot.
    pub stays_in_transaction: bool,
    /// When it gives up.
    pub limit: RetryLimit,
}

/// An action that ends a scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum Undo {
    /// Rolls back the transaction that the step `begin` started.
    RollBack { begin: usize },
    /// Releases the lock in `slot` once, for the step `lock`.
    Unlock { lock: usize, slot: u8 },
}

/// The end of a series of retries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryLimit {
    /// None: each rejection means that another client has made progress.
    Unlimited,
    /// This many attempts, including the first.
    Attempts(u32),
    /// A second rejection of the same version. More would not help if the client reads from a snapshot, or if the
    /// guard does not depend on what it has read.
    SameVersionTwice,
}

impl Retry {
    /// Returns what the client does if the request of the step `rejected` is rejected, or `None` if it does not retry.
    pub fn new(plan: &WorkerPlan, rejected: usize) -> Option<Retry> {
        let request = plan.requests.by_step[rejected].filter(|_| plan.on_write_rejected.is_retry())?;
        let past = Past::new(plan, rejected);
        let read_at = past.read_for(rejected);
        let resume_at = past.resume_point(match (plan.on_write_rejected, past.transaction) {
            (Reaction::Restart, Some(begin)) => read_at.min(begin),
            _ => read_at,
        });
        let is_optimistic = plan.requests.spec(request.cell).guard.detects_conflicts();
        let limit = match plan.write_attempts {
            Some(attempts) => RetryLimit::Attempts(attempts),
            None if is_optimistic && past.transaction.is_none() => RetryLimit::Unlimited,
            None => RetryLimit::SameVersionTwice,
        };
        Some(Retry {
            undo: past.undo(resume_at),
            resume_at,
            read_at,
            skipped: past.skipped(resume_at, read_at),
            stays_in_transaction: past.transaction.is_some_and(|begin| begin < resume_at),
            limit,
        })
    }
}

/// The steps before the rejected one.
struct Past<'a> {
    plan: &'a WorkerPlan,
    rejected: usize,
    /// Ordered by their start.
    scopes: Vec<Scope>,
    /// The step that started the open transaction.
    transaction: Option<usize>,
}

struct Scope {
    kind: ScopeKind,
    start: usize,
    /// `None` if it is still open.
    end: Option<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ScopeKind {
    Lock { slot: u8 },
    Transaction,
}

impl Past<'_> {
    fn new(plan: &WorkerPlan, rejected: usize) -> Past<'_> {
        let mut past = Past { plan, rejected, scopes: Vec::new(), transaction: None };
        for (index, step) in plan.steps[..rejected].iter().enumerate() {
            match *step {
                ClientStep::Lock { slot, .. } => past.open(ScopeKind::Lock { slot }, index),
                ClientStep::Unlock { on: UnlockOn::Error, .. } => {}
                ClientStep::Unlock { slot, .. } => past.close(ScopeKind::Lock { slot }, index),
                ClientStep::Begin => past.open(ScopeKind::Transaction, index),
                ClientStep::Commit => past.close(ScopeKind::Transaction, index),
                ClientStep::Extend { .. }
                | ClientStep::Check { .. }
                | ClientStep::Read { .. }
                | ClientStep::Work(_)
                | ClientStep::Write { .. }
                | ClientStep::Atomic { .. }
                | ClientStep::Insert { .. }
                | ClientStep::Claim { .. }
                | ClientStep::Call(_) => {}
            }
        }
        past
    }

    fn open(&mut self, kind: ScopeKind, start: usize) {
        self.scopes.push(Scope { kind, start, end: None });
        if self.is_transaction(kind) {
            self.transaction.get_or_insert(start);
        }
    }

    fn close(&mut self, kind: ScopeKind, end: usize) {
        if let Some(innermost) = self.scopes.iter_mut().rfind(|scope| scope.kind == kind && scope.end.is_none()) {
            innermost.end = Some(end);
        }
        if self.is_transaction(kind) {
            self.transaction = None;
        }
    }

    fn is_transaction(&self, kind: ScopeKind) -> bool {
        kind == ScopeKind::Transaction || self.plan.transaction_holds_lock
    }

    /// Returns the last read of the cell that `step` uses, or `step` if there is none.
    fn read_for(&self, step: usize) -> usize {
        let requests = &self.plan.requests.by_step[..=step];
        let cell = requests[step].map(|request| request.cell);
        let mut reads = requests.iter().map(|request| request.filter(|request| request.access == Access::Read));
        reads.rposition(|read| read.is_some_and(|read| Some(read.cell) == cell)).unwrap_or(step)
    }

    /// Moves `point` back until rules 2 and 3 ask for no more.
    fn resume_point(&self, mut point: usize) -> usize {
        while let Some(earlier) = self.scope_to_reopen(point).or_else(|| self.read_to_repeat(point)) {
            point = earlier;
        }
        point
    }

    /// Rule 2: returns the start of a scope that was open at `point`, and would not be when the retry gets there.
    fn scope_to_reopen(&self, point: usize) -> Option<usize> {
        // If the locks are held by the transaction, then ending or undoing one scope ends them all.
        let all_end = self.plan.transaction_holds_lock
            && self.scopes.iter().any(|scope| scope.end.unwrap_or(scope.start) >= point);
        let mut earlier = self.scopes.iter().filter(|scope| scope.start < point);
        let lost = earlier.find(|scope| match scope.end {
            Some(end) => end >= point,
            None => all_end,
        });
        lost.map(|scope| scope.start)
    }

    /// Rule 3: returns a read before `point` on which a write that is rolled back was based.
    fn read_to_repeat(&self, point: usize) -> Option<usize> {
        let writes = (self.rolled_back(point)?..self.rejected).filter(|step| self.relies_on_read(*step));
        writes.map(|write| self.read_for(write)).find(|read| *read < point)
    }

    /// Rule 1. The rollback comes first, so that the next holder of a lock finds no rows locked.
    fn undo(&self, point: usize) -> Vec<Undo> {
        let mut undo = Vec::from_iter(self.rolled_back(point).map(|begin| Undo::RollBack { begin }));
        for scope in self.scopes.iter().rev().filter(|scope| scope.start >= point && scope.end.is_none()) {
            if let ScopeKind::Lock { slot } = scope.kind {
                undo.push(Undo::Unlock { lock: scope.start, slot });
            }
        }
        undo
    }

    /// Returns the effects from `point` on that are not repeated. A transaction that is rolled back is repeated as a
    /// whole, and a call after the read is repeated because it may depend on what was read.
    fn skipped(&self, point: usize, read_at: usize) -> Vec<usize> {
        let lasting = point..self.rolled_back(point).unwrap_or(self.rejected);
        let skipped = lasting.filter(|step| match self.access(*step) {
            Some(Access::Call) => *step < read_at,
            Some(access) => access.is_update(),
            None => false,
        });
        skipped.collect()
    }

    /// Returns the start of the open transaction, if going back to `point` rolls it back.
    fn rolled_back(&self, point: usize) -> Option<usize> {
        self.transaction.filter(|begin| *begin >= point)
    }

    fn relies_on_read(&self, step: usize) -> bool {
        matches!(self.access(step), Some(Access::Write | Access::Increment | Access::Insert))
    }

    fn access(&self, step: usize) -> Option<Access> {
        self.plan.requests.by_step[step].map(|request| request.access)
    }
}
