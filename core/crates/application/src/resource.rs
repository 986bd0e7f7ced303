//! Builds and sends a worker's requests to the resources and the third party.

use std::sync::Arc;

use locklab_history::time::{LocalTime, Span, add_span};
use locklab_history::{Access, CellId, ClientEvent, ClientStep, EffectId, OperationId, Token};
use locklab_locks::{LockClient, LockRequestId};
use locklab_resource::{KeyUse, ResourceRequest, next_value};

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
        if has_failed_read {
            return self.abort(Abort::Failed);
        }
        if self.lacks_call_result() {
            return self.abort(Abort::Interrupted);
        }
        if let Some(cell) = self.cell_without_room(request) {
            self.emit(ClientEvent::Refused { cell });
            return self.abort(Abort::Failed);
        }
        self.send_request(request, now);
    }

    /// Returns whether the step stores the result of a call that got no answer.
    fn lacks_call_result(&self) -> bool {
        if !self.current_step().options().stores_call_result {
            return false;
        }
        let call = self.plan.steps[..self.step_index].iter().rposition(|step| step.is_call());
        call.is_none_or(|call| !self.attempt.completed.contains(&call))
    }

    /// The client's own check, before each effect: returns a cell whose known value has no room for its next update.
    /// Nobody charges a buyer after reading an empty stock. An update that checks for itself is sent all the same.
    fn cell_without_room(&self, current: StepRequest) -> Option<CellId> {
        if !current.access.is_effect() || (current.access.checks_limit() && self.lacks_room_for(current)) {
            return None;
        }
        let mut next_updates = self.attempt.known.keys().filter_map(|cell| self.next_update_of(*cell));
        next_updates.find(|update| self.lacks_room_for(*update)).map(|update| update.cell)
    }

    fn next_update_of(&self, cell: CellId) -> Option<StepRequest> {
        let remaining = (self.step_index..self.plan.steps.len()).filter(|step| !self.attempt.completed.contains(step));
        let mut requests = remaining.filter_map(|step| self.plan.requests.by_step[step]);
        requests.find(|request| request.cell == cell && request.access.is_update())
    }

    fn lacks_room_for(&self, update: StepRequest) -> bool {
        let Some(known) = self.attempt.known.get(&update.cell) else { return false };
        // Code that only sends `DECRBY` has no check, although the last reply told it the value.
        if update.access == Access::Increment && !self.has_read(update.cell) {
            return false;
        }
        let spec = self.plan.requests.spec(update.cell);
        // An earlier delivery of this very operation may have taken the last item.
        let is_repeat = known.is_recorded && spec.keys == KeyUse::Idempotent;
        !spec.allows(&known.value, update.amount) && !is_repeat
    }

    fn has_read(&self, cell: CellId) -> bool {
        let mut earlier = self.plan.requests.by_step[..self.step_index].iter().flatten();
        earlier.any(|request| request.cell == cell && request.access == Access::Read)
    }

    pub(super) fn send_request(&mut self, sent: StepRequest, now: LocalTime) {
        let resource_request = Arc::new(self.build_request(sent, now));
        if matches!(sent.access, Access::Commit | Access::Rollback) {
            self.leave_transaction_locks();
        }
        let request = request_id(RESOURCE_SLOT, LockRequestId(self.next_request));
        self.next_request += 1;
        let expected = resource_request.work.map_or(Span::ZERO, |part| part.duration);
        let deadline = self.plan.timeout.map(|timeout| add_span(now.monotonic, expected + timeout));
        self.state = State::AwaitingResource { request, sent, deadline };
        self.outputs.push_back(WorkerOutput::ResourceRequest { request, resource_request });
    }

    fn build_request(&self, request: StepRequest, now: LocalTime) -> ResourceRequest {
        let StepRequest { access, cell, effect, amount, to } = request;
        let spec = self.plan.requests.spec(cell);
        let word = to.map_or(&self.plan.name, |state| &spec.states[usize::from(state)]);
        let slot = self.slot_for_requests();
        let token =
            if spec.guard.checks_owner() { Some(self.owner_token()) } else { slot.and_then(|slot| slot.token.clone()) };
        let id = EffectId { operation: self.plan.requests.operation(self.progress), step: effect };
        let base = self.attempt.known.get(&cell).filter(|_| access == Access::Write);
        let value = match access {
            Access::Write | Access::Replace => next_value(spec.kind, base.map_or("", |base| &base.value), word, amount),
            Access::Atomic | Access::Increment => word.clone(),
            Access::Insert | Access::CheckedInsert | Access::Claim | Access::Work => Arc::default(),
            Access::Read | Access::Call | Access::Begin | Access::Commit | Access::Rollback => Arc::default(),
        };
        ResourceRequest {
            // Holds are numbered from 1, so 0 is a request from outside any critical section.
            hold: slot.and_then(Slot::hold).unwrap_or(0),
            cell,
            access,
            id: access.is_effect().then_some(id),
            key: if spec.keys == KeyUse::Ignored { Arc::default() } else { self.key(id, request) },
            token: token.filter(|_| access.is_effect() || (access == Access::Read && spec.fence_reads)),
            base: base.cloned(),
            value,
            amount,
            now_ms: if spec.guard.uses_clock() { now.wall_millis() } else { 0 },
            for_update: access == Access::Read
                && matches!(self.current_step(), ClientStep::Read { for_update: true, .. }),
            in_transaction: self.is_in_transaction(request),
            work: if access == Access::Work { self.plan.work_part(self.step_index) } else { None },
            call_time: if access == Access::Call { self.current_step().duration() } else { Span::ZERO },
        }
    }

    /// Returns the slot whose hold and fencing token go with a request: that of the innermost critical section.
    fn slot_for_requests(&self) -> Option<&Slot<L>> {
        let innermost = self.slots.iter().rfind(|slot| slot.hold().is_some());
        // Outside a critical section, the client still sends the last token that it received.
        innermost.or_else(|| self.slots.iter().rfind(|slot| slot.token.is_some()))
    }

    /// Returns the token for an owner check: that of the outermost lock, so that a nested one does not change it. If
    /// the lock has no owner token, the client makes one up for each critical section.
    fn owner_token(&self) -> Token {
        let outermost = self.slots.iter().filter(|slot| slot.hold().is_some()).min_by_key(|slot| slot.hold());
        let slot = outermost.or_else(|| self.slot_for_requests());
        match slot.and_then(|slot| slot.token.clone()) {
            Some(token @ Token::Opaque(_)) => token,
            Some(Token::Fencing(_)) | None => {
                Token::Opaque(format!("{}-{}", self.plan.name, slot.and_then(Slot::hold).unwrap_or(self.holds)).into())
            }
        }
    }

    /// Returns a key such as `A-1`, `job-3` or `order:1`.
    fn key(&self, id: EffectId, request: StepRequest) -> Arc<str> {
        // An operation may have the name of a client, and must not share its keys.
        let separator = if let OperationId::Named { .. } = id.operation { ':' } else { '-' };
        format!("{}{separator}{}{}", self.plan.requests.series.name, id.operation.number(), request.key_suffix()).into()
    }
}
