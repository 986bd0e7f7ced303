//! Goes through the events of a run, and writes the rows of messages that are late or lost.

use std::collections::BTreeMap;

use locklab_checker::RunState;
use locklab_explain::names;
use locklab_history::time::{Rounded, Short, Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Access, EventKind, Header, History, LeaseIndex, MessageFault, OperationId, Phase};
use locklab_i18n::{Localize, Text, tr};

use super::keys::Keys;
use super::lock_calls::LockCalls;
use super::{Row, RowDetail, with_result};
use crate::Style;
use crate::requests::{Request, Requests};
use crate::scene::{RowLock, loss, row_locks};

/// Returns the rows of the events before `end`.
pub(super) fn rows(history: &History, end: usize, cited: &[usize], detail: RowDetail) -> Vec<Row> {
    let requests = &Requests::new(history);
    let mut builder = Builder {
        history,
        header: &history.header,
        detail,
        requests,
        cited: cited.iter().filter_map(|event| *requests.of_event.get(*event)?).collect(),
        leases: LeaseIndex::new(history),
        row_locks: row_locks(history),
        event: 0,
        state: RunState::new(&history.header),
        keys: Keys::default(),
        calls: LockCalls::new(requests, &history.header, detail),
        clients: vec![ClientProgress::default(); history.header.clients.len()],
        first_starts: BTreeMap::new(),
        rows: Vec::new(),
    };
    for (index, event) in history.events[..end].iter().enumerate() {
        (builder.event, builder.state.now) = (index, event.at);
        builder.on_event(&event.kind);
        builder.state.step(event);
    }
    builder.count_repeats();
    builder.rows
}

pub(super) struct Builder<'h> {
    pub history: &'h History,
    pub header: &'h Header,
    pub detail: RowDetail,
    pub requests: &'h Requests<'h>,
    /// The requests that a cause cites.
    pub cited: Vec<usize>,
    pub leases: LeaseIndex,
    pub row_locks: Vec<RowLock>,
    /// The index of the current event.
    pub event: usize,
    /// The state just before that event.
    pub state: RunState,
    pub keys: Keys,
    pub calls: LockCalls,
    pub clients: Vec<ClientProgress>,
    /// Who first started each operation, and when.
    pub first_starts: BTreeMap<OperationId, (ClientId, Time)>,
    pub rows: Vec<Row>,
}

/// What the rows need to know about a client's current run.
#[derive(Clone, Default)]
pub(super) struct ClientProgress {
    pub is_job: bool,
    pub reads_for_update: bool,
    /// Whether a row has said why the run ends early.
    pub has_told_end: bool,
    /// The row of the transaction that is ending at this instant.
    pub transaction_row: Option<usize>,
}

