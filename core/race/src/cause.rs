//! Names the probable cause of a failure, where the steps show one.
//!
//! The verdict never depends on this module. Each rule states only what the failing trial shows.

use locklab_i18n::{Text, tr};
use serde::Serialize;

use crate::actor::Actor;
use crate::baseline::{Baseline, Profile};
use crate::locks::{LockEvent, LockUse};
use crate::overtaking::overtaking_step;
use crate::search::Window;
use crate::secrets::without_tokens;
use crate::step::{Access, Key, Step};
use crate::takeover::takeover;
use crate::trace::EventKind;
use crate::trial::{Kind, Trial};

/// A probable cause and its usual fix.
#[derive(Clone, Debug, Serialize)]
pub struct Cause {
    /// The kind of mistake.
    pub kind: CauseKind,
    /// What the trial shows.
    pub description: Text,
    /// What to change.
    pub fix: Text,
}

/// The mistakes that steps can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseKind {
    /// An error skips the release.
    LockLeftBehind,
    /// The lease ends before the work does.
    LeaseExpired,
    /// The request starts other work too early, and races with it.
    OwnWorkOvertakes,
    /// Two workers take the same job.
    WorkDoneTwice,
    /// Two locks are taken in opposite orders.
    LockOrder,
    /// The lock was not obtained, but the work went on.
    LockNotObtained,
    /// A request removes a lock that it does not hold.
    ForeignRelease,
    /// The lock admits two holders.
    TwoHolders,
    /// The requests take different locks.
    DifferentKeys,
    /// The lock is released before the commit.
    ReleasedBeforeCommit,
    /// The lock is released before a write.
    ReleasedBeforeWrite,
    /// The data is read before the lock is taken.
    ReadBeforeLock,
    /// A request takes no lock.
    NoLock,
}

/// Returns the cause of the failures in `window`, of which `trial` is one.
pub(crate) fn find(baseline: &Baseline, window: &Window, trial: &Trial) -> Option<Cause> {
    let evidence = Evidence {
        window,
        trial,
        locks: baseline.lock_use(&trial.trace),
        profile: &baseline.profiles[window.plan.actor],
        other_profile: &baseline.profiles[window.plan.actor.other()],
        paused: window.plan.actor,
        other: window.plan.actor.other(),
    };
    match window.class {
        Kind::Error => evidence.lock_left_behind(),
        Kind::Expiry => evidence.lease_expired(baseline),
        Kind::Pause | Kind::LongPause | Kind::TwoPauses => evidence
            .own_work_overtakes(baseline)
            .or_else(|| evidence.lock_order())
            .or_else(|| evidence.lock_not_obtained())
            .or_else(|| evidence.foreign_release())
            .or_else(|| evidence.two_holders())
            .or_else(|| evidence.different_keys())
            .or_else(|| evidence.no_lock())
            .or_else(|| evidence.released_early())
            .or_else(|| evidence.read_before_lock()),
    }
}

struct Evidence<'a> {
    window: &'a Window,
    trial: &'a Trial,
    locks: LockUse,
    /// The profile of the paused request.
    profile: &'a Profile,
    other_profile: &'a Profile,
    paused: Actor,
    other: Actor,
}

