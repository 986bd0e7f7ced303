//! Replication, failover and restart.
//!
//! An *effect* is one change to the master's data, and the *offset* is the number of effects so far. A replica applies
//! the effects in order and acknowledges its offset. The simulator transports effects and acknowledgements, and may
//! delay or drop them. Only WAIT blocks on replication, and it counts only connected replicas.

use locklab_history::time::{LocalTime, Span};
use locklab_history::wire::{ClientId, NodeId, Reply};

use super::Redis;
use super::call::{Args, Call, CommandResult, Context};
use super::data::{Bytes, KeyEntry, RedisValue};
use super::effect::{ReplicatedChange, ReplicationEntry};
use super::error::CommandError;
use super::keyspace::{Keyspace, Slot};
use super::number;
use super::outcome::{BlockingCondition, RedisDelivery, RedisOutcome};

/// A server's replication role.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReplicationRole {
    /// Accepts writes.
    #[default]
    Master,
    /// Replicates a master and rejects writes.
    Replica {
        /// The master's host, as passed to REPLICAOF.
        host: Bytes,
        /// The master's port.
        port: u16,
        /// The state of the connection to the master.
        link: Link,
    },
}

/// The connection of a replica to its master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Link {
    /// Connected.
    Up,
    /// Disconnected.
    Down,
}

/// A point-in-time copy of the keyspace. Models an RDB file, a prefix of the AOF or a full synchronization.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DataSnapshot {
    keys: Keyspace,
    offset: u64,
}

/// The data that survives a restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Persisted {
    /// No data, because persistence is disabled.
    Nothing,
    /// All data, as with an AOF and no power loss.
    Everything,
    /// An earlier state, as with an RDB file or an AOF that lost its tail in a power failure.
    Snapshot(DataSnapshot),
}

impl Redis {
    /// Returns the replication role.
    pub fn role(&self) -> &ReplicationRole {
        &self.role
    }

    /// Returns the replication offset, counted in effects rather than bytes.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Takes a constant-time snapshot for [`Redis::restart`] or [`Redis::load`].
    pub fn snapshot(&self) -> DataSnapshot {
        DataSnapshot { keys: self.keys.clone(), offset: self.offset }
    }

    /// Restarts the server, dropping all connection state and the script cache. Downtime counts against key TTLs.
    pub fn restart(&mut self, persisted: Persisted) {
        match persisted {
            Persisted::Nothing => self.load(&DataSnapshot { keys: Keyspace::default(), offset: self.offset }),
            Persisted::Everything => {}
            Persisted::Snapshot(snapshot) => self.load(&snapshot),
        }
        self.sessions.clear();
        self.waiting.clear();
        self.replicas.clear();
        self.write_offsets.clear();
        self.flush_scripts();
        if let ReplicationRole::Replica { link, .. } = &mut self.role {
            *link = Link::Down;
        }
    }

    /// Becomes a master and keeps the current keys, like REPLICAOF NO ONE.
    pub fn promote(&mut self) {
        self.role = ReplicationRole::Master;
    }

    /// Becomes a disconnected replica of `node`. The current keys remain until the first synchronization.
    pub fn replicate_from(&mut self, node: NodeId) {
        self.role =
            ReplicationRole::Replica { host: Bytes::from(HOST.as_bytes()), port: port_of(node), link: Link::Down };
        self.replicas.clear();
        self.write_offsets.clear();
    }

    /// Sets the state of a replica's link to its master. Does nothing on a master.
    pub fn set_link(&mut self, new: Link) {
        if let ReplicationRole::Replica { link, .. } = &mut self.role {
            *link = new;
        }
    }

    /// Replaces the keyspace with a snapshot, as a full synchronization does.
    pub fn load(&mut self, snapshot: &DataSnapshot) {
        self.keys = snapshot.keys.clone();
        self.offset = snapshot.offset;
        // Keys created later must get higher creation numbers than the loaded keys.
        self.keys_created = self.keys_created.max(self.keys.iter().map(|(_, entry)| entry.created).max().unwrap_or(0));
        self.sessions.invalidate_watches(None, false);
    }

    /// Applies an effect from the master and returns the messages for this replica's subscribers.
    pub fn apply(&mut self, now: LocalTime, effect: &ReplicationEntry) -> Vec<(ClientId, RedisDelivery)> {
        self.offset += 1;
        match &effect.change {
            ReplicatedChange::Set { key, value, expires_at } => {
                self.put(key, effect.by, RedisValue::Text(value.clone()));
                self.put_expiry(key, *expires_at);
            }
            ReplicatedChange::Edit { key, value: Some(value), .. } => self.put(key, effect.by, value.clone()),
            ReplicatedChange::Edit { key, value: None, .. } | ReplicatedChange::Delete { key, .. } => {
                if let Slot::Occupied(index) = self.keys.find(key) {
                    self.keys.remove(index);
                }
            }
            ReplicatedChange::ExpireAt { key, at } => self.put_expiry(key, Some(*at)),
            ReplicatedChange::Persist { key } => self.put_expiry(key, None),
            ReplicatedChange::Flush => self.keys = Keyspace::default(),
            ReplicatedChange::Publish { channel, message } => {
                let mut call = Call::new(self, now, effect.by);
                call.deliver(channel, message);
                return call.deliveries;
            }
        }
        let exists = effect.change.key().is_some_and(|key| self.keys.find(key).occupied().is_some());
        self.sessions.invalidate_watches(effect.change.key(), exists);
        Vec::new()
    }

