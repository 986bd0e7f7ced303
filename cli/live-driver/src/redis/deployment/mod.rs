//! Local Sentinel and Cluster deployments, which decide on their failovers themselves.
//!
//! The driver only kills and partitions servers, and then polls their roles. Their timers and elections need real time,
//! so after each fault or recovery the virtual clock is *paced*: it advances no faster than real time until the servers
//! have settled on their new roles. A run of the user's program is on the wall clock throughout.

pub mod cluster;
mod mesh;
pub mod sentinel;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::history::{EventKind, FaultEvent, History, Machine};
use locklab_core::scenario::Replication;
use locklab_core::simulator::{FailoverStep, NodeContext, Plan};
use locklab_core::time::{EPOCH, LocalClock, Span, Time};
use locklab_core::wire::NodeId;

use self::cluster::Ports;
use self::mesh::Mesh;
use self::sentinel::Sentinels;
use super::access::ServerAccess;
use super::node::Node;
use super::server::RedisProgram;
use crate::clock::shim::Shim;
use crate::clock::source::ClockSource;
use crate::deadline::wait_for;
use crate::error::LiveError;
use crate::process::ports::free_port;

/// The largest step of the paced clock.
const TICK: Span = Span::from_millis(20);
/// The most paced time between two polls. A poll waits for every server to answer, so the clock cannot run ahead of a
/// server on a busy machine and make it look failed.
const MAX_POLL_GAP: Span = Span::from_millis(250);
/// How far the paced clock may run ahead at once after it has fallen behind real time.
const MAX_CATCH_UP: Duration = Duration::from_millis(100);
/// The time allowed for a repeated election and a demotion, in addition to failure detection.
const SETTLING_TIME: Span = Span::from_secs(15);
/// How far a cluster node's clock is set back at startup: one hour, in microseconds. A new node rejects commands for
/// two seconds, which [`LiveDeployment::warm_up`] skips by advancing that clock.
pub const CLUSTER_HEAD_START: i64 = 3_600_000_000;
/// How far a new cluster node's clock advances between two checks of whether it serves, in microseconds.
const WARM_UP_STEP: i64 = 500_000;
/// `cluster-node-timeout` until the first fault: about 35 years, so that virtual clock jumps do not look like failures.
const IDLE_NODE_TIMEOUT_MS: u64 = 1 << 40;

/// The network, the clocks and any Sentinels of a run's servers.
#[derive(Debug)]
pub struct LiveDeployment {
    pub replication: Replication,
    pub sentinels: Option<Sentinels>,
    mesh: Mesh,
    /// The ports that each server announces. They belong to the [`mesh`], the proxies between the servers.
    ports: Vec<Ports>,
    /// The master that each server last reported, or `None` if the server is itself a master.
    masters: Vec<Option<NodeId>>,
    /// The simulated clock of each server.
    pub clocks: Vec<LocalClock>,
    /// Whether the run uses the virtual clock instead of the wall clock.
    is_virtual: bool,
    now: Time,
    /// The Sentinels' Unix time in microseconds. It advances only in paced steps, because a Sentinel that sees its
    /// clock jump suspends failovers (TILT mode).
    sentinel_time: i64,
    /// The time by which the servers have reacted to the last fault or recovery.
    settled_at: Time,
    /// The time of the last poll.
    polled_at: Time,
    /// The real time that corresponds to the last paced step.
    ticked_at: Instant,
}

impl LiveDeployment {
    /// Opens a data port and a cluster bus port in the mesh for each server. Starts no server.
    pub fn new(plan: &Plan, clock: &ClockSource) -> Result<LiveDeployment, LiveError> {
        let mesh = Mesh::default();
        let servers: Vec<NodeId> = (0..plan.replication.shards).flat_map(|shard| plan.shard_members(shard)).collect();
        let listen = |node| mesh.listen(source_address(node)).map_err(LiveError::listen);
        let ports = servers.iter().map(|node| Ok(Ports { data: listen(*node)?, bus: listen(*node)? }));
        let ports = ports.collect::<Result<_, LiveError>>()?;
        Ok(LiveDeployment {
            replication: plan.replication,
            sentinels: None,
            mesh,
            ports,
            masters: servers.iter().map(|node| plan.first_master_of(*node)).collect(),
            clocks: plan.nodes.iter().map(|node| node.clock).collect(),
            is_virtual: matches!(clock, ClockSource::Virtual),
            now: Time::START,
            sentinel_time: EPOCH,
            settled_at: Time::START,
            polled_at: Time::START,
            ticked_at: Instant::now(),
        })
    }

