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
//! See `docs/lock-definitions.md` for the full grammar.

mod arithmetic;
mod cases;
mod commands;
mod comments;
mod control;
mod error;
mod holder;
pub(super) mod interpreter;
mod line;
mod local;
mod parse;
mod script;
mod source;
mod spelling;
mod stray;
mod syntax;
mod template;
mod validate;

pub use arithmetic::Expression;
pub use comments::without_comments;
pub use error::{DefinitionError, ErrorKind};
pub use holder::{HolderSection, MAX_PERMITS};
pub use stray::quote_bare_placeholders;
pub use syntax::{Clause, Code, Statement};
pub use template::{Part, Template, Unit};

use std::cmp::Ordering;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::{CodeLocation, Section};

use super::{Capability, LockParameter};

/// A parsed lock definition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Definition {
    /// The source text, which [`DefinitionLine::number`] refers to.
    pub text: Arc<str>,
    /// All lines, grouped by section.
    pub lines: Vec<DefinitionLine>,
    /// The renewal interval, if there is a `renew every` section.
    pub renewal: Option<RenewalInterval>,
    /// The interval at which [`AUTOMATIC_RENEWAL`](crate::AUTOMATIC_RENEWAL) runs a `renew on request` section.
    pub added_renewal: RenewalInterval,
    /// The behavior of the renewal timer.
    pub renewal_mode: RenewalMode,
    /// Whether the client keeps a local hold count, so that only the outermost release runs the `release` section.
    pub reentrant: bool,
    /// Whether an unlock without a successful acquire fails in the client, instead of running the `release` section.
    pub release_needs_hold: bool,
    /// Whether every section runs on each of several independent nodes and needs a majority of them.
    pub quorum: bool,
    /// The declared parameters and their defaults, in source order.
    pub parameters: Vec<(String, LockParameter)>,
    /// The names of the variables.
    pub variables: Vec<String>,
    /// The Lua scripts, by name.
    pub scripts: Vec<(String, Arc<str>)>,
    /// For each script, the numbers that its lines have in the definition.
    pub script_lines: Vec<Vec<u32>>,
    /// The declarations of the `holder` section.
    pub holder: HolderSection,
    /// In a read/write lock, the readers' definition: `shared acquire:` replaces `acquire:`, and so on.
    pub shared: Option<Arc<Definition>>,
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
pub enum RenewalInterval {
    /// `renew every {ttl}/3` or `{ttl}*2/3`: a proper fraction of the TTL, as numerator and denominator (up to 1,000).
    TtlFraction(u32, u32),
    /// `renew every 2s`: a fixed interval of at least 1 ms.
    Fixed(Span),
}

/// The behavior of the renewal timer, selected by an option in the `renew` header.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum RenewalMode {
    /// The timer stops when the lock is released.
    #[default]
    UntilRelease,
    /// `unconditionally`: a renewal that is in flight during the release restarts the timer, which then runs until a
    /// renewal ends in `lost` or `stop`.
    Unconditional,
    /// `until expiry`: the timer also stops once the lease has expired by the client's clock.
    UntilExpiry,
    /// `retrying until expiry`: likewise, but `retry` waits for half of what is left of the lease, not for an interval.
    RetryingUntilExpiry,
}

/// One line of a section. Its kind determines which fields are set:
///
/// - A command has `args`, and any `cases` that handle its response.
/// - An assignment or an `await` has `local`. An `await` may also have `cases`.
/// - An `if` test, or an outcome on its own such as `retry`, has one case.
/// - A label has none of these.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DefinitionLine {
    /// The enclosing section.
    pub section: Section,
    /// The 1-based line number in the source text.
    pub number: u16,
    /// The variable that receives the reply or value, as an index into [`Definition::variables`].
    pub binding: Option<u8>,
    /// The command name and its arguments. Empty if the line sends nothing.
    pub args: Vec<Template>,
    /// The cases. The first match wins.
    pub cases: Vec<Case>,
    /// The assignment or the wait, if the line is one.
    pub local: Option<Local>,
    /// For a `MULTI` and the lines between it and its `EXEC`, the index of that `EXEC`.
    pub batch_end: Option<u16>,
}

/// What a line does instead of sending a command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Local {
    /// `[once] name = VALUE` or `[once] name = split VALUE "SEPARATOR"`.
    Assign(Assignment),
    /// `await [MILLISECONDS]`: waits for a message on a subscribed channel.
    Await(Option<Template>),
}

/// A value that the client computes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Assignment {
    /// The value, or the text to split.
    pub value: Template,
    /// Where to split the value into an array. Never empty.
    pub separator: Option<Box<str>>,
    /// Whether a variable that already has a value keeps it.
    pub is_once: bool,
}

/// One `pattern | pattern: outcome` clause.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Case {
    /// The alternative patterns. Empty for an outcome on its own line.
    pub patterns: Vec<Pattern>,
    /// The action to take if any pattern matches.
    pub outcome: CaseAction,
}

