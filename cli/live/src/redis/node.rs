//! The driver's view of one Redis server: its process, clock, key observer and replication state.
//!
//! Replication offsets count bytes since the start of the run and, unlike the server's offsets, survive restarts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant as RealInstant};

use locklab_core::history::KeyChange;
use locklab_core::sim::{Change, Instant};
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply};

use super::endpoint::Access;
use super::guard::{Guard, keys_under};
use super::observer::{Observer, Scope};
use super::server::{RedisServer, follow};
use crate::clock::source::{Pace, calendar};
use crate::deadline::PATIENCE;
use crate::error::{LiveError, SystemOperation};
use crate::proxy::connection::Connection;
use crate::proxy::relay::{Gate, Relay};

/// The number of `TIME` round trips used to estimate an external server's clock offset.
const QUESTIONS_OF_TIME: u32 = 5;

/// A local or external Redis server.
#[derive(Debug)]
pub struct Node {
    access: Access,
    /// `None` for an external server.
    process: Option<RedisServer>,
    /// The driver's own connection. `None` while the server is down.
    connection: Option<Connection>,
    observer: Observer,
    /// Present only for an external server.
    guard: Option<Guard>,
    /// The server's clock minus this machine's, in microseconds, excluding injected faults.
    ahead: i64,
    /// The server's replication offset minus the run's.
    base: i64,
    /// The most recently read replication offset.
    offset: u64,
    /// The key changes in the replication stream, used to attribute keys on replicas.
    journal: Vec<Carried>,
    following: Option<Following>,
}

/// A key change and the replication offset just after it.
#[derive(Clone, Debug)]
struct Carried {
    upto: u64,
    key: Arc<str>,
    change: KeyChange,
    by: Option<ClientId>,
}

/// A replica's link to its master.
#[derive(Debug)]
struct Following {
    master: NodeId,
    relay: Relay,
    /// The relay's byte count minus the run's replication offset.
    zero: i64,
    /// The offset up to which the stream has been released and applied.
    applied: u64,
}

impl Node {
    /// Wraps a server that the run started.
    pub fn own(server: RedisServer, pace: &Pace) -> Result<Node, LiveError> {
        let clock_runs = matches!(pace, Pace::Wall { .. });
        Node::new(Access::own(server.address()), Some(server), Observer::new(Scope::All, clock_runs))
    }

    /// Connects to an external server. Only `keys` and the keys of later commands are observed.
    pub fn named(access: Access, prefix: String, keys: BTreeSet<String>) -> Result<Node, LiveError> {
        let guard = Guard::new(&prefix);
        let mut node = Node::new(access, None, Observer::new(Scope::Under { prefix, keys }, true))?;
        let ahead = node.measure_clock_offset()?;
        Ok(Node { guard: Some(guard), ahead, ..node })
    }

    /// Returns the command to forward. On an external server, this checks and tracks its keys and guards its script.
    pub fn admit(&mut self, command: &Command) -> Result<Command, LiveError> {
        if let Scope::Under { prefix, keys } = &mut self.observer.scope {
            keys.extend(keys_under(prefix, command)?);
        }
        Ok(self.guard.as_mut().map_or_else(|| command.clone(), |guard| guard.guarded(command)))
    }

    fn new(access: Access, process: Option<RedisServer>, observer: Observer) -> Result<Node, LiveError> {
        let connection = Some(access.connect()?);
        Ok(Node {
            access,
            process,
            connection,
            observer,
            guard: None,
            ahead: 0,
            base: 0,
            offset: 0,
            journal: Vec::new(),
            following: None,
        })
    }

    /// Returns the process id of a running local server.
    pub fn process_id(&self) -> Option<u32> {
        self.process.as_ref().and_then(RedisServer::process_id)
    }

    pub fn access(&self) -> &Access {
        &self.access
    }

    /// Sets the server's clock to its simulated time or, on the wall clock, to its simulated offset.
    pub fn turn(&mut self, at: Instant<'_>, pace: &Pace) {
        self.observer.epoch = pace.epoch() + self.ahead;
        let Some(clock) = self.process.as_ref().and_then(RedisServer::clock) else { return };
        match pace {
            Pace::Virtual { epoch } => clock.freeze(epoch + at.local().wall),
            Pace::Wall { .. } => clock.set_offset(at.clock.error(at.now)),
        }
    }

