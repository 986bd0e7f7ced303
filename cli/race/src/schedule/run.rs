//! One run of the requests: its trace, whose turn it is, and which message is held back.
//!
//! A proxy gets a [`Ticket`] for each [step](crate::Step). With the ticket, the proxy waits while the run
//! [`holds`](ScheduledRun::holds) the step, asks for its [`fate`](ScheduledRun::fate), and then reports the delivery
//! and the reply.
//!
//! A *trap* is a planned [`Preemption`], such as "hold A's third step and let B run", that has not happened yet. It
//! *springs* when its step reaches a proxy.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use locklab_core::time::{Span, Time};

use crate::actor::{Actor, PerActor};
use crate::plan::Preemption;
use crate::step::{Access, ObservedKeyChange, ReplyKind, Step};
use crate::trace::{RequestEvent, RequestEventKind, RunTrace};

/// A client that closes its connection within this time of sending a message never meant to wait for the reply.
const FIRE_AND_FORGET: Span = Span::from_millis(100);

/// The state of one run of both requests.
#[derive(Debug, Default)]
pub struct ScheduledRun {
    /// What has happened so far.
    pub trace: RunTrace,
    /// The request that may move. Nothing is recorded while there is none.
    pub turn: Option<Actor>,
    /// When that request got the turn.
    pub turn_start: Time,
    /// What the schedule has done to each request.
    pub standing: PerActor<Standing>,
    /// The preemptions that have not happened yet, in order. Only the first can spring.
    pub traps: VecDeque<Preemption>,
    /// What a trap does to its step.
    pub effect: TrapEffect,
    /// Whether a [`TrapEffect::Freeze`] is in force, so that the steps sent after the paused one wait too.
    pub is_frozen: bool,
    /// Whether a client has closed its connection while it was waiting for a step.
    pub has_client_given_up: bool,
    /// The steps that have not been answered yet, or whose effect is still being observed.
    unanswered: BTreeSet<usize>,
    /// For each chunk of a reply that a proxy has not yet passed on to the client, the index of its step.
    unreturned: Vec<usize>,
    /// The steps that are not to reach their service.
    fates: BTreeMap<usize, Fate>,
    /// Tells the tickets of this run from those of earlier runs.
    number: u64,
    now: Time,
}

/// Where a request stands in the schedule.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Standing {
    /// Its action, the shell command that sends it, has not been started.
    #[default]
    NotStarted,
    /// Its messages pass.
    Moving,
    /// It lost its turn while it was blocked, and has no message to hold yet. Its next step or reply makes it `Held`.
    Parked,
    /// One of its messages is held back.
    Held(Held),
    /// It has given up its turn with nothing left to do.
    Finished,
}

/// A message that is held back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    /// The index of its step.
    pub index: usize,
    /// Whether it is the step itself or its reply.
    pub direction: Direction,
    /// Whether a trap holds it. Otherwise it only waits for the turn, because its request was parked.
    pub is_preemption: bool,
}

/// The way that a message goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// From the application to a service.
    Request,
    /// From a service to the application.
    Reply,
}

/// What happens to the step of a trap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TrapEffect {
    /// It is held back.
    #[default]
    Pause,
    /// It is held back, and so is every later step, so that nothing can overtake it.
    Freeze,
    /// It is made to fail.
    Fail,
}

/// A proxy's handle for a step. A ticket from an earlier run is ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ticket {
    run: u64,
    index: usize,
}

/// What a proxy does with a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It is passed on to its service.
    Deliver,
    /// Its client gets an error.
    Fail,
    /// It is never passed on, because its client has given up and may already have sent it again.
    Drop,
}

impl ScheduledRun {
    /// Returns the run that follows this one. Its time starts at zero.
    #[must_use]
    pub fn next(&self) -> ScheduledRun {
        ScheduledRun { number: self.number + 1, ..ScheduledRun::default() }
    }

    /// Sets the time since the start of the run. The driver calls this before each use of the run.
    pub fn advance_to(&mut self, now: Time) {
        self.now = now;
    }

    /// Returns the time since the start of the run.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Adds an event to the trace, at the current time.
    pub fn record(&mut self, actor: Actor, kind: RequestEventKind) {
        self.trace.events.push(RequestEvent { at: self.now, actor, kind });
    }

