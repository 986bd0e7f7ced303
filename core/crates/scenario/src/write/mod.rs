//! Writes a scenario as TOML: as a file, or as the `--set` overrides that derive it from another scenario.
//!
//! A [`Table`] has an entry even for a key at its default value. The *stated* entries are those that a file must
//! contain. A *section* is a table that `--set NAME.KEY` can address, such as `lock` or the client `A`.

mod client;
mod expect;
mod fault;
mod layout;
mod lock;
mod names;
mod servers;
mod table;

pub use client::{format_steps, step_names};
pub use fault::{format_fault_keys, format_fault_time, format_faults};

use std::fmt;

use locklab_history::Machine;
use locklab_history::time::Time;
use locklab_i18n::Text;
use locklab_locks::LockSpec;

use self::names::Names;
use self::table::{Entry, Table, ToToml};
use super::parse::resource::{DUPLICATE_COSTS, SKIPPED_RUNS, STORES};
use super::rules::limits;
use super::{EditKind, ResourceSettings, ResourceStore, Scenario};

/// A line of a scenario file, for display: `lock.backoff = "2s"`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The name of the table or client. Empty at the top level.
    pub(super) section: String,
    pub(super) key: String,
    /// The value, unless it is a list of tables.
    value: Option<String>,
    /// The machines of a clock or a link.
    pub(super) machines: Vec<Machine>,
}

/// The tables of a scenario file.
struct Document {
    pub root: Table,
    pub servers: Table,
    pub clocks: Table,
    pub lock: Table,
    /// Each table with its name: `resource` or, if there are several, `resource.CELL`.
    pub resources: Vec<(String, Table)>,
    pub third_party: Table,
    pub network: Table,
    pub links: Vec<Table>,
    /// One table for each of [`Scenario::client_groups`], with its name.
    pub clients: Vec<(String, Table)>,
    pub faults: Vec<Table>,
    /// Each table with its header.
    pub expectations: Vec<(String, Table)>,
}

impl Scenario {
    /// Writes a scenario file that parses to this value. Defaults are omitted.
    pub fn to_toml(&self) -> String {
        Document::new(self, None).to_string()
    }

    /// Returns the `--set` keys and values that turn `base` into this scenario, for a run with `lock`.
    ///
    /// The result always includes `fault`. It omits changes that `--set` cannot make, such as adding a client.
    pub fn overrides_from(&self, base: &Scenario, lock: &LockSpec) -> Vec<(String, String)> {
        let (base, changed) = (Document::new(base, Some(lock)), Document::new(self, Some(lock)));
        let mut overrides = Vec::new();
        for ((name, table), (_, base)) in changed.sections().zip(base.sections()) {
            overrides.extend(differences(table, base).map(|(key, value)| (format!("{name}.{key}"), value)));
        }
        let links = changed.links.to_toml().to_string();
        if links != base.links.to_toml().to_string() {
            overrides.push(("network.link".to_owned(), links));
        }
        overrides.push(("fault".to_owned(), changed.faults.to_toml().to_string()));
        overrides.extend(differences(&changed.root, &base.root).map(|(key, value)| (key.to_owned(), value)));
        overrides
    }

    /// Returns the first setting in this scenario's file that `other` lacks, apart from faults.
    pub fn setting_missing_from(&self, other: &Scenario) -> Option<Setting> {
        let (own, other) = (Document::new(self, None), Document::new(other, None));
        let missing = own.sections().zip(other.sections()).find_map(|((section, table), (_, other))| {
            let entry = table.stated().find(|entry| other.stated().all(|kept| kept.key != entry.key))?;
            Some(Setting::new(section, entry))
        });
        missing.or_else(|| (other.links.len() < own.links.len()).then(|| Setting::without_value("network", "link")))
    }

