//! Models the parts of the Kubernetes API server that leader election uses: Lease objects and resource versions.
//!
//! The server provides only optimistic concurrency control: a `replace` fails if its `resourceVersion` is out of date.
//! It never interprets a Lease's fields or expires a Lease. All timing decisions are made by the clients.
//!
//! # Commands
//!
//! The syntax follows `kubectl`, with the object's fields as arguments:
//!
//! - `get lease NAME` returns alternating field names and values, or nil.
//! - `create lease NAME FIELD=VALUE...` fails with `AlreadyExists`.
//! - `replace lease NAME resourceVersion=N FIELD=VALUE...` fails with `NotFound`, or with `Conflict` if N is stale.
//! - `delete lease NAME` fails with `NotFound`.
//!
//! # Limitations
//!
//! There is one namespace, and there are no watches, admission control or rate limits. The backing etcd is always
//! available. Sources: the Kubernetes API conventions (concurrency control) and the Lease reference.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use locklab_history::time::{LocalClock, LocalTime, Time, span_between};
use locklab_history::wire::{ClientId, Command, Record, RecordValue, Records, Reply};

use super::service::{Delivery, Execution, Service};

/// An API server and its Leases.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Kubernetes {
    leases: BTreeMap<String, Lease>,
    /// The resource version of the latest write: one counter for all objects.
    version: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lease {
    fields: BTreeMap<String, String>,
    /// The resource version of the last write.
    version: u64,
    /// The resource version at which the Lease was created.
    created: u64,
    created_by: Option<ClientId>,
    /// The time of the last write, in microseconds on the server's monotonic clock.
    written: i64,
}

const VERSION_FIELD: &str = "resourceVersion";

/// The time of the last write, as in `managedFields`. Clients never see it: it is only in [`Service::records`].
const WRITTEN_FIELD: &str = "written";

impl Kubernetes {
    fn run(&mut self, now: LocalTime, client: Option<ClientId>, command: &Command) -> Reply {
        let args = command.str_args().unwrap_or_default();
        let [verb, "lease" | "leases", name, ref fields @ ..] = args[..] else {
            return super::unsupported::reply("BadRequest", command);
        };
        match (verb, fields) {
            ("get", []) => self.leases.get(name).map_or(Reply::Nil, Lease::to_reply),
            ("create", fields) => self.create(now, client, name, fields),
            ("replace", fields) => self.replace(now, name, fields),
            ("delete", []) => match self.leases.remove(name) {
                Some(_) => Reply::ok(),
                None => not_found(name),
            },
            _ => super::unsupported::reply("BadRequest", command),
        }
    }

    fn create(&mut self, now: LocalTime, client: Option<ClientId>, name: &str, fields: &[&str]) -> Reply {
        let Some((None, fields)) = parse_fields(fields) else { return bad_fields() };
        if self.leases.contains_key(name) {
            return Reply::Error(format!("AlreadyExists leases \"{name}\" already exists"));
        }
        self.version += 1;
        let version = self.version;
        let lease = Lease { fields, version, created: version, created_by: client, written: now.monotonic };
        let reply = lease.to_reply();
        self.leases.insert(name.to_owned(), lease);
        reply
    }

    fn replace(&mut self, now: LocalTime, name: &str, fields: &[&str]) -> Reply {
        let Some((expected_version, fields)) = parse_fields(fields) else { return bad_fields() };
        let Some(lease) = self.leases.get_mut(name) else { return not_found(name) };
        // Without a version, the update is unconditional.
        if expected_version.is_some_and(|expected_version| expected_version != lease.version) {
            let text = "the object has been modified; please apply your changes to the latest version and try again";
            return Reply::Error(format!("Conflict {text}"));
        }
        self.version += 1;
        (lease.fields, lease.version, lease.written) = (fields, self.version, now.monotonic);
        lease.to_reply()
    }
}

impl Lease {
    fn to_reply(&self) -> Reply {
        let version = (VERSION_FIELD, self.version.to_string());
        let fields = self.fields.iter().map(|(name, value)| (name.as_str(), value.clone()));
        Reply::Array(
            fields.chain([version]).flat_map(|(name, value)| [Reply::bulk(name), Reply::bulk(value)]).collect(),
        )
    }
}

/// Parses `NAME=VALUE` arguments into the optional `resourceVersion` and the other fields.
fn parse_fields(args: &[&str]) -> Option<(Option<u64>, BTreeMap<String, String>)> {
    let mut fields = BTreeMap::new();
    for arg in args {
        let (name, value) = arg.split_once('=')?;
        fields.insert(name.to_owned(), value.to_owned());
    }
    match fields.remove(VERSION_FIELD) {
        Some(version) => Some((Some(version.parse().ok()?), fields)),
        None => Some((None, fields)),
    }
}

fn not_found(name: &str) -> Reply {
    Reply::Error(format!("NotFound leases \"{name}\" not found"))
}

fn bad_fields() -> Reply {
    Reply::Error(
        "BadRequest expected NAME=VALUE fields; resourceVersion must be a number and is only valid with replace".into(),
    )
}

impl Service for Kubernetes {
    fn execute(&mut self, now: LocalTime, client: Option<ClientId>, command: &Command) -> Execution {
        self.run(now, client, command).into()
    }

    fn time_out(&mut self, _now: LocalTime, _client: ClientId) -> Reply {
        Reply::Nil
    }

    fn disconnect(&mut self, _now: LocalTime, _client: ClientId) -> Vec<Delivery> {
        Vec::new()
    }

    fn expire(&mut self, _now: LocalTime) -> Vec<Delivery> {
        Vec::new()
    }

    fn stop(&mut self, _now: LocalTime) {}

    fn restart(&mut self, _now: LocalTime, data_kept: bool) {
        if !data_kept {
            self.leases.clear();
        }
    }

    /// Returns the Leases, with the simulation time of the last write in `written`. The server never expires a Lease,
    /// so the code that tracks lock holders computes the expiry from that field.
    fn records(&self, clock: &LocalClock, now: Time) -> Records {
        let elapsed = |since: i64| span_between(since, clock.read(now).monotonic);
        let records = self.leases.iter().map(|(name, lease)| {
            let mut fields = lease.fields.clone();
            fields.insert(VERSION_FIELD.to_owned(), lease.version.to_string());
            fields.insert(WRITTEN_FIELD.to_owned(), (now - elapsed(lease.written)).to_string());
            let (created_by, generation) = (lease.created_by, lease.created);
            (name.clone(), Record { value: RecordValue::Fields(fields), expires_at: None, created_by, generation })
        });
        records.collect()
    }

    fn hash_state<H: Hasher>(&self, now: LocalTime, hasher: &mut H) {
        let Kubernetes { leases, version } = self;
        (version, leases.len()).hash(hasher);
        // `created` is left out, because it only appears in `records` and so cannot affect a reply.
        for (name, Lease { fields, version, created: _, created_by, written }) in leases {
            (name, fields, version, created_by).hash(hasher);
            (now.monotonic - written).hash(hasher);
        }
    }
}

#[cfg(test)]
mod tests;
