//! Finds the Redis keys that are used like locks, from what each step (a message from a request) did to them.
//!
//! A key is used like a lock if, in a serial run, a request creates it only when it is absent and removes it again:
//! `SET k NX` and later `DEL k`. An idempotency key or a heartbeat stays, so it does not fit. Some cached values do
//! fit, so a report calls a key a lock only once it has kept a request out: see `exclusion`.

use std::collections::BTreeSet;

use locklab_core::time::{Span, Time};

use crate::actor::Actor;
use crate::names::Names;
use crate::secrets::without_tokens;
use crate::step::{Key, Label, ObservedKeyChange, ReplyKind, Step};
use crate::trace::{RequestEventKind, RunTrace};

/// The keys that are used like locks, and the labels (such as `DEL k`) of the steps that take and release them. The
/// random parts of a key are masked with `*`, as in `lock:*`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Locks {
    keys: BTreeSet<String>,
    acquires: BTreeSet<Label>,
    releases: BTreeSet<Label>,
}

/// What a step did with a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LockAction {
    /// It took the lock.
    Acquired(Key),
    /// It tried to take a lock that was held.
    Refused(Key),
    /// It removed the lock.
    Released(Key),
    /// It did something else with the lock's key, such as a renewal or a look at its owner.
    Touched(Key),
}

impl LockAction {
    /// Returns the lock's key.
    pub fn key(&self) -> &Key {
        match self {
            LockAction::Acquired(key)
            | LockAction::Refused(key)
            | LockAction::Released(key)
            | LockAction::Touched(key) => key,
        }
    }
}

/// A hold: the period in which one request had a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestHold {
    /// The holder.
    pub actor: Actor,
    /// The lock's key.
    pub key: Key,
    /// The name of that key, with `*` for any random part.
    pub name: String,
    /// The index of the step that took it.
    pub acquire: usize,
    /// The index of the step that removed it, if any did.
    pub release: Option<usize>,
    /// Its first TTL, if it has one.
    pub ttl: Option<Span>,
    /// When it was taken.
    pub from: Time,
    /// When it ended, if it did.
    pub until: Option<Time>,
    /// Whether it ended without a release.
    pub has_expired: bool,
}

impl RequestHold {
    /// Returns whether the holder has the lock at the time `at`.
    pub fn covers(&self, at: Time) -> bool {
        self.from <= at && self.until.is_none_or(|until| at < until)
    }

    /// Returns the key for display, with its database unless that is the first.
    pub(crate) fn text(&self) -> String {
        let text = without_tokens(&self.name);
        if self.key.database == 0 { text } else { format!("{text} (db {})", self.key.database) }
    }
}

/// The use of locks in one trace.
#[derive(Clone, Debug, Default)]
pub struct LockUse {
    /// For each step of the trace, what it did with a lock.
    pub events: Vec<Option<LockAction>>,
    /// The holds, in the order in which they began.
    pub holds: Vec<RequestHold>,
}

impl Locks {
    /// Records the keys that a serial run uses like locks, with the steps that create and remove them.
    pub fn learn(&mut self, trace: &RunTrace, names: &Names) {
        let changes: Vec<(&Step, &ObservedKeyChange)> =
            trace.steps.iter().flat_map(|step| step.keys.iter().map(move |change| (step, change))).collect();
        for (index, (creator, creation)) in changes.iter().enumerate() {
            // A step that also deletes a key is a release. What it creates, such as a signal for waiters, is no lock.
            let is_release = creator.keys.iter().any(|change| change.existed && !change.exists);
            // `GET k` and then `SET k` is meant as a lock too, although it is not atomic. That holds only for strings.
            let has_looked =
                changes[..index].iter().any(|(step, change)| step.actor == creator.actor && change.key == creation.key);
            let checks_absence = creator.is_conditional || (has_looked && !creation.is_collection);
            let is_created = !creation.existed && creation.exists;
            if !is_created || !checks_absence || is_release {
                continue;
            }
            let later: Vec<&(&Step, &ObservedKeyChange)> = changes[index..]
                .iter()
                .filter(|(step, change)| step.actor == creator.actor && change.key == creation.key)
                .collect();
            let is_set_if_absent = creator.is_conditional && creator.keys.len() == 1 && creator.label.verb != "EVAL";
            // A queue is also created and removed, so a collection counts as a lock only if a plain command such as
            // `HSETNX` created it, or if it gets a TTL, as a lock that a script keeps in a hash does.
            let is_queue =
                creation.is_collection && !is_set_if_absent && later.iter().all(|(_, change)| change.ttl.is_none());
            let is_gone = later.last().is_some_and(|(_, change)| !change.exists);
            let Some((remover, _)) = later.iter().find(|(_, change)| !change.exists) else { continue };
            if is_gone && !is_queue {
                self.keys.insert(names.mask(&creation.key.text()));
                self.acquires.insert(creator.name.label.clone());
                self.releases.insert(remover.name.label.clone());
            }
        }
    }

