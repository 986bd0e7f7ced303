//! Lock definition errors and their messages.

use std::fmt;

use locklab_i18n::{Language, Text, did_you_mean, tr};

use crate::LookAlike;

/// An error at a position in a lock definition.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct DefinitionError {
    /// The 1-based line number.
    pub line: u32,
    /// The 1-based column, in characters.
    pub column: u32,
    /// The kind of error.
    pub kind: ErrorKind,
}

/// The kinds of [`DefinitionError`]. `found` is the offending text, and `nearest` is the closest valid name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are documented on the enum and its variants")]
pub enum ErrorKind {
    /// A line outside any section.
    OutsideSection,
    /// Text that only looks like the language's syntax.
    LookAlike(LookAlike),
    /// A `;` or `,` at the end of an argument.
    TrailingPunctuation { found: String },
    /// The start of a comment in another language, such as `//`.
    ForeignComment { found: String },
    /// A `#` that seems to start a comment, but is part of a word.
    AttachedComment,
    /// A character that is unusual at its place in a key without quotes.
    StrayInKey { found: String },
    /// An argument that is the placeholder `meant` without its braces, or a script's name for it.
    BarePlaceholder { found: String, meant: &'static str },
    /// An unknown section header.
    UnknownSection { found: String, nearest: Option<&'static str> },
    /// A section that appears twice.
    DuplicateSection { name: String },
    /// A missing `acquire:` or `release:` section.
    MissingSection { section: &'static str },
    /// `renew every` without a valid interval.
    InvalidInterval { found: String },
    /// `acquire, on a quorum` in a definition that cannot run on a quorum.
    InvalidQuorum,
    /// An unknown command.
    UnknownCommand { found: String, nearest: Option<&'static str> },
    /// A keyword or operator from a general-purpose language, such as `while` or `==`.
    UnsupportedSyntax { found: String },
    /// A conditional write whose reply is not checked. `replies` is the suggested list of cases.
    UncheckedReply { command: String, replies: &'static str },
    /// A literal TTL instead of the scenario's. `placeholder` is the replacement with the same unit.
    HardCodedTtl { found: String, placeholder: &'static str },
    /// A section that never uses `{key}`.
    MissingKey { section: &'static str },
    /// A Redis command that lock definitions may not use, such as `CONFIG`.
    UnsupportedCommand { found: String },
    /// A Redis command that the simulator cannot execute, such as `WAITAOF`.
    UnmodelledCommand { found: String },
    /// A line without a command.
    MissingCommand,
    /// An undefined placeholder.
    UnknownPlaceholder { found: String, nearest: Option<String>, allowed: Vec<String> },
    /// An unmatched `{` or `}`.
    UnmatchedBrace,
    /// An unterminated string.
    UnterminatedString,
    /// A single-quoted argument outside an SQL statement.
    SingleQuote,
    /// An empty `renew` section.
    EmptyRenewSection,
    /// An `unfinished:` section, with which `locklab audit` marks a generated definition that the user must complete.
    Unfinished,
    /// `@name` without a script of that name.
    UnknownScript { found: String, nearest: Option<String> },
    /// A script that is never called.
    UnusedScript { name: String },
    /// An empty script.
    EmptyScript { name: String },
    /// A Lua syntax error.
    Lua { message: String },
    /// An invalid reply pattern.
    UnknownPattern { found: String, nearest: Option<&'static str> },
    /// A case that does not have the form `pattern: outcome`.
    MalformedCase { found: String },
    /// An unknown outcome.
    UnknownOutcome { found: String, nearest: Option<&'static str>, allowed: Vec<&'static str> },
    /// An outcome that is not allowed in this section.
    MisplacedOutcome { outcome: String, section: &'static str, allowed: Vec<&'static str> },
    /// A `goto` without a label of that name in its section.
    UnknownLabel { found: String, nearest: Option<String> },
    /// A label that no `goto` names.
    UnusedLabel { name: String },
    /// A `goto` to an earlier line, on a line without a command.
    BackwardJump { name: String },
    /// An `if` line that does not have the form `if A < B: outcome`.
    InvalidTest { found: String },
    /// Malformed arithmetic in a placeholder.
    InvalidExpression { found: String },
    /// A malformed assignment.
    InvalidAssignment,
    /// A `{name[0]}` whose name is not a variable, or whose position is not an integer.
    InvalidElement { found: String },
    /// A malformed or misplaced `SUBSCRIBE`, `UNSUBSCRIBE` or `await`.
    InvalidWait,
    /// A `split` at a separator that owner tokens contain.
    SeparatorInToken,
    /// A test that no values satisfy.
    NeverTrue,
    /// A pattern or a variable for the result of a command inside `MULTI`.
    QueuedReply,
    /// An array pattern for a reply that is never an array.
    NotAnArray,
    /// A pattern for a single value, where the reply is an array.
    ArrayReply,
    /// An array pattern whose length differs from the number of queued commands.
    BatchSize { count: usize },
    /// A pattern that an earlier pattern already covers.
    UnreachablePattern { pattern: String },
    /// A variable, parameter, label or script name that is malformed or already in use.
    InvalidName { found: String },
    /// A variable or parameter that is named like a built-in placeholder.
    ReservedName { found: String },
    /// A parameter value that is neither an integer nor a duration.
    InvalidValue { found: String },
    /// A duration placeholder without a unit suffix, or an integer placeholder with one.
    UnitMismatch { name: String, is_duration: bool },
    /// An invalid or repeated line in a `holder` section.
    InvalidHolder { found: String },
    /// A `holder` or `shared` section in a database lock.
    RequiresRedis,
    /// A definition that exceeds the size limit.
    TooLong { max: usize },
}

impl DefinitionError {
    /// Returns the error message, without the position.
    pub fn message(&self) -> Text {
        let message = self.kind.message();
        // It quotes the definition, in which a word can have any length.
        Text::from_fn(|language| {
            let text = message.in_language(language);
            text.char_indices()
                .nth(MAX_MESSAGE_LENGTH)
                .map_or(text.to_owned(), |(end, _)| format!("{}...", &text[..end]))
        })
    }

    /// Returns a suggested fix, if there is one.
    pub fn hint(&self) -> Option<Text> {
        self.kind.hint()
    }
}

/// Formats the error in English, such as `line 2, column 5: unknown command "SETXN"`.
impl fmt::Display for DefinitionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = self.message();
        write!(f, "line {}, column {}: {}", self.line, self.column, message.in_language(Language::English))
    }
}

const MAX_MESSAGE_LENGTH: usize = 600;
const SECTIONS: &str =
    "`acquire:`, `release:`, `renew every ...:`, `check:`, `shared acquire:`, `holder:`, `parameters:`, `script NAME:`";
const PATTERNS: &str = "`1`, `>=1`, `<{now_ms}`, `OK`, `nil`, `\"text\"`, `{token}`, `[1, *]`, `error`, `error CODE`, `timeout`, `disconnected`, `*`";

impl ErrorKind {
    fn message(&self) -> Text {
        match self {
            ErrorKind::OutsideSection => {
                tr!("expected a section header: {sections}", sections = SECTIONS)
            }
            ErrorKind::LookAlike(found) => found.message(),
            ErrorKind::TrailingPunctuation { found } => tr!(
                "a trailing `{found}` would be part of the word; delete it, or quote an argument that needs it",
                found
            ),
            ErrorKind::ForeignComment { found } => {
                tr!("`{found}` does not start a comment; use `#`, or quote an argument that needs it", found)
            }
            ErrorKind::AttachedComment => {
                tr!("`#` starts a comment only after a space; add one, or quote an argument that needs the `#`")
            }
            ErrorKind::StrayInKey { found } => tr!(
                "`{found}` would be part of the key; write the lock's key as `{{key}}`, or quote a key that needs it",
                found
            ),
            ErrorKind::BarePlaceholder { found, meant } => tr!(
                "`{found}` would be the same text in every request; write a placeholder such as `{{{meant}}}`, or `\"{found}\"` for that text",
                found,
                meant
            ),
            ErrorKind::UnknownSection { found, .. } => {
                tr!("unknown section \"{found}\"; expected one of {sections}", found, sections = SECTIONS)
            }
            ErrorKind::DuplicateSection { name } => {
                tr!("duplicate section \"{name}\"", name)
            }
            ErrorKind::MissingSection { section } => {
                tr!("missing section `{section}:` (it may be empty)", section)
            }
            ErrorKind::InvalidQuorum => tr!(
                "a lock on a quorum needs Redis commands in `acquire` and `release`, must start each section with a command, and cannot use `shared`, `reentrant`, `once`, channels, variables that outlast an attempt or a renewal, `{{elapsed_ms}}`, `{{wait_ms}}` or a renewal modifier"
            ),
            ErrorKind::InvalidInterval { found } => {
                tr!("invalid renewal interval \"{found}\"; use `renew every {{ttl}}/3:` or `renew every 2s:`", found)
            }
            ErrorKind::UnsupportedSyntax { found } => {
                tr!("unexpected \"{found}\"; each line must be a single command", found)
            }
            ErrorKind::UnknownCommand { found, .. } => {
                tr!("unknown command \"{found}\"", found)
            }
            ErrorKind::UncheckedReply { command, .. } => {
                tr!("the reply to {command} is not checked, so the client proceeds even if the lock is taken", command)
            }
            ErrorKind::HardCodedTtl { found, placeholder } => {
                tr!("hard-coded TTL; replace {found} with {{{placeholder}}}", placeholder, found)
            }
            ErrorKind::MissingKey { section } => {
                tr!("section `{section}` does not use the lock's key; write the key as {{key}}", section)
            }
            ErrorKind::UnsupportedCommand { found } => tr!(
                "{found} is not supported; a lock definition can read and write keys, and wait with BLPOP or SUBSCRIBE",
                found
            ),
            ErrorKind::UnmodelledCommand { found } => tr!(
                "{found} is a Redis command that is not modelled; to test a lock that needs it, run its real code with --exec",
                found
            ),
            ErrorKind::MissingCommand => tr!("expected a command"),
            ErrorKind::UnknownPlaceholder { found, allowed, .. } => tr!(
                "unknown placeholder {{{found}}}; expected one of {allowed}",
                found,
                allowed = placeholder_list(allowed)
            ),
            ErrorKind::UnmatchedBrace => tr!("unmatched `{{` or `}}`"),
            ErrorKind::UnterminatedString => tr!("unterminated string"),
            ErrorKind::SingleQuote => {
                tr!("use double quotes for arguments that contain spaces")
            }
            ErrorKind::Unfinished => {
                tr!("this draft is unfinished: add what its comments ask for, then delete the line `unfinished:`")
            }
            ErrorKind::EmptyRenewSection => {
                tr!("the `renew` section needs at least one command")
            }
            ErrorKind::UnknownScript { found, .. } => {
                tr!("script \"{found}\" is not defined", found)
            }
            ErrorKind::UnusedScript { name } => {
                tr!("script \"{name}\" is never used", name)
            }
            ErrorKind::EmptyScript { name } => {
                tr!("script \"{name}\" is empty", name)
            }
            ErrorKind::Lua { message } => {
                tr!("Lua 5.1 syntax error: {message}", message)
            }
            ErrorKind::UnknownPattern { found, .. } => {
                tr!("invalid reply pattern \"{found}\"; valid forms are {patterns}", found, patterns = PATTERNS)
            }
            ErrorKind::MalformedCase { found } => tr!("expected `-> pattern: outcome, ...`, found \"{found}\"", found),
            ErrorKind::UnknownOutcome { found, allowed, .. } => {
                tr!("unknown outcome \"{found}\"; expected one of {allowed}", found, allowed = Text::list(allowed))
            }
            ErrorKind::MisplacedOutcome { outcome, section, allowed } => tr!(
                "outcome \"{outcome}\" is not allowed in `{section}`; expected one of {allowed}",
                outcome,
                section,
                allowed = Text::list(allowed)
            ),
            ErrorKind::UnknownLabel { found, .. } => {
                tr!("unknown label \"{found}\"; add the line `{found}:` further down in this section", found)
            }
            ErrorKind::UnusedLabel { name } => {
                tr!("label \"{name}\" is never used; add `goto {name}` or remove it", name)
            }
            ErrorKind::BackwardJump { name } => {
                tr!(
                    "label \"{name}\" is above this line, but only a command's reply can jump back; use `retry` to start again",
                    name
                )
            }
            ErrorKind::InvalidTest { found } => tr!(
                "invalid test \"{found}\"; expected `if A < B: outcome`, which compares integers with < <= > >=, or placeholders and quoted strings with == !=",
                found
            ),
            ErrorKind::InvalidExpression { found } => tr!(
                "invalid arithmetic in {{{found}}}; combine integers and numeric placeholders with + - * / and parentheses",
                found
            ),
            ErrorKind::InvalidAssignment => tr!(
                "invalid assignment; write `name = VALUE` or `name = split VALUE \":\"`, optionally after `once`; put arithmetic inside one placeholder, such as {{now_s + 1}}"
            ),
            ErrorKind::InvalidElement { found } => tr!(
                "invalid element {{{found}}}; write a variable and a position, such as {{reply[0]}} or {{reply[-1]}}",
                found
            ),
            ErrorKind::InvalidWait => tr!(
                "to wait for a message, write `SUBSCRIBE CHANNEL` and then `await` or `await MILLISECONDS`, in `acquire` and outside MULTI; UNSUBSCRIBE also takes one channel, and keyspace notifications are not modelled"
            ),
            ErrorKind::SeparatorInToken => tr!(
                "owner tokens such as A-1 contain \"-\"; join and split the value with another separator, such as \":\""
            ),
            ErrorKind::NeverTrue => tr!(
                "this comparison can never be true; to compare a part of a value, write `parts = split {{value}} \":\"` and use {{parts[0]}}"
            ),
            ErrorKind::QueuedReply => tr!(
                "a command inside MULTI only replies QUEUED; match its result with `EXEC -> [1, *]: next`, or store it with `results = EXEC`"
            ),
            ErrorKind::NotAnArray => tr!("this reply is never an array, so a pattern in brackets can never match"),
            ErrorKind::ArrayReply => tr!(
                "this reply is an array, so a pattern for a single value can never match; match its elements, as in `[1, *]`"
            ),
            ErrorKind::BatchSize { count } => tr!(
                "this pattern can never match; EXEC returns one element for each queued command, here {count}",
                count = count.to_string()
            ),
            ErrorKind::UnreachablePattern { pattern } => {
                tr!("unreachable pattern \"{pattern}\"; an earlier pattern already covers it", pattern)
            }
            ErrorKind::ReservedName { found } => {
                tr!("the name \"{found}\" is reserved for a built-in placeholder; choose another", found)
            }
            ErrorKind::InvalidName { found } => tr!(
                "invalid name \"{found}\"; choose an unused name of lowercase letters, digits and underscores",
                found
            ),
            ErrorKind::InvalidValue { found } => {
                tr!("invalid parameter value \"{found}\"; expected an integer or a duration such as `100ms`", found)
            }
            ErrorKind::UnitMismatch { name, is_duration: true } => {
                tr!("{{{name}}} is a duration and needs a unit; use {{{name}_ms}} or {{{name}_s}}", name)
            }
            ErrorKind::UnitMismatch { name, is_duration: false } => {
                tr!("{{{name}}} is an integer and takes no unit; use {{{name}}}", name)
            }
            ErrorKind::InvalidHolder { found } => {
                tr!("invalid holder declaration \"{found}\"", found)
            }
            ErrorKind::RequiresRedis => tr!("`holder` and `shared` sections are only available for Redis locks"),
            ErrorKind::TooLong { max } => {
                tr!("the lock definition exceeds the limit of {max} bytes", max = max.to_string())
            }
        }
    }

    fn hint(&self) -> Option<Text> {
        let nearest = match self {
            ErrorKind::UnknownSection { nearest, .. }
            | ErrorKind::UnknownCommand { nearest, .. }
            | ErrorKind::UnknownPattern { nearest, .. }
            | ErrorKind::UnknownOutcome { nearest, .. } => nearest.map(str::to_owned),
            ErrorKind::UnknownPlaceholder { nearest, .. } => nearest.as_ref().map(|name| format!("{{{name}}}")),
            ErrorKind::UnknownScript { nearest, .. } => nearest.as_ref().map(|name| format!("@{name}")),
            ErrorKind::UnknownLabel { nearest, .. } => nearest.clone(),
            ErrorKind::UnusedScript { name } => {
                return Some(tr!("call it with `EVAL @{name} 1 {{key}} ...`, or remove it", name));
            }
            ErrorKind::UncheckedReply { replies, .. } => {
                return Some(tr!(
                    "add `-> {replies}`, or `-> *: ignore` if your code really ignores the reply",
                    replies
                ));
            }
            ErrorKind::HardCodedTtl { found, placeholder } => {
                let unit = if *placeholder == "ttl_s" { "s" } else { "ms" };
                return Some(tr!("set the TTL in the scenario's [lock] table: ttl = \"{found}{unit}\"", found, unit));
            }
            ErrorKind::InvalidHolder { .. } => {
                return Some(tr!(
                    "write each at most once: `permits = N` (1 to {max}, not for readers), `lease = ENTRY`, `expiry = ENTRY`; an ENTRY is `{entry}` with at most three wildcards",
                    max = super::MAX_PERMITS,
                    entry = "KEY [field|member NAME] [value|score VALUE] [in seconds|microseconds]"
                ));
            }
            ErrorKind::UnsupportedSyntax { .. } => {
                return Some(tr!(
                    "save a reply with `value = GET {{key}}`, or branch on it with `GET {{key}} -> {{token}}: next, *: lost`"
                ));
            }
            ErrorKind::OutsideSection => {
                return Some(tr!(
                    "a section header is not indented and ends with `:`; the lines below it are indented"
                ));
            }
            _ => None,
        };
        nearest.as_deref().map(did_you_mean)
    }
}

fn placeholder_list(names: &[String]) -> String {
    names.iter().map(|name| format!("{{{name}}}")).collect::<Vec<_>>().join(" ")
}
