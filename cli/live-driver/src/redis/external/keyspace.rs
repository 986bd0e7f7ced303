//! Presents an external deployment as one server that holds only the run's keys.
//!
//! The [`Namespace`] adds the run's prefix to each key. On a cluster, each command also goes to the master that owns
//! its first key. A master is identified by its index in `deployment.masters`.

use std::collections::BTreeMap;

use locklab_core::wire::{Bytes, ClientId, Command, Reply, hash_slot, key_slots};

use super::deployment::ExternalDeployment;
use super::namespace::Namespace;
use crate::clock::source::unix_micros;
use crate::error::LiveError;
use crate::redis::connection::{RedisConnection, items};
use crate::redis::endpoint::RedisEndpoint;
use crate::redis::messages::{self, is_deployment_error};
use crate::redis::observer::KeyStates;
use crate::resp::connection::ConnectionId;

/// The number of `TIME` round trips used to estimate a server's clock offset.
const CLOCK_SAMPLES: u32 = 5;

/// The part of a deployment that belongs to one run.
#[derive(Debug)]
pub struct Keyspace {
    pub deployment: ExternalDeployment,
    namespace: Namespace,
    /// Each master's clock minus this machine's, in microseconds.
    clock_offsets: Vec<i64>,
    /// The master that received the last command. The driver's commands without keys go there too.
    current: usize,
    /// The master of the last key that each client used. The client's new connections start there, so that a
    /// subscription gets the lock's release message directly, without the delay of the cluster bus.
    client_masters: BTreeMap<ClientId, usize>,
    sessions: BTreeMap<(ClientId, ConnectionId), Session>,
}

/// The routing state of a client connection.
#[derive(Debug)]
struct Session {
    /// The master of the last key that the connection used. Commands without keys, such as `WAIT`, go there too.
    master: usize,
    transaction: Transaction,
}

#[derive(Debug)]
enum Transaction {
    None,
    /// `MULTI` and the commands after it, none of which has a key yet, so they can be resent to another master.
    Movable(Vec<Command>),
    /// A key has been watched or queued, so the remaining commands must go to the same master.
    Pinned,
}

impl Keyspace {
    /// Checks that a run can write, observe and clean up. Writes nothing.
    pub fn open(mut deployment: ExternalDeployment, namespace: Namespace) -> Result<Keyspace, LiveError> {
        let probe = namespace.qualify(b"probe").to_string_lossy();
        let mut clock_offsets = Vec::new();
        for master in &mut deployment.masters {
            if let Some(address) = master.replica_of() {
                return Err(messages::read_only_replica(master.connection.endpoint(), &address));
            }
            master.connection.query(&["SCAN", "0", "MATCH", &probe, "COUNT", "1"])?;
            clock_offsets.push(measure_clock_offset(&mut master.connection)?);
        }
        let current = deployment.master_of(hash_slot(probe.as_bytes()));
        // This only tests permissions: the probe key does not exist, so `SET XX` and `DEL` change nothing.
        for args in [&["SET", &probe, "", "XX"][..], &["EVAL", "return 1", "1", &probe], &["DEL", &probe]] {
            deployment.masters[current].connection.query(args)?;
        }
        Ok(Keyspace {
            deployment,
            namespace,
            clock_offsets,
            current,
            client_masters: BTreeMap::new(),
            sessions: BTreeMap::new(),
        })
    }

    /// Returns how far the first master's clock, which snapshots use, is ahead of this machine's, in microseconds.
    pub fn clock_offset(&self) -> i64 {
        self.clock_offsets[0]
    }

    /// Runs a command for the driver.
    pub fn run(&mut self, command: &Command) -> Result<Reply, LiveError> {
        self.current = self.master_of(command).unwrap_or(self.current);
        let command = self.namespace.translate(command)?;
        self.call(self.current, &command)
    }

    /// Returns the commands to send for a client's command, each with its server. The last is the client's own, and
    /// only its reply goes to the client. Any others move an open transaction to the master of its first key.
    pub fn route(
        &mut self,
        client: ClientId,
        connection: ConnectionId,
        command: &Command,
    ) -> Result<Vec<(RedisEndpoint, Command)>, LiveError> {
        let (owner, command) = (self.master_of(command), self.namespace.translate(command)?);
        let client_master = self.client_masters.entry(client).or_insert(self.current);
        *client_master = owner.unwrap_or(*client_master);
        let new_session = Session { master: *client_master, transaction: Transaction::None };
        let session = self.sessions.entry((client, connection)).or_insert(new_session);
        let steps = session.route(owner, command);
        self.current = session.master;
        Ok(steps.into_iter().map(|(master, command)| (self.endpoint(master).clone(), command)).collect())
    }

