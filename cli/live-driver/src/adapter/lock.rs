//! Implements [`LockClient`] for an adapter, and attributes its Redis commands to an acquire, a renewal or a release.
//!
//! A *call* is one request to the adapter: acquire, extend or release. Between calls, the library's *watchdog* may
//! renew the lease in the background.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;

use locklab_core::history::{LockEvent, LockFailure, Phase, Token};
use locklab_core::locks::{Input, LockClient, Output};
use locklab_core::time::{LocalTime, Span};
use locklab_core::wire::Command;

use super::protocol::{self, AdapterMessage, CallResult};
use super::watchdog::Watchdog;

/// The `wait_ms` that is sent for an unlimited wait, because the protocol always requires a number.
const LONGEST_WAIT: Span = Span::from_secs(3_600);

/// The state of the calls of one adapter, or of one of its threads. The worker and the driver share it through clones.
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
    /// The number of acquires that have succeeded and whose release has not begun.
    depth: u32,
    /// Whether a release was cancelled before the adapter saw it, so that the watchdog may still be renewing.
    was_abandoned: bool,
    /// Whether the adapter has reported the loss of the lock since the outermost acquire began.
    is_lost: bool,
    /// The timeout or disconnect that a Redis command suffered during the current call, if any.
    transport_failure: Option<LockFailure>,
    events: VecDeque<LockEvent>,
    /// For each distinct command since the outermost acquire began: its latest phase, and the addresses it was sent to.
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

    /// Returns whether the worker has made a call that has not been sent yet.
    pub fn has_request(&self) -> bool {
        self.0.borrow().request.is_some()
    }

    /// Returns whether the adapter is working on a call.
    pub fn is_busy(&self) -> bool {
        self.0.borrow().pending.is_some() && !self.has_request()
    }

    pub fn is_held(&self) -> bool {
        self.0.borrow().depth > 0
    }

    /// Records that a Redis command got no reply. If the current call ends in an error, `failure` becomes its cause.
    pub fn request_failed(&self, failure: LockFailure) {
        self.0.borrow_mut().transport_failure = Some(failure);
    }

    /// Turns a message from the adapter into the lock's next event.
    pub fn receive(&self, message: AdapterMessage) {
        let state = &mut *self.0.borrow_mut();
        match message {
            AdapterMessage::Ready(_) => {}
            AdapterMessage::Lost if state.is_lost => {}
            AdapterMessage::Lost => {
                state.is_lost = true;
                // Emit no event during an `extend`, because the worker would mistake it for the result of that call.
                if state.depth > 0 && state.pending != Some(Phase::Renew) {
                    state.events.push_back(LockEvent::Lost);
                }
            }
            AdapterMessage::Answer(answer) => state.finish(answer),
        }
    }

    /// Returns the phase of a command that has just arrived at the proxy address with this index.
    ///
    /// That is normally the call in progress, or renewal while the lock is held. The exceptions arise because an
    /// acquire can return before it has reached every node, and the watchdog can overlap or outlive the release.
    pub fn phase_of(&self, command: &Arc<Command>, address: usize) -> Phase {
        let state = &mut *self.0.borrow_mut();
        let is_held = state.depth > 0;
        let usual_phase = match state.pending {
            Some(call) => call,
            None if is_held => Phase::Renew,
            None => state.latest.unwrap_or(Phase::Acquire),
        };
        let watchdog_may_run = is_held || state.was_abandoned || usual_phase == Phase::Release;
        let is_idle = state.pending.is_none();
        let earlier_use = state.commands.get(command);
        let phase = match earlier_use {
            // A client subscribes only to wait for the lock.
            _ if command.name().ends_with("SUBSCRIBE") => Phase::Acquire,
            // The acquire has returned, and its command is only now reaching another node.
            Some((Phase::Acquire, addresses)) if is_idle && is_held && !addresses.contains(&address) => Phase::Acquire,
            // The watchdog repeats an earlier renewal. During a call, this is assumed only for a command of more than
            // two words, because the call itself may send a generic one such as `GET key` or `MULTI`.
            Some((Phase::Renew, _)) if is_idle || command.args().len() > 2 => Phase::Renew,
            // The watchdog fires for the first time during a call, or after the release.
            _ if watchdog_may_run && state.watchdog.recognizes(command) => Phase::Renew,
            _ => usual_phase,
        };
        let (last_phase, addresses) = state.commands.entry(command.clone()).or_insert((phase, BTreeSet::new()));
        *last_phase = phase;
        addresses.insert(address);
        phase
    }
}

