//! Parses the lines of a lock definition that get a value without a command: assignments and `await`.

use super::error::{DefinitionError, ErrorKind};
use super::line::{LineParser, Target, Token};
use super::source::SourceLine;
use super::{Assignment, Local, Part, Template};

impl LineParser {
    /// Parses an assignment or an `await`, or returns `None` for a command.
    ///
    /// `target` is the line's leading `[once] name =`, if any, and `tokens` are the words after it.
    pub(super) fn local(
        &self,
        raw: SourceLine,
        target: Option<Target>,
        tokens: &[Token],
    ) -> Result<Option<Local>, DefinitionError> {
        let is_once = target.is_some_and(|target| target.is_once);
        let Some((first, rest)) = tokens.split_first() else { return Ok(None) };
        if first.is("await") && !is_once {
            return self.wait_limit(raw, rest).map(|limit| Some(Local::Await(limit)));
        }
        let is_assignment = target.is_some() && (is_once || first.is("split") || is_value(first));
        if !is_assignment {
            return Ok(None);
        }
        let invalid = || raw.error(first.text, ErrorKind::InvalidAssignment);
        let assignment = match rest {
            [] if is_value(first) => Assignment { value: self.argument(raw, first)?, separator: None, is_once },
            [value, separator] if first.is("split") && is_value(value) => {
                let separator = self.argument(raw, separator)?;
                let separator = separator.literal().filter(|text| !text.is_empty()).ok_or_else(invalid)?;
                Assignment { value: self.argument(raw, value)?, separator: Some(separator.into()), is_once }
            }
            _ => return Err(invalid()),
        };
        Ok(Some(Local::Assign(assignment)))
    }

    /// Parses the optional time limit after `await`, which must be in milliseconds.
    fn wait_limit(&self, raw: SourceLine, tokens: &[Token]) -> Result<Option<Template>, DefinitionError> {
        let Some(token) = tokens.first() else { return Ok(None) };
        let limit = self.argument(raw, token)?;
        match limit.parts() {
            [part] if tokens.len() == 1 && part.is_number() && !is_in_seconds(part) => Ok(Some(limit)),
            _ => Err(raw.error(token.text, ErrorKind::InvalidWait)),
        }
    }
}

fn is_in_seconds(part: &Part) -> bool {
    matches!(part, Part::TtlSeconds | Part::WaitSeconds | Part::Parameter(_, super::Unit::Seconds))
}

/// Returns whether a token is a string, a placeholder or an integer. A bare word is taken for a misspelled command.
fn is_value(token: &Token) -> bool {
    token.quoted || token.text.contains('{') || token.text.parse::<i64>().is_ok()
}
