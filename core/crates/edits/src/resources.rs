//! The resources of a [`Design`]: what protects each of them, and which protections they can be given.
//!
//! A resource is identified by its settings, which include the unique names of its cells.

use std::sync::Arc;

use locklab_application::Reaction;
use locklab_history::{ClientStep, Guard, Rejects, UpdateRule};
use locklab_scenario::{ClientSettings, DuplicateCost, ResourceSettings, ResourceStore};
use locklab_sweep::Protection;

use super::{Design, Edit};

impl Design {
    /// Returns the resources that a client updates or works on, or all of them if the clients only make calls.
    pub fn updated_resources(&self) -> Vec<&ResourceSettings> {
        let all = self.scenario.resources.iter();
        let updated: Vec<_> = all.clone().filter(|it| !it.kind.has_data() || !self.updates_of(it).is_empty()).collect();
        if updated.is_empty() { all.collect() } else { updated }
    }

    /// Returns what protects a resource apart from the lock.
    pub fn protection_of(&self, resource: &ResourceSettings) -> Protection {
        // Atomic updates and transactions are not guards, so infer them from the steps and the lock.
        let updates = self.updates_of(resource);
        let is_atomic = !updates.is_empty()
            && updates.iter().all(|step| matches!(step, ClientStep::Atomic { is_checked: true, .. }));
        match (resource.guard_for(&self.lock), resource.stored_in) {
            (Guard::None, ResourceStore::Redis) if is_atomic => Protection::Script,
            (Guard::None, _) if is_atomic => Protection::Atomic,
            (Guard::None, ResourceStore::Database) if self.lock.is_transaction_scoped() => Protection::Transaction,
            (guard, _) => Protection::Guard(guard),
        }
    }

    /// Returns the different protections of the updated resources. There is at least one.
    pub fn protections(&self) -> Vec<Protection> {
        distinct(self.updated_resources().into_iter().map(|resource| self.protection_of(resource)))
    }

    /// Returns whether the guard of any updated resource checks tokens.
    pub fn checks_tokens(&self) -> bool {
        self.protections().iter().any(|protection| protection.guard().checks_tokens())
    }

    /// Returns the name of the protection or, if the resources differ, a list such as `script/version`.
    pub fn protection_name(&self) -> String {
        self.protections().into_iter().map(Protection::name).collect::<Vec<&str>>().join("/")
    }

    /// Returns the protection of the first updated resource, or [`Protection::NOTHING`] if any of them has none.
    pub fn protection(&self) -> Protection {
        let protections = self.protections();
        if protections.contains(&Protection::NOTHING) { Protection::NOTHING } else { protections[0] }
    }

    /// Returns what it costs to do the work twice, which is the highest cost among the updated resources.
    pub fn duplicate_cost(&self) -> DuplicateCost {
        let is_waste = self.updated_resources().into_iter().all(is_repeatable);
        if is_waste { DuplicateCost::WastesWork } else { DuplicateCost::CorruptsData }
    }

    /// Returns the name of a status, if all writers make a call and change that status in the same way.
    pub(super) fn status_behind_calls(&self) -> Option<Arc<str>> {
        let first = self.writers().next().filter(|client| client.has_call())?;
        let updated = first.cells().filter(|cell| self.scenario.updates(first, *cell));
        let (name, _) = updated
            .filter_map(|cell| self.scenario.cell(cell))
            .find(|(_, it)| it.kind.update_rule() == UpdateRule::SetState)?;
        self.writers().all(|client| (&client.steps, client.cell) == (&first.steps, first.cell)).then(|| name.clone())
    }

    /// Returns the guards that suit a resource, simplest first.
    fn suitable_guards_of(&self, resource: &ResourceSettings) -> Vec<Protection> {
        // A guard acts after the work, and so saves none. Nor can it protect rows that do not exist yet.
        let is_futile = is_repeatable(resource) || resource.kind.inserts_rows();
        if is_futile || self.updates_of(resource).is_empty() {
            return Vec::new();
        }
        // A replacing write has no earlier read whose version could be checked, or that the store could take over.
        let is_computed = !self.is_replaced(resource);
        let is_number = resource.kind.is_balance();
        // A guard that is there already does nothing for an update that has no read, or that the store computes.
        let evades_guard = !is_computed
            || self
                .updates_of(resource)
                .iter()
                .any(|step| matches!(step, ClientStep::Atomic { is_checked: false, .. }));
        let can_be_atomic = ((is_computed && is_number) || resource.kind.update_rule() == UpdateRule::SetState)
            && (evades_guard || self.protection_of(resource) == Protection::NOTHING);
        let guards = Guard::ALL.into_iter().filter(|guard| match guard.rejects() {
            Rejects::Nothing => false,
            _ if !guard.is_recommendable() => false,
            Rejects::StaleHolders => true,
            // Without a lock, two requests would keep replacing each other's token.
            Rejects::OtherOwners => self.takes_lock() && self.is_read_first(resource),
            Rejects::Conflicts => is_computed,
            Rejects::RepeatedKeys => resource.kind.has_shared_runs(),
        });
        can_be_atomic.then_some(Protection::Atomic).into_iter().chain(guards.map(Protection::Guard)).collect()
    }

