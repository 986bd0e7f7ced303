//! Finds the commands of fault-free runs, at which a review injects its faults.

use crate::history::{EventKind, History, Phase};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, NodeId};

/// The number of commands per operation and node that get faults.
pub(super) const MAX_COMMANDS: usize = 8;

/// A lock operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    /// A acquires the free lock.
    Acquire,
    /// B tries to acquire the lock that A holds.
    Wait,
    /// A renews its lease for the first time.
    Renew,
    /// A releases the lock.
    Release,
}

/// One command of an operation.
#[derive(Clone, Debug)]
pub(super) struct Point {
    pub operation: Operation,
    /// The operation, the command's position in it and, in a quorum, the node: `release-2@node-1`.
    pub id: String,
    /// A noun phrase, such as "A's DEL (release)".
    pub title: Text,
    pub client: String,
    pub node: String,
    /// The time since the start of the run.
    pub at: Span,
    /// The trigger for the moment at which the command is sent.
    pub sent: String,
    /// The trigger for the moment between its execution and its reply.
    pub executed: String,
    /// Whether the command relies on the script cache, and is not itself the retry after a miss.
    pub uses_script_cache: bool,
}

/// A command of one client.
struct Sent {
    at: Time,
    node: NodeId,
    phase: Phase,
    name: String,
}

/// Returns the commands of an operation on the first and the last of `nodes` servers, or on the first for a waiter.
pub(super) fn points(history: &History, operation: Operation, nodes: u8) -> Vec<Point> {
    let (client, phase, milestone, label) = match operation {
        Operation::Acquire => (ClientId(0), Phase::Acquire, "acquire", tr!("acquire", "获取")),
        Operation::Wait => (ClientId(1), Phase::Acquire, "acquire", tr!("wait", "等待")),
        Operation::Renew => (ClientId(0), Phase::Renew, "renew", tr!("renew", "续期")),
        Operation::Release => (ClientId(0), Phase::Release, "release", tr!("release", "释放")),
    };
    let commands = commands(history, client);
    let client = &history.header.clients[usize::from(client.0)].name;
    // A wait includes the releases that undo its failed attempts.
    let wait_end = commands.iter().rposition(|sent| operation == Operation::Wait && sent.phase == phase).unwrap_or(0);
    let in_phase = || commands.iter().enumerate().filter(|(index, sent)| sent.phase == phase || *index < wait_end);
    let mut chosen: Vec<&Sent> = Vec::new();
    let mut points = Vec::new();
    for (occurrence, (index, sent)) in (1..).zip(in_phase()) {
        let earlier: Vec<&Sent> = chosen.iter().copied().filter(|other| other.node == sent.node).collect();
        let follows_script_load = earlier.last().is_some_and(|previous| previous.name == "SCRIPT");
        let is_repeat = !follows_script_load && earlier.iter().any(|other| other.name == sent.name);
        let is_outer = sent.node.0 == 0 || (sent.node.0 + 1 == nodes && operation != Operation::Wait);
        let is_loop = matches!(operation, Operation::Wait | Operation::Renew);
        if !is_outer || (is_loop && is_repeat) || earlier.len() == MAX_COMMANDS {
            continue;
        }
        chosen.push(sent);
        let (node, name) = (&history.header.nodes[usize::from(sent.node.0)].name, &sent.name);
        let mut point = Point {
            operation,
            id: format!("{}-{}", label.english(), earlier.len() + 1),
            title: tr!("{client}'s {name} ({label})", "{client} 的 {name}（{label}）", client, name, label),
            client: client.clone(),
            node: node.clone(),
            at: sent.at.since(Time::START),
            sent: format!("{client}.{milestone}-sent #{occurrence}"),
            executed: format!("{client}.{milestone}-executed #{occurrence}"),
            uses_script_cache: name == "EVALSHA" && !follows_script_load,
        };
        // The order of parallel requests and the number of polls vary between real runs, so these triggers use names.
        if operation == Operation::Wait {
            point.sent = format!("{client}.sent {name}");
        }
        if nodes > 1 || operation == Operation::Wait {
            let count = commands[..=index].iter().filter(|other| other.node == sent.node && other.name == *name);
            point.executed = format!("{node}.executed {name} by {client} #{}", count.count());
        }
        if nodes > 1 {
            point.id = format!("{}@{node}", point.id);
            point.title = tr!("{title} on {node}", "{node} 上 {title}", title = point.title, node);
        }
        points.push(point);
    }
    points.sort_by(|left, right| left.id.cmp(&right.id));
    points
}

fn commands(history: &History, sender: ClientId) -> Vec<Sent> {
    let commands = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Sent { client, node, phase, command, .. } if *client == sender => {
            Some(Sent { at: event.at, node: *node, phase: *phase, name: command.name() })
        }
        _ => None,
    });
    commands.collect()
}
