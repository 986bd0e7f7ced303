//! Progress indicators, shown on stderr if it is a terminal.

use std::fmt::Write;
use std::io::IsTerminal;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use locklab_core::i18n::{Language, Text};

/// A spinner or progress bar that is cleared on drop.
#[derive(Debug)]
pub struct ProgressLine {
    language: Language,
    bar: ProgressBar,
    start: Instant,
    last: Duration,
}

/// The minimum time between message updates.
const OFTEN: Duration = Duration::from_millis(250);

impl ProgressLine {
    /// Creates a spinner for work of unknown size.
    pub fn new(language: Language) -> ProgressLine {
        ProgressLine::drawn(None, "{spinner} {wide_msg}", language)
    }

    /// Creates a spinner with a fixed message and the elapsed time.
    pub fn waiting(words: &Text, language: Language) -> ProgressLine {
        let line = ProgressLine::drawn(None, "{spinner} {elapsed} {wide_msg}", language);
        line.bar.set_message(words.in_language(language).to_owned());
        line.bar.enable_steady_tick(OFTEN);
        line
    }

    /// Creates a progress bar with rate and ETA for `count` items. `unit` names the items, such as "runs".
    pub fn counting(count: u64, of: &Text, language: Language) -> ProgressLine {
        let of = of.in_language(language);
        let template = match language {
            Language::English => {
                format!("{{bar:24}} {{human_pos}} of {{human_len}} {of}, {{rate}}/s, {{eta}} left{{wide_msg}}")
            }
            Language::Chinese => {
                format!("{{bar:24}} {{human_pos}}/{{human_len}} {of}，每秒 {{rate}}，还需 {{eta}}{{wide_msg}}")
            }
        };
        ProgressLine::drawn(Some(count), &template, language)
    }

    fn drawn(count: Option<u64>, template: &str, language: Language) -> ProgressLine {
        let target = match std::io::stderr().is_terminal() {
            true => ProgressDrawTarget::stderr_with_hz(8),
            false => ProgressDrawTarget::hidden(),
        };
        let rate = |state: &ProgressState, out: &mut dyn Write| {
            let _ = write!(out, "{:.0}", state.per_sec());
        };
        let style = ProgressStyle::with_template(template).expect("the template is valid").with_key("rate", rate);
        let bar = ProgressBar::with_draw_target(count, target).with_style(style);
        ProgressLine { language, bar, start: Instant::now(), last: Duration::ZERO }
    }

    /// Returns the time since creation.
    pub fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Marks `delta` more items as done.
    pub fn advance(&self, more: u64) {
        self.bar.inc(more);
    }

    /// Updates the message, at most four times per second.
    pub fn show(&mut self, words: impl FnOnce() -> Text) {
        let elapsed = self.elapsed();
        if self.bar.is_hidden() || elapsed < self.last + OFTEN {
            return;
        }
        self.last = elapsed;
        self.bar.set_message(words().in_language(self.language).to_owned());
        self.bar.tick();
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
//@ OFTEN UPDATE_INTERVAL, last last_update, waiting with_timer, counting with_total, drawn with_template, words message, of unit, more delta, show set_message