    /// Lets `actor` move. If the other request was still moving, it counts as finished.
    pub fn give_turn(&mut self, actor: Actor) {
        if self.standing[actor.other()] == Standing::Moving {
            self.standing[actor.other()] = Standing::Finished;
        }
        self.resume(actor);
        self.turn = Some(actor);
        self.turn_start = self.now;
    }

    /// Takes the turn away from `actor`, which has finished or is blocked, and gives it to the other request.
    ///
    /// Returns `false` if the other request has not been started. That request then gets the turn when it starts.
    pub fn switch(&mut self, actor: Actor, has_finished: bool) -> bool {
        if self.standing[actor] == Standing::Moving && !has_finished {
            self.standing[actor] = Standing::Parked;
        }
        let has_started = self.standing[actor.other()] != Standing::NotStarted;
        if has_started {
            self.give_turn(actor.other());
        }
        has_started
    }

    /// Ends the schedule: from now on, both requests move freely.
    pub fn release_all(&mut self) {
        self.traps.clear();
        self.is_frozen = false;
        for actor in Actor::BOTH {
            if matches!(self.standing[actor], Standing::Parked | Standing::Held(_)) {
                self.resume(actor);
            }
        }
    }

    /// Returns the message of `actor` that is held back, if there is one.
    pub fn held(&self, actor: Actor) -> Option<Held> {
        if let Standing::Held(held) = self.standing[actor] { Some(held) } else { None }
    }

    /// Returns whether a message of either request is held back.
    pub fn is_holding(&self) -> bool {
        Actor::BOTH.into_iter().any(|actor| self.held(actor).is_some())
    }

    /// Returns the indexes of the steps whose clients are still waiting for a reply.
    pub fn awaited(&self) -> impl Iterator<Item = usize> {
        self.unanswered.iter().chain(&self.unreturned).copied()
    }

    /// Returns whether the step at `index` is behind a message of the other request that is held on its connection.
    pub fn is_queued(&self, index: usize) -> bool {
        let step = &self.trace.steps[index];
        let held = self.held(step.actor.other());
        held.is_some_and(|held| held.index < index && self.trace.steps[held.index].connection == step.connection)
    }

    /// Records a step that a proxy has received.
    pub(super) fn add(&mut self, step: Step) -> Ticket {
        let index = self.trace.steps.len();
        self.trace.steps.push(step);
        self.trace.steps[index].is_queued = self.is_queued(index);
        self.unanswered.insert(index);
        Ticket { run: self.number, index }
    }

    /// Returns whether a step or its reply has to wait, and springs its trap if it has one. The proxy calls this when
    /// the message is next on its connection, and again until the result is `false`.
    pub fn holds(&mut self, ticket: Ticket, direction: Direction) -> bool {
        let index = ticket.index;
        // A step that is to fail or be dropped never reaches its service, so it has nothing to wait for.
        if ticket.run != self.number || self.fates.contains_key(&index) {
            return false;
        }
        let Step { actor, name, .. } = &self.trace.steps[index];
        let actor = *actor;
        let is_trap = |trap: &Preemption| {
            trap.actor == actor && trap.name == *name && trap.holds_reply == (direction == Direction::Reply)
        };
        match self.standing[actor] {
            Standing::Held(held) if held.index == index && held.direction == direction => true,
            Standing::Moving if self.traps.front().is_some_and(is_trap) => self.spring(actor, index, direction),
            Standing::Parked => {
                self.standing[actor] = Standing::Held(Held { index, direction, is_preemption: false });
                true
            }
            // A freeze holds every step that was sent after the paused one, but lets replies pass.
            _ => {
                self.is_frozen
                    && direction == Direction::Request
                    && self.trace.pauses().last().is_some_and(|pause| pause.step < index)
            }
        }
    }

    /// Returns what to do with a step that no longer has to wait.
    pub fn fate(&self, ticket: Ticket) -> Fate {
        match self.fates.get(&ticket.index) {
            Some(fate) if ticket.run == self.number => *fate,
            _ => Fate::Deliver,
        }
    }

