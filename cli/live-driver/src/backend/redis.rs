//! The simulator backend for the Redis servers that Locklab starts.
//!
//! The simulator decides when each message arrives. The proxy holds a command until then, and the server's clock is set
//! to the simulated time before the command runs. On the virtual clock, a live run therefore matches the simulation to
//! the microsecond.
//!
//! Replication is held back in the same way: a replica receives its master's stream through a *gate*, which the driver
//! can close at an offset. A *deployment* is a set of Sentinels or a cluster. Its failover timers need real time, so
//! around a fault the driver *paces* the virtual clock, which then advances no faster than real time.

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use locklab_core::application::{WorkerInput, WorkerOutput};
use locklab_core::history::KeyChange;
use locklab_core::simulator::{
    Backend, DatabaseAction, Delivery, Executed, FailoverStep, NodeContext, ProgramView, RecordChange, ServerCall,
    ServerResponse,
};
use locklab_core::time::{LocalTime, Span, Time};
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply};

use super::context::{Clients, LiveContext, delegate_to_context};
use crate::clock::source::ClockSource;
use crate::deadline::{POLL_INTERVAL, wait_for};
use crate::error::LiveError;
use crate::proxy::Proxy;
use crate::redis::access::check_allowed;
use crate::redis::deployment::LiveDeployment;
use crate::redis::deployment::sentinel::Sentinels;
use crate::redis::node::Node;
use crate::redis::script::explain_timeout;
use crate::redis::server_group::ServerGroup;
use crate::resp::connection::ConnectionId;

/// How many times to check, [`POLL_INTERVAL`] apart, whether the server has removed a key that is past its expiry.
const MAX_EXPIRY_POLLS: u32 = 50;

/// Runs commands and faults on real Redis servers.
#[derive(Debug)]
pub struct RedisBackend {
    nodes: Vec<Node>,
    /// Present if Locklab has started Sentinels or a cluster.
    deployment: Option<LiveDeployment>,
    pub context: LiveContext,
}

impl RedisBackend {
    pub fn new(ServerGroup { nodes, deployment, .. }: ServerGroup, context: LiveContext) -> RedisBackend {
        RedisBackend { nodes, deployment, context }
    }

    fn proxy(&mut self, client: ClientId) -> &mut Proxy {
        self.context.proxy(client)
    }

    fn node(&mut self, node: NodeId) -> &mut Node {
        &mut self.nodes[usize::from(node.0)]
    }

    /// Returns the Sentinels if `node` is their id. They share one id, which follows those of the data nodes.
    fn sentinels(&mut self, node: NodeId) -> Option<&mut Sentinels> {
        if usize::from(node.0) == self.nodes.len() { self.deployment.as_mut()?.sentinels.as_mut() } else { None }
    }

    /// Calls `action` if the run has Sentinels or a cluster. Otherwise returns the default value.
    fn with_deployment<T: Default>(
        &mut self,
        action: impl FnOnce(&mut LiveDeployment, &mut [Node]) -> Result<T, LiveError>,
    ) -> Result<T, LiveError> {
        self.deployment.as_mut().map_or(Ok(T::default()), |deployment| action(deployment, &mut self.nodes))
    }

    fn allow_reads_while_down(&mut self, node: NodeId, is_allowed: bool) -> Result<(), LiveError> {
        self.with_deployment(|deployment, nodes| {
            deployment.allow_reads_while_down(&mut nodes[usize::from(node.0)], is_allowed)
        })
    }

    /// Returns whether `node` is a cluster replica that clients read from, so that `READONLY` must precede a command.
    fn needs_read_only(&self, node: NodeId) -> bool {
        let replication = self.deployment.as_ref().map(|deployment| deployment.replication);
        let is_replica = self.nodes[usize::from(node.0)].applied().is_some();
        is_replica && replication.is_some_and(|replication| replication.is_cluster() && replication.reads_from_replica)
    }

