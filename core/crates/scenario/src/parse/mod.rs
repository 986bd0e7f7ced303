//! Parses and validates scenario files. The format is described in `docs/scenario.md`.
//!
//! Parsing continues after an error so that all errors are reported together. A function that finds an invalid value
//! adds a diagnostic and returns `None` or a default.

mod amount;
pub(super) mod client;
mod clock;
mod data_steps;
pub(super) mod expect;
mod fault;
mod ignored;
pub(crate) mod key;
mod kind;
pub(super) mod lock;
mod names;
mod network;
mod parameters;
pub(super) mod resource;
mod schema;
pub(super) mod servers;
mod spelling;
pub(super) mod steps;
mod trigger;

pub use fault::fault_keys;
pub use schema::json_schema;

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use toml::de::DeTable;

use self::client::Context;
use locklab_history::time::Time;
use locklab_i18n::tr;
use locklab_locks::LockSpec;

use self::key::{Key, ValueType, key_names};
use self::lock::ParsedLock;
use self::names::Names;
use super::{ClientSettings, Fault, FileErrors, ResourceSettings, Scenario, Topology};
use crate::config::{Diagnostics, Fields, report_syntax_errors, table, tables};
use crate::resources::mark_timed_jobs;
use crate::rules::limits::{MAX_CLIENTS, MAX_FAULTS};
use crate::rules::{self, limits};
use crate::server_names;

const MAX_FILE_BYTES: usize = 1 << 20;

const KEYS: &[Key] = &[
    Key::required("title", ValueType::Text, || tr!("A short description.")),
    Key::optional("question", ValueType::Text, || tr!("A question to consider before reading the result.")),
    Key::optional("takeaway", ValueType::Text, || tr!("The main conclusion, shown after the result.")),
    Key::optional("source", ValueType::String, || tr!("The origin of the scenario, such as a URL.")),
    Key::optional("seed", ValueType::Integer(SEEDS), || {
        tr!("The random seed for jitter, latency ranges and message loss.")
    }),
    Key::optional("time_limit", ValueType::Duration, || tr!("When the run ends.")),
    Key::optional("liveness_timeout", ValueType::Duration, || {
        tr!("How soon after the last fault a client must acquire the lock.")
    }),
    Key::optional("skip_live", ValueType::Text, || tr!("Disables live runs. The value is the reason.")),
    Key::optional("ruled_out", resource::EDIT_KINDS, || tr!("The edits that a design review must not recommend.")),
    Key::optional("servers", ValueType::Table(servers::KEYS), || {
        tr!("The servers. By default, those that the lock requires.")
    }),
    Key::optional("clocks", ValueType::Map(&ValueType::String), || {
        tr!("The initial clock offset and drift of each machine, such as \"-2s 50ppm\".")
    }),
    Key::required("lock", ValueType::Lock, || tr!("The lock and its parameters.")),
    Key::optional("resource", ValueType::OneOrMore(&ValueType::Table(resource::KEYS)), || {
        tr!("The data that the lock protects.")
    }),
    Key::optional("third_party", ValueType::Table(resource::THIRD_PARTY_KEYS), || {
        tr!("The outside service that `call` steps reach.")
    }),
    Key::required("client", ValueType::Array(&ValueType::Table(client::KEYS)), || tr!("A client that uses the lock.")),
    Key::optional("network", ValueType::Table(network::KEYS), || tr!("The latency and reliability of the network.")),
    Key::optional("fault", ValueType::Array(&ValueType::Fault), || tr!("A fault to inject.")),
    Key::optional("expect", ValueType::Expect, || tr!("The expected results, which make the scenario a test.")),
];

const SEEDS: RangeInclusive<i64> = 0..=i64::MAX;

/// Returns the keys of all tables except `[[fault]]`; for those, see [`fault_keys`].
pub fn file_keys() -> impl Iterator<Item = &'static str> {
    let tables = [
        KEYS,
        servers::KEYS,
        lock::KEYS,
        resource::KEYS,
        client::KEYS,
        network::KEYS,
        network::LINK_KEYS,
        expect::KEYS,
    ];
    tables.into_iter().flat_map(key_names)
}

