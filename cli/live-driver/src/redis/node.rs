//! The driver's view of one Redis server: its process, clock, key observer and replication state.
//!
//! An *offset* is a position in the replication stream, in bytes since the start of the run. The server has its own
//! count, the *server offset*, which starts at another value and is reset by a restart.
//!
//! The simulator decides when a write reaches a replica. So a replica receives its master's stream through a [`Relay`],
//! whose [`Limit`] holds back the bytes beyond an offset. *Closing the gate* sets that limit, and *opening* removes it.

use std::net::SocketAddr;
use std::sync::Arc;

use locklab_core::history::KeyChange;
use locklab_core::simulator::{NodeContext, RecordChange};
use locklab_core::time::EPOCH;
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply};

use super::access;
use super::connection::RedisConnection;
use super::endpoint::RedisEndpoint;
use super::observer::{KeyObserver, ObservedKeys};
use super::relay::{Limit, Relay};
use super::server::{RedisServer, start_replication};
use crate::clock::source::ClockSource;
use crate::deadline::wait_for;
use crate::error::LiveError;

/// A Redis server that the run has started.
#[derive(Debug)]
pub struct Node {
    endpoint: RedisEndpoint,
    process: RedisServer,
    /// The driver's connections to a local server. `None` while the server is down.
    connections: Option<NodeConnections>,
    observer: KeyObserver,
    /// The server offset that corresponds to offset 0.
    base_offset: i64,
    /// The most recently read replication offset.
    offset: u64,
    /// The key changes in the replication stream, from which a replica learns which client created a key.
    journal: Vec<JournalEntry>,
    replication: Option<ReplicationLink>,
    /// Links to earlier masters. They stay open, because a partitioned master must not see its replica disconnect.
    former_links: Vec<ReplicationLink>,
}

/// The driver's connections to a local server. Only `driver` is privileged.
#[derive(Debug)]
struct NodeConnections {
    driver: RedisConnection,
    /// Runs the snapshot script, which shares its Lua interpreter with the scenario's scripts.
    observer: RedisConnection,
    /// Runs the scenario's setup commands and `command` faults.
    operator: RedisConnection,
}

/// A key change and the replication offset just after it.
#[derive(Clone, Debug)]
struct JournalEntry {
    end_offset: u64,
    key: Arc<str>,
    change: KeyChange,
    client: Option<ClientId>,
}

/// A replica's link to its master.
#[derive(Debug)]
struct ReplicationLink {
    master: NodeId,
    relay: Relay,
    /// The relay's count of forwarded bytes that corresponds to offset 0.
    relay_base: i64,
    /// The offset up to which the stream has been released and applied.
    applied: u64,
}

impl Node {
    pub fn new(server: RedisServer, scope: ObservedKeys, clock_source: &ClockSource) -> Result<Node, LiveError> {
        Ok(Node {
            endpoint: server.endpoint(),
            connections: Some(NodeConnections::open(&server)?),
            process: server,
            observer: KeyObserver::new(scope, matches!(clock_source, ClockSource::Wall { .. })),
            base_offset: 0,
            offset: 0,
            journal: Vec::new(),
            replication: None,
            former_links: Vec::new(),
        })
    }

    /// Returns the process id of a running local server.
    pub fn process_id(&self) -> Option<u32> {
        self.process.process_id()
    }

    pub fn endpoint(&self) -> &RedisEndpoint {
        &self.endpoint
    }

    /// Sets the server's clock to its simulated time or, on the wall clock, to its simulated offset.
    pub fn sync_clock(&mut self, at: NodeContext<'_>, clock_source: &ClockSource) {
        self.observer.clock_shift = clock_source.epoch() - EPOCH;
        let Some(clock) = self.process.clock() else { return };
        match clock_source {
            ClockSource::Virtual => clock.freeze(at.local().wall),
            ClockSource::Wall { .. } => clock.set_offset(at.clock.offset_at(at.now)),
        }
    }

    /// Runs one of the driver's own commands.
    pub fn command(&mut self, args: &[&str]) -> Result<Reply, LiveError> {
        self.connection()?.command(args)
    }

    /// Runs a setup command or the command of a fault.
    pub fn run_as_operator(&mut self, command: &Command) -> Result<Reply, LiveError> {
        if access::is_fault_setting(command) {
            return self.connection()?.run(command);
        }
        let operator = &mut self.connections()?.operator;
        let reply = operator.run(command)?;
        // `RESET` logs a connection out.
        if command.name() == "RESET" && !matches!(reply, Reply::Error(_)) {
            *operator = operator.endpoint().connect()?;
        }
        Ok(reply)
    }