    /// Notes that a step has been passed on. `is_awaited` is false if no reply will come.
    pub fn deliver(&mut self, ticket: Ticket, is_awaited: bool) {
        let now = self.now;
        let Some(step) = self.step_mut(ticket) else { return };
        step.delivered = Some(now);
        if !is_awaited {
            self.settle(ticket);
        }
    }

    /// Notes the reply to a step.
    pub fn answer(&mut self, ticket: Ticket, reply: ReplyKind) {
        let now = self.now;
        if let Some(step) = self.step_mut(ticket) {
            step.answered = Some(now);
            step.reply = Some(reply);
        }
    }

    /// Notes what a Redis step did to its keys, which also shows whether it was a write.
    pub fn observe(&mut self, ticket: Ticket, keys: Vec<ObservedKeyChange>) {
        let Some(step) = self.step_mut(ticket) else { return };
        // Most Redis commands start as `Read`. An `OK` shows a write even if it stored the same value again.
        let is_confirmed_write = step.access == Access::Read && step.reply == Some(ReplyKind::Confirmed);
        if is_confirmed_write || keys.iter().any(|change| change.is_changed) {
            step.access = Access::Write;
        }
        step.keys = keys;
    }

    /// Notes that the service is done with a step, so that the step no longer counts as unanswered.
    pub fn settle(&mut self, ticket: Ticket) {
        if ticket.run == self.number {
            self.unanswered.remove(&ticket.index);
        }
    }

    /// Notes that the proxy has received a chunk of the reply to a step.
    pub fn begin_return(&mut self, ticket: Ticket) {
        if ticket.run == self.number {
            self.unreturned.push(ticket.index);
        }
    }

    /// Notes that the proxy has passed on or discarded a chunk of the reply to a step.
    pub fn end_return(&mut self, ticket: Ticket) {
        if let Some(position) =
            self.unreturned.iter().position(|index| ticket == Ticket { run: self.number, index: *index })
        {
            self.unreturned.swap_remove(position);
        }
    }

    /// Notes that the client has closed `connection`. The steps that it was still waiting for are dropped.
    pub fn close(&mut self, connection: u64) {
        let now = self.now;
        let is_abandoned = |index: &usize| {
            let step = &self.trace.steps[*index];
            let lacks_reply = step.answered.is_none() || self.is_reply_held(*index);
            // A delivered message of an unknown protocol may never get a reply, so its client may not be waiting.
            let may_be_one_way = step.access == Access::Unknown && step.delivered.is_some() && step.answered.is_none();
            step.connection == connection && lacks_reply && !may_be_one_way && now.since(step.sent) > FIRE_AND_FORGET
        };
        let abandoned: Vec<usize> = self.awaited().filter(is_abandoned).collect();
        for index in abandoned {
            self.has_client_given_up = true;
            self.fates.insert(index, Fate::Drop);
            self.unanswered.remove(&index);
        }
    }

    fn resume(&mut self, actor: Actor) {
        if self.held(actor).is_some_and(|held| held.is_preemption) {
            self.record(actor, RequestEventKind::Resumed);
        }
        self.standing[actor] = Standing::Moving;
    }

    /// Returns whether the reply to the answered step at `index` is held back, or is queued behind a held message.
    fn is_reply_held(&self, index: usize) -> bool {
        let held = self.held(self.trace.steps[index].actor);
        self.is_queued(index) || held.is_some_and(|held| held.index == index)
    }

    /// Applies the next trap to the step at `index`, and returns whether the step has to wait.
    fn spring(&mut self, actor: Actor, index: usize, direction: Direction) -> bool {
        self.traps.pop_front();
        if self.effect == TrapEffect::Fail {
            self.fates.insert(index, Fate::Fail);
            self.record(actor, RequestEventKind::Failed(index));
            return false;
        }
        self.standing[actor] = Standing::Held(Held { index, direction, is_preemption: true });
        self.is_frozen = self.effect == TrapEffect::Freeze;
        self.record(actor, RequestEventKind::Paused(index));
        true
    }

    fn step_mut(&mut self, ticket: Ticket) -> Option<&mut Step> {
        if ticket.run == self.number { self.trace.steps.get_mut(ticket.index) } else { None }
    }
}
