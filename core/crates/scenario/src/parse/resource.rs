//! Parses the `[resource]` table.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::{Guard, ResourceKind};
use locklab_i18n::tr;

use super::key::{Key, ValueType, keywords};
use crate::config::{Diagnostics, Fields, excerpt, unknown_name};
use crate::{DuplicateCost, ResourceSettings, ResourceStore};

pub(super) const KEYS: &[Key] = &[
    Key::optional("kind", ValueType::Keyword(|| keywords(&KINDS)), || tr!("The type of data.")),
    Key::optional("guard", ValueType::Keyword(|| keywords(&GUARDS)), || {
        tr!("The check that the resource makes on each write.")
    }),
    Key::optional("initial", ValueType::Integer(-MAX_INITIAL..=MAX_INITIAL), || tr!("The initial stock or balance.")),
    Key::optional("cells", ValueType::OneOrMore(&ValueType::String), || {
        tr!("The names of the separate values, such as one per order.")
    }),
    Key::optional("stored_in", ValueType::Keyword(|| keywords(&STORES)), || {
        tr!("The server that stores the resource.")
    }),
    Key::optional("resolution", ValueType::Duration, || tr!("The precision of the timestamp guard.")),
    Key::optional("duplicate", ValueType::Keyword(|| keywords(&DUPLICATE_COSTS)), || {
        tr!("What it costs if two clients do the same work. A design review judges by this.")
    }),
    Key::optional("possible_guards", ValueType::OneOrMore(&ValueType::Keyword(|| keywords(&GUARDS))), || {
        tr!("The guards that a design review may recommend. An empty list means that there can be none.")
    }),
];

pub(crate) const KINDS: [(&str, ResourceKind); 4] = [
    ("register", ResourceKind::Register),
    ("stock", ResourceKind::Stock),
    ("ledger", ResourceKind::Ledger),
    ("job", ResourceKind::Job),
];

pub(crate) const GUARDS: [(&str, Guard); 6] = [
    ("none", Guard::None),
    ("fencing", Guard::Fencing),
    ("version", Guard::Version),
    ("timestamp", Guard::Timestamp),
    ("unique-key", Guard::UniqueKey),
    ("state-machine", Guard::StateMachine),
];

pub(crate) const STORES: [(&str, ResourceStore); 3] =
    [("separate", ResourceStore::Separate), ("redis", ResourceStore::Redis), ("database", ResourceStore::Database)];

pub(crate) const DUPLICATE_COSTS: [(&str, DuplicateCost); 2] =
    [("corrupts-data", DuplicateCost::CorruptsData), ("wastes-work", DuplicateCost::WastesWork)];

const MAX_CELLS: usize = 64;

const MAX_INITIAL: i64 = 1_000_000_000;

/// Parses the table. The default resource is a register.
pub(super) fn resource(fields: Option<Fields>, diagnostics: &mut Diagnostics) -> ResourceSettings {
    let mut settings = ResourceSettings::default();
    if let Some(fields) = &fields {
        let kind = fields.one_of("kind", &KINDS, diagnostics);
        settings = ResourceSettings::new(kind.unwrap_or_default());
        settings.guard = fields.one_of("guard", &GUARDS, diagnostics);
        settings.stored_in = fields.one_of("stored_in", &STORES, diagnostics).unwrap_or_default();
        // Skip `initial` if `kind` is invalid, to avoid a follow-up error.
        if kind.is_some() || fields.value("kind").is_none() {
            settings.initial = initial(settings.kind, fields, diagnostics);
        }
        let cells = cells(fields, diagnostics);
        if !cells.is_empty() {
            settings.cells = cells;
        }
        let range = Span::from_millis(1)..=Span::from_secs(3_600);
        settings.resolution = fields.span("resolution", range, diagnostics).unwrap_or(settings.resolution);
        settings.duplicate = fields.one_of("duplicate", &DUPLICATE_COSTS, diagnostics).unwrap_or_default();
        settings.possible_guards = possible_guards(fields, diagnostics);
        validate_timestamp_guard(&settings, fields, diagnostics);
        if settings.stored_in == ResourceStore::Redis && settings.guard.is_some_and(|guard| guard != Guard::None) {
            diagnostics
                .add(fields.key_range("guard"), tr!("guards are not supported for a resource in Redis"))
                .hint(tr!("remove `guard`; the `atomic` step checks and updates in one Lua script"));
        }
        if settings.stored_in == ResourceStore::Database
            && settings.guard == Some(Guard::UniqueKey)
            && settings.kind != ResourceKind::Job
        {
            diagnostics
                .add(fields.key_range("guard"), tr!("in a database, the `unique-key` guard requires a job resource"))
                .hint(tr!("set `kind = \"job\"`, or use the `version` or `state-machine` guard"));
        }
    }
    settings
}