    /// Estimates the clock offset in microseconds, from the sample with the shortest round trip.
    fn measure_clock_offset(&mut self) -> Result<i64, LiveError> {
        let mut quickest = (i64::MAX, 0);
        for _ in 0..QUESTIONS_OF_TIME {
            let asked = calendar();
            let reply = self.command(&["TIME"])?;
            let answered = calendar();
            let Reply::Array(parts) = &reply else {
                return Err(LiveError::Refused { server: self.access.to_string(), reply: reply.to_string() });
            };
            let parts: Vec<i64> = parts.iter().filter_map(|part| part.text()?.parse().ok()).collect();
            let &[seconds, micros] = parts.as_slice() else { continue };
            let shown = seconds.saturating_mul(1_000_000).saturating_add(micros);
            quickest = quickest.min((answered - asked, shown.saturating_sub(asked.midpoint(answered))));
        }
        Ok(quickest.1)
    }

    /// Like [`run`](Self::run), for a list of arguments.
    pub fn command(&mut self, words: &[&str]) -> Result<Reply, LiveError> {
        self.run(&Command::new(words))
    }

    /// Runs a command on the driver's connection.
    pub fn run(&mut self, command: &Command) -> Result<Reply, LiveError> {
        let reply = self.connection()?.call(command, PATIENCE);
        reply.map_err(LiveError::connection(&self.access))
    }

    /// Returns the key changes since the last call. See [`Observer::observe`].
    pub fn look(&mut self, at: Instant<'_>, by: Option<ClientId>, lost: KeyChange) -> Result<Vec<Change>, LiveError> {
        let access = &self.access;
        let connection = self.connection.as_mut().ok_or_else(|| down(access))?;
        self.observer.look(connection, at, by, lost).map_err(LiveError::connection(access))
    }

    /// Returns whether the last snapshot has a key that should have expired by `at`.
    pub fn has_overdue(&self, at: Instant<'_>) -> bool {
        self.observer.has_overdue(at)
    }

    /// Returns a fresh snapshot of all observed keys.
    pub fn records(&mut self, at: Instant<'_>) -> Result<Records, LiveError> {
        self.look(at, None, KeyChange::Vanished)?;
        Ok(self.observer.records(at))
    }

    /// Defines the server's current replication position as `offset`.
    pub fn count_from(&mut self, offset: u64) -> Result<(), LiveError> {
        self.base = self.stream_offset()? - signed(offset);
        Ok(())
    }

    /// Reads the current replication offset.
    pub fn offset(&mut self) -> Result<u64, LiveError> {
        self.offset = u64::try_from(self.stream_offset()? - self.base).unwrap_or(0);
        Ok(self.offset)
    }

    /// Records the changes that the replication stream contains up to an offset.
    pub fn carry(&mut self, upto: u64, changes: &[Change], by: Option<ClientId>) {
        let carried =
            changes.iter().map(|Change { key, change, .. }| Carried { upto, key: key.clone(), change: *change, by });
        self.journal.extend(carried);
    }

    /// Becomes a replica of `master` and waits for the full sync. Leaves the relay's gate open.
    pub fn follow(&mut self, id: NodeId, master: &mut Node) -> Result<(), LiveError> {
        let relay = Relay::open(master.access.address()).map_err(LiveError::system(SystemOperation::Listen))?;
        follow(self.own_process()?, relay.address(), master.own_process()?)?;
        let applied = master.offset()?;
        self.base = master.base;
        self.await_offset(applied)?;
        self.observer.adopt(&master.observer);
        let zero = signed(relay.passed()) - signed(applied);
        self.following = Some(Following { master: id, relay, zero, applied });
        Ok(())
    }

    pub fn master(&self) -> Option<NodeId> {
        self.following.as_ref().map(|following| following.master)
    }

    /// Closes the gate, so that the replica receives nothing beyond `offset`.
    pub fn hold_beyond(&self, offset: u64) {
        if let Some(following) = &self.following {
            following.hold(following.applied.min(offset));
        }
    }

    /// Applies the master's stream up to an offset and returns the resulting changes.
    pub fn apply(&mut self, at: Instant<'_>, master: &mut Node, upto: u64) -> Result<Vec<Change>, LiveError> {
        let latest = master.offset()?;
        let Some(following) = &mut self.following else { return Ok(Vec::new()) };
        let carried: Vec<Carried> = master
            .journal
            .iter()
            .filter(|carried| carried.upto > following.applied && carried.upto <= upto)
            .cloned()
            .collect();
        following.applied = upto;
        // Once the replica has caught up, the gate stays open so that `REPLCONF GETACK` gets through.
        if upto >= latest {
            following.relay.set_gate(Gate::Open);
        } else {
            following.hold(upto);
        }
        self.await_offset(upto)?;
        for carried in carried {
            match carried.change {
                KeyChange::Created => self.observer.expect(&carried.key, carried.by),
                KeyChange::Changed => {}
                KeyChange::Deleted | KeyChange::Expired | KeyChange::Evicted | KeyChange::Vanished => {
                    self.observer.forget(&carried.key);
                }
            }
        }
        self.look(at, None, KeyChange::Deleted)
    }

