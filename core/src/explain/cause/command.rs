//! Explains why a command was able to remove or change a lease that was in use.

use super::{CauseKind, Finding, expiry, loss};
use crate::explain::names;
use crate::explain::trace::{Call, Trace};
use crate::history::{ClientEvent, EventKind, FaultEvent, Lease, LockEvent, Machine, NEVER, Phase};
use crate::time::Span;
use crate::tr;
use crate::wire::{ClientId, RecordValue, Reply};

/// Explains the grant event at `position`, which ended `lease` or changed its expiry.
pub fn interference<'a>(trace: &Trace<'a>, lease: &Lease, position: usize) -> Option<Finding<'a>> {
    let Some(call) = trace.origin(position) else {
        return operator(trace, lease, position).or_else(|| (position == lease.end).then(|| loss::lost(trace, lease)));
    };
    let (name, holder, operation) = (trace.name(call.client), trace.name(lease.holder), names::phase(call.phase));
    if call.client == lease.holder {
        return Some(repeated(trace, call).unwrap_or_else(|| self_removal(trace, call, position)));
    }
    let is_takeover = call.phase == Phase::Acquire && position == lease.end;
    let skew = is_takeover.then(|| fast_clock(trace, lease, call)).flatten();
    if let Some(finding) = other_lock(trace, lease, call, position)
        .or(skew)
        .or_else(|| race(trace, lease.holder, lease.start, call))
        .or_else(|| shared_token(trace, lease, call))
    {
        return Some(finding);
    }
    if is_takeover {
        return Some(takeover(trace, lease, call, position));
    }
    let earlier = trace.lock_events(call.client, 0..call.sent).rfind(|(_, event)| **event != LockEvent::Releasing);
    let operation = match earlier {
        Some((_, LockEvent::AcquireFailed { .. })) => {
            tr!("{operation} after a failed acquire", operation)
        }
        _ => operation,
    };
    let claim = tr!(
        "{name}'s {operation} {changed} {holder}'s lock, because no owner check stopped it.",
        name,
        operation,
        changed = names::change(lease, position),
        holder
    );
    let finding = CauseKind::NoOwnerCheck.at(position, claim).citing(preceding_read(trace, call)).citing([call]);
    Some(match call.phase {
        Phase::Acquire => finding.with_fix(tr!(
            "Write the value and the TTL only if the attempt wins the lock, as SET with NX and PX does."
        )),
        _ => finding,
    })
}

/// Describes an acquire that overwrote a valid lease.
pub fn takeover<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, position: usize) -> Finding<'a> {
    let (name, holder) = (trace.name(call.client), trace.name(lease.holder));
    let claim = tr!("{name}'s acquire took the lock away from {holder}, whose lease was still valid.", name, holder);
    CauseKind::Overwrite.at(position, claim).citing(preceding_read(trace, call)).citing([call])
}

/// Detects a change by a client that has only ever used other locks.
fn other_lock<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, position: usize) -> Option<Finding<'a>> {
    let uses_lock = |(_, kind): (usize, &EventKind)| matches!(kind, EventKind::Client { client, event: ClientEvent::Lock { lock, .. } } if (*client, *lock) == (call.client, lease.lock));
    let claim = tr!(
        "{name}'s {operation} of another lock {changed} {holder}'s lock.",
        name = trace.name(call.client),
        operation = names::phase(call.phase),
        changed = names::change(lease, position),
        holder = trace.name(lease.holder)
    );
    let fix = tr!("Give each lock its own key and change only that key. A key has only one TTL.");
    (trace.header.locks.len() > 1 && !trace.events(0..position).any(uses_lock))
        .then(|| CauseKind::SharedEntry.at(position, claim).citing([call]).with_fix(fix))
}

fn self_removal<'a>(trace: &Trace<'a>, call: Call<'a>, position: usize) -> Finding<'a> {
    let claim = tr!(
        "{name}'s own {operation} command removed its lock while {name} still relied on it.",
        name = trace.name(call.client),
        operation = names::phase(call.phase)
    );
    let finding = CauseKind::SelfRemoval.at(position, claim).citing([call]);
    match call.phase {
        Phase::Renew => finding.with_fix(tr!(
            "Check the expiry that the renewal sets: a TTL of zero or less, or a time in the past, deletes the key."
        )),
        _ => finding,
    }
}

fn operator<'a>(trace: &Trace<'a>, lease: &Lease, position: usize) -> Option<Finding<'a>> {
    let (_, FaultEvent::Operator { command, .. }) = trace.faults(lease.start..position).next_back()? else {
        return None;
    };
    let claim = tr!(
        "An operator's `{command}` {changed} {holder}'s lock at {at}.",
        command = names::command(trace.header, command, None),
        changed = names::change(lease, position),
        holder = trace.name(lease.holder),
        at = trace.time(position)
    );
    Some(CauseKind::Operator.at(position, claim))
}

/// Returns the commands that the same operation executed on the same server before `call`, latest first.
fn predecessors<'a>(trace: &Trace<'a>, call: Call<'a>) -> impl Iterator<Item = Call<'a>> {
    let start = trace.lock_events(call.client, 0..call.sent).rfind(|(_, event)| match event {
        LockEvent::Renewed { .. } => call.phase == Phase::Renew,
        LockEvent::Releasing => call.phase == Phase::Release,
        event => **event == LockEvent::Acquiring,
    });
    let earlier = trace.calls(call.client, call.phase, start.map_or(0, |(position, _)| position)..call.sent);
    earlier.rev().filter(move |other| other.node == call.node && other.executed != NEVER && !other.is_housekeeping())
}

