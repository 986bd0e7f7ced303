//! The simulator backend for servers other than Redis.
//!
//! A *record* is a key, row or lock on the server. The driver finds changes by comparing snapshots of all records.
//! These servers have no replicas, eviction or script cache here, so the methods for those do nothing.

use std::sync::Arc;
use std::time::Instant;

use locklab_core::application::{WorkerInput, WorkerOutput};
use locklab_core::history::KeyChange;
use locklab_core::simulator::{Backend, DatabaseAction, Executed, NodeContext, RecordChange, ServerCall};
use locklab_core::time::{LocalTime, Time};
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply};

use super::context::{LiveContext, delegate_to_context};
use crate::error::LiveError;
use crate::service::{LiveService, server_response};

/// Runs commands on a [`LiveService`] and derives key changes from its snapshots.
#[derive(Debug)]
pub struct ServiceBackend {
    service: Box<dyn LiveService>,
    pub context: LiveContext,
    /// The records last reported to the simulator.
    reported: Records,
    is_up: bool,
    /// Whether a record expired during a command and has not been reported yet.
    has_pending_expiry: bool,
}

impl ServiceBackend {
    pub fn new(service: Box<dyn LiveService>, context: LiveContext) -> ServiceBackend {
        ServiceBackend { service, context, reported: Records::new(), is_up: true, has_pending_expiry: false }
    }

    fn sync_clock(&mut self, at: NodeContext<'_>) {
        self.service.set_clock_offset(at.clock.offset_at(at.now));
    }

    /// Returns the current records, attributing new ones to `client`.
    fn snapshot(&mut self, at: NodeContext<'_>, client: Option<ClientId>) -> Result<Records, LiveError> {
        let mut records = self.service.records(self.context.clock.now(at.now))?;
        for (key, record) in records.iter_mut() {
            // A different generation means that the record was deleted and created again.
            let earlier = self.reported.get(key).filter(|reported| reported.generation == record.generation);
            record.created_by = match earlier {
                Some(reported) => reported.created_by,
                None => record.created_by.or(client),
            };
        }
        Ok(records)
    }

    /// Returns the changes since the last report. `classify` gives the cause of each removal, or `None` to report it
    /// later as an expiry.
    fn changes(
        &mut self,
        after: &Records,
        classify: impl Fn(&dyn LiveService, &str) -> Option<KeyChange>,
    ) -> Vec<RecordChange> {
        let mut changes = Vec::new();
        self.has_pending_expiry = false;
        let removed: Vec<String> = self.reported.keys().filter(|key| !after.contains_key(*key)).cloned().collect();
        for key in removed {
            let Some(change) = classify(self.service.as_ref(), &key) else {
                self.has_pending_expiry = true;
                continue;
            };
            self.reported.remove(&key);
            changes.push(RecordChange { key: Arc::from(key), change, record: None });
        }
        for (key, record) in after.iter().filter(|(key, record)| self.reported.get(*key) != Some(record)) {
            let (change, record) = (KeyChange::Changed, Some(record.clone()));
            changes.push(RecordChange { key: Arc::from(key.as_str()), change, record });
        }
        self.reported.extend(after.iter().map(|(key, record)| (key.clone(), record.clone())));
        changes
    }

    /// Collects the key changes and deliveries that an event caused.
    fn observe(
        &mut self,
        at: NodeContext<'_>,
        client: Option<ClientId>,
        classify: impl Fn(&dyn LiveService, &str) -> Option<KeyChange>,
    ) -> Result<Executed, LiveError> {
        if !self.is_up {
            return Ok(Executed::default());
        }
        let after = self.snapshot(at, client)?;
        let changes = self.changes(&after, classify);
        let deliveries = self.service.deliveries()?;
        Ok(Executed { changes, deliveries, ..Executed::default() })
    }
}

impl Backend for ServiceBackend {
    type Error = LiveError;

    delegate_to_context!();

