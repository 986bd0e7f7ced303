//! Machine-checkable claims about a run, used to grade a lesson's answers.

use locklab_checker::{Property, Report, UnknownName, Verdict};
use locklab_history::History;
use locklab_i18n::tr;

use super::LessonError;

/// A conjunction of statements about a run, such as `violated no-stale-write; happens B.acquired`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    statements: Vec<Statement>,
    /// Its line in the lesson.
    pub line: usize,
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

impl Claim {
    /// Parses semicolon-separated statements.
    ///
    /// # Errors
    /// Fails on an unknown keyword or property.
    pub fn parse(text: &str, line: usize) -> Result<Claim, LessonError> {
        let statements = text.split(';').map(|statement| Statement::parse(statement.trim(), line));
        Ok(Claim { statements: statements.collect::<Result<_, _>>()?, line })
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
    pub fn is_true(&self, history: &History, report: &Report) -> Result<bool, LessonError> {
        let mut is_true = true;
        for statement in &self.statements {
            is_true &= statement.is_true(history, report).map_err(|name| LessonError::unknown(self.line, &name))?;
        }
        Ok(is_true)
    }
}

impl Statement {
    fn parse(text: &str, line: usize) -> Result<Statement, LessonError> {
        let (keyword, operand) = text.split_once(' ').unwrap_or((text, ""));
        let operand = operand.trim();
        let property = || operand.parse().map_err(|name| LessonError::unknown(line, &name));
        Ok(match keyword {
            "violated" => Statement::Violated(property()?),
            "holds" => Statement::Holds(property()?),
            "happens" => Statement::Happens(operand.to_owned()),
            "never" => Statement::Never(operand.to_owned()),
            _ => {
                return Err(LessonError {
                    line,
                    message: tr!("expected a claim after the answer, such as `<!-- violated no-stale-write -->`"),
                    hint: Some(tr!(
                        "a claim is `violated PROPERTY`, `holds PROPERTY`, `happens EVENT` or `never EVENT`"
                    )),
                });
            }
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
