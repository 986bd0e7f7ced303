//! The controls of the form. Only here does the text of a control become an [`Answer`].

use std::ops::RangeInclusive;

use locklab_core::api::Error;
use locklab_core::i18n::Message;
use locklab_core::time::Span;

use super::{Answer, Question};
use crate::state::shared::messages::invalid_duration;

/// The kind of control for a question. A field has the variant of [`Answer`] that takes its contents.
#[derive(Clone, Debug)]
pub enum Input {
    /// A menu of the usual answers, with their labels.
    Choice(Vec<(Answer, Message)>),
    /// A field for a duration.
    Duration(fn(Option<Span>) -> Answer),
    /// A field for a duration, or a range such as `1ms..5ms`.
    Range(fn(Option<RangeInclusive<Span>>) -> Answer),
    /// A field for a name.
    Name(fn(String) -> Answer),
}

impl Question {
    /// Returns the answer that the value of the question's control stands for.
    ///
    /// # Errors
    /// Fails if a field for a duration contains something else.
    pub fn parse(&self, value: &str) -> Result<Answer, Error> {
        let value = value.trim();
        let unless_empty = Some(value).filter(|value| !value.is_empty());
        Ok(match &self.input {
            Input::Choice(choices) => {
                let chosen = choices.iter().map(|(choice, _)| choice).find(|choice| choice.value() == value);
                // Besides the usual answers, a menu has only the current one.
                chosen.unwrap_or(&self.answer).clone()
            }
            Input::Duration(answer) => answer(unless_empty.map(parse_duration).transpose()?),
            Input::Range(answer) => answer(unless_empty.map(parse_range).transpose()?),
            Input::Name(answer) => answer(value.to_owned()),
        })
    }
}

/// Parses the contents of a field for a duration. A number alone means seconds.
pub fn parse_duration(value: &str) -> Result<Span, Error> {
    parse_with_unit(value, "")
}

/// A number alone has the unit of the other end, as in `1..5ms`.
fn parse_range(value: &str) -> Result<RangeInclusive<Span>, Error> {
    let (least, greatest) = value.split_once("..").unwrap_or((value, value));
    Ok(parse_with_unit(least, unit_of(greatest))?..=parse_with_unit(greatest, unit_of(least))?)
}

fn parse_with_unit(value: &str, unit: &str) -> Result<Span, Error> {
    let (value, unit) = (value.trim(), if unit.is_empty() { "s" } else { unit });
    let is_number = value.chars().all(|it| it.is_ascii_digit() || it == '.');
    format!("{value}{}", if is_number { unit } else { "" }).parse().map_err(|_| invalid_duration(value))
}

fn unit_of(value: &str) -> &str {
    value.rsplit(|it: char| it.is_ascii_digit()).next().unwrap_or_default().trim()
}
