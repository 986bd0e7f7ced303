//! Executes the runs on another thread, so that an interrupt or a time limit need not wait for the current one.

use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::api::{RunResult, StopReason};
use locklab_core::i18n::Language;
use locklab_core::time::Span;

use super::RunArgs;
use super::cases::Case;
use crate::error::CliError;
use crate::execution::STACK_BYTES;
use crate::execution::interrupt::Interrupt;
use crate::output::live_progress::LiveProgress;
use crate::output::note::note;
use crate::runner::RunMode;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Passes the case and the result of each run to `report`, and returns why and in which run it stopped early.
///
/// A run that is abandoned ends with the process. The live driver's supervisors then clean up, as after a kill.
pub fn run_all(
    cases: Vec<Case>,
    mode: RunMode,
    args: &RunArgs,
    language: Language,
    mut report: impl FnMut(&Case, Result<RunResult, CliError>) -> Result<(), CliError>,
) -> Result<Option<(StopReason, String)>, CliError> {
    let &RunArgs { runs, seed, .. } = args;
    let total = cases.len() as u64 * u64::from(runs);
    let progress = Arc::new(LiveProgress::start(expected_time(&cases, &mode, args), total, language));
    // An abandoned run must not keep the timer on the screen.
    let screen = Arc::downgrade(&progress);
    let announce = move |text| screen.upgrade().iter().for_each(|progress| progress.suspend(|| note(&text, language)));
    let cases = Arc::<[Case]>::from(cases);
    let planned = cases.clone();
    let (sender, receiver) = mpsc::sync_channel(0);
    let execute = move || {
        for Case { loaded, lock, label } in &*planned {
            for repetition in 0..u64::from(runs) {
                let seed = seed.or(loaded.scenario.seed).map(|seed| seed.wrapping_add(repetition));
                let result = mode.run(loaded, lock, loaded.choices(seed), &announce);
                let is_fatal = result.as_ref().is_err_and(|error| !matches!(error, CliError::Server { .. }));
                let result = result.map(|result| RunResult { lock: label.clone(), ..result });
                if sender.send(result).is_err() || is_fatal {
                    return;
                }
            }
        }
    };
    let worker = thread::Builder::new().stack_size(STACK_BYTES).spawn(execute).expect("failed to start a thread");
    let deadline = args.scenario.timeout.map(|limit| Instant::now() + Duration::from_micros(limit.micros()));
    let mut interrupt = None;
    let mut finished = 0;
    while let Some(case) = cases.get(finished / runs as usize) {
        let received = receiver.recv_timeout(POLL_INTERVAL);
        // The signal may also have reached the processes of a live run, so that run is not reported.
        if interrupt.as_ref().is_some_and(Interrupt::is_requested) {
            return Ok(Some((StopReason::Interrupted, case.name())));
        }
        match received {
            Err(RecvTimeoutError::Disconnected) => break,
            _ if deadline.is_some_and(|deadline| Instant::now() >= deadline) => {
                return Ok(Some((StopReason::Time, case.name())));
            }
            Err(RecvTimeoutError::Timeout) => {}
            Ok(result) => {
                // Until there is something to report, and while the page is served, a signal just ends the process.
                interrupt = interrupt.or_else(|| (!args.open).then(Interrupt::install));
                progress.suspend(|| report(case, result))?;
                finished += 1;
                progress.set_finished(finished as u64);
            }
        }
    }
    worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    Ok(None)
}

/// Estimates how long all the runs take. The first seed stands for the others.
fn expected_time(cases: &[Case], mode: &RunMode, args: &RunArgs) -> Span {
    let mut once = Span::ZERO;
    for Case { loaded, lock, .. } in cases {
        once += mode.expected_time(loaded, lock, &loaded.choices(args.seed));
    }
    Span(once.micros().saturating_mul(args.runs.into()))
}
