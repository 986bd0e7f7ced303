//! Writes `[[fault]]` tables.

use locklab_history::Header;
use locklab_history::time::Span;

use super::names::Names;
use super::servers::signed_span;
use super::table::{Table, ToToml};
use crate::{Fault, FaultKind, FaultTime, MessageDirection, Trigger};

/// Formats faults as a TOML array of inline tables, as in `--set fault=[...]`. `header` supplies the machine names.
pub fn format_faults(faults: &[Fault], header: &Header) -> String {
    let names = Names::from_header(header);
    faults.iter().map(|each| fault(each, &names)).collect::<Vec<_>>().to_toml().to_string()
}

/// Formats the lines of a fault's table, such as `crash = "A"`.
pub fn format_fault_keys(fault: &Fault, header: &Header) -> Vec<String> {
    fault_entries(fault, header).into_iter().map(|(key, value)| format!("{key} = {value}")).collect()
}

/// Returns the keys and values of a fault's table.
fn fault_entries(one: &Fault, header: &Header) -> Vec<(String, toml_edit::Value)> {
    let table = fault(one, &Names::from_header(header));
    table.stated().map(|entry| (entry.key.clone(), entry.value.clone())).collect()
}

/// Formats an injection time, such as `A.acquired + 2s`.
pub fn format_fault_time(time: &FaultTime, header: &Header) -> String {
    fault_time(time, &Names::from_header(header))
}

pub(super) fn fault(Fault { kind, at }: &Fault, names: &Names) -> Table {
    let (mut table, key) = (Table::default(), kind.fault_type().key());
    match kind {
        FaultKind::Pause { client, worker_only, duration } => {
            table.add(key, names.client(*client));
            table.add_some("for", *duration);
            table.add_some("scope", worker_only.then_some("work"));
        }
        FaultKind::StarveRenewal { client, duration } => {
            table.add(key, names.client(*client));
            table.add_some("for", *duration);
            table.add("scope", "renewal");
        }
        FaultKind::Crash { client, restart } => {
            table.add(key, names.client(*client));
            table.add_some("restart_after", *restart);
        }
        FaultKind::Down { node, restart, data_kept } => {
            table.add(key, names.node(*node));
            table.add_some("restart_after", *restart);
            table.add_some("data", data_kept.map(|is_kept| if is_kept { "kept" } else { "lost" }));
        }
        FaultKind::Error { client } => table.add(key, names.client(*client)),
        FaultKind::Failover { to, after } => {
            table.add(key, names.node(*to));
            table.add("after", after);
        }
        FaultKind::Promote { to } => table.add(key, names.node(*to)),
        FaultKind::Partition { from, to, duration } | FaultKind::SilentPartition { from, to, duration } => {
            table.add(key, names.machine(*from));
            table.add("from", names.machine(*to));
            table.add_with_default("silent", matches!(kind, FaultKind::SilentPartition { .. }), false);
            table.add_some("for", *duration);
        }
        FaultKind::Reset { client, node } => {
            table.add(key, names.client(*client));
            table.add_some("on", node.map(|node| names.node(node)));
        }
        FaultKind::RefuseWrites { node, error, duration } => {
            table.add(key, names.node(*node));
            table.add("error", error.code());
            table.add_some("for", *duration);
        }
        FaultKind::Message { client, direction, .. } => {
            table.add(key, if *direction == MessageDirection::Request { "request" } else { "reply" });
            table.add("client", names.client(*client));
            table.add_some("by", kind.duration());
        }
        FaultKind::ClockJump { machine, by } => {
            table.add(key, names.machine(*machine));
            table.add("step", signed_span(*by));
        }
        FaultKind::ClockDrift { machine, ppm, duration } => {
            table.add(key, names.machine(*machine));
            table.add("drift", format!("{ppm}ppm"));
            table.add_some("for", *duration);
        }
        FaultKind::Slow { machine, by, duration } => {
            table.add(key, names.machine(*machine));
            table.add("by", by);
            table.add_some("for", *duration);
        }
        FaultKind::Evict { node, key: evicted } => {
            table.add(key, evicted);
            table.add("on", names.node(*node));
        }
        FaultKind::FlushScripts { node } => table.add(key, names.node(*node)),
        FaultKind::Operator { node, command } => {
            table.add(key, command.to_string());
            table.add("on", names.node(*node));
        }
    }
    table.add("at", fault_time(at, names));
    table
}

fn fault_time(FaultTime { trigger, occurrence, delay }: &FaultTime, names: &Names) -> String {
    let event = match trigger {
        Trigger::Start => return delay.to_string(),
        Trigger::Client { client, milestone } => format!("{}.{milestone}", names.client(*client)),
        Trigger::Sent { client, command } => format!("{}.sent {command}", names.client(*client)),
        Trigger::Received { client, command } => format!("{}.received {command}", names.client(*client)),
        Trigger::Executed { node, command, client } => {
            let by = client.map_or(String::new(), |client| format!(" by {}", names.client(client)));
            format!("{}.executed {command}{by}", names.node(*node))
        }
    };
    let occurrence = if *occurrence > 1 { format!(" #{occurrence}") } else { String::new() };
    let delay = if *delay > Span::ZERO { format!(" + {delay}") } else { String::new() };
    format!("{event}{occurrence}{delay}")
}
