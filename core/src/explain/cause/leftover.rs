//! Explains why a lease remained after its holder had stopped using it.

use super::{CauseKind, Finding, command, expiry};
use crate::check::{Manner, Property, Report, Violation};
use crate::explain::names;
use crate::explain::trace::{Call, Trace};
use crate::history::{ClientEvent, EventKind, FaultEvent, Lease, LeaveReason, LockEvent, LockFailure, NEVER, Phase};
use crate::i18n::Text;
use crate::tr;
use crate::wire::Reply;

/// Explains a violation of `no-leak`.
pub fn leak<'a>(trace: &Trace<'a>, lease: &Lease, violation: &Violation) -> Option<Finding<'a>> {
    let (holder, name, end) = (lease.holder, trace.name(lease.holder), violation.event + 1);
    let until = names::until(violation);
    let attempt = |phase| trace.last_attempt(holder, phase, lease.start..end);
    let finding = match violation.manner? {
        Manner::IneffectiveRelease => {
            let claim = tr!("{name} held the lock, but its release left the lease in place {until}.", name, until);
            let twice = attempt(Phase::Acquire).into_iter().find_map(|call| command::repeated(trace, call));
            let release = attempt(Phase::Release);
            let position = release.last().map_or(violation.event, Call::position);
            twice
                .or_else(|| counted_attempt(trace, lease, *release.last()?))
                .unwrap_or_else(|| CauseKind::IneffectiveRelease.at(position, claim).with_fix(release_fix(&release)))
                .citing(release)
        }
        Manner::OwnKey => {
            let claim = tr!(
                "{name} was refused by its own key: its earlier attempt had taken the lock, which then stayed unused {until}.",
                name,
                until
            );
            let creator = trace.creator(lease)?;
            let later = trace.calls(holder, Phase::Acquire, lease.start..end);
            let refused = later.filter(|call| !call.wrote && call.reply.is_some());
            let retry = refused.min_by_key(|call| !call.command.is_like(creator.command))?;
            let finding = CauseKind::OwnKey.at(retry.position(), claim).citing([retry]);
            let follows_directly = trace.calls(holder, Phase::Acquire, lease.start..retry.sent).next().is_none();
            let was_misread = creator.received < retry.sent
                && creator.failed == NEVER
                && !creator.is_error()
                && follows_directly
                && !trace.header.uses_quorum();
            if was_misread { finding.with_fix(misread_reply_fix()) } else { finding }
        }
        Manner::FailedAcquire => {
            let claim = tr!(
                "{name}'s acquire reported failure after it had taken the lock, and left the lease in place {until}.",
                name,
                until
            );
            let unexpected = LockEvent::AcquireFailed { reason: LockFailure::Error(LockFailure::UNEXPECTED.into()) };
            let was_misread = trace.lock_events(holder, lease.start..end).any(|(_, event)| *event == unexpected);
            CauseKind::NoRollback
                .at(violation.event, claim)
                .with_fix(if was_misread { misread_reply_fix() } else { CauseKind::NoRollback.fix() })
                .citing(attempt(Phase::Acquire).pop())
                .citing(attempt(Phase::Release))
        }
        Manner::RenewedAfterWork => {
            let (kind, ending) = departure(trace, lease);
            let kind = if kind == CauseKind::NoUnlock { kind } else { CauseKind::RenewedAfterRelease };
            let claim = tr!("{ending}, and its renewals kept the unused lock alive {until}.", ending, until);
            return Some(kind.at(violation.event, claim).citing(attempt(Phase::Release)).citing(attempt(Phase::Renew)));
        }
        Manner::Removed | Manner::Extended | Manner::Shortened => return None,
    };
    Some(finding.citing(trace.creator(lease)))
}

fn misread_reply_fix() -> Text {
    tr!("Check how the acquire reads its replies: it treated one as a failure although it had taken the lock.")
}

