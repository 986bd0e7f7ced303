//! Live runs against a local single-member etcd.
//!
//! Each model command maps to one gateway request. The server assigns the lease ids. Keys can expire later than in the
//! model: the leader checks leases twice per second, and a new leader extends them by its election timeout.

mod gateway;
#[cfg(test)]
mod tests;
mod translate;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command as Program;

use locklab_core::servers::etcd::{Operation, Request};
use locklab_core::servers::{Delivery, Outcome};
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, Command, Record, RecordValue, Records, Reply};
use serde_json::{Value, json};

use crate::deadline::PATIENCE;
use crate::driver::service::RealService;
use crate::error::{LiveError, SystemOperation};
use crate::process::ports::free_port;
use crate::process::server::{ServerProcess, on_path};
use gateway::{Said, Stream, ask};
use translate::{Entry, encoded, integer, number};

/// The maximum delay from a lease's expiry to the deletion of its keys.
const LATE: Span = Span::from_millis(1_000);
/// The same delay after a restart, which includes the election timeout.
const LATER: Span = Span::from_millis(2_500);
/// The polling interval while a lease is overdue.
const LOOK: Span = Span::from_millis(10);

/// The installed `etcd` binary.
#[derive(Clone, Debug)]
pub struct EtcdProgram {
    path: PathBuf,
}

impl EtcdProgram {
    /// Searches `PATH`.
    pub fn find() -> Result<EtcdProgram, LiveError> {
        let missing = LiveError::NotInstalled { server: "etcd", packages: "etcd-server" };
        Ok(EtcdProgram { path: on_path("etcd").ok_or(missing)? })
    }

    /// Returns the name and version, such as `etcd 3.4.23`.
    pub fn version(&self) -> Result<String, LiveError> {
        let output = Program::new(&self.path).arg("--version").output();
        let output = output.map_err(LiveError::system(SystemOperation::Spawn("etcd")))?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let number = text.lines().find_map(|line| line.strip_prefix("etcd Version: "));
        Ok(format!("etcd {}", number.unwrap_or("(unknown version)").trim()))
    }
}

/// A running (or crashed) etcd.
#[derive(Debug)]
pub struct Etcd {
    program: EtcdProgram,
    version: String,
    data: PathBuf,
    address: SocketAddr,
    peer: SocketAddr,
    process: ServerProcess,
    leases: BTreeMap<u64, Lease>,
    /// The last snapshot.
    keys: BTreeMap<String, Entry>,
    /// The most recent lease of each key, including deleted keys.
    hung: BTreeMap<String, u64>,
    watches: Vec<Watch>,
}

/// The driver's estimate of a lease's state.
#[derive(Clone, Copy, Debug)]
struct Lease {
    length: Span,
    /// The earliest expiry and the slack after it. `None` from a restart until the next snapshot.
    ends: Option<(Time, Span)>,
}

/// A delete watch on a key that was created at or before `revision`.
#[derive(Debug)]
struct Watch {
    client: ClientId,
    key: String,
    revision: u64,
    stream: Stream,
}

impl Etcd {
    /// Starts a server that keeps its data in the given directory.
    pub fn start(dir: &Path) -> Result<Etcd, LiveError> {
        let program = EtcdProgram::find()?;
        let at = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let mut etcd = Etcd {
            version: program.version()?,
            program,
            data: dir.join("data"),
            address: at(free_port()?),
            peer: at(free_port()?),
            process: ServerProcess::new("etcd", dir.join("log")),
            leases: BTreeMap::new(),
            keys: BTreeMap::new(),
            hung: BTreeMap::new(),
            watches: Vec::new(),
        };
        etcd.launch()?;
        Ok(etcd)
    }

    fn launch(&mut self) -> Result<(), LiveError> {
        let (address, peer) = (self.address, format!("http://{}", self.peer));
        let client = format!("http://{address}");
        let mut command = Program::new(&self.program.path);
        command.args(["--name", "locklab", "--log-level", "error", "--data-dir"]).arg(&self.data);
        command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
        command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
        command.args(["--initial-cluster", &format!("locklab={peer}")]);
        // A linearizable read succeeds only after a leader is elected.
        let everything = everything();
        self.process.launch(&mut command, |_| matches!(ask(address, "/v3/kv/range", &everything), Ok(Said::Yes(_))))
    }

    fn ask(&self, path: &str, question: &Value) -> Result<Said, LiveError> {
        ask(self.address, path, question).map_err(LiveError::connection(self.address))
    }

    fn grant(&mut self, now: Time, seconds: i64) -> Result<Reply, LiveError> {
        let answer = match self.ask("/v3/lease/grant", &json!({ "TTL": seconds.to_string() }))? {
            Said::Yes(answer) => answer,
            Said::No(code, message) => return Ok(translate::refusal(code, &message)),
        };
        let (lease, seconds) = (number(&answer, "ID"), number(&answer, "TTL"));
        let length = Span::from_secs(seconds);
        self.leases.insert(lease, Lease { length, ends: Some((now + length, LATE)) });
        Ok(Reply::Array(vec![Reply::bulk(lease.to_string()), integer(seconds)]))
    }

