//! Writes the learner's moves into a scenario, so that a client runs a line only when it is stepped.
//!
//! The scenario is simulated beyond the present, and a client is kept from its next line in one of three ways:
//!
//! | The client | It is kept back by | A step |
//! | --- | --- | --- |
//! | has not started | a late start time | sets the start time |
//! | is acquiring | a pause, from the moment at which its next command is due | ends the pause |
//! | has the lock | endless work, during which its watchdog runs | sets the length of the work |
//!
//! For example, two steps, two waits and another step give `["lock", "1s", "read", "7s", "write", ...]`, and no fault.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ClientEvent, ClientStep, EndReason, Event, EventKind, FaultEvent, History, KeyChange, Machine};
use locklab_scenario::{FaultKind, FaultTime, Scenario};
use locklab_view::{Snapshot, Snapshots};

use super::line::{Execution, Stage, executions};
use super::{Move, Verb};

/// The time between two steps.
const BEAT: Span = Span::from_secs(1);
/// The time that a fault takes, which keeps the moves in order.
const TICK: Span = Span::from_millis(100);
/// How far a run is simulated beyond the present. No move takes longer.
const LOOKAHEAD: Span = Span::from_secs(8);
/// How long a run goes on after the last move, which is enough for both clients to finish.
const EPILOGUE: Span = Span::from_secs(20);
/// Longer than any run.
const ENDLESS: Span = Span::from_secs(3_600);
const NOT_STARTED: Time = Time(ENDLESS.0);

/// A scenario that is decided up to the present.
#[derive(Clone, Debug)]
pub(super) struct Schedule {
    scenario: Scenario,
    run: Arc<History>,
    executions: Vec<Execution>,
    /// How many of `executions` are in the past.
    executed: usize,
    open_pauses: BTreeMap<ClientId, OpenPause>,
    pub now: Time,
}

/// A pause that has no end yet.
#[derive(Clone, Copy, Debug)]
struct OpenPause {
    /// Its index among the scenario's faults.
    fault: usize,
    since: Time,
}

impl Schedule {
    /// Starts at time zero. The clients of `scenario` must have work between any two other steps.
    pub fn new(mut scenario: Scenario) -> Schedule {
        for client in &mut scenario.clients {
            client.starts = NOT_STARTED;
            work_lengths(&mut client.steps).for_each(|length| *length = ENDLESS);
        }
        scenario.time_limit = Some(Time::START + LOOKAHEAD);
        let run = Arc::new(simulate(&scenario));
        Schedule { scenario, run, executions: Vec::new(), executed: 0, open_pauses: BTreeMap::new(), now: Time::START }
    }

    /// Returns whether a move has anything to act on.
    pub fn allows(&self, next: Move) -> bool {
        if self.clients().all(|client| self.has_ended(client)) {
            return false;
        }
        let Move::On(verb, index) = next else { return self.executed > 0 };
        let (client, state) = (ClientId(index.into()), self.snapshot());
        let is_frozen = state.paused_since(client).is_some();
        match verb {
            Verb::Step => !self.has_ended(client) && !is_frozen,
            Verb::Freeze => !self.has_ended(client) && !is_frozen && self.stage(client) != Stage::ACQUIRING,
            Verb::Resume => is_frozen,
            Verb::Crash => !self.has_ended(client) && self.past(client).next().is_some(),
            Verb::FailOver => self.executed > 0 && !state.is_down(NodeId(index)),
            Verb::Restart | Verb::JumpClock => !state.nodes[usize::from(index)].records.is_empty(),
        }
    }

    /// Makes a move that the schedule [allows](Schedule::allows).
    pub fn make(&mut self, next: Move) {
        let Move::On(verb, index) = next else { return self.wait() };
        let (client, node) = (ClientId(index.into()), NodeId(index));
        let soon = self.now + TICK;
        match verb {
            Verb::Step => return self.step(client),
            // A crash between two commands of one instant takes no time, and so needs no pause before it.
            Verb::Crash if self.next_line(client).is_some_and(|line| line.at == self.now) => {
                self.add_fault(FaultKind::Crash { client, restart: None }, self.now);
                return self.rerun();
            }
            Verb::Crash => self.add_fault(FaultKind::Crash { client, restart: None }, soon),
            Verb::Freeze => self.pause(client, soon),
            Verb::Resume => self.end_pause(client, soon),
            Verb::FailOver => self.add_fault(FaultKind::Failover { to: NodeId(index + 1), after: Span::ZERO }, soon),
            Verb::Restart => self.add_fault(FaultKind::Down { node, restart: Some(Span::ZERO), data_kept: None }, soon),
            Verb::JumpClock => {
                let by = self.scenario.lock.ttl.micros().cast_signed();
                self.add_fault(FaultKind::ClockJump { machine: Machine::Node(node), by }, soon);
            }
        }
        self.pass_time(soon, None);
    }

