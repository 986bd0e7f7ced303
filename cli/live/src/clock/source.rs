//! Where a live run's time comes from.

use std::cell::Cell;
use std::rc::Rc;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use locklab_core::time::Time;

/// The clock of a live run, as its history names it.
pub use locklab_core::history::PlaceClock as Clock;

/// Where a live run's time comes from.
#[derive(Debug)]
pub enum Pace {
    /// From the world: servers' clocks stand still until it moves them.
    Virtual {
        /// The calendar instant, in microseconds since 1970, that the run's clocks call 0.
        epoch: i64,
    },
    /// From the machine: servers' clocks run, and the world waits.
    Wall {
        /// When the run began; `None`: it is still being set up, which takes the world no time.
        start: Option<Start>,
        /// How late the world has been at worst.
        late: Lateness,
    },
}

/// When a run began.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    instant: Instant,
    /// The same by the machine's calendar, in microseconds since 1970.
    calendar: i64,
}

impl Start {
    fn now() -> Start {
        Start { instant: Instant::now(), calendar: calendar() }
    }
}

/// What the machine's calendar shows, in microseconds since 1970.
pub fn calendar() -> i64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_micros()).unwrap_or(i64::MAX)
}

/// How late the world has been at worst; still there when the run is over.
#[derive(Clone, Debug, Default)]
pub struct Lateness(Rc<Cell<Duration>>);

impl Lateness {
    /// By how many milliseconds the world has been too late for its verdict to count; `None`: it has been within the margin.
    pub fn beyond(&self, margin: Duration) -> Option<u64> {
        let late = self.0.get();
        (late > margin).then(|| u64::try_from(late.as_millis()).unwrap_or(u64::MAX))
    }
}

impl Pace {
    /// The wall clock, from the first instant on that is waited for.
    pub fn wall() -> Pace {
        Pace::Wall { start: None, late: Lateness::default() }
    }

    /// How late the world will have been.
    pub fn lateness(&self) -> Lateness {
        match self {
            Pace::Wall { late, .. } => late.clone(),
            Pace::Virtual { .. } => Lateness::default(),
        }
    }

    /// Waits for an instant; what time it is then.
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

    /// Somebody took so long for what takes no time in a scenario. The world shows no other sign of it where nothing was due meanwhile.
    pub fn held_up(&self, length: Duration) {
        if let Pace::Wall { start: Some(_), late } = self {
            late.0.set(late.0.get().max(length));
        }
    }

    /// Leaves out so much real time: for the world it has not passed.
    pub fn leave_out(&mut self, length: Duration) {
        if let Pace::Wall { start: Some(start), .. } = self {
            start.instant += length;
            start.calendar += i64::try_from(length.as_micros()).unwrap_or(0);
        }
    }

    /// The instant that the run's clocks call 0, by the machine's calendar, in microseconds since 1970.
    pub fn epoch(&self) -> i64 {
        match self {
            Pace::Virtual { epoch } => *epoch,
            Pace::Wall { start, .. } => start.map_or_else(calendar, |start| start.calendar),
        }
    }

    /// What time it is: never before the world's own time.
    pub fn now(&self, world: Time) -> Time {
        match self {
            Pace::Virtual { .. } | Pace::Wall { start: None, .. } => world,
            Pace::Wall { start: Some(start), .. } => {
                Time(u64::try_from(start.instant.elapsed().as_micros()).unwrap_or(u64::MAX)).max(world)
            }
        }
    }
}
