//! Parses the injection time of a fault, such as `"A.acquired #2 + 2s"`.

use std::sync::Arc;

use super::names::Names;
use crate::config::{self, Problems, Word, YEAR};
use crate::i18n::Text;
use crate::scenario::{Milestone, Moment, Trigger};
use crate::time::Span;
use crate::tr;
use crate::wire::NodeId;

const OCCURRENCES: u32 = 100_000;

/// The client events that take a command name.
const COMMAND_EVENTS: [&str; 2] = ["sent", "got"];

/// Parses a duration since the start, or `MACHINE.EVENT [COMMAND] [by CLIENT] [#N] [+ DURATION]`.
pub(super) fn moment(word: &Word, names: &Names, problems: &mut Problems) -> Option<Moment> {
    let (head, plus) = match word.text.split_once('+') {
        Some((head, plus)) => (head, Some(sub(word, plus, problems))),
        None => (word.text, None),
    };
    if head.trim().starts_with(|first: char| first.is_ascii_digit() || first == '-') {
        let plus = config::span(word, Span::ZERO..=YEAR, problems)?;
        return Some(Moment { trigger: Trigger::Start, occurrence: 1, plus });
    }
    let plus = match plus {
        Some(plus) => config::span(&plus, Span::ZERO..=YEAR, problems),
        None => Some(Span::ZERO),
    };
    let (head, occurrence) = match head.split_once('#') {
        Some((head, count)) => (head, occurrence(&sub(word, count, problems), problems)),
        None => (head, Some(1)),
    };
    let trigger = trigger(word, head, names, problems);
    Some(Moment { trigger: trigger?, occurrence: occurrence?, plus: plus? })
}

fn trigger(word: &Word, head: &str, names: &Names, problems: &mut Problems) -> Option<Trigger> {
    let Some((who, event)) = head.split_once('.') else {
        shape(word, problems);
        return None;
    };
    let who = sub(word, who, problems);
    let mut parts = event.split_whitespace().map(|part| sub(word, part, problems)).collect::<Vec<_>>().into_iter();
    let Some(event) = parts.next() else {
        shape(word, problems);
        return None;
    };
    if let Some(node) = names.find_node(who.text) {
        return executed(node, &event, parts, names, problems);
    }
    let client = names.client_or_server(&who, problems)?;
    let trigger = match event.text {
        "sent" => Trigger::Sent { client, command: command(&event, parts.next(), problems)? },
        "got" => Trigger::Got { client, command: command(&event, parts.next(), problems)? },
        _ => Trigger::Client { client, milestone: milestone(&event, problems)? },
    };
    nothing_more(parts.next(), problems)?;
    Some(trigger)
}

fn executed<'w>(
    node: NodeId,
    event: &Word,
    mut parts: impl Iterator<Item = Word<'w>>,
    names: &Names,
    problems: &mut Problems,
) -> Option<Trigger> {
    if event.text != "executed" {
        config::unknown_name(event, ("server event", "服务器事件"), ["executed"], problems);
        return None;
    }
    let command = command(event, parts.next(), problems)?;
    let client = match parts.next() {
        Some(by) if by.text == "by" => match parts.next() {
            Some(client) => Some(names.client(&client, problems)?),
            None => {
                problems
                    .add(by.at, Text::new("missing client name after `by`", "`by` 之后缺少客户端名称"))
                    .hint(tr!("for example: \"redis.executed SET by A\"", "写上客户端：\"redis.executed SET by A\""));
                return None;
            }
        },
        Some(other) => {
            nothing_more(Some(other), problems)?;
            None
        }
        None => None,
    };
    nothing_more(parts.next(), problems)?;
    Some(Trigger::Executed { node, command, client })
}

fn milestone(event: &Word, problems: &mut Problems) -> Option<Milestone> {
    let milestone = Milestone::from_name(event.text);
    if milestone.is_none() {
        let names = Milestone::ALL.iter().map(|(name, _)| *name).chain(COMMAND_EVENTS);
        config::unknown_name(event, ("milestone", "里程碑"), names, problems);
    }
    milestone
}

/// Parses an uppercase command name. It is not checked against the server's command set.
fn command(event: &Word, name: Option<Word>, problems: &mut Problems) -> Option<Arc<str>> {
    let Some(name) = name else {
        problems
            .add(event.at.clone(), tr!("missing command name after `{event}`", "`{event}` 之后缺少命令名", event = event.text))
            .hint(tr!("for example: \"{event} SET\"", "写上命令名：\"{event} SET\"", event = event.text));
        return None;
    };
    if name.text.is_empty() || !name.text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_') {
        let given = config::short(name.text);
        problems
            .add(name.at, tr!("invalid command name \"{given}\"", "命令名 \"{given}\" 无效", given))
            .allowed(tr!("an uppercase name, such as SET or EVAL", "大写的命令名，例如 SET、EVAL"));
        return None;
    }
    Some(Arc::from(name.text))
}

fn occurrence(word: &Word, problems: &mut Problems) -> Option<u32> {
    let count = word.text.parse::<u32>().ok().filter(|count| (1..=OCCURRENCES).contains(count));
    if count.is_none() {
        let given = config::short(word.text);
        problems
            .add(word.at.clone(), tr!("invalid occurrence \"#{given}\"", "次数 \"#{given}\" 无效", given))
            .allowed(tr!("#1 to #{most}", "#1 到 #{most}", most = OCCURRENCES.to_string()));
    }
    count
}

fn nothing_more(word: Option<Word>, problems: &mut Problems) -> Option<()> {
    let Some(word) = word else { return Some(()) };
    let given = config::short(word.text);
    problems.add(word.at, tr!("unexpected \"{given}\"", "多余的 \"{given}\"", given)).allowed(tr!(
        "\"A.sent SET #2 + 1s\", \"redis.executed SET by A\"",
        "\"A.sent SET #2 + 1s\"、\"redis.executed SET by A\""
    ));
    None
}

fn shape(word: &Word, problems: &mut Problems) {
    let given = config::short(word.text);
    problems.add(word.at.clone(), tr!("invalid trigger \"{given}\"", "触发条件 \"{given}\" 无效", given)).allowed(tr!(
        "a time such as \"5s\", or an event such as \"A.acquired + 2s\", \"A.sent SET\", \"redis.executed SET by A\"",
        "时间（如 \"5s\"），或事件（如 \"A.acquired + 2s\"、\"A.sent SET\"、\"redis.executed SET by A\"）"
    ));
}

/// Trims `part`, which must be a slice of `input.text`, and computes its source location.
fn sub<'w>(word: &Word<'w>, part: &'w str, problems: &Problems) -> Word<'w> {
    let text = part.trim();
    let start = text.as_ptr() as usize - word.text.as_ptr() as usize;
    Word { text, at: word.part(start..start + text.len().max(1), problems) }
}
//@ OCCURRENCES MAX_OCCURRENCE, moment fault_time, plus delay, who machine, nothing_more expect_end, shape report_invalid_trigger, sub substring
//@ problems diagnostics, word input, most max