impl Builder<'_> {
    fn on_event(&mut self, kind: &EventKind) {
        let request = self.requests.of_event[self.event];
        match kind {
            EventKind::Client { client, event } if request.is_none() => self.on_client_event(*client, event),
            EventKind::Effect(effect) => self.on_effect(effect, request.map(|index| &self.requests.all[index])),
            EventKind::Key { node, key, change, record, .. } => {
                self.on_key_change(*node, key, *change, record.as_deref(), request.is_some());
            }
            EventKind::Pushed { client, message, .. } if self.is_whole() => {
                self.push(*client, tr!("is notified: {message}", message = names::reply(message)));
            }
            _ => match request {
                Some(index) => self.on_message(index),
                None => self.on_server_event(kind),
            },
        }
    }

    fn on_message(&mut self, index: usize) {
        let request = &self.requests.all[index];
        let event = Some(self.event);
        let is_data = request.access.is_some();
        let is_hidden = !is_data && request.command.is_some_and(|it| it.phase == Phase::Resource) && !self.is_whole();
        // Work in the database has rows of its own, and takes its time.
        if is_hidden || request.access.is_some_and(|(access, _)| access == Access::Work) {
            return;
        }
        if request.sent == self.event {
            self.on_sent(index);
        }
        if request.decided() == event && !is_data {
            self.on_lock_command(index);
        } else if let Some((_, reason)) = request.failure.filter(|(failed, _)| *failed == self.event) {
            if is_data || (self.is_whole() && request.executed.is_some()) {
                self.push(request.client, with_result(&self.name(request), &loss(reason)));
            }
        } else if request.answered == event && self.needs_reply_row(request) {
            let mut text = tr!("the reply arrives");
            if let Some(reply) = request.reply.filter(|_| self.is_whole() && !is_data) {
                text = tr!("{name}: {label}", name = text, label = names::reply(reply));
            }
            self.push(request.client, with_result(&self.name(request), &text));
        }
    }

    /// Writes a row for a request that does not take effect at once.
    fn on_sent(&mut self, index: usize) {
        let request = &self.requests.all[index];
        if let Some(wait) = self.row_wait(index) {
            self.push(request.client, wait);
            return;
        }
        let result = match request.fault {
            Some(MessageFault::Lost) => tr!("sent, but LOST"),
            Some(MessageFault::Delayed(by)) => tr!("sent, but DELAYED by {by}", by = self.span(by)),
            _ if self.requests.outlives_sender(request) => tr!("sent"),
            // A lock's command that never arrives has a row when it fails.
            _ if self.requests.is_slow(request) && (request.access.is_some() || request.executed.is_some()) => {
                tr!("sent")
            }
            _ => return,
        };
        let command = request.command.filter(|command| request.access.is_none() && self.shows_command(*command));
        let command = command.map(|command| with_result(&self.command_text(command), &result));
        let row = self.push(request.client, with_result(&self.name(request), &result));
        row.command = command;
        if request.fault.is_some() {
            row.style = Style::Fault;
        }
    }

    fn row_wait(&self, index: usize) -> Option<Text> {
        let sent = self.requests.all[index].sent;
        let (earlier, later) =
            self.row_locks.split_at(self.row_locks.partition_point(|it| (it.from.event as usize) < sent));
        let mut starting = later.iter().take_while(|lock| lock.from.time == self.state.now);
        let cell =
            starting.find(|it| it.is_wait && self.requests.of_event[it.from.event as usize] == Some(index))?.cell;
        let holder = earlier.iter().rfind(|lock| lock.cell == cell && !lock.is_wait)?;
        let (row, name) = (self.header.cell_name(cell), self.header.client_name(holder.client));
        Some(tr!("waits for {name}'s lock on the row {row}", name, row))
    }

    fn needs_reply_row(&self, request: &Request) -> bool {
        let is_late = request.executed.is_some_and(|executed| self.requests.is_late(executed, self.event));
        is_late && (request.reply_fault.is_some() || self.is_whole())
    }

    /// Returns what faults and delays did to a request that was executed.
    pub fn delivery_notes(&self, request: &Request) -> Vec<Text> {
        let mut notes = Vec::new();
        if request.is_duplicate {
            notes.push(tr!("DELIVERED AGAIN"));
        } else if self.requests.outlives_sender(request) {
            notes.push(tr!("sent before the crash"));
        } else if request.executed.is_some() && self.requests.is_slow(request) {
            notes.push(tr!("sent at {time}", time = self.time(self.history.events[request.sent].at)));
        }
        match (request.reply_fault, request.failure) {
            (Some(MessageFault::Delayed(by)), _) => notes.push(tr!("its reply is DELAYED by {by}", by = self.span(by))),
            (Some(MessageFault::Lost), _) => notes.push(tr!("its reply is LOST")),
            (_, Some(_)) if request.executed.is_some() && request.answered.is_none() && !request.is_blocked => {
                notes.push(tr!("no reply"));
            }
            _ => {}
        }
        notes
    }

    /// Names a request, without its result.
    fn name(&self, request: &Request) -> Text {
        match (request.access, request.command) {
            (Some((access, cell)), _) => self.access_name(request.client, access, cell),
            (None, Some(command)) if self.is_whole() => self.command_text(command),
            (None, Some(command)) => self.call_name(request.client, command.phase, Some(command.node)),
            (None, None) => Text::default(),
        }
    }

    pub fn is_whole(&self) -> bool {
        self.detail == RowDetail::Whole
    }

    pub fn progress(&mut self, client: ClientId) -> &mut ClientProgress {
        &mut self.clients[usize::from(client.0)]
    }

    /// Adds a row for the current event to the column of `client`.
    pub fn push(&mut self, client: ClientId, text: Text) -> &mut Row {
        self.rows.push(Row::new(self.history, self.event, Some(client), text));
        self.rows.last_mut().expect("a row was just added")
    }

    pub fn span(&self, span: Span) -> Short {
        Short(if self.is_whole() { span } else { Rounded(span).span() })
    }

    pub fn time(&self, time: Time) -> Text {
        format_time(time, self.detail)
    }
}

/// Formats a time. Unless it must be exact, it keeps three digits, and at least its tenths of a second.
pub(super) fn format_time(time: Time, detail: RowDetail) -> Text {
    const TENTH: u64 = Span::from_millis(100).0;
    let shown = match time.since(Time::START) {
        _ if detail == RowDetail::Whole => time,
        span if span < Span::from_secs(100) => Time::START + Rounded(span).span(),
        span => Time(span.0.saturating_add(TENTH / 2) / TENTH * TENTH),
    };
    Text::from_fn(|language| shown.localize(language))
}
