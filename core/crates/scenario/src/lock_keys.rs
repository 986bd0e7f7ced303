//! Works out which lock keys each client of a scenario takes.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{Command, LockId};
use locklab_history::{CellId, ClientStep};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;

use crate::{ClientSettings, Fault, FaultKind, KeyTemplate, LockSettings, Placeholder, Scenario};

impl Scenario {
    /// Returns the scenario as it runs: its keys are [those that the servers see](Scenario::expanded_keys), also
    /// in its faults, and its clients have sorted them if `sort_keys` says so. A client's locks end with those of its
    /// [later runs](ClientSettings::slots_per_run).
    ///
    /// # Panics
    /// May panic unless the scenario [can run](Scenario::check_runnable).
    pub fn with_expanded_keys(&self) -> Cow<'_, Scenario> {
        let keys = self.expanded_keys();
        let literal: Vec<KeyTemplate> = keys.iter().map(|key| KeyTemplate::literal(key)).collect();
        if !self.lock.sorts_keys && literal == self.lock.keys && !keys.iter().any(|key| key.contains('{')) {
            return Cow::Borrowed(self);
        }
        let mut expanded = self.clone();
        for (client, original) in expanded.clients.iter_mut().zip(&self.clients) {
            let per_run = original.slots_per_run(&self.lock.keys);
            let first = (0..original.locks.len()).map(|slot| (slot, 1));
            let later = (2..=original.runs).flat_map(|run| per_run.iter().map(move |slot| (usize::from(*slot), run)));
            client.locks = Vec::from_iter(first.chain(later).map(|(slot, run)| {
                let (lock, mode) = original.locks[slot];
                let key = self.expand(&self.lock.keys[usize::from(lock.0)], original, run);
                (LockId(keys.iter().position(|known| **known == key).expect("every key is listed") as u8), mode)
            }));
            if self.lock.sorts_keys {
                sort_acquires(client);
                self.sort_row_locks(client);
            }
        }
        expanded.faults.iter_mut().for_each(|fault| self.expand_in_fault(fault));
        expanded.lock.keys = literal;
        Cow::Owned(expanded)
    }

    /// Returns each key that the servers see, in the order of [`LockSettings::keys`](crate::LockSettings::keys) and
    /// then of the clients and their runs. A key that nobody takes is listed as the first client would take it.
    pub fn expanded_keys(&self) -> Vec<Arc<str>> {
        let mut keys: Vec<Arc<str>> = Vec::new();
        for (id, template) in (0..=u8::MAX).map(LockId).zip(&self.lock.keys) {
            let mut users =
                Vec::from_iter(self.clients.iter().filter(|it| it.locks.iter().any(|(lock, _)| *lock == id)));
            if users.is_empty() {
                users.extend(self.clients.first());
            }
            let runs_of = |client: &ClientSettings| {
                let mut per_run = client.slots_per_run(&self.lock.keys).into_iter();
                if per_run.any(|slot| client.locks[usize::from(slot)].0 == id) { client.runs } else { 1 }
            };
            let uses = users.into_iter().flat_map(|client| (1..=runs_of(client)).map(move |run| (client, run)));
            for key in uses.map(|(client, run)| Arc::from(self.expand(template, client, run))) {
                if !keys.contains(&key) {
                    keys.push(key);
                }
            }
        }
        keys
    }

    /// Iterates over the keys that a client's steps use, as the scenario writes them.
    pub fn keys_of<'a>(&'a self, client: &'a ClientSettings) -> impl Iterator<Item = &'a KeyTemplate> {
        client.keys_in(&self.lock.keys)
    }

    /// Says who shares each key that has no placeholder, as a clause. The user's own key may well have one.
    pub fn describe_constant_keys(&self, lock: &LockSpec) -> Option<Text> {
        let groups = self.client_groups();
        let keys = self.lock.keys.iter().filter(|key| !lock.is_no_op() && key.is_literal());
        let clauses = keys.filter_map(|key| {
            let takes_it = |members: &Range<usize>| self.keys_of(&self.clients[members.start]).any(|it| it == key);
            let names = Vec::from_iter(groups.iter().filter(|(_, members)| takes_it(members)).map(|(name, _)| *name));
            let (is_only_lock, key) = (names.len() == groups.len() && self.lock.keys.len() == 1, key.to_string());
            (!names.is_empty()).then(|| match is_only_lock {
                true if key == LockSettings::DEFAULT_KEY => tr!("all requests share one lock"),
                true => tr!("all requests share the one lock key `{key}`", key),
                false => tr!("all requests of {names} share the one lock key `{key}`", names, key),
            })
        });
        clauses.reduce(|earlier, later| tr!("{earlier}, and {later}", earlier, later))
    }

    /// Returns a key as one client takes it: with the name of its cell in the place of `{cell}`.
    pub fn key_of(&self, lock: LockId, client: &ClientSettings) -> KeyTemplate {
        self.lock.keys[usize::from(lock.0)].with_own_cell(self.cell(client.cell).map_or("", |(name, _)| name))
    }

    /// Iterates over the cells that a key names.
    pub fn cells_named_in(&self, key: &KeyTemplate) -> impl Iterator<Item = CellId> {
        key.placeholders().filter_map(|placeholder| match placeholder {
            Placeholder::Cell(name) => self.cell_named(name),
            Placeholder::OwnCell | Placeholder::Client | Placeholder::Operation => None,
        })
    }

    /// Returns two keys that mean different things, but have the same text by a coincidence of names: `stock` and
    /// `{stock}`. A run would take them for one lock.
    pub(crate) fn coinciding_keys(&self) -> Option<[KeyTemplate; 2]> {
        let mut known: Vec<(String, KeyTemplate)> = Vec::new();
        for client in &self.clients {
            for (lock, _) in client.locks.iter().filter(|(lock, _)| usize::from(lock.0) < self.lock.keys.len()) {
                let key = self.key_of(*lock, client);
                let text = self.expand(&key, client, 1);
                match known.iter().find(|(other, _)| *other == text) {
                    Some((_, other)) if *other != key => return Some([other.clone(), key]),
                    Some(_) => {}
                    None => known.push((text, key)),
                }
            }
        }
        None
    }

    /// Expands the keys in an eviction or an operator's command, for the client of the trigger or else the first,
    /// in its first run.
    pub fn expand_in_fault(&self, fault: &mut Fault) {
        let named = fault.clients().next().map(|worker| self.settings_of(worker));
        let client = named.unwrap_or(&self.clients[0]);
        let expand = |text: &str| {
            self.lock
                .keys
                .iter()
                .fold(text.to_owned(), |text, key| text.replace(&key.to_string(), &self.expand(key, client, 1)))
        };
        match &mut fault.kind {
            FaultKind::Evict { key, .. } => *key = expand(key).into(),
            FaultKind::Operator { command, .. } => {
                *command =
                    Arc::new(Command::new(command.args().iter().map(|arg| expand(&String::from_utf8_lossy(arg)))));
            }
            _ => {}
        }
    }

    /// Sorts the `for-update` reads that follow each other on rows of one resource, as `ORDER BY id` does.
    pub fn sort_row_locks(&self, client: &mut ClientSettings) {
        let own = client.cell;
        let resource = |step: &ClientStep| step.cell(own).map(|row| self.resource_index(row));
        let is_other =
            |step: &ClientStep| !matches!(step, ClientStep::Read { for_update: true, .. } | ClientStep::Work(_));
        for stretch in client.steps.split_mut(is_other) {
            let mut reads = Vec::from_iter(stretch.iter().copied().filter(|step| step.is_read()));
            for table in reads.chunk_by_mut(|one, other| resource(one) == resource(other)) {
                table.sort_by_key(|read| read.cell(own));
            }
            stretch.iter_mut().filter(|step| step.is_read()).zip(reads).for_each(|(place, read)| *place = read);
        }
    }

    fn expand(&self, key: &KeyTemplate, client: &ClientSettings, run: u32) -> String {
        let name_of = |cell: CellId| self.cell(cell).map(|(name, _)| name);
        let operation = key.has(&Placeholder::Operation).then(|| {
            let stated = client.operation_name(&self.resources);
            let has_several = self.clients.iter().any(|it| !it.slots_per_run(&self.lock.keys).is_empty());
            let scheduled = (has_several && client.every > Span::ZERO).then_some(client.cell);
            let series =
                stated.as_ref().or_else(|| name_of(self.job_of(client).or(scheduled)?)).unwrap_or(&client.name);
            if has_several { format!("{series}-{run}").into() } else { series.clone() }
        });
        key.expand(|placeholder| {
            let name = match placeholder {
                Placeholder::OwnCell => name_of(client.cell),
                Placeholder::Cell(name) => Some(name),
                Placeholder::Client => None,
                Placeholder::Operation => operation.as_ref(),
            };
            name.unwrap_or(&client.name)
        })
    }
}