    /// Returns how the steps of `trace` used the locks.
    pub fn read(&self, trace: &RunTrace, names: &Names) -> LockUse {
        let mut usage = LockUse { events: vec![None; trace.steps.len()], holds: Vec::new() };
        let mut order: Vec<usize> = (0..trace.steps.len()).collect();
        order.sort_by_key(|index| trace.steps[*index].delivered);
        for index in order {
            let step = &trace.steps[index];
            let Some(at) = step.delivered else { continue };
            usage.apply_expiries(trace, at);
            // A script can take several locks at once. Going backwards makes its first key the step's event.
            for change in step.keys.iter().rev() {
                let name = names.mask(&change.key.text());
                if self.keys.contains(&name) {
                    let attempt = RequestHold {
                        actor: step.actor,
                        key: change.key.clone(),
                        name,
                        acquire: index,
                        release: None,
                        ttl: change.ttl,
                        from: at,
                        until: None,
                        has_expired: false,
                    };
                    usage.events[index] = Some(self.apply(step, change, attempt, &mut usage));
                }
            }
        }
        usage.apply_expiries(trace, Time::NEVER);
        usage
    }

    /// Updates the holds for one step on one lock. `attempt` is the hold that begins if the step takes the lock.
    fn apply(&self, step: &Step, change: &ObservedKeyChange, attempt: RequestHold, usage: &mut LockUse) -> LockAction {
        let key = change.key.clone();
        let (now, step_index) = (attempt.from, attempt.acquire);
        let release = |hold: &mut RequestHold| {
            hold.until = Some(now);
            hold.release = Some(step_index);
        };
        // If the key is missing although no step released it, any hold that is still open has expired.
        if !change.existed {
            usage.expire(&key, now);
        }
        if change.existed && !change.exists {
            usage.open_holds(&key).for_each(release);
            return LockAction::Released(key);
        }
        // A `SET` that stores the same value again changes nothing, but its `OK` shows that it wrote.
        let is_written = change.is_changed || (step.took_effect() && step.reply == Some(ReplyKind::Confirmed));
        let is_release = self.releases.contains(&step.name.label);
        let is_shared = usage.open_holds(&key).count() > 1;
        if let Some(own) = usage.open_holds(&change.key).find(|hold| hold.actor == step.actor) {
            // The TTL can come from a later step, as in `SETNX` and then `EXPIRE`.
            own.ttl = own.ttl.or(change.ttl);
            // With several holders, as in a read lock, a release changes the key but does not delete it.
            if is_shared && is_written && is_release {
                release(own);
                return LockAction::Released(key);
            }
            return LockAction::Touched(key);
        }
        // The sender does not hold the lock. So a write takes it, and an acquire that wrote nothing was refused.
        if change.exists && is_written && !is_release {
            usage.holds.push(attempt);
            return LockAction::Acquired(key);
        }
        if change.exists && self.acquires.contains(&step.name.label) {
            return LockAction::Refused(key);
        }
        LockAction::Touched(key)
    }
}

impl LockUse {
    /// Returns the locks that `actor` has at the time `at`.
    pub fn held_by(&self, actor: Actor, at: Time) -> impl Iterator<Item = &RequestHold> {
        self.holds.iter().filter(move |hold| hold.actor == actor && hold.covers(at))
    }

    /// Returns whether `actor` has taken one of these locks at any time.
    pub fn has_acquired_any(&self, actor: Actor, keys: &[Key]) -> bool {
        self.holds.iter().any(|hold| hold.actor == actor && keys.contains(&hold.key))
    }

