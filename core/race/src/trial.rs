//! A trial: what Locklab does to the two requests, and what came of it.

use std::fmt;
use std::str::FromStr;

use locklab_history::time::{Rounded, Span};
use locklab_i18n::{Text, tr};
use serde::{Serialize, Serializer};

use crate::actor::Actor;
use crate::step::{Label, StepName};
use crate::trace::{Trace, excerpt};

/// The number of characters of a check's message that a report quotes.
const MESSAGE_CHARS: usize = 160;

/// The kinds of trial, in the order in which they are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// One request is paused at a step, and the other runs until it ends or is blocked. No lease expires meanwhile.
    Pause,
    /// A pause that lasts until the blocked request stops waiting.
    LongPause,
    /// The step fails. Only a lock that is left behind counts.
    Error,
    /// A pause in which the paused request's leases expire.
    Expiry,
    /// A pause after which the other request is paused in turn, while the first one resumes.
    TwoPauses,
}

impl Kind {
    /// Every kind, in order.
    pub const ALL: [Kind; 5] = [Kind::Pause, Kind::LongPause, Kind::Error, Kind::Expiry, Kind::TwoPauses];

    /// Returns the name in trial ids and in JSON.
    pub fn id(self) -> &'static str {
        match self {
            Kind::Pause => "pause",
            Kind::LongPause => "long-pause",
            Kind::Error => "error",
            Kind::Expiry => "expiry",
            Kind::TwoPauses => "two-pauses",
        }
    }

    pub(crate) fn title(self) -> Text {
        match self {
            Kind::Pause => tr!("pause"),
            Kind::LongPause => tr!("long pause"),
            Kind::Error => tr!("trial" => "error"),
            Kind::Expiry => tr!("expiry"),
            Kind::TwoPauses => tr!("two pauses"),
        }
    }
}

impl Serialize for Kind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.id())
    }
}

/// A trial to run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Plan {
    /// What to do.
    pub kind: Kind,
    /// The request that is paused first, or whose step fails.
    pub actor: Actor,
    /// The index of that step in the request's [`Profile`](crate::Profile).
    pub step: usize,
    /// Where the other request is paused, for [`Kind::TwoPauses`].
    pub second: Option<SecondPause>,
}

/// A step that the other request sent while the first was paused. It may never send that step alone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SecondPause {
    /// Its index among those steps, not counting retries.
    pub step: usize,
    /// Its name.
    pub name: StepName,
}

impl Plan {
    pub(crate) fn new(kind: Kind, actor: Actor, step: usize) -> Plan {
        Plan { kind, actor, step, second: None }
    }

    /// Returns the same trial at another step of the paused request.
    pub(crate) fn at(&self, step: usize) -> Plan {
        Plan { step, ..self.clone() }
    }

    /// Returns the id by which the user can replay the trial.
    pub fn id(&self) -> TrialId {
        let second = self.second.as_ref().map(|second| second.step);
        TrialId { kind: self.kind, actor: self.actor, step: self.step, second }
    }
}

/// A trial as users write it: `pause:A7`, or `two-pauses:A2:B3`. Steps count from 1 there, and from 0 here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrialId {
    pub(crate) kind: Kind,
    pub(crate) actor: Actor,
    pub(crate) step: usize,
    pub(crate) second: Option<usize>,
}

impl fmt::Display for TrialId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}{}", self.kind.id(), self.actor, self.step + 1)?;
        self.second.iter().try_for_each(|second| write!(f, ":{}{}", self.actor.other(), second + 1))
    }
}

impl FromStr for TrialId {
    type Err = Text;

    fn from_str(text: &str) -> Result<TrialId, Text> {
        parse_id(text).ok_or_else(|| tr!("expected a trial from a report, such as pause:A3 or two-pauses:A2:B3"))
    }
}

fn parse_id(text: &str) -> Option<TrialId> {
    let (kind, steps) = text.split_once(':')?;
    let kind = Kind::ALL.into_iter().find(|known| known.id() == kind)?;
    let actor = Actor::BOTH.into_iter().find(|actor| steps.starts_with(&actor.to_string()))?;
    if kind != Kind::TwoPauses {
        return Some(TrialId { kind, actor, step: parse_step(steps, actor)?, second: None });
    }
    let (first, second) = steps.split_once(':')?;
    Some(TrialId { kind, actor, step: parse_step(first, actor)?, second: Some(parse_step(second, actor.other())?) })
}

fn parse_step(text: &str, actor: Actor) -> Option<usize> {
    text.strip_prefix(&actor.to_string())?.parse::<usize>().ok()?.checked_sub(1)
}

/// A trial that has run.
#[derive(Clone, Debug)]
pub struct Trial {
    /// What was planned.
    pub plan: Plan,
    /// The result.
    pub outcome: Outcome,
    /// What the proxies saw.
    pub trace: Trace,
    /// Why the other request had not finished when the pause ended, if it had not.
    pub blocked: Option<Blocked>,
    /// How long the first pause lasted.
    pub pause: Span,
}

/// What a request was waiting for while the other was paused.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Blocked {
    /// Its step was behind the paused one, on a connection that both use.
    Queued,
    /// It was waiting for something else after this step, if it had sent any.
    After(Option<Label>),
}

