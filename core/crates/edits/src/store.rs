//! The edits that let the data store protect the data.

use locklab_application::{Reaction, Retry, WorkerPlan};
use locklab_history::{ClientStep, Rejects};
use locklab_locks::LockSpec;
use locklab_scenario::{EditKind, ResourceStore, Scenario};
use locklab_simulator::Plan;
use locklab_sweep::Protection;

use super::{Design, rows, steps};

impl Design {
    pub(super) fn add_guard(&mut self, protection: Protection, old: &Scenario) {
        // Another edit may have removed the last update of the job that a unique key was offered for.
        let is_for_job = protection.guard().rejects() == Rejects::RepeatedKeys && self.scenario.resources.len() > 1;
        if is_for_job && !self.is_job() {
            return;
        }
        if protection.check(&self.lock).is_ok() {
            self.set_protection(protection);
            if self.scenario != *old && protection.guard().detects_conflicts() {
                self.add_retries();
            }
        } else if protection.guard().checks_tokens() {
            self.add_tokens(protection);
        }
    }

    /// Makes the lock issue tokens for a guard that checks them.
    fn add_tokens(&mut self, protection: Protection) {
        if EditKind::Lock.is_in(&self.scenario.ruled_out) {
            return;
        }
        let parameters = &self.scenario.lock.extra;
        let keeps_parameters = |variant: &&LockSpec| parameters.keys().all(|name| variant.parameter(name).is_ok());
        self.modify_lock(self.counting_lock().as_ref().filter(keeps_parameters));
        if self.lock.guarantees.fencing {
            self.set_protection(protection);
        }
    }

    pub(super) fn add_unique_index(&mut self) {
        for rows in self.scenario.resources.iter_mut().filter(|resource| resource.kind.inserts_rows()) {
            rows.unique_index |= rows.bound_value() == Some(1);
        }
    }

    pub(super) fn add_transaction(&mut self, old: &Scenario) {
        let attempts = self.sufficient_attempts();
        self.edit_writers(&|client| steps::add_transaction(client, old, attempts));
        if self.scenario != *old {
            rows::order_rows(&mut self.scenario, !self.lock.is_no_op());
            self.retry_in_new_transaction();
        }
    }

    pub(super) fn move_to_database(&mut self) {
        let resources = &mut self.scenario.resources;
        let in_database = resources.iter().find(|resource| resource.stored_in == ResourceStore::Database);
        let engine = in_database.map(|resource| resource.engine).unwrap_or_default();
        let in_redis = resources.iter_mut().filter(|resource| resource.stored_in == ResourceStore::Redis);
        for resource in in_redis.filter(|resource| !resource.kind.is_volatile()) {
            (resource.stored_in, resource.engine) = (ResourceStore::Database, engine);
        }
    }

    pub(super) fn retry_in_new_transaction(&mut self) {
        if self.retries_in_vain() {
            self.replace_reaction(|client| &mut client.on_write_rejected, Reaction::Retry, Reaction::Restart);
        }
    }

    /// Returns whether some client retries a rejected write in a transaction that shows it the old value again.
    pub fn retries_in_vain(&self) -> bool {
        if !self.scenario.has_step(ClientStep::Begin) {
            return false;
        }
        let Ok(plan) = Plan::new(&self.scenario, &self.lock) else { return false };
        // A serialization failure ends the transaction before the guard can reject the write.
        let keeps_snapshot = self.scenario.has_snapshots()
            && !self.scenario.has_serialization_failures()
            && plan.clients.iter().any(|client| rereads_in_transaction(&client.worker));
        self.protections().iter().any(|protection| protection.guard().detects_conflicts()) && keeps_snapshot
    }
}

/// Returns whether the retry of one of the client's writes reads again without leaving its transaction.
fn rereads_in_transaction(worker: &WorkerPlan) -> bool {
    let writes = (0..worker.steps.len()).filter(|index| matches!(worker.steps[*index], ClientStep::Write { .. }));
    writes.filter_map(|write| Retry::new(worker, write)).any(|retry| {
        // A read for update sees the latest value.
        retry.stays_in_transaction && matches!(worker.steps[retry.read_at], ClientStep::Read { for_update: false, .. })
    })
}
