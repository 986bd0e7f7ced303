//! The state that the driver shares with the threads of all proxies: the current [`ScheduledRun`] and its clock,
//! under one lock.
//!
//! A *run* is one execution of the application's two requests. Each [step](crate::Step) has a [`Label`], a
//! short form such as `GET stock`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Instant;

use locklab_core::time::Time;
use locklab_live_driver::toolkit::ProxiedConnection;

use super::protocol::ProtocolMessage;
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::conditions::Protocol;
use crate::names::Names;
use crate::noise::Noise;
use crate::schedule::{self, ScheduledRun, Ticket};
use crate::secrets::Secrets;
use crate::step::{Label, Origin, Step, StepName};
use crate::touch::Touch;
use crate::trace::RunTrace;

/// Shared by the driver and the threads of all proxies.
#[derive(Debug)]
pub struct TrafficRecorder {
    state: Mutex<Traffic>,
    changed: Condvar,
}

/// What the proxies have seen.
#[derive(Debug)]
pub struct Traffic {
    /// The current run.
    pub run: ScheduledRun,
    /// When the current run began.
    start: Instant,
    /// The background traffic that has been learned so far.
    pub noise: Noise,
    /// The labels that are not recorded at the moment: those that the user's `state` command causes, while it runs.
    pub muted: Vec<Label>,
    pub secrets: Secrets,
    /// The protocol of each service, by its index. If its connections differ, the last in the order of [`Protocol`] is
    /// kept: `Encrypted` overrides a known protocol, which overrides `Unknown`.
    pub protocols: BTreeMap<usize, Protocol>,
    /// The services that a proxy could not connect to.
    pub unreachable: BTreeSet<usize>,
    /// The number of connections so far.
    pub connections: u64,
    /// The connections that may still be open.
    pub open: Vec<Weak<OnceLock<ProxiedConnection>>>,
    /// The HTTP requests since the last reset that may have had an effect, each with the index of its service.
    pub calls: Vec<(usize, PartialMessage)>,
    /// When the last connection was opened.
    pub last_connection: Instant,
    /// What the serial runs have shown, once they are over.
    pub baseline: Option<Baseline>,
}

/// The bytes of an HTTP request that have arrived so far.
pub type PartialMessage = Arc<Mutex<Vec<u8>>>;

/// Identifies a proxied connection: the index of its service, the process that opened it, and its serial number.
#[derive(Clone, Copy, Debug)]
pub struct Channel {
    pub service: usize,
    pub origin: Origin,
    pub number: u64,
}

impl TrafficRecorder {
    pub fn new() -> TrafficRecorder {
        let state = Traffic {
            run: ScheduledRun::default(),
            start: Instant::now(),
            noise: Noise::default(),
            muted: Vec::new(),
            secrets: Secrets::default(),
            protocols: BTreeMap::new(),
            unreachable: BTreeSet::new(),
            connections: 0,
            open: Vec::new(),
            calls: Vec::new(),
            last_connection: Instant::now(),
            baseline: None,
        };
        TrafficRecorder { state: Mutex::new(state), changed: Condvar::new() }
    }

    /// Locks the state, and sets the run's clock to the present. The clock stands still until the lock is released.
    pub fn state(&self) -> MutexGuard<'_, Traffic> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.advance_clock();
        state
    }

    /// Changes the run, and wakes the proxies whose messages are waiting.
    pub fn update<T>(&self, change: impl FnOnce(&mut ScheduledRun) -> T) -> T {
        let result = change(&mut self.state().run);
        self.changed.notify_all();
        result
    }

    /// Starts a new run, which releases all held messages. Returns the trace of the run that has ended.
    pub fn next_run(&self) -> RunTrace {
        let mut state = self.state();
        let next = state.run.next();
        state.start = Instant::now();
        let ended = std::mem::replace(&mut state.run, next);
        drop(state);
        self.changed.notify_all();
        ended.trace
    }

    /// Blocks a proxy's thread for as long as `is_held` returns true.
    pub fn wait_while(&self, mut is_held: impl FnMut(&mut ScheduledRun) -> bool) -> MutexGuard<'_, Traffic> {
        let has_to_wait = |state: &mut Traffic| {
            state.advance_clock();
            is_held(&mut state.run)
        };
        self.changed.wait_while(self.state(), has_to_wait).unwrap_or_else(PoisonError::into_inner)
    }
}

impl Traffic {
    /// Records a message as a step, unless it is background traffic or no request is running.
    pub fn admit(&mut self, channel: Channel, message: ProtocolMessage) -> Option<Ticket> {
        let turn = self.run.turn?;
        let step = self.build_step(turn, channel, message);
        if self.muted.contains(&step.label) {
            return None;
        }
        schedule::admit(&mut self.run, step, &self.noise, self.baseline.as_ref())
    }

    /// Returns the time of `instant` within the current run.
    pub fn time_of(&self, instant: Instant) -> Time {
        Time(instant.saturating_duration_since(self.start).as_micros() as u64)
    }

    fn advance_clock(&mut self) {
        let now = self.time_of(Instant::now());
        self.run.advance_to(now);
    }

    /// Builds the step for a message. Its `actor` and `occurrence` are provisional: [`schedule::admit`] corrects them.
    fn build_step(&self, actor: Actor, channel: Channel, message: ProtocolMessage) -> Step {
        let ProtocolMessage { verb, object, variant, access, touches, is_conditional } = message;
        // Masking replaces the random part of a name, as in `job:*`. The serial runs show which parts are random.
        let unmasked = Names::default();
        let names = self.baseline.as_ref().map_or(&unmasked, |baseline| &baseline.names);
        let label = Label { service: channel.service, verb, object: self.secrets.hide_in_name(&object), variant };
        let mask = |touch: Touch| names.mask_touch(Touch { object: self.secrets.hide_in_name(&touch.object), ..touch });
        Step {
            actor,
            is_inferred: false,
            is_like_background: false,
            origin: channel.origin,
            name: StepName { label: Label { object: names.mask(&label.object), ..label.clone() }, occurrence: 1 },
            label,
            access,
            touches: touches.into_iter().map(mask).collect(),
            is_conditional,
            connection: channel.number,
            sent: self.run.now(),
            delivered: None,
            answered: None,
            reply: None,
            keys: Vec::new(),
            is_queued: false,
        }
    }
}
