//! How the requests use a table, a key or an API path.

use super::item::{Subject, SubjectSource};
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::step::Step;

/// The numbers of steps of the serial runs that use a subject.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    pub reads: usize,
    pub writes: usize,
}

impl Usage {
    /// Counts the steps that name `subject`.
    pub fn of(subject: &Subject, baseline: &Baseline) -> Usage {
        let steps = Actor::BOTH.into_iter().flat_map(|actor| baseline.profiles[actor].known_steps());
        let uses: Vec<bool> = steps.flat_map(|step| uses(step, subject)).collect();
        let writes = uses.iter().filter(|is_write| **is_write).count();
        Usage { reads: uses.len() - writes, writes }
    }

    /// Returns whether a request may compute what it writes there from what it has read there.
    pub fn is_read_and_written(self) -> bool {
        self.reads > 0 && self.writes > 0
    }
}

/// Returns for each use of `subject` by `step` whether it is a write.
fn uses(step: &Step, subject: &Subject) -> Vec<bool> {
    let is_meant = |name: &str| match subject.source {
        // A step has a table without its schema, and as the statement spells it.
        SubjectSource::Table => subject.name.rsplit('.').next().is_some_and(|table| table.eq_ignore_ascii_case(name)),
        SubjectSource::Key => subject.name == name,
        SubjectSource::Calls | SubjectSource::State | SubjectSource::Answers => false,
    };
    step.touches.iter().filter(|touch| is_meant(&touch.name)).map(|touch| touch.is_write).collect()
}
