//! The one place through which every step passes: it writes the trace, and holds back the step that a trial names.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use locklab_core::race::{
    Access, Actor, Baseline, Event, EventKind, KeyChange, Label, Names, Noise, PerActor, Protocol, Reply, Secrets,
    Step, StepName, Trace,
};
use locklab_core::time::{Span, Time};

use super::protocol::Message;

/// A client that closes its connection sooner after a message never meant to wait for the reply.
const FIRE_AND_FORGET: Span = Span::from_millis(100);

/// Shared by the driver and the threads of all proxies.
#[derive(Debug)]
pub struct Recorder {
    state: Mutex<State>,
    released: Condvar,
}

/// What the proxies have seen.
#[derive(Debug)]
pub struct State {
    /// The current run.
    pub run: Run,
    pub noise: Noise,
    pub secrets: Secrets,
    /// What the clients of each service spoke. Of several protocols, the last in their order is kept.
    pub protocols: BTreeMap<usize, Protocol>,
    /// The services that a proxy could not connect to.
    pub unreachable: BTreeSet<usize>,
    /// The number of connections so far.
    pub connections: u64,
    /// When the last connection was opened.
    pub last_connection: Instant,
    names: Names,
    /// The steps that each request sends alone.
    expected: PerActor<Vec<Step>>,
    /// The connections whose open transaction has a step, so that its `COMMIT` is one too.
    in_transaction: BTreeSet<u64>,
}

/// One run of the requests.
#[derive(Debug)]
pub struct Run {
    pub trace: Trace,
    /// The requests to which new steps can belong. Nothing is recorded while there is none.
    pub running: Vec<Actor>,
    /// The steps that have not been answered yet.
    pub awaited: BTreeSet<usize>,
    /// Whether a client has closed its connection while it was waiting for a step.
    pub has_client_given_up: bool,
    /// Whether a consumer's blocking read has received work.
    pub has_handed_off: bool,
    number: u64,
    start: Instant,
    trap: Option<Trap>,
    /// The step at which each request is paused.
    paused: PerActor<Option<usize>>,
    /// The steps that are not to reach their service.
    fates: BTreeMap<usize, Fate>,
}

/// The step that a trial is waiting for.
#[derive(Debug)]
pub struct Trap {
    pub actor: Actor,
    pub name: StepName,
    /// Whether the step fails instead of being paused.
    pub fails: bool,
}

/// Refers to a step. It refers to nothing once its run is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ticket {
    run: u64,
    index: usize,
}

/// What a proxy does with a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Deliver,
    Fail,
    /// Its client has given up, and may have sent it again.
    Drop,
}

