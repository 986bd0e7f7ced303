//! What a client holds at each of its steps, and so what it must undo to stop or to retry there.

use locklab_application::{Retry, RetryLimit, Undo, WorkerPlan};
use locklab_edits::Edit;
use locklab_history::{CellId, ClientStep, Ending, Mode, UnlockOn};
use locklab_i18n::{Text, tr};
use locklab_scenario::ClientSettings;

use super::line::{Action, Limit, Lines};
use super::side::Side;

/// One client on one side of the diff. A *step* is an index into its steps.
#[derive(Clone, Copy)]
pub(super) struct Client<'a> {
    pub side: &'a Side<'a>,
    pub index: usize,
}

impl<'a> Client<'a> {
    pub fn worker(self) -> &'a WorkerPlan {
        &self.side.plan.clients[self.index].worker
    }

    pub fn settings(self) -> &'a ClientSettings {
        &self.side.design.scenario.clients[self.index]
    }

    /// Iterates over the steps that read or update a cell.
    pub fn steps_on(self, cell: CellId) -> impl Iterator<Item = usize> {
        let settings = self.settings();
        (0..settings.steps.len()).filter(move |step| settings.steps[*step].cell(settings.cell) == Some(cell))
    }

    /// Returns whether a step is a read that only says which of several resources is the client's job.
    pub fn only_names_job(self, step: usize, cell: CellId) -> bool {
        let (worker, spec) = (self.worker(), &self.side.plan.data.cells[usize::from(cell.0)]);
        matches!(worker.steps[step], ClientStep::Read { for_update: false, .. })
            && spec.kind.has_shared_runs()
            && !spec.guard.stores_tokens()
            && !worker.skip_if_done
            && self.steps_on(cell).count() == 1
    }

    /// Returns the job whose runs are the client's operations.
    pub fn job(self) -> Option<CellId> {
        self.worker().requests.series.first.job()
    }

    /// Returns the name of the placeholder for the id of its operation.
    pub fn key_name(self) -> &'static str {
        if self.job().is_some() { "run_id" } else { "operation_id" }
    }

    pub fn takes_lock(self) -> bool {
        self.has_locked(self.worker().steps.len())
    }

    /// Returns whether the client has taken a lock before a step.
    pub fn has_locked(self, step: usize) -> bool {
        let mut earlier = self.worker().steps[..step].iter();
        !self.side.design.lock.is_no_op() && earlier.any(|step| matches!(step, ClientStep::Lock { .. }))
    }

    /// Returns whether its program spells out `try` and `finally`: if an edit has put an unlock there, or if one of its
    /// unlocks depends on an error.
    pub fn shows_try(self) -> bool {
        let is_conditional =
            |step: &ClientStep| matches!(step, ClientStep::Unlock { on, .. } if *on != UnlockOn::Always);
        let is_edited = self.side.design.edits.iter().any(|edit| matches!(edit, Edit::Unlock));
        self.needs_unlock() && (is_edited || self.worker().steps.iter().any(is_conditional))
    }

    /// Returns whether the `unlock` that belongs to the `lock` at this step runs after an error.
    pub fn unlocks_after_error(self, step: usize, slot: u8) -> bool {
        let worker = self.worker();
        worker.depth_after_abort(step + 1, slot, Ending::Error) < worker.depth_before(step + 1, slot)
    }

    pub fn leaves_lock_to_expire(self) -> bool {
        let (worker, side) = (self.worker(), self.side);
        let is_held = (0..worker.slots_of_steps()).any(|slot| self.depth(worker.steps.len(), slot) > 0);
        is_held && self.takes_lock() && side.design.lock.has_lease && !side.plan.header.has_watchdog
    }

    /// Returns whether a transaction is open before a step.
    pub fn is_in_transaction(self, step: usize) -> bool {
        let worker = self.worker();
        worker.steps[..step].iter().fold(false, |is_open, step| match step {
            ClientStep::Begin => true,
            ClientStep::Commit => false,
            ClientStep::Lock { .. } if worker.transaction_holds_lock => true,
            ClientStep::Unlock { .. } if worker.transaction_holds_lock => false,
            _ => is_open,
        })
    }

    /// Returns a word such as `unlock`, followed by the lock's key if the client has several.
    pub fn on_slot(self, verb: Text, slot: u8) -> Text {
        let locks = &self.settings().locks;
        let (lock, mode) = locks[usize::from(slot)];
        let key = self.side.design.scenario.lock.keys[usize::from(lock.0)].to_string();
        match mode {
            _ if locks.len() == 1 => verb,
            Mode::Shared => tr!("{verb} {key} as a reader", verb, key),
            Mode::Exclusive => tr!("listing" => "{verb} {key}", verb, key),
        }
    }

    pub fn unlock(self, slot: u8) -> Text {
        self.on_slot(tr!("listing" => "unlock"), slot)
    }

    /// Returns the actions of a client that stops at a step, the last of which is `end`.
    pub fn stop(self, step: usize, end: Action) -> Vec<Action> {
        let mut actions = Vec::from_iter(self.is_in_transaction(step).then(Action::roll_back));
        for slot in (0..self.worker().slots_of_steps()).rev().filter(|_| self.needs_unlock()) {
            let kept = self.worker().depth_after_abort(step, slot, end.ending());
            actions.extend((kept..self.depth(step, slot)).map(|_| Action::Do(self.unlock(slot))));
        }
        actions.push(end);
        actions
    }

    /// Returns the actions of the retry of a step.
    pub fn retry(self, step: usize, retry: &Retry, lines: &Lines) -> Vec<Action> {
        let mut actions = Vec::from_iter(retry.undo.iter().filter_map(|undo| match *undo {
            Undo::RollBack { .. } => Some(Action::roll_back()),
            Undo::Unlock { slot, .. } => self.needs_unlock().then(|| Action::Do(self.unlock(slot))),
        }));
        let mut end = self.stop(step, Action::GiveUp);
        for done in &actions {
            if let Some(position) = end.iter().position(|action| action == done) {
                end.remove(position);
            }
        }
        let (verb, target) = lines.start_of(retry.resume_at);
        actions.push(Action::GoBack {
            verb,
            target,
            not_repeated: retry.skipped.iter().flat_map(|step| lines.all_of(*step)).collect(),
            limit: match retry.limit {
                RetryLimit::Unlimited => Limit::None,
                RetryLimit::Attempts(attempts) => Limit::Attempts(attempts, end),
                RetryLimit::SameVersionTwice => Limit::SameDataTwice(end),
            },
        });
        actions
    }

    /// Returns how many times the client holds a lock before a step.
    pub fn depth(self, step: usize, slot: u8) -> u32 {
        let on_slot = self.worker().steps[..step].iter().filter(|step| step.slot() == Some(slot));
        on_slot.fold(0, |depth, step| match step {
            ClientStep::Lock { .. } => depth + 1,
            _ => depth.saturating_sub(step.unlocks_after(Ending::Normal).into()),
        })
    }

    /// Returns whether there is a lock that a rollback does not release.
    fn needs_unlock(self) -> bool {
        self.takes_lock() && !self.worker().transaction_holds_lock
    }
}
