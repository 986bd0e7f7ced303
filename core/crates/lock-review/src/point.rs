//! Injection points: the commands at which a review injects its faults.
//!
//! The first points come from the fault-free runs. A later trial can *reveal* a new command, such as a rollback after
//! a fault. That command becomes a point too, and its trials repeat the revealing trial in order to reach it.
//!
//! Client A (the holder) gets the lock first, and client B (the waiter) waits for it.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{Header, History, Phase};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultTime, Milestone, Trigger};

use super::client::{HOLDER, WAITER};
use super::commands::{SentCommand, Signature, commands};
use super::trial::Trial;

/// Faults are injected at no more than this many commands per operation and node, which limits the number of trials.
const MAX_COMMANDS: usize = 8;
/// The most points that later trials may reveal.
const MAX_REVEALED: usize = 16;
/// A trial with this many faults reveals no further points.
const MAX_FAULTS: usize = 3;

/// A lock operation of A or B.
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
    /// A client undoes a failed acquire. Only a fault reveals this.
    Rollback,
}

/// A command at which faults are injected.
#[derive(Clone, Debug)]
pub(super) struct Point {
    pub operation: Operation,
    /// The operation, the command's number in it and, in a quorum, the node: `release-2@node-1`.
    pub id: String,
    /// A noun phrase, such as "A's DEL (release)".
    pub title: Text,
    pub client: ClientId,
    pub node: NodeId,
    /// The time at which the command was sent.
    pub time: Time,
    /// The trigger for a fault that starts when the command is sent.
    pub sent: FaultTime,
    /// The trigger for a fault that starts after the command is executed and before its reply arrives.
    pub executed: FaultTime,
    /// Whether the command relies on the script cache, and is not itself the retry after a miss.
    pub uses_script_cache: bool,
    /// The trial that revealed the command. `None` for a command of the first, fault-free runs.
    pub revealed_by: Option<Trial>,
}

/// The points that a review has collected so far.
#[derive(Debug, Default)]
pub(super) struct Points {
    pub all: Vec<Point>,
    /// The server whose commands become points. On a quorum, the last node's fault-free commands are points too.
    server: NodeId,
    /// The commands that already have a point.
    known: BTreeSet<Signature>,
    /// Whether a command was left without a point because of a limit.
    pub is_truncated: bool,
}

/// A command of a fault-free run that becomes a point.
struct FaultFreeCommand<'a> {
    sent: &'a SentCommand,
    /// Its number among the operation's points on its node, from 1.
    number: usize,
    /// Whether it comes right after a `SCRIPT` command, as the retry after a miss in the script cache does.
    follows_script_load: bool,
}

impl Points {
    pub fn new(server: NodeId) -> Points {
        Points { server, ..Points::default() }
    }

    /// Adds the commands of an operation in a fault-free history.
    pub fn add_fault_free_runs(&mut self, operation: Operation, history: &History) {
        let client = if operation == Operation::Wait { WAITER } else { HOLDER };
        let all: Vec<SentCommand> = commands(history).into_iter().filter(|sent| sent.client == client).collect();
        let node_count = history.header.independent_nodes().max(1) as u8;
        let last_node = NodeId(node_count - 1);
        for FaultFreeCommand { sent, number, follows_script_load } in self.pick(operation, &all, last_node) {
            let mut point = Point::new(sent, operation, number, &history.header);
            // The script has just been loaded, so this command gets no trial that flushes the script cache.
            if follows_script_load {
                point.uses_script_cache = false;
            }
            // The order of parallel requests and the number of polls vary between real runs, so a trigger finds a
            // waiter's or a quorum's command by its name. Otherwise it counts the commands of the operation.
            if operation == Operation::Wait {
                point.sent = FaultTime::on(Trigger::Sent { client, command: sent.signature.name.as_str().into() });
            } else if node_count == 1 {
                point.executed = FaultTime::milestone(client, operation.executed_milestone()).nth(sent.number_in_phase);
            }
            self.known.insert(sent.signature.clone());
            self.all.push(point);
        }
    }

