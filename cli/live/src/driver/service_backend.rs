//! The simulator backend for servers other than Redis.

use std::sync::Arc;
use std::time::Instant as RealInstant;

use locklab_core::history::{KeyChange, Outcome};
use locklab_core::resource::Ask;
use locklab_core::servers;
use locklab_core::sim::{Answer, Call, Change, Executed, Instant, Parts};
use locklab_core::time::{LocalTime, Time};
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply, RequestId};
use locklab_core::worker::{Input, Output};

use super::context::{Crew, delegate_to_context};
use super::service::RealService;
use crate::error::LiveError;
use crate::process::supervisor::Belonging;

/// Runs commands on a [`LiveService`] and derives key changes from its snapshots.
#[derive(Debug)]
pub struct ServiceParts {
    service: Box<dyn RealService>,
    crew: Crew,
    /// The records last reported to the simulator.
    known: Records,
    is_up: bool,
    /// Whether a record expired during a command and has not been reported yet.
    ended: bool,
}

impl ServiceParts {
    pub fn new(service: Box<dyn RealService>, crew: Crew) -> ServiceParts {
        ServiceParts { service, crew, known: Records::new(), is_up: true, ended: false }
    }

    /// Starts the client processes.
    pub fn begin(&mut self) -> Result<(), LiveError> {
        self.crew.begin()
    }

    fn turn(&mut self, at: Instant<'_>) {
        self.service.set_clock(at.clock.error(at.now));
    }

    /// Returns the current records, attributing new ones to `client`.
    fn look(&mut self, at: Instant<'_>, by: Option<ClientId>) -> Result<Records, LiveError> {
        let mut records = self.service.records(self.crew.pace.now(at.now))?;
        for (key, record) in records.iter_mut() {
            let earlier = self.known.get(key).filter(|known| known.created == record.created);
            record.created_by = match earlier {
                Some(known) => known.created_by,
                None => record.created_by.or(by),
            };
        }
        Ok(records)
    }

    /// Returns the changes since the last report. `classify` gives the cause of each removal, or `None` to report it
    /// later as an expiry.
    fn changes(&mut self, after: &Records, gone: impl Fn(&dyn RealService, &str) -> Option<KeyChange>) -> Vec<Change> {
        let mut changes = Vec::new();
        self.ended = false;
        let lost: Vec<String> = self.known.keys().filter(|key| !after.contains_key(*key)).cloned().collect();
        for key in lost {
            let Some(change) = gone(self.service.as_ref(), &key) else {
                self.ended = true;
                continue;
            };
            self.known.remove(&key);
            changes.push(Change { key: Arc::from(key), change, record: None });
        }
        for (key, record) in after.iter().filter(|(key, record)| self.known.get(*key) != Some(record)) {
            let (change, record) = (KeyChange::Changed, Some(record.clone()));
            changes.push(Change { key: Arc::from(key.as_str()), change, record });
        }
        self.known.extend(after.iter().map(|(key, record)| (key.clone(), record.clone())));
        changes
    }

    /// Collects the key changes and deliveries that an event caused.
    fn seen(
        &mut self,
        at: Instant<'_>,
        by: Option<ClientId>,
        gone: impl Fn(&dyn RealService, &str) -> Option<KeyChange>,
    ) -> Result<Executed, LiveError> {
        if !self.is_up {
            return Ok(Executed::default());
        }
        let after = self.look(at, by)?;
        let changes = self.changes(&after, gone);
        let deliveries = self.service.deliveries()?;
        Ok(Executed { changes, deliveries, ..Executed::default() })
    }
}

impl Parts for ServiceParts {
    type Error = LiveError;

    delegate_to_context!();

    fn execute(&mut self, call: Call<'_>) -> Result<Executed, LiveError> {
        let Call { at, client, command } = call;
        self.turn(at);
        let answer = match self.service.execute(self.crew.pace.now(at.now), client, command)? {
            servers::Outcome::Reply(reply) => Answer::Reply(reply),
            servers::Outcome::Blocked { timeout } => Answer::Blocked { timeout },
        };
        let command: &Command = command;
        let gone =
            |service: &dyn RealService, key: &str| service.may_remove(command, key).then_some(KeyChange::Deleted);
        Ok(Executed { answer, ..self.seen(at, client, gone)? })
    }

    fn unblock(&mut self, _at: Instant<'_>, client: ClientId, _acknowledged: Option<u64>) -> Result<Reply, LiveError> {
        self.service.time_out(client)
    }

    fn disconnect(&mut self, at: Instant<'_>, client: ClientId) -> Result<Executed, LiveError> {
        self.turn(at);
        self.service.disconnect(client)?;
        self.seen(at, Some(client), |service, key| service.ends_with_connection(key).then_some(KeyChange::Deleted))
    }

    fn cut_off(&mut self, at: Instant<'_>, client: ClientId) -> Result<Executed, LiveError> {
        self.turn(at);
        self.service.cut_off(client)?;
        self.seen(at, Some(client), |service, key| service.ends_with_connection(key).then_some(KeyChange::Vanished))
    }

    fn due(&mut self, at: Instant<'_>) -> Result<Option<Time>, LiveError> {
        self.turn(at);
        let now = self.crew.pace.now(at.now);
        Ok(if self.ended { Some(now) } else { self.service.due(now) })
    }

    fn expire(&mut self, at: Instant<'_>) -> Result<Executed, LiveError> {
        self.turn(at);
        self.seen(at, None, |_, _| Some(KeyChange::Expired))
    }

    fn records(&mut self, at: Instant<'_>) -> Result<Records, LiveError> {
        self.turn(at);
        self.known = self.look(at, None)?;
        Ok(self.known.clone())
    }

    fn replicate(&mut self, _at: Instant<'_>, _master: NodeId, _upto: u64) -> Result<Vec<Change>, LiveError> {
        Ok(Vec::new())
    }

    fn synchronise(&mut self, _at: Instant<'_>, _master: NodeId) -> Result<(), LiveError> {
        Ok(())
    }

    fn promote(&mut self, _at: Instant<'_>) -> Result<(), LiveError> {
        Ok(())
    }

    fn down(&mut self, _at: Instant<'_>) -> Result<Vec<Change>, LiveError> {
        self.service.crash();
        (self.is_up, self.ended) = (false, false);
        // Leases do not expire while the server is down.
        let mut changes = Vec::new();
        for (key, record) in self.known.iter_mut().filter(|(_, record)| record.gone_at.is_some()) {
            record.gone_at = None;
            let (change, record) = (KeyChange::Changed, Some(record.clone()));
            changes.push(Change { key: Arc::from(key.as_str()), change, record });
        }
        Ok(changes)
    }

    fn up(&mut self, _at: Instant<'_>, data_kept: bool) -> Result<(), LiveError> {
        // Restarts are instantaneous in a scenario.
        let begun = RealInstant::now();
        self.service.restart(data_kept)?;
        self.is_up = true;
        self.crew.pace.leave_out(begun.elapsed());
        for id in self.service.process_ids() {
            self.crew.supervisor.entrust(&Belonging::process(id))?;
        }
        Ok(())
    }

    fn evict(&mut self, _at: Instant<'_>, _key: &str) -> Result<Vec<Change>, LiveError> {
        Ok(Vec::new())
    }

    fn flush_scripts(&mut self, _at: Instant<'_>) -> Result<(), LiveError> {
        Ok(())
    }
}
//@ ServiceParts ServiceBackend, crew context, known reported, ended has_pending_expiry, begin start_clients, turn sync_clock, look snapshot, by client, gone classify, lost removed, seen observe, begun start