fn possible_guards(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Vec<Guard>> {
    let mut guards = Vec::new();
    for name in fields.strings("possible_guards", diagnostics)? {
        match GUARDS.iter().find(|(known, _)| *known == name.text) {
            Some((_, Guard::None)) => {}
            Some((_, guard)) => guards.push(*guard),
            None => _ = unknown_name(&name, tr!("guard"), keywords(&GUARDS), diagnostics),
        }
    }
    Some(guards)
}

fn validate_timestamp_guard(settings: &ResourceSettings, fields: &Fields, diagnostics: &mut Diagnostics) {
    let uses_timestamps = settings.guard == Some(Guard::Timestamp);
    if uses_timestamps && settings.stored_in != ResourceStore::Database {
        diagnostics
            .add(fields.key_range("guard"), tr!("the `timestamp` guard requires a resource in a database"))
            .hint(tr!("set `stored_in = \"database\"`"));
    }
    if !uses_timestamps && fields.value("resolution").is_some() {
        diagnostics
            .add(fields.key_range("resolution"), tr!("`resolution` requires the `timestamp` guard"))
            .hint(tr!("set `guard = \"timestamp\"` and `stored_in = \"database\"`"));
    }
}

pub(crate) fn kind_name(kind: ResourceKind) -> &'static str {
    KINDS.iter().find(|(_, known)| *known == kind).map_or("register", |(name, _)| name)
}

fn initial(kind: ResourceKind, fields: &Fields, diagnostics: &mut Diagnostics) -> i64 {
    if fields.value("initial").is_none() {
        return 0;
    }
    let bounds = match kind {
        ResourceKind::Stock => 0..=MAX_INITIAL,
        ResourceKind::Ledger => -MAX_INITIAL..=MAX_INITIAL,
        ResourceKind::Register | ResourceKind::Job => {
            let name = kind_name(kind);
            diagnostics
                .add(fields.key_range("initial"), tr!("a {name} has no initial value", name))
                .hint(tr!("`initial` applies only to a stock or a ledger"));
            return 0;
        }
    };
    fields.integer("initial", bounds, diagnostics).unwrap_or(0)
}

fn cells(fields: &Fields, diagnostics: &mut Diagnostics) -> Vec<Arc<str>> {
    let items = fields.strings("cells", diagnostics).unwrap_or_default();
    let mut cells: Vec<Arc<str>> = Vec::new();
    if items.len() > MAX_CELLS {
        diagnostics
            .add(fields.key_range("cells"), tr!("too many cells"))
            .allowed(tr!("at most {max}", max = MAX_CELLS.to_string()));
    }
    for input in items.iter().take(MAX_CELLS) {
        let given = excerpt(input.text);
        if !super::is_valid_name(input.text) {
            diagnostics.add(input.at.clone(), tr!("invalid name \"{given}\"", given)).allowed(super::NAME_RULE.text());
        } else if cells.iter().any(|cell| **cell == *input.text) {
            diagnostics.add(input.at.clone(), tr!("duplicate cell \"{given}\"", given));
        }
        cells.push(Arc::from(input.text));
    }
    cells
}
