//! Cues: the comments in a lesson that say which events of a run a sentence is about.

use std::collections::BTreeSet;

use locklab_checker::{event_names, matching_events};
use locklab_explain::names;
use locklab_history::{
    ClientEvent, EventKind, FaultEvent, GrantEnd, GrantEvent, History, LeaseIndex, LockEvent, Machine, MessageFault,
};

use locklab_i18n::{Text, tr};

use super::{LessonError, Picture};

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
    /// Its line in the lesson.
    pub line: usize,
}

impl Cue {
    pub(super) fn parse(text: &str, line: usize) -> Result<Cue, LessonError> {
        let message = tr!("expected the events that the sentence is about, such as `<!-- at A.read -->`");
        Cue::from_comment(text, line).ok_or(LessonError::new(line, message))
    }

    /// Returns `None` unless `text` starts with `at` and a name, and any picture that it names exists.
    fn from_comment(text: &str, line: usize) -> Option<Cue> {
        let (text, picture) = match text.split_once(" in ") {
            Some((events, name)) => (events, Picture::from_name(name)?),
            None => (text, Picture::Timeline),
        };
        let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
        let (events, before) = match words.strip_prefix(&["at".to_owned()])? {
            [events @ .., keyword, next] if keyword == "before" => (events, Some(next.clone())),
            events => (events, None),
        };
        (!events.is_empty()).then(|| Cue { events: events.to_vec(), before, picture, line })
    }

    /// Returns the index of the event with this name.
    ///
    /// # Errors
    /// Fails if the run has no such event, and lists those that it has.
    pub fn find(&self, history: &History, name: &str) -> Result<u32, LessonError> {
        find_event(history, name).ok_or_else(|| LessonError {
            line: self.line,
            message: tr!("the run has no event \"{name}\"", name),
            hint: Some(tr!("its events are {names}", names = Text::list(occurring_names(history)))),
        })
    }
}

fn find_event(history: &History, name: &str) -> Option<u32> {
    let (name, ordinal) = name.split_once('#').unwrap_or((name, "1"));
    let events = matching_events(history, name).unwrap_or_else(|_| {
        machine_events(history).into_iter().filter(|(_, known)| known == name).map(|(index, _)| index).collect()
    });
    events.get(ordinal.parse::<usize>().ok()?.checked_sub(1)?).map(|index| *index as u32)
}

fn occurring_names(history: &History) -> BTreeSet<String> {
    let clients = history.header.clients.iter();
    let names = clients.flat_map(|client| event_names().map(move |(verb, _)| format!("{}.{verb}", client.name)));
    let names = names.filter(|name| find_event(history, name).is_some());
    names.chain(machine_events(history).into_iter().map(|(_, name)| name)).collect()
}

/// Returns the index and the name of each event with a name that only lessons use.
fn machine_events(history: &History) -> Vec<(usize, String)> {
    let leases = LeaseIndex::new(history);
    let events = history.events.iter().enumerate().filter_map(|(index, event)| {
        let (machine, verb) = subject_and_verb(&event.kind, &leases)?;
        Some((index, format!("{}.{verb}", names::machine(&history.header, machine).english())))
    });
    events.collect()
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
