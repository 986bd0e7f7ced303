//! Cues: the comments in a lesson that say which events of a run a sentence is about.

use locklab_checker::matching_events;
use locklab_explain::names;
use locklab_history::{
    ClientEvent, EventKind, FaultEvent, GrantEnd, GrantEvent, History, LeaseIndex, LockEvent, Machine, MessageFault,
};

use super::Picture;

/// The events that a sentence names, written as `at B.wrote A.wrote` or `at A.entered before A.wrote`.
///
/// An event name has the form `MACHINE.VERB`. A cue accepts the same names as `events` in a scenario's `[expect]`
/// table, plus the verbs `waiting`, `sent`, `checked-clock`, `expired`, `down`, `promoted`, `demoted`, `delayed`,
/// `partitioned` and `clock-jumped`. `A.sent` means the first such event, and `A.sent#2` the second.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cue {
    /// The events to highlight; at least one. Playback stops after the last.
    pub events: Vec<String>,
    /// If set, playback continues until just before this event instead.
    pub before: Option<String>,
    /// What the page shows in projector mode: the timeline, unless the cue ends with words such as `in diagram`.
    pub picture: Picture,
}

impl Cue {
    /// Returns `None` unless `text` starts with `at` and a name, and any picture that it names exists.
    pub fn parse(text: &str) -> Option<Cue> {
        let (text, picture) = match text.split_once(" in ") {
            Some((events, name)) => (events, Picture::from_name(name)?),
            None => (text, Picture::Timeline),
        };
        let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
        let (events, before) = match words.strip_prefix(&["at".to_owned()])? {
            [events @ .., keyword, next] if keyword == "before" => (events, Some(next.clone())),
            events => (events, None),
        };
        (!events.is_empty()).then(|| Cue { events: events.to_vec(), before, picture })
    }

    /// Returns the index of the event with this name, or `None` if the name is unknown or the run has no such event.
    pub fn find(history: &History, name: &str) -> Option<u32> {
        let (name, ordinal) = name.split_once('#').unwrap_or((name, "1"));
        let events = matching_events(history, name).unwrap_or_else(|_| machine_events(history, name));
        events.get(ordinal.parse::<usize>().ok()?.checked_sub(1)?).map(|index| *index as u32)
    }
}

/// Returns the indices of the events with a name that only lessons use.
fn machine_events(history: &History, name: &str) -> Vec<usize> {
    let leases = LeaseIndex::new(history);
    let events = history.events.iter().enumerate().filter(|(_, event)| {
        subject_and_verb(&event.kind, &leases).is_some_and(|(machine, verb)| {
            name.split_once('.') == Some((names::machine(&history.header, machine).english(), verb))
        })
    });
    events.map(|(index, _)| index).collect()
}

/// Returns the two parts of an event's `MACHINE.VERB` name, if it has one of the verbs that only lessons use.
fn subject_and_verb(event: &EventKind, leases: &LeaseIndex) -> Option<(Machine, &'static str)> {
    Some(match event {
        EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquiring, .. } } => {
            (Machine::Client(*client), "waiting")
        }
        EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::ValidityChecked, .. } } => {
            (Machine::Client(*client), "checked-clock")
        }
        EventKind::Sent { client, .. } => (Machine::Client(*client), "sent"),
        EventKind::Grant { lock, event: event @ GrantEvent::Ended { reason: GrantEnd::Expired, .. } } => {
            (Machine::Client(leases.find(*lock, event.grant())?.holder), "expired")
        }
        EventKind::Fault(FaultEvent::Down { node }) => (Machine::Node(*node), "down"),
        EventKind::Fault(FaultEvent::Promoted { node }) => (Machine::Node(*node), "promoted"),
        EventKind::Fault(FaultEvent::Demoted { node, .. }) => (Machine::Node(*node), "demoted"),
        EventKind::Fault(FaultEvent::Partitioned { from, .. }) => (*from, "partitioned"),
        EventKind::Fault(FaultEvent::ClockJumped { machine, .. }) => (*machine, "clock-jumped"),
        EventKind::Fault(
            FaultEvent::Request { client, fault: MessageFault::Delayed(_), .. }
            | FaultEvent::Reply { client, fault: MessageFault::Delayed(_), .. },
        ) => (Machine::Client(*client), "delayed"),
        _ => return None,
    })
}
