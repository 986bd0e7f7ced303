//! Finds the lines that the clients execute in a run.

use std::collections::BTreeSet;

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{Access, ClientEvent, EventKind, History, Section};

/// A line of a client's code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    /// The command on this line of the lock's definition.
    Command(u16),
    /// A request to the data or to the third party.
    Request(Access),
}

/// One execution of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Execution {
    pub client: ClientId,
    pub line: Line,
    pub at: Time,
    /// The index of the event that sends it.
    pub event: usize,
}

/// Returns the executions in order. A command to several nodes is one. Renewals, and the clean-up after a failed
/// acquire, happen in the background.
pub(super) fn executions(history: &History) -> Vec<Execution> {
    let mut entered = BTreeSet::new();
    let mut executions = Vec::new();
    for (index, event) in history.events.iter().enumerate() {
        let (client, line) = match event.kind {
            EventKind::Client { client, event: ClientEvent::Entered { .. } } => {
                entered.insert(client);
                continue;
            }
            EventKind::Client { client, event: ClientEvent::ResourceRequest { access, .. } } => {
                (client, Line::Request(access))
            }
            EventKind::Sent { client, location: Some(location), .. } => match location.section {
                Section::Renew => continue,
                Section::Release if !entered.contains(&client) => continue,
                Section::Acquire | Section::Check | Section::Release => (client, Line::Command(location.line)),
            },
            _ => continue,
        };
        executions.push(Execution { client, line, at: event.at, event: index });
    }
    executions.dedup_by_key(|execution| (execution.client, execution.line, execution.at));
    executions
}