/// Returns the table that has this key. If several have it, `[lock]` comes first.
pub(crate) fn table_of_key(key: &str) -> Option<&'static str> {
    let tables = [
        ("lock", lock::KEYS),
        ("resource", resource::KEYS),
        ("servers", servers::KEYS),
        ("network", network::KEYS),
        ("client", client::KEYS),
    ];
    tables.into_iter().find(|(_, keys)| key_names(keys).contains(&key)).map(|(table, _)| table)
}

/// Returns the lines that are neither blank nor comments, without their indentation.
fn content_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// Detects a lock definition that was passed as a scenario by mistake. A scenario never starts with one.
fn is_lock_definition(text: &str) -> bool {
    content_lines(text).next().is_some_and(|line| line.ends_with(':')) && content_lines(text).any(|it| it == "acquire:")
}

impl Scenario {
    /// Parses a scenario. `name` is a path or a built-in name such as `expiry/gc-pause`.
    ///
    /// # Errors
    /// Returns all syntax errors or, if there are none, all validation errors. Input is limited to 1 MiB.
    pub fn parse(name: &str, text: &str) -> Result<Scenario, FileErrors> {
        Scenario::parse_for(name, text, &[])
    }

    /// Like [`Scenario::parse`], but validates the lock parameters for the `selected` locks. If that list is empty,
    /// it validates them for the locks that the file names.
    ///
    /// A file without `[servers]` may name those of the selected locks instead of its own lock's, as a replay code of
    /// `locklab compare` does. The scenario then states them, so that its faults are not adapted a second time.
    ///
    /// # Errors
    /// See [`Scenario::parse`].
    pub fn parse_for(name: &str, text: &str, selected: &[&str]) -> Result<Scenario, FileErrors> {
        if text.len() > MAX_FILE_BYTES {
            let mut diagnostics = Diagnostics::new("");
            diagnostics
                .add(0..0, tr!("the file is too large"))
                .allowed(tr!("at most {max} bytes", max = MAX_FILE_BYTES.to_string()));
            return Err(diagnostics.into_errors(name));
        }
        let mut diagnostics = Diagnostics::new(text);
        let (document, errors) = DeTable::parse_recoverable(text);
        if !errors.is_empty()
            && is_lock_definition(text)
            && let Some(section) = text.find("acquire:")
        {
            diagnostics
                .add(section..section + "acquire:".len(), tr!("expected a scenario, found a lock definition"))
                .hint(tr!("specify a scenario, and pass this file with --lock"));
            return Err(diagnostics.into_errors(name));
        }
        if !errors.is_empty() && text.trim_start().starts_with('{') {
            diagnostics
                .add(0..0, tr!("expected a scenario, found JSON"))
                .hint(tr!("scenarios are TOML files; to check a recorded history, use locklab run FILE"));
            return Err(diagnostics.into_errors(name));
        }
        if !errors.is_empty() && is_yaml(text) {
            diagnostics
                .add(0..0, tr!("expected a scenario, found YAML"))
                .hint(tr!("scenarios are TOML files, with lines such as `ttl = \"30s\"`; locklab init writes one"));
            return Err(diagnostics.into_errors(name));
        }
        report_syntax_errors(&errors, &mut diagnostics);
        // Validating a partially parsed document would produce spurious errors.
        if !diagnostics.is_empty() {
            return Err(diagnostics.into_errors(name));
        }
        if let Some(scenario) = scenario(name, document.get_ref(), selected, None, &mut diagnostics) {
            return Ok(scenario);
        }
        server_names::required_by(selected)
            .and_then(|servers| {
                scenario(name, document.get_ref(), selected, Some(servers), &mut Diagnostics::new(text))
            })
            .ok_or_else(|| diagnostics.into_errors(name))
    }
}

/// Returns whether the first line and most others have the form `key: value` or `- item`.
fn is_yaml(text: &str) -> bool {
    let lines = Vec::from_iter(content_lines(text).skip_while(|line| *line == "---"));
    let is_key = |word: &str| !word.is_empty() && word.chars().all(|it| it.is_alphanumeric() || "_-".contains(it));
    let is_entry = |line: &str| line.starts_with("- ") || line.split_once(':').is_some_and(|(key, _)| is_key(key));
    lines.first().is_some_and(|line| is_entry(line))
        && 2 * lines.iter().filter(|line| is_entry(line)).count() > lines.len()
}