/// A pattern that matches the response to a command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Pattern {
    /// `1`: this integer.
    Integer(i64),
    /// `>=1`: an integer that compares with the operand in this way.
    Compare(ComparisonOperator, Template),
    /// `if {old} < {now_ms}`: a condition that involves no response.
    Test(Template, ComparisonOperator, Template),
    /// `OK`: this status.
    Status(Box<str>),
    /// `nil`: no value.
    Nil,
    /// `"text"` or `{token}`: this text.
    Text(Template),
    /// `[1, *]`: an array with one element for each pattern.
    Array(Vec<Pattern>),
    /// `error` or `error CODE`: any error, or an error with the given code.
    Error(Option<Box<str>>),
    /// `timeout`: the request timed out.
    Timeout,
    /// `disconnected`: the connection was refused or reset.
    Disconnected,
    /// `*`: any reply that is not an error.
    Any,
}

impl Pattern {
    /// Returns whether an operand has a part that satisfies `predicate`.
    fn uses(&self, predicate: &impl Fn(&Part) -> bool) -> bool {
        match self {
            Pattern::Compare(_, operand) | Pattern::Text(operand) => operand.uses(predicate),
            Pattern::Test(left, _, right) => left.uses(predicate) || right.uses(predicate),
            Pattern::Array(elements) => elements.iter().any(|element| element.uses(predicate)),
            _ => false,
        }
    }

    /// Returns whether the pattern is `*`, or an array of them.
    fn is_wildcard(&self) -> bool {
        match self {
            Pattern::Array(elements) => !elements.is_empty() && elements.iter().all(Pattern::is_wildcard),
            _ => *self == Pattern::Any,
        }
    }
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the names say it all")]
pub enum ComparisonOperator {
    AtMost,
    AtLeast,
    Less,
    Greater,
    Equal,
    NotEqual,
}

impl ComparisonOperator {
    /// All operators with their symbols. `<=` and `>=` come first, so that they are not parsed as `<` and `>`.
    const ALL: [(&'static str, ComparisonOperator); 6] = [
        ("<=", ComparisonOperator::AtMost),
        (">=", ComparisonOperator::AtLeast),
        ("<", ComparisonOperator::Less),
        (">", ComparisonOperator::Greater),
        ("==", ComparisonOperator::Equal),
        ("!=", ComparisonOperator::NotEqual),
    ];

    /// Compares two values. Any text can be equal, but only integers are ordered.
    fn holds(self, left: &str, right: &str) -> bool {
        let order = left.parse::<i64>().ok().zip(right.parse().ok()).map(|(left, right)| left.cmp(&right));
        match self {
            ComparisonOperator::AtMost => order.is_some_and(Ordering::is_le),
            ComparisonOperator::AtLeast => order.is_some_and(Ordering::is_ge),
            ComparisonOperator::Less => order.is_some_and(Ordering::is_lt),
            ComparisonOperator::Greater => order.is_some_and(Ordering::is_gt),
            ComparisonOperator::Equal => left == right,
            ComparisonOperator::NotEqual => left != right,
        }
    }
}

/// The action to take after a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CaseAction {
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
    /// Continue with another line of the section, by its index in [`Definition::lines`].
    Goto(u16),
}

impl CaseAction {
    /// All outcomes except `goto`, with their keywords.
    const ALL: [(&'static str, CaseAction); 9] = [
        ("next", CaseAction::Next),
        ("done", CaseAction::Done),
        ("ignore", CaseAction::Ignore),
        ("retry", CaseAction::Retry),
        ("refused", CaseAction::Refused),
        ("lost", CaseAction::Lost),
        ("stop", CaseAction::Stop),
        ("release then retry", CaseAction::ReleaseThenRetry),
        ("release then refused", CaseAction::ReleaseThenRefused),
    ];

    /// Returns whether the outcome is allowed in `section`.
    pub fn is_allowed_in(self, section: Section) -> bool {
        match self {
            CaseAction::Next | CaseAction::Done | CaseAction::Ignore | CaseAction::Goto(_) => true,
            CaseAction::Retry => matches!(section, Section::Acquire | Section::Renew),
            CaseAction::Refused | CaseAction::ReleaseThenRetry | CaseAction::ReleaseThenRefused => {
                section == Section::Acquire
            }
            CaseAction::Lost => section != Section::Acquire,
            CaseAction::Stop => section == Section::Renew,
        }
    }
}

impl DefinitionLine {
    /// Returns the position in the source text.
    pub fn location(&self) -> CodeLocation {
        CodeLocation { section: self.section, line: self.number }
    }

    /// Returns whether the line sends a command.
    pub fn is_command(&self) -> bool {
        !self.args.is_empty()
    }

    /// Returns the name of the command, if the line sends one.
    pub fn verb(&self) -> Option<&str> {
        self.args.first()?.literal()
    }

    /// Returns whether the line waits for a message.
    pub fn is_await(&self) -> bool {
        matches!(self.local, Some(Local::Await(_)))
    }

