//! Reports scenario faults that had no effect, so that a run without the fault is not mistaken for tolerance of it.

use super::Parts;
use super::sink::Sink;
use super::state::Pending;
use super::world::World;
use crate::history::What;
use crate::scenario::{FaultKind, Leg, written_moment};

impl<P: Parts, S: Sink> World<P, S> {
    /// Reports an ineffective fault. `triggered` is set if its trigger fired but there was no target to affect.
    pub(super) fn tell_unstruck(&mut self, fault: usize, came: bool) {
        let plan = self.plan.clone();
        self.emit(|| What::Unstruck {
            fault: fault as u32 + 1,
            at: written_moment(&plan.faults[fault].at, &plan.header).into(),
            came,
        });
    }

    /// At the end of a run, reports the faults that never fired and the message faults that saw no message.
    pub(super) fn tell_what_never_struck(&mut self) {
        let put_off = self.queue.iter().filter_map(|(_, _, item)| match item {
            Pending::Strike(fault) => Some(*fault),
            _ => None,
        });
        let mut never: Vec<usize> = self.armed.iter().map(|armed| armed.fault).chain(put_off).collect();
        never.sort_unstable();
        let without_message: Vec<usize> = (0..self.plan.faults.len())
            .filter(|fault| !never.contains(fault) && self.waits_for_message(*fault))
            .collect();
        never.into_iter().for_each(|fault| self.tell_unstruck(fault, false));
        without_message.into_iter().for_each(|fault| self.tell_unstruck(fault, true));
    }

    /// Returns whether a triggered message fault is still waiting for its client's next message.
    fn waits_for_message(&self, fault: usize) -> bool {
        let (kind, later) = (&self.plan.faults[fault].kind, &self.plan.faults[fault + 1..]);
        let FaultKind::Message { client, leg, trouble } = *kind else { return false };
        let state = &self.clients[usize::from(client.0)];
        let waiting = match leg {
            Leg::Request => state.request_trouble,
            Leg::Reply => state.reply_trouble,
        };
        // If two faults are identical, attribute the pending one to the later.
        waiting == Some(trouble) && later.iter().all(|later| later.kind != *kind)
    }
}
//@ tell_unstruck report_ineffective, came triggered, tell_what_never_struck report_unfired_faults, put_off scheduled, never unfired
//@ trouble message_fault
