//! Parses `steps = ["lock", "read", "3s", "write", "unlock"]` and its shorthand, `work = "3s"`.

use super::client::MODES;
use super::lock::{Keys, Lock};
use crate::config::{Fields, Problems, Word, YEAR, short, span};
use crate::history::Mode;
use crate::i18n::{Text, nearest};
use crate::time::{Span, SpanError};
use crate::tr;
use crate::wire::LockId;
use crate::worker::Step;

const MOST: usize = 100;

const MOST_LOCKS: usize = 15;

const WORDS: [&str; 7] = ["lock", "unlock", "check", "read", "write", "atomic", "call"];

/// A client's steps.
pub(super) struct Steps {
    /// The steps, which refer to locks by their index in `slots`.
    pub(super) steps: Vec<Step>,
    /// The distinct lock and mode pairs, in order of first use. `None` is the client's default lock.
    pub(super) named: Vec<(Option<LockId>, Mode)>,
}

/// Parses `steps` or `work`. `mode` applies to steps that do not specify one.
pub(super) fn steps(fields: &Fields, lock: Option<&Lock>, mode: Mode, problems: &mut Problems) -> Option<Steps> {
    match (fields.value("steps"), fields.value("work")) {
        (Some(_), Some(_)) => {
            problems
                .add(
                    fields.key_at("work"),
                    Text::new("`work` and `steps` cannot be used together", "`work` 与 `steps` 不能同时写"),
                )
                .hint(tr!(
                    "`work = \"3s\"` is short for `steps = [\"lock\", \"read\", \"3s\", \"write\", \"unlock\"]`",
                    "`work = \"3s\"` 是 `steps = [\"lock\", \"read\", \"3s\", \"write\", \"unlock\"]` 的简写"
                ));
            None
        }
        (None, None) => {
            fields.missing("work", "work = \"3s\"", problems);
            None
        }
        (None, Some(_)) => short_form(fields, lock, mode, problems),
        (Some(_), None) => written(fields, lock, mode, problems),
    }
}

fn short_form(fields: &Fields, lock: Option<&Lock>, mode: Mode, problems: &mut Problems) -> Option<Steps> {
    let span = fields.span("work", Span::ZERO..=YEAR, problems)?;
    if lock.is_some_and(|lock| lock.keys == Keys::Named) {
        problems
            .add(
                fields.key_at("work"),
                tr!("`work` cannot be used with named lock keys", "使用 `keys` 时不能使用 `work`"),
            )
            .hint(tr!(
                "list the steps explicitly: `steps = [\"lock a\", ...]`",
                "写出各步：`steps = [\"lock a\", ...]`"
            ));
        return None;
    }
    let slot = 0;
    let steps = vec![Step::Lock { slot }, Step::Read, Step::Work(span), Step::Write, Step::Unlock { slot }];
    Some(Steps { steps, named: vec![(None, mode)] })
}

fn written(fields: &Fields, lock: Option<&Lock>, mode: Mode, problems: &mut Problems) -> Option<Steps> {
    let words = fields.words("steps", problems)?;
    if words.is_empty() || words.len() > MOST {
        problems.add(fields.key_at("steps"), tr!("invalid number of steps", "步骤数量无效")).allowed(tr!(
            "1 to {most}",
            "1 到 {most} 步",
            most = MOST.to_string()
        ));
        return None;
    }
    let mut reader = Reader { lock, mode, steps: Vec::new(), named: Vec::new() };
    for word in &words {
        if let Some(step) = reader.step(word, problems) {
            reader.check_order(step, word, problems);
            reader.steps.push(step);
        }
    }
    if reader.named.is_empty() && lock.is_none_or(|lock| lock.keys != Keys::Named) {
        // A client needs a slot even if it never acquires the lock.
        reader.named.push((None, mode));
    }
    if reader.named.len() > MOST_LOCKS {
        problems.add(fields.key_at("steps"), Text::new("too many different locks", "用到的锁太多")).allowed(tr!(
            "at most {most}; a lock used in both shared and exclusive mode counts twice",
            "最多 {most} 个，同一把锁的读写两种模式算两个",
            most = MOST_LOCKS.to_string()
        ));
        return None;
    }
    let complete = reader.steps.len() == words.len();
    complete.then_some(Steps { steps: reader.steps, named: reader.named })
}

struct Reader<'a> {
    lock: Option<&'a Lock>,
    mode: Mode,
    steps: Vec<Step>,
    named: Vec<(Option<LockId>, Mode)>,
}

