//! A level in progress.
//!
//! The run of the moves so far is simulated to its end, and the learner sees it up to the present. A step or a wait
//! moves the present. Any other move changes the scenario, and is accepted only if the new run has the same past.

use std::sync::Arc;

use locklab_checker::check;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{EndReason, Event, EventKind, History, KeyChange, Machine, NodeRole};
use locklab_scenario::{FaultKind, FaultTime, Scenario, Trigger};
use locklab_view::{Snapshot, Snapshots};

use super::level::simulate;
use super::line::{Execution, executions};
use super::{Level, Move, Verb};

/// The time that a move takes. It keeps the moves in order, under any lock.
const TICK: Span = Span::from_millis(100);
/// The longest that one [`Move::Wait`] takes.
const WAIT: Span = Span::from_secs(2);
/// How long a run goes on after the last move, which is enough for both clients to finish.
const EPILOGUE: Span = Span::from_secs(20);
/// The start time of a client that has not been stepped. No run lasts that long.
const NOT_STARTED: Time = Time(Span::from_secs(3_600).0);

/// A level after some moves.
#[derive(Clone, Debug)]
pub struct Play {
    /// The level.
    pub level: &'static Level,
    moves: Vec<Move>,
    /// The scenario so far. A pause that has not been resumed has no end.
    scenario: Scenario,
    run: Arc<History>,
    executions: Vec<Execution>,
    /// How many of `executions` are in the past.
    executed: usize,
    now: Time,
    is_won: bool,
}

impl Play {
    /// No move is offered from this time on.
    pub const TIME_LIMIT: Time = Time(Span::from_secs(60).0);
    /// No move is offered after this many, which bounds the work that a link can cause.
    pub const MAX_MOVES: usize = 80;

    /// Starts a level at time zero.
    pub fn new(level: &'static Level) -> Play {
        let mut scenario = Scenario { time_limit: Some(Play::TIME_LIMIT + EPILOGUE), ..level.scenario() };
        scenario.clients.iter_mut().for_each(|client| client.starts = NOT_STARTED);
        let run = Arc::new(simulate(&scenario));
        Play {
            level,
            moves: Vec::new(),
            scenario,
            run,
            executions: Vec::new(),
            executed: 0,
            now: Time::START,
            is_won: false,
        }
    }

    /// Plays these moves. Returns `None` if one of them cannot act.
    pub fn replay(level: &'static Level, moves: &[Move]) -> Option<Play> {
        moves.iter().try_fold(Play::new(level), |play, next| play.after(*next))
    }

    /// Returns the moves so far.
    pub fn moves(&self) -> &[Move] {
        &self.moves
    }

    /// Returns whether the goal is violated, both by now and at the end of [`Play::scenario`].
    pub fn is_won(&self) -> bool {
        self.is_won
    }

    /// Returns the moves that the board has a button for. [`Play::after`] says whether one can act.
    pub fn controls(&self) -> Vec<Move> {
        let state = self.snapshot();
        let mut moves = vec![Move::Wait];
        for client in 0..state.clients.len() as u8 {
            let is_paused = state.paused_since(ClientId(client.into())).is_some();
            let verbs = [Verb::Step, if is_paused { Verb::Resume } else { Verb::Pause }, Verb::Crash];
            moves.extend(verbs.map(|verb| Move::On(verb, client)));
        }
        for (node, _) in (0..).zip(&self.run.header.nodes).filter(|(_, info)| info.role != NodeRole::Replica) {
            moves.extend(self.level.server_moves.iter().map(|verb| Move::On(*verb, node)));
        }
        moves
    }

    /// Returns the position after a move, or `None` if the move cannot act.
    pub fn after(&self, next: Move) -> Option<Play> {
        let is_over = self.is_won || self.now >= Play::TIME_LIMIT || self.moves.len() >= Play::MAX_MOVES;
        if is_over || !self.controls().contains(&next) {
            return None;
        }
        let mut play = match next {
            Move::Wait => self.wait(),
            Move::On(verb, index) => self.act(verb, index),
        }?;
        play.moves.push(next);
        let violates_goal = |history: History| check(&history).verdict(self.level.goal).is_violated();
        play.is_won = violates_goal(play.history()) && violates_goal(play.finished_history());
        Some(play)
    }

    /// Returns the moves as an ordinary scenario. After the last move, every client starts or resumes.
    pub fn scenario(&self) -> Scenario {
        let mut scenario = Scenario { time_limit: Some(self.now + EPILOGUE), ..self.scenario.clone() };
        for index in 0..scenario.clients.len() {
            self.end_pause(&mut scenario, ClientId(index as u16), self.now + TICK);
            scenario.clients[index].starts = scenario.clients[index].starts.min(self.now + TICK);
        }
        scenario
    }

    /// Returns the run of [`Play::scenario`].
    pub fn finished_history(&self) -> History {
        simulate(&self.scenario())
    }

    /// Returns the run up to the present, followed by an end event.
    pub fn history(&self) -> History {
        let end = Event { at: self.now, kind: EventKind::End(EndReason::TimeLimit) };
        History { header: self.run.header.clone(), events: [self.events(), &[end]].concat() }
    }

    /// Returns the present state of every machine.
    pub fn snapshot(&self) -> Snapshot {
        Snapshot { at: self.now, ..Snapshots::new(&*self.run).after(self.events().len()) }
    }

    pub(super) fn past(&self) -> &[Execution] {
        &self.executions[..self.executed]
    }

