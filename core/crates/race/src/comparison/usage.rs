//! Counts how often the requests read and write a [`Subject`], such as a table or a key. The `touches` of a [`Step`]
//! list the tables and keys that it uses.

use super::item::{Subject, SubjectSource};
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::step::Step;

/// How many steps of the serial runs read a subject, and how many write it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    pub reads: usize,
    pub writes: usize,
}

impl Usage {
    /// Counts the steps that name `subject`.
    pub fn of(subject: &Subject, baseline: &Baseline) -> Usage {
        let steps = Actor::BOTH.into_iter().flat_map(|actor| baseline.profiles[actor].known_steps());
        let uses: Vec<bool> = steps.flat_map(|step| write_flags(step, subject)).collect();
        let writes = uses.iter().filter(|is_write| **is_write).count();
        Usage { reads: uses.len() - writes, writes }
    }

    /// Returns whether the subject is both read and written, so that an update of it could be lost.
    pub fn is_read_and_written(self) -> bool {
        self.reads > 0 && self.writes > 0
    }
}

/// Returns a flag for each use of `subject` by `step`: `true` for a write, and `false` for a read.
fn write_flags(step: &Step, subject: &Subject) -> Vec<bool> {
    let names_subject = |name: &str| match subject.source {
        // A step names a table without its schema, and in the letter case of its statement.
        SubjectSource::Table => subject.name.rsplit('.').next().is_some_and(|table| table.eq_ignore_ascii_case(name)),
        SubjectSource::Key => subject.name == name,
        SubjectSource::Calls | SubjectSource::State | SubjectSource::Answers => false,
    };
    step.touches.iter().filter(|touch| names_subject(&touch.name)).map(|touch| touch.is_write).collect()
}
