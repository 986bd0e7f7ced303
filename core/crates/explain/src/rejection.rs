//! Says why a guard rejected operations that were never completed.

use locklab_checker::{Property, Report, Violation};
use locklab_history::{Access, NEVER, Outcome};
use locklab_i18n::{Text, tr};

use crate::statement::Statement;
use crate::trace::{Hold, MisorderedAcquires, Request, Trace};
use crate::{RootCause, obstacle};

/// What was wrong with a rejected request.
pub enum Reason<'t> {
    /// It came from this critical section, whose lease had ended.
    LeaseEnded(&'t Hold),
    /// Its holder had a valid lease, but a token that was too low since this violation of `fencing-monotonic`.
    TokenTooLow(&'t Violation),
    /// It met another request that no lock had kept out.
    Conflict,
}

impl<'t> Reason<'t> {
    pub fn of(trace: &'t Trace, report: &'t Report, Request { position, effect }: Request) -> Reason<'t> {
        let Some(hold) = trace.hold_of(effect).filter(|hold| hold.acquired) else { return Reason::Conflict };
        let lease = trace.last_lease(hold.client, hold.lock, hold.requested..position.min(hold.left));
        if lease.is_some_and(|lease| lease.end < position) {
            return Reason::LeaseEnded(hold);
        }
        let misordered = report.verdict(Property::FencingMonotonic).violations().first();
        misordered
            .filter(|it| it.event < position && trace.header.resource_of(effect.cell).guard.checks_tokens())
            .map_or(Reason::Conflict, Reason::TokenTooLow)
    }
}

/// Gives the first reason for which an operation was rejected that is not among the `causes`.
pub fn explain(trace: &Trace, report: &Report, causes: &[RootCause]) -> Option<Statement> {
    let is_told = |property| causes.iter().any(|cause| cause.properties.contains(&property));
    let reason = |request| match Reason::of(trace, report, request) {
        Reason::LeaseEnded(_) if !is_told(Property::MutualExclusion) => Some(describe_late(trace, request)),
        Reason::TokenTooLow(violation) => describe_low_token(trace, violation),
        Reason::Conflict if !is_told(Property::NoFailedRequest) => Some(describe_conflict(trace, request)),
        Reason::LeaseEnded(_) | Reason::Conflict => None,
    };
    given_up(trace, report).find_map(|request| Some(Statement::at(request.position, reason(request)?)))
}

/// Returns the rejected requests of the operations that failed, and of the runs of a job that were missed.
fn given_up<'a>(trace: &Trace<'a>, report: &Report) -> impl Iterator<Item = Request<'a>> {
    trace.requests(0..NEVER).filter(|Request { position, effect }| {
        let has_failed = report.failed_requests.binary_search_by_key(position, |it| it.obstacle.event).is_ok();
        let is_missed = effect.id.is_some_and(|id| report.accounting.missed.binary_search(&id.operation).is_ok());
        matches!(effect.outcome, Outcome::Rejected { .. }) && (has_failed || is_missed)
    })
}

fn describe_late(trace: &Trace, request: Request) -> Text {
    tr!(
        "{name}'s request reached the store after its lease had ended, and {guard} rejected it.",
        name = trace.name(request.effect.client),
        guard = trace.header.resource_of(request.effect.cell).guard.wording().title
    )
}

fn describe_low_token(trace: &Trace, violation: &Violation) -> Option<Text> {
    let MisorderedAcquires { earlier, later } = trace.misordered_acquires(violation)?;
    let (old, new) = (earlier.fencing_token()?, later.fencing_token()?);
    Some(match trace.data_loss(earlier.start.min(later.start)..violation.event) {
        Some(_) => tr!(
            "The fencing counter had reached {old}, but restarted at {new} when its server lost data, so the store \
             rejected a holder whose lease was valid.",
            old,
            new
        ),
        None => tr!("The store had seen a higher fencing token, so it rejected a holder whose lease was valid."),
    })
}

/// Says who changed the value under a rejected write, and how often its client tried.
pub fn describe_conflict(trace: &Trace, rejected: Request) -> Text {
    let write = rejected.effect;
    if let Some(reason) = obstacle::explain_rejection(trace, write.client, write.id) {
        return reason;
    }
    let name = trace.name(write.client);
    let attempts = trace.requests(0..rejected.position + 1).filter(|it| {
        (it.effect.client, it.effect.id) == (write.client, write.id)
            && matches!(it.effect.outcome, Outcome::Rejected { .. })
    });
    let rejection = tr!(
        "{guard} rejected {name}'s only attempt" | "{guard} rejected all {n} of {name}'s attempts",
        n = attempts.count() as u64,
        guard = trace.header.resource_of(write.cell).guard.wording().title,
        name
    );
    let read = trace
        .accepted_before(rejected.position)
        .find(|it| (it.effect.client, it.effect.cell, it.effect.access) == (write.client, write.cell, Access::Read));
    let rival = read.and_then(|read| {
        trace.requests(read.position..rejected.position).map(|request| request.effect).find(|other| {
            let is_update = other.access.is_update() && matches!(other.outcome, Outcome::Accepted(_));
            is_update && other.cell == write.cell && other.client != write.client
        })
    });
    match rival {
        Some(rival) => {
            tr!(
                "{rival} changed the value after {name} had read it, and {rejection}.",
                rival = trace.name(rival.client),
                name,
                rejection
            )
        }
        None => tr!("In the store, {rejection}.", rejection),
    }
}
