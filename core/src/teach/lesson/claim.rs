//! Machine-checkable claims about a run, used to grade a lesson's answers.

use locklab_checker::{Property, Report, UnknownName, Verdict};
use locklab_history::History;

/// A conjunction of statements about a run, such as `violated no-stale-write; happens B.acquired`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    statements: Vec<Statement>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Statement {
    /// The property is violated.
    Violated(Property),
    /// The property holds.
    Holds(Property),
    /// The named event, such as `A.acquired`, occurs.
    Happens(String),
    /// The named event does not occur.
    Never(String),
}

/// An error from parsing a claim.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClaimError {
    /// A statement starts with an unknown keyword.
    #[error("expected violated, holds, happens or never, found \"{0}\"")]
    UnknownKeyword(String),
    /// The property, client or event name is unknown.
    #[error(transparent)]
    Name(#[from] UnknownName),
}

impl Claim {
    /// Parses semicolon-separated statements.
    ///
    /// # Errors
    /// Fails on an unknown keyword or property.
    pub fn parse(text: &str) -> Result<Claim, ClaimError> {
        let statements = text.split(';').map(|statement| Statement::parse(statement.trim()));
        Ok(Claim { statements: statements.collect::<Result<_, _>>()? })
    }

    /// Returns the properties that the statements name.
    pub fn properties(&self) -> impl Iterator<Item = Property> {
        self.statements.iter().filter_map(|statement| match statement {
            Statement::Violated(property) | Statement::Holds(property) => Some(*property),
            Statement::Happens(_) | Statement::Never(_) => None,
        })
    }

    /// Returns whether every statement is true of a run.
    ///
    /// # Errors
    /// Fails on an unknown client or event name.
    pub fn is_true(&self, history: &History, report: &Report) -> Result<bool, UnknownName> {
        for statement in &self.statements {
            if !statement.is_true(history, report)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl Statement {
    fn parse(text: &str) -> Result<Statement, ClaimError> {
        let (keyword, operand) = text.split_once(' ').unwrap_or((text, ""));
        let operand = operand.trim();
        Ok(match keyword {
            "violated" => Statement::Violated(operand.parse()?),
            "holds" => Statement::Holds(operand.parse()?),
            "happens" => Statement::Happens(operand.to_owned()),
            "never" => Statement::Never(operand.to_owned()),
            other => return Err(ClaimError::UnknownKeyword(other.to_owned())),
        })
    }

    fn is_true(&self, history: &History, report: &Report) -> Result<bool, UnknownName> {
        Ok(match self {
            Statement::Violated(property) => report.verdict(*property).is_violated(),
            Statement::Holds(property) => *report.verdict(*property) == Verdict::Holds,
            Statement::Happens(name) => locklab_checker::happened(history, name)?,
            Statement::Never(name) => !locklab_checker::happened(history, name)?,
        })
    }
}
