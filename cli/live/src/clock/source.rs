//! The driver's source of time.

use std::cell::Cell;
use std::rc::Rc;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use locklab_core::time::Time;

/// The clock mode of a live run.
pub use locklab_core::history::PlaceClock as Clock;

/// Maps simulation time to real time.
#[derive(Debug)]
pub enum Pace {
    /// Server clocks are frozen and advance only when the simulator does.
    Virtual {
        /// The Unix time at time zero of the run, in microseconds.
        epoch: i64,
    },
    /// Server clocks run normally, and the driver sleeps until each event is due.
    Wall {
        /// `None` during setup, which takes no simulation time.
        start: Option<Start>,
        late: Lateness,
    },
}

/// The real time at time zero of the run.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    instant: Instant,
    calendar: i64,
}

impl Start {
    fn now() -> Start {
        Start { instant: Instant::now(), calendar: calendar() }
    }
}

/// Returns the current Unix time in microseconds.
pub fn calendar() -> i64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_micros()).unwrap_or(i64::MAX)
}

/// The largest lag behind schedule so far. Clones share the value, so it can be read after the run.
#[derive(Clone, Debug, Default)]
pub struct Lateness(Rc<Cell<Duration>>);

impl Lateness {
    /// Returns the lag in milliseconds if it exceeds `margin`.
    pub fn beyond(&self, margin: Duration) -> Option<u64> {
        let late = self.0.get();
        (late > margin).then(|| u64::try_from(late.as_millis()).unwrap_or(u64::MAX))
    }
}

impl Pace {
    /// Creates a wall clock that starts at the first call to [`wait_until`](Self::wait_until).
    pub fn wall() -> Pace {
        Pace::Wall { start: None, late: Lateness::default() }
    }

    /// Returns a shared handle to the maximum lag.
    pub fn lateness(&self) -> Lateness {
        match self {
            Pace::Wall { late, .. } => late.clone(),
            Pace::Virtual { .. } => Lateness::default(),
        }
    }

    /// Sleeps until `planned` and returns the actual time.
    pub fn reach(&mut self, planned: Time) -> Time {
        let Pace::Wall { start, late } = self else { return planned };
        let due = Duration::from_micros(planned.0);
        let elapsed = start.get_or_insert_with(Start::now).instant.elapsed();
        match due.checked_sub(elapsed) {
            Some(left) => thread::sleep(left),
            None => late.0.set(late.0.get().max(elapsed - due)),
        }
        self.now(planned)
    }

    /// Records the real duration of a step that is instantaneous in the simulation.
    pub fn held_up(&self, length: Duration) {
        if let Pace::Wall { start: Some(_), late } = self {
            late.0.set(late.0.get().max(length));
        }
    }

    /// Excludes a period of real time from simulation time.
    pub fn leave_out(&mut self, length: Duration) {
        if let Pace::Wall { start: Some(start), .. } = self {
            start.instant += length;
            start.calendar += i64::try_from(length.as_micros()).unwrap_or(0);
        }
    }

    /// Returns the Unix time at time zero of the run, in microseconds.
    pub fn epoch(&self) -> i64 {
        match self {
            Pace::Virtual { epoch } => *epoch,
            Pace::Wall { start, .. } => start.map_or_else(calendar, |start| start.calendar),
        }
    }

    /// Returns the current time, which is never earlier than `simulated`.
    pub fn now(&self, world: Time) -> Time {
        match self {
            Pace::Virtual { .. } | Pace::Wall { start: None, .. } => world,
            Pace::Wall { start: Some(start), .. } => {
                Time(u64::try_from(start.instant.elapsed().as_micros()).unwrap_or(u64::MAX)).max(world)
            }
        }
    }
}
//@ Pace ClockSource, late lag, Lateness MaxLag, lateness max_lag, calendar unix_micros, beyond exceeding, reach wait_until, left remaining, held_up record_stall, leave_out skip, length duration, world simulated
