//! The edits that change when the clients hold their lock.

use locklab_history::time::Span;
use locklab_history::{ClientStep, Ending};
use locklab_scenario::{ClientSettings, Scenario};

use super::{Design, MisplacedStep, keys, steps};

impl Design {
    /// Returns whether a client keeps its lock after an error, other than as the minimum hold of a schedule.
    pub fn keeps_lock_after_error(&self) -> bool {
        let keeps = |client: &ClientSettings| {
            client.steps.iter().any(steps::is_lock)
                && !client.steps.iter().any(|step| step.unlocks_after(Ending::Error))
                && (client.every == Span::ZERO || client.steps.iter().any(steps::is_unlock))
        };
        !self.lock.is_no_op() && !self.lock.is_transaction_scoped() && self.writers().any(keeps)
    }

    pub(super) fn move_inside(&mut self, step: MisplacedStep, old: &Scenario) {
        // If the unlock is itself a commit, only an update after it needs the later one.
        let unlock_commits = step == MisplacedStep::Commit && self.lock.is_transaction_scoped();
        self.edit_writers(&|client| {
            if !unlock_commits || steps::updates_after_unlock(client) {
                steps::move_inside(client, step, old);
            }
        });
    }

    pub(super) fn share_lock(&mut self, old: &Scenario) {
        self.edit_writers(&|client| steps::share_lock(client, old));
        keys::name_after_data(&mut self.scenario);
    }

    pub(super) fn add_unlocks(&mut self, old: &Scenario) {
        let (has_fixed_lease, ttl) = (self.has_fixed_lease(), self.ttl());
        let old = &*old.with_expanded_keys();
        for (client, expanded) in self.scenario.clients.iter_mut().zip(&old.clients) {
            steps::move_unlocks_to_finally(client);
            // A client that gives up on a busy key may mean it to last: as a minimum hold, or to turn away a repeat.
            let expires = has_fixed_lease || client.steps.iter().any(|step| step.ttl().is_some());
            let blocks_next_run = Span::ZERO < client.every && client.every <= ttl;
            let mut sharers = old
                .clients
                .iter()
                .filter(|other| other.steps.iter().any(steps::is_lock) && other.locks == expanded.locks);
            let task = |it: &ClientSettings| (it.operation_name(&old.resources), old.job_of(it));
            // Requests that name no operation and no job have nothing to do with each other.
            let is_unrelated = task(client) == (None, None);
            let blocks_others = sharers.any(|other| is_unrelated || task(other) != task(client));
            let is_minimum_hold = expires && client.wait.is_some() && !blocks_next_run && !blocks_others;
            let ends_with_commit = self.lock.is_transaction_scoped() && client.steps.contains(&ClientStep::Commit);
            if !is_minimum_hold && !ends_with_commit {
                steps::add_unlocks(client);
            }
        }
    }
}
