//! Sends a worker's requests to the resources and the third party, and reacts to the results.

use std::sync::Arc;

use locklab_history::time::{LocalTime, add_span};
use locklab_history::wire::RequestId;
use locklab_history::{
    Access, CellId, ClientEvent, ClientStep, EffectId, Guard, LeaveReason, OperationId, Outcome, ResourceKind,
};
use locklab_locks::{LockClient, LockRequestId};
use locklab_resource::{KeyUse, KnownCell, ResourceRequest, ResourceResponse, is_sold_out, next_value};

use super::attempt::Abort;
use super::machine::{State, Worker};
use super::requests::StepRequest;
use super::slot::{RESOURCE_SLOT, request_id};
use super::{Reaction, WorkerOutput};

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
        let is_empty = |cell: CellId| {
            let spec = self.plan.requests.spec(cell);
            self.attempt.known.get(&cell).is_some_and(|known| {
                let is_repeat = known.is_recorded && spec.keys == KeyUse::Idempotent;
                is_sold_out(spec.kind, &known.value) && !is_repeat
            })
        };
        if current.access == Access::Atomic && is_empty(current.cell) {
            return false;
        }
        let mut remaining = self.plan.requests.by_step[self.step_index..].iter().flatten();
        remaining.any(|request| request.access.is_update() && is_empty(request.cell))
    }

    pub(super) fn send_request(&mut self, sent: StepRequest, now: LocalTime) {
        let resource_request = Arc::new(self.build_request(sent, now));
        if self.plan.transaction_holds_lock && matches!(sent.access, Access::Commit | Access::Rollback) {
            for slot in 0..self.slots.len() {
                let needs_release = self.slots[slot].needs_release();
                self.leave(slot, LeaveReason::Releasing);
                self.slots[slot].without_lock = needs_release;
            }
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
        let (hold, token) = self.hold_and_token();
        let id = EffectId { operation: self.plan.requests.operation(self.progress), step: effect };
        let base = self.attempt.known.get(&cell).filter(|_| access == Access::Write);
        let value = match access {
            Access::Write | Access::Replace => next_value(spec.kind, base.map_or("", |base| &base.value), name, amount),
            Access::Atomic => name.clone(),
            Access::Read | Access::Call | Access::Begin | Access::Commit | Access::Rollback => Arc::default(),
        };
        ResourceRequest {
            hold,
            cell,
            access,
            id: access.is_effect().then_some(id),
            key: if spec.keys == KeyUse::Ignored { Arc::default() } else { self.key(id) },
            token: token.filter(|_| access.is_effect() || (access == Access::Read && spec.fence_reads)),
            base: base.cloned(),
            value,
            amount,
            now_ms: if spec.guard == Guard::Timestamp { now.wall_millis() } else { 0 },
            for_update: access == Access::Read
                && matches!(self.current_step(), ClientStep::Read { for_update: true, .. }),
            in_transaction: self.is_in_transaction(request),
        }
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

    /// Handles the result of a request, unless the request has been abandoned.
    pub(super) fn on_resource_reply(&mut self, now: LocalTime, request: RequestId, response: ResourceResponse) {
        let Some(sent) = self.stop_waiting_for(request) else { return };
        let accepted = response.outcome.result().is_some();
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::ResourceReply { request, accepted }));
        let ResourceResponse { outcome, stamp, is_recorded } = response;
        if let Outcome::Uncommitted(_) = outcome {
            self.join_lock_transaction(sent);
        }
        match outcome {
            Outcome::Accepted(result) | Outcome::Repeated(result) | Outcome::Uncommitted(result) => {
                self.on_success(sent, KnownCell { value: result.value, version: result.version, stamp, is_recorded });
            }
            Outcome::SoldOut => self.abort(Abort::Failed),
            Outcome::Rejected { .. } => self.on_rejection(sent, Abort::Failed, now),
            Outcome::Failed { .. } | Outcome::RolledBack if self.is_in_transaction(sent) => {
                let retries = self.plan.on_write_rejected == Reaction::Retry && self.take_write_attempt();
                self.abandon_transaction(retries);
                if sent.access.is_transaction_control() {
                    self.attempt.transaction = None;
                }
            }
            Outcome::Failed { .. } | Outcome::RolledBack => self.on_rejection(sent, Abort::Interrupted, now),
        }
    }

    /// Handles a request that timed out or was disconnected.
    pub(super) fn on_resource_failure(&mut self, now: LocalTime, request: RequestId) {
        let Some(sent) = self.stop_waiting_for(request) else { return };
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::ResourceTimeout { request }));
        self.join_lock_transaction(sent);
        // Without its transaction, the worker cannot just continue. The database rolls back when the connection closes.
        if self.is_in_transaction(sent) || sent.access == Access::Begin {
            self.abandon_transaction(self.plan.on_resource_timeout == Reaction::Retry);
            self.attempt.transaction = None;
        } else {
            self.react(self.plan.on_resource_timeout, Abort::Interrupted, now);
        }
    }

    fn on_success(&mut self, sent: StepRequest, known: KnownCell) {
        let is_job = self.plan.requests.spec(sent.cell).kind == ResourceKind::Job;
        match sent.access {
            Access::Read if is_job && self.plan.skip_if_done && known.is_recorded => {
                self.outputs.push_back(WorkerOutput::Event(ClientEvent::AlreadyDone { run: self.progress.run }));
                return self.abort(Abort::AlreadyDone);
            }
            Access::Read | Access::Write | Access::Atomic | Access::Replace => {
                self.attempt.known.insert(sent.cell, known);
            }
            Access::Call => {}
            Access::Begin => self.attempt.transaction = Some(self.step_index),
            Access::Commit | Access::Rollback => self.attempt.transaction = None,
        }
        if sent.access.is_effect() {
            self.attempt.completed.push(self.step_index);
        }
        self.next_step();
    }

    /// Handles a request that the guard has rejected ([`Abort::Failed`]), or that the store answered with an error.
    fn on_rejection(&mut self, sent: StepRequest, reason: Abort, now: LocalTime) {
        let reaction = self.plan.on_write_rejected;
        let is_error = reason == Abort::Interrupted;
        if reaction == Reaction::Continue {
            self.next_step();
        } else if reaction == Reaction::Retry && (is_error || !self.is_retry_futile(sent)) && self.take_write_attempt()
        {
            self.rewind_to_read(sent.cell);
            // A conflict is retried at once, but a store needs time to recover.
            if is_error {
                self.react(Reaction::Retry, reason, now);
            }
        } else {
            self.abort(reason);
        }
    }

    /// Returns whether an unlimited retry was rejected on the same version again, and always would be: it reads from
    /// the snapshot of a transaction, or the guard does not depend on what was read.
    fn is_retry_futile(&mut self, sent: StepRequest) -> bool {
        let is_optimistic = matches!(self.plan.requests.spec(sent.cell).guard, Guard::Version | Guard::Timestamp);
        if self.plan.write_attempts.is_some() || (is_optimistic && self.attempt.transaction.is_none()) {
            return false;
        }
        let base = (sent.cell, self.attempt.known.get(&sent.cell).map_or(0, |known| known.version));
        self.attempt.rejected.replace(base) == Some(base)
    }

    /// Counts a failed write, and returns whether another one is allowed.
    fn take_write_attempt(&mut self) -> bool {
        let Some(max) = self.plan.write_attempts else { return true };
        self.attempt.rejections += 1;
        self.attempt.rejections < max
    }

    /// Goes back to the last read of `cell`, or else repeats the current step. The calls in between are made again.
    fn rewind_to_read(&mut self, cell: CellId) {
        let is_read = |request: &StepRequest| request.access == Access::Read && request.cell == cell;
        let mut earlier = self.plan.requests.by_step[..=self.step_index].iter();
        self.step_index = earlier.rposition(|request| request.as_ref().is_some_and(is_read)).unwrap_or(self.step_index);
        self.attempt.completed.retain(|step| *step < self.step_index || self.plan.steps[*step] != ClientStep::Call);
    }

    /// Gives up a transaction that has failed. A retry repeats every step since `begin`, and no effect before it.
    fn abandon_transaction(&mut self, retries: bool) {
        if let Some(begin) = self.attempt.transaction {
            self.attempt.completed.retain(|step| *step < begin);
        }
        self.abort(if retries { Abort::Restart } else { Abort::Interrupted });
    }

    /// Notes that a request belongs to the transaction that holds the lock, if it does. The unlock then commits it.
    fn join_lock_transaction(&mut self, sent: StepRequest) {
        let holds_lock = self.slots.iter().any(|slot| slot.hold.is_some() && !slot.without_lock);
        if self.plan.transaction_holds_lock && holds_lock && self.plan.requests.goes_to_database(sent) {
            let mut earlier = self.plan.steps[..self.step_index].iter();
            let lock_step = earlier.rposition(|step| matches!(step, ClientStep::Lock { .. }));
            self.attempt.transaction = self.attempt.transaction.or(lock_step);
        }
    }

    /// Handles the result of an unlock, which commits the transaction if that is what holds the lock.
    pub(super) fn end_lock_transaction(&mut self, is_committed: bool) {
        if !self.plan.transaction_holds_lock || self.attempt.transaction.is_none() {
            return;
        }
        if !is_committed {
            self.abandon_transaction(self.plan.on_resource_timeout == Reaction::Retry);
        }
        self.attempt.transaction = None;
    }

    fn is_in_transaction(&self, request: StepRequest) -> bool {
        self.attempt.transaction.is_some() && self.plan.requests.goes_to_database(request)
    }

    /// Returns what `request` was, if the worker was waiting for it.
    fn stop_waiting_for(&mut self, request: RequestId) -> Option<StepRequest> {
        match self.state {
            State::AwaitingResource { request: awaited, sent, .. } if awaited == request => {
                self.state = State::Ready;
                Some(sent)
            }
            _ => None,
        }
    }
}
