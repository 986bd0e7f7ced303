//! Parses the `[resource]` and `[third_party]` tables.

use std::sync::{Arc, LazyLock};

use locklab_history::{Guard, ResourceKind};
use locklab_i18n::tr;
use locklab_servers::database::Engine;

use super::key::{Key, NO_BOUND, ValueType, key_names, keywords};
use super::spelling::cell_or;
use crate::config::{Diagnostics, Fields, Problem, keyword, spelling, tables, unknown_name};
use crate::rules::limits::{MAX_CELLS, MAX_INITIAL};
use crate::rules::{self, limits};
use crate::{
    Bound, ClientSettings, DuplicateCost, EditKind, ResourceSettings, ResourceStore, SkippedRun, ThirdPartySettings,
    Topology,
};

pub(super) const KEYS: &[Key] = &[
    Key::optional("name", ValueType::String, || tr!("The name by which steps refer to the resource.")),
    Key::optional("kind", ValueType::Keyword(|| keywords(&KINDS)), || tr!("The type of data.")),
    Key::optional("guard", ValueType::Keyword(|| keywords(&guards())), || {
        tr!("The check that the resource makes on each write.")
    }),
    Key::optional("fence_reads", ValueType::Boolean, || {
        tr!("Whether the fencing guard also checks and stores the token of a read.")
    }),
    IDEMPOTENCY_KEY,
    Key::optional("initial", ValueType::Integer(-MAX_INITIAL..=MAX_INITIAL), || tr!("The initial stock or balance.")),
    Key::optional("minimum", ValueType::IntegerOrNone(limits::MINIMUM.range), || {
        tr!("The lowest balance that a ledger may have. Required if a client debits it.")
    }),
    Key::optional("limit", ValueType::IntegerOrNone(limits::ROWS.range), || {
        tr!("How many rows there may be. Use 1 for \"only if absent\".")
    }),
    Key::optional("unit", ValueType::Text, || tr!("What the limit counts, such as \"place|places\".")),
    Key::optional("unique_index", ValueType::Boolean, || tr!("Whether a unique index refuses a second row.")),
    Key::optional("states", ValueType::Array(&ValueType::String), || {
        tr!("The initial state of a status, followed by the rival states to which it can change.")
    }),
    Key::optional("skipped_run", ValueType::Keyword(|| keywords(&SKIPPED_RUNS)), || {
        tr!("What becomes of the work of a job's run, or of a queue's message, that has no effect.")
    }),
    Key::optional("expires_after", ValueType::Duration, || tr!("How long a cache entry lasts after it is written.")),
    Key::optional("cells", ValueType::OneOrMore(&ValueType::String), || {
        tr!("The names of the separate values, such as one per order.")
    }),
    Key::optional("belongs_to", ValueType::OneOrMore(&ValueType::String), || {
        tr!("The resource that requests also share if they share this one, such as the room of some bookings.")
    }),
    Key::optional("stored_in", ValueType::Keyword(|| keywords(&STORES)), || {
        tr!("The server that stores the resource.")
    }),
    Key::optional("resolution", ValueType::Duration, || tr!("The precision of the timestamp guard.")),
    Key::optional("duplicate", ValueType::Keyword(|| keywords(&DUPLICATE_COSTS)), || {
        tr!("What it costs if two clients do the same work.")
    }),
];

pub(super) const EDIT_KINDS: ValueType = ValueType::OneOrMore(&ValueType::Keyword(|| keywords(EditKind::all())));

pub(super) const THIRD_PARTY_KEYS: &[Key] = &[IDEMPOTENCY_KEY];

const IDEMPOTENCY_KEY: Key = Key::optional("idempotency_key", ValueType::Boolean, || {
    tr!("Whether a repeated request is recognized by its key, changes nothing, and counts as a success.")
});

static KINDS: LazyLock<Vec<(&str, ResourceKind)>> =
    LazyLock::new(|| ResourceKind::ALL.map(|kind| (kind.name(), kind)).into());

pub(crate) const STORES: [(&str, (ResourceStore, Engine)); 5] = [
    ("separate", (ResourceStore::Separate, Engine::Postgres)),
    ("redis", (ResourceStore::Redis, Engine::Postgres)),
    ("postgresql", (ResourceStore::Database, Engine::Postgres)),
    ("mysql", (ResourceStore::Database, Engine::Mysql)),
    // A synonym comes last, because a value is written with its first keyword.
    ("database", (ResourceStore::Database, Engine::Postgres)),
];