impl Evidence<'_> {
    fn lock_left_behind(&self) -> Option<Cause> {
        let failed = &self.profile.steps()[self.trial.plan.step];
        let hold =
            self.locks.held_by(self.paused, self.trial.trace.steps_of(self.paused).last()?.last_time()).next()?;
        Some(Cause {
            kind: CauseKind::LockLeftBehind,
            description: tr!(
                "When `{step}` fails, {paused} does not release `{key}`, and that lock keeps {other} out.",
                step = failed.name.label.to_string(),
                paused = self.paused,
                key = name(&hold.key),
                other = self.other
            ),
            fix: tr!("Release the lock in a `finally` block, or with `with` or `defer`."),
        })
    }

    fn lease_expired(&self, baseline: &Baseline) -> Option<Cause> {
        let lease = match takeover(baseline, self.trial) {
            Some(step) => step.label.object_text(),
            None => name(&self.locks.holds.iter().find(|hold| hold.has_expired)?.key),
        };
        Some(Cause {
            kind: CauseKind::LeaseExpired,
            description: tr!(
                "{holder}'s lease on `{key}` ends while it is still working. Every lease has this limit: a pause or a \
                 slow step can outlast any TTL.",
                holder = self.paused,
                key = lease
            ),
            fix: tr!("Have the data reject a stale write, with a fencing token or a version check."),
        })
    }

    fn own_work_overtakes(&self, baseline: &Baseline) -> Option<Cause> {
        overtaking_step(baseline, self.trial)?;
        let mut own = self.trial.trace.steps_of(self.paused);
        if let Some(repeated) = own.find(|step| step.took_effect() && !self.profile.is_progress(step)) {
            return Some(Cause {
                kind: CauseKind::WorkDoneTwice,
                description: tr!(
                    "While {paused} is paused, its work is picked up a second time: `{step}` runs twice.",
                    paused = self.paused,
                    step = repeated.label.to_string()
                ),
                fix: tr!("Claim a job in one atomic step, such as a conditional `UPDATE` or `FOR UPDATE SKIP LOCKED`."),
            });
        }
        Some(Cause {
            kind: CauseKind::OwnWorkOvertakes,
            description: tr!(
                "{paused} races with itself: work that it has started goes ahead before its `{step}` has arrived.",
                paused = self.paused,
                step = self.profile.steps()[self.trial.plan.step].name.label.to_string()
            ),
            fix: tr!("Start that work only afterwards: queue a job after the commit, and await every write."),
        })
    }

    fn lock_order(&self) -> Option<Cause> {
        let description = match self.locks.cycle(&self.trial.trace) {
            Some([wanted_by_a, wanted_by_b]) => tr!(
                "Deadlock: A holds `{first}` and waits for `{second}`, while B holds `{second}` and waits for `{first}`.",
                first = name(&wanted_by_b),
                second = name(&wanted_by_a)
            ),
            None => {
                let aborted = self.trial.trace.deadlock_victim()?;
                tr!("Deadlock: the database aborts `{step}` to break it.", step = aborted.label.to_string())
            }
        };
        Some(Cause {
            kind: CauseKind::LockOrder,
            description,
            fix: tr!("Take the locks in one order, such as sorted by key."),
        })
    }

    fn lock_not_obtained(&self) -> Option<Cause> {
        let mut refused: Option<&Key> = None;
        for (step, event) in self.locks.steps_of(&self.trial.trace, self.other) {
            match (event, refused) {
                (Some(LockEvent::Refused(key)), _) => refused = Some(key),
                (Some(LockEvent::Acquired(_)), _) => refused = None,
                (None, Some(key)) if step.took_effect() && self.is_usual_work(step) => {
                    return Some(Cause {
                        kind: CauseKind::LockNotObtained,
                        description: tr!(
                            "{other} does not obtain the lock `{key}`, but goes on to `{step}`.",
                            other = self.other,
                            key = name(key),
                            step = step.label.to_string()
                        ),
                        fix: tr!("Check the result of the acquire, and stop if it failed or timed out."),
                    });
                }
                _ => {}
            }
        }
        None
    }

    fn foreign_release(&self) -> Option<Cause> {
        let resumed = self.trial.trace.time_of(self.paused, &EventKind::Resumed)?;
        let (step, key) = self.locks.steps_of(&self.trial.trace, self.other).find_map(|(step, event)| match event {
            Some(LockEvent::Released(key)) if step.sent < resumed => {
                let holds = |actor| self.locks.held_by(actor, step.sent).any(|hold| hold.key == *key);
                (holds(self.paused) && !holds(self.other)).then_some((step, key))
            }
            _ => None,
        })?;
        Some(Cause {
            kind: CauseKind::ForeignRelease,
            description: tr!(
                "{other}'s `{step}` removes the lock `{key}`, which {paused} holds.",
                other = self.other,
                step = step.label.to_string(),
                key = name(key),
                paused = self.paused
            ),
            fix: tr!("Release only a lock that you have obtained, with a script that compares the owner token."),
        })
    }

    fn two_holders(&self) -> Option<Cause> {
        let [first, second] = self.locks.overlap()?;
        Some(Cause {
            kind: CauseKind::TwoHolders,
            description: tr!(
                "{second} takes the lock `{key}` while {first} still holds it.",
                second = second.actor,
                key = name(&first.key),
                first = first.actor
            ),
            fix: tr!("Acquire an exclusive lock in one atomic step, such as `SET key token NX PX ttl`."),
        })
    }

    fn different_keys(&self) -> Option<Cause> {
        let own = self.keys_of(self.paused);
        let others = self.keys_of(self.other);
        if own.iter().any(|key| others.contains(key)) {
            return None;
        }
        Some(Cause {
            kind: CauseKind::DifferentKeys,
            description: tr!(
                "The requests take different locks: {paused} takes `{own}`, and {other} takes `{others}`.",
                paused = self.paused,
                own = name(own.first()?),
                other = self.other,
                others = name(others.first()?)
            ),
            fix: tr!("Derive the key from the data that it protects, in one function that every code path uses."),
        })
    }

    fn no_lock(&self) -> Option<Cause> {
        let trace = &self.trial.trace;
        // A lock could hide in a message that Locklab cannot read.
        if trace.steps.iter().any(|step| step.access == Access::Unknown)
            || !trace.steps.iter().any(|step| step.took_effect())
        {
            return None;
        }
        let unlocked: Vec<Actor> = Actor::BOTH.into_iter().filter(|actor| !self.asks_for_lock(*actor)).collect();
        let description = match unlocked.as_slice() {
            [] => return None,
            [actor] => tr!("{other} takes a lock, but {actor} is not seen to take any.", other = actor.other(), actor),
            _ => tr!(
                "No lock in Redis or the database is seen to cover these steps, so {other} can run between them.",
                other = self.other
            ),
        };
        let fix = tr!(
            "Make the decision and the write one atomic operation (a conditional `UPDATE`, a unique key or a script), \
             or hold one shared lock around both."
        );
        Some(Cause { kind: CauseKind::NoLock, description, fix })
    }

    fn released_early(&self) -> Option<Cause> {
        let last = self.window.last;
        let release = (0..last).rev().find(|index| self.profile.releases(*index))?;
        if (release..last).any(|index| self.profile.acquires(index)) || !self.profile.writes(last) {
            return None;
        }
        let unprotected = &self.profile.steps()[last];
        let description = tr!(
            "{paused} releases its lock before `{step}`, so {other} can take the lock and not yet see that change.",
            paused = self.paused,
            step = unprotected.name.label.to_string(),
            other = self.other
        );
        Some(if unprotected.access == Access::Commit {
            let fix = tr!("Take the lock outside the transaction, and release it after the commit.");
            Cause { kind: CauseKind::ReleasedBeforeCommit, description, fix }
        } else {
            let fix = tr!("Release the lock only after the last write has finished. Look for a missing `await`.");
            Cause { kind: CauseKind::ReleasedBeforeWrite, description, fix }
        })
    }

    fn read_before_lock(&self) -> Option<Cause> {
        let read = &self.profile.steps()[self.window.first.checked_sub(1)?];
        let at_start = self.profile.steps()[self.window.first].sent;
        let is_locked = self.profile.locks.held_by(self.paused, at_start).next().is_some();
        let mut within = (self.window.first..=self.window.last).filter(|index| self.profile.acquires(*index));
        let locks_within = within.any(|index| {
            self.profile.locks.events[index].is_some() || self.is_relevant_lock(&self.profile.steps()[index])
        });
        if read.access != Access::Read || is_locked || !locks_within {
            return None;
        }
        let paused = self.paused;
        let step = read.name.label.to_string();
        let mut boundaries = self.profile.steps()[..self.window.first].iter().rev().map(|earlier| earlier.access);
        let boundary = boundaries.find(|access| matches!(access, Access::Begin | Access::Commit | Access::Rollback));
        let description = if boundary == Some(Access::Begin) {
            tr!(
                "{paused} runs `{step}` in a transaction before it takes the lock. That read can be stale by then, and \
                 under REPEATABLE READ so can every later one, because they share its snapshot.",
                paused,
                step
            )
        } else {
            tr!("{paused} runs `{step}` before it takes the lock, so what it read can be stale by then.", paused, step)
        };
        let fix = tr!("Read the data after taking the lock, in a transaction that begins after it.");
        Some(Cause { kind: CauseKind::ReadBeforeLock, description, fix })
    }

    /// Returns whether the other request also sends this step when it runs alone, and not only to report a busy lock.
    fn is_usual_work(&self, step: &Step) -> bool {
        self.other_profile.steps().iter().any(|usual| usual.name == step.name)
    }

    /// Returns whether a step takes a lock of the database that may be meant for the data of the race.
    ///
    /// Frameworks lock rows for their own purposes. Such a lock comes after the window opens, and is on another table.
    fn is_relevant_lock(&self, step: &Step) -> bool {
        let earlier = &self.profile.steps()[..self.window.first];
        let is_row_lock = step.label.object.contains(" FOR ");
        let is_on_table_read =
            earlier.last().is_some_and(|read| step.label.object.starts_with(&format!("{} ", read.label.object)));
        step.access == Access::Lock
            && (!is_row_lock || is_on_table_read || earlier.iter().any(|other| other.name == step.name))
    }

    /// Returns the Redis locks that `actor` took or asked for.
    fn keys_of(&self, actor: Actor) -> Vec<&Key> {
        self.locks.steps_of(&self.trial.trace, actor).filter_map(|(_, event)| event.map(LockEvent::key)).collect()
    }

    /// Returns whether `actor` used a lock of Redis or of the database.
    fn asks_for_lock(&self, actor: Actor) -> bool {
        let has_database_lock = self.trial.trace.steps_of(actor).any(|step| self.is_relevant_lock(step));
        has_database_lock || !self.keys_of(actor).is_empty()
    }
}