    fn keep_alive(&mut self, now: Time, lease: u64) -> Result<Reply, LiveError> {
        let answer = match self.ask("/v3/lease/keepalive", &json!({ "ID": lease.to_string() }))? {
            Said::Yes(answer) => answer,
            Said::No(code, message) => return Ok(translate::refusal(code, &message)),
        };
        // The response for an expired lease has no TTL.
        let seconds = answer.get("result").map_or(0, |result| number(result, "TTL"));
        if seconds == 0 {
            return Ok(translate::refusal(5, "requested lease not found"));
        }
        if let Some(lease) = self.leases.get_mut(&lease) {
            lease.ends = Some((now + lease.length, LATE));
        }
        Ok(integer(seconds))
    }

    fn single(&self, operation: Operation<'_>) -> Result<Reply, LiveError> {
        let (path, _, question) = translate::operation(operation);
        Ok(match self.ask(path, &question)? {
            Said::Yes(answer) => translate::reply(operation, &answer, revision(&answer)),
            Said::No(code, message) => translate::refusal(code, &message),
        })
    }

    fn transact(
        &self,
        key: &str,
        created: u64,
        then: &[Operation<'_>],
        otherwise: &[Operation<'_>],
    ) -> Result<Reply, LiveError> {
        let branch = |operations: &[Operation<'_>]| -> Vec<Value> {
            let asked = operations.iter().map(|operation| translate::operation(*operation));
            asked.map(|(_, name, question)| json!({ name: question })).collect()
        };
        let compare = json!({
            "key": encoded(key), "target": "CREATE", "result": "EQUAL", "create_revision": created.to_string(),
        });
        let question = json!({ "compare": [compare], "success": branch(then), "failure": branch(otherwise) });
        let answer = match self.ask("/v3/kv/txn", &question)? {
            Said::Yes(answer) => answer,
            Said::No(code, message) => return Ok(translate::refusal(code, &message)),
        };
        let succeeded = answer.get("succeeded").and_then(Value::as_bool).unwrap_or(false);
        let done = if succeeded { then } else { otherwise };
        let responses = answer.get("responses").and_then(Value::as_array).cloned().unwrap_or_default();
        let mut replies = vec![Reply::Integer(i64::from(succeeded))];
        for (operation, response) in done.iter().zip(&responses) {
            // Each response is wrapped in an object with one field, such as `response_put`.
            let inner = response.as_object().and_then(|object| object.values().next()).unwrap_or(&Value::Null);
            replies.push(translate::reply(*operation, inner, revision(&answer)));
        }
        Ok(Reply::Array(replies))
    }

    fn watch(&mut self, client: ClientId, key: &str, since: u64) -> Result<Outcome, LiveError> {
        let unreachable = LiveError::connection(self.address);
        let create = json!({ "key": encoded(key), "start_revision": since.to_string(), "filters": ["NOPUT"] });
        let stream = Stream::open(self.address, "/v3/watch", &json!({ "create_request": create }));
        let mut watch = Watch { client, key: key.to_owned(), revision: since, stream: stream.map_err(unreachable)? };
        // The first message confirms that the watch was created.
        watch.stream.line(PATIENCE).map_err(LiveError::connection(self.address))?;
        let stands = match self.ask("/v3/kv/range", &json!({ "key": encoded(key) }))? {
            Said::Yes(answer) => answer.pointer("/kvs/0").map(Entry::read).is_some_and(|entry| watch.waits_for(&entry)),
            Said::No(..) => false,
        };
        if stands {
            self.watches.push(watch);
            return Ok(Outcome::Blocked { timeout: None });
        }
        Ok(Outcome::Reply(watch.event().map_err(LiveError::connection(self.address))?))
    }

    /// Restarts the expiry estimates that a server restart invalidated.
    fn count(&mut self, now: Time) {
        for lease in self.leases.values_mut().filter(|lease| lease.ends.is_none()) {
            lease.ends = Some((now + lease.length, LATER));
        }
    }
}

impl Watch {
    /// Returns `false` if the key has been deleted and recreated.
    fn waits_for(&self, entry: &Entry) -> bool {
        (1..=self.revision).contains(&entry.created)
    }

    /// Waits for the delete event. Call this only after the key has been deleted.
    fn event(&mut self) -> io::Result<Reply> {
        let late = || io::Error::new(io::ErrorKind::TimedOut, format!("no delete event for {}", self.key));
        loop {
            let line = self.stream.line(PATIENCE)?.ok_or_else(late)?;
            let events = line.pointer("/result/events").and_then(Value::as_array);
            if events.is_some_and(|events| events.iter().any(|event| event.get("type").is_some())) {
                return Ok(Reply::Array(vec![Reply::bulk("DELETE"), Reply::bulk(&self.key)]));
            }
        }
    }
}

impl RealService for Etcd {
    fn name(&self) -> String {
        self.version.clone()
    }

    fn process_ids(&self) -> Vec<u32> {
        self.process.id().into_iter().collect()
    }

    fn execute(&mut self, now: Time, client: Option<ClientId>, command: &Command) -> Result<Outcome, LiveError> {
        let words = command.texts().unwrap_or_default();
        let reply = match (Request::read(&words), client) {
            (None, _) | (Some(Request::Watch { .. }), None) => {
                translate::refusal(3, &format!("not understood: {command}"))
            }
            (Some(Request::Watch { key, revision }), Some(client)) => return self.watch(client, key, revision),
            (Some(Request::Grant { seconds }), _) => self.grant(now, seconds)?,
            (Some(Request::KeepAlive { lease }), _) => self.keep_alive(now, lease)?,
            (Some(Request::Revoke { lease }), _) => {
                match self.ask("/v3/lease/revoke", &json!({ "ID": lease.to_string() }))? {
                    Said::Yes(_) => Reply::ok(),
                    Said::No(code, message) => translate::refusal(code, &message),
                }
            }
            (Some(Request::Single(operation)), _) => self.single(operation)?,
            (Some(Request::Transaction { key, created, then, otherwise }), _) => {
                self.transact(key, created, &then, &otherwise)?
            }
        };
        Ok(Outcome::Reply(reply))
    }

    fn may_remove(&self, command: &Command, key: &str) -> bool {
        let deletes = |operation: &Operation<'_>| *operation == Operation::Delete { key };
        match Request::read(&command.texts().unwrap_or_default()) {
            Some(Request::Revoke { lease }) => self.hung.get(key) == Some(&lease),
            Some(Request::Single(operation)) => deletes(&operation),
            Some(Request::Transaction { then, otherwise, .. }) => then.iter().chain(&otherwise).any(deletes),
            _ => false,
        }
    }

    fn ends_with_connection(&self, _key: &str) -> bool {
        false
    }

    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError> {
        let (told, waiting): (Vec<Watch>, Vec<Watch>) = std::mem::take(&mut self.watches)
            .into_iter()
            .partition(|watch| !self.keys.get(&watch.key).is_some_and(|entry| watch.waits_for(entry)));
        self.watches = waiting;
        let deliveries = told.into_iter().map(|mut watch| {
            let message = watch.event().map_err(LiveError::connection(self.address))?;
            Ok(Delivery { client: watch.client, message, answers: true })
        });
        deliveries.collect()
    }

    fn time_out(&mut self, client: ClientId) -> Result<Reply, LiveError> {
        self.disconnect(client)?;
        Ok(Reply::Nil)
    }

    /// Cancels the client's watches. Its leases and keys remain.
    fn disconnect(&mut self, client: ClientId) -> Result<(), LiveError> {
        self.watches.retain(|watch| watch.client != client);
        Ok(())
    }

    fn records(&mut self, now: Time) -> Result<Records, LiveError> {
        self.count(now);
        let answer = match self.ask("/v3/kv/range", &everything())? {
            Said::Yes(answer) => answer,
            Said::No(_, reply) => return Err(LiveError::Refused { server: self.address.to_string(), reply }),
        };
        let entries = answer.get("kvs").and_then(Value::as_array).into_iter().flatten().map(Entry::read);
        self.keys = entries.map(|entry| (entry.key.clone(), entry)).collect();
        self.hung.extend(self.keys.values().map(|entry| (entry.key.clone(), entry.lease)));
        let soon = now + LOOK + LOOK;
        let records = self.keys.iter().map(|(key, entry)| {
            let ends = self.leases.get(&entry.lease).and_then(|lease| lease.ends);
            let gone_at = ends.map(|(ends, late)| (ends + late).max(soon));
            let value = RecordValue::Text(entry.value.clone());
            (key.clone(), Record { value, gone_at, created_by: None, created: entry.created })
        });
        Ok(records.collect())
    }

    fn due(&self, now: Time) -> Option<Time> {
        let hung = self.keys.values().filter_map(|entry| self.leases.get(&entry.lease)?.ends);
        hung.map(|(ends, _)| if ends > now { ends } else { now + LOOK }).min()
    }

    fn crash(&mut self) {
        self.watches.clear();
        self.process.crash();
    }

    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        if !data_kept {
            self.leases.clear();
            fs::remove_dir_all(&self.data).map_err(LiveError::temp_file(&self.data))?;
        }
        self.launch()?;
        for lease in self.leases.values_mut() {
            lease.ends = None;
        }
        Ok(())
    }
}

/// Builds a range request for all keys.
fn everything() -> Value {
    json!({ "key": encoded([0]), "range_end": encoded([0]) })
}

/// Returns the store revision from a response header.
fn revision(answer: &Value) -> u64 {
    answer.get("header").map_or(0, |header| number(header, "revision"))
}
//@ LATE EXPIRY_SLACK, LATER RESTART_EXPIRY_SLACK, LOOK POLL_INTERVAL, Etcd.hung key_leases, hung expiries, length ttl, ends expiry, everything all_keys, ask call, question request, answer body, asked requests, done executed, stands exists, count restart_lease_timers, waits_for matches, Watch.event await_deletion, event.late timed_out, late slack, words args, told fired, unreachable to_error