    /// Lets the time of one step pass, in which nobody is stepped.
    pub fn skip_step(&mut self) {
        self.pass_time(next_beat(self.now), None);
    }

    /// Returns the whole scenario, in which every client runs on freely after the present.
    pub fn finish(&self) -> Scenario {
        let mut finished = self.clone();
        for client in self.clients() {
            finished.release(client, next_beat(self.now));
        }
        let lengths = finished.scenario.clients.iter_mut().flat_map(|client| work_lengths(&mut client.steps));
        lengths.filter(|length| **length == ENDLESS).for_each(|length| *length = BEAT);
        Scenario { time_limit: Some(self.now + EPILOGUE), ..finished.scenario }
    }

    /// Returns the run up to the present, followed by an end event.
    pub fn history(&self) -> History {
        let end = Event { at: self.now, kind: EventKind::End(EndReason::TimeLimit) };
        History { header: self.run.header.clone(), events: [self.events(), &[end]].concat() }
    }

    pub fn snapshot(&self) -> Snapshot {
        Snapshot { at: self.now, ..Snapshots::new(&*self.run).after(self.events().len()) }
    }

    /// Returns the events up to the present.
    pub fn events(&self) -> &[Event] {
        let is_past = |event: &Event| event.at <= self.now && !matches!(event.kind, EventKind::End(_));
        let next_line = self.executions.get(self.executed).map_or(usize::MAX, |next| next.event);
        &self.run.events[..self.run.events.partition_point(is_past).min(next_line)]
    }

    /// Iterates over the lines that a client has executed.
    pub fn past(&self, client: ClientId) -> impl DoubleEndedIterator<Item = &Execution> {
        self.executions[..self.executed].iter().filter(move |execution| execution.client == client)
    }

    pub fn stage(&self, client: ClientId) -> Stage {
        Stage(work_starts(self.events(), client).count())
    }

    /// Returns whether a client that was just stepped did not get the lock, and is back at its first line.
    pub fn must_retry(&self, client: ClientId) -> bool {
        self.next_line(client).zip(self.past(client).next()).is_some_and(|(next, first)| next.line == first.line)
    }

    /// Returns whether a client has finished or crashed.
    pub fn has_ended(&self, target: ClientId) -> bool {
        self.events().iter().any(|event| match event.kind {
            EventKind::Client { client, event: ClientEvent::Finished { .. } }
            | EventKind::Fault(FaultEvent::Crashed { client }) => client == target,
            _ => false,
        })
    }

    fn step(&mut self, client: ClientId) {
        let at = match self.next_line(client) {
            Some(line) => line.at,
            None if self.executed == 0 => self.release(client, self.now),
            None => self.release(client, next_beat(self.now)),
        };
        self.pass_time(at, Some(client));
        // Each command of an acquire is a step. Any other line takes with it the unlock of a client that gives up.
        while let Some(line) = self.next_line(client).filter(|line| line.at == at) {
            self.executed += 1;
            if line.stage == Stage::ACQUIRING {
                break;
            }
        }
    }

    /// Lets three beats pass, or stops just after an expiry, so that the learner can react to it.
    fn wait(&mut self) {
        let until = next_beat(self.now) + BEAT + BEAT;
        let mut ahead = self.clone();
        ahead.pass_time(until + TICK, None);
        let mut future = ahead.events()[self.events().len()..].iter();
        let expiry = future.find(|event| matches!(event.kind, EventKind::Key { change: KeyChange::Expired, .. }));
        self.pass_time(expiry.map_or(until, |event| Time(event.at.0.next_multiple_of(TICK.0))), None);
    }