impl Recorder {
    pub fn new() -> Recorder {
        let state = State {
            run: Run::new(0),
            noise: Noise::default(),
            secrets: Secrets::default(),
            protocols: BTreeMap::new(),
            unreachable: BTreeSet::new(),
            connections: 0,
            last_connection: Instant::now(),
            names: Names::default(),
            expected: PerActor::default(),
            in_transaction: BTreeSet::new(),
        };
        Recorder { state: Mutex::new(state), released: Condvar::new() }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Names and attributes further steps with what the serial runs have shown.
    pub fn adopt(&self, baseline: &Baseline) {
        let mut state = self.state();
        state.names = baseline.names.clone();
        state.expected = PerActor::from_fn(|actor| baseline.profiles[actor].steps().to_vec());
    }

    /// Ends the run, lets its paused steps go, and returns its trace. The next run's time starts now.
    pub fn next_run(&self) -> Trace {
        let mut state = self.state();
        let next = Run::new(state.run.number + 1);
        self.released.notify_all();
        std::mem::replace(&mut state.run, next).trace
    }

    /// Lets the paused step of `actor` go.
    pub fn resume(&self, actor: Actor) {
        let run = &mut self.state().run;
        if run.paused[actor].take().is_some() {
            run.record(actor, EventKind::Resumed);
        }
        self.released.notify_all();
    }

    /// Waits while a step is paused, and returns what to do with it.
    pub fn await_turn(&self, ticket: Ticket) -> Fate {
        let is_held = |state: &mut State| state.run.is_held(ticket);
        let state = self.released.wait_while(self.state(), is_held).unwrap_or_else(PoisonError::into_inner);
        let fate = state.run.fates.get(&ticket.index).filter(|_| ticket.run == state.run.number);
        fate.copied().unwrap_or(Fate::Deliver)
    }

    /// Notes that the client has closed `connection`. What it was still waiting for is never delivered.
    pub fn close(&self, connection: u64) {
        let run = &mut self.state().run;
        let now = run.now();
        for (index, step) in run.trace.steps.iter().enumerate().filter(|(_, step)| step.connection == connection) {
            // A message of an unknown protocol may have no reply.
            let expects_reply = step.delivered.is_none() || step.access != Access::Unknown;
            let was_waiting = run.awaited.contains(&index) && step.answered.is_none() && expects_reply;
            if was_waiting && now.since(step.sent) > FIRE_AND_FORGET {
                run.has_client_given_up = true;
                run.fates.insert(index, Fate::Drop);
                run.awaited.remove(&index);
            }
        }
        self.released.notify_all();
    }
}

impl State {
    /// Records a message as a step, unless it is background traffic or no request is running.
    pub fn admit(&mut self, service: usize, connection: u64, message: Message) -> Option<Ticket> {
        let Message { verb, object, variant, access, is_conditional } = message;
        let label = Label { service, verb, object: self.secrets.hide_in_name(&object), variant };
        let was_in_transaction = matches!(access, Access::Begin | Access::Commit | Access::Rollback)
            && self.in_transaction.remove(&connection);
        let ends_own_transaction = was_in_transaction && access != Access::Begin;
        if self.noise.contains(&label, access, connection) && !ends_own_transaction {
            return None;
        }
        let actor = self.sender(&label, connection)?;
        if !ends_own_transaction {
            self.in_transaction.insert(connection);
        }
        let run = &mut self.run;
        let step = Step {
            actor,
            name: run.trace.next_name(actor, &label, &self.names),
            label,
            access,
            is_conditional,
            connection,
            sent: run.now(),
            delivered: None,
            answered: None,
            reply: None,
            keys: Vec::new(),
            is_queued: run.paused[actor.other()].is_some_and(|paused| run.trace.steps[paused].connection == connection),
        };
        Some(run.add(step))
    }

    /// Returns the request that a new step belongs to. A proxy cannot know that while both run, so it is inferred.
    fn sender(&self, label: &Label, connection: u64) -> Option<Actor> {
        let trace = &self.run.trace;
        let first = *self.run.running.first()?;
        if self.run.running.len() == 1 {
            return Some(if self.run.is_own_connection(first.other(), label.service, connection) {
                first.other()
            } else {
                first
            });
        }
        let expecting: Vec<Actor> = Actor::BOTH.into_iter().filter(|actor| self.expects(*actor, label)).collect();
        if let [only] = expecting.as_slice() {
            return Some(*only);
        }
        let is_retry_of = |actor: &Actor| trace.steps_of(*actor).next_back().is_some_and(|last| last.label == *label);
        let retrying: Vec<Actor> = Actor::BOTH.into_iter().filter(is_retry_of).collect();
        if let ([], [only]) = (expecting.as_slice(), retrying.as_slice()) {
            return Some(*only);
        }
        // On a shared connection, replies keep their order, so the request that was paused stays ahead.
        let on_connection = || trace.steps.iter().rev().filter(|step| step.connection == connection);
        let is_shared = on_connection().any(|step| step.is_queued);
        Some(on_connection().next().filter(|_| !is_shared).map_or(first, |previous| previous.actor))
    }

    /// Returns whether `actor` has a step with this label ahead of it, and is not waiting for something else first.
    fn expects(&self, actor: Actor, label: &Label) -> bool {
        let usual = &self.expected[actor];
        let name = self.run.trace.next_name(actor, label, &self.names);
        let is_waiting = self.run.trace.steps_of(actor).next_back().is_some_and(|last| {
            let usually_writes = usual.iter().any(|step| step.name.label == last.name.label && step.took_effect());
            let is_refused = last.is_conditional && !last.keys.is_empty() && usually_writes && !last.took_effect();
            is_refused || (last.delivered.is_some() && last.answered.is_none() && last.access != Access::Unknown)
        });
        !is_waiting && usual.iter().any(|step| step.name == name)
    }
}

impl Run {
    fn new(number: u64) -> Run {
        Run {
            trace: Trace::default(),
            running: Vec::new(),
            awaited: BTreeSet::new(),
            has_client_given_up: false,
            has_handed_off: false,
            number,
            start: Instant::now(),
            trap: None,
            paused: PerActor::default(),
            fates: BTreeMap::new(),
        }
    }