/// Decodes the contents of the scenario file `name`.
///
/// # Errors
/// Fails if `bytes` is not valid UTF-8.
pub fn decode<'b>(name: &str, bytes: &'b [u8]) -> Result<&'b str, FileErrors> {
    std::str::from_utf8(bytes).map_err(|error| {
        let valid_prefix = std::str::from_utf8(&bytes[..error.valid_up_to().min(MAX_FILE_BYTES)]).unwrap_or("");
        let mut diagnostics = Diagnostics::new(valid_prefix);
        diagnostics
            .add(valid_prefix.len()..valid_prefix.len(), tr!("the file is not UTF-8 text"))
            .hint(tr!("if it is a scenario in another encoding, such as GBK, save it again as UTF-8"));
        diagnostics.into_errors(name)
    })
}

/// Returns `None` if there are errors. Without `[servers]`, names refer to the `assumed` servers, or else the lock's.
fn scenario(
    name: &str,
    document: &DeTable,
    selected: &[&str],
    assumed: Option<Topology>,
    diagnostics: &mut Diagnostics,
) -> Option<Scenario> {
    let root = Fields::new(document, 0..0, "", &key_names(KEYS), diagnostics);
    root.required("title", "title = \"A pause outlives the lease\"", diagnostics);
    let title = root.text("title", diagnostics);
    let question = root.text("question", diagnostics).unwrap_or_default();
    let takeaway = root.text("takeaway", diagnostics).unwrap_or_default();
    let source = root.string("source", diagnostics).map(|input| input.text.to_owned());
    let seed = root.integer("seed", SEEDS, diagnostics).map(|seed| seed as u64);
    let time_limit = limits::TIME_LIMIT.read(&root, diagnostics).map(|time_limit| Time::START + time_limit);
    let liveness_timeout = limits::LIVENESS_TIMEOUT.read(&root, diagnostics);
    let skip_live = root.text("skip_live", diagnostics);

    let servers_table = root.section("servers", &key_names(servers::KEYS), diagnostics);
    let network_table = root.section("network", &key_names(network::KEYS), diagnostics);

    let mut servers = servers::servers(servers_table.as_ref(), diagnostics);
    let mut resources = resource::resources(&root, servers.topology.as_ref(), diagnostics);
    let third_party = resource::third_party(&root, diagnostics);
    let lock = lock(&root, &resources, diagnostics);
    let topology = servers.topology.clone().or(assumed);
    let (clients, names) = clients(&root, lock.as_ref(), &resources, topology.as_ref(), diagnostics);
    mark_timed_jobs(&mut resources, &clients);
    resource::check_usage(&root, &resources, &clients, diagnostics);
    let network = network::network(network_table, &names, diagnostics);
    if let Some(value) = root.value("clocks")
        && let Some(table) = table(value, diagnostics)
    {
        servers.clocks = clock::clocks(table, &names, diagnostics);
    }
    let names = names.with_standbys(&clients);
    let faults = faults(&root, &names, servers.topology.as_ref(), &clients, time_limit, diagnostics);
    let (expectations, named_locks) = expect::expectations(&root, lock.as_ref(), &names, faults.len(), diagnostics);
    // These checks need every lock that may run: the selected ones, the one in `[lock]`, and those in `[expect.LOCK]`.
    if let Some(lock) = &lock {
        parameters::validate_parameters(lock, &named_locks, selected, diagnostics);
        // `--lock FILE` puts a definition in the place of the lock for which `[servers]` and `wait` were written.
        let has_replaced_lock = !lock.spec.is_built_in() && selected.contains(&&*lock.spec.name);
        let selected = selected.iter().filter_map(|name| locklab_locks::lookup(name));
        let mut specs: Vec<&LockSpec> = selected.collect();
        specs.push(&lock.spec);
        if !has_replaced_lock {
            ignored::keys(&root, "servers", servers.topology.as_ref(), &specs, diagnostics);
            ignored::waits(&root, &specs, diagnostics);
        }
        specs.extend(&named_locks);
        ignored::keys(&root, "lock", servers.topology.as_ref(), &specs, diagnostics);
        ignored::mistyped_commands(&root, servers.topology.as_ref(), &lock.spec, diagnostics);
    }
    servers.topology = topology;
    let scenario = Scenario {
        name: Arc::from(name),
        title: title?,
        question,
        takeaway,
        source,
        seed: seed.or(network.default_seed()),
        time_limit,
        liveness_timeout,
        ruled_out: resource::ruled_out(&root, diagnostics),
        skip_live,
        servers,
        lock: lock?.settings,
        resources,
        third_party,
        clients,
        network,
        faults,
        expectations,
    };
    root.report(rules::key::expanded_count(scenario.expanded_keys().len()), diagnostics);
    root.report(rules::key::distinct_meanings(&scenario), diagnostics);
    diagnostics.is_empty().then_some(scenario)
}

