//! Explains a failure in which a request could not get a lock: a deadlock, or a lock that was left behind.

use locklab_core::i18n::tr;

use super::{CauseKind, Evidence, Fact};
use crate::exclusion::finds_taken;
use crate::locks::LockAction;
use crate::trace::RequestEventKind;

/// Returns a sentence of the report for each of the two problems that the trace shows.
pub(super) fn unavailable_locks(evidence: &Evidence) -> Vec<Fact> {
    deadlock(evidence).into_iter().chain(left_behind(evidence)).collect()
}

/// Explains a deadlock, either between two Redis locks or one that a database has detected.
fn deadlock(evidence: &Evidence) -> Option<Fact> {
    let trace = evidence.trace;
    let fact = match evidence.baseline.lock_use(trace).cycle(trace) {
        Some([held_by_a, held_by_b]) => {
            let text = tr!(
                "Deadlock: A holds `{first}` and waits for `{second}`, while B holds `{second}` and waits for `{first}`.",
                first = held_by_a.text(),
                second = held_by_b.text()
            );
            Fact::new(text, [held_by_a.acquire, held_by_b.acquire])
        }
        None => {
            let aborted = trace.deadlock_victim()?;
            Fact::new(
                tr!("Deadlock: the database aborts `{step}` to break it.", step = evidence.step_text(aborted)),
                [aborted],
            )
        }
    };
    Some(fact.mistake(CauseKind::LockOrder, tr!("Take the locks in one order, such as sorted by key.")))
}

/// Explains a lock that a request still held when it ended, and that the other request then failed to acquire.
fn left_behind(evidence: &Evidence) -> Option<Fact> {
    let trace = evidence.trace;
    let locks = evidence.baseline.lock_use(trace);
    let hold = locks.holds.iter().filter(|hold| hold.until.is_none()).find(|hold| {
        let refusal = LockAction::Refused(hold.key.clone());
        let mut refused = locks.steps_of(trace, hold.actor.other()).filter(|(step, event)| {
            *event == Some(&refusal) || (evidence.locks.holds.contains(hold) && finds_taken(step, *event, hold))
        });
        trace.ending(hold.actor).is_some_and(|(ended, _)| refused.any(|(step, _)| step.sent > ended))
    })?;
    let holder = hold.actor;
    let other = holder.other();
    let key = hold.text();
    let injected_error = trace
        .events
        .iter()
        .find_map(|event| if let RequestEventKind::Failed(index) = event.kind { Some(index) } else { None });
    let text = match injected_error.map(|index| evidence.step_text(index)) {
        Some(step) => tr!(
            "When `{step}` fails, {holder} does not release `{key}`, and that lock keeps {other} out.",
            step,
            holder,
            key,
            other
        ),
        None => tr!("{holder} ends without releasing `{key}`, and that lock keeps {other} out.", holder, key, other),
    };
    let fix = tr!("Release the lock in a `finally` block, or with `with` or `defer`.");
    Some(Fact::new(text, [hold.acquire]).mistake(CauseKind::LockLeftBehind, fix))
}
