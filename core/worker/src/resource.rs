//! Builds a worker's resource requests and handles the replies.

use std::sync::Arc;

use locklab_history::time::LocalTime;
use locklab_history::wire::{Command, Reply, RequestId};
use locklab_history::{ClientEvent, Operation, Outcome, Phase, ResourceKind, Step, VersionedValue};
use locklab_locks::{LockClient, LockRequestId};
use locklab_resource::{ATOMIC_SCRIPT, ResourceRequest, Statements, initial_value, is_sold_out, next_value};

use super::machine::{State, Worker};
use super::slot::{RESOURCE_SLOT, request_id};
use super::{Output, Reaction, ResourceLocation};

impl<L: LockClient> Worker<L> {
    /// Sends the request for a `read`, `write`, `atomic` or `call` step.
    pub(super) fn send_resource_request(&mut self, step: Step, now: LocalTime) {
        let write = match step {
            Step::Write => self.pending_write(),
            _ => None,
        };
        if let (Step::Write, Some((_, value))) = (step, &self.last_read)
            && is_sold_out(self.plan.kind, value)
        {
            return self.abort();
        }
        let request = request_id(RESOURCE_SLOT, LockRequestId(self.next_request));
        self.next_request += 1;
        let deadline = self.plan.timeout.map(|timeout| now.monotonic.saturating_add(timeout.0 as i64));
        self.state = State::AwaitingResource { request, deadline };
        let command = match self.plan.location {
            ResourceLocation::Redis(node) if step != Step::Call => {
                Some((node, self.redis_command(step, write.as_ref())))
            }
            ResourceLocation::Database(node, statements) if step != Step::Call => {
                Some((node, self.statement(statements, step, write.as_ref(), now)))
            }
            ResourceLocation::Standalone | ResourceLocation::Redis(_) | ResourceLocation::Database(..) => None,
        };
        self.outputs.push_back(match command {
            Some((to, command)) => {
                Output::Send { to, request, phase: Phase::Resource, code: None, command: Arc::new(command) }
            }
            None => Output::ResourceRequest { request, resource_request: Arc::new(self.build_request(step, write)) },
        });
    }

    /// Returns the version or timestamp that was last read and the new value computed from it.
    fn pending_write(&self) -> Option<(i64, Arc<str>)> {
        let (base, value) = self.last_read.as_ref()?;
        Some((*base, next_value(self.plan.kind, value, &self.plan.name, self.plan.amount)))
    }

    fn build_request(&self, step: Step, write: Option<(i64, Arc<str>)>) -> ResourceRequest {
        let (hold, token) = self.hold_and_token();
        let idempotency_key = self.idempotency_key();
        ResourceRequest {
            hold,
            cell: self.plan.cell.0,
            operation: operation(step),
            token,
            write: write.map(|(version, value)| (version as u32, value)),
            amount: self.plan.amount,
            idempotency_key,
        }
    }

    fn idempotency_key(&self) -> Arc<str> {
        // All clients share the key for a run of a job. Other writes have a key per client.
        let prefix = match self.plan.kind {
            ResourceKind::Job => &self.plan.cell.1,
            _ => &self.plan.name,
        };
        Arc::from(format!("{prefix}-{}", self.run()))
    }

    fn statement(
        &self,
        statements: Statements,
        step: Step,
        write: Option<&(i64, Arc<str>)>,
        now: LocalTime,
    ) -> Command {
        let (_, token) = self.hold_and_token();
        let idempotency_key = self.idempotency_key();
        let params = locklab_resource::StatementParams {
            cell: &self.plan.cell.1,
            client: &self.plan.name,
            amount: self.plan.amount,
            idempotency_key: &idempotency_key,
            token: token.as_ref(),
            now_ms: now.wall_millis(),
        };
        match (step, write) {
            (Step::Read, _) => statements.read(params),
            (Step::Write, Some((base, value))) => statements.write(params, *base, value),
            _ => statements.atomic(params),
        }
    }