    /// Returns the settings that this scenario's file states. Servers are named as for a run with `lock`.
    pub(super) fn settings(&self, lock: &LockSpec) -> Vec<Setting> {
        let document = Document::new(self, Some(lock));
        // Clocks and links are listed separately, because their settings also record the machines that they name.
        let tables = document.sections().filter(|(name, _)| *name != "clocks").chain([("", &document.root)]);
        let values = tables.flat_map(|(section, table)| table.stated().map(|entry| Setting::new(section, entry)));
        let clocks = document.clocks.stated().zip(&self.servers.clocks);
        let clocks =
            clocks.map(|(entry, (machine, ..))| Setting { machines: vec![*machine], ..Setting::new("clocks", entry) });
        let link = Setting::without_value("network", "link");
        let links = self.network.links.iter();
        let links = links.map(|(from, to, _)| Setting { machines: vec![*from, *to], ..link.clone() });
        let faults = if self.faults.is_empty() { None } else { Some(Setting::without_value("", "fault")) };
        values.chain(clocks).chain(links).chain(faults).collect()
    }
}

impl Setting {
    fn new(section: &str, entry: &Entry) -> Setting {
        Setting { value: Some(entry.value.to_string()), ..Setting::without_value(section, &entry.key) }
    }

    /// Creates the setting for a list of tables such as `[[fault]]`.
    fn without_value(section: &str, key: &str) -> Setting {
        Setting { section: section.to_owned(), key: key.to_owned(), value: None, machines: Vec::new() }
    }

    /// Returns the key as `--set` takes it.
    pub fn name(&self) -> String {
        if self.section.is_empty() { self.key.clone() } else { format!("{}.{}", self.section, self.key) }
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())?;
        self.value.iter().try_for_each(|value| write!(f, " = {value}"))
    }
}

impl Document {
    /// Builds the tables. If the scenario does not specify its servers, their names are the defaults of the `running`
    /// lock, or else of the scenario's own lock.
    pub fn new(scenario: &Scenario, running: Option<&LockSpec>) -> Document {
        let own_lock = scenario.lock.spec();
        let names = Names::from_scenario(scenario, running.or(own_lock.as_ref()));
        Document {
            root: root(scenario),
            servers: servers::servers(&scenario.servers),
            clocks: servers::clocks(&scenario.servers, &names),
            lock: lock::lock(&scenario.lock),
            resources: scenario.resources.iter().map(|each| resource(each, scenario.resources.len() == 1)).collect(),
            third_party: third_party(scenario),
            network: servers::network(&scenario.network),
            links: servers::links(&scenario.network, &names),
            clients: client::clients(scenario),
            faults: scenario.faults.iter().map(|each| fault::fault(each, &names)).collect(),
            expectations: scenario.expectations.iter().map(expect::expectation).collect(),
        }
    }

    /// Iterates over the tables whose keys `--set` addresses as `NAME.KEY`, with their names.
    pub fn sections(&self) -> impl Iterator<Item = (&str, &Table)> {
        self.tables_before_clients().chain(self.clients.iter().map(|(name, table)| (name.as_str(), table)))
    }

    fn tables_before_clients(&self) -> impl Iterator<Item = (&str, &Table)> {
        let resources = self.resources.iter().map(|(name, table)| (name.as_str(), table));
        let first = [("servers", &self.servers), ("clocks", &self.clocks), ("lock", &self.lock)];
        first.into_iter().chain(resources).chain([("third_party", &self.third_party), ("network", &self.network)])
    }
}

impl fmt::Display for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.root)?;
        for (name, table) in self.tables_before_clients().filter(|(_, table)| table.stated().next().is_some()) {
            match name.split_once('.') {
                Some((list, _)) => write!(f, "\n[[{list}]]\n{table}")?,
                None => write!(f, "\n[{name}]\n{table}")?,
            }
        }
        self.links.iter().try_for_each(|table| write!(f, "\n[[network.link]]\n{table}"))?;
        self.clients.iter().try_for_each(|(_, table)| write!(f, "\n[[client]]\n{table}"))?;
        self.faults.iter().try_for_each(|table| write!(f, "\n[[fault]]\n{table}"))?;
        self.expectations.iter().try_for_each(|(header, table)| write!(f, "\n[{header}]\n{table}"))
    }
}

