//! Says why a lock that worked as it should did not help.

use locklab_history::wire::LockId;
use locklab_history::{Access, ClientEvent, ClientStep};
use locklab_i18n::{Text, tr};

use super::repetition;
use crate::finding::{TracedCause, join};
use crate::trace::{Hold, Request, Trace};

/// Adds to `cause` why no lock kept the request `one` from conflicting with an `other`, earlier one, if that is known.
pub fn add_to<'a>(cause: TracedCause<'a>, trace: &Trace, one: Request, other: Request) -> TracedCause<'a> {
    if one.effect.client == other.effect.client {
        return cause;
    }
    if let Some(sentence) = useless_row_lock(trace, one).or_else(|| missing_check(trace, other, one)) {
        return cause.adding(sentence);
    }
    if !trace.header.guarantees.exclusion {
        return cause.adding(tr!("No lock kept them apart."));
    }
    match no_common_key(trace, one, other) {
        Some(reason) => cause.adding(tr!("The lock did not help, because {reason}.", reason)),
        None => cause,
    }
}

/// Says why a lock that two clients held in turn did not stop the `repeat` of a job.
fn missing_check(trace: &Trace, first: Request, repeat: Request) -> Option<Text> {
    let (earlier, later) = (trace.hold_of(first.effect)?, trace.hold_of(repeat.effect)?);
    let job = repeat.effect.id.filter(|id| first.effect.id == Some(*id))?.operation.job()?;
    if !trace.header.guarantees.exclusion || earlier.lock != later.lock || later.entered < earlier.left {
        return None;
    }
    let mut requests = trace.requests(later.entered..repeat.position).map(|request| request.effect);
    let has_looked = requests.any(|it| (it.client, it.cell, it.access) == (later.client, job, Access::Read));
    let clock = repetition::slow_clock(trace, [earlier.client, later.client], earlier.left..later.entered);
    let gap = (!has_looked).then(|| {
        tr!(
            "{name} got the lock afterwards, and did not check whether the job was done.",
            name = trace.name(later.client)
        )
    });
    clock.into_iter().chain(gap).reduce(|first, second| join(&first, &second))
}

/// Says why the `FOR UPDATE` of the read behind an `update` kept nobody out, if it had one.
pub fn useless_row_lock(trace: &Trace, update: Request) -> Option<Text> {
    let read = trace.base_of(update)?;
    let mut steps = trace
        .client_events(read.effect.client, 0..trace.sent(read)?)
        .rev()
        .filter_map(|(_, event)| if let ClientEvent::Step { step } = event { Some(*step) } else { None });
    let ClientStep::Read { for_update: true, .. } = steps.next()? else { return None };
    if trace.header.resource_of(read.effect.cell).kind.inserts_rows() {
        return Some(tr!("`FOR UPDATE` did not help, because the row did not exist yet."));
    }
    let mut until_update = trace.client_events(read.effect.client, read.position..trace.sent(update)?);
    if until_update.any(|(_, event)| *event == ClientEvent::Step { step: ClientStep::Commit }) {
        return Some(tr!("`FOR UPDATE` did not help, because its lock ended with the commit, before the write."));
    }
    let is_autocommit =
        steps.find(|it| matches!(it, ClientStep::Begin | ClientStep::Commit)) != Some(ClientStep::Begin);
    is_autocommit
        .then(|| tr!("`FOR UPDATE` did not help, because outside a transaction its lock ends with the statement."))
}

/// Names the keys under which two clients made their requests, as a clause, if they shared none.
pub fn no_common_key(trace: &Trace, one: Request, other: Request) -> Option<Text> {
    let (one, other) = (trace.hold_of(one.effect)?, trace.hold_of(other.effect)?);
    let shares_key = keys_during(trace, one).any(|key| keys_during(trace, other).any(|it| it == key));
    (one.client != other.client && !shares_key).then(|| different_keys(trace, one, other))
}

/// Names the keys of two critical sections, as a clause.
pub fn different_keys(trace: &Trace, one: &Hold, other: &Hold) -> Text {
    let [first, second] = [one, other].map(|hold| trace.header.locks[usize::from(hold.lock.0)].key.as_str());
    let [name, rival] = [one, other].map(|hold| trace.name(hold.client));
    tr!("they held different locks ({name} had `{first}`, and {rival} had `{second}`)", name, first, rival, second)
}

/// Iterates over the locks that the client of `own` held at some time during `own`.
fn keys_during(trace: &Trace, own: &Hold) -> impl Iterator<Item = LockId> {
    let holds = trace.holds.iter().filter(|hold| hold.client == own.client);
    holds.filter(|hold| hold.entered < own.left && own.entered < hold.left).map(|hold| hold.lock)
}
