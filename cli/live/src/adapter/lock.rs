//! Implements [`LockClient`] for an adapter, and attributes its Redis commands to an acquire, a renewal or a release.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use locklab_core::history::{LockEvent, LockFailure, Phase, Token};
use locklab_core::locks::{Input, LockClient, Output};
use locklab_core::time::{LocalTime, Span};
use locklab_core::wire::Command;

use super::protocol::{self, Answer, Message};
use super::watchdog::Watchdog;

/// The `wait_ms` that is sent for an unlimited wait, because the protocol always requires a number.
const LONGEST_WAIT: Span = Span::from_secs(3_600);

/// The state of one adapter's acquire and release calls. The worker and the driver share it through clones.
#[derive(Clone, Debug)]
pub struct AdapterLock(Rc<RefCell<CallState>>);

#[derive(Debug, Default)]
struct CallState {
    name: Arc<str>,
    ttl: Span,
    watchdog: Watchdog,
    /// The JSON line that has yet to be written to the adapter.
    request: Option<String>,
    /// The call in progress.
    pending: Option<Phase>,
    /// The most recent call, whether or not it has returned.
    latest: Option<Phase>,
    is_held: bool,
    is_lost: bool,
    /// The timeout or disconnect that a Redis command suffered during the current call, if any.
    transport_failure: Option<LockFailure>,
    events: VecDeque<LockEvent>,
    /// The phase of each distinct command since the acquire began, and the addresses that it was sent to.
    commands: BTreeMap<Arc<Command>, (Phase, BTreeSet<usize>)>,
}

impl AdapterLock {
    pub fn new(name: Arc<str>, ttl: Span, watchdog: Watchdog) -> AdapterLock {
        AdapterLock(Rc::new(RefCell::new(CallState { name, ttl, watchdog, ..CallState::default() })))
    }

    /// Returns the request to send to the adapter, if the worker has made a call.
    pub fn take_request(&self) -> Option<String> {
        self.0.borrow_mut().request.take()
    }

    /// Records that a Redis command got no reply. If the current call ends in an error, `failure` becomes its cause.
    pub fn request_failed(&self, failure: LockFailure) {
        self.0.borrow_mut().transport_failure = Some(failure);
    }

    /// Turns a message from the adapter into the lock's next event.
    pub fn receive(&self, message: Message) {
        let state = &mut *self.0.borrow_mut();
        match message {
            Message::Ready => {}
            Message::Lost if state.is_lost => {}
            Message::Lost => {
                state.is_lost = true;
                state.events.extend(state.is_held.then_some(LockEvent::Lost));
            }
            Message::Answer(answer) => state.finish(answer),
        }
    }

    /// Returns the phase of a command that has just arrived at the proxy address with this index.
    ///
    /// That is normally the call in progress, or renewal while the lock is held. But a library can return before it
    /// has reached every node, and its watchdog can overlap or outlive the release.
    pub fn phase_of(&self, command: &Arc<Command>, address: usize) -> Phase {
        let state = &mut *self.0.borrow_mut();
        let current = if state.is_held { Phase::Renew } else { state.latest.unwrap_or(Phase::Acquire) };
        let is_idle = state.pending.is_none();
        let earlier = state.commands.get(command);
        let phase = match earlier {
            // A client subscribes only to wait for the lock.
            _ if command.name().ends_with("SUBSCRIBE") => Phase::Acquire,
            // The acquire has returned, and its command is only now reaching another node.
            Some((Phase::Acquire, addresses)) if is_idle && state.is_held && !addresses.contains(&address) => {
                Phase::Acquire
            }
            // The watchdog repeats an earlier renewal. During a call, this is assumed only for a command of more than
            // two words, because the call itself may send a generic one such as `GET key` or `MULTI`.
            Some((Phase::Renew, _)) if is_idle || command.args().len() > 2 => Phase::Renew,
            // The watchdog fires for the first time during or after the release.
            _ if current == Phase::Release && state.watchdog.sends(command) => Phase::Renew,
            _ => current,
        };
        let (last_phase, addresses) = state.commands.entry(command.clone()).or_insert((phase, BTreeSet::new()));
        *last_phase = phase;
        addresses.insert(address);
        phase
    }
}

impl CallState {
    fn start(&mut self, phase: Phase, event: LockEvent, request: String) {
        (self.pending, self.latest, self.request) = (Some(phase), Some(phase), Some(request));
        (self.is_held, self.is_lost, self.transport_failure) = (false, false, None);
        self.events.push_back(event);
    }

    fn finish(&mut self, answer: Answer) {
        let is_acquire = self.pending.take() == Some(Phase::Acquire);
        self.is_held = is_acquire && matches!(answer, Answer::Succeeded { .. });
        let failure = |error: String| self.transport_failure.clone().unwrap_or(LockFailure::Error(error.into()));
        self.events.push_back(match (is_acquire, answer) {
            (true, Answer::Succeeded { fence }) => {
                LockEvent::Acquired { token: fence.map(Token::Fencing), valid_for: None }
            }
            (true, Answer::Failed) => LockEvent::AcquireFailed { reason: LockFailure::Held },
            (true, Answer::Error(error)) => LockEvent::AcquireFailed { reason: failure(error) },
            (false, Answer::Succeeded { .. }) => LockEvent::Released,
            (false, Answer::Failed) => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
            (false, Answer::Error(error)) => LockEvent::ReleaseFailed { reason: failure(error) },
        });
        // A library can report the loss before its acquire returns.
        self.events.extend((self.is_held && self.is_lost).then_some(LockEvent::Lost));
    }
}

impl LockClient for AdapterLock {
    fn handle(&mut self, _now: LocalTime, input: Input) {
        let state = &mut *self.0.borrow_mut();
        match input {
            Input::Acquire { wait, ttl } => {
                let request = protocol::acquire(&state.name, ttl.unwrap_or(state.ttl), wait.unwrap_or(LONGEST_WAIT));
                state.commands.clear();
                state.start(Phase::Acquire, LockEvent::Acquiring, request);
            }
            Input::Release => state.start(Phase::Release, LockEvent::Releasing, protocol::release()),
            Input::Check => {
                state.events.push_back(LockEvent::OwnershipChecked { is_owner: state.is_held && !state.is_lost })
            }
            // The program has its own sockets and timers, and scenarios with other calls are rejected.
            _ => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.0.borrow_mut().events.pop_front().map_or(Output::Wait { until: None }, Output::Event)
    }
}