    fn events(&self) -> &[Event] {
        let is_past = |event: &Event| event.at <= self.now && !matches!(event.kind, EventKind::End(_));
        let next_line = self.executions.get(self.executed).map_or(usize::MAX, |next| next.event);
        &self.run.events[..self.run.events.partition_point(is_past).min(next_line)]
    }

    fn act(&self, verb: Verb, index: u8) -> Option<Play> {
        let (client, node) = (ClientId(index.into()), NodeId(index));
        let state = self.snapshot();
        let fault = match verb {
            Verb::Step => return self.step(client),
            Verb::Resume => return self.resume(client),
            Verb::Pause => FaultKind::Pause { client, worker_only: self.level.pauses_work_only, duration: None },
            Verb::Crash => FaultKind::Crash { client, restart: None },
            Verb::FailOver if state.is_down(node) => return None,
            Verb::FailOver => FaultKind::Failover { to: NodeId(index + 1), after: Span::ZERO },
            Verb::Restart | Verb::JumpClock if state.nodes[usize::from(index)].records.is_empty() => return None,
            Verb::Restart => FaultKind::Down { node, restart: Some(Span::ZERO), data_kept: None },
            Verb::JumpClock => {
                FaultKind::ClockJump { machine: Machine::Node(node), by: self.scenario.lock.ttl.micros().cast_signed() }
            }
        };
        self.inject(&fault)
    }

    fn step(&self, client: ClientId) -> Option<Play> {
        let mut play = self.clone();
        let starts = &mut play.scenario.clients[usize::from(client.0)].starts;
        if *starts == NOT_STARTED {
            *starts = if self.moves.is_empty() { self.now } else { self.now + TICK };
            play = self.rerun(play.scenario);
        }
        let index = (self.executed..play.executions.len()).find(|index| play.executions[*index].client == client)?;
        Some(play.through(index))
    }

    /// Stops early after a line or an expiry, so that the learner can react to it.
    fn wait(&self) -> Option<Play> {
        let future = || self.run.events[self.events().len()..].iter();
        let expiry = future().find(|event| matches!(event.kind, EventKind::Key { change: KeyChange::Expired, .. }));
        let expiry = expiry.map_or(Time::NEVER, |event| Time(event.at.0.next_multiple_of(TICK.0)));
        let until = expiry.min(self.now + WAIT);
        if self.executions.get(self.executed).is_some_and(|next| next.at <= until) {
            return Some(self.clone().through(self.executed));
        }
        let has_news = future().any(|event| matches!(event.kind, EventKind::Key { .. } | EventKind::Sent { .. }));
        has_news.then(|| Play { now: until, ..self.clone() })
    }

    fn through(self, execution: usize) -> Play {
        Play { now: self.executions[execution].at, executed: execution + 1, ..self }
    }

    /// Injects a fault before the next line. If that is due at once, only a milestone can name the gap before it.
    fn inject(&self, fault: &FaultKind) -> Option<Play> {
        let events = self.events();
        let triggers = locklab_simulator::triggers(events).into_iter().zip(events);
        let mut recent = triggers.filter(|(_, event)| event.at == self.now).filter_map(|(trigger, _)| trigger);
        let milestone = recent.rfind(|(trigger, _)| matches!(trigger, Trigger::Client { .. }));
        let milestone = milestone.map(|(trigger, occurrence)| (self.now, FaultTime::on(trigger).nth(occurrence)));
        let timed = |time: Time| Some((time, FaultTime::at(time.since(Time::START))));
        [timed(self.now + TICK), milestone, timed(self.now)].into_iter().flatten().find_map(|(now, at)| {
            let mut scenario = self.scenario.clone();
            scenario.add_fault(fault.clone(), at);
            self.continue_with(scenario, now)
        })
    }

    fn resume(&self, client: ClientId) -> Option<Play> {
        let since = self.snapshot().paused_since(client)?;
        [self.now + TICK, self.now].into_iter().filter(|now| *now > since).find_map(|now| {
            let mut scenario = self.scenario.clone();
            self.end_pause(&mut scenario, client, now);
            self.continue_with(scenario, now)
        })
    }

    fn end_pause(&self, scenario: &mut Scenario, target: ClientId, at: Time) {
        let Some(since) = self.snapshot().paused_since(target) else { return };
        for fault in &mut scenario.faults {
            if let FaultKind::Pause { client, duration: duration @ None, .. } = &mut fault.kind
                && *client == target
            {
                *duration = Some(at.since(since));
            }
        }
    }

    /// Returns the position at `now` in a changed scenario, if a fault has begun or ended and no line has changed.
    fn continue_with(&self, scenario: Scenario, now: Time) -> Option<Play> {
        let next = Play { now, ..self.rerun(scenario) };
        let (past, future) = next.executions.split_at_checked(self.executed)?;
        let skips_line = future.first().is_some_and(|line| line.at < now);
        let faults =
            |play: &Play| play.events().iter().filter(|event| matches!(event.kind, EventKind::Fault(_))).count();
        (past == self.past() && !skips_line && faults(&next) > faults(self)).then_some(next)
    }

    fn rerun(&self, scenario: Scenario) -> Play {
        let run = Arc::new(simulate(&scenario));
        Play { executions: executions(&run), run, scenario, ..self.clone() }
    }
}

/// The moves determine everything else.
impl PartialEq for Play {
    fn eq(&self, other: &Play) -> bool {
        self.level.name == other.level.name && self.moves == other.moves
    }
}
