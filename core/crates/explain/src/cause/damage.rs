//! Traces damaged data back to a request that no lease covered.
//!
//! The `write` is the request that damaged the data, and its `rival` is the earlier request that it conflicts with.
//! A [`Hold`] is a critical section, and an [`Effect`] is a request to the resource with its outcome.

use locklab_checker::{Property, Violation};
use locklab_history::{Effect, EventKind, FaultEvent, Guard, Mode, NEVER, Operation, Outcome};
use locklab_i18n::{Text, tr};

use super::analysis::Analysis;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::{Hold, Trace};

/// A request that the resource accepted.
#[derive(Clone, Copy)]
struct Request<'a> {
    position: usize,
    effect: &'a Effect,
}

impl<'a> Analysis<'_, 'a> {
    /// Explains a write that damaged the data. Either the write or its rival lacked a lease, or their critical sections
    /// overlapped, or the lock worked but does not keep such requests apart.
    pub fn explain_damage(&self, violation: &Violation) -> Option<TracedCause<'a>> {
        let trace = self.trace;
        // If an update was lost, that is also why the stock was oversold.
        if violation.property == Property::NoOversell
            && let Some(lost) = self.report.verdict(Property::NoLostUpdate).violations().first()
        {
            return self.explain_damage(lost);
        }
        let mut earlier =
            accepted_requests(trace, violation.event + 1).filter(|request| Some(request.effect.cell) == violation.cell);
        let write = earlier.next()?;
        if let Some(finding) = sales_lost_in_failover(trace, violation, write) {
            return Some(finding);
        }
        let rival = earlier.find(|request| is_conflicting(request.effect, violation))?;
        if trace.header.guarantees.exclusion {
            if let Some(finding) = self.explain_uncovered(write).or_else(|| self.explain_uncovered(rival)) {
                return Some(finding);
            }
            let overlaps = self.report.verdict(Property::MutualExclusion).violations();
            let together = overlaps.iter().rfind(|overlap| {
                overlap.event <= violation.event
                    && overlap.clients.contains(&write.effect.client)
                    && overlap.clients.contains(&rival.effect.client)
            });
            if let Some(together) = together {
                return self.explain_overlap(together);
            }
        }
        explain_unserialized(trace, violation, write, rival)
    }

    /// Explains why no single lease covered both a request and the read that it was based on. `None` if one lease did.
    fn explain_uncovered(&self, request: Request) -> Option<TracedCause<'a>> {
        let trace = self.trace;
        let Request { position, effect } = request;
        let name = trace.name(effect.client);
        let at = trace.time(position);
        let Some(hold) = hold_of(trace, effect) else {
            let claim = tr!("{name} used the resource at {at} without holding the lock.", name, at);
            return Some(CauseKind::Unprotected.at(position, claim));
        };
        let mut own =
            trace.leases.during(hold.lock, hold.entered..position).filter(|lease| lease.holder == hold.client);
        // The client may have lost its first lease and got another before the request, so check the end of the first.
        let first_end = own.next().map_or(NEVER, |lease| lease.end);
        let gap = self
            .explain_missing_lease(hold, position)
            .or_else(|| self.explain_missing_lease(hold, position.min(first_end)));
        if gap.is_some() {
            return gap;
        }
        if hold.left < position {
            let claim = tr!(
                "A request from {name} reached the resource at {at}, after {name} had left the critical section.",
                name,
                at
            );
            return Some(CauseKind::Delay.at(position, claim));
        }
        // The client's previous request gave it the value that this one is based on.
        let base = accepted_requests(trace, position)
            .find(|base| base.effect.client == effect.client && base.effect.operation != Operation::Call)?;
        if effect.operation != Operation::Write || base.position >= hold.entered {
            return None;
        }
        let at = trace.time(base.position);
        let claim = match base.effect.operation {
            Operation::Read => {
                tr!("{name} wrote a value based on its read at {at}, which was before it acquired the lock.", name, at)
            }
            Operation::Write | Operation::Atomic | Operation::Call => tr!(
                "{name} wrote a value based on its own update at {at}, which was before it acquired the lock.",
                name,
                at
            ),
        };
        Some(CauseKind::Unprotected.at(base.position, claim))
    }
}

