//! The record of one run: the [steps](crate::Step) of both requests, and what Locklab did to them.

use locklab_core::i18n::{Text, tr};
use locklab_core::time::{Span, Time};
use serde::Serialize;

use crate::actor::Actor;
use crate::names::Names;
use crate::step::{Access, Key, Label, ReplyKind, Step, StepName};

/// The number of characters of a command's output that a report quotes on one line.
pub(crate) const EXCERPT_CHARS: usize = 48;

/// Everything that was observed in one run.
#[derive(Clone, Debug, Default)]
pub struct RunTrace {
    /// The steps, in the order in which the proxies received them.
    pub steps: Vec<Step>,
    /// The other events, in order.
    pub events: Vec<RequestEvent>,
}

/// A *serial run*: one in which `first` finished before the other request began.
#[derive(Clone, Debug)]
pub struct SerialRun {
    /// The request that ran on freshly reset data.
    pub first: Actor,
    /// The steps of both requests.
    pub trace: RunTrace,
}

/// Something other than a step that happened to a request.
#[derive(Clone, Debug)]
pub struct RequestEvent {
    /// The time since the start of the run.
    pub at: Time,
    /// The request.
    pub actor: Actor,
    /// What happened.
    pub kind: RequestEventKind,
}

/// The kinds of [`RequestEvent`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestEventKind {
    /// The [action](crate::Spec::actions) was started.
    Started,
    /// The request was preempted: the step with this index, or its reply, was held back.
    Paused(usize),
    /// That step or reply was passed on.
    Resumed,
    /// The step with this index was made to fail.
    Failed(usize),
    /// The lease on this key was made to expire.
    Expired(Key),
    /// The request handed work to a queue consumer, whose blocking read returned it.
    HandedOff,
    /// The action exited.
    Ended(Answer),
}

/// A request's *answer*: the exit code and output of its action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Answer {
    /// The exit code, or 128 if a signal ended the action.
    pub status: i32,
    /// The end of its standard output or, if that is empty, of its standard error. Passwords are hidden.
    pub output: String,
}

/// A period during which Locklab held back a step of a request, or its reply.
#[derive(Clone, Copy, Debug)]
pub struct Pause {
    /// The request.
    pub actor: Actor,
    /// The index of the step that was held, or whose reply was.
    pub step: usize,
    /// The start.
    pub from: Time,
    /// The end, which is [`Time::NEVER`] if the run ended first.
    pub until: Time,
}

impl Pause {
    /// Returns how long it lasted.
    pub fn length(&self) -> Span {
        self.until.since(self.from)
    }
}

impl Answer {
    /// Returns whether the action reported a failure.
    pub fn is_failure(&self) -> bool {
        self.status != 0
    }

    /// Describes the answer in one line, such as `exit 22, "sold out"`.
    pub fn describe(&self) -> Text {
        let status = self.status.to_string();
        let error = self.crash_line();
        let line = error.or(self.output.lines().last()).unwrap_or_default();
        match excerpt(line, if error.is_some() { 3 * EXCERPT_CHARS } else { EXCERPT_CHARS }).as_str() {
            "" => tr!("exit {status}", status),
            output => tr!("exit {status}, \"{output}\"", status, output),
        }
    }
}

impl RunTrace {
    /// Returns the steps of one request.
    pub fn steps_of(&self, actor: Actor) -> impl DoubleEndedIterator<Item = &Step> {
        self.steps.iter().filter(move |step| step.actor == actor)
    }

    /// Returns the name for the next step of `actor` with this label. `names` masks the random parts of keys.
    pub fn next_name(&self, actor: Actor, label: &Label, names: &Names) -> StepName {
        let label = Label { object: names.mask(&label.object), ..label.clone() };
        let earlier = self.steps_of(actor).rev().find(|step| step.name.label == label);
        StepName { occurrence: earlier.map_or(1, |step| step.name.occurrence + 1), label }
    }

