//! Says what made the faults of a passing run harmless, where the history shows it.

use locklab_checker::{Property, Report};
use locklab_history::wire::{ClientId, Reply};
use locklab_history::{Access, FaultEvent, GrantEnd, Lease, Machine, MessageFault, NEVER, Outcome, Phase, ServiceKind};
use locklab_i18n::{Text, tr};

use crate::statement::Statement;
use crate::trace::{Call, Request, Trace, TracedFault};

/// Returns one sentence, about the last line of defense that the run needed.
pub fn explain(trace: &Trace, report: &Report) -> Option<Statement> {
    let has_lock_failed =
        [Property::NoOverrun, Property::MutualExclusion].into_iter().any(|it| report.verdict(it).is_violated());
    if !has_lock_failed && trace.faults(0..NEVER).next().is_none() {
        return None;
    }
    let check = rejected_write(trace).filter(|_| report.is_guarded(trace.header)).or_else(|| ignored_repeat(trace));
    if check.is_some() || has_lock_failed {
        return check;
    }
    let defense = |fault: TracedFault| match *fault.event {
        FaultEvent::Promoted { .. } => wait_for_replicas(trace, fault),
        FaultEvent::Crashed { .. } => freed_lock(trace, fault),
        FaultEvent::Paused { .. } | FaultEvent::ClockJumped { .. } => lasting_lease(trace, fault),
        FaultEvent::Down { .. } | FaultEvent::Evicted { .. } if trace.header.uses_quorum() => {
            lasting_lease(trace, fault)
        }
        FaultEvent::Request { client, fault: MessageFault::Delayed(_), .. } => late_release(trace, client, fault),
        _ => None,
    };
    let first = |explain: &dyn Fn(TracedFault) -> Option<Text>| {
        trace.faults(0..NEVER).find_map(|fault| Some(Statement::at(fault.position, explain(fault)?)))
    };
    first(&defense).or_else(|| first(&|fault| outlasted_outage(trace, fault)))
}

fn rejected_write(trace: &Trace) -> Option<Statement> {
    let Request { position, effect } = trace.requests(0..NEVER).find(|Request { effect, .. }| {
        effect.access != Access::Read && matches!(effect.outcome, Outcome::Rejected { .. })
    })?;
    let (guard, name) = (trace.header.resource_of(effect.cell).guard.wording().title, trace.name(effect.client));
    Some(Statement::at(position, tr!("In the store, {guard} rejected {name}'s write.", guard, name)))
}

fn ignored_repeat(trace: &Trace) -> Option<Statement> {
    let repeat = trace.requests(0..NEVER).find(|request| matches!(request.effect.outcome, Outcome::Repeated(_)))?;
    let name = trace.name(repeat.effect.client);
    Some(Statement::at(repeat.position, tr!("The idempotency key made {name}'s repeat harmless.", name)))
}

/// Finds that the last lock that the old master granted was followed by a `WAIT`, and what came of that.
fn wait_for_replicas(trace: &Trace, promotion: TracedFault) -> Option<Text> {
    let lease = trace.leases.iter().filter(|lease| lease.start < promotion.position).max_by_key(|lease| lease.start)?;
    let mut calls = trace.calls(lease.holder, Phase::Acquire, lease.start..lease.end.min(promotion.position));
    let wait = calls.find(|call| call.command.name() == "WAIT")?;
    let name = trace.name(lease.holder);
    let mut holds = trace.holds.iter().filter(|hold| hold.client == lease.holder);
    match holds.find(|hold| (lease.start..lease.end).contains(&hold.entered)) {
        None if has_timed_out(&wait) => Some(tr!(
            "{name}'s `WAIT` timed out, so {name} did not use the unreplicated lock; with several replicas, `WAIT` can \
             succeed and the lock still be lost.",
            name
        )),
        Some(hold) if hold.contains(promotion.position) && lease.end > hold.left => {
            Some(tr!("{name} had used `WAIT`, and the replica that was promoted had its lock.", name))
        }
        _ => None,
    }
}

