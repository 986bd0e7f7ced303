//! Parses `[[client]]` tables. A client works on one [cell](locklab_history::CellId) of the resource.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use locklab_application::{Reaction, Redelivery};
use locklab_history::time::{Span, Time};
use locklab_history::wire::LockId;
use locklab_history::{CellId, ResourceKind};
use locklab_i18n::tr;
use toml::de::DeTable;

use super::data_steps::Cells;
use super::key::{Key, ValueType, key_names, keywords};
use super::lock::{KeyScheme, ParsedLock, wait};
use super::steps::{self, Steps};
use crate::config::{Diagnostics, Fields, YEAR, excerpt};
use crate::resources::job_problem;
use crate::{ClientSettings, ResourceSettings};

pub(super) const KEYS: &[Key] = &[
    Key::required("name", ValueType::String, || tr!("The client's name.")),
    Key::optional("count", ValueType::Integer(COUNTS), || {
        tr!("Creates this many clients, named NAME-1, NAME-2 and so on.")
    }),
    Key::optional("process", ValueType::String, || tr!("Clients with the same value are threads of one process.")),
    Key::optional("shares_token", ValueType::Boolean, || {
        tr!("Whether the owner token is stored in a lock object that the threads share.")
    }),
    Key::optional("starts", ValueType::Duration, || tr!("The start time.")),
    Key::optional("runs", ValueType::Integer(RUNS), || tr!("How many times to execute the steps.")),
    Key::optional("every", ValueType::Duration, || tr!("The interval between the starts of two repetitions.")),
    Key::optional("work", ValueType::Duration, || {
        tr!("Shorthand for the steps: lock, read, work for this long, write, unlock.")
    }),
    Key::optional("steps", ValueType::OneOrMore(&ValueType::StringLike(&steps::KEYWORDS)), || {
        tr!("The steps to execute, in order. A duration is a period of work.")
    }),
    Key::optional("mode", ValueType::Keyword(|| keywords(&steps::MODES)), || {
        tr!("The lock mode. Readers use \"shared\".")
    }),
    Key::optional("wait", ValueType::DurationOrForever, || tr!("How long this client waits for the lock.")),
    Key::optional("cell", ValueType::String, || tr!("The resource cell to work on.")),
    Key::optional("amount", ValueType::Integer(AMOUNTS), || tr!("The amount to add to a ledger.")),
    Key::optional("skip_if_done", ValueType::Boolean, || {
        tr!("Whether to skip the remaining steps if a read shows that this run of the job is already done.")
    }),
    Key::optional("on_acquire_failure", ValueType::Keyword(|| keywords(&ACQUIRE_REACTIONS)), || {
        tr!("The action if the acquire fails.")
    }),
    Key::optional("on_lock_lost", ValueType::Keyword(|| keywords(&REACTIONS)), || {
        tr!("The action if the client learns that it has lost the lock.")
    }),
    Key::optional("on_write_rejected", ValueType::Keyword(|| keywords(&REACTIONS)), || {
        tr!("The action if the guard rejects a write.")
    }),
    Key::optional("write_attempts", ValueType::Integer(WRITE_ATTEMPTS), || {
        tr!("The maximum number of writes if rejected writes are retried.")
    }),
    Key::optional("on_resource_timeout", ValueType::Keyword(|| keywords(&REACTIONS)), || {
        tr!("The action if the resource does not respond.")
    }),
    Key::optional("redeliver_after", ValueType::Duration, || {
        tr!("Starts an operation again this long after a crash or a timeout, as a queue does.")
    }),
    Key::optional("deliveries", ValueType::Integer(DELIVERIES), || {
        tr!("The maximum number of deliveries of one operation, including the first.")
    }),
];

const REACTIONS: [(&str, Reaction); 3] =
    [("stop", Reaction::Stop), ("continue", Reaction::Continue), ("retry", Reaction::Retry)];

/// The reactions to a failed acquisition.
pub(crate) const ACQUIRE_REACTIONS: [(&str, Reaction); 4] =
    [REACTIONS[0], REACTIONS[1], REACTIONS[2], ("unlock", Reaction::Unlock)];

/// The maximum number of clients in a scenario.
pub const MAX_CLIENTS: usize = 64;

const COUNTS: RangeInclusive<i64> = 1..=MAX_CLIENTS as i64;

const RUNS: RangeInclusive<i64> = 1..=100_000;

const DELIVERIES: RangeInclusive<i64> = 1..=100;

pub(super) const AMOUNTS: RangeInclusive<i64> = -1_000_000..=1_000_000;

const WRITE_ATTEMPTS: RangeInclusive<i64> = 1..=1_000;

