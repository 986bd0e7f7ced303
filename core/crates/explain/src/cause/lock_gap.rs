//! Names what is missing if two clients had no lock in common.

use locklab_i18n::{Text, tr};

use crate::finding::TracedCause;
use crate::trace::{Hold, Request, Trace};

/// Adds to `cause` that the clients of two requests had no lock, or different ones, if that is so.
pub fn add_to<'a>(cause: TracedCause<'a>, trace: &Trace, one: Request, other: Request) -> TracedCause<'a> {
    if one.effect.client == other.effect.client {
        return cause;
    }
    if !trace.header.guarantees.exclusion {
        return cause.adding(tr!("No lock kept them apart."));
    }
    match trace.hold_of(one.effect).zip(trace.hold_of(other.effect)) {
        Some((one, other)) if !has_taken_key_of(trace, one, other) && !has_taken_key_of(trace, other, one) => {
            cause.adding(tr!("The lock did not help, because {reason}.", reason = different_keys(trace, one, other)))
        }
        _ => cause,
    }
}

/// Names the keys of two critical sections, as a clause.
pub fn different_keys(trace: &Trace, one: &Hold, other: &Hold) -> Text {
    let [first, second] = [one, other].map(|hold| trace.header.locks[usize::from(hold.lock.0)].key.as_str());
    let [name, rival] = [one, other].map(|hold| trace.name(hold.client));
    tr!("they held different locks ({name} had `{first}`, and {rival} had `{second}`)", name, first, rival, second)
}

/// Returns whether the client of `own` also held the lock of `other` at some time during `own`.
fn has_taken_key_of(trace: &Trace, own: &Hold, other: &Hold) -> bool {
    let mut holds = trace.holds.iter().filter(|hold| (hold.client, hold.lock) == (own.client, other.lock));
    holds.any(|hold| hold.entered < own.left && own.entered < hold.left)
}
