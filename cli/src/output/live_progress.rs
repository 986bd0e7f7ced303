//! The progress of all the live runs of one command.

use locklab_core::i18n::{Language, Text};
use locklab_core::time::Span;
use locklab_core::tr;

use super::note::note;
use super::progress::ProgressLine;

/// A command that takes this long says so at its start, also if nobody sees its progress.
const LONG: Span = Span::from_secs(10);

/// A timer beside the expected time, which is cleared on drop.
pub struct LiveProgress {
    /// `None` if there is nothing to wait for.
    line: Option<ProgressLine>,
    time: Span,
    runs: u64,
}

impl LiveProgress {
    /// Starts the timer for `runs` runs, which together take the `expected` time.
    pub fn start(expected: Span, runs: u64, language: Language) -> LiveProgress {
        let time = roughly(expected);
        if expected >= LONG {
            note(
                &tr!("{runs} live run will take about {time}" | "{runs} live runs will take about {time}", runs, time),
                language,
            );
        }
        let line = (expected > Span::ZERO).then(|| ProgressLine::with_timer(&Text::default(), language));
        let progress = LiveProgress { line, time, runs };
        progress.set_finished(0);
        progress
    }

    /// Shows that this many runs have finished.
    pub fn set_finished(&self, finished: u64) {
        let &LiveProgress { line: Some(ref line), time, runs } = self else { return };
        line.replace_message(&match runs {
            1 => tr!("of about {time}", time),
            _ => tr!("of about {time}, {finished} of {runs} runs done", time, finished, runs),
        });
    }

    /// Hides the timer while `print` writes to the terminal.
    pub fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        match &self.line {
            Some(line) => line.suspend(print),
            None => print(),
        }
    }
}

/// Rounds to whole seconds or, from two minutes on, to whole minutes.
fn roughly(time: Span) -> Span {
    let unit = Span::from_secs(if time < Span::from_secs(120) { 1 } else { 60 }).micros();
    Span((time.micros().saturating_add(unit / 2) / unit).max(1) * unit)
}
