//! Consumers of simulation events.

use locklab_history::Event;

/// Receives events in the order in which they take effect.
pub trait Sink {
    /// Whether the sink uses events. If not, the world only constructs them while a fault trigger needs them.
    const ENABLED: bool;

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
    const ENABLED: bool = true;

    fn on_event(&mut self, event: Event) {
        self.events.push(event);
    }
}

/// A sink that discards all events.
#[derive(Clone, Copy, Debug, Default)]
pub struct NullSink;

impl Sink for NullSink {
    const ENABLED: bool = false;

    fn on_event(&mut self, _event: Event) {}
}
