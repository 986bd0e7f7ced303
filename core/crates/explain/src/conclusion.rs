//! The closing sentences of an explanation.

use std::collections::BTreeSet;

use locklab_checker::{
    Manner, Metrics, OutdatedRead, Property, Report, RunState, Verdict, Violation, describe_work_overlaps, effect_name,
};
use locklab_history::time::{Span, Time};
use locklab_history::{Guard, Header, History};
use locklab_i18n::{Text, tr};

use super::scope::Scope;
use super::{Sentence, names};

/// Returns a summary of each violation that the narrative has not fully covered, or of the run if it has no violations.
///
/// `state` is the state at the end of the run.
pub fn summarize(history: &History, report: &Report, scope: &Scope, state: &RunState) -> Vec<Sentence> {
    let Report { verdicts, metrics, .. } = report;
    if scope.primary.is_empty() && report.hung_holder.is_none() {
        return vec![Sentence::new(history, history.events.len(), no_violations(&history.header, verdicts, metrics))];
    }
    let summaries = verdicts.iter().filter_map(|(_, verdict)| {
        let violation = verdict.violations().first()?;
        let start = history.events.partition_point(|event| event.at <= violation.from).saturating_sub(1);
        let text = summarize_violations(&history.header, verdict.violations(), metrics, state)?;
        Some(Sentence::new(history, start.min(violation.event), text))
    });
    summaries.collect()
}

