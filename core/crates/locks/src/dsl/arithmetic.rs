//! Integer arithmetic inside a placeholder, such as `{now_ms + ttl_ms + 1}`.

use super::Part;
use super::error::{DefinitionError, ErrorKind};
use super::source::SourceLine;

/// An expression in postfix order, so that neither parsing nor evaluation recurses.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Expression(Vec<Term>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Term {
    Operand(Part),
    Operator(char),
}

/// The operators and parentheses.
const SYMBOLS: [char; 6] = ['+', '-', '*', '/', '(', ')'];

impl Expression {
    /// Parses `text` with the shunting-yard algorithm. `placeholder` resolves a name.
    pub(super) fn parse(
        raw: SourceLine,
        text: &str,
        placeholder: impl Fn(&str) -> Result<Part, DefinitionError>,
    ) -> Result<Expression, DefinitionError> {
        let invalid = |at: &str| raw.error(at, ErrorKind::InvalidExpression { found: text.to_owned() });
        let (mut terms, mut pending) = (Vec::new(), Vec::new());
        let mut expects_operand = true;
        let mut rest = text.trim_start();
        while let Some(first) = rest.chars().next() {
            let (word, after) = rest.split_at(operand_len(rest).max(first.len_utf8()));
            match (first, expects_operand) {
                ('(', true) => pending.push(first),
                ('0'..='9', true) if word.parse::<i64>().is_ok() => terms.push(Term::Operand(Part::Text(word.into()))),
                ('a'..='z', true) => {
                    let operand = Some(placeholder(word)?).filter(Part::is_number).ok_or_else(|| invalid(word))?;
                    terms.push(Term::Operand(operand));
                }
                ('+' | '-' | '*' | '/' | ')', false) => {
                    // Output the pending operators that bind at least as tightly as this one, back to the last `(`.
                    let binds_first = |earlier: &mut char| match earlier {
                        '(' => false,
                        '+' | '-' => !matches!(first, '*' | '/'),
                        _ => true,
                    };
                    terms.extend(std::iter::from_fn(|| pending.pop_if(binds_first)).map(Term::Operator));
                    match first {
                        ')' => _ = pending.pop().ok_or_else(|| invalid(word))?,
                        _ => pending.push(first),
                    }
                }
                _ => return Err(invalid(word)),
            }
            expects_operand = first != ')' && SYMBOLS.contains(&first);
            rest = after.trim_start();
        }
        if expects_operand || pending.contains(&'(') {
            return Err(invalid(rest));
        }
        terms.extend(pending.into_iter().rev().map(Term::Operator));
        Ok(Expression(terms))
    }

    /// Returns the numbers and placeholders.
    pub(super) fn operands(&self) -> impl Iterator<Item = &Part> {
        self.0.iter().filter_map(|term| if let Term::Operand(part) = term { Some(part) } else { None })
    }

    /// Returns the result, or `None` if an operand has no value, a step overflows or a divisor is zero.
    pub(super) fn evaluate(&self, value: impl Fn(&Part) -> Option<i64>) -> Option<i64> {
        let mut stack: Vec<i64> = Vec::new();
        for term in &self.0 {
            let result = match term {
                Term::Operand(part) => value(part),
                Term::Operator(operator) => {
                    let (right, left) = (stack.pop()?, stack.pop()?);
                    match operator {
                        '+' => left.checked_add(right),
                        '-' => left.checked_sub(right),
                        '*' => left.checked_mul(right),
                        _ => left.checked_div(right),
                    }
                }
            };
            stack.push(result?);
        }
        stack.pop()
    }
}

/// Returns whether the content of a placeholder is more than one operand.
pub(super) fn is_arithmetic(text: &str) -> bool {
    text[operand_len(text)..].contains(|char| char == ' ' || SYMBOLS.contains(&char))
}

/// Returns the length of the number, `name` or `name[-1]` at the start of `text`.
fn operand_len(text: &str) -> usize {
    let name_len = text.find(|char: char| !char.is_ascii_alphanumeric() && char != '_').unwrap_or(text.len());
    let has_position = text[name_len..].starts_with('[');
    if has_position && let Some(bracket) = text.find(']') { bracket + 1 } else { name_len }
}
