//! Builds and sends a worker's requests to the resources and the third party.

use std::sync::Arc;

use locklab_history::time::{LocalTime, add_span};
use locklab_history::{Access, CellId, ClientStep, EffectId, OperationId};
use locklab_locks::{LockClient, LockRequestId};
use locklab_resource::{KeyUse, ResourceRequest, is_sold_out, next_value};

use super::WorkerOutput;
use super::attempt::Abort;
use super::requests::StepRequest;
use super::slot::{RESOURCE_SLOT, Slot, request_id};
use super::worker::{State, Worker};

impl<L: LockClient> Worker<L> {
    /// Sends the request of the current step, unless what the worker has read rules it out.
    pub(super) fn execute_request_step(&mut self, now: LocalTime) {
        let request = self.plan.requests.by_step[self.step_index].expect("the step has a request");
        let has_failed_read = request.access == Access::Write && !self.attempt.known.contains_key(&request.cell);
        if has_failed_read || (request.access.is_effect() && self.needs_sold_out_stock(request)) {
            return self.abort(Abort::Failed);
        }
        self.send_request(request, now);
    }

    /// Returns whether a sale is still to come from a stock that the worker knows to be empty. Nobody charges a buyer
    /// in that case. An atomic update is sent all the same, because it checks the stock itself.
    fn needs_sold_out_stock(&self, current: StepRequest) -> bool {
        if current.access == Access::Atomic && self.is_known_sold_out(current.cell) {
            return false;
        }
        let mut remaining = self.plan.requests.by_step[self.step_index..].iter().flatten();
        remaining.any(|request| request.access.is_update() && self.is_known_sold_out(request.cell))
    }

    fn is_known_sold_out(&self, cell: CellId) -> bool {
        let Some(known) = self.attempt.known.get(&cell) else { return false };
        let spec = self.plan.requests.spec(cell);
        // An earlier delivery of this very operation may have taken the last item.
        let is_repeat = known.is_recorded && spec.keys == KeyUse::Idempotent;
        is_sold_out(spec.kind, &known.value) && !is_repeat
    }

    pub(super) fn send_request(&mut self, sent: StepRequest, now: LocalTime) {
        let resource_request = Arc::new(self.build_request(sent, now));
        if matches!(sent.access, Access::Commit | Access::Rollback) {
            self.leave_transaction_locks();
        }
        let request = request_id(RESOURCE_SLOT, LockRequestId(self.next_request));
        self.next_request += 1;
        let deadline = self.plan.timeout.map(|timeout| add_span(now.monotonic, timeout));
        self.state = State::AwaitingResource { request, sent, deadline };
        self.outputs.push_back(WorkerOutput::ResourceRequest { request, resource_request });
    }

    fn build_request(&self, request: StepRequest, now: LocalTime) -> ResourceRequest {
        let StepRequest { access, cell, effect, amount } = request;
        let (name, spec) = (&self.plan.name, self.plan.requests.spec(cell));
        let slot = self.slot_for_requests();
        let token = slot.and_then(|slot| slot.token.clone());
        let id = EffectId { operation: self.plan.requests.operation(self.progress), step: effect };
        let base = self.attempt.known.get(&cell).filter(|_| access == Access::Write);
        let value = match access {
            Access::Write | Access::Replace => next_value(spec.kind, base.map_or("", |base| &base.value), name, amount),
            Access::Atomic => name.clone(),
            Access::Read | Access::Call | Access::Begin | Access::Commit | Access::Rollback => Arc::default(),
        };
        ResourceRequest {
            // Holds are numbered from 1, so 0 is a request from outside any critical section.
            hold: slot.and_then(Slot::hold).unwrap_or(0),
            cell,
            access,
            id: access.is_effect().then_some(id),
            key: if spec.keys == KeyUse::Ignored { Arc::default() } else { self.key(id) },
            token: token.filter(|_| access.is_effect() || (access == Access::Read && spec.fence_reads)),
            base: base.cloned(),
            value,
            amount,
            now_ms: if spec.guard.uses_clock() { now.wall_millis() } else { 0 },
            for_update: access == Access::Read
                && matches!(self.current_step(), ClientStep::Read { for_update: true, .. }),
            in_transaction: self.is_in_transaction(request),
        }
    }

    /// Returns the slot whose hold and fencing token go with a request: that of the innermost critical section.
    fn slot_for_requests(&self) -> Option<&Slot<L>> {
        let innermost = self.slots.iter().rfind(|slot| slot.hold().is_some());
        // Outside a critical section, the client still sends the last token that it received.
        innermost.or_else(|| self.slots.iter().rfind(|slot| slot.token.is_some()))
    }

    /// Returns a key such as `A-1` or `job-3`. The second update of a cell in that operation has `A-1.2`.
    fn key(&self, id: EffectId) -> Arc<str> {
        let (owner, number) = match id.operation {
            OperationId::Pass { number, .. } => (&self.plan.name, number),
            OperationId::Job { cell, run } => (&self.plan.requests.spec(cell).name, run),
        };
        match id.step.ordinal {
            0 => format!("{owner}-{number}").into(),
            ordinal => format!("{owner}-{number}.{}", ordinal + 1).into(),
        }
    }
}
