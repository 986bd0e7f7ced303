//! Formats a snapshot as one line of text per machine.

use locklab_explain::names::{self, clock_offset};
use locklab_history::time::Short;
use locklab_history::wire::{ClientId, NodeId, Record, RecordValue};
use locklab_history::{CellId, ClientStep, Header};
use locklab_i18n::{Text, tr};

use super::LaneOwner;
use super::scene::{cell_owner, step_text, value};
use super::snapshot::{Belief, CellSnapshot, ClientSnapshot, NodeSnapshot, Snapshot, ThirdPartySnapshot};
use crate::translate_code;

/// The formatted state of one machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateLine {
    /// The machine.
    pub owner: LaneOwner,
    /// The display name.
    pub name: Text,
    /// The parts of its state, most important first.
    pub parts: Vec<Text>,
    /// The last line of the lock definition that a client executed, if known.
    pub code: Option<Text>,
}

impl StateLine {
    /// Joins all parts into one line.
    pub fn state(&self) -> Text {
        let parts = self.parts.iter().chain(&self.code).cloned();
        parts.reduce(|left, right| tr!("{left}; {right}", left, right)).unwrap_or_default()
    }
}

impl Snapshot {
    /// Returns a line for each client, server and resource cell, and for the third party, in that order.
    pub fn lines(&self, header: &Header) -> Vec<StateLine> {
        let mut lines = Vec::new();
        for (index, client) in self.clients.iter().enumerate() {
            let id = ClientId(index as u16);
            let (parts, code) = (self.client_state(header, id, client), current_code_line(client, header));
            lines.push(StateLine {
                owner: LaneOwner::Client(id),
                name: Text::same(names::client(header, id)),
                parts,
                code,
            });
        }
        for (index, node) in self.nodes.iter().enumerate() {
            let id = NodeId(index as u8);
            let parts = self.node_state(id, node);
            lines.push(StateLine {
                owner: LaneOwner::Node(id),
                name: Text::same(names::node(header, id)),
                parts,
                code: None,
            });
        }
        for (id, cell) in (0..=u8::MAX).map(CellId).zip(&self.cells) {
            let (owner, name) = (cell_owner(header, id), Text::same(header.cell_name(id)));
            lines.push(StateLine { owner, name, parts: cell_state(header, cell), code: None });
        }
        if let Some(third_party) = self.third_party {
            let (name, parts) = (tr!("lane" => "third party"), third_party_state(third_party));
            lines.push(StateLine { owner: LaneOwner::ThirdParty, name, parts, code: None });
        }
        lines
    }

    fn client_state(&self, header: &Header, id: ClientId, client: &ClientSnapshot) -> Vec<Text> {
        let mut parts = vec![match client.belief {
            Belief::Idle => tr!("outside the critical section"),
            Belief::Waiting => tr!("waiting for the lock"),
            Belief::Holding => tr!("in the critical section"),
            Belief::Lost => tr!("knows it lost the lock"),
            Belief::Crashed => tr!("state" => "crashed"),
        }];
        if let (Belief::Holding, Some(until)) = (client.belief, client.valid_until) {
            parts.push(match until > self.at {
                true => {
                    tr!("expects its lease to last another {remaining}", remaining = Short(until.since(self.at)))
                }
                false => tr!("its lease was valid until {until}", until),
            });
        }
        if let Some(since) = self.paused_since(id) {
            parts.push(tr!("paused since {since}", since));
        }
        if let Some(step) = client.step {
            parts.push(match step {
                ClientStep::Work(work) => tr!("step: work for {work}", work),
                _ => tr!("step: {step}", step = step_text(header, step)),
            });
        }
        parts.extend(describe_clock(client.clock_offset));
        parts
    }

    fn node_state(&self, id: NodeId, node: &NodeSnapshot) -> Vec<Text> {
        let mut parts = Vec::new();
        if self.is_down(id) {
            parts.push(tr!("down"));
        }
        match node.records.is_empty() {
            true => parts.push(tr!("records" => "no keys")),
            false => parts.extend(node.records.iter().map(|(key, record)| self.record(key, record))),
        }
        parts.extend(describe_clock(node.clock_offset));
        parts
    }

    fn record(&self, key: &str, record: &Record) -> Text {
        let value = record_value(record);
        match self.remaining(record) {
            Some(remaining) => {
                tr!("{key} = {value}, TTL {remaining}", key, value, remaining = Short(remaining))
            }
            None => tr!("{key} = {value}, no TTL", key, value),
        }
    }
}

fn cell_state(header: &Header, cell: &CellSnapshot) -> Vec<Text> {
    let stored = match (&cell.stored, cell.by) {
        (None, _) => tr!("unreadable"),
        (Some(stored), None) if stored.version == 0 => tr!("not accessed yet"),
        (Some(stored), None) => value(&stored.value),
        (Some(stored), Some(by)) => {
            let (version, by) = (stored.version.to_string(), names::client(header, by));
            tr!("{value}, version {version}, last accessed by {by}", value = value(&stored.value), version, by)
        }
    };
    [stored].into_iter().chain(uncommitted_value(header, cell)).chain(highest_token(cell)).collect()
}

pub(super) fn uncommitted_value(header: &Header, cell: &CellSnapshot) -> Option<Text> {
    let (client, written) = cell.uncommitted.as_ref()?;
    Some(tr!("{value} uncommitted ({name})", value = value(written), name = names::client(header, *client)))
}

pub(super) fn third_party_state(ThirdPartySnapshot { accepted, deduplicated }: ThirdPartySnapshot) -> Vec<Text> {
    let mut parts = vec![tr!("{n} call accepted" | "{n} calls accepted", n = accepted)];
    parts.extend((deduplicated > 0).then(|| tr!("{n} deduplicated", n = deduplicated)));
    parts
}

fn current_code_line(client: &ClientSnapshot, header: &Header) -> Option<Text> {
    let code = client.location?;
    let line = header.definition.lines().nth(usize::from(code.line).checked_sub(1)?)?;
    let line = Text::from_fn(|language| translate_code(line, language).trim().to_owned());
    let number = code.line.to_string();
    Some(tr!("line {number}: {line}", number, line))
}

fn describe_clock(offset: i64) -> Option<Text> {
    (offset != 0).then(|| tr!("clock {offset}", offset = clock_offset(offset)))
}

/// Formats a record's value on one line.
pub(super) fn record_value(record: &Record) -> String {
    match &record.value {
        RecordValue::Text(text) => text.clone(),
        RecordValue::Fields(fields) => {
            fields.iter().map(|(field, value)| format!("{field}={value}")).collect::<Vec<_>>().join(" ")
        }
        RecordValue::Scores(members) => {
            members.iter().map(|(member, score)| format!("{member}={score}")).collect::<Vec<_>>().join(" ")
        }
        RecordValue::List(items) => items.join(" "),
    }
}

pub(super) fn highest_token(cell: &CellSnapshot) -> Option<Text> {
    cell.highest_token.map(|token| tr!("highest token seen: {token}", token = token.to_string()))
}