/// Detects a counter that `release` could not bring to zero, because another client's attempt had also changed it.
fn counted_attempt<'a>(trace: &Trace<'a>, lease: &Lease, release: Call<'a>) -> Option<Finding<'a>> {
    let creator = trace.creator(lease).filter(|creator| release.wrote && creator.command.name().contains("INCR"))?;
    let mut during = trace.calls.iter().filter(|call| (lease.start..release.executed).contains(&call.executed));
    let attempt = during
        .rfind(|call| call.client != lease.holder && call.wrote)
        .filter(|call| call.command == creator.command)?;
    let claim = tr!(
        "{name}'s refused attempt also changed the counter and had not been undone, so {holder}'s release did not free the lock.",
        name = trace.name(attempt.client),
        holder = trace.name(lease.holder)
    );
    Some(CauseKind::NoRollback.at(attempt.executed, claim).citing([*attempt]).with_fix(CauseKind::Overwrite.fix()))
}

/// Detects a lease that a queue handed to a client which had already given up.
fn left_in_queue<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    trace.origin(lease.start).filter(|call| call.client != lease.holder)?;
    let (gave_up, event) = trace.lock_events(lease.holder, 0..lease.start).next_back()?;
    let claim = tr!(
        "{name} gave up waiting at {at} but left its entry in the queue, so the lock passed to it and nobody released it.",
        name = trace.name(lease.holder),
        at = trace.time(gave_up)
    );
    let fix = tr!("Leave the queue when an acquire fails, and let queue entries expire.");
    let enqueued = trace.calls(lease.holder, Phase::Acquire, 0..gave_up).rfind(|call| call.wrote);
    (*event == LockEvent::AcquireFailed { reason: LockFailure::Held })
        .then(|| CauseKind::NoRollback.at(gave_up, claim).citing(enqueued).with_fix(fix))
}

/// Returns the remedy for a release whose commands left the lease in place.
fn release_fix(release: &[Call]) -> Text {
    match release.last() {
        None => tr!(
            "The release sent no command: make it remove the lease. If the lease is meant to expire, do not unlock."
        ),
        Some(call) if call.is_error() => tr!("Fix or handle the error that the server returns for the release."),
        Some(call) if call.command.name() == "EXEC" && !matches!(call.reply, Some(Reply::Array(_))) => tr!(
            "A watched key changed, which aborted the transaction. Retry it, and end every earlier WATCH with UNWATCH."
        ),
        Some(_) => CauseKind::IneffectiveRelease.fix(),
    }
}

/// Detects a lease that is renewed for work that never resumes. No property forbids this: the lock is still in use.
pub fn hung_holder<'a>(trace: &Trace<'a>) -> Option<Finding<'a>> {
    trace.faults(0..NEVER).find_map(|(position, fault)| {
        let FaultEvent::Paused { client, worker_only: true, duration: None } = *fault else { return None };
        let hold = trace.hold_at(client, None, position).filter(|hold| hold.left == NEVER)?;
        let lease = trace
            .leases
            .during(hold.lock, position..NEVER)
            .find(|lease| lease.holder == client && lease.end == NEVER)?;
        let renewal = trace
            .origin(lease.last_term().position)
            .filter(|call| call.phase == Phase::Renew && call.sent > position)?;
        let claim = tr!(
            "{name}'s work hung at {at}, but its renewals kept the lock held until the run ended.",
            name = trace.name(client),
            at = trace.time(position)
        );
        Some(CauseKind::HungHolder.at(position, claim).citing([renewal]))
    })
}

