//! The simulation state and its event loop.

use std::sync::Arc;

use educe::Educe;
use smallvec::SmallVec;

use super::adversary::{Adversary, partial_order};
use super::plan::Plan;
use super::queue::{Queue, Rank};
use super::server::Ending;
use super::sink::Sink;
use super::state::{ClientState, ForClient, Lift, NodeState, Pending, Stopped};
use super::trigger::{Armed, Memory};
use super::{Instant, Parts, is_news};
use crate::choices::{ChoiceLabel, Choices};
use crate::history::{EndReason, Event, Machine, What};
use crate::locks::GrantTracker;
use crate::resource::Home;
use crate::scenario::Trigger;
use crate::time::{LocalTime, Time};
use crate::wire::{ClientId, NodeId};

/// A run in progress, with backend `P` and event sink `S`.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub struct World<P, S> {
    pub(super) plan: Arc<Plan>,
    pub(super) parts: P,
    pub(super) sink: S,
    pub(super) choices: Choices,
    pub(super) now: Time,
    pub(super) queue: Queue<Pending>,
    pub(super) clients: Vec<ClientState>,
    pub(super) nodes: Vec<NodeState>,
    /// The master that clients are routed to.
    pub(super) master: NodeId,
    /// The server whose records determine the lock holder: the master or, during a failover, its successor.
    pub(super) deciding: NodeId,
    pub(super) cuts: Vec<(Machine, Machine)>,
    pub(super) grants: SmallVec<[GrantTracker; 1]>,
    /// The earliest expiry of any lease or record.
    pub(super) next_ending: Time,
    pub(super) home: Option<Home>,
    pub(super) armed: Vec<Armed>,
    pub(super) memory: Memory,
    /// The faults triggered by the latest events. They are injected at the next safe point in the current step.
    pub(super) struck: Vec<usize>,
    pub(super) commands: u64,
    /// The number of events emitted so far.
    pub(super) seen: u32,
    /// `None` if the faults come from the plan.
    pub(super) adversary: Option<Adversary>,
}

/// The status of a run after a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// There may be more events.
    Going,
    /// The run has ended.
    Over(EndReason),
}

