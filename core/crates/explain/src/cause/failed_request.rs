//! Explains why a request failed although no fault was needed for that.

use locklab_checker::{Property, Violation, ViolationKind};
use locklab_history::{NEVER, Phase};
use locklab_i18n::{Text, tr};

use super::analysis::Analysis;
use crate::finding::TracedCause;
use crate::rejection::{Reason, describe_conflict};
use crate::trace::Call;
use crate::{Cause, CauseKind, Rule, obstacle};

impl<'a> Analysis<'_, 'a> {
    /// Explains the obstacle at which a client gave up.
    pub fn explain_failed_request(&self, violation: &Violation) -> Option<TracedCause<'a>> {
        if violation.lock.is_some() {
            return self.explain_failed_acquire(violation);
        }
        let (trace, client) = (self.trace, *violation.clients.first()?);
        let Some(request) = trace.request_at(violation.event) else {
            return Some(CauseKind::FailedRequest.at(violation.event, describe_timeout(trace.name(client))));
        };
        if violation.kind == Some(ViolationKind::RejectionIgnored) {
            let claim = tr!("{name} went on after its update was rejected.", name = trace.name(client));
            return Some(CauseKind::FailedRequest.at(violation.event, claim).adding(describe_conflict(trace, request)));
        }
        let lock_failure = match Reason::of(trace, self.report, request) {
            _ if violation.kind != Some(ViolationKind::Rejected) => None,
            Reason::LeaseEnded(hold) => self.explain_missing_lease(hold, violation.event),
            Reason::TokenTooLow(misordered) => Some(self.diagnose(misordered)),
            Reason::Conflict => None,
        };
        lock_failure.or_else(|| Some(CauseKind::FailedRequest.at(violation.event, describe_conflict(trace, request))))
    }

    fn explain_failed_acquire(&self, violation: &Violation) -> Option<TracedCause<'a>> {
        let (trace, client, end) = (self.trace, *violation.clients.first()?, violation.event);
        // If the lock had got stuck or was left behind, a longer wait is beside the point.
        if let Some(blockage) = self.blockage_behind(violation) {
            return Some(self.diagnose(blockage));
        }
        let acquire = trace.operations.iter().find(|acquire| acquire.client == client && acquire.end == end)?;
        if let Some(breach) = self.first_breach(|it| {
            matches!(it.rule, Some(Rule::PromptAcquire | Rule::NoLeftovers))
                && !it.is_negligible
                && it.is_during(acquire)
        }) {
            return Some(breach);
        }
        let (name, time) = (trace.name(client), trace.span(acquire.start..end));
        if let Some(poll) = self.waits().iter().find(|wait| wait.end == end && wait.is_slow_poll()) {
            let claim = tr!(
                "{name} gave up after waiting for {time}, although the lock was free for {free} of that time.",
                name,
                time,
                free = poll.overslept
            );
            return Some(
                CauseKind::FailedRequest
                    .at(end, claim)
                    .because(Cause::SlowPolling)
                    .adding(obstacle::explain_slow_poll(trace, *poll)),
            );
        }
        let last = trace.calls(client, Phase::Acquire, acquire.start..end).next_back();
        if violation.kind == Some(ViolationKind::TimedOut)
            && let Some(lost) = last.filter(|call| was_lost_in_transit(call, end))
            && trace.faults(0..end).next().is_some()
        {
            let claim = tr!("{name} got no reply to a command of its acquire, and gave up after {time}.", name, time);
            return Some(CauseKind::Outage.at_call(lost, claim));
        }
        let lease = trace.leases.during(acquire.lock, end..end + 1).next();
        // A client can still be in its critical section when the lease is another's.
        let holds = trace.holds.iter().filter(|hold| Some(hold.lock) == violation.lock && hold.contains(end));
        let hold = holds.min_by_key(|hold| lease.is_none_or(|lease| lease.holder != hold.client));
        let error = trace
            .calls(client, Phase::Acquire, acquire.start..end)
            .filter_map(|call| call.reply)
            .rfind(|reply| reply.error_code().is_some());
        let claim = match (violation.kind?, hold, lease) {
            (ViolationKind::TimedOut, None, _) => describe_timeout(name),
            (ViolationKind::Error, ..) => match error {
                Some(error) => {
                    tr!("{name} asked for the lock, got `{error}` and gave up.", name, error = error.to_string())
                }
                None => tr!("{name}'s acquire failed, and {name} did not try again.", name),
            },
            (_, Some(hold), _) if hold.client == client => {
                tr!("{name} gave up after waiting for {time} for its own lock.", name, time)
            }
            (_, Some(hold), _) => tr!(
                "{holder} still held the lock when {name} gave up after {time}.",
                name,
                time,
                holder = trace.name(hold.client)
            ),
            (_, None, Some(lease)) if lease.ended_by.is_none_or(|(_, by)| by != Some(lease.holder)) => {
                return Some(self.explain_abandoned(lease));
            }
            (_, None, _) => tr!("{name} gave up after waiting for {time}.", name, time),
        };
        Some(CauseKind::FailedRequest.at(end, claim))
    }

    /// Finds the deadlock that the client was part of, or the lock left behind that it wanted.
    fn blockage_behind(&self, failure: &Violation) -> Option<&Violation> {
        self.report
            .violations
            .iter()
            .filter(|it| matches!(it.property, Property::NoDeadlock | Property::NoLockLeftBehind))
            .find(|it| {
                let is_in_the_way = match it.grant {
                    Some(_) => it.lock == failure.lock && failure.from <= it.until,
                    None => failure.kind == Some(ViolationKind::Error) && it.clients.contains(&failure.clients[0]),
                };
                is_in_the_way && it.from <= failure.from
            })
    }
}

/// Returns whether `call` had not reached the server by `end`, or its reply never reached the client. A command that
/// the server still blocks has no reply to lose.
fn was_lost_in_transit(call: &Call, end: usize) -> bool {
    call.executed > end || (call.reply.is_some() && call.received == NEVER)
}

fn describe_timeout(name: String) -> Text {
    tr!("The answer to {name}'s request took longer than {name} waits for it.", name)
}
