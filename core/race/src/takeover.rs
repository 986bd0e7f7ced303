//! Recognizes a lease that ran out by itself during a trial.
//!
//! Locklab keeps the TTLs of Redis from running out during a pause, but not a deadline in a value or in an SQL table.
//! The failure is then the limit of a lease. That turns a race into exit code 0, so it needs direct evidence: the other
//! request got the same lock, and only time let it in.

use locklab_history::time::Span;

use crate::baseline::Baseline;
use crate::locks::LockUse;
use crate::step::{Access, Step};
use crate::trace::EventKind;
use crate::trial::Trial;

/// Attempts that span less time may just have tried one row after another.
const MIN_POLLING: Span = Span::from_millis(100);

/// The same for a single attempt that is followed by a wait.
const MIN_WAIT: Span = Span::from_secs(1);

/// Returns the step with which one request took over the other's lease.
pub(crate) fn takeover<'a>(baseline: &Baseline, trial: &'a Trial) -> Option<&'a Step> {
    admitted_by_time(trial).or_else(|| after_ttl(&baseline.lock_use(&trial.trace), trial))
}

/// Returns a write that the other request had been unable to make, although nobody has written anything since. The
/// paused request must have written the same key or table.
fn admitted_by_time(trial: &Trial) -> Option<&Step> {
    let paused = trial.plan.actor;
    let resumed = trial.trace.time_of(paused, &EventKind::Resumed)?;
    let before_resume = || trial.trace.steps.iter().filter(|step| step.answered.is_some_and(|at| at < resumed));
    let mut without_effect: Vec<&Step> = Vec::new();
    for step in before_resume().filter(|step| step.access != Access::Commit) {
        if !step.took_effect() {
            without_effect.push(step);
            continue;
        }
        without_effect.retain(|earlier| earlier.actor == step.actor && is_same_object(earlier, step));
        let is_held =
            before_resume().any(|held| held.actor == paused && held.took_effect() && is_same_object(held, step));
        if step.actor != paused && is_held && has_waited_for(step, &without_effect) {
            return Some(step);
        }
        without_effect.clear();
    }
    None
}

/// Returns whether the `attempts` on the object of `write` show that it had to wait for a deadline.
fn has_waited_for(write: &Step, attempts: &[&Step]) -> bool {
    let same: Vec<&Step> = attempts
        .iter()
        .copied()
        .filter(|attempt| attempt.label == write.label && attempt.is_conditional == write.is_conditional)
        .collect();
    if write.is_conditional {
        return !same.is_empty();
    }
    if write.keys.is_empty() {
        return is_polling(&same, write);
    }
    // A client that reads the deadline itself then deletes or replaces the key. One that never looks just steals it.
    let reads: Vec<&Step> = attempts.iter().copied().filter(|attempt| !attempt.is_conditional).collect();
    reads.len() < attempts.len() && is_polling(&reads, write)
}

fn is_polling(attempts: &[&Step], write: &Step) -> bool {
    let min_span = if attempts.len() > 1 { MIN_POLLING } else { MIN_WAIT };
    attempts.first().is_some_and(|first| write.sent.since(first.sent) >= min_span)
}

fn is_same_object(first: &Step, second: &Step) -> bool {
    first.label.service == second.label.service && first.label.object == second.label.object
}

/// Returns an acquire of a lock that the other request had not released, and whose TTL had passed.
fn after_ttl<'a>(locks: &LockUse, trial: &'a Trial) -> Option<&'a Step> {
    let taken = locks.holds.iter().find(|second| {
        let mut earlier = locks.holds.iter().filter(|first| first.actor != second.actor && first.key == second.key);
        earlier.any(|first| {
            let is_unreleased = first.has_expired || first.until.is_none_or(|until| until > second.from);
            is_unreleased && first.deadline.is_some_and(|deadline| deadline <= second.from)
        })
    })?;
    trial.trace.steps.iter().find(|step| step.delivered == Some(taken.from))
}

#[cfg(test)]
mod tests {
    use locklab_history::time::Time;

    use super::*;
    use crate::test_support::{baseline, trace};
    use crate::{Actor, Event, Kind, Outcome, Plan, Reply};

    /// Returns whether `steps` have a takeover, if A is paused throughout and B's first `UPDATE` changes no row.
    /// The last step comes after `wait`.
    fn is_takeover(steps: &str, wait: Span) -> bool {
        let mut trace = trace(steps);
        trace.events.push(Event { at: Time::NEVER, actor: Actor::A, kind: EventKind::Resumed });
        if let Some(update) = trace.steps.iter_mut().find(|step| step.actor == Actor::B && step.label.verb == "UPDATE")
        {
            update.reply = Some(Reply::Rows(0));
        }
        trace.steps.last_mut().unwrap().sent += wait;
        let plan = Plan::new(Kind::Pause, Actor::A, 1);
        let trial = Trial { plan, outcome: Outcome::Passed, trace, blocked: None, pause: Span::ZERO };
        takeover(&baseline("A SETNX l, A DEL l"), &trial).is_some()
    }

    #[test]
    fn a_lease_in_a_table_is_taken_over_when_a_refused_update_succeeds() {
        let steps = "A UPDATE leases, B UPDATE leases, B UPDATE leases";
        assert!(is_takeover(steps, Span::from_secs(2)) && !is_takeover(steps, Span::from_millis(150)));
    }

    #[test]
    fn a_waiter_takes_a_key_over_only_if_it_has_read_its_deadline() {
        let wait = Span::from_secs(2);
        assert!(is_takeover("A SETNX l, B SETNX l, B GET l, B SETNX l, B GET l, B SET l", wait));
        assert!(!is_takeover("A SETNX l, B SETNX l, B SETNX l, B SET l", wait));
    }

    #[test]
    fn a_waiter_that_deletes_the_lock_has_not_outlasted_it() {
        assert!(!is_takeover("A SETNX l, B SETNX l, B DEL l, B SETNX l", Span::from_secs(2)));
    }
}