impl CallState {
    fn start(&mut self, phase: Phase, event: Option<LockEvent>, request: String) {
        (self.pending, self.latest, self.request) = (Some(phase), Some(phase), Some(request));
        self.transport_failure = None;
        self.events.extend(event);
    }

    fn finish(&mut self, answer: CallResult) {
        let Some(call) = self.pending.take() else { return };
        let has_acquired = call == Phase::Acquire && matches!(answer, CallResult::Succeeded { .. });
        self.depth += u32::from(has_acquired);
        let failure = |error: String| self.transport_failure.clone().unwrap_or(LockFailure::Error(error.into()));
        let count = self.depth;
        self.events.push_back(match (call, answer) {
            (Phase::Acquire, CallResult::Succeeded { .. }) if count > 1 => LockEvent::Reentered { count },
            (Phase::Acquire, CallResult::Succeeded { fence }) => {
                LockEvent::Acquired { token: fence.map(Token::Fencing), valid_for: None }
            }
            (Phase::Acquire, CallResult::Failed) => LockEvent::AcquireFailed { reason: LockFailure::Held },
            (Phase::Acquire, CallResult::Error(error)) => LockEvent::AcquireFailed { reason: failure(error) },
            (Phase::Renew, CallResult::Succeeded { .. }) => LockEvent::Renewed { valid_for: None },
            (Phase::Renew, CallResult::Failed) => LockEvent::Lost,
            (Phase::Renew, CallResult::Error(error)) => LockEvent::RenewFailed { reason: failure(error) },
            (_, CallResult::Succeeded { .. }) if count > 0 => LockEvent::ReleasedNested { count },
            (_, CallResult::Succeeded { .. }) => LockEvent::Released,
            (_, CallResult::Failed) => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
            (_, CallResult::Error(error)) => LockEvent::ReleaseFailed { reason: failure(error) },
        });
        // If the library reported the loss before its acquire returned, `receive` emitted no event. Emit it now.
        if has_acquired && count == 1 && self.is_lost {
            self.events.push_back(LockEvent::Lost);
        }
    }
}

impl LockClient for AdapterLock {
    fn handle(&mut self, _now: LocalTime, input: Input) {
        let state = &mut *self.0.borrow_mut();
        match input {
            Input::Acquire { wait, ttl } => {
                let request = protocol::acquire(&state.name, ttl.unwrap_or(state.ttl), wait.unwrap_or(LONGEST_WAIT));
                if state.depth == 0 {
                    state.commands.clear();
                    state.is_lost = false;
                }
                state.start(Phase::Acquire, Some(LockEvent::Acquiring), request);
            }
            Input::Extend { ttl } => state.start(Phase::Renew, None, protocol::extend(ttl.unwrap_or(state.ttl))),
            Input::Release => {
                state.depth = state.depth.saturating_sub(1);
                state.start(Phase::Release, Some(LockEvent::Releasing), protocol::release());
            }
            // Scenarios can cancel only a release, and only before it is sent.
            Input::Cancel => {
                (state.request, state.pending, state.was_abandoned) = (None, None, true);
                state.events.push_back(LockEvent::ReleaseFailed { reason: LockFailure::Cancelled });
            }
            Input::Check => {
                state.events.push_back(LockEvent::OwnershipChecked { is_owner: state.depth > 0 && !state.is_lost })
            }
            // Other inputs are irrelevant, because the program has its own sockets and timers.
            _ => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.0.borrow_mut().events.pop_front().map_or(Output::Wait { until: None }, Output::Event)
    }
}