fn lock(root: &Fields, resources: &[ResourceSettings], diagnostics: &mut Diagnostics) -> Option<ParsedLock> {
    let Some(value) = root.value("lock") else {
        report_missing_table("[lock]", diagnostics);
        return None;
    };
    let table = table(value, diagnostics)?;
    // Accept any key here. Lock-specific parameters are validated after the expectations.
    let keys: Vec<&str> = table.keys().map(|key| key.get_ref().as_ref()).collect();
    let fields = Fields::new(table, value.span(), "[lock]", &keys, diagnostics);
    lock::lock(table, &fields, resources, diagnostics)
}

fn report_missing_table(key: &str, diagnostics: &mut Diagnostics) {
    diagnostics.add_missing(0..0, key).hint(tr!("locklab init scenario writes a complete example"));
}

fn clients(
    root: &Fields,
    lock: Option<&ParsedLock>,
    resources: &[ResourceSettings],
    topology: Option<&Topology>,
    diagnostics: &mut Diagnostics,
) -> (Vec<ClientSettings>, Names) {
    let nodes = server_names::available(topology, lock.map(|lock| &lock.spec));
    let Some(value) = root.value("client") else {
        report_missing_table("[[client]]", diagnostics);
        return (Vec::new(), Names::new(Vec::new(), nodes));
    };
    let servers: Vec<_> = server_names::reserved(topology).into_iter().map(|(name, _)| name).collect();
    let mut names: Vec<Arc<str>> = Vec::new();
    let mut settings = Vec::new();
    for (table, at) in tables(value, "client", diagnostics) {
        // The limit is reported once, after the loop.
        if names.len() > MAX_CLIENTS || diagnostics.is_full() {
            break;
        }
        let declared = client::names(table, &at);
        let name = table.get("name").and_then(|name| name.get_ref().as_str()).unwrap_or_default();
        diagnostics.report(&at, rules::client::unique_names(name, &declared, &names, &servers));
        names.extend(declared);
        let had_room = rules::client::standbys(&settings).is_none();
        settings.extend(client::clients(
            table,
            at.clone(),
            &Context { lock, resources, earlier: &settings },
            diagnostics,
        ));
        diagnostics.report(&at, rules::client::standbys(&settings).filter(|_| had_room));
    }
    root.report(rules::client::count(names.len()), diagnostics);
    // If a client failed to parse, ids no longer match positions. Drop all, so that no check looks at the wrong client.
    if settings.len() != names.len() {
        settings.clear();
    }
    (settings, Names::new(names, nodes))
}

fn faults(
    root: &Fields,
    names: &Names,
    topology: Option<&Topology>,
    clients: &[ClientSettings],
    time_limit: Option<Time>,
    diagnostics: &mut Diagnostics,
) -> Vec<Fault> {
    let Some(value) = root.value("fault") else { return Vec::new() };
    let mut faults: Vec<(Fault, Range<usize>)> = Vec::new();
    for (table, at) in tables(value, "fault", diagnostics) {
        if faults.len() > MAX_FAULTS || diagnostics.is_full() {
            break;
        }
        let range = table.get("at").map_or(at.clone(), toml::Spanned::span);
        faults.extend(
            fault::fault(table, at, names, topology, diagnostics).into_iter().map(|fault| (fault, range.clone())),
        );
    }
    root.report(rules::fault::count(faults.len()), diagnostics);
    let (faults, ranges): (Vec<Fault>, Vec<Range<usize>>) = faults.into_iter().unzip();
    if diagnostics.is_empty() {
        for (fault, at) in faults.iter().zip(&ranges) {
            diagnostics.report(at, rules::fault::timing(fault, clients, time_limit));
        }
    }
    faults
}