    /// Lets the observer and the operator read the keys of a cluster node while it is a replica.
    pub fn allow_replica_reads(&mut self) -> Result<(), LiveError> {
        let connections = self.connections()?;
        connections.observer.query(&["READONLY"])?;
        connections.operator.query(&["READONLY"])?;
        Ok(())
    }

    /// Returns the key changes since the last call. See [`KeyObserver::observe`].
    pub fn observe(
        &mut self,
        at: NodeContext<'_>,
        client: Option<ClientId>,
        removal: KeyChange,
    ) -> Result<Vec<RecordChange>, LiveError> {
        let connections = self.connections.as_mut().ok_or_else(|| server_down(&self.endpoint))?;
        let snapshot = self.observer.take_snapshot(&mut connections.observer)?;
        Ok(self.observer.observe(snapshot, at, client, removal))
    }

    /// Returns whether the last snapshot has a key that should have expired by `at`.
    pub fn has_overdue(&self, at: NodeContext<'_>) -> bool {
        self.observer.has_overdue(at)
    }

    /// Returns a fresh snapshot of all observed keys.
    pub fn records(&mut self, at: NodeContext<'_>) -> Result<Records, LiveError> {
        self.observe(at, None, KeyChange::Lost)?;
        Ok(self.observer.records(at))
    }

    /// Defines the server's current replication position as `offset`.
    pub fn rebase_offset(&mut self, offset: u64) -> Result<(), LiveError> {
        self.base_offset = self.server_offset()? - signed(offset);
        Ok(())
    }

    /// Reads the current replication offset.
    pub fn offset(&mut self) -> Result<u64, LiveError> {
        self.offset = u64::try_from(self.server_offset()? - self.base_offset).unwrap_or(0);
        Ok(self.offset)
    }

    /// Records the changes that the replication stream contains up to an offset.
    pub fn journal_changes(&mut self, end_offset: u64, changes: &[RecordChange], client: Option<ClientId>) {
        let entries = changes.iter().map(|RecordChange { key, change, .. }| JournalEntry {
            end_offset,
            key: key.clone(),
            change: *change,
            client,
        });
        self.journal.extend(entries);
    }

    /// Becomes a replica of `master` and waits for the full sync. Leaves the relay without a limit.
    ///
    /// With Sentinel or Cluster, the server is already trying to connect to its master, and `route` is given: it
    /// redirects that connection to the relay's address. Otherwise, this sends `REPLICAOF`.
    pub fn replicate_from(
        &mut self,
        master_id: NodeId,
        master: &mut Node,
        route: Option<impl FnOnce(SocketAddr)>,
    ) -> Result<(), LiveError> {
        let relay = Relay::open(master.process().address()).map_err(LiveError::listen)?;
        self.leave_master();
        if let Some(route) = route {
            route(relay.address());
            // The new link replaces any earlier link to the same master.
            self.former_links.retain(|link| link.master != master_id);
            wait_for("replica sync", || Ok(relay.forwarded() > 0 && self.is_master_link_up()?))?;
        } else {
            start_replication(self.process(), relay.address(), master.process())?;
        }
        let applied = master.offset()?;
        // After a full sync, a replica has the same server offsets as its master.
        self.base_offset = master.base_offset;
        self.await_offset(applied)?;
        self.observer.copy_origins(&master.observer);
        let relay_base = signed(relay.forwarded()) - signed(applied);
        self.replication = Some(ReplicationLink { master: master_id, relay, relay_base, applied });
        Ok(())
    }

    /// Returns the master that this server replicates, if any.
    pub fn master(&self) -> Option<NodeId> {
        self.replication.as_ref().map(|replication| replication.master)
    }

    /// Closes the gate at `offset`, or at the replica's applied offset if that is lower.
    pub fn close_gate_at(&self, offset: u64) {
        if let Some(replication) = &self.replication {
            replication.close_gate_at(replication.applied.min(offset));
        }
    }

    /// Lets this replica receive the master's stream up to `offset`, waits for it, and returns the key changes.
    pub fn apply(
        &mut self,
        at: NodeContext<'_>,
        master: &mut Node,
        offset: u64,
    ) -> Result<Vec<RecordChange>, LiveError> {
        let latest = master.offset()?;
        let Some(replication) = &mut self.replication else { return Ok(Vec::new()) };
        let entries: Vec<JournalEntry> = master
            .journal
            .iter()
            .filter(|entry| entry.end_offset > replication.applied && entry.end_offset <= offset)
            .cloned()
            .collect();
        replication.applied = offset;
        // Once the replica has caught up, the gate stays open for `REPLCONF GETACK`, on which `WAIT` relies.
        if offset >= latest {
            replication.relay.set_limit(Limit::None);
        } else {
            replication.close_gate_at(offset);
        }
        self.await_offset(offset)?;
        for entry in entries {
            match entry.change {
                KeyChange::Created => self.observer.record_creation(&entry.key, entry.client),
                KeyChange::Changed => {}
                KeyChange::Deleted | KeyChange::Expired | KeyChange::Evicted | KeyChange::Lost => {
                    self.observer.record_deletion(&entry.key);
                }
            }
        }
        self.observe(at, None, KeyChange::Deleted)
    }

