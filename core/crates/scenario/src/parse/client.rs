//! Parses `[[client]]` tables. A client works on one [cell](locklab_history::CellId) of the resource.

use std::ops::Range;
use std::sync::Arc;

use locklab_application::{Reaction, Redelivery, RedeliveryTiming};
use locklab_history::CellId;
use locklab_history::time::{Span, Time};
use locklab_i18n::tr;
use toml::de::DeTable;

use super::data_steps::Cells;
use super::key::{Key, ValueType, key_names, keywords};
use super::lock::{ParsedLock, wait};
use super::spelling::template;
use super::steps::{self, Steps};
use crate::config::{Diagnostics, Fields};
use crate::resources::has_work;
use crate::rules::{self, limits};
use crate::{ClientSettings, Placeholder, ResourceSettings};

pub(super) const KEYS: &[Key] = &[
    Key::required("name", ValueType::String, || tr!("The client's name.")),
    Key::optional("count", ValueType::Integer(limits::COUNT.range), || {
        tr!("Creates this many clients, named NAME-1, NAME-2 and so on.")
    }),
    Key::optional("process", ValueType::String, || tr!("Clients with the same value are threads of one process.")),
    Key::optional("shares_token", ValueType::Boolean, || {
        tr!("Whether the owner token is stored in a lock object that the threads share.")
    }),
    Key::optional("starts", ValueType::Duration, || tr!("The start time.")),
    Key::optional("runs", ValueType::Integer(limits::RUNS.range), || tr!("How many times to execute the steps.")),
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
    Key::optional("amount", ValueType::Integer(limits::AMOUNT.range), || tr!("The amount to add to a ledger.")),
    Key::optional("operation", ValueType::String, || {
        tr!(
            "A name such as an order number, with placeholders as in a lock key. Clients with the same name are requests for one operation."
        )
    }),
    Key::optional("skip_if_done", ValueType::Boolean, || {
        tr!("Whether to skip the remaining steps if a read shows that this run of the job is already done.")
    }),
    Key::optional("on_acquire_failure", ValueType::Keyword(|| keywords(&ACQUIRE_REACTIONS)), || {
        tr!("The action if the acquire fails.")
    }),
    Key::optional("on_acquire_error", ValueType::Keyword(|| keywords(&ACQUIRE_REACTIONS)), || {
        tr!("The action if the acquire ends with an error or a timeout. The default is `on_acquire_failure`.")
    }),
    Key::optional("on_lock_lost", ValueType::Keyword(|| keywords(&REACTIONS)), || {
        tr!("The action if the client learns that it has lost the lock.")
    }),
    Key::optional("on_write_rejected", ValueType::Keyword(|| keywords(&WRITE_REACTIONS)), || {
        tr!("The action if the guard rejects a write.")
    }),
    Key::optional("write_attempts", ValueType::Integer(limits::WRITE_ATTEMPTS.range), || {
        tr!("The maximum number of writes if rejected writes are retried.")
    }),
    Key::optional("on_resource_timeout", ValueType::Keyword(|| keywords(&REACTIONS)), || {
        tr!("The action if the resource does not respond.")
    }),
    Key::optional("redeliver_after", ValueType::Duration, || {
        tr!("Starts an operation again this long after a crash or a timeout, but never while its worker is running.")
    }),
    Key::optional("visibility_timeout", ValueType::Duration, || {
        tr!("Gives an operation to another worker if it is not finished this long after a delivery.")
    }),
    Key::optional("deliveries", ValueType::Integer(limits::DELIVERIES.range), || {
        tr!("The maximum number of deliveries of one operation, including the first.")
    }),
];

pub(crate) const REACTIONS: [(&str, Reaction); 3] =
    [("stop", Reaction::Stop), ("continue", Reaction::Continue), ("retry", Reaction::Retry)];

/// The reactions to a failed acquisition.
pub(crate) const ACQUIRE_REACTIONS: [(&str, Reaction); 5] =
    [REACTIONS[0], REACTIONS[1], REACTIONS[2], ("unlock", Reaction::Unlock), ("requeue", Reaction::Requeue)];

