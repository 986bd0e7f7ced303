//! Parses `[[client]]` tables.

use std::ops::Range;
use std::sync::Arc;

use toml::de::DeTable;

use super::lock::{Keys, Lock, wait};
use super::steps::{self, Steps};
use crate::config::{Fields, Problems, YEAR, short, unknown_name};
use crate::history::Mode;
use crate::i18n::Text;
use crate::scenario::{ClientSetting, ResourceSetting};
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::LockId;
use crate::worker::Reaction;

pub(super) const KEYS: [&str; 16] = [
    "name",
    "count",
    "starts",
    "runs",
    "every",
    "work",
    "steps",
    "mode",
    "wait",
    "cell",
    "amount",
    "when_refused",
    "when_lost",
    "when_rejected",
    "attempts",
    "when_unanswered",
];

pub(super) const MODES: [(&str, Mode); 2] = [("exclusive", Mode::Exclusive), ("shared", Mode::Shared)];

const REACTIONS: [(&str, Reaction); 3] =
    [("stop", Reaction::Stop), ("go-on", Reaction::GoOn), ("retry", Reaction::Retry)];

pub(super) const MOST_CLIENTS: usize = 64;

const MOST_RUNS: i64 = 100_000;

/// The previously parsed settings that clients depend on.
pub(super) struct Around<'a> {
    /// `None` if `[lock]` is invalid.
    pub(super) lock: Option<&'a Lock>,
    pub(super) resource: &'a ResourceSetting,
}

/// Returns the client names that a table declares: `name`, or `name-1`, `name-2`, ... if it has a `count`.
pub(super) fn names(table: &DeTable, at: &Range<usize>) -> Vec<Arc<str>> {
    // `clients` reports the errors.
    let mut ignored = Problems::in_text("");
    let fields = Fields::open(table, at.clone(), "", &KEYS, &mut ignored);
    let Some(name) = fields.word("name", &mut ignored) else { return Vec::new() };
    match fields.number("count", 1..=MOST_CLIENTS as i64, &mut ignored) {
        Some(count) => (1..=count).map(|number| Arc::from(format!("{}-{number}", name.text))).collect(),
        None => vec![Arc::from(name.text)],
    }
}

/// Parses one table into `count` identical clients.
pub(super) fn clients(
    table: &DeTable,
    at: Range<usize>,
    around: &Around,
    problems: &mut Problems,
) -> Vec<ClientSetting> {
    let fields = Fields::open(table, at.clone(), "[[client]]", &KEYS, problems);
    match fields.word("name", problems) {
        Some(name) if !super::is_name(name.text) || name.text == super::names::RESOURCE => {
            let given = short(name.text);
            problems
                .add(name.at, tr!("invalid client name \"{given}\"", "客户端名称 \"{given}\" 无效", given))
                .allowed(Text::new(super::NAMES.0, super::NAMES.1));
        }
        Some(_) => {}
        None if fields.value("name").is_none() => fields.missing("name", "name = \"A\"", problems),
        None => {}
    }
    fields.number("count", 1..=MOST_CLIENTS as i64, problems);
    let Some(client) = client(&fields, around, problems) else { return Vec::new() };
    names(table, &at).into_iter().map(|name| ClientSetting { name, ..client.clone() }).collect()
}

fn client(fields: &Fields, around: &Around, problems: &mut Problems) -> Option<ClientSetting> {
    let runs = fields.number("runs", 1..=MOST_RUNS, problems).unwrap_or(1);
    let every = fields.span("every", Span(1)..=YEAR, problems).unwrap_or_default();
    if every > Span::ZERO && fields.value("runs").is_none() {
        problems
            .add(fields.key_at("every"), tr!("`every` requires `runs`", "`every` 需要与 `runs` 一起使用"))
            .hint(tr!("set the number of iterations, such as `runs = 10`", "写上次数：`runs = 10`"));
    }
    let cell = cell(fields, around.resource, problems);
    let amount = fields.number("amount", -1_000_000..=1_000_000, problems);
    if amount.is_some() && around.resource.kind != crate::history::ResourceKind::Ledger {
        problems
            .add(fields.key_at("amount"), tr!("`amount` requires a ledger resource", "`amount` 仅适用于 ledger 资源"))
            .hint(tr!("set `kind = \"ledger\"` in [resource]", "在 [resource] 里写 `kind = \"ledger\"`"));
    }
    let mode = fields.one_of("mode", &MODES, problems).unwrap_or_default();
    let steps = steps::steps(fields, around.lock, mode, problems);
    let mut reaction = |key, default| fields.one_of(key, &REACTIONS, problems).unwrap_or(default);
    let when_refused = reaction("when_refused", Reaction::Stop);
    let when_lost = reaction("when_lost", Reaction::GoOn);
    let when_rejected = reaction("when_rejected", Reaction::Stop);
    let when_unanswered = reaction("when_unanswered", Reaction::Stop);
    let attempts = fields.number("attempts", 1..=1_000, problems).map(|attempts| attempts as u32);
    if attempts.is_some() && when_rejected != Reaction::Retry {
        problems
            .add(
                fields.key_at("attempts"),
                tr!("`attempts` has no effect without retries", "未启用重试时 `attempts` 无效"),
            )
            .hint(tr!("set `when_rejected = \"retry\"`", "写 `when_rejected = \"retry\"`"));
    }
    let starts = Time::START + fields.span("starts", Span::ZERO..=YEAR, problems).unwrap_or_default();
    let wait =
        if fields.value("wait").is_some() { wait(fields, problems) } else { around.lock.and_then(|lock| lock.wait) };
    let Steps { steps, named } = steps?;
    let only = match around.lock.map(|lock| lock.keys) {
        Some(Keys::PerCell) => LockId(cell),
        Some(Keys::Named | Keys::One) | None => LockId(0),
    };
    let locks = named.into_iter().map(|(lock, mode)| (lock.unwrap_or(only), mode)).collect();
    Some(ClientSetting {
        name: Arc::from(""),
        starts,
        runs: runs as u32,
        every,
        steps,
        locks,
        wait,
        cell: crate::history::CellId(cell),
        amount: amount.unwrap_or(1),
        when_refused,
        when_lost,
        when_rejected,
        attempts,
        when_unanswered,
    })
}

fn cell(fields: &Fields, resource: &ResourceSetting, problems: &mut Problems) -> u8 {
    let Some(word) = fields.word("cell", problems) else { return 0 };
    let found = resource.cells.iter().position(|cell| **cell == *word.text);
    if found.is_none() {
        unknown_name(&word, ("resource cell", "资源单元"), resource.cells.iter().map(|cell| &**cell), problems);
    }
    found.unwrap_or(0) as u8
}
//@ Around Context, around context, only default_lock, named slots
//@ problems diagnostics, word input, MOST_CLIENTS MAX_CLIENTS, MOST_RUNS MAX_RUNS
