//! Sentences about the start, the changes and the end of a lease, each with the command behind it.
//!
//! A [`Term`] is one expiry that a lease was given, and a [`Hold`] is a critical section.

use locklab_history::wire::{ClientId, LockId};
use locklab_history::{GrantEnd, GrantEvent, Lease, Mode, Phase, Term, Token};
use locklab_i18n::{Text, tr};

use super::explainer::{Explainer, RepeatedTopic};
use super::names;
use super::trace::{Hold, Trace};

/// Describes a grant event.
pub fn describe(explainer: &mut Explainer, position: usize, lock: LockId, event: &GrantEvent) -> Option<Text> {
    let trace = explainer.trace;
    let lease = trace.leases.find(lock, event.grant()).filter(|lease| explainer.is_in_scope(lease.holder))?;
    let (clause, call) = match *event {
        GrantEvent::Granted { mode, .. } => (describe_start(explainer, lease, mode)?, trace.creator(lease)),
        GrantEvent::ExpiryChanged { by, .. } => {
            let index = lease.terms.binary_search_by_key(&position, |term| term.position).ok()?;
            (describe_change(explainer, lease, lease.terms[index])?, by.and(trace.call_behind(position)))
        }
        GrantEvent::Ended { reason, by, .. } => {
            (describe_end(explainer, lease, reason, by)?, trace.call_behind(position))
        }
    };
    Some(explainer.sentence(position, &clause, call))
}

/// Describes the grant of `lease`, and names the clients that were still in the critical section.
fn describe_start(explainer: &mut Explainer, lease: &Lease, mode: Mode) -> Option<Text> {
    let trace = explainer.trace;
    let later = &trace.holds[trace.holds.partition_point(|hold| hold.entered < lease.start)..];
    let mut during = later.iter().take_while(|hold| hold.entered < lease.end);
    let hold = during.find(|hold| hold.client == lease.holder && hold.lock == lease.lock && hold.acquired);
    // A grant that leads to no critical section can recur with every retry, so only the first is described.
    if hold.is_none() && !explainer.mention_once(lease.holder, RepeatedTopic::UnusedGrant) {
        return None;
    }
    let mut terms = match trace.term_length(&lease.terms[0]) {
        Some(length) => tr!("a lease of {length}", length),
        None => tr!("no TTL"),
    };
    if let Some(Token::Fencing(token)) = hold.and_then(|hold| hold.token) {
        terms = tr!("{terms} and fencing token {token}", terms, token);
    }
    let clients = explainer.state.iter_clients().map(|(client, _)| client);
    let others: Vec<ClientId> = clients
        .filter(|client| {
            is_in_conflict(explainer, *client, lease, mode) && !is_leaving(explainer, *client, lease, hold)
        })
        .collect();
    if !others.is_empty() {
        let others = names::clients(trace.header, &others);
        terms = tr!("{terms}, while {others} remained in the critical section", terms, others);
    }
    let name = trace.name(lease.holder);
    let key = names::key_suffix(trace.header, lease.lock);
    let place = if trace.header.uses_quorum() { tr!(" on a majority of the nodes") } else { Text::default() };
    Some(match hold {
        Some(_) => tr!("{name} acquired the lock{key}{place} with {terms}", name, key, place, terms),
        None => tr!("{name} was granted the lock{key}{place} with {terms}", name, key, place, terms),
    })
}

/// Returns whether another `client` is in a critical section that excludes a grant of `lease` in `mode`.
fn is_in_conflict(explainer: &Explainer, client: ClientId, lease: &Lease, mode: Mode) -> bool {
    let Some(section) = explainer.state.section(client, lease.lock) else { return false };
    client != lease.holder && (section.mode == Mode::Exclusive || mode == Mode::Exclusive)
}

