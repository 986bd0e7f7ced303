//! Fault injection and recovery.

use std::sync::Arc;

use super::Parts;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Lift, Pending};
use super::world::World;
use crate::history::{FaultEvent, Machine, What};
use crate::locks::ChangeCause;
use crate::scenario::{FaultKind, Leg};
use crate::time::Span;
use crate::wire::NodeId;

impl<P: Parts, S: Sink> World<P, S> {
    /// Injects the fault with this index: the adversary's if there is one, otherwise the scenario's.
    pub(super) fn strike(&mut self, fault: usize) -> Result<(), P::Error> {
        if let Some(kind) = self.placed(fault) {
            return self.do_harm(&kind).map(drop);
        }
        let plan = self.plan.clone();
        let kind = &plan.faults[fault].kind;
        if self.comes_too_late(kind) || !self.do_harm(kind)? {
            self.tell_unstruck(fault, true);
        }
        Ok(())
    }

    /// Returns whether the fault would pause or permanently crash a client that has finished all its runs.
    fn comes_too_late(&self, kind: &FaultKind) -> bool {
        match kind {
            FaultKind::Pause { client, .. } | FaultKind::Crash { client, restart: None } => {
                self.clients[usize::from(client.0)].is_done()
            }
            _ => false,
        }
    }

    /// Applies a fault. Returns `false` if it had no effect, for example because its target was already down.
    pub(super) fn do_harm(&mut self, kind: &FaultKind) -> Result<bool, P::Error> {
        match kind {
            FaultKind::Pause { client, task, length } => return self.pause(*client, *task, *length),
            FaultKind::Crash { client, restart } => return self.crash(*client, *restart),
            FaultKind::Down { node, restart, data_kept } => {
                let data_kept = data_kept.unwrap_or(self.plan.data_kept);
                if !self.node(*node).up {
                    return Ok(false);
                }
                self.lift_after(*restart, Lift::Up { node: *node, data_kept });
                self.take_down(*node, data_kept && (restart.is_some() || self.adversary.is_some()))?;
            }
            FaultKind::Failover { to, after } => self.fail_over(*to, *after)?,
            FaultKind::Promote { to } => return self.promote(*to),
            FaultKind::Cut { from, to, length } => {
                self.lift_after(*length, Lift::Heal(*from, *to));
                return self.cut(*from, *to);
            }
            FaultKind::Message { client, leg, trouble } => {
                let state = self.client(*client);
                match leg {
                    Leg::Request => state.request_trouble = Some(*trouble),
                    Leg::Reply => state.reply_trouble = Some(*trouble),
                }
            }
            FaultKind::Step { machine, by } => {
                let (machine, by) = (*machine, *by);
                self.emit(|| What::Fault(FaultEvent::Stepped { machine, by }));
                self.set_clock(machine, |clock, _| clock.step(by))?;
            }
            FaultKind::Drift { machine, ppm, length } => {
                self.lift_after(*length, Lift::Drift(*machine));
                self.drift(*machine, *ppm)?;
            }
            FaultKind::Slow { node, by, length } => {
                self.lift_after(*length, Lift::Slow(*node));
                self.slow(*node, *by);
            }
            FaultKind::Evict { node, key } => {
                self.emit(|| What::Fault(FaultEvent::Evicted { node: *node, key: key.clone() }));
                let changes = self.with_clock(*node, |parts, at| parts.evict(at, key))?;
                self.changed(*node, changes, ChangeCause::Vanished);
            }
            FaultKind::FlushScripts { node } => {
                self.emit(|| What::Fault(FaultEvent::ScriptsFlushed { node: *node }));
                self.with_clock(*node, |parts, at| parts.flush_scripts(at))?;
            }
            FaultKind::Operator { node, command } => {
                let (node, command) = (*node, Arc::clone(command));
                self.emit(|| What::Fault(FaultEvent::Operator { node, command: command.clone() }));
                self.operator(node, &command, true)?;
            }
        }
        Ok(true)
    }

    /// Ends a fault.
    pub(super) fn lift(&mut self, lift: Lift) -> Result<(), P::Error> {
        match lift {
            Lift::Resume(client) => self.resume(client),
            Lift::Restart(client) => self.begin(client),
            Lift::Up { node, data_kept } => {
                let rest = self.plan.delayed_restart;
                if rest > Span::ZERO {
                    self.node(node).resting = true;
                    self.queue.push(self.now + rest, Rank::FAULT, Pending::Lift(Lift::InUse(node)));
                }
                self.bring_up(node, data_kept)
            }
            Lift::InUse(node) => {
                self.node(node).resting = false;
                Ok(())
            }
            Lift::Promote(node) => self.promote(node).map(drop),
            Lift::Heal(from, to) => {
                self.heal(from, to);
                Ok(())
            }
            Lift::Drift(machine) => self.drift(machine, 0),
            Lift::Slow(node) => {
                self.slow(node, Span::ZERO);
                Ok(())
            }
        }
    }

    fn lift_after(&mut self, length: Option<Span>, lift: Lift) {
        if let Some(length) = length {
            self.queue.push(self.now + length, Rank::FAULT, Pending::Lift(lift));
        }
    }

    /// Kills the master and schedules the promotion of a replica, unless the adversary chooses that time. Unreplicated
    /// writes are lost immediately: the replica's records now determine the lock holder.
    fn fail_over(&mut self, to: NodeId, after: Span) -> Result<(), P::Error> {
        let dead = self.master;
        if self.node(dead).up {
            self.take_down(dead, true)?;
        }
        self.deciding = to;
        self.observe(to, ChangeCause::Vanished);
        if self.adversary.is_none() {
            self.lift_after(Some(after), Lift::Promote(to));
        }
        Ok(())
    }

    fn drift(&mut self, machine: Machine, ppm: i64) -> Result<(), P::Error> {
        self.emit(|| What::Fault(FaultEvent::Drifts { machine, ppm }));
        self.set_clock(machine, |clock, now| clock.set_drift(now, ppm))
    }

    fn slow(&mut self, node: NodeId, by: Span) {
        self.emit(|| What::Fault(FaultEvent::Slowed { node, by }));
        self.node(node).slow = by;
    }

    /// Changes a machine's clock and updates the timers or expiries that depend on it.
    fn set_clock(
        &mut self,
        machine: Machine,
        change: impl FnOnce(&mut crate::time::LocalClock, crate::time::Time),
    ) -> Result<(), P::Error> {
        let now = self.now;
        let clock = match machine {
            Machine::Client(client) => &mut self.client(client).clock,
            Machine::Node(node) => &mut self.node(node).clock,
            Machine::Resource => return Ok(()),
        };
        change(clock, now);
        let error = clock.error(now);
        self.emit(|| What::Clock { machine, error });
        match machine {
            Machine::Client(client) => {
                self.reset_timer(client);
                Ok(())
            }
            Machine::Node(node) => {
                self.reread(node, ChangeCause::Expired)?;
                self.expire(node)
            }
            Machine::Resource => Ok(()),
        }
    }
}
//@ strike inject, comes_too_late targets_finished_client, do_harm apply_fault, World.lift recover, lift_after schedule_recovery, rest quarantine, dead old_master
//@ parts backend, lift recovery, trouble message_fault, length duration
