//! Keeps each of a scenario's faults in force until its own end, however they overlap.
//!
//! Faults *overlap* if they change the same thing, such as the speed of one server. The strongest of them applies, and
//! the target recovers when the last has ended:
//!
//! ```text
//! slow by 1s   ├───────────────────┤
//! slow by 5s         ├─────┤
//! the server   │ 1s  │ 5s  │  1s   │
//! ```
//!
//! A search ends its own faults, and does not let them overlap.

use std::mem::discriminant;

use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{Machine, MessageFault, WriteError};
use locklab_scenario::FaultKind;

use super::Backend;
use super::sink::Sink;
use super::state::{DisconnectKind, FaultInForce, Paused, Pending, Recovery};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Begins a fault that has a [recovery](World::recovery_from), and schedules its end.
    pub(super) fn begin_lasting_fault(&mut self, fault: usize) -> Result<(), B::Error> {
        let kind = self.plan.faults[fault].kind.clone();
        let previous = self.strongest_overlapping(&kind);
        let awaits_request_to = kind.target().filter(|target| target.is_dependency());
        self.in_force.push(FaultInForce { fault, awaits_request_to });
        self.schedule_recovery(kind.duration(), Recovery::EndOf(fault));
        match (&previous, &kind) {
            // The event of a pause states its length, so the history needs one for each.
            (None, _) | (_, FaultKind::Pause { .. }) => self.apply_fault(&kind).map(drop),
            (Some(previous), _) if strength(&kind) > strength(previous) => self.switch_to(&kind),
            (Some(FaultKind::SilentPartition { .. }), FaultKind::Partition { from, to, .. }) => {
                self.break_silent_connections(*from, *to)
            }
            (Some(_), _) => Ok(()),
        }
    }

    /// Ends a fault, unless a crash has done so.
    pub(super) fn end_lasting_fault(&mut self, fault: usize) -> Result<(), B::Error> {
        let Some(position) = self.in_force.iter().position(|entry| entry.fault == fault) else { return Ok(()) };
        let ended = self.in_force.remove(position);
        let kind = self.plan.faults[fault].kind.clone();
        match self.strongest_overlapping(&kind) {
            Some(next) if strength(&next) < strength(&kind) => self.switch_to(&next)?,
            Some(_) => {}
            None if self.is_work_of_paused_process(&kind) => {}
            None => self.recover(self.recovery_from(&kind).expect("a lasting fault has a recovery"))?,
        }
        self.report_if_unnoticed(ended);
        Ok(())
    }

    /// Forgets the faults of a process that has crashed. Those of its network, its clock and its speed go on.
    pub(super) fn end_faults_of_process(&mut self, process: Machine) {
        self.in_force.retain(|entry| {
            let kind = &self.plan.faults[entry.fault].kind;
            kind.target() != Some(process) || matches!(kind, FaultKind::Slow { .. })
        });
    }

    /// Iterates over the time that is left of each pause of a client's work, which is `None` if it has no end.
    pub(super) fn pauses_of_work(&self, client: ClientId) -> impl Iterator<Item = Option<Span>> {
        let pause = FaultKind::Pause { client, worker_only: true, duration: None };
        let faults = self.in_force.iter().map(|entry| entry.fault);
        faults.filter(move |fault| self.overlap(&self.plan.faults[*fault].kind, &pause)).map(|fault| {
            let is_end = |item: &Pending| matches!(item, Pending::Recovery(end) if *end == Recovery::EndOf(fault));
            self.queue.iter().find(|(_, _, item)| is_end(item)).map(|(at, ..)| at.since(self.now))
        })
    }

    fn strongest_overlapping(&self, kind: &FaultKind) -> Option<FaultKind> {
        let in_force = self.in_force.iter().map(|entry| &self.plan.faults[entry.fault].kind);
        in_force.filter(|other| self.overlap(kind, other)).max_by_key(|other| strength(other)).cloned()
    }

    fn overlap(&self, one: &FaultKind, other: &FaultKind) -> bool {
        let [left, right] = [one, other].map(|kind| {
            let is_one_thread = matches!(kind, FaultKind::Pause { worker_only: true, .. });
            let mut machines = kind.machines();
            if !is_one_thread {
                machines.iter_mut().for_each(|machine| *machine = self.colocated(*machine)[0]);
            }
            machines.sort_unstable();
            (self.recovery_from(kind).as_ref().map(discriminant), is_one_thread, machines)
        });
        left == right
    }

    /// Applies a fault in place of one that it overlaps.
    fn switch_to(&mut self, kind: &FaultKind) -> Result<(), B::Error> {
        // No message gets through in between, because none is dispatched.
        if let Some(heal @ Recovery::Heal(..)) = self.recovery_from(kind) {
            self.recover(heal)?;
        }
        self.apply_fault(kind).map(drop)
    }

    /// Breaks the connections of a silent link. Its clients find out when the silence ends.
    fn break_silent_connections(&mut self, from: Machine, to: Machine) -> Result<(), B::Error> {
        for link in self.links(from, to) {
            if let (Machine::Client(client), peer) | (peer, Machine::Client(client)) = link {
                self.break_connection(client, peer, DisconnectKind::Partitioned)?;
            }
        }
        Ok(())
    }

    fn is_work_of_paused_process(&self, kind: &FaultKind) -> bool {
        let FaultKind::Pause { client, worker_only: true, .. } = kind else { return false };
        self.clients[usize::from(client.0)].paused == Paused::Process
    }
}

/// Orders the faults that overlap. Two of equal strength do the same.
fn strength(kind: &FaultKind) -> u64 {
    match *kind {
        FaultKind::Slow { by, .. } => by.0,
        // By size, and then fast before slow.
        FaultKind::ClockDrift { ppm, .. } => 2 * ppm.unsigned_abs() + u64::from(ppm > 0),
        // A full server still deletes keys.
        FaultKind::RefuseWrites { error, .. } => u64::from(error == WriteError::NoReplicas),
        // It also drops the packets that would tell a client of a reset.
        FaultKind::SilentPartition { from, to, .. } => u64::from(from.client().or(to.client()).is_some()),
        _ => 0,
    }
}

/// Returns what becomes of a message that two faults hit: a loss outlasts any delay, and a long delay a short one.
pub(super) fn stronger_message_fault(one: MessageFault, other: MessageFault) -> MessageFault {
    match (one, other) {
        (MessageFault::Lost, _) | (_, MessageFault::Lost) => MessageFault::Lost,
        (MessageFault::Delayed(one), MessageFault::Delayed(other)) => MessageFault::Delayed(one.max(other)),
        (MessageFault::Duplicated, fault) | (fault, MessageFault::Duplicated) => fault,
    }
}
