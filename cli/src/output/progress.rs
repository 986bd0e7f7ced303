//! Progress indicators, shown on stderr if it is a terminal.

use std::fmt::Write;
use std::io::{IsTerminal, Write as _};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use locklab_core::api::Interim;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::Document;

use super::idle_timer::ScreenUse;
use super::terminal;

/// A spinner or progress bar that is cleared on drop.
#[derive(Debug)]
pub struct ProgressLine {
    language: Language,
    bar: ProgressBar,
    start: Instant,
    last_update: Duration,
    last_log: Duration,
    _screen: ScreenUse,
}

/// The minimum time between message updates.
const UPDATE_INTERVAL: Duration = Duration::from_millis(250);
/// The minimum time between two lines in a log.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

impl ProgressLine {
    /// Creates a spinner for work of unknown size.
    pub fn new(language: Language) -> ProgressLine {
        ProgressLine::with_template("{spinner} {wide_msg}", language)
    }

    /// Creates a spinner with a fixed message and the elapsed time.
    pub fn with_timer(message: &Text, language: Language) -> ProgressLine {
        let line = ProgressLine::with_template("{spinner} {elapsed} {wide_msg}", language);
        line.replace_message(message);
        line.bar.enable_steady_tick(UPDATE_INTERVAL);
        line
    }

    /// Shows a progress bar with rate and ETA, at `done` of `count` items. `unit` names them, such as "runs".
    pub fn set_total(&self, done: u64, count: u64, unit: &Text) {
        // This builds a template: `indicatif` fills in the quoted placeholders each time it draws the bar.
        let status = tr!(
            "{done} of {count} {unit}, {rate}/s, {time} left",
            done = "{human_pos}",
            count = "{human_len}",
            unit,
            rate = "{rate}",
            time = "{eta}"
        );
        self.bar.set_style(style(&format!("{{bar:24}} {}{{wide_msg}}", status.in_language(self.language))));
        self.bar.set_length(count);
        self.bar.set_position(done);
        self.bar.set_message("");
    }

    /// Shows a progress bar that ends at `total`, below what the job has found so far.
    pub fn set_interim(&self, total: u64, interim: &Interim) {
        if self.bar.is_hidden() {
            return;
        }
        let findings = Document::build(|doc| {
            if env!("LOCKLAB_PROFILE") == "debug" {
                doc.paragraph(tr!("This is a debug build. `cargo run --release` is far faster."));
            }
            interim.problem.iter().chain(&interim.answer).for_each(|sentence| doc.paragraph(sentence));
        });
        let findings = terminal::render(&findings, self.language);
        self.bar.set_style(style("{prefix}{bar:24} {whole_percent}% {elapsed} {msg}"));
        self.bar.set_length(total);
        self.bar.set_prefix(anstream::adapter::strip_str(&findings).to_string());
        self.replace_message(&interim.activity);
        self.bar.force_draw();
    }

    fn with_template(template: &str, language: Language) -> ProgressLine {
        let target = match std::io::stderr().is_terminal() {
            true => ProgressDrawTarget::stderr_with_hz(8),
            false => ProgressDrawTarget::hidden(),
        };
        let bar = ProgressBar::with_draw_target(None, target).with_style(style(template));
        ProgressLine {
            language,
            bar,
            start: Instant::now(),
            last_update: Duration::ZERO,
            last_log: Duration::ZERO,
            _screen: ScreenUse::begin(),
        }
    }

    /// Hides the line while `print` writes to the terminal.
    pub fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        self.bar.suspend(print)
    }

    /// Returns the time since creation.
    pub fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Marks `delta` more items as done.
    pub fn advance(&self, delta: u64) {
        self.bar.inc(delta);
    }

    /// Prints a plain line now and then, if stderr is not a terminal.
    pub fn log(&mut self, done: u64, count: u64, unit: &Text) {
        let elapsed = self.elapsed();
        if self.bar.is_hidden() && elapsed >= self.last_log + LOG_INTERVAL {
            self.last_log = elapsed;
            let line =
                tr!("{done} of {count} {unit} after {seconds} s", done, count, unit, seconds = elapsed.as_secs());
            // Progress must not end a job whose log has been closed.
            let _ = writeln!(std::io::stderr(), "{}", line.in_language(self.language));
        }
    }

    /// Shows another message at once.
    pub fn replace_message(&self, message: &Text) {
        self.bar.set_message(message.in_language(self.language).to_owned());
    }

    /// Updates the message, at most four times per second.
    pub fn set_message(&mut self, message: impl FnOnce() -> Text) {
        let elapsed = self.elapsed();
        if self.bar.is_hidden() || elapsed < self.last_update + UPDATE_INTERVAL {
            return;
        }
        self.last_update = elapsed;
        self.replace_message(&message());
        self.bar.tick();
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

fn style(template: &str) -> ProgressStyle {
    let rate = |state: &ProgressState, out: &mut dyn Write| {
        let _ = write!(out, "{:.0}", state.per_sec());
    };
    // The built-in `percent` would round up to 100.
    let whole_percent = |state: &ProgressState, out: &mut dyn Write| {
        let _ = write!(out, "{}", (state.fraction() * 100.0).floor());
    };
    ProgressStyle::with_template(template)
        .expect("the template is valid")
        .with_key("rate", rate)
        .with_key("whole_percent", whole_percent)
}
