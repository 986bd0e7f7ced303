//! The words for each fault event, shared by timelines and explanations.

use locklab_history::time::{Rounded, Short, Span};
use locklab_history::{FaultEvent, Header, MessageFault, NodeRole};
use locklab_i18n::{Text, tr};

use super::names;

/// The forms in which a fault event is named.
pub struct FaultWording {
    /// A label for a mark: "redis down".
    pub label: Text,
    /// A clause for a row of a timeline: "redis goes down".
    pub present: Text,
    /// A clause for an explanation: "redis went down".
    pub past: Text,
}

impl FaultWording {
    /// Words a fault event with the names in `header`.
    pub fn new(header: &Header, fault: &FaultEvent) -> FaultWording {
        let [label, present, past] = forms(header, fault);
        FaultWording { label, present, past }
    }
}

/// Returns the label, the present tense and the past tense.
fn forms(header: &Header, fault: &FaultEvent) -> [Text; 3] {
    let (subject, peer) = fault.machines();
    let name = names::machine(header, subject);
    let peer = peer.map_or_else(Text::default, |peer| names::machine(header, peer));
    match fault {
        FaultEvent::Paused { worker_only, duration, .. } => {
            let length = duration.map_or_else(Text::default, |span| tr!(" for {span}", span = Short(span)));
            let present = if *worker_only {
                tr!("{name}'s work is paused{length}; its timers keep running", name, length)
            } else {
                tr!("{name} is paused{length}", name, length)
            };
            [
                tr!("{name} {paused}", name, paused = pause_label(*duration)),
                present,
                tr!("{name} was paused {duration}", name, duration = pause_duration(*duration)),
            ]
        }
        FaultEvent::Resumed { .. } => {
            let present = tr!("{name} resumes", name);
            [present.clone(), present, tr!("{name} resumed", name)]
        }
        FaultEvent::Crashed { .. } => {
            let present = tr!("{name} crashes", name);
            [present.clone(), present, tr!("{name} crashed", name)]
        }
        FaultEvent::Restarted { .. } => {
            let present = tr!("{name} restarts", name);
            let past = tr!("{name} restarted with none of its previous state", name);
            [present.clone(), present, past]
        }
        FaultEvent::Down { .. } => {
            [tr!("{name} down", name), tr!("{name} goes down", name), tr!("{name} went down", name)]
        }
        FaultEvent::Up { data_kept: true, .. } => [
            tr!("{name} up", name),
            tr!("{name} comes back up with its data", name),
            tr!("{name} came back up with its data intact", name),
        ],
        FaultEvent::Up { data_kept: false, .. } => [
            tr!("{name} up", name),
            tr!("{name} restarts without its data", name),
            tr!("{name} restarted without its data", name),
        ],
        FaultEvent::FailureDetected { .. } => [
            tr!("failure detected"),
            if header.has_role(NodeRole::Sentinel) {
                tr!("the Sentinels agree that {name} has failed", name)
            } else {
                tr!("the cluster agrees that {name} has failed", name)
            },
            tr!("{name} was declared failed", name),
        ],
        FaultEvent::Promoted { .. } => [
            tr!("{name} promoted", name),
            tr!("{name} is promoted to master", name),
            tr!("{name} was promoted to master", name),
        ],
        FaultEvent::Demoted { .. } => [
            tr!("{name} demoted", name),
            tr!("{name} is demoted to a replica of {peer}", name, peer),
            tr!("{name} became a replica of {peer} and lost its unreplicated writes", name, peer),
        ],
        FaultEvent::Partitioned { silent: false, .. } => [
            tr!("partition {name} | {peer}", name, peer),
            tr!("{name} is partitioned from {peer}", name, peer),
            tr!("a network partition separated {name} from {peer}", name, peer),
        ],
        FaultEvent::Partitioned { silent: true, .. } => [
            tr!("silent partition {name} | {peer}", name, peer),
            tr!("all packets between {name} and {peer} are dropped", name, peer),
            tr!("the network began to drop all packets between {name} and {peer}", name, peer),
        ],
        FaultEvent::Healed { .. } => [
            tr!("healed"),
            tr!("the partition between {name} and {peer} heals", name, peer),
            tr!("the partition between {name} and {peer} healed", name, peer),
        ],
        FaultEvent::Reset { node: Some(_), .. } => [
            tr!("{name} reset", name),
            tr!("{name}'s connection to {peer} is reset", name, peer),
            tr!("{name}'s connection to {peer} was reset", name, peer),
        ],
        FaultEvent::Reset { node: None, .. } => [
            tr!("{name} reset", name),
            tr!("{name}'s connections are reset", name),
            tr!("{name}'s connections were reset", name),
        ],
        FaultEvent::RenewalStarved { active: true, .. } => [
            tr!("{name} renewal stops", name),
            tr!("{name}'s renewal timer stops; its work continues", name),
            tr!("{name}'s renewal timer stopped while its work continued", name),
        ],
        FaultEvent::RenewalStarved { active: false, .. } => [
            tr!("{name} renewal resumes", name),
            tr!("{name}'s renewal timer resumes", name),
            tr!("{name}'s renewal timer resumed", name),
        ],
        FaultEvent::WritesRefused { error: Some(error), .. } => {
            let code = error.code();
            [
                tr!("{name} rejects writes ({code})", name, code),
                tr!("{name} rejects writes with {code}", name, code),
                tr!("{name} began to reject writes with {code}", name, code),
            ]
        }
        FaultEvent::WritesRefused { error: None, .. } => [
            tr!("{name} recovers", name),
            tr!("{name} accepts writes again", name),
            tr!("{name} accepted writes again", name),
        ],
        FaultEvent::Request { fault, .. } => {
            let [is, was] = message_fault(*fault);
            let clause = |effect| tr!("a request from {name} to {peer} {effect}", name, peer, effect);
            [tr!("request {is}", is), clause(&is), clause(&was)]
        }
        FaultEvent::Reply { fault, .. } => {
            let [is, was] = message_fault(*fault);
            let past = match fault {
                MessageFault::Lost => tr!("{peer} executed {name}'s request, but the reply was lost", name, peer),
                _ => tr!("{peer}'s reply to {name} {was}", name, peer, was),
            };
            let present = tr!("a reply from {peer} to {name} {is}", name, peer, is);
            [tr!("reply {is}", is), present, past]
        }
        FaultEvent::ClockJumped { by, .. } => {
            let offset = names::clock_offset(*by);
            let span = Span(by.unsigned_abs());
            [
                tr!("{name} clock {offset}", name, offset),
                tr!("{name}'s clock jumps by {offset}", name, offset),
                match by {
                    0.. => tr!("{name}'s clock jumped forward by {span}", name, span),
                    _ => tr!("{name}'s clock jumped back by {span}", name, span),
                },
            ]
        }
        FaultEvent::ClockDrifted { ppm: 0, .. } => [
            tr!("drift ends"),
            tr!("{name}'s clock stops drifting", name),
            tr!("{name}'s clock stopped drifting", name),
        ],
        FaultEvent::ClockDrifted { ppm, .. } => {
            let rate = ppm.unsigned_abs();
            let pace = if *ppm > 0 { tr!("fast") } else { tr!("slow") };
            let ppm = ppm.to_string();
            [
                tr!("drift {ppm} ppm", ppm),
                tr!("{name}'s clock drifts by {ppm} ppm", name, ppm),
                tr!("{name}'s clock began to run {pace} by {rate} ppm", name, pace, rate),
            ]
        }
        FaultEvent::Slowed { by: Span::ZERO, .. } => [
            tr!("{name} recovers", name),
            tr!("{name} returns to normal speed", name),
            tr!("{name} returned to normal speed", name),
        ],
        FaultEvent::Slowed { machine, by } if machine.is_dependency() => [
            tr!("{name} slow", name),
            tr!("{name} slows to {by} per request", name, by = Short(*by)),
            tr!("{name} slowed to {by} per request", name, by),
        ],
        FaultEvent::Slowed { by, .. } => [
            tr!("{name} slow", name),
            tr!("{name} slows to {by} per command", name, by = Short(*by)),
            tr!("{name} slowed to {by} per command", name, by),
        ],
        FaultEvent::Evicted { key, .. } => [
            tr!("evicted"),
            tr!("{name} evicts {key}", name, key),
            tr!("{name} evicted {key} to free memory", name, key = names::shorten(key)),
        ],
        FaultEvent::ScriptsFlushed { .. } => [
            tr!("scripts flushed"),
            tr!("{name}'s script cache is flushed", name),
            tr!("{name}'s script cache was flushed", name),
        ],
        FaultEvent::Operator { command, .. } => {
            let command = names::command(header, command, None);
            [
                tr!("operator"),
                tr!("an operator runs {command} on {name}", name, command),
                tr!("an operator ran {command} on {name}", name, command),
            ]
        }
    }
}

/// Returns the label of a pause without its client: "paused 15s".
pub fn pause_label(duration: Option<Span>) -> Text {
    match duration {
        Some(duration) => tr!("paused {duration}", duration = Rounded(duration)),
        None => tr!("paused"),
    }
}

/// Returns the end of "was paused": "for 15 s" or "indefinitely".
pub fn pause_duration(duration: Option<Span>) -> Text {
    match duration {
        Some(duration) => tr!("for {duration}", duration),
        None => tr!("indefinitely"),
    }
}

/// Returns what happens to the message, in the present and the past tense.
pub fn message_fault(fault: MessageFault) -> [Text; 2] {
    match fault {
        MessageFault::Lost => [tr!("is lost"), tr!("was lost")],
        MessageFault::Delayed(by) => [tr!("is delayed by {by}", by = Short(by)), tr!("was delayed by {by}", by)],
        MessageFault::Duplicated => [tr!("is delivered twice"), tr!("was delivered twice")],
    }
}
