//! Runs a search for races, with its progress and its prompts on stderr.

use std::cell::RefCell;
use std::io;
use std::thread::{self, JoinHandle};

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_race::{Console, RaceOptions, RaceProgress, RaceReport, Spec};

use crate::error::CliError;
use crate::execution::interrupt::Interrupt;
use crate::output::note::note;
use crate::output::progress::ProgressLine;

/// Searches until the end, or until the first Ctrl-C.
pub fn search(spec: &Spec, options: &RaceOptions, language: Language) -> Result<RaceReport, CliError> {
    let terminal = Terminal {
        language,
        interrupt: Interrupt::install(),
        line: RefCell::new(ProgressLine::with_timer(&Text::default(), language)),
        reader: RefCell::new(None),
    };
    Ok(locklab_race::race(spec, options, &terminal)?)
}

/// The search's [`Console`]: it shows progress and prompts on stderr, and reads answers from stdin.
struct Terminal {
    language: Language,
    interrupt: Interrupt,
    line: RefCell<ProgressLine>,
    /// The thread that waits for the answer to a prompt.
    reader: RefCell<Option<JoinHandle<()>>>,
}

impl Console for Terminal {
    fn is_interrupted(&self) -> bool {
        self.interrupt.is_requested()
    }

    fn show_status(&self, status: &Text) {
        self.line.borrow().replace_message(status);
    }

    fn show_progress(&self, RaceProgress { trial, done, planned, has_found_race }: RaceProgress) {
        let trial = trial.to_string();
        let number = done as u64 + 1;
        let planned = planned as u64;
        self.show_status(&match has_found_race {
            true => tr!("Race found; looking for the edges of its window ({trial})", trial),
            false => tr!("Trial {number} of {planned} planned so far ({trial})", number, planned, trial),
        });
        self.line.borrow_mut().log(done as u64, planned, &tr!("trials"));
    }

    fn warn(&self, message: &Text) {
        // A spinner would draw over the message.
        self.line.replace(ProgressLine::new(self.language));
        note(message, self.language);
    }

    fn prompt(&self, message: &Text) {
        self.warn(&tr!("{message} Press Enter to go on.", message));
        // The end of the input, or an error, counts as an answer.
        self.reader.replace(Some(thread::spawn(|| drop(io::stdin().read_line(&mut String::new())))));
    }

    fn has_answered(&self) -> bool {
        self.reader.borrow().as_ref().is_none_or(JoinHandle::is_finished)
    }
}