/// Returns a key for display, with its database unless that is the first.
pub(crate) fn name(key: &Key) -> String {
    let text = without_tokens(&key.text());
    if key.database == 0 { text } else { format!("{text} (db {})", key.database) }
}

#[cfg(test)]
mod tests {
    use std::ops::RangeInclusive;

    use locklab_history::time::Span;

    use super::*;
    use crate::test_support::{baseline, baseline_of, trace};
    use crate::trial::{Outcome, Plan};

    fn cause(baseline: &Baseline, window: RangeInclusive<usize>, steps: &str) -> Option<CauseKind> {
        let plan = Plan::new(Kind::Pause, Actor::A, *window.end());
        let trial = Trial {
            plan: plan.clone(),
            outcome: Outcome::Passed,
            trace: trace(steps),
            blocked: None,
            pause: Span::ZERO,
        };
        let window =
            Window { plan, class: Kind::Pause, first: *window.start(), last: *window.end(), has_exact_edges: true };
        find(baseline, &window, &trial).map(|cause| cause.kind)
    }

    #[test]
    fn an_unlock_before_the_commit_is_named() {
        let baseline = baseline("A SETNX l, A UPDATE t, A DEL l, A COMMIT");
        let steps = "A SETNX l, A UPDATE t, A DEL l, B SETNX l, B UPDATE t, B DEL l, B COMMIT, A COMMIT";
        assert_eq!(cause(&baseline, 3..=3, steps), Some(CauseKind::ReleasedBeforeCommit));
    }

