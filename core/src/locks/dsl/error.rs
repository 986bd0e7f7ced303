//! What is wrong with a listing, and where.

use std::fmt;

use crate::i18n::{Language, Text, did_you_mean};
use crate::tr;

/// An error in a listing's text.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ListingError {
    /// The line, counted from 1.
    pub line: u32,
    /// The column, counted in characters from 1.
    pub column: u32,
    /// What is wrong.
    pub problem: Problem,
}

/// What is wrong with a listing. Where a name is wrong, `nearest` is the allowed name most like it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are named by their types")]
pub enum Problem {
    /// A line outside every section.
    Homeless,
    /// A colon or a comma as a Chinese keyboard writes it.
    FullWidth,
    /// A header that is no section.
    UnknownSection { found: String, nearest: Option<&'static str> },
    /// A section that is there twice.
    Repeated { name: String },
    /// A listing without `acquire:` or `release:`.
    Missing { section: &'static str },
    /// `renew every` without a usable interval.
    Interval { found: String },
    /// A command that no service knows.
    UnknownCommand { found: String, nearest: Option<&'static str> },
    /// A command that is not written in capitals.
    SmallCommand { found: String },
    /// A condition or an assignment, as programming languages write them.
    Program { found: String },
    /// A command whose reply alone says whether the lock was free, and nobody looks at it; `replies` is how one does.
    Unheeded { command: String, replies: &'static str },
    /// A lease written as a number, where the scenario says how long it is; `placeholder` says it in the same unit.
    FixedLease { found: String, placeholder: &'static str },
    /// A section whose commands never name the lock's key.
    NoKey { section: &'static str },
    /// A command that waits for a message, or administers a server.
    ForeignCommand { found: String },
    /// A line without a command.
    NoCommand,
    /// A placeholder that stands for nothing.
    UnknownPlaceholder { found: String, nearest: Option<String>, allowed: Vec<String> },
    /// `{` or `}` without its partner.
    Brace,
    /// A quote without its partner.
    Quote,
    /// A word in single quotes.
    SingleQuote,
    /// `renew every ...:` without a line.
    NothingToRenew,
    /// `@name` without a script of that name.
    UnknownScript { found: String, nearest: Option<String> },
    /// A script that nothing calls.
    UnusedScript { name: String },
    /// A script without a line.
    EmptyScript { name: String },
    /// A script that is no Lua.
    Lua { message: String },
    /// A pattern that matches nothing.
    UnknownPattern { found: String, nearest: Option<&'static str> },
    /// A pattern without an outcome, or an outcome without a pattern.
    NoColon { found: String },
    /// An outcome that does not exist.
    UnknownOutcome { found: String, nearest: Option<&'static str>, allowed: Vec<&'static str> },
    /// An outcome that means nothing in this section.
    Misplaced { outcome: String, section: &'static str, allowed: Vec<&'static str> },
    /// A pattern after `*`, or the same one twice: it can never match.
    Unreachable { pattern: String },
    /// A name that cannot be given to a reply or a parameter.
    BadName { found: String },
    /// A parameter without a usable value.
    BadValue { found: String },
    /// A parameter whose unit is missing or does not fit.
    Unit { name: String, span: bool },
    /// A text that is too long to be a lock's code.
    TooLong { most: usize },
}

impl ListingError {
    /// What is wrong and what is allowed, without the place.
    pub fn message(&self) -> Text {
        self.problem.message()
    }

    /// What to do next.
    pub fn hint(&self) -> Option<Text> {
        self.problem.hint()
    }
}

/// `line 2, column 5: unknown command "SETXN"`, in English.
impl fmt::Display for ListingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = self.message();
        write!(f, "line {}, column {}: {}", self.line, self.column, message.in_language(Language::English))
    }
}

impl Problem {
    fn message(&self) -> Text {
        match self {
            Problem::Homeless => Text::new(
                "this line belongs to no section: sections are `acquire:`, `release:`, `renew every ...:`, `check:`, `parameters:`, `script NAME:`",
                "这一行不属于任何小节；可用的小节：`acquire:`、`release:`、`renew every ...:`、`check:`、`parameters:`、`script 名字:`",
            ),
            Problem::FullWidth => {
                Text::new("this is a full-width character: write `:` or `,`", "这是全角标点，请写半角的 `:` 或 `,`")
            }
            Problem::UnknownSection { found, .. } => tr!(
                "unknown section \"{found}\": sections are `acquire:`, `release:`, `renew every ...:`, `check:`, `parameters:`, `script NAME:`",
                "没有小节 \"{found}\"；可用的小节：`acquire:`、`release:`、`renew every ...:`、`check:`、`parameters:`、`script 名字:`",
                found
            ),
            Problem::Repeated { name } => {
                tr!("\"{name}\" is here for the second time", "\"{name}\" 重复出现", name)
            }
            Problem::Missing { section } => tr!(
                "a listing needs a section `{section}:` (it may be empty)",
                "缺少小节 `{section}:`（可以为空）",
                section
            ),
            Problem::Interval { found } => tr!(
                "\"{found}\" is not an interval: write `renew every {{ttl}}/3:` or `renew every 2s:`",
                "\"{found}\" 不是间隔；请写 `renew every {{ttl}}/3:` 或 `renew every 2s:`",
                found
            ),
            Problem::Program { found } => {
                tr!("a line is a command, and \"{found}\" is none", "一行就是一条命令，而 \"{found}\" 不是命令", found)
            }
            Problem::UnknownCommand { found, .. } => {
                tr!("unknown command \"{found}\"", "没有命令 \"{found}\"", found)
            }
            Problem::SmallCommand { found } => {
                tr!("a command is written in capitals, not \"{found}\"", "命令要用大写，而不是 \"{found}\"", found)
            }
            Problem::Unheeded { command, .. } => tr!(
                "nobody looks at the reply of {command}, which alone says whether the lock was free",
                "{command} 的回复没有人看，而锁是否空闲只有它说了算",
                command
            ),
            Problem::FixedLease { found, placeholder } => tr!(
                "the lease is the scenario's: write {{{placeholder}}} instead of {found}",
                "租约由场景决定：请把 {found} 写成 {{{placeholder}}}",
                placeholder,
                found
            ),
            Problem::NoKey { section } => tr!(
                "`{section}` never names the lock's key: write {{key}} where your code has it",
                "`{section}` 没有用到锁的键：请在代码里写键的地方写 {{key}}",
                section
            ),
            Problem::ForeignCommand { found } => tr!(
                "{found} is not for a listing: it sends commands that read or change keys, waits for no message and administers no server",
                "listing 不能用 {found}：它只发送读写键的命令，不等待消息，也不管理服务器",
                found
            ),
            Problem::NoCommand => Text::new("a line needs a command", "这一行缺少命令"),
            Problem::UnknownPlaceholder { found, allowed, .. } => tr!(
                "nothing is called {{{found}}} here: allowed are {braced}",
                "这里没有 {{{found}}}；可用的有 {braced}",
                found,
                braced = braced(allowed)
            ),
            Problem::Brace => Text::new("`{` and `}` come in pairs", "`{` 与 `}` 必须成对"),
            Problem::Quote => Text::new("this quote is never closed", "引号没有闭合"),
            Problem::SingleQuote => Text::new("words with spaces are put in double quotes", "带空格的词要用双引号"),
            Problem::NothingToRenew => {
                Text::new("a renewal needs a line that extends the lease", "续期小节至少要有一行来延长租约")
            }
            Problem::UnknownScript { found, .. } => {
                tr!("there is no `script {found}:`", "没有 `script {found}:`", found)
            }
            Problem::UnusedScript { name } => {
                tr!("no line calls @{name}", "没有任何一行调用 @{name}", name)
            }
            Problem::EmptyScript { name } => {
                tr!("the script \"{name}\" has no line", "脚本 \"{name}\" 是空的", name)
            }
            Problem::Lua { message } => {
                tr!("this is not Lua 5.1: {message}", "这不是合法的 Lua 5.1：{message}", message)
            }
            Problem::UnknownPattern { found, .. } => tr!(
                "\"{found}\" matches no reply: patterns are `1`, `>=1`, `OK`, `nil`, `\"text\"`, `{{token}}`, `error`, `error CODE`, `timeout`, `disconnected`, `*`",
                "\"{found}\" 不匹配任何回复；可用的模式：`1`、`>=1`、`OK`、`nil`、`\"text\"`、`{{token}}`、`error`、`error CODE`、`timeout`、`disconnected`、`*`",
                found
            ),
            Problem::NoColon { found } => tr!(
                "after `->` come pairs of `pattern: outcome`, not \"{found}\"",
                "`->` 之后应是 `模式: 结果`，而不是 \"{found}\"",
                found
            ),
            Problem::UnknownOutcome { found, allowed, .. } => tr!(
                "unknown outcome \"{found}\": allowed here are {allowed}",
                "没有结果 \"{found}\"；这里可用：{allowed}",
                found,
                allowed = Text::list(allowed)
            ),
            Problem::Misplaced { outcome, section, allowed } => tr!(
                "\"{outcome}\" means nothing in `{section}`: allowed here are {allowed}",
                "\"{outcome}\" 在 `{section}` 中没有意义；这里可用：{allowed}",
                outcome,
                section,
                allowed = Text::list(allowed)
            ),
            Problem::Unreachable { pattern } => tr!(
                "\"{pattern}\" can never match: an earlier pattern takes everything that it would",
                "\"{pattern}\" 永远匹配不到：前面的模式已经全部覆盖",
                pattern
            ),
            Problem::BadName { found } => tr!(
                "\"{found}\" cannot be a name here: use small letters, digits and _, and no name that is taken",
                "\"{found}\" 不能用作名字；请用小写字母、数字和 _，并且不要与已有名字重复",
                found
            ),
            Problem::BadValue { found } => tr!(
                "\"{found}\" is no value for a parameter: write a whole number or a span such as `100ms`",
                "\"{found}\" 不能作为参数值；请写整数或时长，如 `100ms`",
                found
            ),
            Problem::Unit { name, span: true } => tr!(
                "{{{name}}} is a span of time and needs a unit: write {{{name}_ms}} or {{{name}_s}}",
                "{{{name}}} 是时长，需要单位；请写 {{{name}_ms}} 或 {{{name}_s}}",
                name
            ),
            Problem::Unit { name, span: false } => tr!(
                "{{{name}}} is a number and has no unit: write {{{name}}}",
                "{{{name}}} 是数字，没有单位；请写 {{{name}}}",
                name
            ),
            Problem::TooLong { most } => {
                tr!("a listing has at most {most} characters", "listing 最多 {most} 个字符", most = most.to_string())
            }
        }
    }

    fn hint(&self) -> Option<Text> {
        let nearest = match self {
            Problem::UnknownSection { nearest, .. }
            | Problem::UnknownCommand { nearest, .. }
            | Problem::UnknownPattern { nearest, .. }
            | Problem::UnknownOutcome { nearest, .. } => nearest.map(str::to_owned),
            Problem::UnknownPlaceholder { nearest, .. } => nearest.as_ref().map(|name| format!("{{{name}}}")),
            Problem::UnknownScript { nearest, .. } => nearest.as_ref().map(|name| format!("@{name}")),
            Problem::SmallCommand { found } => Some(found.to_ascii_uppercase()),
            Problem::UnusedScript { name } => {
                return Some(tr!(
                    "call it with `EVAL @{name} 1 {{key}} ...`, or leave it out",
                    "用 `EVAL @{name} 1 {{key}} ...` 调用它，或者删掉它",
                    name
                ));
            }
            Problem::Unheeded { replies, .. } => {
                return Some(tr!(
                    "write `-> {replies}`; or `-> *: ignore` if your code does not look at it either",
                    "请写 `-> {replies}`；如果你的代码确实不看回复，就写 `-> *: ignore`",
                    replies
                ));
            }
            Problem::FixedLease { found, placeholder } => {
                let unit = if *placeholder == "ttl_s" { "s" } else { "ms" };
                return Some(tr!(
                    "and in the scenario, under [lock]: ttl = \"{found}{unit}\"",
                    "并在场景的 [lock] 下写：ttl = \"{found}{unit}\"",
                    found,
                    unit
                ));
            }
            Problem::Program { .. } => {
                return Some(Text::new(
                    "a reply is kept with `value = GET {key}`, and compared behind the command: `GET {key} -> {token}: next, *: lost`",
                    "用 `value = GET {key}` 保存回复，在命令后面比较回复：`GET {key} -> {token}: next, *: lost`",
                ));
            }
            Problem::Homeless => {
                return Some(Text::new(
                    "a section's name stands at the start of its line and ends with `:`; its lines are indented",
                    "小节名顶格书写、以 `:` 结尾，小节里的行要缩进",
                ));
            }
            _ => None,
        };
        nearest.as_deref().map(did_you_mean)
    }
}

fn braced(names: &[String]) -> String {
    names.iter().map(|name| format!("{{{name}}}")).collect::<Vec<_>>().join(" ")
}