/// The reactions to a rejected write.
pub(crate) const WRITE_REACTIONS: [(&str, Reaction); 4] =
    [REACTIONS[0], REACTIONS[1], REACTIONS[2], ("restart", Reaction::Restart)];

/// The previously parsed settings that clients depend on.
pub(super) struct Context<'a> {
    /// `None` if `[lock]` is invalid.
    pub(super) lock: Option<&'a ParsedLock>,
    pub(super) resources: &'a [ResourceSettings],
    pub(super) earlier: &'a [ClientSettings],
}

/// Returns the client names that a table declares: `name`, or `name-1`, `name-2`, ... if it has a `count`.
pub(super) fn names(table: &DeTable, at: &Range<usize>) -> Vec<Arc<str>> {
    // `clients` reports the errors.
    let mut ignored = Diagnostics::new("");
    let fields = Fields::new(table, at.clone(), "", &key_names(KEYS), &mut ignored);
    let Some(name) = fields.string("name", &mut ignored) else { return Vec::new() };
    match limits::COUNT.read(&fields, &mut ignored) {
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
        Some(name) => {
            fields.report(rules::client::name(name.text, fields.value("count").is_some()), diagnostics);
        }
        None if fields.value("name").is_none() => fields.report_missing("name", "name = \"A\"", diagnostics),
        None => {}
    }
    // This only reports an invalid `count`. `names` reads the value.
    limits::COUNT.read(&fields, diagnostics);
    let Some(client) = client(&fields, context, diagnostics) else { return Vec::new() };
    let clients = Vec::from_iter(names(table, &at).into_iter().map(|name| ClientSettings { name, ..client.clone() }));
    let conflict =
        clients.iter().find_map(|it| rules::client::shared_operation(it, context.earlier, context.resources));
    fields.report(conflict, diagnostics);
    clients
}

fn client(fields: &Fields, context: &Context, diagnostics: &mut Diagnostics) -> Option<ClientSettings> {
    let default = ClientSettings::default();
    let runs = limits::RUNS.read(fields, diagnostics).map_or(default.runs, |runs| runs as u32);
    let every = limits::EVERY.read(fields, diagnostics).unwrap_or_default();
    if every > Span::ZERO && fields.value("runs").is_none() {
        diagnostics
            .add(fields.key_range("every"), tr!("`every` requires `runs`"))
            .hint(tr!("set the number of iterations, such as `runs = 10`"));
    }
    let cells = cells(fields, context.resources, diagnostics);
    let cell = cells.own.unwrap_or_default();
    let redelivery = redelivery(fields, diagnostics);
    let amount = limits::AMOUNT.read(fields, diagnostics);
    let mode = fields.one_of("mode", &steps::MODES, diagnostics).unwrap_or_default();
    let steps = steps::steps(fields, context.lock, mode, cells, diagnostics);
    let on_acquire_failure =
        fields.one_of("on_acquire_failure", &ACQUIRE_REACTIONS, diagnostics).unwrap_or(default.on_acquire_failure);
    let process = fields.string("process", diagnostics).map(|name| Arc::from(name.text));
    // An unreadable `process` has been reported, and must not be reported as missing too.
    let is_unreadable = process.is_none() && fields.value("process").is_some();
    let shares_token = fields.boolean("shares_token", diagnostics).unwrap_or(default.shares_token) && !is_unreadable;
    let on_lock_lost = fields.one_of("on_lock_lost", &REACTIONS, diagnostics).unwrap_or(default.on_lock_lost);
    let on_write_rejected =
        fields.one_of("on_write_rejected", &WRITE_REACTIONS, diagnostics).unwrap_or(default.on_write_rejected);
    let on_resource_timeout =
        fields.one_of("on_resource_timeout", &REACTIONS, diagnostics).unwrap_or(default.on_resource_timeout);
    let write_attempts = limits::WRITE_ATTEMPTS.read(fields, diagnostics).map(|write_attempts| write_attempts as u32);
    let starts = Time::START + limits::STARTS.read(fields, diagnostics).unwrap_or_default();
    let wait = wait(fields, diagnostics);
    let skip_if_done = fields.boolean("skip_if_done", diagnostics).unwrap_or(default.skip_if_done);
    let has_valid_steps = steps.is_some();
    let Steps { steps, slots: locks } = steps.unwrap_or_default();
    let mut client = ClientSettings {
        name: default.name,
        process,
        shares_token,
        starts,
        runs,
        every,
        steps,
        locks,
        wait: wait.flatten(),
        states_default_wait: false,
        cell,
        amount: amount.unwrap_or(default.amount),
        operation: fields.string("operation", diagnostics).map(|name| template(name.text, context.resources).into()),
        skip_if_done,
        on_acquire_failure,
        on_acquire_error: fields.one_of("on_acquire_error", &ACQUIRE_REACTIONS, diagnostics),
        on_lock_lost,
        on_write_rejected,
        write_attempts,
        on_resource_timeout,
        redelivery,
    };
    if let Some(lock) = context.lock {
        client.state_wait(wait.or(lock.wait), &lock.settings);
    }
    let keys = context.lock.map_or(&[][..], |lock| &lock.settings.keys);
    if has_valid_steps
        && fields.value("cell").is_none()
        && client.keys_in(keys).any(|key| key.has(&Placeholder::OwnCell))
    {
        match rules::key::own_cell(&client, context.resources) {
            Some(cell) => client.cell = cell,
            None => _ = fields.report([rules::key::no_own_cell(&client, context.resources)], diagnostics),
        }
    }
    fields.report(rules::key::count_in_all_runs(&client, keys), diagnostics);
    fields.report(rules::client::settings(&client, amount.is_some(), context.resources), diagnostics);
    has_valid_steps.then_some(client)
}

