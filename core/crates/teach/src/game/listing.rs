//! The code in a client's box.

use locklab_explain::names;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Access, Event, EventKind, History, ResourceKind, Section};

use super::Play;
use super::line::{Execution, Line, Stage, executions};
use super::schedule::simulate;

/// A client's code, and how far it has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// The lines that the learner steps through.
    pub lines: Vec<ListedLine>,
    /// The timer that renews the lease, if the lock has one.
    pub watchdog: Option<Watchdog>,
}

/// A line that runs whenever time passes, without being stepped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watchdog {
    /// The time between two renewals.
    pub every: Span,
    /// The renewal.
    pub line: ListedLine,
}

/// A line of a client's code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedLine {
    /// A command as the client sends it, or pseudocode.
    pub code: String,
    /// The indices in [`Play::history`] of the events that have sent it.
    pub sent: Vec<usize>,
    /// Whether the client executes this line next.
    pub is_next: bool,
}

impl Play {
    /// Returns the lines that the client executes if it is alone, and how far it has come.
    pub fn listing(&self, client: ClientId) -> Listing {
        let mut alone = self.level.scenario();
        alone.clients = vec![alone.clients.remove(client.0.into())];
        let history = simulate(&alone);
        let next = self.next_line(client, &executions(&history));
        let list = |own: &Execution| ListedLine {
            code: code(own, &history, alone.resources[0].kind),
            sent: self.schedule.past(client).filter(|past| past.line == own.line).map(|past| past.event).collect(),
            is_next: next == Some(own.line),
        };
        Listing { lines: executions(&history).iter().map(list).collect(), watchdog: self.watchdog(client, &history) }
    }

    fn next_line(&self, client: ClientId, alone: &[Execution]) -> Option<Line> {
        if self.schedule.has_ended(client) {
            return None;
        }
        let stage = self.schedule.stage(client);
        if stage != Stage::ACQUIRING {
            return alone.iter().find(|own| own.stage == stage).map(|own| own.line);
        }
        let mut own = executions(&self.finished_history()).into_iter().filter(|execution| execution.client == client);
        own.nth(self.schedule.past(client).count()).map(|next| next.line)
    }

    fn watchdog(&self, client: ClientId, alone: &History) -> Option<Watchdog> {
        let first = alone.events.iter().find(|event| renewer(event).is_some())?;
        let events = self.schedule.events();
        let sent = (0..events.len()).filter(|index| renewer(&events[*index]) == Some(client)).collect();
        let line = ListedLine { code: command(first, alone)?, sent, is_next: false };
        Some(Watchdog { every: first.at.since(Time::START), line })
    }
}

/// Returns the client whose renewal `event` sends.
fn renewer(event: &Event) -> Option<ClientId> {
    let EventKind::Sent { client, location, .. } = event.kind else { return None };
    (location?.section == Section::Renew).then_some(client)
}

fn command(event: &Event, history: &History) -> Option<String> {
    let EventKind::Sent { command, location, .. } = &event.kind else { return None };
    Some(names::command(&history.header, command, *location))
}

fn code(execution: &Execution, history: &History, data: ResourceKind) -> String {
    if let Some(command) = command(&history.events[execution.event], history) {
        return command;
    }
    let code = match (execution.line, data) {
        (Line::Request(Access::Call), _) => "charge(card)",
        (Line::Request(Access::Read), ResourceKind::Job) => "if paid: unlock, return",
        (_, ResourceKind::Job) => "paid = 1",
        (Line::Request(Access::Read), _) => "n = stock",
        _ => "if n > 0: stock = n - 1",
    };
    code.to_owned()
}