    /// Sets the real server's clock to the simulated time and clock in `at`.
    fn sync_clock(&mut self, at: NodeContext<'_>) {
        if let Some(deployment) = &mut self.deployment {
            deployment.clocks[usize::from(at.node.0)] = *at.clock;
        }
        self.nodes[usize::from(at.node.0)].sync_clock(at, &self.context.clock);
    }

    /// Advances `at` to the current time. Has no effect on the virtual clock.
    fn at_current_time<'a>(&self, at: NodeContext<'a>) -> NodeContext<'a> {
        NodeContext { now: self.context.clock.now(at.now), ..at }
    }

    /// Returns the changes to a node's keys since the last call. `removal` is the cause to report for missing keys.
    fn observe(
        &mut self,
        at: NodeContext<'_>,
        client: Option<ClientId>,
        removal: KeyChange,
    ) -> Result<Vec<RecordChange>, LiveError> {
        let at = self.at_current_time(at);
        self.node(at.node).observe(at, client, removal)
    }

    fn replicas_of(&self, master: NodeId) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(move |node| node.master() == Some(master))
    }

    /// Waits until the master has received `count` replica acknowledgements. Returns the `WAIT` reply if it arrives
    /// first.
    ///
    /// The clock must not advance while acknowledgements are in flight, or `WAIT` would time out with too low a count.
    fn await_acknowledgements(
        &mut self,
        master: NodeId,
        count: u64,
        client: ClientId,
        connection: ConnectionId,
    ) -> Result<Option<Reply>, LiveError> {
        let mut offsets: Vec<u64> = self.replicas_of(master).filter_map(Node::applied).collect();
        offsets.sort_unstable_by(|left, right| right.cmp(left));
        let count = usize::try_from(count).unwrap_or(usize::MAX).min(offsets.len());
        // The highest offset that `count` replicas have applied.
        let Some(&offset) = offsets[..count].last() else { return Ok(None) };
        let mut reply = None;
        wait_for("the acknowledgement of a replica", || {
            if self.node(master).acknowledgements(offset)? >= count {
                return Ok(true);
            }
            reply = self.proxy(client).try_reply(connection, Duration::ZERO)?;
            Ok(reply.is_some())
        })?;
        Ok(reply)
    }

    /// Runs the command of a client or, if there is none, of the scenario's setup or operator.
    fn run_command(
        &mut self,
        node: NodeId,
        client: Option<ClientId>,
        command: &Arc<Command>,
    ) -> Result<ServerResponse, LiveError> {
        let Some(client) = client else { return self.node(node).run_as_operator(command).map(ServerResponse::Reply) };
        let connection = self.forward(node, client, command)?;
        self.read_response(node, client, command, connection)
    }

    /// Forwards a client's command to a server. Returns its connection.
    fn forward(&mut self, node: NodeId, client: ClientId, command: &Arc<Command>) -> Result<ConnectionId, LiveError> {
        let connection = self.proxy(client).connection_of(node, command);
        let server = self.node(node).endpoint().clone();
        if self.needs_read_only(node) {
            self.proxy(client).forward(connection, node, &server, &Command::new(["READONLY"]))?;
            self.reply(node, client, connection)?;
        }
        self.proxy(client).forward(connection, node, &server, command)?;
        Ok(connection)
    }

    fn reply(&mut self, node: NodeId, client: ClientId, connection: ConnectionId) -> Result<Reply, LiveError> {
        let timeout = self.node(node).endpoint().server.timeout();
        self.proxy(client).reply(connection, timeout)
    }

    /// Reads the reply to a forwarded command, or determines that the command has blocked.
    fn read_response(
        &mut self,
        node: NodeId,
        client: ClientId,
        command: &Command,
        connection: ConnectionId,
    ) -> Result<ServerResponse, LiveError> {
        let blocking = parse_blocking(command);
        // A blocking command may get no reply yet, and `CLIENT REPLY` can suppress a reply altogether.
        if blocking.is_some() || self.proxy(client).is_silent(connection) {
            // So wait with two round trips on another connection. By then the command has run, and has replied if it
            // was going to.
            self.node(node).command(&["PING"])?;
            self.node(node).command(&["PING"])?;
        }
        let Some(blocking) = blocking else { return Ok(ServerResponse::Reply(self.reply(node, client, connection)?)) };
        if let Some(reply) = self.proxy(client).try_reply(connection, Duration::ZERO)? {
            return Ok(ServerResponse::Reply(reply));
        }
        self.proxy(client).blocked.push((node, connection));
        Ok(match blocking {
            Blocking::Replicas { count, timeout } => {
                ServerResponse::Replicas { count, offset: self.node(node).offset()?, timeout }
            }
            Blocking::Other { timeout } => ServerResponse::Blocked { timeout },
        })
    }

    /// Collects the pushes and the replies to unblocked commands that a node has sent.
    fn deliveries(&mut self, node: NodeId) -> Result<Vec<Delivery>, LiveError> {
        let mut deliveries = Vec::new();
        for (client, proxy) in (0..).map(ClientId).zip(&mut self.context.proxies) {
            for (server, connection) in std::mem::take(&mut proxy.blocked) {
                let arrived = if server == node { proxy.try_reply(connection, Duration::ZERO)? } else { None };
                match arrived {
                    Some(message) => deliveries.push(Delivery { client, message, is_reply: true }),
                    None => proxy.blocked.push((server, connection)),
                }
            }
            for (_, connection) in proxy.listening.clone().into_iter().filter(|(server, _)| *server == node) {
                let pushes = proxy.take_pushes(connection)?.into_iter();
                deliveries.extend(pushes.map(|message| Delivery { client, message, is_reply: false }));
            }
        }
        Ok(deliveries)
    }
}