    fn put(&mut self, key: &Bytes, created_by: Option<ClientId>, value: RedisValue) {
        match self.keys.find(key) {
            Slot::Occupied(index) => self.keys.entry_mut(index).value = value,
            Slot::Vacant(index) => {
                self.keys_created += 1;
                let entry = KeyEntry { value, expires_at: None, created_by, created: self.keys_created };
                self.keys.insert(index, key.clone(), entry);
            }
        }
    }

    fn put_expiry(&mut self, key: &Bytes, expires_at: Option<i64>) {
        if let Slot::Occupied(index) = self.keys.find(key) {
            self.keys.entry_mut(index).expires_at = expires_at;
        }
    }

    /// Registers a connected replica that has acknowledged `offset`.
    pub fn attach(&mut self, replica: NodeId, offset: u64) {
        self.detach(replica);
        self.replicas.push((replica, offset));
        self.replicas.sort_unstable();
    }

    /// Unregisters a replica.
    pub fn detach(&mut self, replica: NodeId) {
        self.replicas.retain(|(node, _)| *node != replica);
    }

    /// Records that a connected replica has applied all effects up to `offset`.
    pub fn acknowledge(&mut self, replica: NodeId, offset: u64) {
        if let Some((_, acknowledged)) = self.replicas.iter_mut().find(|(node, _)| *node == replica) {
            *acknowledged = (*acknowledged).max(offset);
        }
    }

    /// Returns the number of connected replicas that have acknowledged `offset`, which is the reply to WAIT.
    pub fn acknowledged(&self, offset: u64) -> u64 {
        self.replicas.iter().filter(|(_, acknowledged)| *acknowledged >= offset).count() as u64
    }
}

pub(super) const HOST: &str = "127.0.0.1";

/// Returns a node's simulated port.
pub(super) fn port_of(node: NodeId) -> u16 {
    6379 + u16::from(node.0)
}

impl Call<'_> {
    /// Replies immediately if enough replicas have acknowledged the caller's writes, and blocks otherwise.
    pub(super) fn wait(&mut self, args: Args<'_>) -> Result<RedisOutcome, CommandError> {
        if matches!(self.redis.role, ReplicationRole::Replica { .. }) {
            return Err("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured \
                        to be writable (which is not the default) writes to replicas are just local and are not propagated."
                .into());
        }
        let replicas = number::parse_integer(&args[1]).ok_or(CommandError::NOT_INTEGER)?;
        let timeout = number::parse_integer(&args[2]).ok_or("ERR timeout is not an integer or out of range")?;
        if timeout < 0 {
            return Err("ERR timeout is negative".into());
        }
        let write_offsets = &self.redis.write_offsets;
        let offset = write_offsets.iter().find(|(caller, _)| *caller == self.caller).map_or(0, |(_, offset)| *offset);
        let acknowledged = self.redis.acknowledged(offset);
        let required = u64::try_from(replicas).unwrap_or(0);
        // WAIT never blocks inside a transaction or a script.
        if acknowledged >= required || self.context != Context::Direct {
            return Ok(RedisOutcome::Reply(Reply::Integer(acknowledged as i64)));
        }
        let timeout = (timeout > 0).then(|| Span((timeout as u64).saturating_mul(1_000)));
        Ok(RedisOutcome::Blocked(BlockingCondition::Wait { replicas: required, timeout, offset }))
    }

    pub(super) fn replicaof(&mut self, args: Args<'_>) -> CommandResult {
        if args[1].eq_ignore_ascii_case(b"NO") && args[2].eq_ignore_ascii_case(b"ONE") {
            self.redis.promote();
            return Ok(Reply::ok());
        }
        let port = number::parse_integer(&args[2]).and_then(|port| u16::try_from(port).ok());
        let port = port.ok_or("ERR Invalid master port")?;
        let host = args[1].clone();
        if let ReplicationRole::Replica { host: old_host, port: old_port, .. } = &self.redis.role
            && *old_host == host
            && *old_port == port
        {
            return Ok(Reply::Status("OK Already connected to specified master".into()));
        }
        self.redis.role = ReplicationRole::Replica { host, port, link: Link::Down };
        self.redis.replicas.clear();
        self.redis.write_offsets.clear();
        Ok(Reply::ok())
    }

    pub(super) fn role(&mut self) -> CommandResult {
        let redis = &self.redis;
        Ok(Reply::Array(match &redis.role {
            ReplicationRole::Master => {
                let replicas = redis.replicas.iter().map(|(node, offset)| {
                    let (port, offset) = (port_of(*node).to_string(), offset.to_string());
                    Reply::Array(vec![Reply::bulk(HOST), Reply::bulk(port), Reply::bulk(offset)])
                });
                // Without replicas, Redis has no replication backlog, so it reports offset 0.
                let offset = if redis.replicas.is_empty() { 0 } else { redis.offset };
                vec![Reply::bulk("master"), Reply::Integer(offset as i64), Reply::Array(replicas.collect())]
            }
            ReplicationRole::Replica { host, port, link } => {
                let (state, offset) = match link {
                    Link::Up => ("connected", redis.offset as i64),
                    Link::Down => ("connect", -1),
                };
                let port = Reply::Integer(i64::from(*port));
                vec![Reply::bulk("slave"), Reply::bulk(&**host), port, Reply::bulk(state), Reply::Integer(offset)]
            }
        }))
    }
}