fn preceding_read<'a>(trace: &Trace<'a>, call: Call<'a>) -> Option<Call<'a>> {
    let is_queued = |other: &Call| matches!(other.reply, Some(Reply::Status(_)));
    let previous = predecessors(trace, call).find(|other| other.wrote || !is_queued(other))?;
    (!previous.wrote && !previous.is_error() && !previous.command.is_like(call.command)).then_some(previous)
}

/// Detects that `holder` got the lock, at `granted`, between another client's check and the command that relied on it.
pub fn race<'a>(trace: &Trace<'a>, holder: ClientId, granted: usize, call: Call<'a>) -> Option<Finding<'a>> {
    let check = preceding_read(trace, call).filter(|check| (check.executed..call.executed).contains(&granted))?;
    let claim = tr!(
        "{name}'s {operation} checks the lock and changes it in separate commands, and {holder} acquired it in between, at {at}.",
        name = trace.name(call.client),
        operation = names::phase(call.phase),
        holder = trace.name(holder),
        at = trace.time(granted)
    );
    Some(CauseKind::CheckThenAct.at(call.executed, claim).citing([check, call]))
}

/// Detects that one operation executed `call` twice, and that both executions changed the lock.
pub fn repeated<'a>(trace: &Trace<'a>, call: Call<'a>) -> Option<Finding<'a>> {
    let first = predecessors(trace, call).find(|first| call.wrote && first.wrote && first.command == call.command)?;
    let claim = tr!(
        "One {operation} by {name} reached the server twice, and the server applied it both times.",
        name = trace.name(call.client),
        operation = names::phase(call.phase)
    );
    Some(CauseKind::RepeatedCommand.at(call.executed, claim).citing([first, call]))
}

/// Detects that another client's command presented the token that identifies the holder of `lease`.
pub fn shared_token<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<Finding<'a>> {
    let creator = trace.creator(lease)?;
    let check = preceding_read(trace, call);
    let own_acquire = trace.calls(call.client, Phase::Acquire, 0..call.sent).rfind(|acquire| acquire.wrote);
    let is_presented = |token: &&String| {
        let was_read = check.and_then(|check| check.reply?.text()).as_ref() == Some(*token);
        // A plain acquire command stores its value without comparing it.
        let compares = call.phase != Phase::Acquire || (call.wrote && call.is_script());
        (compares && has_value(&call, token))
            || check.is_some_and(|check| has_value(&check, token))
            || (was_read && own_acquire.is_some_and(|acquire| has_value(&acquire, token)))
    };
    let stored = trace.events(creator.executed..lease.start).flat_map(|(_, kind)| match kind {
        EventKind::Key { record: Some(record), .. } => match &record.value {
            RecordValue::Text(text) => vec![text],
            RecordValue::Fields(fields) => fields.keys().chain(fields.values()).collect(),
            RecordValue::List(items) => items.iter().collect(),
            RecordValue::Scores(members) => members.iter().map(|(member, _)| member).collect(),
        },
        _ => Vec::new(),
    });
    let is_key = |value: &str| trace.header.locks.iter().any(|lock| lock.key == value);
    let token = stored.filter(|value| has_value(&creator, value) && !is_key(value)).find(is_presented)?;
    let claim = tr!(
        "{name} and {holder} used the same owner token, \"{token}\", so {name}'s {operation} treated {holder}'s lock as its own.",
        name = trace.name(call.client),
        holder = trace.name(lease.holder),
        token = names::shorten(token),
        operation = names::phase(call.phase)
    );
    Some(CauseKind::SharedToken.at(call.executed, claim).citing([creator, call]).citing(check))
}

/// Returns whether `value` is among the arguments that follow the command's key.
fn has_value(call: &Call, value: &str) -> bool {
    let literal = if call.command.is_sql() { format!("'{value}'") } else { value.to_owned() };
    let mut args = call.command.args().iter().skip(if call.is_script() { 3 } else { 2 });
    args.any(|arg| arg.to_string_lossy().trim_matches([',', '(', ')']) == literal)
}

/// Detects a takeover by a client that sends timestamps, and by whose clock the lease had expired.
fn fast_clock<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<Finding<'a>> {
    let term = lease.last_term();
    let taker = expiry::clock_offset(trace, Machine::Client(call.client), call.sent);
    let skew = taker.saturating_sub(expiry::clock_offset(trace, Machine::Client(lease.holder), term.position));
    let skew = Span(u64::try_from(skew).ok().filter(|skew| *skew > 0)?);
    let age = trace.span(term.position..call.executed);
    let length = trace.length(term).into_iter().chain(trace.header.ttl).min().unwrap_or(Span::ZERO);
    let large_numbers = |call: Call| -> Vec<u64> {
        let text = call.command.to_string();
        let numbers = text.split(|char: char| !char.is_ascii_digit()).filter_map(|digits| digits.parse().ok());
        numbers.filter(|number| *number >= 10).collect()
    };
    let sends_time = trace.origin(term.position).map(large_numbers) != Some(large_numbers(call));
    let claim = tr!(
        "{name}'s clock was {skew} ahead of {holder}'s, so {name} treated {holder}'s valid lease as expired and took the lock.",
        name = trace.name(call.client),
        holder = trace.name(lease.holder),
        skew
    );
    (sends_time && age + skew + expiry::TOLERANCE >= length)
        .then(|| CauseKind::ClientClock.at(lease.end, claim).citing(preceding_read(trace, call)).citing([call]))
}
