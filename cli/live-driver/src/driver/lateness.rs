//! Repeats wall-clock runs in which the driver fell behind schedule.
//!
//! A wall-clock run is late if the driver ever fell behind schedule by more than the run's tolerance. A late run is
//! repeated, and reported as late if no attempt is on time. The outcome of an attempt is ignored: preferring the
//! attempts that agree with the simulation would hide the differences that live runs exist to find.

use std::time::Duration;

use locklab_core::i18n::Text;
use locklab_core::tr;

use super::LiveRun;
use crate::error::LiveError;

const MAX_ATTEMPTS: u32 = 5;

/// The lag that sleeps and round trips between processes cause even on an idle machine. A run that tolerates less would
/// be late again, so it is not repeated.
pub(super) const MIN_ATTAINABLE_LAG: Duration = Duration::from_millis(20);

/// The largest lag of a late run, and the lag that the run could have tolerated. Values sort by the lag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Lateness {
    lag: Duration,
    tolerance: Duration,
}

impl Lateness {
    /// Returns `None` for a run that was on time.
    pub(super) fn if_late(lag: Duration, tolerance: Duration) -> Option<Lateness> {
        (lag > tolerance).then_some(Lateness { lag, tolerance })
    }

    /// Describes the lag and its consequence.
    pub fn message(&self) -> Text {
        let [lag, tolerance] = [self.lag, self.tolerance].map(|duration| duration.as_millis().to_string());
        tr!(
            "this run was late, which can change its outcome: this machine lagged by {lag} ms, and the run tolerates \
             only {tolerance} ms",
            lag,
            tolerance
        )
    }
}

/// Returns the first attempt that is on time, or else the least late one. Also repeats an attempt that failed to start
/// with a [transient](LiveError::is_transient) error.
pub fn repeat_while_late(mut attempt: impl FnMut() -> Result<LiveRun, LiveError>) -> Result<LiveRun, LiveError> {
    let mut late_runs = Vec::new();
    for number in 1..=MAX_ATTEMPTS {
        match attempt() {
            Ok(run) if run.lateness.is_some_and(|late| late.tolerance >= MIN_ATTAINABLE_LAG) => late_runs.push(run),
            Err(error) if error.is_transient() && number < MAX_ATTEMPTS => {}
            result => return result,
        }
    }
    Ok(late_runs.into_iter().min_by_key(|run| run.lateness).expect("the last attempt was late"))
}

#[cfg(test)]
mod tests {
    use locklab_core::choices::Choices;
    use locklab_core::scenario::{Scenario, library};
    use locklab_core::{locks, simulator};

    use super::*;

    /// Returns the number of attempts and the reported lag, given the lag of each attempt in milliseconds.
    fn repeat(tolerance_ms: u64, lags_ms: &[u64]) -> (usize, Option<u128>) {
        let scenario = Scenario::parse("test", library::find("expiry/gc-pause").unwrap().text).unwrap();
        let history =
            simulator::run(&scenario, locks::find("token-lua").unwrap(), Choices::defaults()).unwrap().history;
        let mut attempts = 0;
        let run = repeat_while_late(|| {
            let lateness =
                Lateness::if_late(Duration::from_millis(lags_ms[attempts]), Duration::from_millis(tolerance_ms));
            attempts += 1;
            let (lag, transcript, epoch) = Default::default();
            Ok(LiveRun { history: history.clone(), lateness, other_deployment: None, lag, transcript, epoch })
        });
        (attempts, run.unwrap().lateness.map(|late| late.lag.as_millis()))
    }

    #[test]
    fn a_late_run_is_repeated_even_if_it_agrees_with_the_simulation() {
        assert_eq!(repeat(100, &[100]), (1, None));
        assert_eq!(repeat(100, &[300, 101, 5]), (3, None));
    }

    #[test]
    fn a_run_that_is_never_on_time_is_reported_with_its_lag() {
        assert_eq!(repeat(100, &[300, 200, 150, 400, 500]), (5, Some(150)));
        assert_eq!(repeat(1, &[3]), (1, Some(3)));
    }
}
