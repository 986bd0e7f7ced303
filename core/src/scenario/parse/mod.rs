//! Parses and validates scenario files. The format is described in `docs/scenario.md`.
//!
//! Parsing continues after an error so that all errors are reported together. A function that finds an invalid value
//! adds a diagnostic and returns `None` or a default.

mod amount;
mod client;
mod clock;
mod consistency;
mod expect;
mod fault;
mod kind;
mod lock;
mod names;
mod network;
mod resource;
mod servers;
mod steps;
mod trigger;

pub use fault::fault_keys;
pub(super) use kind::listing_place;
pub use network::SLOWEST;

use std::ops::Range;
use std::sync::Arc;

use toml::de::DeTable;

use self::client::{Around, MOST_CLIENTS};
use self::lock::Lock;
use self::names::Names;
use super::{ClientSetting, Fault, FileErrors, ResourceHome, ResourceSetting, Scenario, Topology};
use crate::config::{Fields, Problems, YEAR, not_toml, short, table, tables};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::NodeId;

const LARGEST: usize = 1 << 20;

const MOST_FAULTS: usize = 100;

const KEYS: [&str; 16] = [
    "title", "question", "lesson", "source", "seed", "until", "within", "not_live", "servers", "clocks", "lock",
    "resource", "client", "network", "fault", "expect",
];

/// Returns the keys of all tables except `[[fault]]`; for those, see [`fault_keys`].
pub fn file_keys() -> impl Iterator<Item = &'static str> {
    let parts: [&[&str]; 7] = [
        &servers::KEYS,
        &lock::KEYS,
        &resource::KEYS,
        &client::KEYS,
        &network::KEYS,
        &network::LINK_KEYS,
        &expect::KEYS,
    ];
    KEYS.into_iter().chain(parts.into_iter().flatten().copied())
}

/// Describes valid names, in English and Chinese.
const NAMES: (&str, &str) =
    ("1 to 24 letters, digits, - and _, beginning with a letter", "1 到 24 个英文字母、数字、- 或 _，以字母开头");