impl Reader<'_> {
    fn step(&mut self, word: &Word, problems: &mut Problems) -> Option<Step> {
        let (verb, object) = match word.text.split_once(' ') {
            Some((verb, object)) => (verb, Some(object.trim())),
            None => (word.text, None),
        };
        let plain = match verb {
            "lock" => return self.slot(word, object, problems).map(|slot| Step::Lock { slot }),
            "unlock" => return self.slot(word, object, problems).map(|slot| Step::Unlock { slot }),
            "check" => return self.slot(word, object, problems).map(|slot| Step::Check { slot }),
            "read" => Step::Read,
            "write" => Step::Write,
            "atomic" => Step::Atomic,
            "call" => Step::Call,
            _ => return span_or_complaint(word, problems),
        };
        if object.is_some() {
            let given = short(word.text);
            problems.add(word.at.clone(), tr!("invalid step \"{given}\"", "步骤 \"{given}\" 无效", given)).hint(tr!(
                "\"{verb}\" takes no argument; set the client's `cell` to choose a cell",
                "只写 \"{verb}\"；操作哪个单元由客户端的 `cell` 决定",
                verb
            ));
            return None;
        }
        Some(plain)
    }

    /// Resolves the argument of `lock`, `lock shared`, `lock NAME` or `lock NAME shared` to a slot.
    fn slot(&mut self, word: &Word, object: Option<&str>, problems: &mut Problems) -> Option<u8> {
        let (object, mode) = object.map_or((None, None), split_mode);
        let mode = mode.unwrap_or(self.mode);
        let keys = self.lock.filter(|lock| lock.keys == Keys::Named).map(|lock| &lock.setting.keys);
        match (keys, object) {
            (None, None) => Some(self.slot_of(None, mode)),
            // `[lock]` is invalid, which has already been reported.
            (None, Some(_)) if self.lock.is_none() => None,
            (None, Some(object)) => {
                let given = short(object);
                problems
                    .add(word.at.clone(), tr!("unknown lock key \"{given}\"", "没有名为 \"{given}\" 的锁", given))
                    .hint(tr!(
                        "declare the keys in [lock]: `keys = [\"a\", \"b\"]`",
                        "先在 [lock] 里命名：`keys = [\"a\", \"b\"]`"
                    ));
                None
            }
            (Some(keys), object) => {
                let found = object.and_then(|object| keys.iter().position(|key| **key == *object));
                let Some(index) = found else {
                    let given = short(object.unwrap_or(""));
                    let message = match object {
                        Some(_) => {
                            tr!("unknown lock key \"{given}\"", "没有名为 \"{given}\" 的锁", given)
                        }
                        None => {
                            tr!("\"{step}\" needs a lock key", "\"{step}\" 缺少锁的键名", step = word.text)
                        }
                    };
                    problems.add(word.at.clone(), message).names(&given, keys.iter().map(|key| &**key));
                    return None;
                };
                Some(self.slot_of(Some(LockId(index as u8)), mode))
            }
        }
    }

    fn slot_of(&mut self, lock: Option<LockId>, mode: Mode) -> u8 {
        let slot = self.named.iter().position(|known| *known == (lock, mode)).unwrap_or_else(|| {
            self.named.push((lock, mode));
            self.named.len() - 1
        });
        slot as u8
    }

    /// Reports a step whose prerequisite is missing from the preceding steps.
    fn check_order(&self, step: Step, word: &Word, problems: &mut Problems) {
        let held = |slot: u8| {
            let locks = self.steps.iter().filter(|step| **step == Step::Lock { slot }).count();
            let unlocks = self.steps.iter().filter(|step| **step == Step::Unlock { slot }).count();
            locks > unlocks
        };
        let (en, zh, hint_en, hint_zh) = match step {
            Step::Unlock { slot } if !held(slot) => (
                "\"unlock\" without a matching \"lock\"",
                "\"unlock\" 没有对应的 \"lock\"",
                "put \"lock\" before it",
                "在它之前写 \"lock\"",
            ),
            Step::Check { slot } if !held(slot) => (
                "\"check\" without a matching \"lock\"",
                "\"check\" 没有对应的 \"lock\"",
                "put \"lock\" before it",
                "在它之前写 \"lock\"",
            ),
            Step::Write if !self.steps.contains(&Step::Read) => (
                "\"write\" without a preceding \"read\"",
                "\"write\" 之前没有 \"read\"",
                "put \"read\" before it, or use \"atomic\"",
                "在它之前写 \"read\"，或者用 \"atomic\"",
            ),
            _ => return,
        };
        problems.add(word.at.clone(), Text::new(en, zh)).hint(Text::new(hint_en, hint_zh));
    }
}

/// Splits a trailing `shared` or `exclusive` off a step's argument.
fn split_mode(object: &str) -> (Option<&str>, Option<Mode>) {
    let (rest, last) = object.rsplit_once(' ').map_or((None, object), |(rest, last)| (Some(rest.trim()), last));
    match MODES.iter().find(|(name, _)| *name == last) {
        Some((_, mode)) => (rest, Some(*mode)),
        None => (Some(object), None),
    }
}

fn span_or_complaint(word: &Word, problems: &mut Problems) -> Option<Step> {
    let begins_like_one = word.text.starts_with(|first: char| first.is_ascii_digit());
    if begins_like_one || matches!(word.text.parse::<Span>(), Ok(_) | Err(SpanError::TooLong | SpanError::TooFine)) {
        return span(word, Span::ZERO..=YEAR, problems).map(Step::Work);
    }
    let given = short(word.text);
    let problem = problems.add(word.at.clone(), tr!("invalid step \"{given}\"", "步骤 \"{given}\" 无效", given));
    if let Some(near) = nearest(&given, WORDS) {
        problem.meant(near);
    }
    problem.allowed(tr!(
        "{keywords}, or a duration such as 3s",
        "{keywords}，或时长（如 3s）",
        keywords = Text::list(WORDS)
    ));
    None
}
//@ MOST MAX_STEPS, WORDS KEYWORDS, named slots, short_form shorthand, written explicit_steps, Reader Parser, reader parser, object argument, plain step, slot_of intern_slot, span_or_complaint work_step, begins_like_one starts_with_digit
//@ problems diagnostics, problem diagnostic, word input, words items, most max, near closest, MOST_LOCKS MAX_LOCKS
