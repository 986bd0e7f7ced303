//! Derives a level's hints from its minimal counterexample.

use super::Level;
use crate::explore::{Counterexample, fault_class};
use crate::history::Machine;
use crate::i18n::Text;
use crate::scenario::{Fault, FaultKind, format_faults};
use crate::sim::Plan;
use crate::tr;

/// One hint.
pub type Hint = Text;

impl Level {
    /// Returns hints in increasing detail, ending with the solution. `plan` must be the plan that was searched.
    pub fn hints(&self, counterexample: &Counterexample, plan: &Plan) -> Vec<Hint> {
        let mut hints = Vec::new();
        let classes: Vec<String> = counterexample
            .faults
            .iter()
            .filter_map(|fault| fault_class(fault, false))
            .map(|class| class.name())
            .collect();
        if classes.is_empty() {
            hints.push(tr!("No fault is needed."));
        } else {
            let count = classes.len() as u64;
            hints.push(tr!(
                "The minimal counterexample needs {count} fault: {classes}."
                    | "The minimal counterexample needs {count} faults: {classes}.",
                count,
                classes = Text::list(&classes)
            ));
        }
        let targets: Vec<&str> = counterexample.faults.iter().filter_map(|fault| target(fault, plan)).collect();
        if !targets.is_empty() {
            hints.push(tr!("Target {targets}.", targets = Text::list(&targets)));
        }
        let toml = format_faults(&counterexample.faults, &plan.header);
        hints.push(tr!("For example: fault = {toml}", toml));
        hints
    }
}

/// Returns the name of the client or server that a fault targets.
fn target<'p>(fault: &Fault, plan: &'p Plan) -> Option<&'p str> {
    let machine = match &fault.kind {
        FaultKind::Pause { client, .. } | FaultKind::Crash { client, .. } | FaultKind::Message { client, .. } => {
            Machine::Client(*client)
        }
        FaultKind::Down { node, .. } | FaultKind::Slow { node, .. } => Machine::Node(*node),
        FaultKind::Failover { .. } => Machine::Node(crate::wire::NodeId(0)),
        FaultKind::Partition { from, .. } => *from,
        FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => *machine,
        _ => return None,
    };
    match machine {
        Machine::Client(client) => plan.header.clients.get(usize::from(client.0)).map(|client| client.name.as_str()),
        Machine::Node(node) => plan.header.nodes.get(usize::from(node.0)).map(|node| node.name.as_str()),
        Machine::Resource => Some("resource"),
    }
}