/// Returns whether a `WAIT` returned with fewer acknowledgements than it asked for.
fn has_timed_out(wait: &Call) -> bool {
    let wanted = wait.command.arg(1).and_then(|count| count.parse::<i64>().ok());
    matches!((wait.reply, wanted), (Some(Reply::Integer(count)), Some(wanted)) if *count < wanted)
}

/// Finds that the lock of a crashed holder ended by itself.
fn freed_lock(trace: &Trace, crash: TracedFault) -> Option<Text> {
    let lease = lease_at(trace, crash)?;
    let name = trace.name(lease.holder);
    let has_session = trace.header.service() == ServiceKind::Database && trace.header.ttl.is_none();
    match lease.ended_by? {
        (GrantEnd::Expired, _) => Some(tr!("{name}'s lease expired, which freed the lock.", name)),
        _ if has_session && trace.call_behind(lease.end).is_none() => {
            Some(tr!("{name}'s lock ended with its session.", name))
        }
        _ => None,
    }
}

/// Finds that a delayed release was executed while another client had the lock, and changed nothing.
fn late_release(trace: &Trace, client: ClientId, delay: TracedFault) -> Option<Text> {
    let mut releases = trace.calls(client, Phase::Release, 0..delay.position);
    let late = releases.find(|call| (delay.position..NEVER).contains(&call.executed) && !call.wrote)?;
    let lock = trace.leases.iter().rfind(|lease| lease.holder == client && lease.start < late.sent)?.lock;
    let is_met = |lease: &&Lease| lease.lock == lock && (lease.start..lease.end).contains(&late.executed);
    let rival = trace.leases.iter().find(is_met).filter(|lease| lease.holder != client)?.holder;
    Some(tr!("{name}'s late release left {rival}'s lock alone.", name = trace.name(client), rival = trace.name(rival)))
}

/// Finds that a holder went on through an outage, and made its update under the same lease.
fn outlasted_outage(trace: &Trace, fault: TracedFault) -> Option<Text> {
    let is_outage = matches!(fault.event, FaultEvent::Down { .. } | FaultEvent::Partitioned { .. });
    let lease = lease_at(trace, fault).filter(|_| is_outage)?;
    let mut effects = trace.requests(fault.position..lease.end).map(|request| request.effect);
    effects
        .find(|it| it.client == lease.holder && it.access.is_effect() && matches!(it.outcome, Outcome::Accepted(_)))?;
    lasting_lease(trace, fault)
}

/// Finds that the lease which a fault met lasted until its holder was done.
fn lasting_lease(trace: &Trace, fault: TracedFault) -> Option<Text> {
    let lease = lease_at(trace, fault)?;
    let hold = trace.hold_at(lease.holder, Some(lease.lock), fault.position)?;
    if !hold.contains(fault.position)
        || lease.end <= hold.left
        || trace.has_crashed(hold.client, hold.entered..hold.left + 1)
    {
        return None;
    }
    let name = trace.name(lease.holder);
    Some(match lease.last_term().expires_at {
        _ if trace.header.uses_quorum() => tr!("{name} kept a majority of the nodes until it was done.", name),
        Some(_) => tr!("{name}'s lease lasted until it was done.", name),
        None => tr!("{name}'s lock does not expire, so {name} kept it until it was done.", name),
    })
}

/// Returns a lease that a fault met: its client's, or anybody's for a fault of a server.
fn lease_at<'t>(trace: &'t Trace, fault: TracedFault) -> Option<&'t Lease> {
    let is_affected = |lease: &Lease| match fault.event.machines().0 {
        Machine::Client(client) => lease.holder == client,
        Machine::Node(_) => true,
        Machine::Resource | Machine::ThirdParty => false,
    };
    trace.leases.iter().find(|lease| (lease.start..lease.end).contains(&fault.position) && is_affected(lease))
}
