//! Fault injection and recovery.

use std::sync::Arc;

use locklab_history::time::{LocalClock, Span, Time};
use locklab_history::wire::{ClientId, Command, NodeId, Reply, key_positions};
use locklab_history::{EventKind, FaultEvent, Machine, WriteError};
use locklab_locks::ChangeCause;
use locklab_scenario::{FaultKind, ResourceStore};
use locklab_servers::redis::MemoryUsage;

use super::overlap::stronger_message_fault;
use super::queue::Rank;
use super::remote::{Sender, Submission};
use super::sink::Sink;
use super::state::{DisconnectKind, Pending, Recovery};
use super::world::World;
use super::{Backend, ServerResponse};

impl<B: Backend, S: Sink> World<B, S> {
    /// Injects the fault with this index, among the scenario's faults or, in a search, among those chosen by the
    /// [adversary](crate::adversary). The adversary also chooses when its faults end, so they carry no duration.
    pub(super) fn inject(&mut self, fault: usize) -> Result<(), B::Error> {
        if let Some(kind) = self.injected_kind(fault) {
            return self.apply_fault(&kind).map(drop);
        }
        let plan = self.plan.clone();
        let kind = &plan.faults[fault].kind;
        if self.stopped_target(kind).is_some()
            || self.targets_finished_client(kind)
            || self.targets_unused_machine(kind)
        {
            self.report_ineffective(fault, true);
            return Ok(());
        }
        if self.recovery_from(kind).is_some() {
            return self.begin_lasting_fault(fault);
        }
        self.report_displaced_duplicate(fault);
        if B::IS_REMOTE
            && let FaultKind::Operator { node, command } = kind
        {
            return self.backend.submit(Submission {
                node: *node,
                command: command.clone(),
                sender: Sender::Operator(fault),
            });
        }
        self.apply_or_report(fault)
    }

    /// Applies one of the plan's faults, and reports it if it has no effect.
    pub(super) fn apply_or_report(&mut self, fault: usize) -> Result<(), B::Error> {
        let plan = self.plan.clone();
        if !self.apply_fault(&plan.faults[fault].kind)? {
            self.report_ineffective(fault, true);
        }
        Ok(())
    }

    /// Returns the fault's target if that has to be running, and has crashed or not yet started.
    pub(super) fn stopped_target(&self, kind: &FaultKind) -> Option<Machine> {
        // The first two still apply after a restart, and a failover has a replica to promote.
        if matches!(kind, FaultKind::Message { .. } | FaultKind::Slow { .. } | FaultKind::Failover { .. }) {
            return None;
        }
        kind.target().filter(|target| match *target {
            Machine::Client(client) => !self.clients[usize::from(client.0)].up,
            Machine::Node(node) => !self.nodes[usize::from(node.0)].up,
            Machine::Resource | Machine::ThirdParty => false,
        })
    }

    /// Returns what undoes a *lasting* fault: one that leaves its target alive, in another condition.
    pub(super) fn recovery_from(&self, kind: &FaultKind) -> Option<Recovery> {
        Some(match *kind {
            FaultKind::Pause { client, .. } => Recovery::Resume(client),
            FaultKind::StarveRenewal { client, .. } => Recovery::EndStarvation(self.threads(client)[0]),
            FaultKind::RefuseWrites { node, .. } => Recovery::AcceptWrites(node),
            FaultKind::Slow { machine, .. } => Recovery::EndSlowdown(machine),
            FaultKind::ClockDrift { machine, .. } => Recovery::EndDrift(machine),
            FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => {
                Recovery::Heal(from, to)
            }
            FaultKind::Crash { .. }
            | FaultKind::Error { .. }
            | FaultKind::Down { .. }
            | FaultKind::Failover { .. }
            | FaultKind::Promote { .. }
            | FaultKind::Reset { .. }
            | FaultKind::Message { .. }
            | FaultKind::ClockJump { .. }
            | FaultKind::Evict { .. }
            | FaultKind::FlushScripts { .. }
            | FaultKind::Operator { .. } => return None,
        })
    }

