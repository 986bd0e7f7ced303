//! Counts how often the requests read and write a [`Subject`], such as a table or a key. The `touches` of a [`Step`]
//! list the tables and keys that it uses.

use super::item::{Subject, SubjectSource};
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::step::Step;
use crate::touch::Touch;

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
        let uses: Vec<&Touch> =
            steps.flat_map(|step| &step.touches).filter(|touch| subject.is_used_by(touch)).collect();
        let writes = uses.iter().filter(|touch| touch.is_write).count();
        Usage { reads: uses.len() - writes, writes }
    }

    /// Returns whether the subject is both read and written, so that an update of it could be lost.
    pub fn is_read_and_written(self) -> bool {
        self.reads > 0 && self.writes > 0
    }
}

impl Subject {
    /// Returns whether `touch` uses this table or key.
    pub(crate) fn is_used_by(&self, touch: &Touch) -> bool {
        match self.source {
            // A step names a table without its schema, and in the letter case of its statement.
            SubjectSource::Table => {
                self.name.rsplit('.').next().is_some_and(|table| table.eq_ignore_ascii_case(&touch.name))
            }
            SubjectSource::Key => self.name == touch.name,
            SubjectSource::Calls | SubjectSource::State | SubjectSource::Answers => false,
        }
    }

    /// Returns whether `step` may change it.
    pub(super) fn is_written_by(&self, step: &Step) -> bool {
        let is_call = self.source == SubjectSource::Calls
            && self.name == format!("{} {}", step.label.verb, step.name.label.object);
        is_call
            || self.source == SubjectSource::State
            || step.touches.iter().any(|touch| touch.is_write && self.is_used_by(touch))
    }
}