    /// Picks the commands of an operation that become points. `all` lists every command of its client.
    ///
    /// To limit the number of trials, this includes only commands to the first and the last node (for a wait, only the
    /// first), and only the first iteration of a polling or renewal loop.
    fn pick<'a>(&self, operation: Operation, all: &'a [SentCommand], last_node: NodeId) -> Vec<FaultFreeCommand<'a>> {
        let is_wait = operation == Operation::Wait;
        let is_loop = is_wait || operation == Operation::Renew;
        let last_in_phase = all.iter().rposition(|sent| sent.signature.phase == operation.phase()).unwrap_or(0);
        let mut picked: Vec<FaultFreeCommand<'a>> = Vec::new();
        for (index, sent) in all.iter().enumerate() {
            // A wait includes everything before B's last acquire command, such as releases that undo failed attempts.
            let is_in_operation = sent.signature.phase == operation.phase() || (is_wait && index < last_in_phase);
            let is_selected_node = sent.node == self.server || (sent.node == last_node && !is_wait);
            let on_node = picked.iter().filter(|other| other.sent.node == sent.node);
            let picked_names: Vec<&str> = on_node.map(|other| other.sent.signature.name.as_str()).collect();
            let follows_script_load = picked_names.last() == Some(&"SCRIPT");
            // In a loop, a name that is already picked marks the next iteration, unless it is the retry after `SCRIPT`.
            let is_repeat = is_loop && !follows_script_load && picked_names.contains(&sent.signature.name.as_str());
            if is_in_operation && is_selected_node && !is_repeat && picked_names.len() < MAX_COMMANDS {
                picked.push(FaultFreeCommand { sent, number: picked_names.len() + 1, follows_script_load });
            }
        }
        picked.sort_by_key(|command| (command.number, command.sent.node));
        picked
    }

    /// Adds the commands of a trial that are not yet points, and returns the new points.
    pub fn add_revealed(&mut self, trial: &Trial, history: &History) -> Vec<Point> {
        let first_new = self.all.len();
        let all: Vec<SentCommand> = commands(history).into_iter().filter(|sent| sent.node == self.server).collect();
        for (index, sent) in all.iter().enumerate() {
            if self.known.contains(&sent.signature) {
                continue;
            }
            if trial.faults.len() >= MAX_FAULTS || self.revealed_count() >= MAX_REVEALED {
                self.is_truncated = true;
                break;
            }
            // To pause the client just before the new command, a trial needs a point at the command that precedes it.
            if let Some(previous) = previous_step(sent, &all[..index]) {
                let has_new_point = self.all[first_new..].iter().any(|point| point.sent == previous.when_sent());
                if !has_new_point {
                    self.push_revealed(previous, trial, &history.header);
                }
            }
            self.push_revealed(sent, trial, &history.header);
            self.known.insert(sent.signature.clone());
        }
        self.all[first_new..].to_vec()
    }

    /// Leaves the new commands of a run without points, and notes if there are any.
    pub fn skip_revealed(&mut self, history: &History) {
        let is_new = |sent: &SentCommand| sent.node == self.server && !self.known.contains(&sent.signature);
        self.is_truncated |= commands(history).iter().any(is_new);
    }

    fn push_revealed(&mut self, sent: &SentCommand, trial: &Trial, header: &Header) {
        let operation = match sent.signature.phase {
            Phase::Renew => Operation::Renew,
            Phase::Release if sent.signature.is_acquiring => Operation::Rollback,
            Phase::Release => Operation::Release,
            Phase::Acquire | Phase::Check | Phase::Resource => Operation::Acquire,
        };
        let earlier = self.all.iter().filter(|point| point.operation == operation && point.node == sent.node).count();
        let point = Point::new(sent, operation, earlier + 1, header);
        self.all.push(Point { revealed_by: Some(trial.clone()), ..point });
    }

    /// Returns the number of points that only a later trial revealed.
    pub fn revealed_count(&self) -> usize {
        self.all.iter().filter(|point| point.revealed_by.is_some()).count()
    }
}

impl Operation {
    fn phase(self) -> Phase {
        match self {
            Operation::Acquire | Operation::Wait => Phase::Acquire,
            Operation::Renew => Phase::Renew,
            Operation::Release | Operation::Rollback => Phase::Release,
        }
    }

    fn executed_milestone(self) -> Milestone {
        match self {
            Operation::Acquire | Operation::Wait => Milestone::AcquireExecuted,
            Operation::Renew => Milestone::RenewExecuted,
            Operation::Release | Operation::Rollback => Milestone::ReleaseExecuted,
        }
    }

    /// Returns the operation's name in the id of a trial.
    fn id(self) -> &'static str {
        match self {
            Operation::Acquire => "acquire",
            Operation::Wait => "wait",
            Operation::Renew => "renew",
            Operation::Release => "release",
            Operation::Rollback => "rollback",
        }
    }

    fn label(self) -> Text {
        match self {
            Operation::Acquire => tr!("acquire"),
            Operation::Wait => tr!("wait"),
            Operation::Renew => tr!("renew"),
            Operation::Release => tr!("release"),
            Operation::Rollback => tr!("rollback"),
        }
    }
}

impl Point {
    /// Creates the point with this number in `operation`.
    fn new(sent: &SentCommand, operation: Operation, number: usize, header: &Header) -> Point {
        let SentCommand { client, node, time, .. } = *sent;
        let name = sent.signature.name.as_str();
        let label = operation.label();
        let mut id = format!("{}-{number}", operation.id());
        let mut title =
            tr!("{client}'s {name} ({label})", client = header.clients[usize::from(client.0)].name, name, label);
        if header.uses_quorum() {
            let node = &header.nodes[usize::from(node.0)].name;
            id = format!("{id}@{node}");
            title = tr!("{title} on {node}", title, node);
        }
        let executed = Trigger::Executed { node, command: Arc::from(name), client: Some(client) };
        Point {
            operation,
            id,
            title,
            client,
            node,
            time,
            sent: sent.when_sent(),
            executed: FaultTime::on(executed).nth(sent.number_by_name),
            uses_script_cache: name == "EVALSHA",
            revealed_by: None,
        }
    }
}

/// Returns the client's last command in `earlier`, if it is an earlier step in the code of the same phase.
fn previous_step<'a>(sent: &SentCommand, earlier: &'a [SentCommand]) -> Option<&'a SentCommand> {
    let previous = earlier.iter().rfind(|other| other.client == sent.client)?;
    let is_same_phase = previous.signature.phase == sent.signature.phase;
    // A real program's commands all have the location `None`, so this is always false for a program.
    let is_earlier_in_code = previous.signature.location < sent.signature.location;
    if is_same_phase && is_earlier_in_code { Some(previous) } else { None }
}