/// Summarizes `all` violations of one property.
fn summarize_violations(header: &Header, all: &[Violation], metrics: &Metrics, state: &RunState) -> Option<Text> {
    let violation = all.first()?;
    let clients = names::clients(header, &violation.clients);
    let first = clients.first().cloned().unwrap_or_default();
    let second = clients.get(1).cloned().unwrap_or_default();
    let forever = violation.until == Time::NEVER;
    let is_paused = violation.clients.first().is_some_and(|client| state.is_paused(*client));
    Some(match violation.property {
        Property::MutualExclusion => describe_overlaps(header, all, metrics)?,
        Property::NoOverrun => describe_overrun(&first, all, metrics),
        Property::NoLeak => describe_leak(&first, violation, metrics, state.now),
        Property::NoLockLeftBehind => tr!("From {from}, {first}'s lock was left behind.", from = violation.from, first),
        // The narrative covers the first lost update.
        Property::NoLostUpdate => return other_lost_updates(header, &all[1..]),
        // Fully covered by the narrative.
        Property::NoOversell if metrics.oversold == 0 => return None,
        Property::NoForeignRelease
        | Property::NoStaleWrite
        | Property::NoCallIfRefused
        | Property::NoFailedRequest
        | Property::NoOverdraft
        | Property::RowLimit
        | Property::OneWinner => return None,
        Property::AllOrNothing => {
            tr!("The operation stayed half done: {effect} is missing.", effect = effect_name(header, violation.effect?))
        }
        Property::NoFalseSuccess => tr!(
            "The success reported to {first} at {from} was false: it had no valid lease.",
            first,
            from = violation.from
        ),
        Property::Continuity => tr!(
            "{first}'s lease lapsed at {from} and resumed at {until}, so it did not hold the lock continuously.",
            first,
            from = violation.from,
            until = violation.until
        ),
        // A deadlock that names a grant is an abandoned lease. Any other is one blocked client, or a cycle of several.
        Property::NoDeadlock if violation.grant.is_some() && forever => {
            tr!("The lock is held forever: {first} will never release it, and it has no TTL.", first)
        }
        Property::NoDeadlock if violation.grant.is_some() => tr!(
            "The lock was held until an operator or a fault removed it at {until}: {first} had abandoned it, and it had no TTL.",
            first,
            until = violation.until
        ),
        Property::NoDeadlock if clients.len() < 2 && forever && is_paused => {
            tr!("The lock is held forever: {first} never resumed from its pause, and the lock has no TTL.", first)
        }
        Property::NoDeadlock if violation.manner == Some(Manner::LostReply) => {
            tr!("{first} has the lock, but is still waiting for the reply that says so.", first)
        }
        Property::NoDeadlock if clients.len() < 2 && forever => tr!(
            "{first} deadlocked at {from}: it is waiting for a lock that it already holds.",
            first,
            from = violation.from
        ),
        Property::NoDeadlock if clients.len() < 2 => tr!(
            "{first} was blocked by its own lock from {from} until its lease ended at {until}.",
            first,
            from = violation.from,
            until = violation.until
        ),
        Property::NoDeadlock if !forever => tr!(
            "{clients} were deadlocked from {from} until one of their leases ended at {until}.",
            clients,
            from = violation.from,
            until = violation.until
        ),
        Property::NoDeadlock => tr!(
            "{clients} deadlocked at {from}: each holds a lock that another is waiting for.",
            clients,
            from = violation.from
        ),
        Property::Progress => tr!(
            "Starting at {from}, {clients} waited for an unused lock and did not acquire it within {within}.",
            clients,
            from = violation.from,
            within = header.liveness_timeout
        ),
        Property::Available => tr!(
            "Starting at {from}, while servers were unreachable, no client acquired the lock within {within}.",
            from = violation.from,
            within = header.liveness_timeout
        ),
        Property::FencingMonotonic => tr!(
            "{first} was granted the lock after {second} but did not receive a higher fencing token. From {from}, the tokens no longer identify the newer holder.",
            first,
            second,
            from = violation.from
        ),
        Property::NoOversell => {
            tr!("In total, sales exceeded the stock by {oversold}.", oversold = metrics.oversold)
        }
        Property::NoMissedRun if metrics.runs == 0 => {
            tr!("The job never took effect.")
        }
        Property::NoMissedRun => tr!(
            "Of the scheduled job runs, {runs} took effect and {missed} did not.",
            runs = metrics.runs,
            missed = metrics.missed_runs
        ),
        Property::ExactlyOnce if violation.effect?.operation.job().is_none() => {
            tr!("In total, there is {n} duplicate." | "In total, there are {n} duplicates.", n = metrics.duplicates)
        }
        Property::ExactlyOnce => {
            tr!(
                "In total, the job took effect once." | "In total, the job took effect {runs} times.",
                runs = metrics.runs
            )
        }
        Property::NoWastedWork if !violation.is_work_overlap() => {
            tr!("By {from}, {first} had repeated work that {second} had done.", from = violation.from, first, second)
        }
        Property::NoOverlap | Property::NoWastedWork => {
            tr!("As a result, {overlaps}.", overlaps = describe_work_overlaps(header, all))
        }
        Property::NoOutdatedRead => {
            tr!("At {from}, {clause}.", from = violation.from, clause = OutdatedRead::new(violation, header)?.clause())
        }
        Property::Fairness => tr!(
            "At {from}, {first} acquired the lock ahead of {second}, which had waited longer. This exceeded the lock's fairness bound.",
            from = violation.from,
            first,
            second
        ),
    })
}

/// Describes the lost updates after the first.
fn other_lost_updates(header: &Header, more: &[Violation]) -> Option<Text> {
    const MAX_LISTED: usize = 4;
    let list = more.iter().take(MAX_LISTED).map(|violation| {
        let at = violation.from;
        match &names::clients(header, &violation.clients)[..] {
            [] => tr!("the initial value of {cell}", cell = header.cell_name(violation.cell.unwrap_or_default())),
            [victim] => tr!("{victim}'s write (gone from the store at {at})", victim, at),
            [culprit, victim, ..] => tr!("{victim}'s write (overwritten by {culprit} at {at})", victim, culprit, at),
        }
    });
    let list = list.reduce(|left, right| tr!("{left}; {right}", left, right))?;
    let rest = match more.len().saturating_sub(MAX_LISTED) {
        0 => Text::same(""),
        count => tr!("; and {count} more", count = count as u64),
    };
    Some(tr!("Also lost: {list}{rest}.", list, rest))
}