    /// Returns when `kind` first happened to `actor`.
    pub fn time_of(&self, actor: Actor, kind: &RequestEventKind) -> Option<Time> {
        self.events.iter().find(|event| event.actor == actor && event.kind == *kind).map(|event| event.at)
    }

    /// Returns when and how the action of `actor` ended, if it has.
    pub fn ending(&self, actor: Actor) -> Option<(Time, &Answer)> {
        self.events.iter().find_map(|event| match &event.kind {
            RequestEventKind::Ended(answer) if event.actor == actor => Some((event.at, answer)),
            _ => None,
        })
    }

    /// Returns how the action of `actor` ended, if it has.
    pub fn answer(&self, actor: Actor) -> Option<&Answer> {
        self.ending(actor).map(|(_, answer)| answer)
    }

    /// Returns the index of the first step that a database aborted to break a deadlock.
    pub(crate) fn deadlock_victim(&self) -> Option<usize> {
        self.steps.iter().position(|step| step.reply == Some(ReplyKind::Deadlock))
    }

    /// Returns whether the second request was started while the first was still paused or had steps to send. Without
    /// any start event, the requests are assumed to overlap.
    pub(crate) fn has_overlap(&self) -> bool {
        let Some(second) = self.events.iter().rfind(|event| event.kind == RequestEventKind::Started) else {
            return true;
        };
        let first = second.actor.other();
        self.pauses().iter().any(|pause| pause.actor == first && pause.until > second.at)
            || self.steps_of(first).any(|step| step.sent > second.at)
    }

    /// Returns the pauses, in order.
    pub fn pauses(&self) -> Vec<Pause> {
        let mut pauses = Vec::new();
        for (index, event) in self.events.iter().enumerate() {
            let RequestEventKind::Paused(step) = event.kind else { continue };
            let mut later = self.events[index..].iter().filter(|later| later.actor == event.actor);
            let until =
                later.find(|later| later.kind == RequestEventKind::Resumed).map_or(Time::NEVER, |resumed| resumed.at);
            pauses.push(Pause { actor: event.actor, step, from: event.at, until });
        }
        pauses
    }

    /// Returns the indexes of the steps that reached their service, in the order in which it executed them.
    pub(crate) fn execution_order(&self) -> Vec<usize> {
        let mut order: Vec<usize> =
            (0..self.steps.len()).filter(|index| self.steps[*index].delivered.is_some()).collect();
        order.sort_by_key(|index| self.steps[*index].last_time());
        order
    }

    /// Returns the steps of the open transaction on `connection`, newest first. They go back to its `BEGIN` or, if it
    /// has none, to just after the previous commit or rollback.
    pub fn open_transaction(&self, connection: u64) -> impl Iterator<Item = &Step> {
        let on_connection =
            self.steps.iter().rev().filter(move |step| step.connection == connection && !step.is_like_background);
        let mut has_reached_begin = false;
        on_connection.take_while(move |step| {
            let is_inside = !has_reached_begin && !matches!(step.access, Access::Commit | Access::Rollback);
            has_reached_begin = step.access == Access::Begin;
            is_inside
        })
    }

    /// Returns the index of the commit or rollback that ended the transaction of the step at `index`, if any did.
    pub(crate) fn transaction_end(&self, index: usize) -> Option<usize> {
        let on_connection = |later: &usize| self.steps[*later].connection == self.steps[index].connection;
        let is_boundary = |later: &usize| self.steps[*later].access.is_transaction_boundary();
        let end = (index + 1..self.steps.len()).filter(on_connection).find(is_boundary)?;
        (self.steps[end].access != Access::Begin).then_some(end)
    }

    /// Returns the trace with each step named again, after `names` has masked the random parts of its keys.
    pub(crate) fn renamed(&self, names: &Names) -> RunTrace {
        let mut trace = RunTrace { steps: Vec::new(), events: self.events.clone() };
        for step in &self.steps {
            let name = trace.next_name(step.actor, &step.label, names);
            let touches = step.touches.iter().map(|touch| names.mask_touch(touch.clone())).collect();
            trace.steps.push(Step { name, touches, ..step.clone() });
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
