//! SQL values and column types.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use locklab_history::wire::Reply;

use super::SqlError;
use super::calendar::format_timestamp;

/// A value of a column or of an expression.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Datum {
    /// `NULL`.
    Null,
    /// A `bigint`.
    Integer(i64),
    /// A `text` value.
    Text(Arc<str>),
    /// A `timestamptz`, in microseconds on the server's wall clock.
    Timestamp(i64),
    /// An `interval`, in microseconds.
    Interval(i64),
}

/// The type of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Type {
    /// `bigint`
    Integer,
    /// `text`
    Text,
    /// `timestamptz`
    Timestamp,
}

impl Datum {
    /// Creates a `text` value.
    pub fn text(text: &str) -> Datum {
        Datum::Text(Arc::from(text))
    }

    /// Returns the type name that PostgreSQL uses in error messages.
    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Datum::Null => "unknown",
            Datum::Integer(_) => "bigint",
            Datum::Text(_) => "text",
            Datum::Timestamp(_) => "timestamp with time zone",
            Datum::Interval(_) => "interval",
        }
    }

    /// Compares two values. Returns `None` if either is `NULL`, and error 42883 if their types differ.
    pub(super) fn compare(&self, other: &Datum, operator: &str) -> Result<Option<Ordering>, SqlError> {
        match (self, other) {
            (Datum::Null, _) | (_, Datum::Null) => Ok(None),
            (Datum::Integer(this), Datum::Integer(other)) => Ok(Some(this.cmp(other))),
            (Datum::Text(this), Datum::Text(other)) => Ok(Some(this.cmp(other))),
            (Datum::Timestamp(this), Datum::Timestamp(other)) => Ok(Some(this.cmp(other))),
            (Datum::Interval(this), Datum::Interval(other)) => Ok(Some(this.cmp(other))),
            _ => Err(SqlError::undefined_operator(self, operator, other)),
        }
    }

    pub(super) fn to_reply(&self) -> Reply {
        match self {
            Datum::Null => Reply::Nil,
            Datum::Integer(number) => Reply::Integer(*number),
            Datum::Text(text) => Reply::bulk(text.as_bytes()),
            Datum::Timestamp(_) | Datum::Interval(_) => Reply::bulk(self.to_string()),
        }
    }
}

impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Datum::Null => f.write_str("NULL"),
            Datum::Integer(number) => number.fmt(f),
            Datum::Text(text) => f.write_str(text),
            Datum::Timestamp(micros) => f.write_str(&format_timestamp(*micros)),
            Datum::Interval(micros) => write!(f, "{} ms", micros.div_euclid(1_000)),
        }
    }
}

impl Type {
    /// Returns the name that PostgreSQL uses in error messages.
    pub(super) fn name(self) -> &'static str {
        match self {
            Type::Integer => "bigint",
            Type::Text => "text",
            Type::Timestamp => "timestamp with time zone",
        }
    }

    /// Parses a string literal as this type. Fails with 22P02 if it is invalid, and with 0A000 for timestamps, which
    /// the model does not parse.
    pub(super) fn parse_literal(self, text: &Arc<str>) -> Result<Datum, SqlError> {
        match self {
            Type::Text => Ok(Datum::Text(text.clone())),
            Type::Integer => text
                .trim()
                .parse()
                .map(Datum::Integer)
                .map_err(|_| SqlError::new("22P02", format!("invalid input syntax for type bigint: \"{text}\""))),
            Type::Timestamp => Err(SqlError::unsupported("parsing a timestamp literal")),
        }
    }

    /// Applies the assignment cast to this type. Fails with 42804 if PostgreSQL has no such cast.
    pub(super) fn cast(self, value: Datum, column: &str) -> Result<Datum, SqlError> {
        match (self, value) {
            (_, Datum::Null) => Ok(Datum::Null),
            (Type::Integer, value @ Datum::Integer(_))
            | (Type::Text, value @ Datum::Text(_))
            | (Type::Timestamp, value @ Datum::Timestamp(_)) => Ok(value),
            (Type::Text, value) => Ok(Datum::text(&value.to_string())),
            (_, value) => Err(SqlError::new(
                "42804",
                format!(
                    "column \"{column}\" is of type {} but expression is of type {}",
                    self.name(),
                    value.type_name()
                ),
            )),
        }
    }
}