impl Backend for RedisBackend {
    type Error = LiveError;

    const DECIDES_FAILOVER: bool = true;

    delegate_to_context!();

    fn has_running_clocks(&self) -> bool {
        matches!(self.context.clock, ClockSource::Wall { .. })
    }

    fn runs_programs(&self) -> bool {
        matches!(self.context.clients, Clients::Adapters(_))
    }

    fn wait_for_programs(&mut self, until: Time, views: &[ProgramView]) -> Result<Option<(ClientId, Time)>, LiveError> {
        let Clients::Adapters(adapters) = &mut self.context.clients else { return Ok(None) };
        adapters.wait(until, views, &mut self.context.proxies, &mut self.context.clock)
    }

    fn advance_to(&mut self, now: Time) -> Result<Time, LiveError> {
        self.with_deployment(|deployment, nodes| deployment.advance_to(nodes, now))?;
        Ok(self.context.clock.wait_until(now))
    }

    fn execute(&mut self, call: ServerCall<'_>) -> Result<Executed, LiveError> {
        let ServerCall { at, client, command } = call;
        let node = at.node;
        self.sync_clock(at);
        let has_replicas = self.replicas_of(node).next().is_some();
        if has_replicas {
            // Hold back the replication stream, because the simulator decides when a write reaches each replica.
            let offset = self.node(node).offset()?;
            self.replicas_of(node).for_each(|replica| replica.close_gate_at(offset));
        }
        // A failed cluster must reject a client's reads. They are allowed again below, for the driver's own queries.
        self.allow_reads_while_down(node, false)?;
        let response = self.run_command(node, client, command);
        let response = response
            .map_err(|error| explain_timeout(error, command, std::slice::from_ref(self.node(node).endpoint())))?;
        let is_from_scenario = client.is_none() || !self.runs_programs();
        if is_from_scenario && let ServerResponse::Reply(reply) = &response {
            check_allowed(self.node(node).connection()?, command, reply)?;
        }
        self.allow_reads_while_down(node, true)?;
        let mut offset = 0;
        if has_replicas {
            offset = self.node(node).offset()?;
            self.replicas_of(node).for_each(|replica| replica.open_gate_if_caught_up(offset));
        }
        let changes = self.observe(at, client, KeyChange::Deleted)?;
        self.node(node).journal_changes(offset, &changes, client);
        let deliveries = self.deliveries(node)?;
        Ok(Executed { response, changes, deliveries, offset })
    }

