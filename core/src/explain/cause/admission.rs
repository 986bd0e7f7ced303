//! Explains why a lock admitted one client too many, although no lease is known to have ended.

use std::collections::BTreeSet;

use super::{CauseKind, Finding, command, expiry, loss};
use crate::explain::names;
use crate::explain::trace::{Hold, Trace};
use crate::history::{EventKind, KeyChange, Lease, Mode, Phase};
use crate::tr;
use crate::wire::LockId;

/// Returns the number of permits, if the lock is a semaphore.
pub fn permits(trace: &Trace, lock: LockId) -> Option<u32> {
    trace.header.locks.get(usize::from(lock.0))?.permits
}

/// Explains why `last` could join `earlier`, which are in order of entry. `lease` is that of the first, if it is known.
pub fn explain<'a>(
    trace: &Trace<'a>,
    earlier: &[&Hold<'a>],
    last: &Hold<'a>,
    lease: Option<&Lease>,
) -> Option<Finding<'a>> {
    let first = *earlier.first()?;
    let attempt = trace.last_attempt(last.client, Phase::Acquire, last.requested..last.entered);
    let race = earlier.iter().find_map(|hold| {
        let granted = match lease.filter(|lease| lease.holder == hold.client) {
            Some(lease) => lease.start,
            None => {
                trace
                    .calls(hold.client, Phase::Acquire, hold.requested..hold.entered)
                    .rfind(|call| call.wrote)?
                    .executed
            }
        };
        command::race(trace, hold.client, granted, *attempt.iter().find(|call| call.wrote)?)
    });
    if race.is_some() {
        return race;
    }
    if lease.is_none() {
        if trace.header.ttl.is_some_and(|ttl| trace.span(first.requested..last.entered) >= ttl) {
            return expiry::outlasted_ttl(trace, first, last.entered);
        }
        let lost = loss::server_fault(trace, first.client, first.requested..last.entered);
        if let Some(finding) = lost.or_else(|| earlier.iter().find_map(|hold| shared_entry(trace, hold, last.entered)))
        {
            return Some(finding);
        }
        // The expired key may have been the first holder's lease.
        let mut events = trace.events(first.requested..last.entered);
        if events.any(|(_, kind)| matches!(kind, EventKind::Key { change: KeyChange::Expired, .. })) {
            return None;
        }
    }
    let others: Vec<String> = earlier.iter().map(|hold| trace.name(hold.client)).collect();
    let claim =
        tr!("{name}'s acquire succeeded while {others} still held the lock.", name = trace.name(last.client), others);
    let leases_coexist = lease.is_some_and(|lease| lease.end > last.entered) && first.mode == last.mode;
    let first_attempt = trace.last_attempt(first.client, Phase::Acquire, first.requested..first.entered);
    let are_identical = attempt.iter().any(|call| call.is_script())
        && first.client != last.client
        && first_attempt.iter().map(|call| call.command).eq(attempt.iter().map(|call| call.command));
    let (claim, fix) = match permits(trace, last.lock) {
        _ if first.mode != last.mode => (
            claim,
            tr!(
                "Admit a writer only if there is no reader, and a reader only if there is no writer, each in one script."
            ),
        ),
        Some(permits) => (
            claim,
            tr!(
                "Count the holders and add the new one in one script, and only if there are fewer than {permits}.",
                permits
            ),
        ),
        None if leases_coexist => (
            tr!("{claim} (If this is a semaphore, declare `permits = N` in its `holder:` section.)", claim),
            tr!(
                "Make all clients compete for the same key, and refuse the lock while it has an entry of any other client."
            ),
        ),
        None if are_identical => (
            tr!("{claim} Both sent the same arguments, so the lock cannot tell them apart.", claim),
            tr!(
                "Identify the owner by a token that is unique across processes, and refuse the lock while another owner has it."
            ),
        ),
        None => (claim, CauseKind::Overwrite.fix()),
    };
    Some(CauseKind::Overwrite.at(last.entered, claim).citing(attempt).with_fix(fix))
}

/// Detects that a key which recorded `hold` together with other holders was deleted or expired before `end`.
fn shared_entry<'a>(trace: &Trace<'a>, hold: &Hold<'a>, end: usize) -> Option<Finding<'a>> {
    if hold.mode != Mode::Shared && permits(trace, hold.lock).is_none() {
        return None;
    }
    let (mut written, mut shared) = (BTreeSet::new(), BTreeSet::new());
    for (position, kind) in trace.events(0..end) {
        let EventKind::Key { node, key, record, by, change } = kind else { continue };
        let (place, is_own) = ((*node, key), *by == Some(hold.client));
        if record.is_some() {
            written.extend((is_own && position > hold.requested).then_some(place));
            shared.extend((!is_own && by.is_some()).then_some(place));
            continue;
        }
        if [written.remove(&place), shared.remove(&place)] != [true, true] || is_own || position < hold.entered {
            continue;
        }
        let ended = match by {
            Some(other) => tr!("{other} removed it", other = trace.name(*other)),
            None if matches!(change, KeyChange::Expired) => tr!("it expired"),
            None => continue,
        };
        let claim = tr!(
            "{name} shared the key \"{key}\" with other holders, and {ended} at {at}, while {name} was still in the critical section.",
            name = trace.name(hold.client),
            key = names::shorten(key),
            at = trace.time(position),
            ended
        );
        let acquire = |client| trace.calls(client, Phase::Acquire, 0..position).rfind(|call| call.wrote);
        let calls = [acquire(hold.client), by.and_then(acquire), trace.origin(position)];
        return Some(CauseKind::SharedEntry.at(position, claim).citing(calls.into_iter().flatten()));
    }
    None
}
