//! Explains why no lock prevented a conflict, by comparing the times of each lock with those of the conflict's steps.
//!
//! For example, if A unlocks between its `UPDATE` and its `COMMIT`, and B reads the row just then, the fact is "A
//! released the lock before `COMMIT`". A [`Fact`] is one such sentence of the report.
//!
//! In a [`Conflict`], one request is interrupted between its steps `first` and `last`. The other request's `intruder`
//! conflicts with `first`, and its `overtaker` with `last`. A *hold* is a period in which a request had a Redis lock. A
//! [`Guard`] is such a period for a lock of either Redis or the database.

use locklab_core::i18n::{Text, tr};
use locklab_core::time::{Rounded, Time};

use super::conflict::{Conflict, Use};
use super::{CauseKind, Evidence, Fact};
use crate::actor::Actor;
use crate::locks::{LockAction, RequestHold};
use crate::secrets::without_tokens;
use crate::step::Access;
use crate::trace::RequestEventKind;

/// The time for which a request had a lock, of Redis or of the database.
struct Guard {
    actor: Actor,
    text: String,
    /// The index of the step that took the lock.
    acquire: usize,
    /// The index of the step with which the holder released it, if it did.
    release: Option<usize>,
    from: Time,
    until: Time,
}

/// Returns why the locks did not prevent `conflict`.
pub(super) fn explain(evidence: &Evidence, conflict: &Conflict) -> Vec<Fact> {
    let guards = guards(evidence, conflict);
    let own_guards = || guards.iter().filter(|guard| guard.actor == conflict.actor());
    let mut facts: Vec<Fact> = own_guards().filter_map(|guard| misplaced_lock(evidence, conflict, guard)).collect();
    // One early release explains the conflict, so look for the other request's only if none has been found yet.
    let has_early_release = facts.iter().any(|fact| fact.kind != Some(CauseKind::ReadBeforeLock));
    if !has_early_release {
        facts.extend(intruder_released_early(&guards, conflict));
    }
    facts.extend(broken_locks(evidence));
    facts.extend(short_lease(evidence, conflict));
    facts.extend(lock_not_obtained(evidence, conflict));
    facts.extend(lock_outside_transaction(evidence, conflict));
    // If no specific mistake was found, say whether any lock covers the steps. Say nothing if some message could not
    // be parsed, because that message may have taken a lock.
    if facts.is_empty() && evidence.trace.steps.iter().all(|step| step.access != Access::Unknown) {
        let earlier = own_guards().filter(|guard| guard.from <= conflict.first.at).max_by_key(|guard| guard.until);
        facts.push(match earlier {
            Some(guard) if conflict.last.at <= guard.until => ineffective_lock(evidence, guard),
            Some(guard) if conflict.last.is_write && guard.release.is_some() => released_early(guard, &conflict.last),
            _ => unshared_key(evidence, conflict).unwrap_or_else(|| no_lock(evidence, conflict)),
        });
    }
    facts
}

/// Returns what went wrong with the locks themselves, whatever they were meant to protect.
pub(super) fn broken_locks(evidence: &Evidence) -> Vec<Fact> {
    if let (Some(lease), Some(pause)) = (&evidence.expired_lease, evidence.trace.pauses().first()) {
        return vec![lease_expired(pause.actor, &without_tokens(lease))];
    }
    let mut facts = Vec::new();
    for hold in &evidence.locks.holds {
        let holder = hold.actor;
        let key = hold.text();
        if evidence.trace.time_of(holder, &RequestEventKind::Expired(hold.key.clone())).is_some() {
            facts.push(lease_expired(holder, &key));
        }
        if let Some(release) = hold.release.filter(|release| is_foreign_release(evidence, hold, *release)) {
            let text = tr!(
                "{other}'s `{step}` removed the lock `{key}`, which {holder} held.",
                other = holder.other(),
                step = evidence.step_text(release),
                key,
                holder
            );
            let fix = tr!("Release only a lock that you have obtained, with a script that compares the owner token.");
            facts.push(Fact::new(text, [release]).mistake(CauseKind::ForeignRelease, fix));
        }
        facts.extend(non_exclusive_acquire(evidence, hold));
    }
    facts.dedup_by(|second, first| second.kind == first.kind);
    facts
}