/// The previously parsed settings that clients depend on.
pub(super) struct Context<'a> {
    /// `None` if `[lock]` is invalid.
    pub(super) lock: Option<&'a ParsedLock>,
    pub(super) resources: &'a [ResourceSettings],
}

/// Returns the client names that a table declares: `name`, or `name-1`, `name-2`, ... if it has a `count`.
pub(super) fn names(table: &DeTable, at: &Range<usize>) -> Vec<Arc<str>> {
    // `clients` reports the errors.
    let mut ignored = Diagnostics::new("");
    let fields = Fields::new(table, at.clone(), "", &key_names(KEYS), &mut ignored);
    let Some(name) = fields.string("name", &mut ignored) else { return Vec::new() };
    match fields.integer("count", COUNTS, &mut ignored) {
        Some(count) => (1..=count).map(|number| Arc::from(format!("{}-{number}", name.text))).collect(),
        None => vec![Arc::from(name.text)],
    }
}

/// Parses one table into `count` identical clients.
pub(super) fn clients(
    table: &DeTable,
    at: Range<usize>,
    context: &Context,
    diagnostics: &mut Diagnostics,
) -> Vec<ClientSettings> {
    let fields = Fields::new(table, at.clone(), "[[client]]", &key_names(KEYS), diagnostics);
    match fields.string("name", diagnostics) {
        Some(name) if !is_valid_client_name(name.text, fields.value("count").is_some()) => {
            let given = excerpt(name.text);
            diagnostics.add(name.at, tr!("invalid client name \"{given}\"", given)).allowed(super::NAME_RULE.text());
        }
        Some(_) => {}
        None if fields.value("name").is_none() => fields.report_missing("name", "name = \"A\"", diagnostics),
        None => {}
    }
    // This only reports an invalid `count`. `names` reads the value.
    fields.integer("count", COUNTS, diagnostics);
    let Some(client) = client(&fields, context, diagnostics) else { return Vec::new() };
    names(table, &at).into_iter().map(|name| ClientSettings { name, ..client.clone() }).collect()
}

/// Checks a client's name. A suffix such as `-12`, which `count` generates, does not count towards the length limit, so
/// that a generated client can also be written as a table of its own. A table with a `count` gets no such allowance.
fn is_valid_client_name(name: &str, has_count: bool) -> bool {
    let is_number = |number: &str| COUNTS.into_iter().any(|count| count.to_string() == number);
    let stem = match name.rsplit_once('-') {
        Some((stem, number)) if !has_count && is_number(number) => stem,
        _ => name,
    };
    name != super::names::RESOURCE && super::is_valid_name(stem)
}

fn client(fields: &Fields, context: &Context, diagnostics: &mut Diagnostics) -> Option<ClientSettings> {
    let default = ClientSettings::default();
    let runs = fields.integer("runs", RUNS, diagnostics).map_or(default.runs, |runs| runs as u32);
    let every = fields.span("every", Span(1)..=YEAR, diagnostics).unwrap_or_default();
    if every > Span::ZERO && fields.value("runs").is_none() {
        diagnostics
            .add(fields.key_range("every"), tr!("`every` requires `runs`"))
            .hint(tr!("set the number of iterations, such as `runs = 10`"));
    }
    let cells = cells(fields, context.resources, diagnostics);
    let cell = cells.own.unwrap_or_default();
    let redelivery = redelivery(fields, diagnostics);
    let amount = fields.integer("amount", AMOUNTS, diagnostics);
    if amount.is_some() && context.resources.iter().all(|resource| resource.kind != ResourceKind::Ledger) {
        diagnostics
            .add(fields.key_range("amount"), tr!("`amount` requires a ledger resource"))
            .hint(tr!("set `kind = \"ledger\"` in [resource]"));
    }
    let mode = fields.one_of("mode", &steps::MODES, diagnostics).unwrap_or_default();
    let steps = steps::steps(fields, context.lock, mode, cells, diagnostics);
    let on_acquire_failure =
        fields.one_of("on_acquire_failure", &ACQUIRE_REACTIONS, diagnostics).unwrap_or(default.on_acquire_failure);
    let (process, shares_token) = process(fields, diagnostics);
    let mut reaction = |key, default| fields.one_of(key, &REACTIONS, diagnostics).unwrap_or(default);

    let on_lock_lost = reaction("on_lock_lost", default.on_lock_lost);
    let on_write_rejected = reaction("on_write_rejected", default.on_write_rejected);
    let on_resource_timeout = reaction("on_resource_timeout", default.on_resource_timeout);
    let write_attempts =
        fields.integer("write_attempts", WRITE_ATTEMPTS, diagnostics).map(|write_attempts| write_attempts as u32);
    if write_attempts.is_some() && on_write_rejected != Reaction::Retry {
        diagnostics
            .add(fields.key_range("write_attempts"), tr!("`write_attempts` has no effect without retries"))
            .hint(tr!("set `on_write_rejected = \"retry\"`"));
    }
    let starts = Time::START + fields.span("starts", Span::ZERO..=YEAR, diagnostics).unwrap_or_default();
    let wait = if fields.value("wait").is_some() {
        wait(fields, diagnostics)
    } else {
        context.lock.and_then(|lock| lock.wait)
    };
    let skip_if_done = skip_if_done(fields, context.resources, steps.as_ref(), diagnostics);
    let Steps { steps, slots } = steps?;
    if let Some(problem) = job_problem(context.resources, steps.iter().filter_map(|step| step.cell(cell))) {
        diagnostics.add(fields.key_range("steps"), problem).hint(tr!("use a separate client for each job"));
    }
    // Steps that name no key use this lock. With a key per cell, the keys are in the order of the cells.
    let default_lock = match context.lock.map(|lock| lock.key_scheme) {
        Some(KeyScheme::PerCell) => LockId(cell.0),
        Some(KeyScheme::Named | KeyScheme::One) | None => LockId(0),
    };
    let locks = slots.into_iter().map(|(lock, mode)| (lock.unwrap_or(default_lock), mode)).collect();
    Some(ClientSettings {
        name: default.name,
        process,
        shares_token,
        starts,
        runs,
        every,
        steps,
        locks,
        wait,
        cell,
        amount: amount.unwrap_or(default.amount),
        skip_if_done,
        on_acquire_failure,
        on_lock_lost,
        on_write_rejected,
        write_attempts,
        on_resource_timeout,
        redelivery,
    })
}

