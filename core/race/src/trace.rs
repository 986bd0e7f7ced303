//! The record of one run: the steps of both requests, and what Locklab did to them.

use locklab_history::time::Time;
use locklab_i18n::{Text, tr};
use serde::Serialize;

use crate::actor::Actor;
use crate::names::Names;
use crate::step::{Key, Label, Reply, Step, StepName};

/// The number of characters of a command's output that a report quotes on one line.
pub(crate) const EXCERPT_CHARS: usize = 48;

/// Everything that was observed in one run.
#[derive(Clone, Debug, Default)]
pub struct Trace {
    /// The steps, in the order in which the proxies received them.
    pub steps: Vec<Step>,
    /// The other events, in order.
    pub events: Vec<Event>,
}

/// A run in which `first` finished before the other request began.
#[derive(Clone, Debug)]
pub struct SerialRun {
    /// The request that ran on freshly reset data.
    pub first: Actor,
    /// The steps of both requests.
    pub trace: Trace,
}

/// Something other than a step that happened to a request.
#[derive(Clone, Debug)]
pub struct Event {
    /// The time since the start of the run.
    pub at: Time,
    /// The request.
    pub actor: Actor,
    /// What happened.
    pub kind: EventKind,
}

/// The kinds of [`Event`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The action was started.
    Started,
    /// The step with this index was held back.
    Paused(usize),
    /// The held step was passed on.
    Resumed,
    /// The step with this index was made to fail.
    Failed(usize),
    /// The lease on this key was made to expire.
    Expired(Key),
    /// The action exited.
    Ended(Answer),
}

/// How an action ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Answer {
    /// The exit code, or 128 if a signal ended the action.
    pub status: i32,
    /// The end of its standard output or, if that is empty, of its standard error. Passwords are hidden.
    pub output: String,
}

impl Answer {
    /// Returns whether the action reported a failure.
    pub fn is_failure(&self) -> bool {
        self.status != 0
    }

    /// Describes the answer in one line, such as `exit 22, "sold out"`.
    pub fn describe(&self) -> Text {
        let status = self.status.to_string();
        let last_line = self.output.lines().last().unwrap_or_default();
        match excerpt(last_line, EXCERPT_CHARS).as_str() {
            "" => tr!("exit {status}", status),
            output => tr!("exit {status}, \"{output}\"", status, output),
        }
    }
}

impl Trace {
    /// Returns the steps of one request.
    pub fn steps_of(&self, actor: Actor) -> impl DoubleEndedIterator<Item = &Step> {
        self.steps.iter().filter(move |step| step.actor == actor)
    }

    /// Returns the name that the next step of `actor` with this label gets.
    pub fn next_name(&self, actor: Actor, label: &Label, names: &Names) -> StepName {
        let label = Label { object: names.mask(&label.object), ..label.clone() };
        let earlier = self.steps_of(actor).rev().find(|step| step.name.label == label);
        StepName { occurrence: earlier.map_or(1, |step| step.name.occurrence + 1), label }
    }

    /// Returns when `kind` first happened to `actor`.
    pub fn time_of(&self, actor: Actor, kind: &EventKind) -> Option<Time> {
        self.events.iter().find(|event| event.actor == actor && event.kind == *kind).map(|event| event.at)
    }

    /// Returns when and how the action of `actor` ended, if it has.
    pub fn ending(&self, actor: Actor) -> Option<(Time, &Answer)> {
        self.events.iter().find_map(|event| match &event.kind {
            EventKind::Ended(answer) if event.actor == actor => Some((event.at, answer)),
            _ => None,
        })
    }

    /// Returns how the action of `actor` ended, if it has.
    pub fn answer(&self, actor: Actor) -> Option<&Answer> {
        self.ending(actor).map(|(_, answer)| answer)
    }

    /// Returns the first step that a database aborted to break a deadlock.
    pub(crate) fn deadlock_victim(&self) -> Option<&Step> {
        self.steps.iter().find(|step| step.reply == Some(Reply::Deadlock))
    }

    /// Returns how many steps were held back.
    pub(crate) fn pause_count(&self) -> usize {
        self.events.iter().filter(|event| matches!(event.kind, EventKind::Paused(_))).count()
    }

    /// Returns the trace with the names that its steps have under `names`.
    pub(crate) fn renamed(&self, names: &Names) -> Trace {
        let mut trace = Trace { steps: Vec::new(), events: self.events.clone() };
        for step in &self.steps {
            let name = trace.next_name(step.actor, &step.label, names);
            trace.steps.push(Step { name, ..step.clone() });
        }
        trace
    }
}

/// Returns `text` on one line, cut after `max_chars` characters.
pub(crate) fn excerpt(text: &str, max_chars: usize) -> String {
    let line =
        text.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" / ").replace('\t', " ");
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}
