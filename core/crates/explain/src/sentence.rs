//! One step of an explanation.

use locklab_history::History;
use locklab_history::time::Time;
use locklab_i18n::Text;
use serde::{Deserialize, Serialize};

/// A sentence and the event that it is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sentence {
    /// The wording.
    pub text: Text,
    /// The time of the event.
    pub at: Time,
    /// The index of the event in the history.
    pub event: usize,
}

impl Sentence {
    /// Returns a sentence about the event at a position, or about the last event for a later position.
    pub(super) fn new(history: &History, event: usize, text: Text) -> Sentence {
        let event = event.min(history.events.len().saturating_sub(1));
        Sentence { text, at: history.events.get(event).map_or(Time::START, |event| event.at), event }
    }
}