    pub fn now(&self) -> Time {
        self.time_of(Instant::now())
    }

    pub fn time_of(&self, instant: Instant) -> Time {
        Time(instant.saturating_duration_since(self.start).as_micros() as u64)
    }

    pub fn record(&mut self, actor: Actor, kind: EventKind) {
        self.trace.events.push(Event { at: self.now(), actor, kind });
    }

    pub fn set_trap(&mut self, trap: Trap) {
        self.trap = Some(trap);
    }

    /// Returns whether the step of the last trap has come.
    pub fn has_sprung(&self) -> bool {
        self.trap.is_none()
    }

    /// Removes a trap whose step has not come.
    pub fn disarm(&mut self) {
        self.trap = None;
    }

    pub fn is_paused(&self, actor: Actor) -> bool {
        self.paused[actor].is_some()
    }

    /// Notes that a step has been passed on. `is_awaited` if there is more to note about it.
    pub fn deliver(&mut self, ticket: Ticket, is_awaited: bool) {
        let now = self.now();
        let Some(step) = self.step(ticket) else { return };
        step.delivered = Some(now);
        if is_awaited {
            self.awaited.insert(ticket.index)
        } else {
            self.awaited.remove(&ticket.index)
        };
    }

    pub fn answer(&mut self, ticket: Ticket, reply: Reply) {
        let now = self.now();
        if let Some(step) = self.step(ticket) {
            step.answered = Some(now);
            step.reply = Some(reply);
        }
    }

    /// Notes what a Redis step did to its keys, which also shows whether it was a write.
    pub fn observe(&mut self, ticket: Ticket, keys: Vec<KeyChange>) {
        let Some(step) = self.step(ticket) else { return };
        let is_confirmed_write = step.access == Access::Read && step.reply == Some(Reply::Confirmed);
        if is_confirmed_write || keys.iter().any(|change| change.is_changed) {
            step.access = Access::Write;
        }
        step.keys = keys;
    }

    /// Notes that nothing more will happen to a step.
    pub fn settle(&mut self, ticket: Ticket) {
        if ticket.run == self.number {
            self.awaited.remove(&ticket.index);
        }
    }

    /// Returns whether `actor` is paused on this connection, and the other request reaches the service on another one.
    /// What arrives here is then the paused request's own, such as the renewal of its lease.
    fn is_own_connection(&self, actor: Actor, service: usize, connection: u64) -> bool {
        let mut others = self.trace.steps_of(actor.other());
        self.paused[actor].is_some_and(|paused| self.trace.steps[paused].connection == connection)
            && others.any(|step| step.label.service == service && step.connection != connection)
    }

    fn add(&mut self, step: Step) -> Ticket {
        let index = self.trace.steps.len();
        match self.trap.take_if(|trap| trap.actor == step.actor && trap.name == step.name) {
            Some(trap) if trap.fails => {
                self.fates.insert(index, Fate::Fail);
                self.record(step.actor, EventKind::Failed(index));
            }
            Some(_) => {
                self.paused[step.actor] = Some(index);
                self.record(step.actor, EventKind::Paused(index));
            }
            None => {}
        }
        self.trace.steps.push(step);
        self.awaited.insert(index);
        Ticket { run: self.number, index }
    }

    fn step(&mut self, ticket: Ticket) -> Option<&mut Step> {
        self.trace.steps.get_mut(ticket.index).filter(|_| ticket.run == self.number)
    }

    fn is_held(&self, ticket: Ticket) -> bool {
        let is_paused = Actor::BOTH.iter().any(|actor| self.paused[*actor] == Some(ticket.index));
        ticket.run == self.number && is_paused && !self.fates.contains_key(&ticket.index)
    }
}
