//! The simulation state and its event loop.
//!
//! The events of one instant are dispatched in the order of their [`Rank`], unless a choice reorders them. The other
//! modules of this crate add methods to [`World`], one topic each.
//!
//! In an ordinary run the faults come from the plan. In a search, an [`Adversary`] chooses them.

use std::sync::Arc;

use educe::Educe;
use locklab_history::choices::{ChoiceKind, Choices};
use locklab_history::time::{LocalTime, Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{EndReason, Event, EventKind, Machine};
use locklab_locks::GrantTracker;
use locklab_scenario::Trigger;
use smallvec::SmallVec;

use super::adversary::state::Adversary;
use super::data::DataState;
use super::plan::Plan;
use super::queue::{Place, Queue, Rank};
use super::sink::Sink;
use super::state::{
    ClientItem, ClientState, DisconnectKind, FaultInForce, NodeState, Paused, Pending, Recovery, Shard,
};
use super::trigger::{Action, Armed, TriggerMatcher};
use super::{Backend, DatabaseAction, NodeContext};

/// A run in progress, with backend `B` and event sink `S`.
#[derive(Educe, Debug)]
#[educe(Clone)]
pub struct World<B, S> {
    pub(super) plan: Arc<Plan>,
    pub(super) backend: B,
    pub(super) sink: S,
    pub(super) choices: Choices,
    pub(super) now: Time,
    pub(super) queue: Queue<Pending>,
    pub(super) clients: Vec<ClientState>,
    pub(super) nodes: Vec<NodeState>,
    pub(super) shards: SmallVec<[Shard; 1]>,
    pub(super) partitions: Vec<(Machine, Machine)>,
    /// The plan's faults that have begun and not ended. A search has none.
    pub(super) in_force: Vec<FaultInForce>,
    /// For each lock, who holds it according to the servers' data.
    pub(super) grants: SmallVec<[GrantTracker; 1]>,
    /// The earliest expiry of any lease or record.
    pub(super) next_expiry: Time,
    pub(super) data: DataState,
    /// The faults and client starts that are waiting for their trigger.
    pub(super) armed: Vec<Armed>,
    pub(super) matcher: TriggerMatcher,
    /// The actions whose trigger has fired, each with its delay. [`World::inject_triggered`] carries them out.
    pub(super) triggered: Vec<(Action, Span)>,
    /// Set while a server executes a request of a process that has crashed since it sent it. `None` between steps.
    pub(super) crashed_sender: Option<ClientId>,
    pub(super) command_count: u64,
    /// The number of events emitted so far.
    pub(super) event_count: u32,
    /// The last [instant](locklab_history::time::Time) whose events were dispatched in another order than the default.
    pub(super) reordered_at: Option<Time>,
    /// `None` if the faults come from the plan.
    pub(super) adversary: Option<Adversary>,
}

/// The status of a run after a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepStatus {
    /// There may be more events.
    Running,
    /// The run has ended.
    Finished(EndReason),
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Creates a world at time zero and executes the plan's setup commands.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub fn new(plan: Arc<Plan>, backend: B, sink: S, choices: Choices) -> Result<World<B, S>, B::Error> {
        let clients = plan.clients.iter().map(ClientState::new).collect();
        let nodes = (0..plan.nodes.len() as u8).map(|node| NodeState::new(&plan, NodeId(node))).collect();
        let grants = plan.holder_rules.iter().map(|_| GrantTracker::default()).collect();
        let actions = (0..plan.faults.len()).map(Action::Inject).chain(plan.processes().map(Action::Start));
        // An action at a fixed time needs no trigger: `set_up` schedules it.
        let arm = |action: Action| {
            let at = action.time(&plan).filter(|at| at.trigger != Trigger::Start)?;
            Some(Armed { action, remaining: at.occurrence })
        };
        let armed = actions.filter_map(arm).collect();
        let mut world = World {
            backend,
            sink,
            choices,
            now: Time::START,
            queue: Queue::new(),
            clients,
            nodes,
            shards: (0..plan.replication.shards).map(|shard| Shard::new(plan.first_master(shard))).collect(),
            partitions: Vec::new(),
            in_force: Vec::new(),
            grants,
            next_expiry: Time::NEVER,
            data: DataState::new(&plan),
            armed,
            matcher: TriggerMatcher::default(),
            triggered: Vec::new(),
            crashed_sender: None,
            command_count: 0,
            event_count: 0,
            reordered_at: None,
            adversary: None,
            plan,
        };
        world.set_up()?;
        Ok(world)
    }

    /// Executes the setup commands and schedules the timed faults and client starts.
    fn set_up(&mut self) -> Result<(), B::Error> {
        let plan = self.plan.clone();
        for (machine, offset) in plan.initial_clock_offsets() {
            self.emit(EventKind::Clock { machine, offset });
        }
        for command in &plan.setup_commands {
            let node = plan.first_master(self.key_shard(command).unwrap_or(0));
            self.execute_as_operator(node, command, false)?;
        }
        self.replicate_initial_data()?;
        self.set_up_database()?;
        for (index, fault) in plan.faults.iter().enumerate() {
            if fault.at.trigger == Trigger::Start {
                self.queue.push(Time::START + fault.at.delay, Rank::FAULT, Pending::Inject(index));
            }
        }
        for process in plan.processes().filter(|process| Action::Start(*process).time(&plan).is_none()) {
            let start = Pending::Recovery(Recovery::Restart(process));
            self.queue.push(plan.clients[usize::from(process.0)].starts, Rank::client(process), start);
        }
        Ok(())
    }

    /// Advances time to the next event and dispatches it.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub fn step(&mut self) -> Result<StepStatus, B::Error> {
        if B::IS_REMOTE {
            return self.step_remote();
        }
        if self.backend.runs_programs()
            && let Some(progress) = self.step_programs()?
        {
            return Ok(progress);
        }
        self.cancel_unobservable_timeouts();
        let Some(next) = self.queue.next_time().or_else(|| self.next_expiry_if_active()) else {
            return Ok(StepStatus::Finished(EndReason::Idle));
        };
        let reached_limit = self.plan.time_limit.filter(|limit| next > *limit);
        self.advance_to(reached_limit.unwrap_or(next))?;
        // An expiry may have scheduled a new event before the time limit.
        if let Some(limit) = reached_limit
            && self.queue.next_time().is_none_or(|next| next > limit)
        {
            return Ok(StepStatus::Finished(EndReason::TimeLimit));
        }
        // If the next event was an expiry, advancing time has already processed it.
        if self.dispatch_if_due()? {
            self.inject_triggered()?;
            self.report_stored_values();
        }
        Ok(StepStatus::Running)
    }

    /// Dispatches the next queued event, or returns `false` if its time has not come.
    pub(super) fn dispatch_if_due(&mut self) -> Result<bool, B::Error> {
        let Some(due) = self.queue.next_time().filter(|due| *due <= self.now) else { return Ok(false) };
        self.backend.note_due(due);
        let item = self.pop();
        self.dispatch(item)?;
        Ok(true)
    }

    /// Returns the next expiry if any client is still active. A run with an empty queue continues until then, so that
    /// the history shows a client waiting for a lock that has become free.
    pub(super) fn next_expiry_if_active(&self) -> Option<Time> {
        let any_active = self.clients.iter().any(|client| !client.is_inactive());
        (any_active && self.next_expiry != Time::NEVER).then_some(self.next_expiry)
    }

    /// Runs until the end or for `max_steps` steps, then emits the end event.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
    pub(super) fn run_steps(&mut self, max_steps: u64) -> Result<EndReason, B::Error> {
        self.run_steps_with(max_steps, |_| {})
    }

    /// Like [`World::run_steps`], and calls `after_step` after each step but the last.
    pub(super) fn run_steps_with(
        &mut self,
        max_steps: u64,
        mut after_step: impl FnMut(&mut Self),
    ) -> Result<EndReason, B::Error> {
        let mut reason = EndReason::EventLimit;
        for _ in 0..max_steps {
            if let StepStatus::Finished(end) = self.step()? {
                reason = end;
                break;
            }
            after_step(self);
        }
        self.read_final_values()?;
        self.report_unfired_faults();
        self.emit(EventKind::End(reason));
        Ok(reason)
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
    ///
    /// The choice encodes a [`Place`] as `rank_index + count * depth`, where `count` is the number of ranks at this
    /// instant. A depth of 0 is the rank's first event. A greater depth selects a later request of the rank's
    /// [`World::first_batch`], and occurs only when replaying an order that a search has found.
    pub(super) fn pop(&mut self) -> Pending {
        let count = if self.plan.reorders_events { self.queue.simultaneous_ranks() } else { 1 };
        // A local fault, such as a pause, affects only its own client, so a search need not try other orders.
        let is_order_fixed = count < 2 || self.next_is_local_fault();
        let index = if is_order_fixed { 0 } else { self.choices.choose_unrecorded(self.order_choice_kind(), count) };
        if index == 0 {
            // A replay makes a choice even before a local fault, so record the default to keep the numbering the same.
            self.choices.record(count, 0);
            return self.queue.pop().expect("the queue is not empty");
        }
        self.reordered_at = Some(self.now);
        let rank = self.queue.ranks().nth((index % count) as usize).expect("the index is below the count");
        let depth = index / count;
        let is_in_batch = (depth as usize) < self.first_batch(rank).count();
        self.take(Place { rank, depth: if is_in_batch { depth } else { 0 } })
    }

    /// Removes one of the simultaneous events, and records the choice that makes [`World::pop`] do the same.
    pub(super) fn take(&mut self, place: Place) -> Pending {
        let count = self.queue.simultaneous_ranks();
        let rank_index = self.queue.ranks().take_while(|rank| *rank != place.rank).count() as u32;
        self.choices.record(count, rank_index + count * place.depth);
        self.queue.remove(place)
    }

    /// Returns the leading events of `rank` at the next instant, for as long as they are requests of the same phase.
    /// An example is the five `SET` commands of one Redlock acquire.
    pub(super) fn first_batch(&self, rank: Rank) -> impl Iterator<Item = &Pending> {
        let mut phase = None;
        self.queue.events_of(rank).take_while(move |item| {
            matches!(item, Pending::Request { message, .. } if *phase.get_or_insert(message.phase) == message.phase)
        })
    }

    /// Returns whether the current instant has left the default order and has more events, which a search can then
    /// reorder at no further cost.
    pub fn is_reordered(&self) -> bool {
        self.reordered_at == Some(self.now) && self.is_mid_instant()
    }

    /// Distinguishes an instant's first reordering from later ones, which do not count towards a search's limit.
    pub(super) fn order_choice_kind(&self) -> ChoiceKind {
        if self.reordered_at == Some(self.now) { ChoiceKind::Reorder } else { ChoiceKind::Order }
    }

    pub(super) fn dispatch(&mut self, item: Pending) -> Result<(), B::Error> {
        // A partition that silently drops packets holds the message back until it heals.
        if let Some(client) = self.silenced_client(&item) {
            self.queue.push(Time::NEVER, Rank::client(client), item);
            return Ok(());
        }
        match item {
            Pending::Client { client, incarnation, item } => self.deliver_to_client(client, incarnation, item),
            Pending::Request { client, incarnation, node, boot, message, delay_elapsed } => {
                self.handle_request(client, incarnation, node, boot, message, delay_elapsed)
            }
            Pending::CloseConnection { client, node, has_arrived: false } => self.handle_close(client, node),
            Pending::CloseConnection { client, node, has_arrived: true } => {
                self.handle_disconnect(client, node, DisconnectKind::Closed)
            }
            Pending::ResourceRequest { to, request } => self.receive_data_request(to, request),
            Pending::SlowRequest { to, request } => self.handle_data_request(to, &request),
            Pending::CloseDatabase(client) => self.receive_database_close(client, DisconnectKind::Closed),
            Pending::SlowClose(client, kind) => self.end_database_session(client, kind),
            Pending::DatabaseDeadline => self.drive_database(DatabaseAction::FireTimers),
            Pending::EndOfWork(request) => {
                self.end_work(&request);
                Ok(())
            }
            Pending::Replicate { replica, up_to, values } => self.replicate(replica, up_to, values),
            Pending::ServerDeadline(node) => {
                self.node(node).deadline = None;
                self.expire(node)
            }
            Pending::BlockTimeout { node, client, request } => self.time_out_blocked(node, client, request),
            Pending::Inject(fault) => self.inject(fault),
            Pending::Recovery(recovery) => self.recover(recovery),
        }
    }

    /// Passes an event to the sink and the fault triggers.
    pub(super) fn emit(&mut self, kind: EventKind) {
        self.event_count += 1;
        let event = Event { at: self.now, kind };
        if let Some(adversary) = &mut self.adversary {
            adversary.footprint.add_event(&event.kind);
            // After progress, a client's next retries may have a new outcome, so its polls are counted afresh.
            if adversary.has_open_times() && event.kind.is_significant() {
                adversary.polls.clear();
            }
        }
        if !self.armed.is_empty() {
            self.match_triggers(&event);
        }
        self.sink.on_event(event);
    }

    fn match_triggers(&mut self, event: &Event) {
        let (plan, matcher, triggered) = (&self.plan, &self.matcher, &mut self.triggered);
        self.armed.retain_mut(|armed| {
            let Some(at) = armed.action.time(plan).filter(|at| matcher.matches(&at.trigger, event)) else {
                return true;
            };
            armed.remaining -= 1;
            if armed.remaining == 0 {
                triggered.push((armed.action, at.delay));
            }
            armed.remaining > 0
        });
        self.matcher.record(event);
    }

    /// Injects the triggered faults, or schedules those whose trigger has a delay.
    #[inline]
    pub(super) fn inject_triggered(&mut self) -> Result<(), B::Error> {
        if self.triggered.is_empty() { Ok(()) } else { self.drain_triggered() }
    }

    #[cold]
    fn drain_triggered(&mut self) -> Result<(), B::Error> {
        while !self.triggered.is_empty() {
            match self.triggered.remove(0) {
                (Action::Inject(fault), Span::ZERO) => self.inject(fault)?,
                (Action::Inject(fault), delay) => {
                    self.queue.push(self.now + delay, Rank::FAULT, Pending::Inject(fault));
                }
                (Action::Start(client), delay) => {
                    let start = Pending::Recovery(Recovery::Restart(client));
                    self.queue.push(self.now + delay, Rank::client(client), start);
                }
            }
        }
        Ok(())
    }

    /// Reads a client's clock.
    pub(super) fn local_time(&self, client: ClientId) -> LocalTime {
        self.clients[usize::from(client.0)].clock.read(self.now)
    }

    /// Returns whether a client's process is up and not paused.
    pub(super) fn is_running(&self, client: ClientId) -> bool {
        let state = &self.clients[usize::from(client.0)];
        state.up && state.paused != Paused::Process
    }

    pub(super) fn client(&mut self, client: ClientId) -> &mut ClientState {
        &mut self.clients[usize::from(client.0)]
    }

    pub(super) fn node(&mut self, node: NodeId) -> &mut NodeState {
        &mut self.nodes[usize::from(node.0)]
    }

    /// Calls the backend with the context for `node`.
    pub(super) fn with_backend<T>(&mut self, node: NodeId, call: impl FnOnce(&mut B, NodeContext<'_>) -> T) -> T {
        let clock = self.nodes[usize::from(node.0)].clock;
        call(&mut self.backend, NodeContext { node, now: self.now, clock: &clock })
    }

    pub(super) fn schedule_for_client(&mut self, client: ClientId, at: Time, item: ClientItem) {
        let incarnation = self.clients[usize::from(client.0)].incarnation;
        self.queue.push(at, Rank::client(client), Pending::Client { client, incarnation, item });
    }
}