    #[test]
    fn a_read_before_the_lock_is_named() {
        let baseline = baseline("A SELECT t, A SETNX l, A UPDATE t, A DEL l");
        let steps = "A SELECT t, A SETNX l, B SELECT t, B SETNX l, A UPDATE t, A DEL l, B SETNX l, B UPDATE t, B DEL l";
        assert_eq!(cause(&baseline, 1..=2, steps), Some(CauseKind::ReadBeforeLock));
    }

    #[test]
    fn work_without_the_lock_is_named() {
        let baseline = baseline("A SETNX l, A SELECT t, A UPDATE t, A DEL l");
        let steps = "A SETNX l, A SELECT t, B SETNX l, B SELECT t, B UPDATE t, A UPDATE t, A DEL l";
        assert_eq!(cause(&baseline, 2..=2, steps), Some(CauseKind::LockNotObtained));
    }

    #[test]
    fn different_keys_and_a_missing_lock_are_told_apart() {
        let locked = "A SETNX l, A SELECT t, A UPDATE t, A DEL l";
        for (other, kind) in [
            ("B SETNX m, B SELECT t, B UPDATE t, B DEL m", CauseKind::DifferentKeys),
            ("B SELECT t, B UPDATE t", CauseKind::NoLock),
        ] {
            let steps = format!("A SETNX l, A SELECT t, {other}, A UPDATE t, A DEL l");
            assert_eq!(cause(&baseline_of(locked, other), 2..=2, &steps), Some(kind));
        }
    }

    #[test]
    fn an_acquire_in_two_steps_has_two_holders() {
        let baseline = baseline("A GET l, A SET l, A UPDATE t, A DEL l");
        let steps = "A GET l, B GET l, B SET l, A SET l, A UPDATE t, B UPDATE t, A DEL l, B DEL l";
        assert_eq!(cause(&baseline, 1..=1, steps), Some(CauseKind::TwoHolders));
    }

    #[test]
    fn a_lock_that_is_used_correctly_gets_no_cause() {
        let baseline = baseline("A SETNX l, A SELECT t, A UPDATE t, A DEL l");
        let steps = "A SETNX l, A SELECT t, B SETNX l, A UPDATE t, A DEL l, B SETNX l, B SELECT t, B UPDATE t, B DEL l";
        assert_eq!(cause(&baseline, 2..=2, steps), None);
    }
}