fn root(scenario: &Scenario) -> Table {
    let mut table = Table::default();
    table.add("title", &scenario.title);
    table.add_with_default("question", &scenario.question, &Text::default());
    table.add_with_default("takeaway", &scenario.takeaway, &Text::default());
    table.add_some("source", scenario.source.as_ref());
    table.add_some("seed", scenario.seed.filter(|seed| Some(*seed) != scenario.network.default_seed()));
    table.add_some("time_limit", scenario.time_limit.map(|limit| limit.since(Time::START)));
    table.add_some("liveness_timeout", scenario.liveness_timeout);
    table.add_some("skip_live", scenario.skip_live.as_ref());
    table.add_with_default("ruled_out", edit_names(&scenario.ruled_out), Vec::new());
    table
}

fn edit_names(kinds: &[EditKind]) -> Vec<&'static str> {
    kinds.iter().map(|kind| kind.name()).collect()
}

fn third_party(scenario: &Scenario) -> Table {
    let mut table = Table::default();
    let is_stated = scenario.third_party != crate::ThirdPartySettings::default();
    table.add_some("idempotency_key", is_stated.then_some(scenario.third_party.idempotency_key));
    table
}

fn resource(resource: &ResourceSettings, is_only_one: bool) -> (String, Table) {
    let (mut table, default) = (Table::default(), ResourceSettings::new(resource.kind));
    table.add_with_default("kind", resource.kind.name(), ResourceSettings::default().kind.name());
    table.add_with_default("initial", resource.initial, default.initial);
    match &resource.cells[..] {
        [name] if !is_only_one => table.add("name", name),
        _ => table.add_with_default("cells", &resource.cells, &default.cells),
    }
    match &resource.belongs_to[..] {
        [parent] => table.add("belongs_to", parent),
        _ => table.add_with_default("belongs_to", &resource.belongs_to, &default.belongs_to),
    }
    table.add_some(limits::bound(resource.kind).key, resource.bound);
    table.add_some("unit", resource.unit.as_ref());
    table.add_with_default("unique_index", resource.unique_index, default.unique_index);
    table.add_with_default("states", &resource.states, &default.states);
    table.add_keyword("skipped_run", &SKIPPED_RUNS, resource.skipped_run, default.skipped_run);
    table.add_some("expires_after", resource.expires_after);
    table.add_some("guard", resource.guard.map(|guard| guard.name()));
    table.add_with_default("fence_reads", resource.fence_reads, default.fence_reads);
    table.add_with_default("idempotency_key", resource.idempotency_key, default.idempotency_key);
    let engine = if resource.stored_in == ResourceStore::Database { resource.engine } else { default.engine };
    table.add_keyword("stored_in", &STORES, (resource.stored_in, engine), (default.stored_in, default.engine));
    table.add_with_default("resolution", resource.resolution, default.resolution);
    table.add_keyword("duplicate", &DUPLICATE_COSTS, resource.duplicate, default.duplicate);
    match resource.cells.first() {
        Some(cell) if !is_only_one => (format!("resource.{cell}"), table),
        _ => ("resource".to_owned(), table),
    }
}

/// Iterates over the keys whose values differ from those in `base`, with strings unquoted.
fn differences<'t>(table: &'t Table, base: &'t Table) -> impl Iterator<Item = (&'t str, String)> {
    let differs = |entry: &&Entry| match base.entries.iter().find(|other| other.key == entry.key) {
        Some(other) => other.value.to_string() != entry.value.to_string(),
        None => !entry.is_default,
    };
    // Skip the shorthand `work`. If it changes, so does `steps`, which `--set` accepts for any client.
    table
        .entries
        .iter()
        .filter(differs)
        .filter(|entry| entry.key != "work")
        .map(|Entry { key, value, .. }| (key.as_str(), value.as_str().map_or_else(|| value.to_string(), str::to_owned)))
}