    /// Keeps only the holds and events of the keys whose masked name is in `locks`.
    pub(crate) fn only(mut self, locks: &BTreeSet<String>) -> LockUse {
        self.holds.retain(|hold| locks.contains(&hold.name));
        for event in &mut self.events {
            event.take_if(|event| self.holds.iter().all(|hold| hold.key != *event.key()));
        }
        self
    }

    /// Returns the steps of `actor` in `trace`, each with what it did with a lock.
    pub fn steps_of<'a>(
        &'a self,
        trace: &'a RunTrace,
        actor: Actor,
    ) -> impl DoubleEndedIterator<Item = (&'a Step, Option<&'a LockAction>)> {
        trace.steps.iter().zip(self.events.iter().map(Option::as_ref)).filter(move |(step, _)| step.actor == actor)
    }

    /// Returns the steps with which `actor` changed something other than a lock.
    pub fn writes_of<'a>(&'a self, trace: &'a RunTrace, actor: Actor) -> impl Iterator<Item = &'a Step> {
        self.steps_of(trace, actor).filter(|(step, event)| event.is_none() && step.took_effect()).map(|(step, _)| step)
    }

    /// Returns the lock that `actor` was refused, if it has not taken or released any since.
    pub fn wanted_by<'a>(&'a self, trace: &'a RunTrace, actor: Actor) -> Option<&'a Key> {
        let mut events = self.steps_of(trace, actor).rev().filter_map(|(_, event)| event);
        let last = events.find(|event| !matches!(event, LockAction::Touched(_)))?;
        matches!(last, LockAction::Refused(_)).then(|| last.key())
    }

    /// Returns A's hold and B's hold, if the requests were in a deadlock in which each waited for the other's.
    pub fn cycle(&self, trace: &RunTrace) -> Option<[&RequestHold; 2]> {
        for (at, wanted_by_a) in self.refusals(trace, Actor::A) {
            for (other_at, wanted_by_b) in self.refusals(trace, Actor::B) {
                let both_waiting = at.max(other_at);
                if let Some(of_b) = self.held_by(Actor::B, both_waiting).find(|hold| hold.key == *wanted_by_a)
                    && let Some(of_a) = self.held_by(Actor::A, both_waiting).find(|hold| hold.key == *wanted_by_b)
                {
                    return Some([of_a, of_b]);
                }
            }
        }
        None
    }

    fn refusals<'a>(&'a self, trace: &'a RunTrace, actor: Actor) -> impl Iterator<Item = (Time, &'a Key)> {
        self.steps_of(trace, actor).filter_map(|(step, event)| match event {
            Some(LockAction::Refused(key)) => Some((step.delivered?, key)),
            _ => None,
        })
    }

    fn open_holds(&mut self, key: &Key) -> impl Iterator<Item = &mut RequestHold> {
        self.holds.iter_mut().filter(move |hold| hold.key == *key && hold.until.is_none())
    }

    /// Ends, as expired, the open holds of `key` that had begun by the time `at`.
    fn expire(&mut self, key: &Key, at: Time) {
        for hold in self.open_holds(key).filter(|hold| hold.from <= at) {
            hold.until = Some(at);
            hold.has_expired = true;
        }
    }

    /// Ends the holds whose leases Locklab had forced to expire by the time `now`.
    fn apply_expiries(&mut self, trace: &RunTrace, now: Time) {
        for event in trace.events.iter().filter(|event| event.at <= now) {
            if let RequestEventKind::Expired(key) = &event.kind {
                self.expire(key, event.at);
            }
        }
    }
}

/// Returns the names, such as `job:*`, under which each request of a serial run holds only random keys of its own.
pub(crate) fn private_keys(holds: &[RequestHold]) -> BTreeSet<String> {
    let is_private = |name: &String| {
        let named = || holds.iter().filter(|hold| hold.name == *name);
        let keys = |actor| named().filter(|hold| hold.actor == actor).map(|hold| &hold.key).collect::<BTreeSet<_>>();
        let [of_a, of_b] = Actor::BOTH.map(keys);
        !of_a.is_empty() && !of_b.is_empty() && of_a.is_disjoint(&of_b)
    };
    holds.iter().map(|hold| hold.name.clone()).filter(is_private).collect()
}