    fn unblock(
        &mut self,
        at: NodeContext<'_>,
        client: ClientId,
        acknowledged: Option<u64>,
    ) -> Result<Reply, LiveError> {
        let blocked = &mut self.proxy(client).blocked;
        let position = blocked.iter().position(|(node, _)| *node == at.node);
        let unknown = || LiveError::internal("tried to unblock a client that is not blocked");
        let (_, connection) = blocked.remove(position.ok_or_else(unknown)?);
        let reply = self.await_acknowledgements(at.node, acknowledged.unwrap_or(0), client, connection)?;
        self.sync_clock(at);
        reply.map_or_else(|| self.reply(at.node, client, connection), Ok)
    }

    fn disconnect(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, LiveError> {
        if let Clients::Adapters(adapters) = &mut self.context.clients {
            adapters.reset_connections(client, &mut self.context.proxies, at.node);
        }
        let node = at.node;
        if self.sentinels(node).is_some() {
            return Ok(Executed::default());
        }
        let server = self.node(node).endpoint().clone();
        let proxy = self.proxy(client);
        proxy.close_upstream(&server);
        proxy.blocked.retain(|(server, _)| *server != node);
        proxy.listening.retain(|(server, _)| *server != node);
        Ok(Executed::default())
    }

    fn expire(&mut self, at: NodeContext<'_>) -> Result<Executed, LiveError> {
        self.sync_clock(at);
        let mut changes = self.observe(at, None, KeyChange::Expired)?;
        // On the wall clock, the server can expire a key slightly later than the simulator, so wait for overdue keys.
        for _ in 0..MAX_EXPIRY_POLLS {
            if !self.node(at.node).has_overdue(at) {
                break;
            }
            thread::sleep(POLL_INTERVAL);
            changes.extend(self.observe(at, None, KeyChange::Expired)?);
        }
        let has_replicas = self.replicas_of(at.node).next().is_some();
        let offset = if has_replicas { self.node(at.node).offset()? } else { 0 };
        self.node(at.node).journal_changes(offset, &changes, None);
        Ok(Executed { changes, offset, ..Executed::default() })
    }

    fn records(&mut self, at: NodeContext<'_>) -> Result<Records, LiveError> {
        if self.sentinels(at.node).is_some() {
            return Ok(Records::default());
        }
        self.sync_clock(at);
        let at = self.at_current_time(at);
        self.node(at.node).records(at)
    }

    fn replicate(&mut self, at: NodeContext<'_>, master: NodeId, up_to: u64) -> Result<Vec<RecordChange>, LiveError> {
        if self.node(at.node).master() != Some(master) {
            self.full_sync(at, master)?;
        }
        self.sync_clock(at);
        let at = self.at_current_time(at);
        let (replica, master) = replica_and_master(&mut self.nodes, at.node, master);
        replica.apply(at, master, up_to)
    }

    fn full_sync(&mut self, at: NodeContext<'_>, master: NodeId) -> Result<(), LiveError> {
        self.sync_clock(at);
        let (replica, master_node) = replica_and_master(&mut self.nodes, at.node, master);
        let route = self.deployment.as_ref().map(|deployment| deployment.replication_route(at.node, master));
        replica.replicate_from(master, master_node, route)
    }

    fn promote(&mut self, at: NodeContext<'_>) -> Result<(), LiveError> {
        self.sync_clock(at);
        // Sentinels or a cluster have already promoted the replica themselves.
        if self.deployment.is_none() {
            self.node(at.node).command(&["REPLICAOF", "NO", "ONE"])?;
        }
        self.node(at.node).leave_master();
        Ok(())
    }

    fn follow(&mut self, node: NodeId, _master: NodeId) {
        self.node(node).leave_master();
    }

    fn set_server_link(&mut self, from: NodeId, to: NodeId, is_up: bool) -> Result<(), LiveError> {
        self.with_deployment(LiveDeployment::start_pacing_clock)?;
        self.deployment.iter().for_each(|deployment| deployment.set_link(from, to, is_up));
        Ok(())
    }

    fn poll_failover(&mut self) -> Result<Option<Vec<FailoverStep>>, LiveError> {
        self.with_deployment(LiveDeployment::poll)
    }

    fn stop_server(&mut self, at: NodeContext<'_>) -> Result<Vec<RecordChange>, LiveError> {
        self.with_deployment(LiveDeployment::start_pacing_clock)?;
        match self.sentinels(at.node) {
            Some(sentinels) => sentinels.crash(),
            None => self.node(at.node).crash(),
        }
        for client in (0..).map(ClientId).take(self.context.proxies.len()) {
            self.disconnect(at, client)?;
        }
        Ok(Vec::new())
    }

    fn start_server(&mut self, at: NodeContext<'_>, data_kept: bool) -> Result<(), LiveError> {
        let process_ids: Vec<u32> = if let Some(sentinels) = self.sentinels(at.node) {
            sentinels.launch()?;
            sentinels.process_ids().collect()
        } else {
            self.sync_clock(at);
            self.node(at.node).restart(data_kept)?;
            self.with_deployment(|deployment, nodes| deployment.join(at.node, &mut nodes[usize::from(at.node.0)]))?;
            self.node(at.node).process_id().into_iter().collect()
        };
        self.context.supervisor.register_processes(process_ids)?;
        self.with_deployment(LiveDeployment::start_pacing_clock)
    }

    fn evict(&mut self, at: NodeContext<'_>, key: &str) -> Result<Vec<RecordChange>, LiveError> {
        self.sync_clock(at);
        self.node(at.node).evict(key)?;
        self.observe(at, None, KeyChange::Evicted)
    }

    fn flush_scripts(&mut self, at: NodeContext<'_>) -> Result<(), LiveError> {
        self.node(at.node).command(&["SCRIPT", "FLUSH"])?;
        Ok(())
    }
}

/// Mutably borrows a replica and its master.
fn replica_and_master(nodes: &mut [Node], replica: NodeId, master: NodeId) -> (&mut Node, &mut Node) {
    let indexes = [replica, master].map(|node| usize::from(node.0));
    nodes.get_disjoint_mut(indexes).expect("a replica is not its own master").into()
}

/// The parameters of a blocking command.
enum Blocking {
    /// `WAIT`.
    Replicas { count: u64, timeout: Option<Span> },
    /// `BLPOP` and similar commands.
    Other { timeout: Option<Span> },
}

/// Returns `None` if the command does not block or has invalid arguments.
fn parse_blocking(command: &Command) -> Option<Blocking> {
    let last = command.arg(command.args().len().checked_sub(1)?)?;
    let in_seconds = |timeout: &str| {
        let micros = u64::try_from(Duration::try_from_secs_f64(timeout.parse().ok()?).ok()?.as_micros()).ok()?;
        Some(Blocking::Other { timeout: (micros > 0).then_some(Span(micros)) })
    };
    match command.name().as_str() {
        "WAIT" => {
            let millis: u64 = last.parse().ok()?;
            let timeout = (millis > 0).then(|| Span(millis.saturating_mul(1_000)));
            Some(Blocking::Replicas { count: command.arg(1)?.parse().ok()?, timeout })
        }
        "BLPOP" | "BRPOP" | "BRPOPLPUSH" | "BLMOVE" | "BZPOPMIN" | "BZPOPMAX" => in_seconds(last),
        "BLMPOP" | "BZMPOP" => in_seconds(command.arg(1)?),
        _ => None,
    }
}