/// Returns whether `client` leaves its critical section at the instant at which `lease` is granted.
///
/// The checker sees no overlap in that case, unless the `new` critical section ends before the old one does.
fn is_leaving(explainer: &Explainer, client: ClientId, lease: &Lease, new: Option<&Hold>) -> bool {
    let trace = explainer.trace;
    let Some(old) = trace.hold_at(client, Some(lease.lock), lease.start) else { return false };
    let ends_now = trace.history.events.get(old.left).is_some_and(|left| left.at <= explainer.state.now);
    ends_now && new.is_none_or(|new| new.left >= old.left)
}

/// Returns the phase of the command that set `term`.
fn phase_of(trace: &Trace, term: &Term) -> Option<Phase> {
    trace.call_behind(term.position).map(|call| call.phase)
}

/// Describes a change of the expiry. Repeated changes, such as renewals, get one sentence that also dates the last.
fn describe_change(explainer: &mut Explainer, lease: &Lease, term: Term) -> Option<Text> {
    let trace = explainer.trace;
    let phase = phase_of(trace, &term);
    // On a quorum, the expiry moves with each node that an acquire or a release reaches. That is not worth a sentence.
    let is_vote = trace.header.uses_quorum() && term.by == Some(lease.holder) && phase != Some(Phase::Renew);
    // A stopped server has no expiry times until it restarts.
    let is_suspended = term.by.is_none() && term.expires_at.is_none();
    let topic = RepeatedTopic::Change(lease.lock, term.by, phase);
    if is_vote || is_suspended || !explainer.mention_once(lease.holder, topic) {
        return None;
    }
    let holder = trace.name(lease.holder);
    let result = match term.expires_at {
        Some(at) => tr!("to expire at {at}", at),
        None => tr!("never to expire"),
    };
    let (Some(by), Some(operation)) = (term.by, phase.map(names::phase)) else {
        return Some(tr!("{holder}'s lease was now due {result}", holder, result));
    };
    let last = lease.terms.iter().rfind(|later| later.by == term.by && phase_of(trace, later) == phase)?;
    let repeats = match last.since {
        at if at == term.since => Text::default(),
        at => tr!(" (and moved it again, most recently at {at})", at),
    };
    let whose = if by == lease.holder { tr!("its") } else { tr!("{holder}'s", holder) };
    Some(tr!(
        "{name}'s {operation} set {whose} lease{key} {result}{repeats}",
        name = trace.name(by),
        key = names::key_suffix(trace.header, lease.lock),
        operation,
        whose,
        result,
        repeats
    ))
}

fn describe_end(explainer: &mut Explainer, lease: &Lease, reason: GrantEnd, by: Option<ClientId>) -> Option<Text> {
    let trace = explainer.trace;
    let holder = trace.name(lease.holder);
    let key = names::key_suffix(trace.header, lease.lock);
    let is_waiting = explainer.state.client(lease.holder)?.waiting.is_some();
    let is_inside = explainer.state.section(lease.holder, lease.lock).is_some();
    // A client that is still acquiring can gain and lose a grant with every retry, so only the first end is described.
    if is_waiting && !is_inside && !explainer.mention_once(lease.holder, RepeatedTopic::UnusedGrantEnd) {
        return None;
    }
    let clause = match (reason, by.and(trace.call_behind(lease.end))) {
        (GrantEnd::Expired, _) => tr!("{holder}'s lease{key} expired", holder, key),
        (GrantEnd::Lost, _) => tr!("{holder}'s lock{key} was lost", holder, key),
        (GrantEnd::Removed, None) => tr!("{holder}'s lock{key} was removed", holder, key),
        (GrantEnd::Removed, Some(call)) if call.client == lease.holder && call.phase == Phase::Release => {
            tr!("{holder} released the lock{key}", holder, key)
        }
        (GrantEnd::Removed, Some(call)) => tr!(
            "{name}'s {operation} removed {holder}'s lock{key}",
            name = trace.name(call.client),
            operation = names::phase(call.phase),
            holder,
            key
        ),
    };
    Some(if explainer.state.is_paused(lease.holder) {
        tr!("{clause} while {holder} was still paused", clause, holder)
    } else if is_inside {
        tr!("{clause} while {holder} was still in the critical section", clause, holder)
    } else {
        clause
    })
}
