//! Rejects the lines of a lock definition that parse but cannot work, such as a comparison that is never true.

use locklab_history::Section;
use locklab_history::wire::{CommandFlags, CommandSpec};

use super::error::ErrorKind;
use super::{ComparisonOperator, Definition, DefinitionLine, Local, Part, Pattern, Template};

/// The type of a value, as far as the definition's text reveals it. A value of any shape can also be nil.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    Integer,
    /// Text that is never an integer.
    Word,
    /// Anything but an array.
    Scalar,
    Array,
    Unknown,
}

/// Returns the first mistake of the line at `index`.
pub(super) fn find_mistake(definition: &Definition, index: usize) -> Option<ErrorKind> {
    let line = &definition.lines[index];
    if line.uses_channel() && !is_valid_channel_use(definition, line) {
        return Some(ErrorKind::InvalidWait);
    }
    if splits_tokens(definition, line) {
        return Some(ErrorKind::SeparatorInToken);
    }
    // A batch is `MULTI ... EXEC`. Its commands only reply `QUEUED`, so they have no result to save or match.
    let is_queued = line.batch_end.is_some() && line.verb() != Some("MULTI");
    if is_queued && (line.binding.is_some() || !line.patterns().all(can_match_queued)) {
        return Some(ErrorKind::QueuedReply);
    }
    line.patterns().find_map(|pattern| match pattern {
        Pattern::Test(left, comparison, right) => {
            (!can_hold(definition, left, *comparison, right)).then_some(ErrorKind::NeverTrue)
        }
        Pattern::Array(_) if reply_shape(line) == Shape::Scalar => Some(ErrorKind::NotAnArray),
        Pattern::Array(elements) => {
            let count = batch_size(definition, index).filter(|count| *count != elements.len())?;
            Some(ErrorKind::BatchSize { count })
        }
        Pattern::Integer(_) | Pattern::Compare(..) | Pattern::Status(_) | Pattern::Text(_) => {
            (reply_shape(line) == Shape::Array).then_some(ErrorKind::ArrayReply)
        }
        Pattern::Nil | Pattern::Error(_) | Pattern::Timeout | Pattern::Disconnected | Pattern::Any => None,
    })
}

/// Returns whether a `SUBSCRIBE`, `UNSUBSCRIBE` or `await` is in `acquire`, outside `MULTI`, and has a usable channel.
fn is_valid_channel_use(definition: &Definition, line: &DefinitionLine) -> bool {
    // Keyspace notifications, on the channels `__keyspace@...` and `__keyevent@...`, are not modelled.
    let is_notification = |part: &Part| matches!(part, Part::Text(text) if text.starts_with("__key"));
    line.section == Section::Acquire
        && line.batch_end.is_none()
        && definition.may_send("SUBSCRIBE")
        && (line.is_await() || matches!(&line.args[..], [_, channel] if !channel.uses(is_notification)))
}

/// Returns whether a line could cut an owner token, such as `A-1`, in two.
fn splits_tokens(definition: &Definition, line: &DefinitionLine) -> bool {
    line.assignment().is_some_and(|assignment| assignment.separator.as_deref() == Some("-"))
        && definition.uses(|part| *part == Part::Token)
}

fn can_match_queued(pattern: &Pattern) -> bool {
    match pattern {
        Pattern::Status(status) => **status == *"QUEUED",
        _ => matches!(pattern, Pattern::Any | Pattern::Error(_) | Pattern::Timeout | Pattern::Disconnected),
    }
}

/// Returns the number of replies of the `EXEC` at `index`, if its batch consists only of commands.
fn batch_size(definition: &Definition, index: usize) -> Option<usize> {
    let batch: Vec<&DefinitionLine> =
        definition.lines.iter().filter(|line| line.batch_end == Some(index as u16)).collect();
    let (_multi, queued) = batch.split_first()?;
    queued.iter().all(|line| line.is_command()).then_some(queued.len())
}

/// Returns whether the comparison can be true for any values of its operands.
fn can_hold(definition: &Definition, left: &Template, comparison: ComparisonOperator, right: &Template) -> bool {
    if let Some((left, right)) = left.literal().zip(right.literal()) {
        return comparison.holds(left, right);
    }
    if left == right
        && matches!(comparison, ComparisonOperator::Less | ComparisonOperator::Greater | ComparisonOperator::NotEqual)
    {
        return false;
    }
    let shapes = [left, right].map(|operand| operand_shape(definition, operand));
    match comparison {
        ComparisonOperator::NotEqual => true,
        ComparisonOperator::Equal => !(shapes.contains(&Shape::Integer) && shapes.contains(&Shape::Word)),
        _ => !shapes.contains(&Shape::Word) && !shapes.contains(&Shape::Array),
    }
}

/// Like [`template_shape`], but a variable has a known shape if all the lines that set it agree on one.
fn operand_shape(definition: &Definition, operand: &Template) -> Shape {
    let [Part::Variable(variable)] = operand.parts() else { return template_shape(operand) };
    let shapes = definition.lines.iter().filter(|line| line.binding == Some(*variable)).map(reply_shape);
    shapes.reduce(|shape, other| if shape == other { shape } else { Shape::Unknown }).unwrap_or(Shape::Unknown)
}

fn template_shape(template: &Template) -> Shape {
    let is_word = |part: &Part| match part {
        Part::Text(text) => text.contains(|char: char| !char.is_ascii_digit() && char != '-'),
        _ => !part.is_number(),
    };
    match template.parts() {
        [Part::Variable(_) | Part::Element(..)] => Shape::Unknown,
        [part] if part.is_number() => Shape::Integer,
        parts if parts.iter().any(is_word) => Shape::Word,
        _ => Shape::Scalar,
    }
}

/// Returns the shape of a line's reply, message or computed value.
fn reply_shape(line: &DefinitionLine) -> Shape {
    let flags = line.verb().and_then(|name| CommandSpec::find(name.as_bytes())).map(|spec| spec.flags);
    match &line.local {
        Some(Local::Assign(assignment)) if assignment.separator.is_some() => Shape::Array,
        Some(Local::Assign(assignment)) => template_shape(&assignment.value),
        None if flags.is_some_and(CommandFlags::returns_array) => Shape::Array,
        None if flags.is_some_and(CommandFlags::may_return_array) || line.is_sql() => Shape::Unknown,
        Some(Local::Await(_)) | None => Shape::Scalar,
    }
}
