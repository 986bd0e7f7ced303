//! The simulated backend.
//!
//! Redis is driven directly, and the other servers through [`Service::apply`]. An *effect* is one write in the form in
//! which Redis sends it to replicas, and a replication *offset* counts effects.

use std::convert::Infallible;
use std::hash::Hasher;
use std::sync::Arc;

use educe::Educe;
use locklab_application::{Delay, RequestAge, Worker, WorkerInput, WorkerOutput};
use locklab_history::time::{LocalClock, LocalTime, Span, Time};
use locklab_history::wire::{ClientId, Command, NodeId, Records, Reply, RequestId};
use locklab_history::{ClientEvent, InvalidValue, KeyChange, LockEvent};
use locklab_locks::{AnyLockClient, NextAttempt};
use locklab_servers::Service as _;
use locklab_servers::Unsupported;
use locklab_servers::database::Database;
use locklab_servers::redis::{self, ClusterView, Persisted, Redis, ReplicationEntry};

use super::backend::{Delivery, Executed, RecordChange, ServerCall, ServerResponse};
use super::plan::Plan;
use super::service::{Action, Service};
use super::{Backend, DatabaseAction, Fingerprint, NodeContext};

/// A [`Backend`] made of in-memory models of the clients, the servers and the resource.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub struct Model {
    plan: Arc<Plan>,
    /// Copy-on-write, like the servers and the resource, because a search clones the model for every branch.
    workers: Vec<Arc<Worker<AnyLockClient>>>,
    servers: Vec<Arc<Service>>,
    /// Indexed by node. Empty if there are no replicas.
    streams: Vec<Stream>,
    /// The database of the data, unless that is one of the `servers`.
    database: Option<Arc<Database>>,
    /// The first command that a server model does not support, or whose script failed. The run then gets no verdict.
    pub(super) unsupported: Option<Arc<Unsupported>>,
    /// The first value that the lock definition could not use. The run then gets no verdict either.
    pub(super) invalid_value: Option<InvalidValue>,
    /// The total cost of the Redis commands so far, in Lua instructions or their equivalent in data.
    cost: u64,
    /// Whether a server has returned or accepted a timestamp.
    pub(super) used_absolute_time: bool,
    /// The number of commands whose result may have depended on the time, apart from the expiry of a key.
    pub(super) clock_reads: u64,
}

/// A server's end of a replication stream.
#[derive(Clone, Debug, Default)]
struct Stream {
    /// The server that a replica reads from.
    master: Option<NodeId>,
    /// The offset before the first of the `effects`.
    start: u64,
    /// A master's writes since its promotion.
    effects: Vec<ReplicationEntry>,
}

impl Model {
    /// Creates the models for `plan` in their initial state.
    pub fn new(plan: Arc<Plan>) -> Model {
        let servers = plan.nodes.iter().map(|_| Arc::new(Service::new(&plan))).collect();
        let database = plan.data.separate_database().map(|config| Arc::new(Database::new(config)));
        let workers = plan.clients.iter().map(|client| client.initial_worker.clone()).collect();
        let streams = vec![Stream::default(); if plan.is_replicated { plan.nodes.len() } else { 0 }];
        let mut model = Model {
            workers,
            servers,
            streams,
            database,
            unsupported: None,
            invalid_value: None,
            cost: 0,
            used_absolute_time: false,
            clock_reads: 0,
            plan,
        };
        (0..model.servers.len() as u8).for_each(|node| model.join_shard(NodeId(node)));
        model
    }

    /// Gives a server its initial role.
    fn join_shard(&mut self, node: NodeId) {
        let (replication, shard) = (self.plan.replication, self.plan.shard_of(node));
        if replication.is_cluster() {
            let masters = (0..replication.shards).map(|shard| self.plan.first_master(shard)).collect();
            let view =
                ClusterView { shard, masters, is_down: false, reads_from_replica: replication.reads_from_replica };
            if let Some(redis) = self.redis(node) {
                redis.settings_mut().cluster = Some(Arc::new(view));
            }
        }
        if let Some(master) = self.plan.first_master_of(node) {
            self.follow(node, master);
            self.copy_data(node, master);
        }
    }

    /// Connects a replica to its master and replaces its data.
    fn copy_data(&mut self, node: NodeId, master: NodeId) {
        let Some(snapshot) = self.redis(master).map(|master| master.snapshot()) else { return };
        if let Some(replica) = self.redis(node) {
            replica.load(&snapshot);
            replica.set_link(redis::Link::Up);
        }
        // Attach the replica, because a master without one does not track the write offsets that WAIT needs.
        self.set_good_replica(master, node, true);
    }

