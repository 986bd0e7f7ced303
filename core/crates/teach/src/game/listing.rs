//! The code in a client's box.

use locklab_explain::names;
use locklab_history::wire::ClientId;
use locklab_history::{Access, EventKind, History, ResourceKind};

use super::Play;
use super::level::simulate;
use super::line::{Execution, Line, executions};

/// A line of a client's code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedLine {
    /// A command as the client sends it, or pseudocode.
    pub code: String,
    /// The index in [`Play::history`] of the event that last sent it.
    pub sent: Option<usize>,
    /// Whether the client executes this line next.
    pub is_next: bool,
}

impl Play {
    /// Returns the lines that the client executes if it is alone, and how far it has come.
    pub fn listing(&self, client: ClientId) -> Vec<ListedLine> {
        let mut alone = self.level.scenario();
        alone.clients = vec![alone.clients.remove(client.0.into())];
        let history = simulate(&alone);
        let future = executions(&self.finished_history());
        let past = || self.past().iter().filter(|execution| execution.client == client);
        let next = future.iter().filter(|execution| execution.client == client).nth(past().count());
        let list = |own: &Execution| ListedLine {
            code: code(own, &history, alone.resources[0].kind),
            sent: past().rfind(|execution| execution.line == own.line).map(|execution| execution.event),
            is_next: next.is_some_and(|next| next.line == own.line),
        };
        executions(&history).iter().map(list).collect()
    }
}

fn code(execution: &Execution, history: &History, data: ResourceKind) -> String {
    if let EventKind::Sent { command, location, .. } = &history.events[execution.event].kind {
        return names::command(&history.header, command, *location);
    }
    let code = match (execution.line, data) {
        (Line::Request(Access::Call), _) => "charge(card)",
        (Line::Request(Access::Read), ResourceKind::Job) => "if paid: skip to the end",
        (_, ResourceKind::Job) => "paid = 1",
        (Line::Request(Access::Read), _) => "n = stock",
        _ => "if n > 0: stock = n - 1",
    };
    code.to_owned()
}
