//! Reads and writes histories as JSON Lines: the header, then one event per line. See `docs/reports.md`.
//!
//! The output is canonical: a history serializes to the same bytes on every platform, and its digest is the hash of
//! those bytes. Keys come from the Rust field names, so renaming a field changes the format.
//!
//! The parser expands to much generic code. Its functions are `#[inline]`, so that only a crate that reads histories
//! compiles it. Unlike this crate, those are not optimized in a development build.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::validate::{check_ids, check_jobs};
use super::{Event, Header, History, VERSION};

/// An error in a history file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryError {
    /// The line number, starting at 1.
    pub line: usize,
    /// The cause.
    pub kind: HistoryErrorKind,
}

/// The reason that a line of a history was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryErrorKind {
    /// The input is empty.
    Empty,
    /// The first line is not an object with a `version`.
    MissingHeader,
    /// Invalid JSON at this column (in bytes, starting at 1). Nesting is limited to 128 levels.
    Syntax(usize),
    /// Valid JSON that does not match the format. Holds the message from `serde_json`.
    Schema(String),
    /// The format version is greater than [`VERSION`].
    UnsupportedVersion(u64),
    /// A reference to an id that the header does not declare.
    UnknownId {
        /// `client`, `node`, `lock` or `cell`.
        kind: &'static str,
        /// The id.
        id: usize,
        /// The number of ids of this kind in the header.
        count: usize,
    },
    /// The event is earlier than the previous event.
    OutOfOrder,
}

impl History {
    /// Serializes the history as JSON Lines, with a trailing newline.
    pub fn to_jsonl(&self) -> String {
        self.lines().collect()
    }

    /// Like [`History::to_jsonl`], but gives up once the text is longer than `max_bytes`.
    pub fn to_jsonl_within(&self, max_bytes: u64) -> Option<String> {
        self.lines().try_fold(String::new(), |text, line| Some(text + &line).filter(|it| it.len() as u64 <= max_bytes))
    }

    /// Parses and validates a history, so that it is safe to check and render. Ignores blank lines and Markdown fences.
    ///
    /// # Errors
    /// Fails at the first line that is malformed, out of order, or refers to an undeclared id.
    #[inline]
    pub fn from_jsonl(text: &str) -> Result<History, HistoryError> {
        let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty() && !line.starts_with("```"));
        let (line, first) = lines.next().ok_or(HistoryError { line: 1, kind: HistoryErrorKind::Empty })?;
        let header = parse_header(first).map_err(|kind| HistoryError { line, kind })?;
        let mut events: Vec<Event> = Vec::new();
        for (line, text) in lines {
            let event = parse_event(text, &header, events.last()).map_err(|kind| HistoryError { line, kind })?;
            events.push(event);
        }
        Ok(History { header, events })
    }

    /// Returns the serialized lines, each with its newline.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        std::iter::once(serialize(&self.header)).chain(self.events.iter().map(serialize)).map(|line| line + "\n")
    }
}

impl Event {
    /// Serializes the event as one line of JSON, without a newline.
    pub fn to_json(&self) -> String {
        serialize(self)
    }

    /// Parses a single event. Its ids are not validated, because that requires a header.
    ///
    /// # Errors
    /// Fails if the line is not valid JSON or not an event.
    #[inline]
    pub fn from_json(line: &str) -> Result<Event, HistoryErrorKind> {
        deserialize(line)
    }
}

#[inline]
fn parse_header(line: &str) -> Result<Header, HistoryErrorKind> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u64,
    }

    match deserialize(line) {
        Ok(Versioned { version }) if version > u64::from(VERSION) => Err(HistoryErrorKind::UnsupportedVersion(version)),
        Ok(_) => deserialize(line).and_then(|header| check_jobs(&header).map(|()| header)),
        Err(HistoryErrorKind::Schema(_)) => Err(HistoryErrorKind::MissingHeader),
        Err(error) => Err(error),
    }
}

#[inline]
fn parse_event(line: &str, header: &Header, previous: Option<&Event>) -> Result<Event, HistoryErrorKind> {
    let event = Event::from_json(line)?;
    check_ids(&event.kind, header)?;
    if previous.is_some_and(|previous| previous.at > event.at) {
        return Err(HistoryErrorKind::OutOfOrder);
    }
    Ok(event)
}

fn serialize(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("all map keys in a history are strings")
}

/// Goes through `Value` to separate syntax errors from schema errors, and to keep "at line 1" out of the latter.
fn deserialize<T: DeserializeOwned>(line: &str) -> Result<T, HistoryErrorKind> {
    let value = serde_json::from_str(line).map_err(|error| HistoryErrorKind::Syntax(error.column()))?;
    serde_json::from_value(value).map_err(|error| HistoryErrorKind::Schema(error.to_string()))
}
