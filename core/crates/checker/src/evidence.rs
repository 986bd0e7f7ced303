//! Violation details, kept for reporting and excluded from the checker's state.

use std::hash::{Hash, Hasher};

use super::Violation;

/// How many recent violations [`ViolationLog::extend`] searches. Older ones are assumed to have ended.
const MERGE_WINDOW: usize = 1_000;

/// The violations that a monitor has found.
///
/// All values compare equal and hash to nothing, so the log never distinguishes two search states.
#[derive(Clone, Debug, Default)]
pub struct ViolationLog(Vec<Violation>);

impl ViolationLog {
    /// Adds a violation.
    pub fn add(&mut self, violation: Violation) {
        self.0.push(violation);
    }

    /// Adds an ongoing violation, or updates the end of the logged violation that it continues: one with the same
    /// clients and lock, which either ends where this one starts or has the same start.
    pub fn extend(&mut self, violation: Violation) {
        let is_continued = |earlier: &&mut Violation| {
            (earlier.until == violation.from || earlier.from == violation.from)
                && earlier.clients == violation.clients
                && earlier.lock == violation.lock
        };
        match self.0.iter_mut().rev().take(MERGE_WINDOW).find(is_continued) {
            Some(earlier) => earlier.until = violation.until,
            None => self.0.push(violation),
        }
    }

    /// Returns the violations ordered by start time.
    pub fn sorted(&self) -> Vec<Violation> {
        let mut violations = self.0.clone();
        violations.sort_by_key(|violation| (violation.from, violation.event));
        violations
    }
}

impl PartialEq for ViolationLog {
    fn eq(&self, _: &ViolationLog) -> bool {
        true
    }
}

impl Eq for ViolationLog {}

impl Hash for ViolationLog {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