    fn advance_to(&mut self, now: Time) -> Result<Time, LiveError> {
        Ok(self.context.clock.wait_until(now))
    }

    fn execute(&mut self, call: ServerCall<'_>) -> Result<Executed, LiveError> {
        let ServerCall { at, client, command } = call;
        self.sync_clock(at);
        let response = server_response(self.service.execute(self.context.clock.now(at.now), client, command)?);
        let command: &Command = command;
        // A record that this command cannot have removed must have expired.
        let classify =
            |service: &dyn LiveService, key: &str| service.may_remove(command, key).then_some(KeyChange::Deleted);
        Ok(Executed { response, ..self.observe(at, client, classify)? })
    }

    fn unblock(
        &mut self,
        _at: NodeContext<'_>,
        _client: ClientId,
        _acknowledged: Option<u64>,
    ) -> Result<Reply, LiveError> {
        Err(LiveError::internal("only a Redis command can time out in the driver"))
    }

    fn disconnect(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, LiveError> {
        self.sync_clock(at);
        self.service.disconnect(client)?;
        self.observe(at, Some(client), |service, _| {
            service.removes_records_on_disconnect().then_some(KeyChange::Deleted)
        })
    }

    fn partition(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, LiveError> {
        self.sync_clock(at);
        self.service.partition(client)?;
        self.observe(at, Some(client), |service, _| service.removes_records_on_disconnect().then_some(KeyChange::Lost))
    }

    fn next_deadline(&mut self, at: NodeContext<'_>) -> Result<Option<Time>, LiveError> {
        self.sync_clock(at);
        let now = self.context.clock.now(at.now);
        Ok(if self.has_pending_expiry { Some(now) } else { self.service.next_poll(now) })
    }

    fn expire(&mut self, at: NodeContext<'_>) -> Result<Executed, LiveError> {
        self.sync_clock(at);
        self.observe(at, None, |_, _| Some(KeyChange::Expired))
    }

    fn records(&mut self, at: NodeContext<'_>) -> Result<Records, LiveError> {
        self.sync_clock(at);
        self.reported = self.snapshot(at, None)?;
        Ok(self.reported.clone())
    }

    fn replicate(
        &mut self,
        _at: NodeContext<'_>,
        _master: NodeId,
        _up_to: u64,
    ) -> Result<Vec<RecordChange>, LiveError> {
        Ok(Vec::new())
    }

    fn full_sync(&mut self, _at: NodeContext<'_>, _master: NodeId) -> Result<(), LiveError> {
        Ok(())
    }

    fn promote(&mut self, _at: NodeContext<'_>) -> Result<(), LiveError> {
        Ok(())
    }

    fn stop_server(&mut self, _at: NodeContext<'_>) -> Result<Vec<RecordChange>, LiveError> {
        self.service.crash();
        (self.is_up, self.has_pending_expiry) = (false, false);
        // Leases do not expire while the server is down.
        let mut changes = Vec::new();
        for (key, record) in self.reported.iter_mut().filter(|(_, record)| record.expires_at.is_some()) {
            record.expires_at = None;
            let (change, record) = (KeyChange::Changed, Some(record.clone()));
            changes.push(RecordChange { key: Arc::from(key.as_str()), change, record });
        }
        Ok(changes)
    }

    fn start_server(&mut self, _at: NodeContext<'_>, data_kept: bool) -> Result<(), LiveError> {
        // Restarts are instantaneous in a scenario, so exclude the real duration from simulation time.
        let start = Instant::now();
        self.service.restart(data_kept)?;
        self.is_up = true;
        self.context.clock.skip(start.elapsed());
        self.context.supervisor.register_processes(self.service.process_ids())?;
        Ok(())
    }

    fn evict(&mut self, _at: NodeContext<'_>, _key: &str) -> Result<Vec<RecordChange>, LiveError> {
        Ok(Vec::new())
    }

    fn flush_scripts(&mut self, _at: NodeContext<'_>) -> Result<(), LiveError> {
        Ok(())
    }
}