fn skip_if_done(
    fields: &Fields,
    resources: &[ResourceSettings],
    steps: Option<&Steps>,
    diagnostics: &mut Diagnostics,
) -> bool {
    let skip_if_done = fields.boolean("skip_if_done", diagnostics).unwrap_or(false);
    if skip_if_done && resources.iter().all(|resource| resource.kind != ResourceKind::Job) {
        diagnostics
            .add(fields.key_range("skip_if_done"), tr!("`skip_if_done` requires a job resource"))
            .hint(tr!("set `kind = \"job\"` in [resource]"));
    }
    if skip_if_done && steps.is_some_and(|steps| !steps.steps.iter().any(|step| step.is_read())) {
        diagnostics
            .add(fields.key_range("skip_if_done"), tr!("`skip_if_done` has no effect without a \"read\" step"))
            .hint(tr!("add \"read\" where the client checks whether the job is done, usually right after \"lock\""));
    }
    skip_if_done
}

/// Parses `process` and `shares_token`.
fn process(fields: &Fields, diagnostics: &mut Diagnostics) -> (Option<Arc<str>>, bool) {
    let name = fields.string("process", diagnostics);
    if let Some(name) = name.as_ref().filter(|name| !super::is_valid_name(name.text)) {
        let given = excerpt(name.text);
        diagnostics.add(name.at.clone(), tr!("invalid name \"{given}\"", given)).allowed(super::NAME_RULE.text());
    }
    let shares_token = fields.boolean("shares_token", diagnostics).unwrap_or(false);
    if shares_token && fields.value("process").is_none() {
        diagnostics
            .add(fields.key_range("shares_token"), tr!("`shares_token` requires `process`"))
            .hint(tr!("give the threads the same `process = \"app\"`"));
    }
    (name.map(|name| Arc::from(name.text)), shares_token)
}

/// Parses `cell`. With only one resource, the default is its first cell.
fn cells<'a>(fields: &Fields, resources: &'a [ResourceSettings], diagnostics: &mut Diagnostics) -> Cells<'a> {
    let cells = Cells { resources, own: (resources.len() == 1).then_some(CellId(0)) };
    let Some(input) = fields.string("cell", diagnostics) else { return cells };
    Cells { own: Some(cells.find(&input, diagnostics).unwrap_or_default()), ..cells }
}

/// Parses `redeliver_after` and `deliveries`.
fn redelivery(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Redelivery> {
    let deliveries = fields.integer("deliveries", DELIVERIES, diagnostics);
    if deliveries.is_some() && fields.value("redeliver_after").is_none() {
        diagnostics
            .add(fields.key_range("deliveries"), tr!("`deliveries` requires `redeliver_after`"))
            .hint(tr!("set the delay, such as `redeliver_after = \"30s\"`"));
    }
    let after = fields.span("redeliver_after", Span::ZERO..=YEAR, diagnostics)?;
    Some(Redelivery { after, deliveries: deliveries.map_or(Redelivery::DEFAULT_DELIVERIES, |count| count as u32) })
}
