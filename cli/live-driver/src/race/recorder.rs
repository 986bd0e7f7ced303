//! The state that the driver shares with the threads of all proxies: the current [`JsonRun`] and its clock, under one
//! lock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Instant;

use locklab_core::race::schedule::{self, ScheduledRun, Ticket};
use locklab_core::race::{
    Actor, Baseline, Label, Names, Noise, Origin, Protocol, RunTrace, Secrets, Step, StepName, Touch,
};
use locklab_core::time::Time;

use super::protocol::ProtocolMessage;
use crate::net::forward::ProxiedConnection;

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
    /// When it began.
    start: Instant,
    /// The background traffic that has been learned so far.
    pub noise: Noise,
    /// The labels that are not recorded at the moment.
    pub muted: Vec<Label>,
    pub secrets: Secrets,
    /// What the clients of each service spoke. Of several protocols, the last in their order is kept.
    pub protocols: BTreeMap<usize, Protocol>,
    /// The services that a proxy could not connect to.
    pub unreachable: BTreeSet<usize>,
    /// The number of connections so far.
    pub connections: u64,
    /// Those that may still be open.
    pub open: Vec<Weak<OnceLock<ProxiedConnection>>>,
    /// The HTTP requests since the last reset that may have had an effect, each with the index of its service.
    pub calls: Vec<(usize, PartialMessage)>,
    /// When the last connection was opened.
    pub last_connection: Instant,
    /// What the serial runs have shown, once they are over.
    pub baseline: Option<Baseline>,
}

/// What has arrived of a message so far.
pub type PartialMessage = Arc<Mutex<Vec<u8>>>;

/// A proxied connection.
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

    /// Locks the state. The time of its run is that of this moment, and stands still until the lock is released.
    pub fn state(&self) -> MutexGuard<'_, Traffic> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.advance_clock();
        state
    }

    /// Changes the run in a way that may let a waiting message go.
    pub fn update<T>(&self, change: impl FnOnce(&mut ScheduledRun) -> T) -> T {
        let result = change(&mut self.state().run);
        self.changed.notify_all();
        result
    }

    /// Ends the run, lets its messages go, and returns its trace.
    pub fn next_run(&self) -> RunTrace {
        let mut state = self.state();
        let next = state.run.next();
        state.start = Instant::now();
        let ended = std::mem::replace(&mut state.run, next);
        drop(state);
        self.changed.notify_all();
        ended.trace
    }

    /// Blocks a proxy's thread for as long as `is_held` says.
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
        let step = self.describe(turn, channel, message);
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

    /// Returns a message as the first step of `actor`.
    fn describe(&self, actor: Actor, channel: Channel, message: ProtocolMessage) -> Step {
        let ProtocolMessage { verb, object, variant, access, touches, is_conditional } = message;
        let unmasked = Names::default();
        let names = self.baseline.as_ref().map_or(&unmasked, |baseline| &baseline.names);
        let label = Label { service: channel.service, verb, object: self.secrets.hide_in_name(&object), variant };
        let named =
            |touch: Touch| names.mask_touch(Touch { object: self.secrets.hide_in_name(&touch.object), ..touch });
        Step {
            actor,
            is_inferred: false,
            is_like_background: false,
            origin: channel.origin,
            name: StepName { label: Label { object: names.mask(&label.object), ..label.clone() }, occurrence: 1 },
            label,
            access,
            touches: touches.into_iter().map(named).collect(),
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