    /// Returns whether the fault can no longer matter, because its target has finished all its runs.
    fn targets_finished_client(&self, kind: &FaultKind) -> bool {
        match kind {
            FaultKind::Pause { client, .. }
            | FaultKind::Crash { client, restart: None }
            | FaultKind::StarveRenewal { client, .. }
            | FaultKind::Reset { client, .. } => {
                self.threads(*client).iter().all(|thread| self.clients[usize::from(thread.0)].is_done())
            }
            _ => false,
        }
    }

    /// Returns whether the fault is on a dependency to which its client, or else any client, never sends anything. That
    /// is the case for `resource` if all data is on the lock's own servers.
    fn targets_unused_machine(&self, kind: &FaultKind) -> bool {
        let machines = kind.machines();
        let Some(dependency) = machines.iter().find(|machine| machine.is_dependency()) else { return false };
        let clients = match machines.iter().find_map(|machine| machine.client()) {
            Some(client) => self.threads(client),
            None => (0..self.clients.len() as u16).map(ClientId).collect(),
        };
        !clients.into_iter().any(|client| self.plan.sends_to(client, *dependency))
    }

    /// Applies a fault. Returns `false` if it had no effect, for example because its target was already down.
    /// The caller schedules the end of a [lasting](World::recovery_from) one.
    pub(super) fn apply_fault(&mut self, kind: &FaultKind) -> Result<bool, B::Error> {
        match kind {
            FaultKind::Pause { client, worker_only, duration } => return self.pause(*client, *worker_only, *duration),
            FaultKind::Crash { client, restart } => return self.crash(*client, *restart),
            FaultKind::Error { client } => self.client(*client).pending_errors += 1,
            FaultKind::Down { node, restart, data_kept } => {
                let data_kept = data_kept.unwrap_or(self.plan.data_kept);
                if !self.node(*node).up {
                    return Ok(false);
                }
                self.schedule_recovery(*restart, Recovery::Up { node: *node, data_kept });
                // The server's locks are lost at once only if neither a failover nor a restart can preserve them.
                let may_fail_over = self.plan.is_replicated
                    && self.plan.replication.is_automatic()
                    && self.shard(*node).master == *node;
                let may_restart = restart.is_some() || self.adversary.is_some();
                self.stop_server(*node, may_fail_over || (data_kept && may_restart))?;
            }
            FaultKind::Failover { to, .. } if self.shard(*to).authority == *to => return Ok(false),
            FaultKind::Failover { to, after } => self.fail_over(*to, *after)?,
            FaultKind::Promote { to } => return self.promote(*to),
            FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => {
                if self.is_partitioned(*from, *to) {
                    return Ok(false);
                }
                let silent = matches!(kind, FaultKind::SilentPartition { .. });
                self.links(*from, *to).into_iter().try_for_each(|(from, to)| self.partition(from, to, silent))?;
            }
            FaultKind::Reset { client, node } => return self.reset(*client, *node),
            FaultKind::StarveRenewal { client, .. } => return self.starve_renewal(*client, true),
            FaultKind::RefuseWrites { node, error, .. } => return self.refuse_writes(*node, Some(*error)),
            FaultKind::Message { client, direction, fault } => {
                let waiting = self.client(*client).message_fault(*direction);
                *waiting = Some(waiting.map_or(*fault, |earlier| stronger_message_fault(earlier, *fault)));
            }
            FaultKind::ClockJump { machine, by } => {
                for machine in self.colocated(*machine) {
                    self.emit(EventKind::Fault(FaultEvent::ClockJumped { machine, by: *by }));
                    self.set_clock(machine, |clock, _| clock.step(*by))?;
                }
            }
            FaultKind::ClockDrift { machine, ppm, .. } => self.set_drift(*machine, *ppm)?,
            FaultKind::Slow { machine, by, .. } => self.set_slowdown(*machine, *by),
            FaultKind::Evict { node, key } => {
                let changes = self.with_backend(*node, |backend, at| backend.evict(at, key))?;
                if changes.is_empty() {
                    return Ok(self.is_cell_in_database(key));
                }
                self.emit(EventKind::Fault(FaultEvent::Evicted { node: *node, key: key.clone() }));
                self.apply_changes(*node, changes, ChangeCause::DataLoss);
            }
            FaultKind::FlushScripts { node } => {
                self.emit(EventKind::Fault(FaultEvent::ScriptsFlushed { node: *node }));
                self.with_backend(*node, |backend, at| backend.flush_scripts(at))?;
            }
            FaultKind::Operator { node, command } => return self.run_operator_command(*node, command),
        }
        Ok(true)
    }

