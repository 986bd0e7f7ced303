//! Parses the optional `[expect]` and `[expect.LOCK]` tables.

use std::ops::Range;
use std::sync::Arc;

use toml::de::{DeTable, DeValue};

use super::kind::shipped;
use super::lock::Lock;
use super::names::Names;
use crate::check::{Amount, Interval, Property, TOTALS, TotalInfo, Totals, happenings};
use crate::config::{
    Fields, Problems, Value, Word, YEAR, number, short, span, span_value, table, unknown_key, unknown_name, word,
    wrong_type,
};
use crate::i18n::Text;
use crate::locks::Kind;
use crate::scenario::Expectation;
use crate::time::{Span, Time};
use crate::tr;

/// The wildcard client in `happens`.
const ANYBODY: &str = "any";

pub(super) const KEYS: [&str; 5] = ["broken", "happens", "totals", "unstruck", "not_live"];

/// Returns the expectations, and the locks named by `[expect.LOCK]` tables.
pub(super) fn expectations(
    root: &Fields,
    lock: Option<&Lock>,
    names: &Names,
    faults: usize,
    problems: &mut Problems,
) -> (Vec<Expectation>, Vec<Kind>) {
    let Some(value) = root.value("expect") else {
        return Default::default();
    };
    let Some(outer) = table(value, problems) else { return Default::default() };
    let plain = outer.keys().any(|key| KEYS.contains(&key.get_ref().as_ref()));
    let reader = Reader { names, faults };
    let mut expectations: Vec<Expectation> = Vec::new();
    let mut others = Vec::new();
    if plain && let Some(lock) = lock {
        expectations.extend(reader.expectation(&lock.setting.kind, outer, value.span(), true, problems));
    }
    let mut named: Vec<_> = outer.iter().filter(|(key, _)| !KEYS.contains(&key.get_ref().as_ref())).collect();
    named.sort_by_key(|(key, _)| key.span().start);
    for (key, inner) in named {
        if !matches!(inner.get_ref(), DeValue::Table(_)) {
            unknown_key(key.span(), key.get_ref(), "[expect]", &KEYS, problems);
            continue;
        }
        let word = Word { text: key.get_ref(), at: key.span() };
        let own = lock.filter(|lock| *lock.setting.kind == *word.text);
        let Some(kind) = own.map(|lock| lock.kind.clone()).or_else(|| shipped(&word, problems)) else {
            continue;
        };
        let Some(inner) = table(inner, problems) else { continue };
        if expectations.iter().any(|expectation| expectation.lock == kind.name) {
            let name = &kind.name;
            problems
                .add(word.at, tr!("duplicate expectation for `{name}`", "`{name}` 的预期重复", name))
                .hint(tr!("a plain `[expect]` already applies to the lock in [lock]", "`[expect]` 指的就是 [lock] 里的锁"));
            continue;
        }
        expectations.extend(reader.expectation(&kind.name, inner, key.span(), false, problems));
        others.push(kind);
    }
    if outer.is_empty() {
        problems
            .add(value.span(), Text::new("`[expect]` is empty", "`[expect]` 为空"))
            .hint(tr!("add `broken = [...]` or `happens = [...]`, or remove the table", "请添加 `broken = [...]` 或 `happens = [...]`，或删除该表"));
    }
    (expectations, others)
}

struct Reader<'a> {
    names: &'a Names,
    faults: usize,
}

impl Reader<'_> {
    fn expectation(
        &self,
        lock: &str,
        table: &DeTable,
        at: Range<usize>,
        plain: bool,
        problems: &mut Problems,
    ) -> Option<Expectation> {
        let fields = if plain {
            // The other keys are lock names, which the caller validates.
            let keys: Vec<&str> = table.keys().map(|key| key.get_ref().as_ref()).collect();
            Fields::open(table, at, "[expect]", &keys, problems)
        } else {
            Fields::open(table, at, &format!("[expect.{}]", short(lock)), &KEYS, problems)
        };
        let before = problems.count();
        let broken = broken(&fields, problems);
        let happens = self.happens(&fields, problems);
        let totals = totals(&fields, problems);
        let unstruck = unstruck(&fields, self.faults, problems);
        let not_live = fields.text("not_live", problems);
        if broken.is_empty() && happens.is_empty() && problems.count() == before {
            let example = self.names.example();
            problems
                .add(
                    fields.at.clone(),
                    tr!(
                        "the expectation for `{lock}` lists no violation and no event",
                        "`{lock}` 的预期既没有列出违例，也没有列出事件",
                        lock = short(lock)
                    ),
                )
                .hint(tr!(
                    "it would pass even if the lock were never acquired; add `happens = [\"{example}\"]`",
                    "即使锁从未被获取，该预期也会通过；请添加 `happens = [\"{example}\"]`",
                    example
                ));
        }
        Some(Expectation { lock: Arc::from(lock), broken, happens, totals, unstruck, not_live })
    }

    fn happens(&self, fields: &Fields, problems: &mut Problems) -> Vec<Arc<str>> {
        let words = fields.words("happens", problems).unwrap_or_default();
        words.iter().filter_map(|word| self.happening(word, problems)).collect()
    }

    fn happening(&self, written: &Word, problems: &mut Problems) -> Option<Arc<str>> {
        let given = short(written.text);
        let Some((who, what)) = written.text.split_once('.') else {
            let example = self.names.example();
            problems
                .add(
                    written.at.clone(),
                    tr!("expected CLIENT.EVENT, found \"{given}\"", "应为“客户端.事件”，实际为 \"{given}\"", given),
                )
                .hint(tr!("for example: \"{example}\"", "例如写成 \"{example}\"", example));
            return None;
        };
        let split = who.len();
        let who = Word { text: who, at: written.part(0..split, problems) };
        let what = Word { text: what, at: written.part(split + 1..written.text.len(), problems) };
        let known = who.text == ANYBODY || self.names.client(&who, problems).is_some();
        if !happenings().any(|(name, _)| name == what.text) {
            unknown_name(
                &what,
                ("event", "事件"),
                happenings().map(|(name, _)| name),
                problems,
            );
            return None;
        }
        known.then(|| Arc::from(written.text))
    }
}