impl ClientSettings {
    /// Returns the slots whose key differs between the client's runs, because it names the operation.
    pub fn slots_per_run(&self, keys: &[KeyTemplate]) -> Vec<u8> {
        let differs = |slot: &u8| {
            let key = keys.get(usize::from(self.locks[usize::from(*slot)].0.0));
            key.is_some_and(|key| key.has(&Placeholder::Operation))
                && self.steps.iter().any(|it| it.slot() == Some(*slot))
        };
        (0..self.locks.len() as u8).filter(|slot| self.runs > 1 && differs(slot)).collect()
    }

    /// Iterates over those of a scenario's `keys` that the steps use.
    pub(crate) fn keys_in<'a>(&'a self, keys: &'a [KeyTemplate]) -> impl Iterator<Item = &'a KeyTemplate> {
        let used = (0..).zip(&self.locks).filter(|(slot, _)| self.steps.iter().any(|step| step.slot() == Some(*slot)));
        used.filter_map(|(_, (lock, _))| keys.get(usize::from(lock.0)))
    }
}

/// Sorts by key the `lock` steps that have only work between them.
///
/// `lock b, 10ms, lock a, read` becomes `lock a, 10ms, lock b, read`.
fn sort_acquires(client: &mut ClientSettings) {
    let ClientSettings { steps, locks, .. } = client;
    for stretch in steps.split_mut(|step| !matches!(step, ClientStep::Lock { .. } | ClientStep::Work(_))) {
        let places = Vec::from_iter(stretch.iter_mut().filter(|step| step.slot().is_some()));
        let mut sorted: Vec<ClientStep> = places.iter().map(|step| **step).collect();
        sorted.sort_by_key(|step| step.slot().map(|slot| locks[usize::from(slot)].0.0));
        places.into_iter().zip(sorted).for_each(|(place, step)| *place = step);
    }
}
