//! The moments of a run that a lesson narrates.

use locklab_checker::{UnknownName, first_event};
use locklab_history::History;
use locklab_history::time::{Span, Time};

/// A moment of a run, written as `at 2s` or `at A.read`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cue {
    /// A time since the start.
    Time(Time),
    /// The first event with this name.
    Event(String),
}

impl Cue {
    /// Returns `None` unless `text` starts with `at`.
    pub fn parse(text: &str) -> Option<Cue> {
        let moment = text.trim().strip_prefix("at ")?;
        Some(moment.parse::<Span>().map_or_else(|_| Cue::Event(moment.to_owned()), |span| Cue::Time(Time(span.0))))
    }

    /// Returns the time of the moment, or `None` if the event does not occur.
    ///
    /// # Errors
    /// Fails on an unknown client or event name.
    pub fn time(&self, history: &History) -> Result<Option<Time>, UnknownName> {
        match self {
            Cue::Time(time) => Ok(Some(*time)),
            Cue::Event(name) => Ok(first_event(history, name)?.map(|event| event.at)),
        }
    }
}