    /// Removes the run's prefix from a reply. Fails on an error that the deployment caused, such as `OOM`, which must
    /// not become a verdict about the lock.
    pub fn prepare_reply(&mut self, reply: &mut Reply) -> Result<(), LiveError> {
        match deployment_error(reply) {
            Some(error) => Err(messages::refused(&self.deployment.seed.endpoint, error)),
            None => self.namespace.restore(reply),
        }
    }

    /// Reads every key that the run has named. On a cluster, a script can read only one slot, so one runs per slot.
    pub fn snapshot(&mut self) -> Result<KeyStates, LiveError> {
        let mut groups: BTreeMap<u16, Vec<Bytes>> = BTreeMap::new();
        for key in &self.namespace.keys {
            let slot = if self.deployment.is_cluster() { hash_slot(key) } else { 0 };
            groups.entry(slot).or_default().push(self.namespace.qualify(key));
        }
        let mut snapshot = KeyStates::default();
        for (slot, keys) in groups {
            let master = self.deployment.master_of(slot);
            let part = KeyStates::parse(&self.call(master, &KeyStates::command(&keys, &keys))?)?;
            let clock_lag_ms = self.clock_offset().saturating_sub(self.clock_offsets[master]) / 1_000;
            snapshot.merge(part, clock_lag_ms);
        }
        Ok(snapshot)
    }

    fn master_of(&self, command: &Command) -> Option<usize> {
        key_slots(command.args()).next().map(|slot| self.deployment.master_of(slot))
    }

    fn endpoint(&self, master: usize) -> &RedisEndpoint {
        self.deployment.masters[master].connection.endpoint()
    }

    fn call(&mut self, master: usize, command: &Command) -> Result<Reply, LiveError> {
        let mut reply = self.deployment.masters[master].connection.run(command)?;
        self.prepare_reply(&mut reply)?;
        Ok(reply)
    }
}

impl Session {
    /// Returns the commands to send, each with its master. `owner` is the master of the command's first key.
    fn route(&mut self, owner: Option<usize>, command: Command) -> Vec<(usize, Command)> {
        let mut steps = Vec::new();
        match (&mut self.transaction, owner, command.name().as_str()) {
            (_, _, "EXEC" | "DISCARD" | "UNWATCH") => self.transaction = Transaction::None,
            (Transaction::None, Some(owner), "WATCH") => {
                *self = Session { master: owner, transaction: Transaction::Pinned }
            }
            (Transaction::None, _, "MULTI") => self.transaction = Transaction::Movable(vec![command.clone()]),
            (Transaction::None, ..) => self.master = owner.unwrap_or(self.master),
            (Transaction::Movable(queued), None, _) => queued.push(command.clone()),
            (Transaction::Movable(queued), Some(owner), _) => {
                if owner != self.master {
                    // The transaction began on the wrong master, so discard it there and resend it to the owner.
                    steps.push((self.master, Command::new(["DISCARD"])));
                    steps.extend(queued.drain(..).map(|command| (owner, command)));
                }
                *self = Session { master: owner, transaction: Transaction::Pinned };
            }
            (Transaction::Pinned, ..) => {}
        }
        steps.push((self.master, command));
        steps
    }
}

fn deployment_error(reply: &Reply) -> Option<&str> {
    match reply {
        Reply::Error(error) => is_deployment_error(error).then_some(error),
        reply => items(reply).iter().find_map(deployment_error),
    }
}

/// Estimates the clock offset in microseconds, from the sample with the shortest round trip.
fn measure_clock_offset(connection: &mut RedisConnection) -> Result<i64, LiveError> {
    let mut samples = Vec::new();
    for _ in 0..CLOCK_SAMPLES {
        let sent_at = unix_micros();
        let reply = connection.query(&["TIME"])?;
        let received_at = unix_micros();
        let parts: Vec<i64> = items(&reply).iter().filter_map(Reply::integer).collect();
        let &[seconds, micros] = parts.as_slice() else { continue };
        let server_time = seconds.saturating_mul(1_000_000).saturating_add(micros);
        samples.push((received_at - sent_at, server_time.saturating_sub(sent_at.midpoint(received_at))));
    }
    Ok(samples.into_iter().min().map_or(0, |(_round_trip, offset)| offset))
}