fn lease_expired(holder: Actor, key: &str) -> Fact {
    let text = tr!(
        "{holder}'s lease on `{key}` ended while it was still working. Every lease has this limit: a pause or a slow \
         step can outlast any TTL.",
        holder,
        key
    );
    let fix = tr!("Have the data reject a stale write, with a fencing token or a version check.");
    Fact::new(text, []).mistake(CauseKind::LeaseExpired, fix)
}

/// Returns the locks of Redis, the advisory locks, and the row locks on the table of the conflict.
fn guards(evidence: &Evidence, conflict: &Conflict) -> Vec<Guard> {
    let steps = &evidence.trace.steps;
    let mut guards = Vec::new();
    for hold in &evidence.locks.holds {
        let release = hold.release.filter(|release| steps[*release].actor == hold.actor);
        let until = hold.until.unwrap_or(Time::NEVER);
        let RequestHold { actor, acquire, from, .. } = *hold;
        guards.push(Guard { actor, text: hold.text(), acquire, release, from, until });
    }
    for (acquire, step) in steps.iter().enumerate().filter(|(_, step)| step.access == Access::Lock) {
        // An advisory lock is labelled with its function, such as `pg_advisory_lock()`. Any other is a row lock.
        let is_advisory = step.label.object.ends_with("()");
        let unlock = (acquire..steps.len())
            .find(|later| steps[*later].access == Access::Unlock && steps[*later].connection == step.connection);
        let transaction_end = evidence.trace.transaction_end(acquire);
        let release = if is_advisory { unlock.or(transaction_end) } else { transaction_end };
        if is_advisory || (step.writes_object_of(conflict.first.step) && release.is_some()) {
            let until = release.map_or(Time::NEVER, |release| steps[release].last_time());
            let from = step.last_time();
            guards.push(Guard { actor: step.actor, text: step.text(), acquire, release, from, until });
        }
    }
    guards
}

/// Returns the fact that `guard` began after the first step of the conflict, or ended before its last.
fn misplaced_lock(evidence: &Evidence, conflict: &Conflict, guard: &Guard) -> Option<Fact> {
    let Conflict { first, last, .. } = conflict;
    let is_outside_conflict = guard.until < first.at || last.at < guard.from;
    if is_outside_conflict {
        return None;
    }
    if first.at < guard.from && !first.is_write {
        return Some(taken_late(evidence, guard, first));
    }
    let is_early = guard.release.is_some() && guard.until < last.at && last.is_write;
    is_early.then(|| released_early(guard, last))
}

fn taken_late(evidence: &Evidence, guard: &Guard, read: &Use) -> Fact {
    let actor = guard.actor;
    let lock = &guard.text;
    let step = read.text();
    if evidence.trace.transaction_end(read.index).is_some_and(|end| end > guard.acquire) {
        let text =
            tr!("{actor} began its transaction and ran `{step}` before it took the lock `{lock}`.", actor, step, lock);
        let fix = tr!("Read the data after taking the lock, in a transaction that begins after it.");
        return Fact::new(text, [guard.acquire]).mistake(CauseKind::ReadBeforeLock, fix);
    }
    let text = tr!("{actor} ran `{step}` before it took the lock `{lock}`.", actor, step, lock);
    Fact::new(text, [guard.acquire]).mistake(CauseKind::ReadBeforeLock, tr!("Read the data after taking the lock."))
}

/// Returns the fact that `guard` covered the whole conflict, and still did not keep the other request out.
fn ineffective_lock(evidence: &Evidence, guard: &Guard) -> Fact {
    let actor = guard.actor;
    let step = evidence.step_text(guard.acquire);
    let text = tr!(
        "{actor} had run `{step}` before these steps, but that did not keep {other} out.",
        actor,
        step,
        other = actor.other()
    );
    Fact::new(text, [guard.acquire])
}

/// Returns the fact that the other request released a lock before its write, while `first` ran under that same lock.
fn intruder_released_early(guards: &[Guard], conflict: &Conflict) -> Option<Fact> {
    let Conflict { first, intruder, .. } = conflict;
    let covers =
        |guard: &Guard, used: &Use| guard.actor == used.step.actor && guard.from <= used.at && used.at <= guard.until;
    let lock = guards.iter().find(|guard| covers(guard, first))?;
    let rival_guards = || guards.iter().filter(|guard| guard.actor == intruder.step.actor && guard.text == lock.text);
    let released = rival_guards().rfind(|guard| guard.release.is_some() && guard.until < intruder.at)?;
    let is_unlocked_write = intruder.is_write && !rival_guards().any(|guard| covers(guard, intruder));
    is_unlocked_write.then(|| released_early(released, intruder))
}