/// Says how the holder stopped using a lease without ending it.
fn departure(trace: &Trace, lease: &Lease) -> (CauseKind, Text) {
    let name = trace.name(lease.holder);
    // A failover can bring back a lease that its holder has already released.
    let earlier_hold = trace.hold_at(lease.holder, Some(lease.lock), lease.start).filter(|hold| {
        trace.lock_events(lease.holder, hold.entered..lease.start).all(|(_, event)| *event != LockEvent::Acquiring)
    });
    let found =
        trace.events(earlier_hold.map_or(lease.start, |hold| hold.entered)..lease.end).find_map(|(position, kind)| {
            let at = trace.time(position);
            match *kind {
                EventKind::Fault(FaultEvent::Crashed { client }) if client == lease.holder => {
                    Some((CauseKind::Abandoned, tr!("{name} crashed at {at}", name, at)))
                }
                EventKind::Client { client, event: ClientEvent::Left { lock, reason, .. } }
                    if (client, lock) == (lease.holder, lease.lock) && reason != LeaveReason::Crashed =>
                {
                    Some(if reason == LeaveReason::Aborted {
                        let text = tr!("{name} ended its work at {at} without unlocking", name, at);
                        (CauseKind::NoUnlock, text)
                    } else {
                        let text = tr!("{name}'s release at {at} did not free the lock", name, at);
                        (CauseKind::Abandoned, text)
                    })
                }
                _ => None,
            }
        });
    found.unwrap_or((CauseKind::Abandoned, tr!("{name} never released the lock", name)))
}

/// Explains why a lease outlived its use.
pub fn abandoned<'a>(trace: &Trace<'a>, report: &Report, lease: &Lease) -> Option<Finding<'a>> {
    let is_about = |violation: &&Violation| {
        let id = violation.lock.zip(violation.grant);
        id.and_then(|(lock, grant)| trace.leases.find(lock, grant)).is_some_and(|other| other.start == lease.start)
    };
    let about = |property| report.verdict(property).violations().iter().find(is_about);
    if let Some(violation) = about(Property::NoLeak) {
        // With the intended TTL, a lease that nobody renews would not have blocked anyone for long.
        let is_too_long = lease.terms.len() == 1 && trace.length(lease.last_term()) > trace.header.ttl;
        return expiry::wrong_unit(trace, lease).filter(|_| is_too_long).or_else(|| leak(trace, lease, violation));
    }
    if let Some(extension) = about(Property::NoForeignRelease).filter(|found| found.manner == Some(Manner::Extended)) {
        return command::interference(trace, lease, extension.event);
    }
    if let Some(finding) = left_in_queue(trace, lease) {
        return Some(finding);
    }
    let ((kind, ending), term) = (departure(trace, lease), lease.last_term());
    let set_by = trace.origin(term.position);
    if let Some(at) = term.expires_at {
        let claim = tr!("{ending}, and its lease, valid until {at}, kept other attempts out.", ending, at);
        return expiry::wrong_unit(trace, lease)
            .or_else(|| expiry::grown(trace, lease))
            .or(Some(kind.at(term.position, claim).citing(set_by)));
    }
    if let Some(next) = set_by.and_then(|call| pending_expiry(trace, call)) {
        let claim = tr!(
            "The lock is created first and gets its TTL from a separate command{next}; {ending} before that took effect, so the lock never expires.",
            next,
            ending
        );
        return Some(CauseKind::SeparateExpiry.at(term.position, claim).citing(set_by));
    }
    let claim = tr!("{ending}, and the lock has no TTL to free it.", ending);
    let kind = if kind == CauseKind::NoUnlock { kind } else { CauseKind::NoExpiry };
    Some(kind.at(term.position, claim).citing(set_by))
}

/// Names the command that was to set the TTL after `creator`, if the history or the definition shows one.
fn pending_expiry(trace: &Trace, creator: Call) -> Option<Text> {
    let expires = |name: &str| name.to_ascii_uppercase().contains("EXPIRE");
    let line = creator.location.map_or(NEVER, |location| usize::from(location.line));
    let rest = trace.header.definition.lines().zip(1_u32..).skip(line).take_while(|(text, _)| !text.ends_with(':'));
    let mut commands = rest.filter_map(|(text, number)| Some((text.split_whitespace().next()?, number)));
    if let Some((name, number)) = commands.find(|(name, _)| expires(name)) {
        return Some(tr!(" (`{name}`, line {number})", name, number));
    }
    let call = trace.calls.iter().find(|call| call.phase == creator.phase && expires(&call.command.name()))?;
    Some(tr!(" (`{name}`)", name = call.command.name()))
}
