//! Describes a scenario's fault in the same words that a timeline uses for it.

use locklab_explain::fault_wording::{FaultWording, message_fault};
use locklab_explain::names;
use locklab_history::{FaultEvent, Header};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultKind, FaultType, MessageDirection};

/// Returns a clause such as "A is paused for 15s".
pub fn fault_clause(kind: &FaultKind, header: &Header) -> Text {
    let event = match kind.clone() {
        // A timeline names both ends of the message, but only the client is known before the run.
        FaultKind::Message { client, direction, fault } => {
            let name = names::client(header, client);
            let [effect, _past_tense] = message_fault(fault);
            return match direction {
                MessageDirection::Request => tr!("a request from {name} {effect}", name, effect),
                MessageDirection::Reply => tr!("a reply to {name} {effect}", name, effect),
            };
        }
        FaultKind::Failover { to, .. } => {
            return tr!("the master fails over to {name}", name = names::node(header, to));
        }
        FaultKind::Pause { client, worker_only, duration } => FaultEvent::Paused { client, worker_only, duration },
        FaultKind::Crash { client, .. } => FaultEvent::Crashed { client },
        FaultKind::Down { node, .. } => FaultEvent::Down { node },
        FaultKind::Promote { to } => FaultEvent::Promoted { node: to },
        FaultKind::Partition { from, to, .. } => FaultEvent::Partitioned { from, to, silent: false },
        FaultKind::SilentPartition { from, to, .. } => FaultEvent::Partitioned { from, to, silent: true },
        FaultKind::Reset { client, node } => FaultEvent::Reset { client, node },
        FaultKind::StarveRenewal { client, .. } => FaultEvent::RenewalStarved { client, active: true },
        FaultKind::RefuseWrites { node, error, .. } => FaultEvent::WritesRefused { node, error: Some(error) },
        FaultKind::ClockJump { machine, by } => FaultEvent::ClockJumped { machine, by },
        FaultKind::ClockDrift { machine, ppm, .. } => FaultEvent::ClockDrifted { machine, ppm },
        FaultKind::Slow { machine, by, .. } => FaultEvent::Slowed { machine, by },
        FaultKind::Evict { node, key } => FaultEvent::Evicted { node, key },
        FaultKind::FlushScripts { node } => FaultEvent::ScriptsFlushed { node },
        FaultKind::Operator { node, command } => FaultEvent::Operator { node, command },
    };
    FaultWording::new(header, &event).present
}

/// Returns a noun such as "the pause".
pub(crate) fn fault_noun(fault: &FaultKind) -> Text {
    match fault.fault_type() {
        FaultType::Pause => tr!("the pause"),
        FaultType::Crash if matches!(fault, FaultKind::Down { .. }) => tr!("the server's crash"),
        FaultType::Crash => tr!("the crash"),
        FaultType::Failover => tr!("the failover"),
        FaultType::Promote => tr!("the promotion"),
        FaultType::Partition => tr!("the partition"),
        FaultType::Reset => tr!("the connection reset"),
        FaultType::RefuseWrites => tr!("the refused writes"),
        FaultType::Drop => tr!("the lost message"),
        FaultType::Delay => tr!("the delay"),
        FaultType::Duplicate => tr!("the duplicated message"),
        FaultType::Clock if matches!(fault, FaultKind::ClockJump { .. }) => tr!("the clock jump"),
        FaultType::Clock => tr!("the clock drift"),
        FaultType::Slow => tr!("the slowdown"),
        FaultType::Evict => tr!("the eviction"),
        FaultType::FlushScripts => tr!("the script flush"),
        FaultType::Command => tr!("the operator's command"),
    }
}