pub(crate) const DUPLICATE_COSTS: [(&str, DuplicateCost); 2] =
    [("corrupts-data", DuplicateCost::CorruptsData), ("wastes-work", DuplicateCost::WastesWork)];

/// The values of `skipped_run`.
pub(crate) const SKIPPED_RUNS: [(&str, SkippedRun); 3] =
    [("lost", SkippedRun::Lost), ("done-by-next", SkippedRun::DoneByNext), ("acceptable", SkippedRun::Acceptable)];

/// Parses `[resource]`, or each `[[resource]]`. The default is one register.
pub(super) fn resources(
    root: &Fields,
    topology: Option<&Topology>,
    diagnostics: &mut Diagnostics,
) -> Vec<ResourceSettings> {
    let mut resources = Vec::new();
    let sections = sections(root, diagnostics);
    for fields in &sections {
        let resource = resource(fields, diagnostics);
        let cell_count = crate::resources::cells(&resources).count() + resource.cells.len();
        if fields.report(rules::resource::cell_count(cell_count), diagnostics) {
            break;
        }
        fields.report(rules::resource::settings(&resource, &resources, topology), diagnostics);
        resources.push(resource);
    }
    let all = resources.clone();
    for (fields, resource) in sections.iter().zip(&mut resources) {
        resource.belongs_to = resource.belongs_to.iter().map(|parent| cell_or(parent, &[], &all).into()).collect();
        fields.report(rules::resource::parents(resource, &all), diagnostics);
    }
    if resources.is_empty() { vec![ResourceSettings::default()] } else { resources }
}

/// Reports a resource that does not suit its `clients`. They are empty if one of them is invalid.
pub(super) fn check_usage(
    root: &Fields,
    resources: &[ResourceSettings],
    clients: &[ClientSettings],
    diagnostics: &mut Diagnostics,
) {
    if !clients.is_empty()
        && let Some((index, problem)) = rules::kind::usage(resources, clients)
    {
        // `resources` has reported the errors in these tables.
        sections(root, &mut Diagnostics::new(""))[index].report([problem], diagnostics);
    }
}

fn sections<'t>(root: &Fields<'t>, diagnostics: &mut Diagnostics) -> Vec<Fields<'t>> {
    let keys = key_names(KEYS);
    match root.value("resource") {
        Some(list) if list.get_ref().is_array() => {
            let tables = tables(list, "resource", diagnostics).into_iter();
            tables.map(|(table, at)| Fields::new(table, at, "[[resource]]", &keys, diagnostics)).collect()
        }
        _ => root.section("resource", &keys, diagnostics).into_iter().collect(),
    }
}

/// Parses `[third_party]`.
pub(super) fn third_party(root: &Fields, diagnostics: &mut Diagnostics) -> ThirdPartySettings {
    let fields = root.section("third_party", &key_names(THIRD_PARTY_KEYS), diagnostics);
    let has_key = fields.map(|fields| fields.boolean("idempotency_key", diagnostics).unwrap_or(false));
    ThirdPartySettings { idempotency_key: has_key == Some(true), is_stated_without_key: has_key == Some(false) }
}

fn resource(fields: &Fields, diagnostics: &mut Diagnostics) -> ResourceSettings {
    let kind = fields.one_of("kind", &KINDS, diagnostics);
    let mut settings = ResourceSettings::new(kind.unwrap_or_default());
    settings.guard = fields.one_of("guard", &guards(), diagnostics);
    (settings.stored_in, settings.engine) = fields.one_of("stored_in", &STORES, diagnostics).unwrap_or_default();
    // Skip these if `kind` is invalid, to avoid follow-up errors.
    if kind.is_some() || fields.value("kind").is_none() {
        settings.initial = initial(settings.kind, fields, diagnostics);
        read_keys_of_kind(&mut settings, fields, diagnostics);
    }
    let cells = cells(fields, diagnostics);
    if !cells.is_empty() {
        settings.cells = cells;
    }
    let parents = fields.strings("belongs_to", diagnostics).unwrap_or_default();
    settings.belongs_to = parents.iter().map(|parent| Arc::from(parent.text)).collect();
    settings.resolution = limits::RESOLUTION.read(fields, diagnostics).unwrap_or(settings.resolution);
    settings.fence_reads = fields.boolean("fence_reads", diagnostics).unwrap_or(settings.fence_reads);
    settings.idempotency_key = fields.boolean("idempotency_key", diagnostics).unwrap_or(settings.idempotency_key);
    settings.duplicate = fields.one_of("duplicate", &DUPLICATE_COSTS, diagnostics).unwrap_or(settings.duplicate);
    if fields.value("resolution").is_some() {
        fields.report(rules::resource::stated_resolution(&settings), diagnostics);
    }
    settings
}

