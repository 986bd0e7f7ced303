//! Picks the commands of fault-free runs at which a review injects its faults.

use std::sync::Arc;

use super::trial::{HOLDER, WAITER};
use crate::history::{History, Phase};
use crate::i18n::Text;
use crate::planner::{Activity, InjectionPoint, SentCommand, injection_points};
use crate::scenario::{FaultTime, Milestone, Trigger};
use crate::time::Time;
use crate::tr;
use crate::wire::{ClientId, NodeId};

/// Faults are injected at no more than this many commands per operation and node, which limits the number of trials.
pub(super) const MAX_COMMANDS: usize = 8;

/// A lock operation of client A (the holder) or client B (the waiter).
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
pub(super) struct LockCommand {
    pub operation: Operation,
    /// The position among the operation's commands to this node, from 1.
    pub position: usize,
    /// The operation, the position and, in a quorum, the node: `release-2@node-1`.
    pub id: String,
    /// A noun phrase, such as "A's DEL (release)".
    pub title: Text,
    pub node: NodeId,
    /// The time at which the fault-free run sent it.
    pub time: Time,
    /// The trigger for a fault that starts when the command is sent.
    pub sent: FaultTime,
    /// The trigger for a fault that starts after the command is executed and before its reply arrives.
    pub executed: FaultTime,
    /// Whether the command relies on the script cache, and is not itself the retry after a miss.
    pub uses_script_cache: bool,
}

impl Operation {
    pub fn client(self) -> ClientId {
        if self == Operation::Wait { WAITER } else { HOLDER }
    }

    /// Returns the operation's commands in a fault-free `history` with `nodes` servers.
    ///
    /// To limit the number of trials, this includes only commands to the first and the last node (for a wait, only the
    /// first), and only the first iteration of a polling or renewal loop.
    pub fn commands(self, history: &History, nodes: u8) -> Vec<LockCommand> {
        let points = injection_points(history, self.client());
        let all: Vec<(&InjectionPoint, &SentCommand)> = points.iter().filter_map(with_command).collect();
        // A wait includes the releases that undo its failed attempts.
        let last_attempt = all.iter().rposition(|(_, command)| command.phase == self.phase());
        let wait_end = last_attempt.filter(|_| self == Operation::Wait).unwrap_or(0);
        let is_loop = matches!(self, Operation::Wait | Operation::Renew);
        let mut picked: Vec<&SentCommand> = Vec::new();
        let mut commands = Vec::new();
        for (index, &(point, command)) in all.iter().enumerate() {
            let SentCommand { node, phase, name } = command;
            let is_in_operation = *phase == self.phase() || index < wait_end;
            let is_selected_node = node.0 == 0 || (node.0 + 1 == nodes && self != Operation::Wait);
            let earlier: Vec<&SentCommand> = picked.iter().copied().filter(|other| other.node == *node).collect();
            let follows_script_load = earlier.last().is_some_and(|previous| previous.name == "SCRIPT");
            let is_repeat = is_loop && !follows_script_load && earlier.iter().any(|other| other.name == *name);
            if !is_in_operation || !is_selected_node || is_repeat || earlier.len() == MAX_COMMANDS {
                continue;
            }
            picked.push(command);
            let position = earlier.len() + 1;
            let (id, title) = self.describe(history, command, position, nodes);
            let same_name = all[..=index].iter().filter(|(_, other)| other.node == *node && other.name == *name);
            let (sent, executed) = self.triggers(point, command, same_name.count() as u32, nodes);
            commands.push(LockCommand {
                operation: self,
                position,
                id,
                title,
                node: *node,
                time: point.time,
                sent,
                executed,
                uses_script_cache: name == "EVALSHA" && !follows_script_load,
            });
        }
        commands.sort_by_key(|command| (command.position, command.node));
        commands
    }

    /// Returns the id and the title of a command.
    fn describe(self, history: &History, command: &SentCommand, position: usize, nodes: u8) -> (String, Text) {
        let (operation, label) = match self {
            Operation::Acquire => ("acquire", tr!("acquire")),
            Operation::Wait => ("wait", tr!("wait")),
            Operation::Renew => ("renew", tr!("renew")),
            Operation::Release => ("release", tr!("release")),
        };
        let (client, name) = (&history.header.clients[usize::from(self.client().0)].name, &command.name);
        let title = tr!("{client}'s {name} ({label})", client, name, label);
        if nodes == 1 {
            return (format!("{operation}-{position}"), title);
        }
        let node = &history.header.nodes[usize::from(command.node.0)].name;
        (format!("{operation}-{position}@{node}"), tr!("{title} on {node}", title, node))
    }

    /// Returns the triggers [`LockCommand::sent`] and [`LockCommand::executed`], in that order. `occurrence` counts the
    /// client's commands with this name to this node, from 1.
    ///
    /// The order of parallel requests and the number of polls vary between real runs, so the commands of a quorum or a
    /// waiter are identified by name. The others are identified by their position in the operation.
    fn triggers(
        self,
        point: &InjectionPoint,
        command: &SentCommand,
        occurrence: u32,
        nodes: u8,
    ) -> (FaultTime, FaultTime) {
        let (client, name) = (self.client(), Arc::<str>::from(command.name.as_str()));
        let executed = Trigger::Executed { node: command.node, command: name.clone(), client: Some(client) };
        let executed_by_name = FaultTime::on(executed).nth(occurrence);
        let milestone = match self {
            Operation::Wait => return (FaultTime::on(Trigger::Sent { client, command: name }), executed_by_name),
            _ if nodes > 1 => return (point.at.clone(), executed_by_name),
            Operation::Acquire => Milestone::AcquireExecuted,
            Operation::Renew => Milestone::RenewExecuted,
            Operation::Release => Milestone::ReleaseExecuted,
        };
        (point.at.clone(), FaultTime::milestone(client, milestone).nth(point.at.occurrence))
    }

    fn phase(self) -> Phase {
        match self {
            Operation::Acquire | Operation::Wait => Phase::Acquire,
            Operation::Renew => Phase::Renew,
            Operation::Release => Phase::Release,
        }
    }
}

fn with_command(point: &InjectionPoint) -> Option<(&InjectionPoint, &SentCommand)> {
    match &point.activity {
        Activity::Sent(command) => Some((point, command)),
        Activity::SentToResource | Activity::Executed | Activity::Other => None,
    }
}
