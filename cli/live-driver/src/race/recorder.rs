//! The one place through which every message passes: it tells steps from background traffic, and makes them wait.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Instant;

use locklab_core::race::{
    Access, Actor, Baseline, Label, Names, Noise, Origin, Protocol, Secrets, Step, StepName, Touch, Trace,
};

use super::protocol::Message;
use super::run::{Run, Ticket};
use super::sender::{self, Sender};
use crate::net::forward::Connection;

/// Shared by the driver and the threads of all proxies.
#[derive(Debug)]
pub struct Recorder {
    state: Mutex<State>,
    changed: Condvar,
}

/// What the proxies have seen.
#[derive(Debug)]
pub struct State {
    /// The current run.
    pub run: Run,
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
    pub open: Vec<Weak<OnceLock<Connection>>>,
    /// The HTTP requests since the last reset that may have had an effect, each with the index of its service.
    pub calls: Vec<(usize, Bytes)>,
    /// When the last connection was opened.
    pub last_connection: Instant,
    /// What the serial runs have shown, once they are over.
    pub baseline: Option<Baseline>,
}

/// What has arrived of a message so far.
pub type Bytes = Arc<Mutex<Vec<u8>>>;

/// A proxied connection.
#[derive(Clone, Copy, Debug)]
pub struct Channel {
    pub service: usize,
    pub origin: Origin,
    pub number: u64,
}

impl Recorder {
    pub fn new() -> Recorder {
        let state = State {
            run: Run::new(),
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
        Recorder { state: Mutex::new(state), changed: Condvar::new() }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the run in a way that may let a waiting message go.
    pub fn update<T>(&self, change: impl FnOnce(&mut Run) -> T) -> T {
        let result = change(&mut self.state().run);
        self.changed.notify_all();
        result
    }

    /// Ends the run, lets its messages go, and returns its trace.
    pub fn next_run(&self) -> Trace {
        self.update(|run| std::mem::replace(run, run.next()).trace)
    }

    /// Blocks a proxy's thread for as long as `is_held` says.
    pub fn wait_while(&self, mut is_held: impl FnMut(&mut Run) -> bool) -> MutexGuard<'_, State> {
        self.changed.wait_while(self.state(), |state| is_held(&mut state.run)).unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Records a message as a step, unless it is background traffic or no request is running.
    pub fn admit(&mut self, channel: Channel, message: Message) -> Option<Ticket> {
        let turn = self.run.turn?;
        let mut step = self.describe(turn, channel, message);
        let transaction: Vec<&Step> = self.run.trace.open_transaction(channel.number).collect();
        let ends_transaction = matches!(step.access, Access::Commit | Access::Rollback) && !transaction.is_empty();
        step.is_like_background = self.noise.contains(&step) && !ends_transaction;
        if self.muted.contains(&step.label) || (step.is_like_background && !self.may_be_own(&step)) {
            return None;
        }
        if step.access == Access::Commit {
            let written = transaction.iter().rev().flat_map(|earlier| &earlier.touches).filter(|touch| touch.is_write);
            for touch in written.map(|touch| Touch { verb: step.label.verb.clone(), ..touch.clone() }) {
                if !step.touches.contains(&touch) {
                    step.touches.push(touch);
                }
            }
        }
        let Sender { actor, is_inferred } = sender::identify(&self.run, self.baseline.as_ref(), &step);
        let name = self.run.trace.next_name(actor, &step.name.label, &Names::default());
        Some(self.run.add(Step { actor, is_inferred, name, ..step }))
    }

    /// Returns a message as the first step of `actor`.
    fn describe(&self, actor: Actor, channel: Channel, message: Message) -> Step {
        let Message { verb, object, variant, access, touches, is_conditional } = message;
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

    /// Returns whether a message that looks like background traffic may be a step of the request that has the turn.
    ///
    /// The serial runs record all those that come before the answer, to learn which of them the request sends too.
    fn may_be_own(&self, step: &Step) -> bool {
        let trace = &self.run.trace;
        let name = trace.next_name(step.actor, &step.name.label, &Names::default());
        let is_usual =
            |baseline: &Baseline| baseline.profiles[step.actor].steps().iter().any(|usual| usual.name == name);
        trace.ending(step.actor).is_none()
            && !self.noise.is_dedicated(step.connection)
            && self.baseline.as_ref().is_none_or(is_usual)
    }
}
