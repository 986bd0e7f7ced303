//! Consumers of simulation events.

use locklab_history::Event;

/// Receives events in the order in which they take effect.
pub trait Sink {
    /// Handles one event.
    fn on_event(&mut self, event: Event);
}

/// A sink that records every event.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    /// The events so far.
    pub events: Vec<Event>,
}

impl Sink for Recorder {
    fn on_event(&mut self, event: Event) {
        self.events.push(event);
    }
}