fn released_early(guard: &Guard, last: &Use) -> Fact {
    let step = last.text();
    let fact = Fact::new(
        tr!("{actor} released the lock `{lock}` before `{step}`.", actor = guard.actor, lock = guard.text, step),
        guard.release,
    );
    if last.step.access == Access::Commit {
        fact.mistake(
            CauseKind::ReleasedBeforeCommit,
            tr!("Take the lock outside the transaction, and release it after the commit."),
        )
    } else {
        fact.mistake(CauseKind::ReleasedBeforeWrite, tr!("Release the lock only after the last write has finished."))
    }
}

/// Returns whether the step at index `release`, which ended `hold`, came from a request that did not hold the lock.
fn is_foreign_release(evidence: &Evidence, hold: &RequestHold, release: usize) -> bool {
    let remover = evidence.trace.steps[release].actor;
    // If both held the lock at once, the remover ended its own hold too, and the mistake is in the acquire.
    let has_shared = evidence.locks.holds.iter().any(|other| other.actor == remover && other.release == Some(release));
    remover != hold.actor && !has_shared
}

/// Returns the fact that `hold` began with a command that cannot fail, or while the other request had the lock.
fn non_exclusive_acquire(evidence: &Evidence, hold: &RequestHold) -> Option<Fact> {
    let key = hold.text();
    let other = hold.actor.other();
    let text = if !evidence.trace.steps[hold.acquire].is_conditional {
        let step = evidence.step_text(hold.acquire);
        tr!("`{step}` has no `NX`, so it takes the lock even if the other request has just taken it.", step)
    } else if evidence.locks.held_by(other, hold.from).any(|first| first.key == hold.key) {
        tr!("{second} took the lock `{key}` while {first} still held it.", second = hold.actor, key, first = other)
    } else {
        return None;
    };
    let fix = tr!("Acquire an exclusive lock in one atomic step, such as `SET key token NX PX ttl`.");
    Some(Fact::new(text, [hold.acquire]).mistake(CauseKind::TwoHolders, fix))
}

/// Returns the same request's hold of the same key in a serial run, if that hold expired too.
fn expired_serial_hold<'a>(evidence: &Evidence<'a>, hold: &RequestHold) -> Option<&'a RequestHold> {
    let usual = &evidence.baseline.profiles[hold.actor].locks.holds;
    usual.iter().find(|usual| usual.name == hold.name && usual.has_expired)
}

/// Returns the fact that the interrupted request's lease expired, as it does in a serial run too.
fn short_lease(evidence: &Evidence, conflict: &Conflict) -> Option<Fact> {
    let actor = conflict.actor();
    let holds = evidence.baseline.lock_use(evidence.trace).holds;
    let mut expired =
        holds.iter().filter(|hold| hold.actor == actor && hold.has_expired && hold.from <= conflict.first.at);
    let (hold, usual) = expired.find_map(|hold| Some((hold, expired_serial_hold(evidence, hold)?)))?;
    let text = tr!(
        "`{key}` has a TTL of {ttl}, but {actor} needs it for {time} even when nothing disturbs it.",
        key = hold.text(),
        ttl = Rounded(usual.ttl?).span(),
        actor,
        time = Rounded(usual.until?.since(usual.from)).span()
    );
    let fix = tr!("Make the TTL much longer than the work, or renew the lease while the work runs.");
    Some(Fact::new(text, [hold.acquire]).mistake(CauseKind::LeaseTooShort, fix))
}

