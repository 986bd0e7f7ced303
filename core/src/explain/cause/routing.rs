//! Recognizes commands that went wrong because of the server that received them.

use super::{CauseKind, Finding};
use crate::explain::names;
use crate::explain::trace::{Call, Trace};
use crate::history::{EventKind, FaultEvent, NEVER};
use crate::tr;
use crate::wire::NodeId;

/// Replaces the cause of `finding` if a hash slot, a replica or a replaced master explains a command that it cites.
pub fn refine<'a>(trace: &Trace<'a>, finding: Finding<'a>) -> Finding<'a> {
    let mut executed = finding.calls.iter().filter(|call| call.executed != NEVER && !trace.header.uses_quorum());
    let refined = executed.find_map(|call| Some(misrouted(trace, call)?.citing([*call])));
    refined.unwrap_or(finding)
}

fn misrouted<'a>(trace: &Trace<'a>, call: &Call) -> Option<Finding<'a>> {
    let (name, node) = (trace.name(call.client), names::node(trace.header, call.node));
    if call.reply.is_some_and(|reply| reply.error_code() == Some("CROSSSLOT")) {
        let claim = tr!(
            "The cluster rejected {name}'s command with CROSSSLOT, because its keys are in different hash slots.",
            name
        );
        return Some(CauseKind::CrossSlot.at(call.executed, claim));
    }
    let current = current_master(trace, call);
    if current == call.node || call.is_error() {
        return None;
    }
    let master = names::node(trace.header, current);
    if call.wrote {
        let claim = tr!(
            "{node} still accepted {name}'s write after {master} had replaced it as the master (split brain).",
            node,
            name,
            master
        );
        return Some(CauseKind::SplitBrain.at(call.executed, claim));
    }
    let claim = tr!("{name} read the lock from {node}, which was behind the master, {master}.", name, node, master);
    is_stale_read(trace, call, current).then(|| CauseKind::ReplicaRead.at(call.executed, claim))
}

/// Returns the master of the shard that executed `call`, at that time.
fn current_master(trace: &Trace, call: &Call) -> NodeId {
    let shard = trace.header.shard_of(call.node);
    let promoted = trace.faults(0..call.executed).rev().find_map(|(_, fault)| match fault {
        FaultEvent::Promoted { node } if trace.header.shard_of(*node) == shard => Some(*node),
        _ => None,
    });
    promoted.unwrap_or(shard)
}

/// Returns whether the key that `call` read had another value on `master`.
fn is_stale_read(trace: &Trace, call: &Call, master: NodeId) -> bool {
    let value_on = |server: NodeId| {
        let last_change = trace.events(0..call.executed).rev().find_map(|(_, kind)| match kind {
            EventKind::Key { node, key, record, .. } if *node == server && call.command.arg(1) == Some(&**key) => {
                Some(record)
            }
            _ => None,
        });
        last_change?.as_ref().map(|record| record.value.clone())
    };
    value_on(call.node) != value_on(master)
}