    /// Returns `false` if the command found nothing to act on, as `DEL` does with a key that is not there.
    ///
    /// Neither the records nor the reply can tell that alone. `CONFIG SET` changes no record, and an `HSET` that
    /// overwrites a field answers 0.
    fn run_operator_command(&mut self, node: NodeId, command: &Arc<Command>) -> Result<bool, B::Error> {
        self.emit(EventKind::Fault(FaultEvent::Operator { node, command: command.clone() }));
        let before = self.node(node).records.clone();
        let response = self.execute_as_operator(node, command, true)?;
        let is_negative = matches!(response, ServerResponse::Reply(Reply::Integer(0) | Reply::Nil | Reply::Error(_)));
        let mut keys = key_positions(command.args()).into_iter().flatten().filter_map(|position| command.arg(position));
        Ok(!is_negative || self.node(node).records != before || keys.any(|key| self.is_cell_in_database(key)))
    }

    /// Returns whether a Redis key names data that the scenario keeps in a database. A fault on that key finds nothing,
    /// but it was not aimed wrongly: moving the data is how a design survives it.
    fn is_cell_in_database(&self, key: &str) -> bool {
        self.plan.data.cells.iter().any(|cell| *cell.name == *key && cell.store == ResourceStore::Database)
    }

    /// Ends a fault.
    pub(super) fn recover(&mut self, recovery: Recovery) -> Result<(), B::Error> {
        match recovery {
            Recovery::EndOf(fault) => self.end_lasting_fault(fault),
            Recovery::Resume(client) => self.resume(client),
            Recovery::Restart(client) => self.start_client(client),
            Recovery::Redeliver(client) => self.redeliver(client),
            Recovery::VisibilityTimeout { client, run, delivery } => self.deliver_to_standby(client, run, delivery),
            Recovery::Up { node, data_kept } => {
                let quarantine = self.plan.delayed_restart;
                if quarantine > Span::ZERO {
                    self.node(node).quarantined = true;
                    // The quarantine after an earlier restart must not cut this one short.
                    let end = Recovery::EndQuarantine(node);
                    self.queue.retain(|item| !matches!(item, Pending::Recovery(earlier) if *earlier == end));
                    self.schedule_recovery(Some(quarantine), end);
                }
                self.start_server(node, data_kept)
            }
            Recovery::EndQuarantine(node) => {
                self.node(node).quarantined = false;
                Ok(())
            }
            Recovery::Promote(node) => self.promote(node).map(drop),
            Recovery::Failover(step) => self.take_failover_step(step),
            Recovery::DropReplica { master, replica } => self.drop_replica(master, replica),
            Recovery::PollFailover => self.poll_failover(),
            Recovery::Heal(from, to) => self.links(from, to).into_iter().try_for_each(|(from, to)| self.heal(from, to)),
            Recovery::EndStarvation(client) => self.starve_renewal(client, false).map(drop),
            Recovery::AcceptWrites(node) => self.refuse_writes(node, None).map(drop),
            Recovery::EndSession(client, peer) => self.break_connection(client, peer, DisconnectKind::Reset),
            Recovery::EndDrift(machine) => self.set_drift(machine, self.initial_drift(machine)),
            Recovery::EndSlowdown(machine) => {
                self.set_slowdown(machine, Span::ZERO);
                Ok(())
            }
        }
    }

    pub(super) fn schedule_recovery(&mut self, duration: Option<Span>, recovery: Recovery) {
        if let Some(duration) = duration {
            self.queue.push(self.now + duration, Rank::FAULT, Pending::Recovery(recovery));
        }
    }

