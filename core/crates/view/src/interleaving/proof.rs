//! Finds the point at which the rows prove a failure, and marks it.

use locklab_checker::{LockWait, Property, Report, Violation, ViolationKind, effect_name};
use locklab_history::time::{Rounded, Time};
use locklab_history::wire::ClientId;
use locklab_history::{EventKind, History};
use locklab_i18n::{Text, tr};

use super::Row;
use crate::Style;
use crate::highlight::describe;

/// The violations that the headline of a failure is about.
pub(super) struct Proof<'r> {
    /// Earliest first. It is empty if the failure is a [hung holder](Report::hung_holder).
    pub violations: Vec<&'r Violation>,
    /// The event at which the last of them is evident.
    event: usize,
    /// Whether that takes a row of its own, because no step shows it.
    is_closing: bool,
    /// The clients of the violations, and one that is kept waiting.
    pub clients: Vec<ClientId>,
    waiter: Option<(ClientId, Time)>,
}

impl<'r> Proof<'r> {
    /// Returns `None` unless the run has failed.
    pub fn find(history: &History, report: &'r Report) -> Option<Proof<'r>> {
        let last = history.events.len().checked_sub(1)?;
        let violations = report.leading_violations(&history.header);
        if !report.run_verdict.is_failure() || (violations.is_empty() && report.hung_holder.is_none()) {
            return None;
        }
        let (event, is_closing) = violations.last().map_or((last, true), |violation| violation.evident_at(history));
        let is_blockage = violations.last().is_none_or(|it| is_closing && !it.property.is_accounted());
        let waits = if is_blockage { LockWait::find_all(history) } else { Vec::new() };
        let is_kept_waiting = |wait: &&LockWait| wait.since <= history.events[event].at && wait.end >= event;
        let waiter = waits.iter().find(is_kept_waiting).map(|wait| (wait.client, wait.since));
        let culprits = violations.iter().flat_map(|violation| violation.clients.iter().copied());
        let clients = culprits.chain(report.hung_holder).chain(waiter.map(|(client, _)| client)).collect();
        Some(Proof { violations, event, is_closing, clients, waiter })
    }

    /// Returns the number of events that prove the failure.
    pub fn end(&self) -> usize {
        self.event + 1
    }

    /// Gives the row of the last violation the ✗, and those of earlier ones a note. Returns that row.
    pub fn mark(&self, rows: &mut Vec<Row>, history: &History, report: &Report) -> usize {
        for violation in self.violations.iter().rev().skip(1) {
            if let (event, false) = violation.evident_at(history)
                && let Some(row) = row_of(rows, history, event, violation)
            {
                let note = reason(violation, &rows[row], report, history);
                rows[row].notes.push(note);
            }
        }
        let last = self.violations.last();
        let shown = match last {
            Some(violation) if violation.property == Property::NoMissedRun && !violation.is_lost_message() => {
                rows.iter().rposition(|row| row.style == Style::Violation)
            }
            Some(violation) if !self.is_closing => row_of(rows, history, self.event, violation),
            _ => None,
        };
        let row = shown.unwrap_or_else(|| {
            let position = rows.partition_point(|row| row.event <= self.event);
            rows.insert(position, self.closing_row(history));
            position
        });
        rows[row].failure = Some(match last {
            Some(violation) => reason(violation, &rows[row], report, history),
            None => tr!("{name} never releases the lock", name = history.header.client_name(self.clients[0])),
        });
        row
    }

    fn closing_row(&self, history: &History) -> Row {
        let row = Row::new(history, self.event, None, Text::default());
        let until = self.violations.last().map(|violation| violation.until).filter(|until| *until != Time::NEVER);
        let at = until.map_or(row.at, |until| until.max(row.at));
        match self.waiter.filter(|(_, since)| *since < at) {
            Some((client, since)) => {
                let text = tr!("has waited for {wait}", wait = Rounded(at.since(since)));
                Row { at, ..Row::new(history, self.event, Some(client), text) }
            }
            None => Row { at, ..row },
        }
    }
}

/// Returns the row that shows `event`: the last one up to it, if that is of the violation's clients or of the servers.
fn row_of(rows: &[Row], history: &History, event: usize, violation: &Violation) -> Option<usize> {
    let actor = match &history.events[event].kind {
        EventKind::Effect(effect) => Some(effect.client),
        EventKind::Client { client, .. } => Some(*client),
        EventKind::Grant { event, .. } => event.client(),
        _ => None,
    };
    let earlier = &rows[..rows.partition_point(|row| row.event <= event)];
    match actor {
        Some(_) => earlier.iter().rposition(|row| row.client == actor),
        None => earlier.iter().rposition(|row| row.client.is_none_or(|client| violation.clients.contains(&client))),
    }
}

/// Says what is wrong with a row.
fn reason(violation: &Violation, row: &Row, report: &Report, history: &History) -> Text {
    let header = &history.header;
    let names = Vec::from_iter(violation.clients.iter().map(|client| header.client_name(*client).to_owned()));
    match (violation.property, violation.effect, &names[..]) {
        (Property::NoLostUpdate, Some(effect), [_, _]) => {
            tr!("overwrites {effect}", effect = effect_name(header, effect))
        }
        (Property::AllOrNothing, Some(effect), _) => {
            tr!("{effect} never takes effect", effect = effect_name(header, effect))
        }
        (Property::MutualExclusion, _, [first, second]) => {
            let name = if row.client == Some(violation.clients[0]) { second } else { first };
            tr!("{name} is still in its critical section", name)
        }
        (Property::ExactlyOnce, Some(effect), [_, name])
            if effect.step.cell.is_none() && effect.operation.job().is_some() =>
        {
            tr!("{name} has already done the job", name)
        }
        (Property::ExactlyOnce, Some(effect), [_, name]) if effect.step.cell.is_none() => {
            tr!("{name} has already made this call", name)
        }
        (Property::NoWastedWork, ..) if matches!(violation.kind, Some(ViolationKind::Recomputed(_))) => {
            tr!("again, for the same miss")
        }
        (Property::OneWinner, ..) if !violation.is_excess_call() => tr!("another request has changed it already"),
        (Property::NoForeignRelease, _, [name, _]) => tr!("that lock is not {name}'s", name),
        (Property::NoMissedRun, ..) if !violation.is_lost_message() => tr!("no later run makes up for it"),
        _ => describe(violation, report, header, &names),
    }
}