    /// Reopens the gate if the replica is at `offset`, as it is after a read-only command.
    pub fn open_if_caught_up(&self, offset: u64) {
        if let Some(following) = &self.following
            && following.applied >= offset
        {
            following.relay.set_gate(Gate::Open);
        }
    }

    /// Emulates an eviction with `DEL`, because Redis cannot be made to evict a specific key.
    pub fn evict(&mut self, key: &str) -> Result<(), LiveError> {
        self.command(&["DEL", key])?;
        Ok(())
    }

    /// Promotes this replica to master.
    pub fn promote(&mut self) -> Result<(), LiveError> {
        self.command(&["REPLICAOF", "NO", "ONE"])?;
        self.following = None;
        Ok(())
    }

    /// Kills the server and drops its replication link.
    pub fn crash(&mut self) {
        self.connection = None;
        self.following = None;
        if let Some(process) = &mut self.process {
            process.crash();
        }
    }

    /// Restarts the server, with or without its data.
    pub fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        let process = self.process.as_mut().ok_or_else(|| not_ours(&self.access))?;
        if !data_kept {
            process.lose_data()?;
        }
        process.restart()?;
        self.connection = Some(self.access.connect()?);
        // The new process resets its replication offset.
        self.count_from(self.offset)
    }

    fn stream_offset(&mut self) -> Result<i64, LiveError> {
        let role = self.command(&["INFO", "replication"])?.text().unwrap_or_default();
        let name = if role.contains("role:master") { "master_repl_offset:" } else { "slave_repl_offset:" };
        let offset =
            role.lines().find_map(|line| line.strip_prefix(name)).and_then(|offset| offset.trim().parse().ok());
        Ok(offset.unwrap_or(0))
    }

    fn await_offset(&mut self, offset: u64) -> Result<(), LiveError> {
        let deadline = RealInstant::now() + PATIENCE;
        while self.offset()? < offset {
            if RealInstant::now() > deadline {
                return Err(LiveError::Internal("a replica failed to catch up with its master".into()));
            }
            thread::sleep(Duration::from_micros(200));
        }
        Ok(())
    }

    /// Returns the applied replication offset, or `None` if this is not a replica.
    pub fn applied(&self) -> Option<u64> {
        self.following.as_ref().map(|following| following.applied)
    }

    /// Returns the number of replicas that have acknowledged `offset`.
    pub fn acknowledgements(&mut self, offset: u64) -> Result<usize, LiveError> {
        let wanted = signed(offset) + self.base;
        let role = self.command(&["INFO", "replication"])?.text().unwrap_or_default();
        let replicas = role.lines().filter(|line| line.starts_with("slave") && line.contains("state=online"));
        let told = replicas.filter_map(|line| line.split_once("offset=")?.1.split(',').next()?.parse::<i64>().ok());
        Ok(told.filter(|told| *told >= wanted).count())
    }

    fn own_process(&self) -> Result<&RedisServer, LiveError> {
        self.process.as_ref().ok_or_else(|| not_ours(&self.access))
    }

    fn connection(&mut self) -> Result<&mut Connection, LiveError> {
        self.connection.as_mut().ok_or_else(|| down(&self.access))
    }
}

impl Following {
    fn hold(&self, upto: u64) {
        self.relay.set_gate(Gate::UpTo(u64::try_from(self.zero + signed(upto)).unwrap_or(0)));
    }
}

fn signed(count: u64) -> i64 {
    i64::try_from(count).expect("replication offsets fit in i64")
}

fn not_ours(server: &Access) -> LiveError {
    LiveError::Internal(format!("cannot control the external server {server}"))
}

fn down(server: &Access) -> LiveError {
    LiveError::Internal(format!("sent a command to {server} while it was down"))
}
//@ QUESTIONS_OF_TIME CLOCK_SAMPLES, access endpoint, ahead clock_offset, base base_offset, Carried JournalEntry, carried journaled, Following ReplicationLink, following replication, zero relay_base, by client, own local, named external, pace time_source, clock_runs is_wall_clock, admit prepare_command, turn sync_clock, quickest fastest, asked sent_at, answered received_at, shown server_time, words args, look observe, lost removal, count_from rebase_offset, carry journal_changes, follow replicate_from, wanted target, told acked, own_process local_process, not_ours not_local
