//! Readings of a client's clocks, and the timers built on them.

use std::hash::{Hash, Hasher};
use std::ops::Add;

use locklab_history::time::{Span, add_span, span_between};

use super::{Context, HashOrigin};
use crate::Params;

macro_rules! clock_reading {
    ($(#[$doc:meta])* $name:ident, $origin:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub struct $name(pub i64);

        impl $name {
            /// Returns the time since `earlier`, or zero if that is later.
            pub fn since(self, earlier: $name) -> Span {
                span_between(earlier.0, self.0)
            }
        }

        impl Add<Span> for $name {
            type Output = $name;

            fn add(self, span: Span) -> $name {
                $name(add_span(self.0, span))
            }
        }

        impl Hash for $name {
            fn hash<H: Hasher>(&self, hasher: &mut H) {
                $origin.hash_value(self.0, hasher);
            }
        }
    };
}

clock_reading! {
    /// A reading of the client's monotonic clock, in microseconds.
    Instant, HashOrigin::MonotonicClock
}

clock_reading! {
    /// A reading of a wall clock, in microseconds.
    WallTime, HashOrigin::WallClock
}

impl WallTime {
    /// Returns the time in milliseconds, rounded down as servers do.
    pub fn millis(self) -> i64 {
        self.0.div_euclid(1_000)
    }

    /// Returns the expiry of a lease that starts at this time, in milliseconds.
    pub fn millis_after(self, ttl: Span) -> i64 {
        self.millis() + ttl.as_millis().cast_signed()
    }
}

/// Returns the earliest of the timers that are set.
pub fn earliest(timers: impl IntoIterator<Item = Option<Instant>>) -> Option<Instant> {
    timers.into_iter().flatten().min()
}

/// When to stop waiting for a lock, if ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct WaitDeadline(pub Option<Instant>);

impl WaitDeadline {
    pub fn after(now: Instant, wait: Option<Span>) -> WaitDeadline {
        WaitDeadline(wait.map(|wait| now + wait))
    }

    pub fn has_passed(self, now: Instant) -> bool {
        self.0.is_some_and(|deadline| deadline <= now)
    }

    /// Returns whether a retry may start at `at`.
    pub fn allows(self, at: Instant) -> bool {
        self.0.is_none_or(|deadline| at <= deadline)
    }
}

/// The delay before the next retry. It doubles up to [`Params::backoff`], and stays at [`Params::retry`] if that is
/// larger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Backoff(pub Span);

impl Backoff {
    /// Returns the current delay plus `jitter` microseconds, and increases the delay for the next retry.
    pub fn advance(&mut self, params: &Params, jitter: u32) -> Span {
        let delay = self.0;
        self.0 = (delay + delay).min(params.backoff).max(params.retry);
        delay.max(Span(1)) + Span(jitter.into())
    }
}

/// The state of a renewal timer. `R` describes a renewal in flight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Renewal<R> {
    /// Disabled or stopped.
    Off,
    /// Scheduled for the given time.
    Due(Instant),
    Running(R),
}

impl<R> Renewal<R> {
    /// Schedules a renewal one `interval` after the previous one started, but not in the past. Without an interval, the
    /// timer is off.
    pub fn after(previous: Instant, interval: Option<Span>, now: Instant) -> Renewal<R> {
        interval.map_or(Renewal::Off, |interval| Renewal::Due((previous + interval).max(now)))
    }

    /// Returns when the timer fires, or else when the renewal in flight times out. A starved timer does not fire.
    pub fn deadline(&self, cx: &Context, timeout_at: impl FnOnce(&R) -> Option<Instant>) -> Option<Instant> {
        match self {
            Renewal::Off => None,
            Renewal::Due(at) => (!cx.renewal_starved).then_some(*at),
            Renewal::Running(running) => timeout_at(running),
        }
    }

    /// Returns the time for which a renewal was scheduled, if it must start now.
    pub fn overdue(&self, cx: &Context) -> Option<Instant> {
        self.deadline(cx, |_| None).filter(|at| *at <= cx.now)
    }

    pub fn running(&self) -> Option<&R> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(running) => Some(running),
        }
    }

    /// Stops the timer and returns the renewal in flight, if there was one.
    pub fn stop(&mut self) -> Option<R> {
        match std::mem::replace(self, Renewal::Off) {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(running) => Some(running),
        }
    }
}