    /// Prepares a server's configuration and returns its arguments.
    pub fn configure(&self, dir: &Path, node: NodeId, access: &ServerAccess) -> Result<Vec<String>, LiveError> {
        let (index, replication) = (usize::from(node.0), self.replication);
        let Ports { data, bus } = self.ports[index];
        let mut args = format!(
            "--bind-source-addr {} --replica-announce-ip 127.0.0.1 --replica-announce-port {data} \
             --min-replicas-to-write {} --min-replicas-max-lag {} ",
            source_address(node),
            replication.min_replicas_to_write,
            replication.min_replicas_max_lag.as_millis() / 1_000,
        );
        if replication.is_cluster() {
            let port = free_port()?;
            for peer in self.servers() {
                self.mesh.route(source_address(peer), bus, SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
            }
            args += &cluster::configure(dir, &self.ports, self.ports.len() / replication.shards, index)?;
            args += &format!(" --cluster-port {port} --cluster-node-timeout {IDLE_NODE_TIMEOUT_MS}");
        } else {
            args += sentinel::configure_server(dir, access)?;
        }
        Ok(args.split(' ').map(String::from).collect())
    }

    /// Gives a server that has just started the role that it had before.
    pub fn join(&self, id: NodeId, node: &mut Node) -> Result<(), LiveError> {
        let master = self.masters[usize::from(id.0)];
        self.route_clients(id, node.process().address());
        if self.replication.is_cluster() {
            // Let the driver read the node's keys even if it is a replica or the cluster is down.
            node.allow_replica_reads()?;
            self.allow_reads_while_down(node, true)?;
        } else if let Some(master) = master {
            node.command(&["REPLICAOF", "127.0.0.1", &self.port(master).to_string()])?;
        }
        wait_for("the start of replication", || Ok(master.is_none() || self.reported_master(node)?.is_some()))
    }

    /// Forwards to `target` whoever connects to a server's announced port and is no server: a Sentinel or a program.
    pub fn route_clients(&self, id: NodeId, target: SocketAddr) {
        self.mesh.route(Ipv4Addr::LOCALHOST.into(), self.port(id), target);
    }

    /// Advances a new cluster node's clock until it accepts commands, then removes the rest of [`CLUSTER_HEAD_START`].
    pub fn warm_up(&self, node: &mut Node) -> Result<(), LiveError> {
        let mut offset = -CLUSTER_HEAD_START;
        wait_for("the start of the cluster", || {
            let is_serving = !self.replication.is_cluster() || cluster::is_serving(node.connection()?)?;
            offset = if is_serving { 0 } else { (offset + WARM_UP_STEP).min(0) };
            node.process().clock().into_iter().for_each(|clock| clock.set_offset(offset));
            Ok(is_serving)
        })
    }

    /// Starts the Sentinels. The replicas must be connected.
    pub fn start_sentinels(
        &mut self,
        program: &RedisProgram,
        dir: &Path,
        shim: Option<&Shim>,
        access: &ServerAccess,
    ) -> Result<(), LiveError> {
        let clock = match shim {
            Some(shim) if self.is_virtual => {
                Some(shim.clock("sentinels", self.sentinel_time).map_err(LiveError::temp_file(dir))?)
            }
            _ => None,
        };
        let (port, down_after) = (self.port(NodeId(0)), self.replication.down_after);
        self.sentinels = Some(Sentinels::start(program, dir, port, down_after, clock, access)?);
        Ok(())
    }

    /// Returns the port by which the others know each server, followed by those of any Sentinels.
    pub fn announced_ports(&self) -> Vec<u16> {
        let sentinels = self.sentinels.iter().flat_map(|sentinels| sentinels.ports);
        self.ports.iter().map(|ports| ports.data).chain(sentinels).collect()
    }

    /// Returns a function that routes a replica's connection to its master through a relay, which injects lag.
    pub fn replication_route(&self, replica: NodeId, master: NodeId) -> impl FnOnce(SocketAddr) {
        move |relay| self.mesh.route(source_address(replica), self.port(master), relay)
    }

    /// Partitions or reconnects two servers, or a server and the Sentinels.
    pub fn set_link(&self, from: NodeId, to: NodeId, is_up: bool) {
        // The node id after the last server stands for the Sentinels.
        let address = |node: NodeId| match usize::from(node.0) < self.ports.len() {
            true => source_address(node),
            false => Ipv4Addr::LOCALHOST.into(),
        };
        self.mesh.set_link(address(from), address(to), is_up);
    }

    /// Sets whether a node serves reads while its cluster is down. Allow this only for the driver's own queries.
    pub fn allow_reads_while_down(&self, node: &mut Node, is_allowed: bool) -> Result<(), LiveError> {
        if self.replication.is_cluster() {
            let value = if is_allowed { "yes" } else { "no" };
            node.connection()?.query(&["CONFIG", "SET", "cluster-allow-reads-when-down", value])?;
        }
        Ok(())
    }

    /// Starts pacing the clock, and replaces `IDLE_NODE_TIMEOUT_MS` with the real timeout so that a cluster detects
    /// failures. Call this before a server or a link fails, and when it recovers.
    pub fn start_pacing_clock(&mut self, nodes: &mut [Node]) -> Result<(), LiveError> {
        let down_after = self.replication.down_after;
        self.settled_at = self.now + reaction_time(self.replication);
        self.sync_clocks(nodes);
        for node in nodes.iter_mut().filter(|node| self.replication.is_cluster() && node.process_id().is_some()) {
            let timeout = down_after.as_millis().to_string();
            node.connection()?.query(&["CONFIG", "SET", "cluster-node-timeout", &timeout])?;
        }
        Ok(())
    }

    /// Advances the virtual clock. With `min-replicas-to-write`, the whole run is paced, because that setting relies on
    /// the acknowledgement that each replica sends once per real second.
    pub fn advance_to(&mut self, nodes: &mut [Node], to: Time) -> Result<(), LiveError> {
        let paced_until = if self.replication.min_replicas_to_write > 0 { to } else { to.min(self.settled_at) };
        while self.is_virtual && self.now < paced_until {
            let step = paced_until.since(self.now).min(TICK);
            // Sleep until the step is due in real time. Any lag beyond `MAX_CATCH_UP` is not made up for.
            let excess_lag = self.ticked_at.elapsed().saturating_sub(MAX_CATCH_UP);
            self.ticked_at += excess_lag + Duration::from_micros(step.0);
            thread::sleep(self.ticked_at.saturating_duration_since(Instant::now()));
            self.now += step;
            self.sentinel_time += step.0.cast_signed();
            self.sync_clocks(nodes);
            if self.now >= self.polled_at + MAX_POLL_GAP {
                self.poll(nodes)?;
            }
        }
        self.now = to;
        Ok(())
    }

    /// Returns the failures and roles that the servers report, or `None` once they have settled.
    pub fn poll(&mut self, nodes: &mut [Node]) -> Result<Option<Vec<FailoverStep>>, LiveError> {
        let mut failed = self.sentinels.as_mut().map_or(Ok(Vec::new()), Sentinels::failed_ports)?;
        self.polled_at = self.now;
        let mut roles = Vec::new();
        for (id, node) in self.servers().zip(&mut *nodes).filter(|(_, node)| node.process_id().is_some()) {
            let master = self.reported_master(node)?;
            if self.replication.is_cluster() && master.is_none() {
                failed.extend(cluster::failed_ports(node.connection()?)?);
            }
            self.masters[usize::from(id.0)] = master;
            match master {
                Some(master) => roles.push(FailoverStep::Follow { node: id, master }),
                // List the masters before the replicas that follow them.
                None => roles.insert(0, FailoverStep::Promote(id)),
            }
        }
        if self.replication.is_cluster() {
            self.prevent_split_votes(nodes)?;
        }
        let failure = |master| FailoverStep::SetFailed { master, has_failed: failed.contains(&self.port(master)) };
        let is_settling = self.now <= self.settled_at;
        Ok(is_settling.then(|| self.servers().map(failure).chain(roles).collect()))
    }

    /// Disables failover on a cluster replica if a *rival* should win: a replica of the same master that has a lower
    /// id and at least as much data, and that can reach every node, except perhaps that master.
    ///
    /// Redis separates replicas with equal data only by a random delay. If they split the vote, the failover comes at
    /// least four seconds later. The simulator also promotes the replica with the lowest id.
    fn prevent_split_votes(&self, nodes: &mut [Node]) -> Result<(), LiveError> {
        for (index, master) in self.masters.iter().enumerate() {
            let (Some(master), Some(_running_pid)) = (*master, nodes[index].process_id()) else { continue };
            let should_win = |(rival, node): (NodeId, &Node)| {
                let is_cut_off = |peer| self.mesh.is_partitioned(source_address(rival), source_address(peer));
                node.master() == Some(master)
                    && node.applied() >= nodes[index].applied()
                    && !self.servers().filter(|peer| *peer != master).any(is_cut_off)
            };
            let value = if self.servers().zip(&nodes[..index]).any(should_win) { "yes" } else { "no" };
            nodes[index].command(&["CONFIG", "SET", "cluster-replica-no-failover", value])?;
        }
        Ok(())
    }

    fn sync_clocks(&self, nodes: &mut [Node]) {
        if self.is_virtual {
            for ((id, clock), node) in self.servers().zip(&self.clocks).zip(nodes) {
                node.sync_clock(NodeContext { node: id, now: self.now, clock }, &ClockSource::Virtual);
            }
        }
        if let Some(Sentinels { clock: Some(clock), .. }) = &self.sentinels {
            clock.freeze(self.sentinel_time);
        }
    }

    /// Asks a server which master it replicates. Returns `None` for a master.
    fn reported_master(&self, node: &mut Node) -> Result<Option<NodeId>, LiveError> {
        let port = node.connection()?.info("replication")?.number("master_port");
        Ok(self.servers().find(|server| port == Some(self.port(*server).into())))
    }

    fn servers(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..).map(NodeId).take(self.ports.len())
    }

