//! Describes a scenario's fault in the same words that a timeline uses for it.

use locklab_explain::fault_wording::{FaultWording, message_fault};
use locklab_explain::names;
use locklab_history::{FaultEvent, Header};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultKind, MessageDirection};

/// Returns a clause such as "A is paused for 15s".
pub fn fault_clause(kind: &FaultKind, header: &Header) -> Text {
    let event = match kind.clone() {
        // A timeline names both ends of the message, but only the client is known before the run.
        FaultKind::Message { client, direction, fault } => {
            let (name, effect) = (names::client(header, client), message_fault(fault));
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
        FaultKind::Error { client } => FaultEvent::StepFailed { client },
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
