//! Finds out which of an acquire's changes are the lease, by undoing them while the client holds the lock.
//!
//! A [`Change`] is one key, field or member that the acquire wrote or removed, and the rival is a further client that
//! wants the lock. A change is part of the lease if undoing it alone lets the rival in, or if it keeps the rival out
//! when all others are undone. It identifies the owner if the release fails without it. Everything else is side data,
//! such as a statistics counter.
//!
//! An *experiment* is one run with some changes undone. The *control* is a run with none undone.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_history::{ClientEvent, LockEvent};

use super::change::{Change, ListOrSet, changes_of_acquire};
use super::trial::InferenceTrial;

/// A command that undoes a change. An experiment sends it as soon as the holder has the lock.
#[derive(Clone, Debug)]
pub struct Undo {
    /// The server.
    pub node: NodeId,
    /// The command. It may fail with `WRONGTYPE`.
    pub command: Command,
}

/// What happens in an experiment after the changes have been undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Probe {
    /// One more client, the last of the run, tries to acquire the lock before any holder releases it.
    Rival,
    /// The holder releases the lock, and nobody else wants it.
    Release,
}

/// Performs one experiment.
type RunExperiment<'a, E> = dyn Fn(&[Undo], Probe) -> Result<InferenceTrial, E> + 'a;

/// The purpose of a change. Roles sort from the best to the worst candidate for the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// It keeps rivals out even after the release has removed the rest of the lease.
    Leftover,
    /// The release depends on it, and it is in a key that keeps rivals out.
    Owner,
    /// It keeps rivals out.
    Exclusion,
    /// The release depends on it, but another key keeps rivals out.
    OwnerInOtherKey,
    /// The experiments neither confirmed it nor ruled it out.
    Undecided,
    /// Undoing it made no difference.
    Side,
}

/// The changes of one acquire, with the role of each.
#[derive(Clone, Debug, Default)]
pub struct Acquisition {
    pub(super) changes: Vec<(Role, Change)>,
}

impl Acquisition {
    /// Returns the first client's acquisition if it made at most one change, which must then be the lease.
    pub fn if_obvious(alone: &InferenceTrial) -> Option<Acquisition> {
        let changes = changes_of_acquire(alone, ClientId(0));
        let changes: Vec<(Role, Change)> = changes.into_iter().map(|change| (Role::Exclusion, change)).collect();
        (changes.len() <= 1).then_some(Acquisition { changes })
    }

    /// Finds the role of each change that the acquire of `holder` made in `control`, a [`Probe::Release`] run in which
    /// nothing was undone.
    ///
    /// # Errors
    /// Returns the first error of `run`, which performs one experiment. n changes take at most 3n + 5 experiments.
    pub fn examine<E>(
        control: &InferenceTrial,
        holder: ClientId,
        run: &RunExperiment<'_, E>,
    ) -> Result<Acquisition, E> {
        let changes = changes_of_acquire(control, holder);
        let (recreate_as, cache) = (ListOrSet::List, BTreeMap::new());
        let roles = Experiments { control, holder, run, changes: &changes, recreate_as, cache }.roles()?;
        Ok(Acquisition { changes: roles.into_iter().zip(changes).collect() })
    }
}

/// A set of changes, by index.
type Subset = BTreeSet<usize>;

/// The experiments on one acquire. See [`Acquisition::examine`].
struct Experiments<'a, E> {
    control: &'a InferenceTrial,
    holder: ClientId,
    run: &'a RunExperiment<'a, E>,
    changes: &'a [Change],
    /// The type to give a list or set that the acquire emptied, when undoing that.
    recreate_as: ListOrSet,
    /// Whether the rival got in, for each experiment so far.
    cache: BTreeMap<(Subset, ListOrSet), bool>,
}

