//! Explains a [`Setback`], which has no root cause because it violates nothing.

use locklab_checker::{Absence, LockWait, Manner, Report, Setback, UnusedLease};
use locklab_history::time::Rounded;
use locklab_history::wire::{ClientId, SqlCode};
use locklab_history::{Access, EffectId, GrantEnd, NEVER, Outcome, ServiceKind};
use locklab_i18n::{Text, tr};

use crate::trace::Trace;

/// Returns what the headline does not say already.
pub fn explain(trace: &Trace, report: &Report, setback: Setback) -> Option<Text> {
    match setback {
        Setback::Failed => {
            let obstacle = &report.failed_requests.first()?.obstacle;
            let error = store_error(trace, *obstacle.clients.first()?, obstacle.effect);
            error.filter(|_| obstacle.manner == Some(Manner::Error))
        }
        Setback::SlowPoll(poll) => Some(explain_slow_poll(trace, poll)),
        Setback::Skipped { .. } | Setback::Blocked(_) => {
            explain_unused_lease(trace, &report.blockage(trace.history)?.lease)
        }
        Setback::Unstarted { .. } | Setback::NearMiss { .. } => None,
    }
}

/// Says what kept a lease in place that nobody was using.
fn explain_unused_lease(trace: &Trace, unused: &UnusedLease) -> Option<Text> {
    let lease = trace.leases.find(unused.lock, unused.grant)?;
    let (name, term) = (trace.name(unused.holder), lease.last_term());
    let is_renewed = lease.terms[1..].iter().any(|term| {
        let at = trace.time(term.position);
        term.by == Some(unused.holder) && unused.from < at && at < unused.until
    });
    let has_lost_session =
        matches!(lease.ended_by, Some((GrantEnd::Lost, _))) && trace.header.service() == ServiceKind::Database;
    Some(match (unused.absence, trace.term_length(term).map(|ttl| Rounded(ttl).span())) {
        _ if unused.is_in_inner_unlock => {
            tr!("{name} waits for the reply to an unlock before it takes its next step.", name)
        }
        (Absence::Hangs, Some(_)) if is_renewed && trace.header.has_watchdog => describe_renewed_hang(&name),
        (Absence::Hangs, None) => tr!("The lock has no TTL, so a pause of {name} does not free it.", name),
        (_, None) if has_lost_session => tr!("The lock stayed taken until {name}'s database session ended.", name),
        (Absence::Hangs, Some(ttl)) => {
            tr!("A paused holder keeps the lock until its lease expires, and {name}'s lease lasts {ttl}.", name, ttl)
        }
        (_, Some(ttl)) if !unused.is_ended_by_holder => {
            tr!(
                "A lock that is not released stays taken until its lease expires, and {name}'s lease lasts {ttl}.",
                name,
                ttl
            )
        }
        _ => return None,
    })
}

/// Says that a watchdog does not notice what becomes of the work.
pub fn describe_renewed_hang(name: &str) -> Text {
    tr!("{name}'s work hung, but its watchdog went on renewing the lock.", name)
}

/// Says why a client did not take a free lock.
pub fn explain_slow_poll(trace: &Trace, poll: LockWait) -> Text {
    tr!(
        "{name} slept for up to {time} between attempts, and the lock became free while it slept.",
        name = trace.name(poll.client),
        time = Rounded(poll.longest_sleep).span()
    )
}

/// Says why the store kept turning down a client's request, if there is more to it than a conflict.
pub fn explain_rejection(trace: &Trace, client: ClientId, effect: Option<EffectId>) -> Option<Text> {
    store_error(trace, client, effect).or_else(|| futile_retry(trace, client, effect?))
}

/// Explains or quotes the error with which the store last turned down such a request.
fn store_error(trace: &Trace, client: ClientId, id: Option<EffectId>) -> Option<Text> {
    let mut attempts = trace.requests(0..NEVER).filter(|it| (it.effect.client, it.effect.id) == (client, id));
    let last = attempts.rfind(|it| matches!(it.effect.outcome, Outcome::Rejected { .. } | Outcome::Failed { .. }))?;
    let Outcome::Failed { error } = &last.effect.outcome else { return None };
    if SqlCode::DEADLOCK.matches(error) {
        return Some(tr!(
            "Transactions waited for each other's locks, and the database aborted {name}'s to end the deadlock.",
            name = trace.name(client)
        ));
    }
    Some(tr!("The store answered `{error}`.", error))
}

/// Finds a retry that read the same version again, inside the transaction of the rejected write.
fn futile_retry(trace: &Trace, client: ClientId, id: EffectId) -> Option<Text> {
    let own: Vec<_> =
        trace.requests(0..NEVER).map(|request| request.effect).filter(|effect| effect.client == client).collect();
    let rejected = own.iter().position(|it| it.id == Some(id) && matches!(it.outcome, Outcome::Rejected { .. }))?;
    let (before, after) = own.split_at(rejected);
    let is_in_transaction = before.iter().rfind(|it| it.access.is_transaction_control())?.access == Access::Begin;
    let read = (Access::Read, own[rejected].cell);
    let first = before.iter().rfind(|it| (it.access, it.cell) == read)?;
    let second =
        after.iter().take_while(|it| !it.access.is_transaction_control()).find(|it| (it.access, it.cell) == read)?;
    (is_in_transaction && first.outcome == second.outcome).then(|| {
        tr!(
            "{name} retried inside the same transaction, so it read the old value from its snapshot again.",
            name = trace.name(client)
        )
    })
}
