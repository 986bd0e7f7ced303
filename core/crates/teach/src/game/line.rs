//! Finds the lines that the clients execute in a run.

use std::collections::BTreeMap;

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{Access, ClientEvent, ClientStep, EventKind, History, Section};

/// A line of a client's code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    /// The command on this line of the lock's definition.
    Command(u16),
    /// A request to the data or to the third party.
    Request(Access),
}

/// How many of its work steps a client has begun. Work separates its other steps, so this is a place in its code that
/// means the same under every lock: in the shop, stage 1 ends with the read, and stage 2 with the write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Stage(pub usize);

impl Stage {
    pub const ACQUIRING: Stage = Stage(0);
}

/// One execution of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Execution {
    pub client: ClientId,
    pub line: Line,
    pub stage: Stage,
    pub at: Time,
    /// The index of the event that sends it.
    pub event: usize,
}

/// Returns the executions in order. A command to several nodes is one. Renewals, and the clean-up after a failed
/// acquire, happen in the background.
pub(super) fn executions(history: &History) -> Vec<Execution> {
    let mut stages: BTreeMap<ClientId, Stage> = BTreeMap::new();
    let mut executions = Vec::new();
    for (index, event) in history.events.iter().enumerate() {
        let (client, line) = match event.kind {
            EventKind::Client { client, event: ClientEvent::Step { step: ClientStep::Work(_) } } => {
                stages.entry(client).or_default().0 += 1;
                continue;
            }
            // The line of a write also has its condition, such as `if n > 0`.
            EventKind::Client { client, event: ClientEvent::Refused { .. } } => (client, Line::Request(Access::Write)),
            EventKind::Client { client, event: ClientEvent::ResourceRequest { access, .. } } => {
                (client, Line::Request(access))
            }
            EventKind::Sent { client, location: Some(location), .. } => match location.section {
                Section::Renew => continue,
                Section::Release if !stages.contains_key(&client) => continue,
                Section::Acquire | Section::Check | Section::Release => (client, Line::Command(location.line)),
            },
            _ => continue,
        };
        let stage = stages.get(&client).copied().unwrap_or(Stage::ACQUIRING);
        executions.push(Execution { client, line, stage, at: event.at, event: index });
    }
    executions.dedup_by_key(|execution| (execution.client, execution.line, execution.at));
    executions
}
