//! Reports scenario faults that had no effect, so that a run without the fault is not mistaken for tolerance of it.

use locklab_history::{EventKind, Header, Machine, MessageFault};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultKind, FaultType, format_fault_time};

use super::Backend;
use super::sink::Sink;
use super::state::{FaultInForce, Pending};
use super::trigger::Action;
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Reports an ineffective fault. `triggered` is set if its trigger fired but there was no target to affect.
    pub(super) fn report_ineffective(&mut self, fault: usize, triggered: bool) {
        let plan = self.plan.clone();
        let kind = &plan.faults[fault].kind;
        let stopped_target = self.stopped_target(kind).filter(|_| triggered);
        let finished_target = match kind.target() {
            Some(Machine::Client(client)) if triggered && matches!(kind, FaultKind::Pause { .. }) => {
                Some(client).filter(|client| self.client(*client).finished)
            }
            _ => None,
        };
        self.emit(EventKind::IneffectiveFault {
            fault: fault as u32 + 1,
            name: Some(Box::new(fault_name(kind, &plan.header))),
            at: format_fault_time(&plan.faults[fault].at, &plan.header).into(),
            triggered,
            stopped_target,
            finished_target,
        });
    }

    /// At the end of a run, reports the faults that never fired and those that saw no message or step.
    pub(super) fn report_unfired_faults(&mut self) {
        let unfired = self.unfired_faults();
        let without_message: Vec<usize> = (0..self.plan.faults.len())
            .filter(|fault| {
                !unfired.contains(fault) && (self.waits_for_message(*fault) || self.waits_for_step(*fault, &unfired))
            })
            .collect();
        unfired.into_iter().for_each(|fault| self.report_ineffective(fault, false));
        without_message.into_iter().for_each(|fault| self.report_ineffective(fault, true));
        self.in_force.clone().into_iter().for_each(|fault| self.report_if_unnoticed(fault));
    }

    /// Reports the slowdown of a dependency that has held up no request.
    pub(super) fn report_if_unnoticed(&mut self, ended: FaultInForce) {
        if ended.awaits_request_to.is_some() {
            self.report_ineffective(ended.fault, true);
        }
    }

    /// Reports a duplication that loses its message to a drop or a delay. One of the two is `fault`, which is due now.
    pub(super) fn report_displaced_duplicate(&mut self, fault: usize) {
        let FaultKind::Message { client, direction, fault: new } = self.plan.faults[fault].kind else { return };
        let Some(waiting) = *self.client(client).message_fault(direction) else { return };
        if new == MessageFault::Duplicated {
            self.report_ineffective(fault, true);
        } else if waiting == MessageFault::Duplicated {
            let (kind, unfired) = (FaultKind::Message { client, direction, fault: waiting }, self.unfired_faults());
            let mut fired = (0..self.plan.faults.len()).filter(|other| !unfired.contains(other));
            let displaced = fired.rfind(|other| self.plan.faults[*other].kind == kind);
            self.report_ineffective(displaced.expect("a waiting fault has fired"), true);
        }
    }

    fn unfired_faults(&self) -> Vec<usize> {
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
        unfired
    }

    /// Returns whether a triggered error is still waiting for its client's next step. Of several, the last ones are.
    fn waits_for_step(&self, fault: usize, unfired: &[usize]) -> bool {
        let faults = &self.plan.faults;
        let FaultKind::Error { client } = faults[fault].kind else { return false };
        let later =
            (fault + 1..faults.len()).filter(|it| faults[*it].kind == faults[fault].kind && !unfired.contains(it));
        later.count() < self.clients[usize::from(client.0)].pending_errors.into()
    }

    /// Returns whether a triggered message fault is still waiting for its client's next message.
    fn waits_for_message(&mut self, fault: usize) -> bool {
        let (kind, later) = (&self.plan.faults[fault].kind, &self.plan.faults[fault + 1..]);
        let FaultKind::Message { client, direction, fault: message_fault } = *kind else { return false };
        let waiting = *self.clients[usize::from(client.0)].message_fault(direction);
        // If two faults are identical, attribute the pending one to the later.
        waiting == Some(message_fault) && later.iter().all(|later| later.kind != *kind)
    }
}

/// Returns a phrase such as "A's pause" or "the failover".
fn fault_name(kind: &FaultKind, header: &Header) -> Text {
    let (fault_type, noun) = (kind.fault_type(), kind.fault_type().noun());
    match kind.target() {
        Some(target) if !matches!(fault_type, FaultType::Failover | FaultType::Promote | FaultType::Command) => {
            tr!("{name}'s {noun}", name = header.machine_name(target), noun)
        }
        _ => tr!("the {noun}", noun),
    }
}