    /// Kills the master and schedules the promotion of a replica, unless the adversary chooses that time. Unreplicated
    /// writes are lost immediately: the replica's records now determine the lock holder.
    fn fail_over(&mut self, to: NodeId, after: Span) -> Result<(), B::Error> {
        let old_master = self.shard(to).master;
        if self.node(old_master).up {
            self.stop_server(old_master, true)?;
        }
        self.shards[self.plan.shard_of(to)].authority = to;
        self.update_grants(to, ChangeCause::DataLoss);
        if self.adversary.is_none() {
            self.schedule_recovery(Some(after), Recovery::Promote(to));
        }
        Ok(())
    }

    fn initial_drift(&self, machine: Machine) -> i64 {
        match machine {
            Machine::Client(client) => self.plan.clients[usize::from(client.0)].clock.drift_ppm(),
            Machine::Node(node) => self.plan.nodes[usize::from(node.0)].clock.drift_ppm(),
            Machine::Resource | Machine::ThirdParty => 0,
        }
    }

    fn set_drift(&mut self, machine: Machine, ppm: i64) -> Result<(), B::Error> {
        self.colocated(machine).into_iter().try_for_each(|machine| {
            self.emit(EventKind::Fault(FaultEvent::ClockDrifted { machine, ppm }));
            self.set_clock(machine, |clock, now| clock.set_drift(now, ppm))
        })
    }

    /// Returns the link between two machines, once for each thread of a client process.
    pub(super) fn links(&self, from: Machine, to: Machine) -> Vec<(Machine, Machine)> {
        let targets = self.colocated(to);
        self.colocated(from).into_iter().flat_map(|from| targets.iter().map(move |to| (from, *to))).collect()
    }

    /// Reconfigures a server to reject writes, or to accept them again. Returns `false` if it is down.
    pub(super) fn refuse_writes(&mut self, node: NodeId, error: Option<WriteError>) -> Result<bool, B::Error> {
        let state = self.node(node);
        if !state.up || state.write_error == error {
            return Ok(state.up);
        }
        state.write_error = error;
        self.emit(EventKind::Fault(FaultEvent::WritesRefused { node, error }));
        let settings = &self.plan.redis_settings;
        // A `maxmemory` of 1 byte is always exceeded, and 0 is no limit. No master has `u8::MAX` replicas.
        let is_full = error == Some(WriteError::OutOfMemory) || settings.memory == MemoryUsage::Full;
        let max_bytes = if is_full { 1 } else { 0 };
        let min_replicas = if error == Some(WriteError::NoReplicas) { u8::MAX } else { settings.min_replicas_to_write };
        for (name, value) in [("maxmemory", max_bytes), ("min-replicas-to-write", min_replicas)] {
            let command = Arc::new(Command::new(["CONFIG", "SET", name, &value.to_string()]));
            self.execute_as_operator(node, &command, false)?;
        }
        Ok(true)
    }

    fn set_slowdown(&mut self, machine: Machine, by: Span) {
        self.emit(EventKind::Fault(FaultEvent::Slowed { machine, by }));
        match machine {
            Machine::Node(node) => self.node(node).slowdown = by,
            dependency => self.slow_down_dependency(dependency, by),
        }
    }

    /// Changes a machine's clock and updates the timers or expiries that depend on it.
    fn set_clock(&mut self, machine: Machine, change: impl FnOnce(&mut LocalClock, Time)) -> Result<(), B::Error> {
        let now = self.now;
        let clock = match machine {
            Machine::Client(client) => &mut self.client(client).clock,
            Machine::Node(node) => &mut self.node(node).clock,
            Machine::Resource | Machine::ThirdParty => return Ok(()),
        };
        change(clock, now);
        let offset = clock.offset_at(now);
        self.emit(EventKind::Clock { machine, offset });
        match machine {
            Machine::Client(client) => {
                self.reset_timer(client);
                Ok(())
            }
            Machine::Node(node) => {
                self.reload_records(node, ChangeCause::Expired)?;
                // An expiry that is stored in a value moves with the clock, so a grant can end although no key changes.
                self.update_grants(node, ChangeCause::Expired);
                self.expire(node)
            }
            Machine::Resource | Machine::ThirdParty => Ok(()),
        }
    }
}
