//! An event sink that checks properties without recording the history.

use educe::Educe;

use crate::check::Judge;
use crate::history::Event;
use crate::sim::{Model, Sink, World, is_news, patience};
use crate::time::{Span, Time};

/// Feeds events to a checker and tracks the time of the last activity.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub(super) struct Onlooker {
    pub judge: Judge,
    /// The time of the last event that was not routine, such as a retry or renewal.
    pub news: Time,
}

impl Onlooker {
    pub fn new(judge: Judge) -> Onlooker {
        Onlooker { judge, news: Time::START }
    }
}

impl Sink for Onlooker {
    const LOOKS: bool = true;

    fn take(&mut self, event: Event) {
        if is_news(&event.what) {
            self.news = event.at;
        }
        self.judge.step(&event);
    }
}

/// Detects a run that only repeats itself.
///
/// A run is idle once everything scheduled at its last activity is long past and has caused no further activity.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watch {
    news: Time,
    pending: Time,
    patience: Span,
}

impl Watch {
    /// Starts observing `world`. `within` is the time limit of the progress property.
    pub fn new(world: &World<Model, Onlooker>, within: Span) -> Watch {
        Watch { news: world.sink().news, pending: world.last_pending(), patience: patience(within) }
    }

    /// Returns whether the run is idle. Must be called after every step.
    pub fn is_over(&mut self, world: &World<Model, Onlooker>) -> bool {
        if world.sink().news != self.news {
            (self.news, self.pending) = (world.sink().news, world.last_pending());
        }
        world.now().since(self.pending) > self.patience
    }
}
//@ Onlooker CheckerSink, judge checker, news last_activity, Watch IdleDetector, pending last_scheduled, patience limit, is_over is_idle