    /// Moves the present to `until`, and pauses each client, except for `stepped`, that would execute a line by then.
    fn pass_time(&mut self, until: Time, stepped: Option<ClientId>) {
        self.rerun();
        for client in self.clients().filter(|client| Some(*client) != stepped) {
            if let Some(line) = self.next_line(client).filter(|line| line.at <= until) {
                self.pause(client, line.at);
                self.rerun();
            }
        }
        self.now = until;
    }

    /// Ends whatever keeps a client back, and returns when the client goes on. That is `earliest`, unless it is still
    /// blocked in a command, such as `WAIT`.
    fn release(&mut self, client: ClientId, earliest: Time) -> Time {
        self.end_pause(client, earliest);
        let settings = &mut self.scenario.clients[usize::from(client.0)];
        settings.starts = settings.starts.min(earliest);
        let mut begun = work_lengths(&mut settings.steps).zip(work_starts(&self.run.events, client));
        let Some((length, start)) = begun.find(|(length, _)| **length == ENDLESS) else { return earliest };
        let end = earliest.max(next_beat(start));
        *length = end.since(start);
        end
    }

    fn pause(&mut self, client: ClientId, since: Time) {
        self.open_pauses.insert(client, OpenPause { fault: self.scenario.faults.len(), since });
        self.add_fault(FaultKind::Pause { client, worker_only: false, duration: None }, since);
    }

    fn end_pause(&mut self, client: ClientId, at: Time) {
        if let Some(OpenPause { fault, since }) = self.open_pauses.remove(&client) {
            let duration = Some(at.since(since));
            self.scenario.faults[fault].kind = FaultKind::Pause { client, worker_only: false, duration };
        }
    }

    /// A fault at a time comes before all else at that time. One in the present must therefore name the last event.
    fn add_fault(&mut self, fault: FaultKind, at: Time) {
        let at = if at > self.now {
            FaultTime::at(at.since(Time::START))
        } else {
            let (trigger, occurrence) = locklab_simulator::last_trigger(self.events()).expect("a client has started");
            FaultTime::on(trigger).nth(occurrence)
        };
        self.scenario.add_fault(fault, at);
    }

    fn rerun(&mut self) {
        self.scenario.time_limit = Some(self.now + LOOKAHEAD);
        self.run = Arc::new(simulate(&self.scenario));
        self.executions = executions(&self.run);
    }

    /// Returns the line that a client is going to execute by itself, if nothing keeps it back.
    fn next_line(&self, client: ClientId) -> Option<Execution> {
        self.executions[self.executed..].iter().find(|execution| execution.client == client).copied()
    }

    fn clients(&self) -> impl Iterator<Item = ClientId> + use<> {
        (0..self.scenario.clients.len() as u16).map(ClientId)
    }
}

/// Runs a scenario. The pauses that keep back an acquiring client are left out, because they are not the learner's.
pub(super) fn simulate(scenario: &Scenario) -> History {
    let lock = scenario.lock.spec().expect("levels use built-in locks");
    let run = locklab_simulator::run(scenario, &lock, Choices::defaults()).expect("moves apply to every lock");
    let (mut history, mut entered) = (run.history, BTreeSet::new());
    history.events.retain(|event| match event.kind {
        EventKind::Client { client, event: ClientEvent::Entered { .. } } => {
            entered.insert(client);
            true
        }
        EventKind::Fault(FaultEvent::Paused { client, .. } | FaultEvent::Resumed { client }) => {
            entered.contains(&client)
        }
        _ => true,
    });
    history
}

fn next_beat(after: Time) -> Time {
    Time((after.0 + 1).next_multiple_of(BEAT.0))
}

fn work_lengths(steps: &mut [ClientStep]) -> impl Iterator<Item = &mut Span> {
    steps.iter_mut().filter_map(|step| if let ClientStep::Work(length) = step { Some(length) } else { None })
}

fn work_starts(events: &[Event], worker: ClientId) -> impl Iterator<Item = Time> {
    events.iter().filter_map(move |event| match event.kind {
        EventKind::Client { client, event: ClientEvent::Step { step: ClientStep::Work(_) } } if client == worker => {
            Some(event.at)
        }
        _ => None,
    })
}