/// Describes the first overrun (time in the critical section without a lease), and the total across clients.
fn describe_overrun(name: &str, all: &[Violation], metrics: &Metrics) -> Text {
    let first = &all[0];
    let own: Vec<&Violation> = all.iter().filter(|violation| violation.clients == first.clients).collect();
    let is_only_client = own.len() == all.len();
    // The client's own total is left out if it equals the overall total, or cannot be summed because it has no end.
    if is_only_client || own.iter().any(|violation| violation.until == Time::NEVER) {
        return tr!(
            "{name} was in the critical section without a lease from {from} (total overrun: {overrun}).",
            name,
            from = first.from,
            overrun = metrics.overrun
        );
    }
    tr!(
        "{name} was in the critical section without a lease for {own}, starting at {from} (total overrun across clients: {overrun}).",
        name,
        from = first.from,
        own = own.iter().fold(Span::ZERO, |sum, violation| sum + violation.until.since(violation.from)),
        overrun = metrics.overrun
    )
}

/// Lists the overlaps, and the largest group of clients if that is more than two.
fn describe_overlaps(header: &Header, all: &[Violation], metrics: &Metrics) -> Option<Text> {
    const MAX_LISTED: usize = 3;
    const MAX_SEARCHED: usize = 256;
    let listed = all.iter().take(MAX_LISTED).map(|overlap| {
        let clients = names::clients(header, &overlap.clients);
        let from = overlap.from;
        let until = names::until(overlap);
        if overlap.until == from && !overlap.open {
            return tr!("{clients} at {from}", clients, from);
        }
        tr!("{clients} from {from} {until}", clients, from, until)
    });
    let more = (all.len() > MAX_LISTED).then(|| tr!("and more"));
    let list = listed.chain(more).reduce(|left, right| tr!("{left}; {right}", left, right))?;
    // How many clients were inside at the start of each overlap. Reversed, so that the earliest wins a tie.
    let groups = all.iter().take(MAX_SEARCHED).rev().map(|start| {
        let ongoing =
            all.iter().filter(|other| other.lock == start.lock && (other.from..other.until).contains(&start.from));
        (ongoing.flat_map(|other| &other.clients).collect::<BTreeSet<_>>().len() as u64, start.from)
    });
    let peak = match groups.max_by_key(|(count, _)| *count)? {
        (count @ 3.., at) => {
            tr!(" At {at}, {count} clients were inside at once; the total counts each pair.", at, count)
        }
        _ => Text::default(),
    };
    Some(tr!(
        "Critical sections overlapped for {overlap} in total: {list}.{peak}",
        list,
        peak,
        overlap = metrics.overlap
    ))
}

/// Describes a leaked lease and how long it kept clients waiting.
fn describe_leak(name: &str, leak: &Violation, metrics: &Metrics, end: Time) -> Text {
    let waits =
        metrics.idle_intervals.iter().map(|(from, until)| end.min(*until).min(leak.until).since(leak.from.max(*from)));
    let cost = match waits.fold(Span::ZERO, |sum, wait| sum + wait) {
        Span::ZERO => Text::default(),
        waited => {
            tr!(" It kept waiting clients out for {waited}.", waited)
        }
    };
    let from = leak.from;
    let until = names::until(leak);
    tr!("{name}'s lock was leaked from {from} {until}.{cost}", name, from, until, cost)
}

fn no_violations(header: &Header, verdicts: &[(Property, Verdict)], metrics: &Metrics) -> Text {
    if header.untracked().is_some() {
        return tr!(
            "No violation was found, but the properties that depend on who holds the lock could not be checked."
        );
    }
    if verdicts.iter().any(|(_, verdict)| *verdict == Verdict::Unknown) {
        return tr!("No violation was found, but the run ended before every property could be decided.");
    }
    match (metrics.rejected_writes, metrics.grants) {
        (0, _) if !header.guarantees.exclusion => {
            tr!("No property was violated, even without a lock.")
        }
        (0, 0) => tr!("No property was violated, but no client ever acquired the lock."),
        (0, 1) => tr!(
            "No property was violated: the lock was acquired once, and no client was in the critical section without it."
        ),
        (0, grants) => tr!(
            "No property was violated: the lock was acquired {grants} times, with no conflicting critical sections.",
            grants
        ),
        (_, _) if header.resources.iter().all(|resource| resource.guard == Guard::None) => {
            tr!("No property was violated, but at least one write failed.")
        }
        (_, _) => tr!("No property was violated. The resource's guard rejected at least one write."),
    }
}