impl<E> Experiments<'_, E> {
    fn roles(&mut self) -> Result<Vec<Role>, E> {
        let has_entered = self.control.first_entered(self.holder).is_some();
        let needed = if has_entered { self.needed_by_release()? } else { Subset::new() };
        let keeps_rival_out = has_entered && !self.admits_rival(Subset::new())?;
        let (lease, is_conclusive) = if keeps_rival_out {
            // Conclusive if undoing all of these changes lets the rival in.
            let excluding = self.changes_that_exclude()?;
            (excluding.clone(), self.admits_rival(excluding)?)
        } else {
            // No experiment can confirm a guess, so accept it only if it is within one key.
            let guess = self.guess_lease(&needed);
            (guess.clone(), self.keys(&guess).len() <= 1)
        };
        if !is_conclusive {
            return Ok(vec![Role::Undecided; self.changes.len()]);
        }
        let leftovers = if has_entered { self.leftovers(&lease)? } else { Subset::new() };
        let lease_keys = self.keys(&lease);
        let roles = self.changes.iter().enumerate().map(|(index, change)| {
            if leftovers.contains(&index) {
                Role::Leftover
            } else if needed.contains(&index) {
                if lease_keys.contains(&*change.key) { Role::Owner } else { Role::OwnerInOtherKey }
            } else if lease.contains(&index) {
                Role::Exclusion
            } else {
                Role::Side
            }
        });
        Ok(roles.collect())
    }

    /// Returns the changes that are necessary or sufficient to keep the rival out.
    fn changes_that_exclude(&mut self) -> Result<Subset, E> {
        // Undoing everything should let the rival in. If not, the undo may have recreated a set as a list.
        if self.changes.iter().any(|change| change.stored.is_none()) && !self.admits_rival(self.all())? {
            self.recreate_as = ListOrSet::Set;
        }
        let mut excluding = Subset::new();
        for index in self.all() {
            let alone = Subset::from([index]);
            let others = &self.all() - &alone;
            if self.admits_rival(alone)? || !self.admits_rival(others)? {
                excluding.insert(index);
            }
        }
        Ok(excluding)
    }

    /// Returns the part of the `lease` that the release leaves alone, if that part is enough to keep the rival out.
    ///
    /// A key counts only if it expires with the rest of the lease. Otherwise it is meant to stay, like a cooldown key.
    fn leftovers(&mut self, lease: &Subset) -> Result<Subset, E> {
        let untouched = lease & &self.select(|change| change.is_untouched_in(self.control));
        let expiries: Vec<_> = (lease - &untouched).into_iter().map(|index| self.changes[index].key_expiry()).collect();
        let leftovers = &untouched & &self.select(|change| expiries.contains(&change.key_expiry()));
        let keeps_rival_out = !leftovers.is_empty() && !self.admits_rival(&self.all() - &leftovers)?;
        Ok(if keeps_rival_out { leftovers } else { Subset::new() })
    }

    /// Guesses the lease of a broken lock that lets everybody or nobody in, so that a rival reveals nothing.
    ///
    /// Narrows the changes to those `needed` by the release, then to those that it reverts, then to those in the lock's
    /// own key. A step that would leave no change is skipped.
    fn guess_lease(&self, needed: &Subset) -> Subset {
        let reverted = self.select(|change| change.is_reverted_in(self.control));
        let locks = &self.control.history.header.locks;
        let in_lock_key = self.select(|change| locks.iter().any(|lock| lock.key == *change.key));
        let mut guess = self.all();
        for evidence in [needed, &reverted, &in_lock_key] {
            if !guess.is_disjoint(evidence) {
                guess = &guess & evidence;
            }
        }
        guess
    }

    /// Returns the changes without which the release fails, or leaves something in place that it otherwise reverts.
    fn needed_by_release(&self) -> Result<Subset, E> {
        let reverted = self.select(|change| change.is_reverted_in(self.control));
        let mut needed = Subset::new();
        for index in self.all() {
            let trial = (self.run)(&self.undo(&Subset::from([index])), Probe::Release)?;
            let is_incomplete =
                reverted.iter().any(|other| *other != index && !self.changes[*other].is_reverted_in(&trial));
            if is_incomplete || (self.has_released(self.control) && !self.has_released(&trial)) {
                needed.insert(index);
            }
        }
        Ok(needed)
    }

    fn has_released(&self, trial: &InferenceTrial) -> bool {
        trial.find(self.holder, |event| matches!(event, ClientEvent::Lock { event: LockEvent::Released, .. })).is_some()
    }

    /// Returns whether, with these changes undone, the rival enters before any holder has left.
    fn admits_rival(&mut self, undone: Subset) -> Result<bool, E> {
        if let Some(is_admitted) = self.cache.get(&(undone.clone(), self.recreate_as)) {
            return Ok(*is_admitted);
        }
        let trial = (self.run)(&self.undo(&undone), Probe::Rival)?;
        let rival = ClientId(trial.history.header.clients.len() as u16 - 1);
        // In a semaphore, the clients before `holder` hold the other permits.
        let leaves = |id| trial.find(ClientId(id), |event| matches!(event, ClientEvent::Left { .. }));
        let first_release = (0..=self.holder.0).filter_map(leaves).min().unwrap_or(usize::MAX);
        let is_admitted = trial.first_entered(rival).is_some_and(|entered| entered < first_release);
        self.cache.insert((undone, self.recreate_as), is_admitted);
        Ok(is_admitted)
    }

    /// Returns the commands that undo these changes, on every node if the lock uses a quorum.
    fn undo(&self, undone: &Subset) -> Vec<Undo> {
        let header = &self.control.history.header;
        let kept_keys = self.keys(&(&self.all() - undone));
        let mut all = Vec::new();
        for change in undone.iter().map(|index| &self.changes[*index]) {
            // Deleting the key also works for a field or member whose name is different in every run.
            let is_whole_key = change.is_in_new_key() && !kept_keys.contains(&*change.key);
            let commands =
                if is_whole_key { vec![Command::new(["DEL", &*change.key])] } else { change.undo(self.recreate_as) };
            let nodes = (0..header.nodes.len() as u8).map(NodeId);
            for node in nodes.filter(|node| header.uses_quorum() || *node == change.node) {
                all.extend(commands.iter().map(|command| Undo { node, command: command.clone() }));
            }
        }
        all
    }

    fn all(&self) -> Subset {
        self.select(|_| true)
    }

    fn select(&self, predicate: impl Fn(&Change) -> bool) -> Subset {
        (0..self.changes.len()).filter(|index| predicate(&self.changes[*index])).collect()
    }

    fn keys(&self, subset: &Subset) -> BTreeSet<&str> {
        subset.iter().map(|index| &*self.changes[*index].key).collect()
    }
}
