//! A stand-in for a lock whose service fails in every way, any number of times.
//!
//! An application learns of its lock's service only through the answers of the lock client. This client has no service:
//! it lets everybody in, and each of its other answers is a choice, so a search tries them all. The search may also
//! delay any answer. If none of those runs does harm, no failure of the real service can.

use std::sync::Arc;

use locklab_history::choices::ChoiceKind;
use locklab_history::time::Span;
use locklab_history::{Guarantees, LockEvent, LockFailure};

use super::machine::{Context, Instant, Response, StateMachine};
use super::{
    AnyLockClient, Capability, HolderRule, Identity, Implementation, LockCategory, LockRequestId, LockSpec, Params,
    ServerRequirement,
};

/// What an unreliable lock may do. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Unreliability {
    /// It excludes nobody, and its answers may be late.
    Overlap,
    /// An acquire, a check or an extension may fail.
    FailedCalls,
    /// It may report at any step that the lock is lost, as a watchdog can.
    ReportedLoss,
}

/// The client of [`LockSpec::unreliable`]. It issues no fencing tokens.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct UnreliableLock {
    unreliability: Unreliability,
    /// What the pending choice decides.
    question: Option<Question>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Question {
    Acquire,
    Check,
    Extend,
    Loss,
}

impl LockSpec {
    /// Returns a stand-in with this lock's settings that sends no commands, and gives the answers that a search
    /// chooses.
    pub fn unreliable(&self, unreliability: Unreliability) -> LockSpec {
        let build: fn(&Params, Identity) -> AnyLockClient = match unreliability {
            Unreliability::Overlap => |_, _| UnreliableLock::client(Unreliability::Overlap),
            Unreliability::FailedCalls => |_, _| UnreliableLock::client(Unreliability::FailedCalls),
            Unreliability::ReportedLoss => |_, _| UnreliableLock::client(Unreliability::ReportedLoss),
        };
        LockSpec {
            category: LockCategory::Unreliable,
            requires: ServerRequirement::Redis,
            guarantees: Guarantees { exclusion: false, fencing: false, max_overtakes: None },
            implementation: Implementation::Native {
                build,
                holder_rule: |_| HolderRule::NoHolder,
                commands: Some(&[]),
            },
            ..self.clone()
        }
    }
}

impl UnreliableLock {
    fn client(unreliability: Unreliability) -> AnyLockClient {
        AnyLockClient::new(UnreliableLock { unreliability, question: None })
    }

    fn ask(&mut self, cx: &mut Context, question: Question) {
        let count = if self.unreliability == Unreliability::Overlap { 1 } else { question.answers().len() };
        self.question = Some(question);
        cx.choose(ChoiceKind::LockAnswer, count as u32);
    }
}

impl Question {
    /// Returns the answers that an application can tell apart, starting with success.
    fn answers(self) -> &'static [Option<LockEvent>] {
        match self {
            Question::Acquire => &[
                Some(LockEvent::Acquired { token: None, valid_for: None }),
                Some(LockEvent::AcquireFailed { reason: LockFailure::Held }),
                Some(LockEvent::AcquireFailed { reason: LockFailure::Disconnected }),
            ],
            Question::Check => &[
                Some(LockEvent::OwnershipChecked { is_owner: true }),
                Some(LockEvent::OwnershipChecked { is_owner: false }),
            ],
            Question::Extend => &[
                Some(LockEvent::Renewed { valid_for: None }),
                Some(LockEvent::RenewFailed { reason: LockFailure::Disconnected }),
                Some(LockEvent::Lost),
            ],
            Question::Loss => &[None, Some(LockEvent::Lost)],
        }
    }
}

impl StateMachine for UnreliableLock {
    fn acquire(&mut self, cx: &mut Context, _wait: Option<Span>, _ttl: Option<Span>) {
        self.ask(cx, Question::Acquire);
    }

    /// An application goes on in the same way after a release that failed.
    fn release(&mut self, cx: &mut Context) {
        cx.emit(LockEvent::Releasing);
        cx.emit(LockEvent::Released);
    }

    fn check(&mut self, cx: &mut Context) {
        self.ask(cx, Question::Check);
    }

    fn extend(&mut self, cx: &mut Context, _ttl: Option<Span>) {
        self.ask(cx, Question::Extend);
    }

    /// The call may fail anyway.
    fn cancel(&mut self, _cx: &mut Context) {}

    fn share_token(&mut self, _token: Arc<str>) {}

    fn on_response(&mut self, _cx: &mut Context, _request: LockRequestId, _response: &Response) {
        unreachable!("an unreliable lock sends no requests")
    }

    fn on_timer(&mut self, cx: &mut Context) {
        self.ask(cx, Question::Loss);
    }

    fn on_choice(&mut self, cx: &mut Context, index: u32) {
        let question = self.question.take().expect("a choice answers a question");
        if let Some(event) = &question.answers()[index as usize] {
            cx.emit(event.clone());
        }
    }

    fn next_deadline(&self, _cx: &Context) -> Option<Instant> {
        None
    }

    fn is_idle(&self) -> bool {
        self.question.is_none()
    }

    fn restart(&mut self) {
        self.question = None;
    }

    fn supports(&self, capability: Capability) -> bool {
        capability != Capability::Watchdog
    }

    fn wakes_at_each_step(&self) -> bool {
        self.unreliability == Unreliability::ReportedLoss
    }

    fn depends_on_wall_clock(&self) -> bool {
        false
    }
}