    fn cluster_view(&mut self, node: NodeId) -> Option<&mut ClusterView> {
        self.redis(node)?.settings_mut().cluster.as_mut().map(Arc::make_mut)
    }

    fn server(&self, node: NodeId) -> &Service {
        &self.servers[usize::from(node.0)]
    }

    fn server_mut(&mut self, node: NodeId) -> &mut Service {
        Arc::make_mut(&mut self.servers[usize::from(node.0)])
    }

    /// Returns the server if it is Redis, the only model with replication, eviction and a script cache.
    fn redis(&mut self, node: NodeId) -> Option<&mut Redis> {
        self.server_mut(node).redis()
    }

    /// See [`Worker::request_age`].
    pub(super) fn request_age(&self, client: ClientId, request: RequestId) -> RequestAge {
        self.workers[usize::from(client.0)].request_age(request)
    }

    /// See [`Worker::next_attempt`].
    pub(super) fn next_attempt(&self, client: ClientId) -> Option<NextAttempt> {
        self.workers[usize::from(client.0)].next_attempt()
    }

    /// See [`Worker::postpone_attempt`].
    pub(super) fn postpone_attempt(&mut self, client: ClientId, by: Span) {
        Arc::make_mut(&mut self.workers[usize::from(client.0)]).postpone_attempt(by);
    }

    /// Hashes a client's state. `now` is the client's local time.
    pub(super) fn hash_worker<H: Hasher>(&self, client: ClientId, now: LocalTime, hasher: &mut H) {
        self.workers[usize::from(client.0)].hash_state(now, hasher);
    }

    /// Hashes a server's state. For the master, this includes the effects that a replica has yet to apply.
    pub(super) fn hash_server<H: Hasher>(&self, at: NodeContext<'_>, hasher: &mut H) {
        // Workers and the database are hashed by `hash_worker` and `hash_database`. An unsupported command, an
        // invalid value or an excessive cost ends the search. The world hashes the absolute time if it was used.
        // A search skips no attempts, and so needs no `clock_reads`.
        let Model {
            plan,
            workers: _,
            servers,
            streams,
            database: _,
            unsupported: _,
            invalid_value: _,
            cost: _,
            used_absolute_time: _,
            clock_reads: _,
        } = self;
        servers[usize::from(at.node.0)].hash_state(at, hasher);
        if plan.reads_script_cache
            && let Service::Redis(redis) = self.server(at.node)
        {
            redis.hash_script_cache(hasher);
        }
        // Only a master has effects to hash. Which master a replica follows is left out, because the world hashes that.
        if let Some(Stream { master: None, start, effects }) = streams.get(usize::from(at.node.0)) {
            let replicas = servers.iter().zip(streams).filter(|(_, stream)| stream.master == Some(at.node));
            let min_offset = replicas.map(|(server, _)| server.offset()).min().unwrap_or(u64::MAX);
            if let Service::Redis(master) = self.server(at.node) {
                master.hash_unreplicated(min_offset, hasher);
            }
            let first_pending = min_offset.saturating_sub(*start).min(effects.len() as u64) as usize;
            for effect in &effects[first_pending..] {
                effect.hash_state(at.local(), hasher);
            }
        }
    }

    /// See [`redis::Redis::hash_expired`].
    pub(super) fn hash_expired_keys<H: Hasher>(&self, at: NodeContext<'_>, hasher: &mut H) {
        if let Service::Redis(redis) = self.server(at.node) {
            redis.hash_expired(at.local(), hasher);
        }
    }

    /// Hashes the state of the separate database.
    pub(super) fn hash_database<H: Hasher>(&self, now: Time, hasher: &mut H) {
        if let Some(database) = &self.database {
            database.hash_state(database_time(now), hasher);
        }
    }

    fn append_to_stream(&mut self, node: NodeId, effects: Vec<ReplicationEntry>) {
        if let Some(stream) = self.streams.get_mut(usize::from(node.0)) {
            stream.effects.extend(effects);
        }
    }
}

impl Backend for Model {
    type Error = Infallible;

    fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), Infallible> {
        self.workers[usize::from(client.0)] = self.plan.worker(client, incarnation, holds);
        Ok(())
    }

    fn kill(&mut self, _client: ClientId) -> Result<(), Infallible> {
        Ok(())
    }

    fn set_paused(&mut self, _client: ClientId, _paused: bool) -> Result<(), Infallible> {
        Ok(())
    }

    fn drive(
        &mut self,
        client: ClientId,
        now: LocalTime,
        input: Option<WorkerInput>,
    ) -> Result<WorkerOutput, Infallible> {
        let worker = Arc::make_mut(&mut self.workers[usize::from(client.0)]);
        if let Some(input) = input {
            worker.handle(now, input);
        }
        let output = worker.poll(now);
        if let WorkerOutput::Event(ClientEvent::Lock { event: LockEvent::InvalidValue(invalid), .. }) = &output {
            self.invalid_value.get_or_insert_with(|| invalid.clone());
        }
        Ok(output)
    }

    fn busy_until(&self, client: ClientId) -> Option<i64> {
        self.workers[usize::from(client.0)].busy_until()
    }

    fn delay_of_answer(&self, client: ClientId) -> Delay {
        self.workers[usize::from(client.0)].delay_of_answer()
    }

    fn execute(&mut self, call: ServerCall<'_>) -> Result<Executed, Infallible> {
        let ServerCall { at, client, command } = call;
        // After a script has failed, the run gets no verdict. Fail every later command at once, because each retry
        // of a script that hits a limit would be as slow as the first.
        if let Some(broken) = self.unsupported.as_ref().filter(|first| first.script_failure.is_some()) {
            return Ok(Executed {
                response: ServerResponse::Reply(Reply::Error(broken.error.clone())),
                ..Executed::default()
            });
        }
        let server = self.server_mut(at.node);
        let Some(redis) = server.redis() else {
            let executed = server.apply(at, Action::Execute(client, command));
            // Only the model of Redis tells which commands read its clock.
            self.clock_reads += 1;
            self.used_absolute_time |=
                matches!(self.server(at.node), Service::Database(database) if database.used_absolute_time());
            if let (None, ServerResponse::Reply(reply)) = (&self.unsupported, &executed.response) {
                self.unsupported = Unsupported::from_reply(command, reply).map(Arc::new);
            }
            return Ok(executed);
        };
        let execution = redis.execute(at.local(), client, command);
        let changes = if execution.effects.is_empty() { Vec::new() } else { record_changes(redis, at, &execution) };
        let offset = redis.offset();
        let redis::RedisExecution { outcome, effects, deliveries, unsupported, cost, used_absolute_time, read_ttl } =
            execution;
        self.clock_reads += u64::from(used_absolute_time || read_ttl);
        self.used_absolute_time |= used_absolute_time;
        // Keep the first problem. A script error counts only if a client ran the script, and not an injected fault.
        self.unsupported = self.unsupported.take().or(unsupported);
        if self.unsupported.is_none()
            && client.is_some()
            && let redis::RedisOutcome::Reply(reply) = &outcome
        {
            self.unsupported = Unsupported::from_script_reply(command, reply).map(Arc::new);
        }
        self.cost += cost;
        // Exceeding the cost limit is recorded as a script failure, so that later commands fail at once.
        if self.cost > redis::MAX_RUN_COST
            && self.unsupported.as_ref().is_none_or(|first| first.script_failure.is_none())
        {
            let script_failure = Some(redis::ScriptFailure::RunTooCostly);
            self.unsupported =
                Some(Arc::new(Unsupported { script_failure, ..Unsupported::new(command.args(), "BUSY") }));
        }
        self.append_to_stream(at.node, effects);
        let response = match outcome {
            redis::RedisOutcome::Reply(reply) => ServerResponse::Reply(reply),
            redis::RedisOutcome::Subscribed(replies) => ServerResponse::Reply(Reply::Array(replies)),
            redis::RedisOutcome::Blocked(redis::BlockingCondition::Wait { replicas, timeout, offset }) => {
                ServerResponse::Replicas { count: replicas, offset, timeout }
            }
            redis::RedisOutcome::Blocked(redis::BlockingCondition::List { timeout }) => {
                ServerResponse::Blocked { timeout }
            }
        };
        let deliveries = deliveries.into_iter().map(|(client, delivery)| convert_delivery(client, delivery)).collect();
        Ok(Executed { response, changes, deliveries, offset })
    }

    fn unblock(
        &mut self,
        at: NodeContext<'_>,
        client: ClientId,
        acknowledged: Option<u64>,
    ) -> Result<Reply, Infallible> {
        if let Some(count) = acknowledged {
            return Ok(Reply::Integer(i64::try_from(count).unwrap_or(i64::MAX)));
        }
        if let Some(redis) = self.redis(at.node) {
            return Ok(redis.time_out(client).unwrap_or(Reply::NilArray));
        }
        match self.server_mut(at.node).apply(at, Action::TimeOut(client)).response {
            ServerResponse::Reply(reply) => Ok(reply),
            ServerResponse::Replicas { .. } | ServerResponse::Blocked { .. } => {
                unreachable!("a timeout always produces a reply")
            }
        }
    }

    fn disconnect(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, Infallible> {
        let Some(redis) = self.redis(at.node) else {
            return Ok(self.server_mut(at.node).apply(at, Action::Disconnect(client)));
        };
        redis.disconnect(client);
        Ok(Executed::default())
    }

    fn partition(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, Infallible> {
        match self.redis(at.node) {
            Some(_) => self.disconnect(at, client),
            None => Ok(self.server_mut(at.node).apply(at, Action::Partition(client))),
        }
    }

    fn next_deadline(&mut self, at: NodeContext<'_>) -> Result<Option<Time>, Infallible> {
        Ok(self.server(at.node).next_deadline(at))
    }

    fn hidden_expiries(&self, at: NodeContext<'_>) -> Vec<Time> {
        self.server(at.node).hidden_expiries(at)
    }

    fn server_digest(&self, at: NodeContext<'_>) -> Option<u64> {
        let mut hasher = Fingerprint::default();
        self.hash_server(at, &mut hasher);
        Some(hasher.finish())
    }

    fn dry_run(&self, at: NodeContext<'_>, calls: &[(ClientId, &Arc<Command>)]) -> Option<(u64, Vec<Reply>)> {
        let mut copy = self.clone();
        let reply = |&(client, command): &(ClientId, &Arc<Command>)| {
            let Ok(executed) = copy.execute(ServerCall { at, client: Some(client), command });
            if let ServerResponse::Reply(reply) = executed.response { Some(reply) } else { None }
        };
        let replies = calls.iter().map(reply).collect::<Option<_>>()?;
        Some((copy.server_digest(at)?, replies))
    }

    fn expire(&mut self, at: NodeContext<'_>) -> Result<Executed, Infallible> {
        let Some(redis) = self.redis(at.node) else { return Ok(self.server_mut(at.node).apply(at, Action::Expire)) };
        let execution = redis.active_expire(at.local());
        let changes = record_changes(redis, at, &execution);
        let offset = redis.offset();
        self.append_to_stream(at.node, execution.effects);
        Ok(Executed { changes, offset, ..Executed::default() })
    }

    fn records(&mut self, at: NodeContext<'_>) -> Result<Records, Infallible> {
        Ok(self.server(at.node).records(at))
    }

    fn replicate(&mut self, at: NodeContext<'_>, master: NodeId, up_to: u64) -> Result<Vec<RecordChange>, Infallible> {
        let stream = &self.streams[usize::from(master.0)];
        let start = self.server(at.node).offset().saturating_sub(stream.start) as usize;
        let end = (up_to.saturating_sub(stream.start) as usize).min(stream.effects.len());
        let effects: Vec<ReplicationEntry> = stream.effects.get(start..end).unwrap_or_default().to_vec();
        let Some(replica) = self.redis(at.node) else { return Ok(Vec::new()) };
        for effect in &effects {
            replica.apply(at.local(), effect);
        }
        let execution = redis::RedisExecution {
            outcome: redis::RedisOutcome::Reply(Reply::ok()),
            effects,
            deliveries: Vec::new(),
            unsupported: None,
            cost: 0,
            used_absolute_time: false,
            read_ttl: false,
        };
        Ok(record_changes(replica, at, &execution))
    }

    fn promote(&mut self, at: NodeContext<'_>) -> Result<(), Infallible> {
        let Some(replica) = self.redis(at.node) else { return Ok(()) };
        replica.promote();
        let start = replica.offset();
        self.streams[usize::from(at.node.0)] = Stream { start, ..Stream::default() };
        let shard = self.plan.shard_of(at.node);
        for node in 0..self.servers.len() as u8 {
            if let Some(view) = self.cluster_view(NodeId(node)) {
                view.masters[shard] = at.node;
            }
        }
        Ok(())
    }

    fn follow(&mut self, node: NodeId, master: NodeId) {
        self.streams[usize::from(node.0)] = Stream { master: Some(master), ..Stream::default() };
        if let Some(redis) = self.redis(node) {
            redis.replicate_from(master);
        }
    }

    fn full_sync(&mut self, at: NodeContext<'_>, master: NodeId) -> Result<(), Infallible> {
        self.copy_data(at.node, master);
        Ok(())
    }

    fn set_cluster_down(&mut self, node: NodeId, is_down: bool) {
        if let Some(view) = self.cluster_view(node) {
            view.is_down = is_down;
        }
    }

    fn set_good_replica(&mut self, master: NodeId, replica: NodeId, is_good: bool) {
        let Some(master) = self.redis(master) else { return };
        if is_good { master.attach(replica, 0) } else { master.detach(replica) }
    }

    fn stop_server(&mut self, at: NodeContext<'_>) -> Result<Vec<RecordChange>, Infallible> {
        match self.redis(at.node) {
            Some(_) => Ok(Vec::new()),
            None => Ok(self.server_mut(at.node).apply(at, Action::Down).changes),
        }
    }

    fn start_server(&mut self, at: NodeContext<'_>, data_kept: bool) -> Result<(), Infallible> {
        match self.redis(at.node) {
            Some(redis) => redis.restart(if data_kept { Persisted::Everything } else { Persisted::Nothing }),
            None => drop(self.server_mut(at.node).apply(at, Action::Up(data_kept))),
        }
        Ok(())
    }

    fn evict(&mut self, at: NodeContext<'_>, key: &str) -> Result<Vec<RecordChange>, Infallible> {
        let Some(redis) = self.redis(at.node) else { return Ok(Vec::new()) };
        let execution = redis.evict(at.local(), key.as_bytes());
        let changes = record_changes(redis, at, &execution);
        self.append_to_stream(at.node, execution.effects);
        Ok(changes)
    }

    fn flush_scripts(&mut self, at: NodeContext<'_>) -> Result<(), Infallible> {
        if let Some(redis) = self.redis(at.node) {
            redis.flush_scripts();
        }
        Ok(())
    }

    fn drive_database(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, Infallible> {
        let database = Arc::make_mut(self.database.as_mut().expect("the plan has a separate database"));
        Ok(action.simulate(database, now))
    }

    fn database_deadline(&mut self, now: Time) -> Option<Time> {
        self.database.as_ref()?.next_deadline(&LocalClock::default(), now)
    }
}

impl DatabaseAction<'_> {
    /// Applies the action to the model of a separate database.
    pub fn simulate(self, database: &mut Database, now: Time) -> Executed {
        let action = match self {
            DatabaseAction::Execute(client, command) => Action::Execute(client, command),
            DatabaseAction::Disconnect(client) => Action::Disconnect(client),
            DatabaseAction::Partition(client) => Action::Partition(client),
            DatabaseAction::FireTimers => Action::Expire,
        };
        action.apply_to(database, database_time(now)).into()
    }
}

/// Returns the time at the separate database. No statement reads its wall clock, which therefore stands still.
fn database_time(now: Time) -> LocalTime {
    LocalTime { wall: 0, ..LocalClock::default().read(now) }
}

fn convert_delivery(client: ClientId, delivery: redis::RedisDelivery) -> Delivery {
    match delivery {
        redis::RedisDelivery::Message(message) => Delivery { client, message, is_reply: false },
        redis::RedisDelivery::Reply(message) => Delivery { client, message, is_reply: true },
    }
}

/// Converts Redis effects into record changes for the history.
fn record_changes(redis: &Redis, at: NodeContext<'_>, execution: &redis::RedisExecution) -> Vec<RecordChange> {
    let mut changes: Vec<RecordChange> = Vec::new();
    for effect in &execution.effects {
        let Some(key) = effect.change.key() else { continue };
        let record = redis.record(at.clock, at.now, key.as_slice());
        let change = match (&effect.change, &record) {
            (_, Some(_)) => KeyChange::Changed,
            (redis::ReplicatedChange::Delete { cause: redis::DeleteCause::Expired, .. }, None) => KeyChange::Expired,
            (redis::ReplicatedChange::Delete { cause: redis::DeleteCause::Evicted, .. }, None) => KeyChange::Evicted,
            (_, None) => KeyChange::Deleted,
        };
        let key: Arc<str> = String::from_utf8_lossy(key).into();
        // Report only the last change to each key.
        changes.retain(|earlier| earlier.key != key);
        changes.push(RecordChange { key, change, record });
    }
    changes
}