impl<P: Parts, S: Sink> World<P, S> {
    /// Creates a world at time zero and executes the plan's setup commands.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub fn new(plan: Arc<Plan>, parts: P, sink: S, choices: Choices) -> Result<World<P, S>, P::Error> {
        let clients = plan.clients.iter().map(|client| ClientState::new(client.clock)).collect();
        let nodes = plan.nodes.iter().map(|node| NodeState::new(node.clock, node.is_replica, node.lag)).collect();
        let grants = plan.readings.iter().map(|_| GrantTracker::default()).collect();
        let armed = plan.faults.iter().enumerate();
        let armed = armed.filter(|(_, fault)| fault.at.trigger != Trigger::Start);
        let armed = armed.map(|(fault, at)| Armed { fault, left: at.at.occurrence }).collect();
        let mut world = World {
            parts,
            sink,
            choices,
            now: Time::START,
            queue: Queue::new(),
            clients,
            nodes,
            master: NodeId(0),
            deciding: NodeId(0),
            cuts: Vec::new(),
            grants,
            next_ending: Time::NEVER,
            home: plan.home.clone(),
            armed,
            memory: Memory::default(),
            struck: Vec::new(),
            commands: 0,
            seen: 0,
            adversary: None,
            plan,
        };
        world.set_up()?;
        Ok(world)
    }

    /// Executes the setup commands and schedules the timed faults and client starts.
    fn set_up(&mut self) -> Result<(), P::Error> {
        let plan = self.plan.clone();
        for (machine, error) in plan.wrong_clocks() {
            self.emit(|| What::Clock { machine, error });
        }
        for command in &plan.set_up {
            self.operator(NodeId(0), command, false)?;
        }
        for (index, fault) in plan.faults.iter().enumerate() {
            if fault.at.trigger == Trigger::Start {
                self.queue.push(Time::START + fault.at.plus, Rank::FAULT, Pending::Strike(index));
            }
        }
        for (index, client) in plan.clients.iter().enumerate() {
            let client_id = ClientId(index as u16);
            self.queue.push(client.starts, Rank::client(client_id), Pending::Lift(Lift::Restart(client_id)));
        }
        Ok(())
    }

    /// Advances time to the next event and dispatches it.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub fn step(&mut self) -> Result<Progress, P::Error> {
        let Some(next) = self.queue.next_time().or_else(|| self.ending_before_who_waits()) else {
            return Ok(Progress::Over(EndReason::Quiet));
        };
        let until = self.plan.until.filter(|until| next > *until);
        self.pass(until.unwrap_or(next))?;
        // An expiry may have scheduled a new event before the time limit.
        if let Some(until) = until
            && self.queue.next_time().is_none_or(|next| next > until)
        {
            return Ok(Progress::Over(EndReason::Until));
        }
        // If the next event was an expiry, advancing time has already processed it.
        if self.queue.next_time().is_none_or(|next| next > self.now) {
            return Ok(Progress::Going);
        }
        let item = self.pop();
        self.happen(item)?;
        self.strike_due()?;
        Ok(Progress::Going)
    }

    /// Returns the next expiry if any client is still active. A run with an empty queue continues until then, so that
    /// the history shows a client waiting for a lock that has become free.
    fn ending_before_who_waits(&self) -> Option<Time> {
        let any_waits = self.clients.iter().any(|client| !client.is_out_of_play());
        (any_waits && self.next_ending != Time::NEVER).then_some(self.next_ending)
    }

    /// Runs until the end or for `max_steps` steps, then emits the end event.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub fn play(&mut self, bound: u64) -> Result<EndReason, P::Error> {
        for _ in 0..bound {
            if let Progress::Over(reason) = self.step()? {
                self.tell_what_never_struck();
                self.emit(|| What::End(reason));
                return Ok(reason);
            }
        }
        self.tell_what_never_struck();
        self.emit(|| What::End(EndReason::Bound));
        Ok(EndReason::Bound)
    }

    /// Returns the number of client commands that the servers have executed.
    pub fn commands(&self) -> u64 {
        self.commands
    }

    /// Returns the choices made so far.
    pub fn choices(&self) -> &Choices {
        &self.choices
    }

    /// Returns the choice source, so that a search can set the next choices.
    pub fn choices_mut(&mut self) -> &mut Choices {
        &mut self.choices
    }

    /// Returns the event sink.
    pub fn sink(&self) -> &S {
        &self.sink
    }

    /// Returns the event sink mutably.
    pub fn sink_mut(&mut self) -> &mut S {
        &mut self.sink
    }

    /// Returns the global time, which clock faults do not affect.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Consumes the world and returns its event sink.
    pub fn into_sink(self) -> S {
        self.sink
    }

    /// Removes the next event from the queue. The order of simultaneous events may be a choice point.
    pub(super) fn pop(&mut self) -> Pending {
        let popped = if self.plan.order_is_chosen {
            let count = self.queue.simultaneous();
            let index = match self.is_one_clients_affair_next() {
                true => self.choices.pass(count),
                false => self.choices.choose(ChoiceLabel::Order, count),
            };
            self.queue.pop_rank(index)
        } else {
            self.queue.pop()
        };
        popped.expect("the queue is not empty")
    }

    pub(super) fn happen(&mut self, item: Pending) -> Result<(), P::Error> {
        match item {
            Pending::ForClient { client, life, item } => self.for_client(client, life, item),
            Pending::Request { client, life, node, boot, message, served } => {
                self.arrive(client, life, node, boot, message, served)
            }
            Pending::HangUp { client, node } => self.lose_connection(client, node, Ending::Closed),
            Pending::Ask { client, life, request, ask } => self.arrive_at_resource(client, life, request, ask),
            Pending::Replicate { replica, boot, upto } => self.replicate(replica, boot, upto),
            Pending::Due(node) => {
                self.node(node).due = None;
                self.expire(node)
            }
            Pending::BlockedTooLong { node, client, request } => self.blocked_too_long(node, client, request),
            Pending::Strike(fault) => self.strike(fault),
            Pending::Lift(lift) => self.lift(lift),
        }
    }

    /// Passes an event to the sink and the fault triggers. The event is only constructed if either needs it.
    pub(super) fn emit(&mut self, what: impl FnOnce() -> What) {
        self.seen += 1;
        if !S::LOOKS && self.armed.is_empty() {
            return;
        }
        let event = Event { at: self.now, what: what() };
        if let Some(adversary) = &mut self.adversary {
            adversary.is_heard |= partial_order::is_heard(&event.what);
            if !adversary.open.is_empty() && is_news(&event.what) {
                adversary.rounds.clear();
            }
        }
        if !self.armed.is_empty() {
            self.arm(&event);
        }
        if S::LOOKS {
            self.sink.take(event);
        }
    }

    fn arm(&mut self, event: &Event) {
        let (plan, memory, struck) = (&self.plan, &self.memory, &mut self.struck);
        self.armed.retain_mut(|armed| {
            if !memory.matches(&plan.faults[armed.fault].at.trigger, event) {
                return true;
            }
            armed.left -= 1;
            if armed.left == 0 {
                struck.push(armed.fault);
            }
            armed.left > 0
        });
        self.memory.keep(event);
    }

    /// Injects the triggered faults, or schedules those whose trigger has an offset.
    #[inline]
    pub(super) fn strike_due(&mut self) -> Result<(), P::Error> {
        if self.struck.is_empty() { Ok(()) } else { self.strike_struck() }
    }

    #[cold]
    fn strike_struck(&mut self) -> Result<(), P::Error> {
        while !self.struck.is_empty() {
            let fault = self.struck.remove(0);
            let plus = self.plan.faults[fault].at.plus;
            if plus.0 == 0 {
                self.strike(fault)?;
            } else {
                self.queue.push(self.now + plus, Rank::FAULT, Pending::Strike(fault));
            }
        }
        Ok(())
    }

    /// Reads a client's clock.
    pub(super) fn local(&self, client: ClientId) -> LocalTime {
        self.clients[usize::from(client.0)].clock.read(self.now)
    }

    /// Returns whether a client's process is up and not paused.
    pub(super) fn runs(&self, client: ClientId) -> bool {
        let state = &self.clients[usize::from(client.0)];
        state.up && state.stopped != Stopped::Process
    }

    pub(super) fn client(&mut self, client: ClientId) -> &mut ClientState {
        &mut self.clients[usize::from(client.0)]
    }

    pub(super) fn node(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.nodes[usize::from(node.0)]
    }

    /// Calls the backend with the context for `node`.
    pub(super) fn with_clock<T>(&mut self, node: NodeId, act: impl FnOnce(&mut P, Instant<'_>) -> T) -> T {
        let clock = self.nodes[usize::from(node.0)].clock;
        act(&mut self.parts, Instant { node, now: self.now, clock: &clock })
    }

    pub(super) fn later(&mut self, client: ClientId, at: Time, item: ForClient) {
        let life = self.clients[usize::from(client.0)].life;
        self.queue.push(at, Rank::client(client), Pending::ForClient { client, life, item });
    }
}
//@ deciding authority, cuts partitions, next_ending next_expiry, home observer, memory matcher, struck triggered, commands command_count, seen event_count, Going Running, Over Finished, ending_before_who_waits next_expiry_if_active, any_waits any_active, play run_to_end, bound max_steps, happen dispatch, what make_event, arm match_triggers, strike_due inject_triggered, strike_struck drain_triggered, plus offset, local local_time, runs is_running, with_clock with_backend, act call, later schedule_for_client
//@ life incarnation, parts backend, lift recovery, ask resource_request, upto up_to