    fn redis_command(&self, step: Step, write: Option<&(i64, Arc<str>)>) -> Command {
        let cell: &str = &self.plan.cell.1;
        match (step, write) {
            (Step::Read, _) => Command::new(["GET", cell]),
            (Step::Write, Some((_, value))) => Command::new(["SET", cell, value]),
            _ => {
                let (kind, change) = match self.plan.kind {
                    ResourceKind::Register => ("register", 0),
                    ResourceKind::Stock => ("stock", -1),
                    ResourceKind::Ledger => ("ledger", self.plan.amount),
                    ResourceKind::Job => ("job", 1),
                };
                Command::new(["EVAL", ATOMIC_SCRIPT, "1", cell, kind, &self.plan.name, &change.to_string()])
            }
        }
    }

    /// Interprets a reply from a colocated resource.
    pub(super) fn parse_outcome(&self, reply: &Reply) -> Outcome {
        let step = self.current_step();
        match self.plan.location {
            ResourceLocation::Database(_, statements) => statements.outcome(operation(step), reply),
            ResourceLocation::Redis(_) | ResourceLocation::Standalone => redis_outcome(step, reply),
        }
    }

    /// Handles the result of a resource request, unless the request has been abandoned. `base` is the version
    /// or timestamp that an SQL read returned.
    pub(super) fn on_resource_reply(&mut self, request: RequestId, outcome: Outcome, base: Option<i64>) {
        if !matches!(self.state, State::AwaitingResource { request: pending, .. } if pending == request) {
            return;
        }
        self.state = State::Ready;
        let accepted = matches!(outcome, Outcome::Accepted(_));
        self.outputs.push_back(Output::Event(ClientEvent::ResourceReply { request, accepted }));
        match outcome {
            Outcome::Accepted(result) => {
                self.update_last_read(result, base);
                self.next_step();
            }
            Outcome::SoldOut => self.abort(),
            Outcome::Rejected { .. } => match self.plan.on_write_rejected {
                Reaction::Stop | Reaction::Unlock => self.abort(),
                Reaction::Continue => self.next_step(),
                Reaction::Retry => self.retry_write(),
            },
        }
    }

    fn retry_write(&mut self) {
        self.rejected += 1;
        match self.plan.write_attempts {
            Some(max) if self.rejected >= max => self.abort(),
            _ => self.rewind_to_read(),
        }
    }

    fn update_last_read(&mut self, result: VersionedValue, base: Option<i64>) {
        match self.current_step() {
            Step::Read => {
                let value = match self.plan.kind {
                    ResourceKind::Register => result.value,
                    kind if result.value.is_empty() => initial_value(kind, 0),
                    _ => result.value,
                };
                self.last_read = Some((base.unwrap_or(result.version.into()), value));
            }
            _ => self.last_read = None,
        }
    }

    /// Handles a resource request that timed out or was disconnected.
    pub(super) fn on_resource_failure(&mut self, now: LocalTime, request: RequestId) {
        if !matches!(self.state, State::AwaitingResource { request: pending, .. } if pending == request) {
            return;
        }
        self.outputs.push_back(Output::Event(ClientEvent::ResourceTimeout { request }));
        self.react(self.plan.on_resource_timeout, now);
    }
}

fn operation(step: Step) -> Operation {
    match step {
        Step::Read => Operation::Read,
        Step::Write => Operation::Write,
        Step::Call => Operation::Call,
        Step::Atomic
        | Step::Lock { .. }
        | Step::Unlock { .. }
        | Step::Check { .. }
        | Step::Extend { .. }
        | Step::Work(_) => Operation::Atomic,
    }
}

fn redis_outcome(step: Step, reply: &Reply) -> Outcome {
    match (step, reply) {
        (_, Reply::Error(text)) => Outcome::Rejected { conflict: Arc::from(text.as_str()) },
        // A write without a preceding read also runs the atomic script.
        (Step::Atomic | Step::Write, Reply::Nil) => Outcome::SoldOut,
        _ => {
            let value = reply.text().unwrap_or_default();
            Outcome::Accepted(VersionedValue { base: 0, version: 0, value: Arc::from(value) })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nil_means_sold_out_except_for_a_read() {
        assert_eq!(redis_outcome(Step::Write, &Reply::Nil), Outcome::SoldOut);
        assert_eq!(redis_outcome(Step::Atomic, &Reply::Nil), Outcome::SoldOut);
        assert!(matches!(redis_outcome(Step::Read, &Reply::Nil), Outcome::Accepted(_)));
    }
}
