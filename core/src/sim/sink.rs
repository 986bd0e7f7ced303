//! Consumers of simulation events.

use crate::history::Event;

/// Receives events in the order in which they take effect.
pub trait Sink {
    /// Whether the sink uses events. If not, the world only constructs them while a fault trigger needs them.
    const LOOKS: bool;

    /// Handles one event.
    fn take(&mut self, event: Event);
}

/// A sink that records every event.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    /// The events so far.
    pub events: Vec<Event>,
}

impl Sink for Recorder {
    const LOOKS: bool = true;

    fn take(&mut self, event: Event) {
        self.events.push(event);
    }
}

/// A sink that discards all events.
#[derive(Clone, Copy, Debug, Default)]
pub struct Nobody;

impl Sink for Nobody {
    const LOOKS: bool = false;

    fn take(&mut self, _event: Event) {}
}
//@ LOOKS ENABLED, take on_event, Nobody NullSink
