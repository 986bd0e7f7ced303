//! Explains why work that was needed once was done again.

use locklab_checker::{Manner, Property, Violation};
use locklab_history::{Access, Mode};
use locklab_i18n::{Text, tr};

use super::analysis::Analysis;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::{Request, Trace};

impl<'a> Analysis<'_, 'a> {
    /// Either the lock failed to keep the two clients apart, or their steps would repeat the work under any lock.
    pub fn explain_waste(&self, violation: &Violation) -> Option<TracedCause<'a>> {
        let trace = self.trace;
        let repeat = trace.request_at(violation.event)?;
        let first = first_result(trace, violation, repeat)?;
        let (name, other) = (trace.name(repeat.effect.client), trace.name(first.effect.client));
        if repeat.effect.client == first.effect.client {
            let claim = tr!("{name} repeated its own work, after a retry, a redelivery or a duplicated request.", name);
            let fix = tr!("No lock prevents this. Accept the rare repeat, which damages nothing.");
            return Some(CauseKind::RepeatedWork.at(violation.event, claim).with_fix(fix));
        }
        if let Some(overlap) = self.overlap_between(first, repeat) {
            return self.explain_overlap(overlap);
        }
        let reason = why_repeated(trace, first, repeat);
        let claim = tr!("{name} did the same work as {other}, because {reason}.", name, other, reason);
        let cause = CauseKind::RepeatedWork.at(violation.event, claim);
        Some(match violation.manner {
            Some(Manner::JobRepeated) => cause.with_fix(tr!(
                "Hold one exclusive lock until the job is recorded, read that record under the lock, and skip a job \
                 that is done (`skip_if_done = true`)."
            )),
            Some(Manner::Recomputed(_)) => cause.with_fix(tr!(
                "After a miss, take one exclusive lock for the entry, `read` the cache again, and hold the lock until \
                 the entry is written."
            )),
            _ => cause,
        })
    }

    /// Returns the overlap of the critical sections from which two requests came.
    fn overlap_between(&self, first: Request, repeat: Request) -> Option<&Violation> {
        let (one, other) = (self.trace.hold_of(first.effect)?, self.trace.hold_of(repeat.effect)?);
        let together = one.entered.max(other.entered)..one.left.min(other.left);
        self.report.verdict(Property::MutualExclusion).violations().iter().find(|overlap| {
            together.contains(&overlap.event)
                && overlap.clients.contains(&one.client)
                && overlap.clients.contains(&other.client)
        })
    }
}

/// Returns the request that had already delivered the result of the work.
fn first_result<'a>(trace: &Trace<'a>, violation: &Violation, repeat: Request) -> Option<Request<'a>> {
    let first = *violation.clients.get(1)?;
    trace
        .requests(0..repeat.position)
        .find(|Request { effect, .. }| effect.client == first && effect.id == violation.effect)
}

/// Says why a lock that did not fail was of no help.
fn why_repeated(trace: &Trace, first: Request, repeat: Request) -> Text {
    let holds = trace.hold_of(first.effect).zip(trace.hold_of(repeat.effect));
    let Some((one, other)) = holds.filter(|_| trace.header.guarantees.exclusion) else {
        return tr!("no lock kept them apart");
    };
    if one.lock != other.lock {
        return tr!("they held different locks");
    }
    let were_concurrent = one.entered < other.left && other.entered < one.left;
    if were_concurrent || (one.mode, other.mode) == (Mode::Shared, Mode::Shared) {
        return tr!("the lock admits both at once");
    }
    let later = if one.entered < other.entered { other } else { one };
    let name = trace.name(later.client);
    let mut requests = trace.requests(later.entered..later.left);
    let looks_for_result = requests.any(|Request { effect, .. }| {
        (effect.client, effect.access, effect.cell) == (later.client, Access::Read, repeat.effect.cell)
    });
    if looks_for_result {
        tr!("what {name} read under the lock did not make it skip the work", name)
    } else {
        tr!("{name} did not look for the result after it had acquired the lock", name)
    }
}
