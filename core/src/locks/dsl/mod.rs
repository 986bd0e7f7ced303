//! The lock definition language, which describes a lock as a short sequence of Redis or SQL commands.
//!
//! ```text
//! acquire:
//!     SET {key} {token} NX PX {ttl_ms}       -> OK: next, nil: retry
//! release:
//!     EVAL @release 1 {key} {token}          -> 1: next, 0: lost
//!
//! script release:
//!     if redis.call('GET', KEYS[1]) == ARGV[1] then
//!         return redis.call('DEL', KEYS[1])
//!     end
//!     return 0
//! ```
//!
//! See `docs/lock-definitions.md` for the full grammar. A definition talks to one server and has no arithmetic or subscriptions.
//! Locks that need more implement [`LockClient`](super::LockClient) in Rust.

mod error;
pub(super) mod interpreter;
mod line;
mod parse;
mod script;
mod template;

pub use error::{ListingError, Problem};
pub use template::{Part, Unit, Word};

use std::sync::Arc;

use super::Value;
use crate::history::Section;
use crate::time::Span;

/// A parsed lock definition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Listing {
    /// The source text, which [`Line::number`] refers to.
    pub text: Arc<str>,
    /// All command lines, grouped by section.
    pub lines: Vec<Line>,
    /// The renewal interval, if there is a `renew` section.
    pub renewal: Option<RenewalTiming>,
    /// The behavior of the renewal timer.
    pub manner: RenewalManner,
    /// Whether the client keeps a local hold count, so that only the outermost release runs the `release` section.
    pub counts_entries: bool,
    /// The declared parameters and their defaults, in source order.
    pub parameters: Vec<(String, Value)>,
    /// The names of the variables assigned with `name = COMMAND`.
    pub kept: Vec<String>,
    /// The Lua scripts, by name.
    pub scripts: Vec<(String, Arc<str>)>,
    sections: [LineRange; 4],
}

/// A half-open range of line indices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct LineRange {
    from: u16,
    to: u16,
}

/// The interval between renewals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RenewalTiming {
    /// `renew every {ttl}/3`: the TTL divided by a number from 2 to 1,000.
    Part(u32),
    /// `renew every 2s`: a fixed interval of at least 1 ms.
    Every(Span),
}

/// The behavior of the renewal timer, selected by an option in the `renew` header.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum RenewalManner {
    /// The timer stops when the lock is released.
    #[default]
    Plain,
    /// `re-arming itself`: a renewal that is in flight during the release restarts the timer, which then runs until a
    /// renewal ends in `lost` or `stop`.
    ReArming,
    /// `while the lease lasts`: the timer also stops once the lease has expired by the client's clock.
    InTime,
}

/// A command and the cases that handle its response.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Line {
    /// The enclosing section.
    pub section: Section,
    /// The 1-based line number in the source text.
    pub number: u16,
    /// The variable that receives the reply, as an index into [`Definition::variables`].
    pub keeps: Option<u8>,
    /// The command name and its arguments.
    pub words: Vec<Word>,
    /// The cases. The first match wins.
    pub cases: Vec<Case>,
}

/// One `pattern | pattern: outcome` clause.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Case {
    /// The alternative patterns.
    pub patterns: Vec<Pattern>,
    /// The action to take if any pattern matches.
    pub outcome: Outcome,
}

/// A pattern that matches the response to a command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Pattern {
    /// `1`: this integer.
    Integer(i64),
    /// `>=1`: an integer greater than or equal to the operand.
    AtLeast(Word),
    /// `OK`: this status.
    Status(Box<str>),
    /// `nil`: no value.
    Nil,
    /// `"text"` or `{token}`: this text.
    Text(Word),
    /// `error` or `error CODE`: any error, or an error with the given code.
    Error(Option<Box<str>>),
    /// `timeout`: the request timed out.
    Timeout,
    /// `disconnected`: the connection was refused or reset.
    Disconnected,
    /// `*`: any reply that is not an error.
    Any,
}

/// The action to take after a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Outcome {
    /// Continue with the next line. The section succeeds after its last line.
    Next,
    /// Like `Next`, except that a renewal is not reported as successful.
    Ignore,
    /// Succeed immediately, skipping the rest of the section.
    Done,
    /// Restart the section: `acquire` after the retry delay, `renew` at its next interval.
    Retry,
    /// Fail the acquire.
    Refused,
    /// Report that the client does not hold the lock.
    Lost,
    /// Stop renewing.
    Stop,
    /// Run the `release` section, ignore its result and retry the acquire.
    ReleaseThenRetry,
    /// Run the `release` section, ignore its result and fail the acquire.
    ReleaseThenRefused,
}