    /// Gives an idempotency key to each updated resource that can have one.
    pub fn add_write_keys(&mut self) {
        let old = self.clone();
        for resource in &mut self.scenario.resources {
            resource.idempotency_key |= !resource.kind.is_volatile() && !old.updates_of(resource).is_empty();
        }
    }

    /// Returns the guards that suit any updated resource.
    pub fn suitable_guards(&self) -> Vec<Protection> {
        distinct(self.updated_resources().into_iter().flat_map(|resource| self.suitable_guards_of(resource)))
    }

    /// Gives a protection to each updated resource that it suits. If some of those are unprotected, only they get it.
    pub fn set_protection(&mut self, protection: Protection) {
        let old = self.clone();
        let mut targets = old.updated_resources();
        if targets.len() > 1 && old.suitable_guards().contains(&protection) {
            targets.retain(|resource| old.suitable_guards_of(resource).contains(&protection));
            if targets.iter().any(|resource| old.protection_of(resource) == Protection::NOTHING) {
                targets.retain(|resource| old.protection_of(resource) == Protection::NOTHING);
            }
        }
        targets.retain(|resource| old.protection_of(resource) != protection || !resource.fence_reads);
        for resource in self.scenario.resources.iter_mut().filter(|resource| targets.contains(&&**resource)) {
            protection.configure(resource);
        }
        if !protection.is_atomic() {
            return;
        }
        for (client, original) in self.scenario.clients.iter_mut().zip(&old.scenario.clients) {
            for step in &mut client.steps {
                if let ClientStep::Write { cell, options } | ClientStep::Atomic { cell, options, .. } = *step
                    && targets.iter().any(|resource| old.accesses(original, *step, resource))
                {
                    *step = ClientStep::Atomic { cell, options, is_checked: true };
                }
            }
        }
    }

    /// Returns the design with `protection` in place of the present one, or `None` if that does not suit its data.
    ///
    /// Unlike [`Edit::Guard`], this follows a choice: it can remove a check, whatever the file rules out.
    pub fn with_only(&self, protection: Protection) -> Option<Design> {
        let mut plain = self.clone();
        let had_retries = self.protection().guard().detects_conflicts();
        plain.set_protection(Protection::NOTHING);
        for client in &mut plain.scenario.clients {
            let mut has_read = false;
            for step in &mut client.steps {
                has_read |= step.is_read();
                if let (ClientStep::Atomic { cell, options, .. }, true) = (*step, has_read) {
                    *step = ClientStep::Write { cell, options };
                }
            }
            if had_retries {
                (client.on_write_rejected, client.write_attempts) = (Reaction::Stop, None);
            }
        }
        if protection != Protection::NOTHING && !plain.suitable_guards().contains(&protection) {
            return None;
        }
        plain.scenario.ruled_out.clear();
        let mut design = plain.with([&Edit::Guard(protection)]);
        design.scenario.ruled_out.clone_from(&self.scenario.ruled_out);
        (design.protection() == protection).then_some(design)
    }

    /// Returns the steps that update a resource.
    pub(super) fn updates_of(&self, resource: &ResourceSettings) -> Vec<ClientStep> {
        let steps = self.scenario.clients.iter().flat_map(|client| self.steps_on(client, resource));
        steps.filter(|step| step.is_effect()).collect()
    }

    /// Returns whether a client writes to a resource before it has read it.
    fn is_replaced(&self, resource: &ResourceSettings) -> bool {
        self.first_steps_on(resource).any(|step| matches!(step, ClientStep::Write { .. }))
    }

    fn is_read_first(&self, resource: &ResourceSettings) -> bool {
        self.first_steps_on(resource).all(ClientStep::is_read)
    }

    fn first_steps_on(&self, resource: &ResourceSettings) -> impl Iterator<Item = ClientStep> {
        self.scenario.clients.iter().filter_map(move |client| self.steps_on(client, resource).next())
    }

    fn steps_on(&self, client: &ClientSettings, resource: &ResourceSettings) -> impl Iterator<Item = ClientStep> {
        client.steps.iter().copied().filter(|step| self.accesses(client, *step, resource))
    }

    fn accesses(&self, client: &ClientSettings, step: ClientStep, resource: &ResourceSettings) -> bool {
        step.cell(client.cell).and_then(|cell| self.scenario.cell(cell)).is_some_and(|(_, owner)| owner == resource)
    }
}

/// See [`locklab_history::ResourceInfo::is_repeatable`].
pub fn is_repeatable(resource: &ResourceSettings) -> bool {
    resource.duplicate == DuplicateCost::WastesWork && resource.kind.stands_for_work()
}

fn distinct(protections: impl Iterator<Item = Protection>) -> Vec<Protection> {
    let mut distinct = Vec::new();
    for protection in protections {
        if !distinct.contains(&protection) {
            distinct.push(protection);
        }
    }
    distinct
}
