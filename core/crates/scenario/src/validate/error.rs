//! The error for a scenario value that breaks a rule.

use locklab_i18n::Text;

use crate::config::{Place, Problem};

/// A rule that a scenario breaks, and where.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", reason.english())]
pub struct InvalidScenario {
    /// The part of the scenario.
    pub section: Section,
    /// The setting within that part, as a file calls it.
    pub place: Place,
    /// A description of the problem.
    pub reason: Text,
}

/// A part of a scenario that a file has as a table. An index refers to the scenario's list of such parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants are the names of the tables")]
pub enum Section {
    TopLevel,
    Servers,
    Clocks,
    Lock,
    Resource(usize),
    Client(usize),
    Network,
    Link(usize),
    Fault(usize),
    Expect(usize),
}

impl Section {
    /// Fails with the first of the problems that a rule has found in this section.
    pub(super) fn check(self, problems: impl IntoIterator<Item = Problem>) -> Result<(), InvalidScenario> {
        problems.into_iter().next().map_or(Ok(()), |problem| Err(self.error(problem)))
    }

    pub(super) fn error(self, problem: Problem) -> InvalidScenario {
        InvalidScenario { section: self, place: problem.place, reason: problem.message }
    }
}