impl Outcome {
    /// All outcomes with their keywords.
    const ALL: [(&'static str, Outcome); 9] = [
        ("next", Outcome::Next),
        ("done", Outcome::Done),
        ("ignore", Outcome::Ignore),
        ("retry", Outcome::Retry),
        ("refused", Outcome::Refused),
        ("lost", Outcome::Lost),
        ("stop", Outcome::Stop),
        ("release then retry", Outcome::ReleaseThenRetry),
        ("release then refused", Outcome::ReleaseThenRefused),
    ];

    /// Returns whether the outcome is allowed in `section`.
    pub fn fits(self, section: Section) -> bool {
        match self {
            Outcome::Next | Outcome::Done | Outcome::Ignore => true,
            Outcome::Retry => matches!(section, Section::Acquire | Section::Renew),
            Outcome::Refused | Outcome::ReleaseThenRetry | Outcome::ReleaseThenRefused => section == Section::Acquire,
            Outcome::Lost => section != Section::Acquire,
            Outcome::Stop => section == Section::Renew,
        }
    }
}

impl Line {
    /// Returns whether the command is an SQL statement.
    pub fn speaks_sql(&self) -> bool {
        match self.words.first().map(Word::parts) {
            Some([Part::Text(verb)]) => SQL.contains(&&**verb),
            _ => false,
        }
    }
}

impl Listing {
    /// Parses a lock definition.
    ///
    /// # Errors
    /// Returns all errors in source order. The list is never empty.
    pub fn parse(text: &str) -> Result<Listing, Vec<ListingError>> {
        parse::listing(text)
    }

    /// Returns the indices of a section's lines in [`Self::lines`].
    pub fn section(&self, section: Section) -> std::ops::Range<u16> {
        let range = self.sections[slot(section)];
        range.from..range.to
    }

    /// Returns whether any command in `section` has a part that satisfies `predicate`.
    pub fn mentions(&self, section: Section, wanted: impl Fn(&Part) -> bool) -> bool {
        let range = self.section(section);
        let lines = &self.lines[usize::from(range.start)..usize::from(range.end)];
        lines.iter().flat_map(|line| &line.words).any(|word| word.parts().iter().any(&wanted))
    }

    /// Returns whether the lock expires, that is, whether `acquire` or `renew` uses the TTL.
    pub fn has_lease(&self) -> bool {
        let lease = |part: &Part| matches!(part, Part::TtlMillis | Part::TtlSeconds | Part::UntilMillis);
        self.mentions(Section::Acquire, lease) || self.mentions(Section::Renew, lease)
    }

    /// Returns whether any command uses `{ttl_s}`.
    pub fn speaks_seconds(&self) -> bool {
        self.lines.iter().flat_map(|line| &line.words).any(|word| word.parts().contains(&Part::TtlSeconds))
    }

    /// Returns whether any command or pattern uses the client's wall clock.
    pub fn reads_clock(&self) -> bool {
        let compared = |case: &Case| {
            case.patterns.iter().any(|pattern| {
                matches!(pattern, Pattern::AtLeast(word) | Pattern::Text(word) if word.parts().iter().any(Part::is_clock))
            })
        };
        let said = |line: &Line| line.words.iter().any(|word| word.parts().iter().any(Part::is_clock));
        self.lines.iter().any(|line| said(line) || line.cases.iter().any(compared))
    }

    /// Returns whether `release`, `renew` or `check` uses `{token}` or `{client}`.
    pub fn heeds_token(&self) -> bool {
        let names = |word: &Word| word.parts().iter().any(|part| matches!(part, Part::Token | Part::Client));
        let compares = |pattern: &Pattern| matches!(pattern, Pattern::Text(word) if names(word));
        let heeds = |line: &Line| {
            line.words.iter().any(names) || line.cases.iter().flat_map(|case| &case.patterns).any(compares)
        };
        self.lines.iter().any(|line| line.section != Section::Acquire && heeds(line))
    }

    /// Returns whether `acquire` stores an expiry timestamp (`{until_ms}`).
    pub fn stamps(&self) -> bool {
        self.mentions(Section::Acquire, |part| *part == Part::UntilMillis)
    }

    /// Returns whether any command is an SQL statement.
    pub fn speaks_sql(&self) -> bool {
        self.lines.iter().any(Line::speaks_sql)
    }

    /// Returns whether the lock is released by `COMMIT`.
    pub fn is_transaction(&self) -> bool {
        self.mentions(Section::Release, |part| matches!(part, Part::Text(word) if **word == *"COMMIT"))
    }

    /// Returns whether the lock issues fencing tokens, by assigning a reply to [`FENCE`].
    pub fn fences(&self) -> bool {
        self.kept.iter().any(|name| name == FENCE)
    }
}

/// The keywords that start an SQL statement. None of them is also a supported Redis command.
const SQL: [&str; 7] = ["BEGIN", "COMMIT", "DELETE", "INSERT", "ROLLBACK", "SELECT", "UPDATE"];

/// The name of the variable that holds the fencing token.
pub const FENCE: &str = "fence";

fn slot(section: Section) -> usize {
    match section {
        Section::Acquire => 0,
        Section::Release => 1,
        Section::Renew => 2,
        Section::Check => 3,
    }
}

#[cfg(test)]
mod tests;
//@ Listing Definition, manner renewal_mode, RenewalManner RenewalMode, RenewalTiming RenewalInterval, RenewalTiming.Part TtlDivisor, Every Fixed, Plain UntilRelease, InTime UntilExpiry, counts_entries reentrant, kept variables, keeps binding, words args, word argument, fits is_allowed_in, speaks_sql is_sql, mentions uses, wanted predicate, speaks_seconds uses_whole_seconds, compared in_pattern, said in_command, heeds_token checks_owner, names has_owner, heeds uses_owner, stamps stores_timestamp, is_transaction is_transaction_scoped, fences issues_fencing_tokens, SQL SQL_KEYWORDS, slot section_index