/// Parses the keys that only one kind of resource has.
fn read_keys_of_kind(settings: &mut ResourceSettings, fields: &Fields, diagnostics: &mut Diagnostics) {
    fields.report(fields.keys().into_iter().filter_map(|key| rules::kind::key_suits(key, settings.kind)), diagnostics);
    settings.skipped_run = fields.one_of("skipped_run", &SKIPPED_RUNS, diagnostics).unwrap_or_default();
    match settings.kind {
        ResourceKind::Register
        | ResourceKind::Stock
        | ResourceKind::Work
        | ResourceKind::Job
        | ResourceKind::TimedJob => {}
        ResourceKind::Ledger => settings.bound = bound(settings.kind, fields, diagnostics),
        ResourceKind::Rows => {
            settings.bound = bound(settings.kind, fields, diagnostics);
            settings.unit = fields.text("unit", diagnostics);
            settings.unique_index = fields.boolean("unique_index", diagnostics).unwrap_or(false);
        }
        ResourceKind::Cache => settings.expires_after = limits::EXPIRES_AFTER.read(fields, diagnostics),
        ResourceKind::Status => {
            let states = fields.strings("states", diagnostics).unwrap_or_default();
            settings.states = states.iter().map(|state| Arc::from(state.text)).collect();
        }
    }
}

/// Parses `minimum` or `limit`. An invalid one counts as stated, so that it is not also reported as missing.
fn bound(kind: ResourceKind, fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Bound> {
    let limit = limits::bound(kind);
    let Some(text) = fields.value(limit.key)?.get_ref().as_str() else {
        return Some(limit.read(fields, diagnostics).map_or(Bound::Unbounded, Bound::At));
    };
    if spelling(text, [NO_BOUND]) != NO_BOUND {
        let problem = Problem::at_value(limit.key, tr!("invalid `{key}`", key = limit.key));
        fields.report([problem.allowed(tr!("a number without quotes, or \"none\""))], diagnostics);
    }
    Some(Bound::Unbounded)
}

/// Parses the edits that the file rules out.
pub(super) fn ruled_out(fields: &Fields, diagnostics: &mut Diagnostics) -> Vec<EditKind> {
    let mut kinds = Vec::new();
    for name in fields.strings("ruled_out", diagnostics).unwrap_or_default() {
        match keyword(name.text, EditKind::all()) {
            Some(EditKind::Guard(Guard::None)) => {}
            Some(kind) => kinds.push(*kind),
            None => _ = unknown_name(&name, tr!("edit"), keywords(EditKind::all()), diagnostics),
        }
    }
    kinds
}

fn guards() -> [(&'static str, Guard); Guard::ALL.len()] {
    Guard::ALL.map(|guard| (guard.name(), guard))
}

fn initial(kind: ResourceKind, fields: &Fields, diagnostics: &mut Diagnostics) -> i64 {
    if fields.value("initial").is_none() {
        return 0;
    }
    fields.report(rules::resource::stated_initial(kind), diagnostics);
    limits::initial(kind).and_then(|limit| limit.read(fields, diagnostics)).unwrap_or(0)
}

fn cells(fields: &Fields, diagnostics: &mut Diagnostics) -> Vec<Arc<str>> {
    let mut items = fields.strings("cells", diagnostics).unwrap_or_default();
    if let Some(name) = fields.string("name", diagnostics) {
        if !items.is_empty() {
            diagnostics
                .add(fields.key_range("name"), tr!("`name` and `cells` cannot be used together"))
                .hint(tr!("`name = \"orders\"` is short for `cells = [\"orders\"]`"));
        }
        items.push(name);
    }
    let mut cells: Vec<Arc<str>> = Vec::new();
    fields.report(rules::resource::cell_count(items.len()), diagnostics);
    for input in items.iter().take(MAX_CELLS) {
        diagnostics.report(&input.at, rules::resource::cell_name(input.text, &cells));
        cells.push(Arc::from(input.text));
    }
    cells
}
