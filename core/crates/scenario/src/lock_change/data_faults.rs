//! Keeps the faults on `resource` with the data, when a new lock moves into the data's database.

use locklab_history::Machine;
use locklab_history::wire::NodeId;
use locklab_locks::LockSpec;

use super::adaptation::{Adaptation, FaultChange};
use crate::{Fault, FaultKind, ResourceStore, Scenario, Topology};

/// Returns whether `resource` is a database in a run with `lock`.
pub(super) fn has_own_database(scenario: &Scenario, lock: &LockSpec) -> bool {
    scenario.stores_in(ResourceStore::Database) && !scenario.is_colocated(ResourceStore::Database, lock)
}

/// Moves the faults on `resource` to `database`. If other data stays on `resource`, they hit both.
pub(super) fn follow_data(scenario: &mut Scenario, adaptations: &mut Vec<Adaptation>) {
    let keeps_resource = scenario.stores_in(ResourceStore::Separate);
    let earlier = adaptations.clone();
    for (number, fault) in (1..).zip(std::mem::take(&mut scenario.faults)) {
        let Some(kind) = on_database(fault.kind.clone()) else {
            scenario.faults.push(fault);
            continue;
        };
        let noun = kind.fault_type().noun();
        let mut servers: Vec<String> = Topology::Database.names().iter().map(ToString::to_string).collect();
        scenario.faults.push(Fault { kind, at: fault.at.clone() });
        if keeps_resource {
            servers.push(crate::rules::name::RESOURCE.to_owned());
            scenario.faults.push(fault);
        }
        let original = Adaptation::original_fault(&earlier, number);
        // The fault's trigger may have moved already.
        adaptations.retain(|other| !matches!(other, Adaptation::FaultMoved { fault, .. } if *fault == original));
        let count = servers.len() as u32;
        adaptations.push(Adaptation::FaultMoved { fault: original, noun, servers, change: FaultChange::Same, count });
    }
}

/// Returns a fault on `resource` with the lock's database in its place, or `None` for any other fault.
fn on_database(mut kind: FaultKind) -> Option<FaultKind> {
    let machines = match &mut kind {
        FaultKind::Slow { machine, .. } => vec![machine],
        FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => vec![from, to],
        _ => return None,
    };
    let resource = machines.into_iter().find(|machine| **machine == Machine::Resource)?;
    *resource = Machine::Node(NodeId(0));
    Some(kind)
}