/// Parses `cell`. With only one resource, the default is its first cell.
fn cells<'a>(fields: &Fields, resources: &'a [ResourceSettings], diagnostics: &mut Diagnostics) -> Cells<'a> {
    let cells = Cells { resources, own: (resources.len() == 1).then_some(CellId(0)) };
    // A duration names no cell, so only `cell` can tell whether it is the work.
    if cells.own.is_none() && has_work(resources) && fields.value("cell").is_none() {
        fields.report_missing("cell", &format!("cell = \"{}\"", resources[0].cells[0]), diagnostics);
    }
    let Some(input) = fields.string("cell", diagnostics) else { return cells };
    Cells { own: Some(cells.find(&input, diagnostics).unwrap_or_default()), ..cells }
}

/// Parses `redeliver_after` or `visibility_timeout`, and `deliveries`.
fn redelivery(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Redelivery> {
    let deliveries = limits::DELIVERIES.read(fields, diagnostics);
    let (timing, limit) = match (fields.value("redeliver_after"), fields.value("visibility_timeout")) {
        (Some(_), None) => (RedeliveryTiming::AfterFailure, limits::REDELIVER_AFTER),
        (None, Some(_)) => (RedeliveryTiming::VisibilityTimeout, limits::VISIBILITY_TIMEOUT),
        (Some(_), Some(_)) => {
            diagnostics
                .add(fields.key_range("redeliver_after"), tr!("use either `redeliver_after` or `visibility_timeout`"))
                .hint(tr!("a visibility timeout also delivers again after a crash or a timeout"));
            return None;
        }
        (None, None) if deliveries.is_some() => {
            diagnostics
                .add(
                    fields.key_range("deliveries"),
                    tr!("`deliveries` requires `redeliver_after` or `visibility_timeout`"),
                )
                .hint(tr!("set the delay, such as `redeliver_after = \"30s\"`"));
            return None;
        }
        (None, None) => return None,
    };
    let deliveries = deliveries.map_or(Redelivery::DEFAULT_DELIVERIES, |count| count as u32);
    Some(Redelivery { timing, after: limit.read(fields, diagnostics)?, deliveries })
}