fn broken(fields: &Fields, problems: &mut Problems) -> Vec<Property> {
    let mut broken = Vec::new();
    for word in fields.words("broken", problems).unwrap_or_default() {
        match word.text.parse::<Property>() {
            Ok(property) if broken.contains(&property) => {
                let text = tr!("duplicate property `{property}`", "性质 `{property}` 重复", property = property.to_string());
                problems.add(word.at, text);
            }
            Ok(property) => broken.push(property),
            Err(_) => {
                unknown_name(&word, ("property", "性质"), Property::ALL.map(Property::name), problems);
            }
        }
    }
    broken.sort();
    broken
}

/// Parses `unstruck = [1]`: the numbers of the faults that should have no effect.
fn unstruck(fields: &Fields, faults: usize, problems: &mut Problems) -> Vec<u32> {
    let Some(value) = fields.value("unstruck") else { return Vec::new() };
    let DeValue::Array(list) = value.get_ref() else {
        wrong_type(value.span(), ("an array such as [1]", "数组（如 [1]）"), value.get_ref(), problems);
        return Vec::new();
    };
    if faults == 0 && !list.is_empty() {
        problems.add(value.span(), Text::new("the scenario has no faults", "这个场景没有故障"));
        return Vec::new();
    }
    list.iter().filter_map(|fault| number(fault, 1..=faults as i64, problems)).map(|fault| fault as u32).collect()
}

fn totals(fields: &Fields, problems: &mut Problems) -> Vec<(&'static str, Amount)> {
    let Some(value) = fields.value("totals") else { return Vec::new() };
    let Some(table) = table(value, problems) else { return Vec::new() };
    let mut totals = Vec::new();
    for (key, value) in table {
        let name = key.get_ref();
        let Some(total) = TotalInfo::find(name).map(|total| total.name) else {
            unknown_key(
                key.span(),
                name,
                "`totals`",
                &TOTALS.iter().map(|total| total.name).collect::<Vec<_>>(),
                problems,
            );
            continue;
        };
        // The metric's default value determines its type.
        let kind = Totals::default().by_name(total).ok();
        totals.extend(kind.and_then(|kind| amount(value, &kind, problems)).map(|amount| (total, amount)));
    }
    totals
}

fn amount(value: &Value, kind: &Amount, problems: &mut Problems) -> Option<Amount> {
    match kind {
        Amount::Span(_) => Some(Amount::Span(span_value(value, Span::ZERO..=YEAR, problems)?)),
        Amount::Count(_) => Some(Amount::Count(number(value, 0..=i64::MAX, problems)? as u64)),
        Amount::Intervals(_) => intervals(value, problems).map(Amount::Intervals),
        Amount::Ratio(_) => {
            problems.add(value.span(), Text::new("ratios are not supported in expectations", "预期中不支持比率")).hint(tr!(
                "use the underlying counts, such as `commands`",
                "请改用对应的计数，例如 `commands`"
            ));
            None
        }
    }
}

/// Parses `[["10s", "12s"], ["30s", "never"]]`, or a single interval `["10s", "12s"]`.
fn intervals(value: &Value, problems: &mut Problems) -> Option<Vec<Interval>> {
    let DeValue::Array(list) = value.get_ref() else {
        wrong_type(
            value.span(),
            ("an array such as [[\"10s\", \"12s\"]]", "数组（如 [[\"10s\", \"12s\"]]）"),
            value.get_ref(),
            problems,
        );
        return None;
    };
    if list.iter().any(|end| matches!(end.get_ref(), DeValue::String(_))) {
        return Some(vec![interval(value, problems)?]);
    }
    list.iter().map(|pair| interval(pair, problems)).collect()
}

fn interval(value: &Value, problems: &mut Problems) -> Option<Interval> {
    let DeValue::Array(pair) = value.get_ref() else {
        wrong_type(
            value.span(),
            ("a pair such as [\"10s\", \"12s\"]", "一对时刻，例如 [\"10s\", \"12s\"]"),
            value.get_ref(),
            problems,
        );
        return None;
    };
    let words: Vec<Word> = pair.iter().filter_map(|value| word(value, problems)).collect();
    let [from, until] = &words[..] else {
        problems
            .add(value.span(), Text::new("an interval needs a start and an end", "区间必须有起点和终点"))
            .allowed(tr!("[\"10s\", \"12s\"] or [\"30s\", \"never\"]", "[\"10s\", \"12s\"] 或 [\"30s\", \"never\"]"));
        return None;
    };
    let from = span(from, Span::ZERO..=YEAR, problems)?;
    let until = match until.text {
        "never" => Time::NEVER,
        _ => Time::START + span(until, from..=YEAR, problems)?,
    };
    Some((Time::START + from, until))
}
//@ ANYBODY ANY_CLIENT, Reader Parser, reader parser, faults fault_count, own scenario_lock, plain is_top_level, others named_locks, broken violated, happens events, happening event, written input, who client, what event_name, unstruck ineffective_faults, before previous_errors
//@ problems diagnostics, word input, words items
