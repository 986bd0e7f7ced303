//! Lock definition errors and their messages.

use std::fmt;

use crate::i18n::{Language, Text, did_you_mean};
use crate::tr;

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
    /// A full-width colon or comma, as typed by a Chinese input method.
    FullWidthPunctuation,
    /// An unknown section header.
    UnknownSection { found: String, nearest: Option<&'static str> },
    /// A section that appears twice.
    DuplicateSection { name: String },
    /// A missing `acquire:` or `release:` section.
    MissingSection { section: &'static str },
    /// `renew every` without a valid interval.
    InvalidInterval { found: String },
    /// `acquire, on a quorum` in a definition that cannot run on one.
    InvalidQuorum,
    /// An unknown command.
    UnknownCommand { found: String, nearest: Option<&'static str> },
    /// A command name that is not uppercase.
    LowercaseCommand { found: String },
    /// A keyword or operator from a general-purpose language, such as `if` or `==`.
    UnsupportedSyntax { found: String },
    /// A conditional write whose reply is not checked. `replies` is the suggested list of cases.
    UncheckedReply { command: String, replies: &'static str },
    /// A literal TTL instead of the scenario's. `placeholder` is the replacement with the same unit.
    HardCodedTtl { found: String, placeholder: &'static str },
    /// A TTL passed to this command or option, which takes a Unix time.
    TtlAsTimestamp { command: String },
    /// A section that never uses `{key}`.
    MissingKey { section: &'static str },
    /// A Redis command that lock definitions may not use, such as `SUBSCRIBE` or `CONFIG`.
    UnsupportedCommand { found: String },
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
    /// A pattern that an earlier pattern already covers.
    UnreachablePattern { pattern: String },
    /// A variable, parameter or script name that is malformed, reserved or already in use.
    InvalidName { found: String },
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
        self.kind.message()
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

const SECTIONS: &str =
    "`acquire:`, `release:`, `renew every ...:`, `check:`, `shared acquire:`, `holder:`, `parameters:`, `script NAME:`";
const PATTERNS: &str =
    "`1`, `>=1`, `OK`, `nil`, `\"text\"`, `{token}`, `error`, `error CODE`, `timeout`, `disconnected`, `*`";

impl ErrorKind {
    fn message(&self) -> Text {
        match self {
            ErrorKind::OutsideSection => {
                tr!("expected a section header: {sections}", "此处应为小节标题：{sections}", sections = SECTIONS)
            }
            ErrorKind::FullWidthPunctuation => {
                Text::new("full-width punctuation; use ASCII `:` or `,`", "这是全角标点，请写半角的 `:` 或 `,`")
            }
            ErrorKind::UnknownSection { found, .. } => tr!(
                "unknown section \"{found}\"; expected one of {sections}",
                "未知的小节 \"{found}\"；可用的小节：{sections}",
                found,
                sections = SECTIONS
            ),
            ErrorKind::DuplicateSection { name } => {
                tr!("duplicate section \"{name}\"", "小节 \"{name}\" 重复", name)
            }
            ErrorKind::MissingSection { section } => {
                tr!("missing section `{section}:` (it may be empty)", "缺少小节 `{section}:`（可以为空）", section)
            }
            ErrorKind::InvalidQuorum => tr!(
                "a lock on a quorum needs Redis commands in `acquire` and `release`, and cannot use `shared`, `reentrant` or a renewal modifier",
                "多数派锁的 `acquire` 和 `release` 必须包含 Redis 命令，且不能使用 `shared`、`reentrant` 或续期修饰语"
            ),
            ErrorKind::InvalidInterval { found } => tr!(
                "invalid renewal interval \"{found}\"; use `renew every {{ttl}}/3:` or `renew every 2s:`",
                "无效的续期间隔 \"{found}\"；请写 `renew every {{ttl}}/3:` 或 `renew every 2s:`",
                found
            ),
            ErrorKind::UnsupportedSyntax { found } => {
                tr!(
                    "unexpected \"{found}\"; each line must be a single command",
                    "不支持 \"{found}\"；每行只能是一条命令",
                    found
                )
            }
            ErrorKind::UnknownCommand { found, .. } => {
                tr!("unknown command \"{found}\"", "未知的命令 \"{found}\"", found)
            }
            ErrorKind::LowercaseCommand { found } => {
                tr!("command \"{found}\" must be uppercase", "命令 \"{found}\" 必须大写", found)
            }
            ErrorKind::UncheckedReply { command, .. } => tr!(
                "the reply to {command} is not checked, so the client proceeds even if the lock is taken",
                "未检查 {command} 的回复，即使锁已被占用，客户端也会继续执行",
                command
            ),
            ErrorKind::HardCodedTtl { found, placeholder } => tr!(
                "hard-coded TTL; replace {found} with {{{placeholder}}}",
                "不能硬编码 TTL；请把 {found} 改为 {{{placeholder}}}",
                placeholder,
                found
            ),
            ErrorKind::TtlAsTimestamp { command } => tr!(
                "{command} takes a Unix time, so with a TTL a real server deletes the key at once; use {relative}",
                "{command} 的参数是 Unix 时间，传入 TTL 会让真实服务器立即删除该键；请改用 {relative}",
                command,
                relative = command.trim_end_matches("AT")
            ),
            ErrorKind::MissingKey { section } => tr!(
                "section `{section}` does not use the lock's key; write the key as {{key}}",
                "小节 `{section}` 没有用到锁的键；请用 {{key}} 表示该键",
                section
            ),
            ErrorKind::UnsupportedCommand { found } => tr!(
                "{found} is not supported; a lock definition can read and write keys, but cannot wait for messages or administer the server",
                "不支持 {found}；锁定义可以读写键，但不能等待消息或管理服务器",
                found
            ),
            ErrorKind::MissingCommand => Text::new("expected a command", "这一行缺少命令"),
            ErrorKind::UnknownPlaceholder { found, allowed, .. } => tr!(
                "unknown placeholder {{{found}}}; expected one of {allowed}",
                "未知的占位符 {{{found}}}；可用的有 {allowed}",
                found,
                allowed = placeholder_list(allowed)
            ),
            ErrorKind::UnmatchedBrace => Text::new("unmatched `{` or `}`", "`{` 与 `}` 必须成对"),
            ErrorKind::UnterminatedString => Text::new("unterminated string", "引号没有闭合"),
            ErrorKind::SingleQuote => {
                Text::new("use double quotes for arguments that contain spaces", "含空格的参数必须使用双引号")
            }
            ErrorKind::EmptyRenewSection => {
                Text::new("the `renew` section needs at least one command", "`renew` 小节至少需要一条命令")
            }
            ErrorKind::UnknownScript { found, .. } => {
                tr!("script \"{found}\" is not defined", "脚本 \"{found}\" 未定义", found)
            }
            ErrorKind::UnusedScript { name } => {
                tr!("script \"{name}\" is never used", "脚本 \"{name}\" 未被使用", name)
            }
            ErrorKind::EmptyScript { name } => {
                tr!("script \"{name}\" is empty", "脚本 \"{name}\" 是空的", name)
            }
            ErrorKind::Lua { message } => {
                tr!("Lua 5.1 syntax error: {message}", "Lua 5.1 语法错误：{message}", message)
            }
            ErrorKind::UnknownPattern { found, .. } => tr!(
                "invalid reply pattern \"{found}\"; valid forms are {patterns}",
                "无效的回复模式 \"{found}\"；可用的模式：{patterns}",
                found,
                patterns = PATTERNS
            ),
            ErrorKind::MalformedCase { found } => tr!(
                "expected `-> pattern: outcome, ...`, found \"{found}\"",
                "`->` 之后应是 `模式: 结果`，而不是 \"{found}\"",
                found
            ),
            ErrorKind::UnknownOutcome { found, allowed, .. } => tr!(
                "unknown outcome \"{found}\"; expected one of {allowed}",
                "未知的结果 \"{found}\"；此处可用：{allowed}",
                found,
                allowed = Text::list(allowed)
            ),
            ErrorKind::MisplacedOutcome { outcome, section, allowed } => tr!(
                "outcome \"{outcome}\" is not allowed in `{section}`; expected one of {allowed}",
                "`{section}` 中不能使用结果 \"{outcome}\"；此处可用：{allowed}",
                outcome,
                section,
                allowed = Text::list(allowed)
            ),
            ErrorKind::UnreachablePattern { pattern } => tr!(
                "unreachable pattern \"{pattern}\"; an earlier pattern already covers it",
                "\"{pattern}\" 永远匹配不到：前面的模式已经全部覆盖",
                pattern
            ),
            ErrorKind::InvalidName { found } => tr!(
                "invalid name \"{found}\"; choose an unused name of lowercase letters, digits and underscores",
                "\"{found}\" 不能用作名字；请用小写字母、数字和 _，并且不要与已有名字重复",
                found
            ),
            ErrorKind::InvalidValue { found } => tr!(
                "invalid parameter value \"{found}\"; expected an integer or a duration such as `100ms`",
                "\"{found}\" 不能作为参数值；请写整数或时长，如 `100ms`",
                found
            ),
            ErrorKind::UnitMismatch { name, is_duration: true } => tr!(
                "{{{name}}} is a duration and needs a unit; use {{{name}_ms}} or {{{name}_s}}",
                "{{{name}}} 是时长，需要单位；请写 {{{name}_ms}} 或 {{{name}_s}}",
                name
            ),
            ErrorKind::UnitMismatch { name, is_duration: false } => tr!(
                "{{{name}}} is an integer and takes no unit; use {{{name}}}",
                "{{{name}}} 是整数，没有单位；请写 {{{name}}}",
                name
            ),
            ErrorKind::InvalidHolder { found } => {
                tr!("invalid holder declaration \"{found}\"", "无效的持有者声明 \"{found}\"", found)
            }
            ErrorKind::RequiresRedis => Text::new(
                "`holder` and `shared` sections are only available for Redis locks",
                "`holder` 和 `shared` 小节仅适用于 Redis 锁",
            ),
            ErrorKind::TooLong { max } => {
                tr!(
                    "the lock definition exceeds the limit of {max} bytes",
                    "锁定义超过了 {max} 字节的上限",
                    max = max.to_string()
                )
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
            ErrorKind::LowercaseCommand { found } => Some(found.to_ascii_uppercase()),
            ErrorKind::UnusedScript { name } => {
                return Some(tr!(
                    "call it with `EVAL @{name} 1 {{key}} ...`, or remove it",
                    "用 `EVAL @{name} 1 {{key}} ...` 调用它，或者删掉它",
                    name
                ));
            }
            ErrorKind::UncheckedReply { replies, .. } => {
                return Some(tr!(
                    "add `-> {replies}`, or `-> *: ignore` if your code really ignores the reply",
                    "请添加 `-> {replies}`；如果你的代码确实忽略回复，请写 `-> *: ignore`",
                    replies
                ));
            }
            ErrorKind::HardCodedTtl { found, placeholder } => {
                let unit = if *placeholder == "ttl_s" { "s" } else { "ms" };
                return Some(tr!(
                    "set the TTL in the scenario's [lock] table: ttl = \"{found}{unit}\"",
                    "请在场景的 [lock] 表中设置 TTL：ttl = \"{found}{unit}\"",
                    found,
                    unit
                ));
            }
            ErrorKind::InvalidHolder { .. } => {
                return Some(tr!(
                    "write each at most once: `permits = N` (1 to {max}, not for readers), `lease = ENTRY`, `expiry = ENTRY`; an ENTRY is `{entry}` with at most three wildcards",
                    "以下各项最多写一次：`permits = N`（1 到 {max}，不适用于读者）、`lease = ENTRY`、`expiry = ENTRY`；ENTRY 的格式为 `{entry}`，最多包含三个通配符",
                    max = super::MAX_PERMITS,
                    entry = "KEY [field|member NAME] [value|score VALUE] [in seconds|microseconds]"
                ));
            }
            ErrorKind::UnsupportedSyntax { .. } => {
                return Some(Text::new(
                    "save a reply with `value = GET {key}`, or branch on it with `GET {key} -> {token}: next, *: lost`",
                    "用 `value = GET {key}` 保存回复，在命令后面比较回复：`GET {key} -> {token}: next, *: lost`",
                ));
            }
            ErrorKind::OutsideSection => {
                return Some(Text::new(
                    "a section header is not indented and ends with `:`; the lines below it are indented",
                    "小节名顶格书写、以 `:` 结尾，小节里的行要缩进",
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
