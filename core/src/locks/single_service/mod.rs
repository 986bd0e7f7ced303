//! The generic client for locks on a single coordination service: etcd, ZooKeeper, Consul and Kubernetes.
//!
//! [`ServiceClient`] handles retries, timeouts and reentrancy. Each lock supplies its commands and interprets their
//! replies by implementing [`Protocol`], and also [`SessionProtocol`] if it depends on a session with heartbeats.

mod config;
mod pending;
mod protocol;
mod session;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub use config::Terms;
pub use pending::{Answer, Desk};
pub use protocol::{Again, Inquiry, Known, Protocol};
pub use session::{OnSession, Session};
pub use state::{Attempt, Hold, Work};

use super::{Input, LockClient, Output};
use crate::choices::ChoiceLabel;
use crate::history::{LockEvent, Phase, Refusal, Token};
use crate::time::{LocalTime, Span, later};

/// A lock client that uses protocol `P`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OneService<P: Protocol> {
    pub(super) setup: Arc<P>,
    pub(super) desk: Desk<P::Question>,
    pub(super) known: P::Known,
    pub(super) work: Work,
    pub(super) hold: Option<Hold>,
    acquisitions: u32,
}

impl<P: Protocol> OneService<P> {
    /// Creates an idle client.
    pub fn new(setup: P) -> OneService<P> {
        let acquisitions = setup.terms().identity.acquisitions;
        OneService::at_rest(Arc::new(setup), acquisitions)
    }

    /// Returns the state after a crash and restart. Only the acquisition counter survives, to keep tokens unique.
    pub fn restarted(&self) -> OneService<P> {
        OneService::at_rest(self.setup.clone(), self.acquisitions)
    }

    fn at_rest(setup: Arc<P>, acquisitions: u32) -> OneService<P> {
        let desk = Desk::new(&setup.terms().params);
        OneService { setup, desk, known: P::Known::default(), work: Work::Idle, hold: None, acquisitions }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let OneService {
            setup: _, // Constant.
            desk,
            known,
            work,
            hold,
            acquisitions,
        } = self;
        acquisitions.hash(hasher);
        desk.hash_state(now, hasher);
        known.hash_state(now, hasher);
        work.hash_state(now.monotonic, hasher);
        hold.hash(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests(&self) -> u32 {
        self.desk.requests()
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.work == Work::Idle, "LockClient rule 2: `Acquire` while another operation is in progress");
        self.desk.tell(LockEvent::Acquiring);
        if self.hold.is_some_and(|hold| hold.lost) {
            self.hold = None;
            self.known.forget_hold();
        }
        match (&mut self.hold, P::AGAIN) {
            (Some(_), Again::Refused) => return self.desk.tell(LockEvent::Refused { why: Refusal::Held }),
            (Some(hold), Again::Counted) => {
                hold.depth += 1;
                return self.desk.tell(LockEvent::Reentered { count: hold.depth });
            }
            (Some(_), Again::Asked) | (None, _) => {}
        }
        self.acquisitions += 1;
        let deadline = wait.map(|wait| later(now.monotonic, wait));
        self.try_once(now, Attempt { number: self.acquisitions, deadline });
    }

    /// Starts an attempt, or resumes it at its first incomplete step.
    pub fn try_once(&mut self, now: LocalTime, attempt: Attempt) {
        self.work = Work::Acquiring(attempt);
        P::try_once(self, now, attempt);
    }

    /// Records a successful acquire and notifies the application.
    pub fn acquired(&mut self, attempt: Attempt, token: Option<Token>, valid_for: Option<Span>) {
        self.work = Work::Idle;
        self.hold = Some(Hold { number: attempt.number, depth: 1, lost: false });
        self.desk.tell(LockEvent::Acquired { token, valid_for });
    }

    pub fn refuse(&mut self, now: LocalTime, why: Refusal) {
        self.work = Work::Idle;
        P::give_up(self, now);
        self.desk.tell(LockEvent::Refused { why });
    }

    /// Schedules a retry, or fails the acquire if the retry would miss its deadline.
    pub fn delay(&mut self, now: LocalTime, attempt: Attempt, why: Refusal) {
        let jitter = self.setup.jitter_micros();
        if jitter == 0 || attempt.is_over(now.monotonic) {
            return self.delay_by(now, attempt, why, 0);
        }
        self.desk.choose(ChoiceLabel::Jitter, jitter + 1);
        self.work = Work::Drawing(attempt, why);
    }

    fn delay_by(&mut self, now: LocalTime, attempt: Attempt, why: Refusal, jitter: u32) {
        let retry = self.setup.terms().params.retry.max(Span(1));
        let at = later(now.monotonic, retry + Span(u64::from(jitter)));
        if attempt.deadline.is_some_and(|deadline| at > deadline) {
            return self.refuse(now, why);
        }
        self.work = Work::Delaying(attempt, why, at);
    }

    fn release(&mut self, now: LocalTime) {
        let Some(hold) = &mut self.hold else {
            unreachable!("LockClient rule 2: `Release` requires an earlier acquire")
        };
        self.desk.drop_questions(|question| question.phase() == Phase::Check);
        self.desk.tell(LockEvent::Releasing);
        if P::AGAIN == Again::Counted && hold.depth > 1 {
            hold.depth -= 1;
            let count = hold.depth;
            self.work = Work::Idle;
            return self.desk.tell(LockEvent::Descended { count });
        }
        self.work = Work::Releasing;
        P::give_back(self, now);
    }

    /// Drops the hold, whether or not the release succeeded, and emits `outcome`.
    pub fn released(&mut self, outcome: LockEvent) {
        (self.work, self.hold) = (Work::Idle, None);
        self.desk.tell(outcome);
    }

    /// Marks the lock as lost and notifies the application, at most once per hold.
    pub fn lose(&mut self) {
        if self.holds() {
            self.hold = self.hold.map(|hold| Hold { lost: true, ..hold });
            self.desk.tell(LockEvent::Lost);
        }
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.work == Work::Idle, "LockClient rule 2: `Check` while another operation is in progress");
        self.work = Work::Looking;
        P::look(self, now);
    }