/// Returns whether the write behind `violation` can conflict with the earlier request `effect`.
fn is_conflicting(effect: &Effect, violation: &Violation) -> bool {
    let can_conflict = match effect.operation {
        Operation::Write | Operation::Atomic => true,
        Operation::Read => violation.property == Property::NoStaleWrite,
        Operation::Call => matches!(violation.property, Property::NoStaleWrite | Property::ExactlyOnce),
    };
    // A violation lists the offender first, and then the victim if there is one.
    let is_by_victim = violation.clients.get(1).is_none_or(|victim| effect.client == *victim);
    can_conflict && is_by_victim
}

/// Explains damage that no failure of the lock accounts for.
fn explain_unserialized<'a>(
    trace: &Trace<'a>,
    violation: &Violation,
    write: Request,
    rival: Request,
) -> Option<TracedCause<'a>> {
    let name = trace.name(write.effect.client);
    let other = trace.name(rival.effect.client);
    let at = trace.time(rival.position);
    if violation.property == Property::ExactlyOnce {
        let claim = tr!(
            "{other} had already done the job at {at}, and nothing stopped {name}'s request from doing it again.",
            name,
            other,
            at
        );
        // After a fault, a call to a third party may have happened without the job being recorded as done. Checking
        // that record would then not help.
        let is_recorded = rival.effect.operation != Operation::Call || trace.faults(0..NEVER).next().is_none();
        let fix = if is_recorded && write.effect.client != rival.effect.client {
            tr!("Record the finished job, read that record under the lock, and skip a job that is done \
                 (`skip_if_done = true`). Or make the effect idempotent, for example with a unique key.")
        } else {
            tr!("Make the effect idempotent, for example with a unique key that its receiver checks.")
        };
        return Some(CauseKind::Unprotected.at(violation.event, claim).with_fix(fix));
    }
    let reason = why_unserialized(trace, write.effect, rival.effect)?;
    let claim = tr!("{name}'s write conflicted with {other}'s request at {at}, and {reason}.", name, other, at, reason);
    Some(CauseKind::Unprotected.at(violation.event, claim))
}

/// Explains an atomic update that oversold. It checked the stock, so the store must have lost earlier sales.
fn sales_lost_in_failover<'a>(trace: &Trace<'a>, violation: &Violation, write: Request) -> Option<TracedCause<'a>> {
    if violation.property != Property::NoOversell || write.effect.operation != Operation::Atomic {
        return None;
    }
    let promotion =
        trace.faults(0..write.position).rfind(|fault| matches!(fault.event, FaultEvent::Promoted { .. }))?;
    let claim = tr!(
        "The replica that became the master at {at} had not received an earlier sale, so {name} found too much stock.",
        at = trace.time(promotion.position),
        name = trace.name(write.effect.client)
    );
    let fix = tr!("Asynchronous replication can lose any write. Keep the stock in a store that commits it durably.");
    Some(CauseKind::Failover.at(promotion.position, claim).with_fix(fix))
}

/// Says why nothing kept two requests apart.
fn why_unserialized(trace: &Trace, write: &Effect, rival: &Effect) -> Option<Text> {
    if trace.header.resource.guard == Guard::Timestamp {
        return Some(tr!("the timestamps did not reveal the conflict"));
    }
    if !trace.header.guarantees.exclusion {
        return Some(tr!("no lock kept them apart"));
    }
    let own = hold_of(trace, write)?;
    let other = hold_of(trace, rival)?;
    let is_semaphore = trace.header.locks.get(usize::from(own.lock.0))?.permits.is_some();
    let were_concurrent = own.entered < other.left && other.entered < own.left;
    if own.lock != other.lock {
        Some(tr!("they held different locks"))
    } else if own.mode == Mode::Shared || (is_semaphore && were_concurrent) {
        Some(tr!("the lock admits both at once"))
    } else {
        None
    }
}

/// Returns the critical section in which a request was made.
fn hold_of<'t, 'a>(trace: &'t Trace<'a>, effect: &Effect) -> Option<&'t Hold<'a>> {
    trace.holds.iter().find(|hold| hold.client == effect.client && hold.number == effect.hold)
}

/// Returns the requests that the resource accepted before `end`, latest first.
fn accepted_requests<'a>(trace: &Trace<'a>, end: usize) -> impl Iterator<Item = Request<'a>> {
    trace.events(0..end).rev().filter_map(|(position, kind)| match kind {
        EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Accepted(_)) => {
            Some(Request { position, effect })
        }
        _ => None,
    })
}
