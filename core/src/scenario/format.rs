//! Formats faults in scenario syntax, so that a counterexample can be replayed with `--set fault=[...]`.

use std::fmt::Write as _;

use super::{Fault, FaultKind, FaultTime, MessageDirection, Trigger};
use crate::history::{Header, Machine, MessageFault};
use crate::time::Span;
use crate::wire::{ClientId, NodeId};

/// Formats faults as a TOML array of inline tables. `header` supplies the machine names.
pub fn format_faults(faults: &[Fault], header: &Header) -> String {
    let formatter = Formatter(header);
    let tables: Vec<String> = faults.iter().map(|fault| formatter.fault(fault)).collect();
    format!("[{}]", tables.join(", "))
}

/// Formats an injection time, such as `A.acquired + 2s`.
pub fn format_fault_time(time: &FaultTime, header: &Header) -> String {
    Formatter(header).time(time)
}

struct Formatter<'a>(&'a Header);

impl Formatter<'_> {
    fn fault(&self, fault: &Fault) -> String {
        let mut table = match &fault.kind {
            FaultKind::Pause { client, worker_only, duration } => {
                let stops = if *worker_only { ", stops = \"work\"" } else { "" };
                format!("pause = \"{}\"{}{stops}", self.client(*client), span("for", *duration))
            }
            FaultKind::Crash { client, restart } => {
                format!("crash = \"{}\"{}", self.client(*client), span("restart_after", *restart))
            }
            FaultKind::Down { node, restart, data_kept } => {
                let data = match data_kept {
                    Some(true) => ", data = \"kept\"",
                    Some(false) => ", data = \"lost\"",
                    None => "",
                };
                format!("crash = \"{}\"{}{data}", self.node(*node), span("restart_after", *restart))
            }
            FaultKind::Failover { to, after } => format!("failover = \"{}\", after = \"{after}\"", self.node(*to)),
            FaultKind::Promote { to } => format!("promote = \"{}\"", self.node(*to)),
            FaultKind::Partition { from, to, duration } => {
                let (from, to) = (self.machine(*from), self.machine(*to));
                format!("partition = \"{from}\", from = \"{to}\"{}", span("for", *duration))
            }
            FaultKind::SilentPartition { from, to, duration } => {
                let (from, to) = (self.machine(*from), self.machine(*to));
                format!("partition = \"{from}\", from = \"{to}\", silent = true{}", span("for", *duration))
            }
            FaultKind::Reset { client, node } => {
                let on = node.map_or(String::new(), |node| format!(", on = \"{}\"", self.node(node)));
                format!("reset = \"{}\"{on}", self.client(*client))
            }
            FaultKind::StarveRenewal { client, duration } => {
                format!("pause = \"{}\"{}, stops = \"renewal\"", self.client(*client), span("for", *duration))
            }
            FaultKind::RefuseWrites { node, error, duration } => {
                let (node, error) = (self.node(*node), error.code());
                format!("refuse_writes = \"{node}\", error = \"{error}\"{}", span("for", *duration))
            }
            FaultKind::Message { client, direction, fault } => {
                let direction = match direction {
                    MessageDirection::Request => "request",
                    MessageDirection::Reply => "reply",
                };
                let client_name = self.client(*client);
                match fault {
                    MessageFault::Lost => format!("lose = \"{direction}\", of = \"{client_name}\""),
                    MessageFault::Delayed(by) => {
                        format!("delay = \"{direction}\", of = \"{client_name}\", by = \"{by}\"")
                    }
                    MessageFault::Duplicated => format!("duplicate = \"{direction}\", of = \"{client_name}\""),
                }
            }
            FaultKind::ClockJump { machine, by } => {
                let sign = if *by < 0 { '-' } else { '+' };
                format!("clock = \"{}\", step = \"{sign}{}\"", self.machine(*machine), Span(by.unsigned_abs()))
            }
            FaultKind::ClockDrift { machine, ppm, duration } => {
                format!("clock = \"{}\", drift = \"{ppm}ppm\"{}", self.machine(*machine), span("for", *duration))
            }
            FaultKind::Slow { node, by, duration } => {
                format!("slow = \"{}\", by = \"{by}\"{}", self.node(*node), span("for", *duration))
            }
            FaultKind::Evict { node, key } => format!("evict = {}, on = \"{}\"", quote(key), self.node(*node)),
            FaultKind::FlushScripts { node } => format!("flush_scripts = \"{}\"", self.node(*node)),
            FaultKind::Operator { node, command } => {
                format!("operator = {}, on = \"{}\"", quote(&command.to_string()), self.node(*node))
            }
        };
        let _ = write!(table, ", at = \"{}\"", self.time(&fault.at));
        format!("{{ {table} }}")
    }

    fn time(&self, time: &FaultTime) -> String {
        let FaultTime { trigger, occurrence, delay } = time;
        let head = match trigger {
            Trigger::Start => return delay.to_string(),
            Trigger::Client { client, milestone } => format!("{}.{milestone}", self.client(*client)),
            Trigger::Sent { client, command } => format!("{}.sent {command}", self.client(*client)),
            Trigger::Received { client, command } => format!("{}.received {command}", self.client(*client)),
            Trigger::Executed { node, command, client } => {
                let by = client.map_or(String::new(), |client| format!(" by {}", self.client(client)));
                format!("{}.executed {command}{by}", self.node(*node))
            }
        };
        let occurrence = if *occurrence > 1 { format!(" #{occurrence}") } else { String::new() };
        let delay = if *delay > Span::ZERO { format!(" + {delay}") } else { String::new() };
        format!("{head}{occurrence}{delay}")
    }

    fn machine(&self, machine: Machine) -> &str {
        match machine {
            Machine::Client(client) => self.client(client),
            Machine::Node(node) => self.node(node),
            Machine::Resource => "resource",
        }
    }

    fn client(&self, client: ClientId) -> &str {
        self.0.clients.get(usize::from(client.0)).map_or("?", |client| &client.name)
    }

    fn node(&self, node: NodeId) -> &str {
        self.0.nodes.get(usize::from(node.0)).map_or("?", |node| &node.name)
    }
}

fn span(key: &str, span: Option<Span>) -> String {
    span.map_or(String::new(), |span| format!(", {key} = \"{span}\""))
}

/// Formats a TOML string literal.
fn quote(text: &str) -> String {
    toml_edit::Value::from(text).to_string()
}