    /// Dispatches a response to the protocol's handler for the operation's phase.
    pub fn answered(&mut self, now: LocalTime, question: P::Question, answer: &Answer) {
        if answer.ok().is_some() {
            P::heard(self, now);
        }
        match question.phase() {
            Phase::Acquire => {
                if let Work::Acquiring(attempt) = self.work {
                    P::acquiring(self, now, attempt, question, answer);
                }
            }
            Phase::Renew => P::renewing(self, now, question, answer),
            Phase::Release => P::releasing(self, now, question, answer),
            Phase::Check => {
                self.work = Work::Idle;
                let mine = P::is_mine(self, now, answer);
                self.desk.tell(LockEvent::Looked { mine });
            }
            Phase::Resource => unreachable!("lock clients never access the resource"),
        }
    }

    fn timer(&mut self, now: LocalTime) {
        while let Some(question) = self.desk.take_late(now) {
            self.answered(now, question, &Answer::None(Refusal::TimedOut));
        }
        P::keep(self, now);
        match self.work {
            Work::Acquiring(attempt) if attempt.is_over(now.monotonic) && self.desk.is_watching() => {
                self.refuse(now, Refusal::Held);
            }
            Work::Delaying(attempt, _, at) if at <= now.monotonic => self.try_once(now, attempt),
            _ => {}
        }
    }

    fn chosen(&mut self, now: LocalTime, index: u32) {
        match std::mem::take(&mut self.work) {
            Work::Drawing(attempt, why) => self.delay_by(now, attempt, why, index),
            work => self.work = work,
        }
    }

    /// Returns whether the client believes that it holds the lock and has not started to release it.
    pub fn holds(&self) -> bool {
        self.hold.is_some_and(|hold| !hold.lost) && self.work != Work::Releasing
    }

    fn until(&self) -> Option<i64> {
        let work = match &self.work {
            Work::Acquiring(attempt) if self.desk.is_watching() => attempt.deadline,
            Work::Delaying(_, _, at) => Some(*at),
            _ => None,
        };
        [self.desk.late_at(), work, P::keeps_at(self)].into_iter().flatten().min()
    }
}

impl<P: Protocol> LockClient for OneService<P> {
    fn handle(&mut self, now: LocalTime, input: Input) {
        let (request, answer) = match input {
            Input::Acquire { wait } => return self.acquire(now, wait),
            Input::Release => return self.release(now),
            Input::Check => return self.check(now),
            Input::Timer => return self.timer(now),
            Input::Chosen(index) => return self.chosen(now, index),
            Input::Reply { request, reply } => (request, Answer::Reply(reply)),
            Input::Disconnected { request } => (request, Answer::None(Refusal::Disconnected)),
            // Watch notifications arrive as replies, not as pushed messages.
            Input::Push { .. } => return,
        };
        if let Some(question) = self.desk.settle(request) {
            self.answered(now, question, &answer);
        }
    }

    fn poll(&mut self) -> Output {
        self.desk.take().unwrap_or_else(|| Output::Wait { until: self.until() })
    }
}

impl<P: Protocol> Hash for OneService<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}
//@ OneService ServiceClient, desk pending, known protocol_state, try_once try_acquire, acquired finish_acquire, refuse fail_acquire, delay schedule_retry, released finish_release, lose mark_lost, holds holds_lock, until next_deadline, why reason, setup config, work state, at_rest idle, answer response, question operation, answered on_response, timer on_timer, chosen on_choice, delay_by schedule_retry_with_jitter
