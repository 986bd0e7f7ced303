//! Lists the commands that a lock sent in a run, with what is needed to tell them apart and to trigger a fault at each.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_history::{ClientEvent, CodeLocation, EventKind, History, LockEvent, Phase};
use locklab_scenario::{FaultTime, Milestone};

/// A command in a history.
pub(super) struct SentCommand {
    pub signature: Signature,
    pub client: ClientId,
    pub node: NodeId,
    pub time: Time,
    /// Its number among the client's commands in this phase, from 1. The third renewal command has 3.
    pub number_in_phase: u32,
    /// Its number among the client's executed commands with this name on this node, from 1.
    pub number_by_name: u32,
}

/// Identifies a step of the lock's code. Two commands with equal signatures count as the same step.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Signature {
    pub phase: Phase,
    pub location: Option<CodeLocation>,
    pub name: String,
    /// The digest of the script, if there is no `location`. It tells a real program's `EVAL` commands apart.
    script: Option<String>,
    /// Whether an acquire is in progress. This tells the rollback of a failed attempt from an ordinary release.
    pub is_acquiring: bool,
    /// Whether the command is not a renewal, but was sent while one of the client's renewals was in flight.
    overlaps_renewal: bool,
}

/// What a client has done up to some event of a history.
#[derive(Default)]
struct ClientState {
    is_acquiring: bool,
    renewals_in_flight: BTreeSet<RequestId>,
    /// The number of sent commands, by phase.
    sent: BTreeMap<Phase, u32>,
    /// The number of executed commands, by node and name.
    executed: BTreeMap<NodeId, BTreeMap<String, u32>>,
}

impl SentCommand {
    /// Returns the trigger for the moment at which the command is sent.
    pub fn when_sent(&self) -> FaultTime {
        let milestone = match self.signature.phase {
            Phase::Renew => Milestone::RenewSent,
            Phase::Release => Milestone::ReleaseSent,
            Phase::Acquire | Phase::Check | Phase::Resource => Milestone::AcquireSent,
        };
        FaultTime::milestone(self.client, milestone).nth(self.number_in_phase)
    }
}

impl ClientState {
    fn executed_count(&mut self, node: NodeId, name: String) -> &mut u32 {
        self.executed.entry(node).or_default().entry(name).or_default()
    }
}

/// Returns the commands of the acquires, renewals and releases in a history.
pub(super) fn commands(history: &History) -> Vec<SentCommand> {
    let mut all = Vec::new();
    let mut clients: BTreeMap<ClientId, ClientState> = BTreeMap::new();
    for event in &history.events {
        match event.kind {
            EventKind::Sent { client, node, request, phase, location, ref command } if is_lock_operation(phase) => {
                let state = clients.entry(client).or_default();
                let signature = Signature {
                    phase,
                    location,
                    name: command.name(),
                    script: if location.is_none() { command.script_digest() } else { None },
                    is_acquiring: state.is_acquiring,
                    overlaps_renewal: phase != Phase::Renew && !state.renewals_in_flight.is_empty(),
                };
                *state.sent.entry(phase).or_default() += 1;
                let number_in_phase = state.sent[&phase];
                let number_by_name = *state.executed_count(node, command.name()) + 1;
                all.push(SentCommand { signature, client, node, time: event.at, number_in_phase, number_by_name });
                if phase == Phase::Renew {
                    state.renewals_in_flight.insert(request);
                }
            }
            EventKind::Executed { client: Some(client), node, ref command, .. } => {
                *clients.entry(client).or_default().executed_count(node, command.name()) += 1;
            }
            EventKind::Received { client, request, .. } | EventKind::RequestFailed { client, request, .. } => {
                clients.entry(client).or_default().renewals_in_flight.remove(&request);
            }
            EventKind::Client { client, event: ClientEvent::Lock { ref event, .. } } => {
                let state = clients.entry(client).or_default();
                match event {
                    LockEvent::Acquiring => state.is_acquiring = true,
                    LockEvent::Acquired { .. } | LockEvent::AcquireFailed { .. } => state.is_acquiring = false,
                    _ => {}
                }
            }
            _ => {}
        }
    }
    all
}

fn is_lock_operation(phase: Phase) -> bool {
    matches!(phase, Phase::Acquire | Phase::Renew | Phase::Release)
}