    /// Reopens the gate if the replica has reached `offset`, as when the master's last command wrote nothing.
    pub fn open_gate_if_caught_up(&self, offset: u64) {
        if let Some(replication) = &self.replication
            && replication.applied >= offset
        {
            replication.relay.set_limit(Limit::None);
        }
    }

    /// Emulates an eviction with `DEL`, because Redis cannot be made to evict a specific key.
    pub fn evict(&mut self, key: &str) -> Result<(), LiveError> {
        self.command(&["DEL", key])?;
        Ok(())
    }

    /// Stops treating this server as a replica. Its connection to the master stays open; see `former_links`.
    pub fn leave_master(&mut self) {
        self.former_links.extend(self.replication.take());
    }

    fn is_master_link_up(&mut self) -> Result<bool, LiveError> {
        Ok(self.connection()?.info("replication")?.text("master_link_status") == Some("up"))
    }

    /// Kills the server and stops treating it as a replica.
    pub fn crash(&mut self) {
        self.connections = None;
        self.leave_master();
        self.process.crash();
    }

    /// Restarts the server, with or without its data.
    pub fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        let process = &mut self.process;
        if !data_kept {
            process.delete_data()?;
        }
        process.restart()?;
        self.connections = Some(NodeConnections::open(process)?);
        // The restart has reset the server offset, so continue counting from the last offset read.
        self.rebase_offset(self.offset)
    }

    /// Reads the replication offset as the server counts it.
    fn server_offset(&mut self) -> Result<i64, LiveError> {
        let info = self.connection()?.info("replication")?;
        Ok(info.number("slave_repl_offset").or(info.number("master_repl_offset")).unwrap_or(0))
    }

    fn await_offset(&mut self, offset: u64) -> Result<(), LiveError> {
        // Stop waiting if the link is down: Sentinel or the cluster may have just given the server another role.
        wait_for("replication", || Ok(self.offset()? >= offset || !self.is_master_link_up()?))
    }

    /// Returns the applied replication offset, or `None` if this is not a replica.
    pub fn applied(&self) -> Option<u64> {
        self.replication.as_ref().map(|replication| replication.applied)
    }

    /// Returns the number of replicas that have acknowledged `offset`.
    pub fn acknowledgements(&mut self, offset: u64) -> Result<usize, LiveError> {
        let target = signed(offset) + self.base_offset;
        let info = self.command(&["INFO", "replication"])?.text().unwrap_or_default();
        // A replica's line looks like `slave0:ip=127.0.0.1,port=6380,state=online,offset=42,lag=0`.
        let replicas = info.lines().filter(|line| line.starts_with("slave") && line.contains("state=online"));
        let acked = replicas.filter_map(|line| line.split_once("offset=")?.1.split(',').next()?.parse::<i64>().ok());
        Ok(acked.filter(|acked| *acked >= target).count())
    }

    pub fn process(&self) -> &RedisServer {
        &self.process
    }

    /// Returns the privileged connection. See [`RedisServer::connect`].
    pub fn connection(&mut self) -> Result<&mut RedisConnection, LiveError> {
        Ok(&mut self.connections()?.driver)
    }

    fn connections(&mut self) -> Result<&mut NodeConnections, LiveError> {
        self.connections.as_mut().ok_or_else(|| server_down(&self.endpoint))
    }
}

impl NodeConnections {
    fn open(server: &RedisServer) -> Result<NodeConnections, LiveError> {
        let endpoint = server.admit_scenario()?;
        Ok(NodeConnections { driver: server.connect()?, observer: endpoint.connect()?, operator: endpoint.connect()? })
    }
}

impl ReplicationLink {
    fn close_gate_at(&self, offset: u64) {
        self.relay.set_limit(Limit::UpTo(u64::try_from(self.relay_base + signed(offset)).unwrap_or(0)));
    }
}

fn signed(count: u64) -> i64 {
    i64::try_from(count).expect("replication offsets fit in i64")
}

fn server_down(server: &RedisEndpoint) -> LiveError {
    LiveError::internal(format!("sent a command to {server} while it was down"))
}