    /// Returns whether the line's command or assigned value has a part that satisfies `predicate`.
    pub fn sends(&self, predicate: impl Fn(&Part) -> bool) -> bool {
        let value = self.assignment().map(|assignment| &assignment.value);
        self.args.iter().chain(value).any(|argument| argument.uses(&predicate))
    }

    /// Returns whether anything on the line has a part that satisfies `predicate`.
    pub fn uses(&self, predicate: impl Fn(&Part) -> bool) -> bool {
        self.sends(&predicate)
            || self.patterns().any(|pattern| pattern.uses(&predicate))
            || matches!(&self.local, Some(Local::Await(Some(limit))) if limit.uses(&predicate))
    }

    /// Returns whether the command is an SQL statement.
    pub fn is_sql(&self) -> bool {
        self.verb().is_some_and(|verb| SQL_KEYWORDS.contains(&verb))
    }

    fn assignment(&self) -> Option<&Assignment> {
        if let Some(Local::Assign(assignment)) = &self.local { Some(assignment) } else { None }
    }

    fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        self.cases.iter().flat_map(|case| &case.patterns)
    }
}

impl Definition {
    /// Parses a lock definition.
    ///
    /// # Errors
    /// Returns all errors in source order. The list is never empty.
    pub fn parse(text: &str) -> Result<Definition, Vec<DefinitionError>> {
        parse::definition(text)
    }

    /// Returns the indices of a section's lines in [`Self::lines`].
    pub fn section(&self, section: Section) -> std::ops::Range<u16> {
        let range = self.sections[section_index(section)];
        range.from..range.to
    }

    /// Returns whether any command in `section` has a part that satisfies `predicate`.
    pub fn sends(&self, section: Section, predicate: impl Fn(&Part) -> bool) -> bool {
        self.lines.iter().any(|line| line.section == section && line.sends(&predicate))
    }

    /// Returns whether any command, pattern or test has a part that satisfies `predicate`.
    pub fn uses(&self, predicate: impl Fn(&Part) -> bool) -> bool {
        self.lines.iter().any(|line| line.uses(&predicate))
    }

    /// Returns whether the lock expires, that is, whether `acquire` or `renew` uses the TTL.
    pub fn has_lease(&self) -> bool {
        // The TTL as the time limit of an `await` sets no expiry.
        self.lines
            .iter()
            .filter(|line| !line.is_await())
            .any(|line| matches!(line.section, Section::Acquire | Section::Renew) && line.uses(Part::depends_on_ttl))
    }

    /// Returns whether a client of this definition has a capability.
    pub(super) fn supports(&self, capability: Capability) -> bool {
        match capability {
            Capability::TtlPerAcquire => self.has_lease(),
            Capability::Extend => !self.section(Section::Renew).is_empty(),
            Capability::Watchdog => self.renewal.is_some(),
            Capability::Cancel | Capability::SharedToken => true,
            // Threads that share a hold count also need a local mutex, which is not modelled.
            Capability::Threads => !self.reentrant,
        }
    }

    /// Returns whether any line uses `{ttl_s}`.
    pub fn uses_whole_seconds(&self) -> bool {
        self.uses(|part| *part == Part::TtlSeconds)
            || self.shared.as_ref().is_some_and(|shared| shared.uses_whole_seconds())
    }

    /// Returns whether any line uses the client's wall clock.
    pub fn reads_clock(&self) -> bool {
        self.uses(Part::is_clock)
    }

    /// Returns whether any command is an SQL statement.
    pub fn is_sql(&self) -> bool {
        self.lines.iter().any(DefinitionLine::is_sql)
    }

    /// Returns whether the lock is released by `COMMIT`.
    pub fn is_transaction_scoped(&self) -> bool {
        self.sends(Section::Release, |part| matches!(part, Part::Text(text) if **text == *"COMMIT"))
    }

    /// Returns whether the lock lives in a database session: its SQL neither writes a row nor begins a transaction.
    pub fn is_session_scoped(&self) -> bool {
        self.is_sql() && !["BEGIN", "INSERT", "UPDATE", "DELETE"].iter().any(|verb| self.may_send(verb))
    }

    /// Returns whether any command renews the lock.
    pub fn has_renew_section(&self) -> bool {
        self.sends(Section::Renew, |_| true)
    }

    /// Returns whether the lock issues fencing tokens, by assigning a reply to [`FENCE`].
    pub fn issues_fencing_tokens(&self) -> bool {
        self.variables.iter().any(|name| name == FENCE)
    }
}

/// The keywords that start an SQL statement. None of them is also a supported Redis command.
const SQL_KEYWORDS: [&str; 7] = ["BEGIN", "COMMIT", "DELETE", "INSERT", "ROLLBACK", "SELECT", "UPDATE"];

/// The name of the variable that holds the fencing token.
pub const FENCE: &str = "fence";

fn section_index(section: Section) -> usize {
    match section {
        Section::Acquire => 0,
        Section::Release => 1,
        Section::Renew => 2,
        Section::Check => 3,
    }
}

#[cfg(test)]
mod tests;
