//! An event sink that checks properties without recording the history.

use educe::Educe;
use locklab_checker::Checker;
use locklab_history::Event;
use locklab_history::time::{Span, Time};
use locklab_simulator::{Model, Sink, World, idle_limit};

/// Feeds events to a checker and tracks the time of the last activity.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub(super) struct CheckerSink {
    pub checker: Checker,
    /// The time of the last *activity*: an event other than routine ones, such as retries and renewals.
    pub last_activity: Time,
    /// The number of activity events.
    pub activity_count: u32,
}

impl CheckerSink {
    pub fn new(checker: Checker) -> CheckerSink {
        CheckerSink { checker, last_activity: Time::START, activity_count: 0 }
    }
}

impl Sink for CheckerSink {
    fn on_event(&mut self, event: Event) {
        if event.kind.is_significant() {
            self.last_activity = event.at;
            self.activity_count += 1;
        }
        self.checker.step(&event);
    }
}

/// Detects a run that only repeats itself.
///
/// A run is *idle* once the last event that was pending at its last activity lies more than `limit` in the past.
#[derive(Clone, Copy, Debug)]
pub(super) struct IdleDetector {
    last_activity: Time,
    /// The time of the latest event that was pending at `last_activity`.
    last_scheduled: Time,
    limit: Span,
}

impl IdleDetector {
    /// Starts observing `world`. `liveness_timeout` is the time limit of the progress property.
    pub fn new(world: &World<Model, CheckerSink>, liveness_timeout: Span) -> IdleDetector {
        IdleDetector {
            last_activity: world.sink().last_activity,
            last_scheduled: world.last_pending_time(),
            limit: idle_limit(liveness_timeout),
        }
    }

    /// Returns whether the run is idle. Must be called after every step.
    pub fn is_idle(&mut self, world: &World<Model, CheckerSink>) -> bool {
        if world.sink().last_activity != self.last_activity {
            self.last_activity = world.sink().last_activity;
            self.last_scheduled = world.last_pending_time();
        }
        world.now().since(self.last_scheduled) > self.limit
    }
}