/// Returns the fact that a request was refused a lock, and wrote the data of the conflict without it.
fn lock_not_obtained(evidence: &Evidence, conflict: &Conflict) -> Option<Fact> {
    [conflict.intruder, conflict.overtaker, conflict.last].into_iter().filter(|used| used.is_write).find_map(|write| {
        let actor = write.step.actor;
        let is_attempt = |index: &usize| {
            let is_acquire =
                matches!(evidence.locks.events[*index], Some(LockAction::Refused(_) | LockAction::Acquired(_)));
            is_acquire && evidence.trace.steps[*index].actor == actor
        };
        let attempt = (0..write.index).rfind(is_attempt)?;
        let Some(LockAction::Refused(key)) = &evidence.locks.events[attempt] else { return None };
        let key = evidence.locks.holds.iter().find(|hold| hold.key == *key)?.text();
        let text =
            tr!("{actor} did not obtain the lock `{key}`, but went on to `{step}`.", actor, key, step = write.text());
        let fix = tr!("Check the result of the acquire, and stop if it failed or timed out.");
        Some(Fact::new(text, [attempt]).mistake(CauseKind::LockNotObtained, fix))
    })
}

fn lock_outside_transaction(evidence: &Evidence, conflict: &Conflict) -> Option<Fact> {
    let Use { index, step, .. } = conflict.first;
    if step.access != Access::Lock || evidence.trace.transaction_end(index).is_some() {
        return None;
    }
    let text = tr!("`{step}` ran outside a transaction, so its lock ended at once.", step = step.text());
    let fix = tr!("Send `BEGIN`, that statement, the write and `COMMIT` on one connection.");
    Some(Fact::new(text, [index]).mistake(CauseKind::LockOutsideTransaction, fix))
}

/// Returns the fact that one request used a key like a lock around its steps, and that the other never touched it.
fn unshared_key(evidence: &Evidence, conflict: &Conflict) -> Option<Fact> {
    let holds = evidence.baseline.lock_use(evidence.trace).holds;
    // Finds a hold that covers both uses, was taken atomically, and is on a key that the other request never names.
    let hold_around = |from: &Use, until: &Use| {
        let actor = from.step.actor;
        let is_unshared = |hold: &&RequestHold| {
            let mut keys = evidence.trace.steps_of(actor.other()).flat_map(|step| &step.keys);
            evidence.trace.steps[hold.acquire].is_conditional && keys.all(|change| change.key != hold.key)
        };
        holds
            .iter()
            .filter(is_unshared)
            .find(|hold| hold.actor == actor && hold.covers(from.at) && hold.covers(until.at))
    };
    match [hold_around(&conflict.first, &conflict.last), hold_around(&conflict.intruder, &conflict.overtaker)] {
        [Some(own), Some(others)] => {
            let text = tr!(
                "The requests set different keys around these steps, so neither keeps the other out: {actor} sets \
                 `{own}`, and {other} sets `{others}`.",
                actor = own.actor,
                own = own.text(),
                other = others.actor,
                others = others.text()
            );
            let fix = tr!("If they are meant as locks, derive the key from the data that it protects.");
            Some(Fact::new(text, [own.acquire, others.acquire]).mistake(CauseKind::DifferentKeys, fix))
        }
        [Some(hold), None] | [None, Some(hold)] => {
            let other = hold.actor.other();
            let text = tr!(
                "{actor} sets `{key}` around its steps, but {other} never asks for it.",
                actor = hold.actor,
                key = hold.text(),
                other
            );
            let fix = tr!("If that is meant as a lock, take it in {other} too.", other);
            Some(Fact::new(text, [hold.acquire]).mistake(CauseKind::NoLock, fix))
        }
        [None, None] => None,
    }
}

fn no_lock(evidence: &Evidence, conflict: &Conflict) -> Fact {
    let actor = conflict.actor();
    let first = conflict.first.text();
    let last = conflict.last.text();
    let end = evidence.trace.transaction_end(conflict.first.index);
    let is_in_transaction = end.is_some_and(|end| end >= conflict.last.index)
        && conflict.first.step.connection == conflict.last.step.connection;
    let text = if is_in_transaction {
        tr!(
            "{actor}'s `{first}` and `{last}` are in one transaction, but no lock is seen to cover them.",
            actor,
            first,
            last
        )
    } else {
        tr!("No lock is seen to cover {actor}'s `{first}` and `{last}`.", actor, first, last)
    };
    Fact::new(text, end).mistake(CauseKind::NoLock, conflict.is_check_then_act().then(atomicity_fix))
}

fn atomicity_fix() -> Text {
    tr!("Make the decision and the write one atomic operation (a conditional `UPDATE`, a unique key or a script), or \
         hold one shared lock around both.")
}