/// The result of a trial.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The data was right.
    Passed,
    /// A request was turned away, and the data was right once it had been sent again.
    TurnedAway,
    /// The data was wrong, or the requests did not finish.
    Failed(Problem),
    /// The trial failed, but not when it was repeated.
    NotRepeated(Problem),
    /// The trial failed, and the search was interrupted before it could be repeated.
    Unconfirmed(Problem),
    /// The trial failed, but so did the same pause without the other request.
    FailsAlone(Problem),
    /// The step to pause never came.
    Missed,
    /// A client timed out during the pause.
    GaveUp,
    /// A server exited after a fault that Locklab injected.
    ServerExited,
}

impl Outcome {
    /// Returns whether the trial tested what it was meant to test.
    pub fn is_conclusive(&self) -> bool {
        matches!(self, Outcome::Passed | Outcome::TurnedAway | Outcome::Failed(_))
    }

    pub(crate) fn problem(&self) -> Option<&Problem> {
        if let Outcome::Failed(problem) = self { Some(problem) } else { None }
    }

    /// Returns the name in JSON.
    pub(crate) fn id(&self) -> &'static str {
        match self {
            Outcome::Passed => "passed",
            Outcome::TurnedAway => "turned-away",
            Outcome::Failed(_) => "failed",
            Outcome::NotRepeated(_) => "not-repeated",
            Outcome::Unconfirmed(_) => "unconfirmed",
            Outcome::FailsAlone(_) => "fails-alone",
            Outcome::Missed => "missed",
            Outcome::GaveUp => "gave-up",
            Outcome::ServerExited => "server-exited",
        }
    }

    pub(crate) fn describe(&self) -> Text {
        match self {
            Outcome::Passed => tr!("passed"),
            Outcome::TurnedAway => tr!("passed once the request that was turned away had been sent again"),
            Outcome::Failed(problem) => tr!("failed: {problem}", problem = problem.describe()),
            Outcome::NotRepeated(problem) => {
                tr!("failed, but not when it was repeated: {problem}", problem = problem.describe())
            }
            Outcome::Unconfirmed(problem) => {
                tr!("failed, and the search ended before it was repeated: {problem}", problem = problem.describe())
            }
            Outcome::FailsAlone(problem) => {
                tr!("failed, but so does that pause without the other request: {problem}", problem = problem.describe())
            }
            Outcome::Missed => tr!("not run, because the step never came"),
            Outcome::GaveUp => tr!("inconclusive, because a client gave up"),
            Outcome::ServerExited => tr!("inconclusive, because a server exited"),
        }
    }
}

/// What was wrong after a trial.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The check failed, and printed this.
    Check(String),
    /// The state is not one of the serial states.
    State {
        /// What the command printed.
        found: String,
        /// What it prints after each serial order.
        serial: Vec<String>,
    },
    /// The requests had made no progress for this long after the pause had ended.
    Hang(Span),
    /// The other request waits for a lock that nobody will release.
    Waiting(Actor),
}

impl Problem {
    /// Describes the problem in one line, in the check's own words if it has any.
    pub fn describe(&self) -> Text {
        match self {
            Problem::Check(message) if message.is_empty() => tr!("the check failed, and printed nothing"),
            Problem::Check(message) => Text::same(excerpt(message, MESSAGE_CHARS)),
            Problem::State { found, serial } => {
                let Some(nearest) = serial.iter().max_by_key(|state| equal_lines(state, found)) else {
                    return Text::same(found);
                };
                let line = equal_lines(nearest, found);
                tr!(
                    "the state is \"{found}\", but \"{serial}\" when the requests run one after the other",
                    found = from_line(found, line),
                    serial = from_line(nearest, line)
                )
            }
            Problem::Hang(span) => tr!("the requests were still blocked after {span}", span = Rounded(*span).span()),
            Problem::Waiting(actor) => tr!("{actor} waits for a lock that was left behind", actor),
        }
    }
}

/// Returns the number of lines with which both texts start.
fn equal_lines(first: &str, second: &str) -> usize {
    first.lines().zip(second.lines()).take_while(|(left, right)| left == right).count()
}

/// Quotes a state. A long one is quoted from the line with the index `start`, at which it differs from another.
fn from_line(state: &str, start: usize) -> String {
    const STATE_CHARS: usize = MESSAGE_CHARS / 4;
    if start == 0 || state.chars().count() <= STATE_CHARS {
        return excerpt(state, STATE_CHARS);
    }
    format!("…{}", excerpt(&state.lines().skip(start).collect::<Vec<_>>().join("\n"), STATE_CHARS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_round_trips_and_others_are_rejected() {
        for id in ["pause:A7", "long-pause:B1", "two-pauses:B2:A30"] {
            assert_eq!(id.parse::<TrialId>().unwrap().to_string(), id);
        }
        for id in ["", "pause", "pause:A0", "pause:C1", "pause:A1:B1", "two-pauses:A1", "two-pauses:A1:A2"] {
            assert!(id.parse::<TrialId>().is_err(), "{id}");
        }
    }
}