    fn port(&self, node: NodeId) -> u16 {
        self.ports[usize::from(node.0)].data
    }
}

/// Returns the address from which a server connects: 127.0.0.2 and up. The Sentinels connect from 127.0.0.1.
fn source_address(node: NodeId) -> IpAddr {
    Ipv4Addr::new(127, 0, 0, 2 + node.0).into()
}

/// Estimates from a run's simulation how long its virtual clock will be paced.
pub fn paced_time(replication: Replication, simulated: &History) -> Span {
    if !replication.is_automatic() {
        return Span::ZERO;
    }
    let end = simulated.events.last().map_or(Time::START, |event| event.at);
    if replication.min_replicas_to_write > 0 {
        return end.since(Time::START);
    }
    let (mut paced, mut settled_at) = (Span::ZERO, Time::START);
    for event in simulated.events.iter().filter(|event| starts_pacing(&event.kind)) {
        let start = event.at.max(settled_at);
        settled_at = (event.at + reaction_time(replication)).min(end);
        paced += settled_at.since(start);
    }
    paced
}

fn starts_pacing(event: &EventKind) -> bool {
    match event {
        EventKind::Fault(FaultEvent::Down { .. } | FaultEvent::Up { .. }) => true,
        EventKind::Fault(FaultEvent::Partitioned { from, to, .. } | FaultEvent::Healed { from, to }) => {
            matches!((from, to), (Machine::Node(_), Machine::Node(_)))
        }
        _ => false,
    }
}

/// Returns how long the servers get to react to a fault or a recovery.
fn reaction_time(replication: Replication) -> Span {
    replication.down_after + replication.down_after + SETTLING_TIME
}
