//! Reports scenario faults that had no effect, so that a run without the fault is not mistaken for tolerance of it.

use locklab_history::{EventKind, Machine};
use locklab_scenario::{FaultKind, MessageDirection, format_fault_time};

use super::Backend;
use super::sink::Sink;
use super::state::Pending;
use super::trigger::Action;
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Reports an ineffective fault. `triggered` is set if its trigger fired but there was no target to affect.
    pub(super) fn report_ineffective(&mut self, fault: usize, triggered: bool) {
        let plan = self.plan.clone();
        self.emit(|| EventKind::IneffectiveFault {
            fault: fault as u32 + 1,
            at: format_fault_time(&plan.faults[fault].at, &plan.header).into(),
            triggered,
        });
    }

    /// At the end of a run, reports the faults that never fired and those that saw no message.
    pub(super) fn report_unfired_faults(&mut self) {
        let scheduled = self.queue.iter().filter_map(|(_, _, item)| match item {
            Pending::Inject(fault) => Some(*fault),
            _ => None,
        });
        let untriggered = self.armed.iter().filter_map(|armed| match armed.action {
            Action::Inject(fault) => Some(fault),
            Action::Start(_) => None,
        });
        let mut unfired: Vec<usize> = untriggered.chain(scheduled).collect();
        unfired.sort_unstable();
        let without_message: Vec<usize> = (0..self.plan.faults.len())
            .filter(|fault| !unfired.contains(fault) && self.waits_for_message(*fault))
            .collect();
        unfired.into_iter().for_each(|fault| self.report_ineffective(fault, false));
        without_message.into_iter().for_each(|fault| self.report_ineffective(fault, true));
        self.report_unnoticed_slowdown(Machine::Resource);
        self.report_unnoticed_slowdown(Machine::ThirdParty);
    }

    /// Returns whether a triggered message fault is still waiting for its client's next message.
    fn waits_for_message(&self, fault: usize) -> bool {
        let (kind, later) = (&self.plan.faults[fault].kind, &self.plan.faults[fault + 1..]);
        let FaultKind::Message { client, direction, fault: message_fault } = *kind else { return false };
        let state = &self.clients[usize::from(client.0)];
        let waiting = match direction {
            MessageDirection::Request => state.request_fault,
            MessageDirection::Reply => state.reply_fault,
        };
        // If two faults are identical, attribute the pending one to the later.
        waiting == Some(message_fault) && later.iter().all(|later| later.kind != *kind)
    }
}