pub(super) fn is_name(text: &str) -> bool {
    text.len() <= 24
        && text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

/// Detects a lock definition that was passed as a scenario by mistake.
fn is_listing(text: &str) -> bool {
    text.lines().any(|line| line.trim_end() == "acquire:")
}

impl Scenario {
    /// Parses a scenario. `name` is a path or a built-in name such as `expiry/gc-pause`.
    ///
    /// # Errors
    /// Returns all syntax errors or, if there are none, all validation errors. Input is limited to 1 MiB.
    pub fn parse(name: &str, text: &str) -> Result<Scenario, FileErrors> {
        Scenario::parse_for(name, text, &[])
    }

    /// Like [`Scenario::parse`], but validates the lock parameters for the `selected` locks instead of those that the
    /// file names. An empty list selects the latter.
    ///
    /// # Errors
    /// See [`Scenario::parse`].
    pub fn parse_for(name: &str, text: &str, playing: &[&str]) -> Result<Scenario, FileErrors> {
        if text.len() > LARGEST {
            let mut problems = Problems::in_text("");
            problems.add(0..0, Text::new("the file is too large", "文件太大")).allowed(tr!(
                "at most {most} bytes",
                "最多 {most} 字节",
                most = LARGEST.to_string()
            ));
            return Err(problems.into_errors(name));
        }
        let mut problems = Problems::in_text(text);
        let (document, errors) = DeTable::parse_recoverable(text);
        if let (false, Some(section)) = (errors.is_empty(), text.find("acquire:").filter(|_| is_listing(text))) {
            problems
                .add(
                    section..section + "acquire:".len(),
                    tr!("expected a scenario, found a lock definition", "这是锁定义文件，不是场景"),
                )
                .hint(tr!(
                    "specify a scenario, and pass this file with --lock",
                    "请指定一个场景，并用 --lock 传入此文件"
                ));
            return Err(problems.into_errors(name));
        }
        if !errors.is_empty() && text.trim_start().starts_with('{') {
            problems.add(0..0, tr!("expected a scenario, found JSON", "这是 JSON，不是场景")).hint(tr!(
                "scenarios are TOML files; to check a recorded history, use locklab check-history FILE",
                "场景是 TOML 文件；要检查历史记录，请使用 locklab check-history FILE"
            ));
            return Err(problems.into_errors(name));
        }
        not_toml(&errors, &mut problems);
        // Validating a partially parsed document would produce spurious errors.
        if !problems.is_empty() {
            return Err(problems.into_errors(name));
        }
        let scenario = scenario(name, document.get_ref(), playing, &mut problems);
        match scenario {
            Some(scenario) if problems.is_empty() => Ok(scenario),
            _ => Err(problems.into_errors(name)),
        }
    }

    /// Like [`Scenario::parse`], for raw file contents.
    ///
    /// # Errors
    /// Also fails if `bytes` is not valid UTF-8.
    pub fn parse_bytes(name: &str, bytes: &[u8]) -> Result<Scenario, FileErrors> {
        match std::str::from_utf8(bytes) {
            Ok(text) => Scenario::parse(name, text),
            Err(error) => {
                let good = std::str::from_utf8(&bytes[..error.valid_up_to().min(LARGEST)]).unwrap_or("");
                let mut problems = Problems::in_text(good);
                problems
                    .add(good.len()..good.len(), Text::new("invalid UTF-8", "无效的 UTF-8"))
                    .hint(tr!("a scenario is a TOML file", "场景是一个 TOML 文件"));
                Err(problems.into_errors(name))
            }
        }
    }
}

fn scenario(name: &str, document: &DeTable, playing: &[&str], problems: &mut Problems) -> Option<Scenario> {
    let root = Fields::open(document, 0..0, "", &KEYS, problems);
    root.needed("title", "title = \"A pause outlives the lease\"", problems);
    let title = root.text("title", problems);
    let question = root.text("question", problems).unwrap_or_default();
    let lesson = root.text("lesson", problems).unwrap_or_default();
    let source = root.word("source", problems).map(|word| word.text.to_owned());
    let seed = root.number("seed", 0..=i64::MAX, problems).map(|seed| seed as u64);
    let until = root.span("until", Span(1)..=YEAR, problems).map(|until| Time::START + until);
    let within = root.span("within", Span(1)..=YEAR, problems);
    let not_live = root.text("not_live", problems);

    let servers_table = root.section("servers", &servers::KEYS, problems);
    let resource_table = root.section("resource", &resource::KEYS, problems);
    let network_table = root.section("network", &network::KEYS, problems);

    let mut servers = servers::servers(servers_table, problems);
    let home = resource_table.as_ref().map(|fields| fields.key_at("home")).unwrap_or(0..0);
    let resource = resource::resource(resource_table, problems);
    if resource.home == ResourceHome::Database && servers.topology != Some(Topology::Database) {
        consistency::resource_needs_database(home.clone(), problems);
    }
    if resource.home == ResourceHome::Redis {
        consistency::resource_needs_redis(servers.topology.as_ref(), home, problems);
    }
    let lock = lock(&root, &resource, problems);
    let (clients, names) = clients(&root, lock.as_ref(), &resource, servers.topology.as_ref(), problems);
    let network = network::network(network_table, &names, problems);
    if let Some(value) = root.value("clocks")
        && let Some(table) = table(value, problems)
    {
        servers.clocks = clock::clocks(table, &names, problems);
    }
    let faults = faults(&root, &names, servers.topology.as_ref(), &clients, until, problems);
    let (expectations, others) = expect::expectations(&root, lock.as_ref(), &names, faults.len(), problems);
    if let Some(lock) = &lock {
        kind::parameters_suit(lock, &others, playing, problems);
    }
    Some(Scenario {
        name: Arc::from(name),
        title: title?,
        question,
        lesson,
        source,
        seed,
        until,
        within,
        not_live,
        servers,
        lock: lock?.setting,
        resource,
        clients,
        network,
        faults,
        expectations,
    })
}

fn lock(root: &Fields, resource: &ResourceSetting, problems: &mut Problems) -> Option<Lock> {
    let Some(value) = root.value("lock") else {
        root.missing("[lock]", "[lock]", problems);
        return None;
    };
    let table = table(value, problems)?;
    // Accept any key here. Lock-specific parameters are validated after the expectations.
    let keys: Vec<&str> = table.keys().map(|key| key.get_ref().as_ref()).collect();
    let fields = Fields::open(table, value.span(), "[lock]", &keys, problems);
    lock::lock(table, &fields, &resource.cells, problems)
}

fn clients(
    root: &Fields,
    lock: Option<&Lock>,
    resource: &ResourceSetting,
    topology: Option<&Topology>,
    problems: &mut Problems,
) -> (Vec<ClientSetting>, Names) {
    let Some(value) = root.value("client") else {
        root.missing("[[client]]", "[[client]]", problems);
        return (Vec::new(), Names::new(Vec::new(), nodes(topology)));
    };
    let nodes = nodes(topology);
    let mut names: Vec<Arc<str>> = Vec::new();
    let mut settings = Vec::new();
    for (table, at) in tables(value, "client", problems) {
        // The limit is reported once, after the loop.
        if names.len() > MOST_CLIENTS || problems.is_full() {
            break;
        }
        for name in client::names(table, &at) {
            let taken = names.contains(&name) || nodes.iter().any(|(node, _)| *node == name);
            if taken {
                let name = short(&name);
                problems
                    .add(at.clone(), tr!("the name \"{name}\" is already in use", "名称 \"{name}\" 已被使用", name));
            }
            names.push(name);
        }
        settings.extend(client::clients(table, at, &Around { lock, resource }, problems));
    }
    if names.len() > MOST_CLIENTS {
        problems.add(root.key_at("client"), Text::new("too many clients", "客户端太多")).allowed(tr!(
            "at most {most}",
            "最多 {most} 个",
            most = MOST_CLIENTS.to_string()
        ));
    }
    // If a client failed to parse, ids no longer match positions in the list.
    if settings.len() != names.len() {
        settings.clear();
    }
    (settings, Names::new(names, nodes))
}

/// Returns the server names and ids. Without an explicit topology, the names of every default topology are valid.
fn nodes(topology: Option<&Topology>) -> Vec<(Arc<str>, NodeId)> {
    let numbered =
        |names: Vec<Arc<str>>| names.into_iter().zip(0..).map(|(name, id)| (name, NodeId(id))).collect::<Vec<_>>();
    match topology {
        Some(topology) => numbered(topology.names()),
        None => {
            let mut nodes = numbered(Topology::Single.names());
            nodes.extend(numbered(Topology::Independent { nodes: 5 }.names()));
            for service in
                [Topology::ZooKeeper, Topology::Etcd, Topology::Kubernetes, Topology::Consul, Topology::Database]
            {
                nodes.extend(numbered(service.names()));
            }
            nodes
        }
    }
}

fn faults(
    root: &Fields,
    names: &Names,
    topology: Option<&Topology>,
    clients: &[ClientSetting],
    until: Option<Time>,
    problems: &mut Problems,
) -> Vec<Fault> {
    let Some(value) = root.value("fault") else { return Vec::new() };
    let mut faults: Vec<(Fault, Range<usize>)> = Vec::new();
    for (table, at) in tables(value, "fault", problems) {
        if faults.len() > MOST_FAULTS || problems.is_full() {
            break;
        }
        let place = table.get("at").map_or(at.clone(), toml::Spanned::span);
        faults
            .extend(fault::fault(table, at, names, topology, problems).into_iter().map(|fault| (fault, place.clone())));
    }
    if faults.len() > MOST_FAULTS {
        problems.add(root.key_at("fault"), Text::new("too many faults", "故障太多")).allowed(tr!(
            "at most {most}",
            "最多 {most} 个",
            most = MOST_FAULTS.to_string()
        ));
    }
    if problems.is_empty() {
        consistency::faults(&faults, clients, until, problems);
    }
    faults.into_iter().map(|(fault, _)| fault).collect()
}
//@ LARGEST MAX_FILE_BYTES, NAMES NAME_RULE, is_name is_valid_name, is_listing is_lock_definition, playing selected, good valid_prefix, place range, others named_locks
//@ problems diagnostics, word input, most max, MOST_FAULTS MAX_FAULTS
