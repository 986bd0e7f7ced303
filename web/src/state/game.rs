//! State of the "Break this lock" game: the open level, hints and scores.
//!
//! The player solves a level by injecting faults that violate its goal property, or by correctly declaring it
//! unbreakable. A worker searches the level for its [`Solution`].

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::history::{Machine, MessageFault};
use locklab_core::scenario::MessageDirection::{Reply, Request};
use locklab_core::scenario::{self, Fault, FaultKind, FaultTime};
use locklab_core::search::scenario_budget;
use locklab_core::simulator::{self, FaultClass};
use locklab_core::teach::game::{LEVELS, Level};
use locklab_core::time::Span;
use locklab_core::view::AxisMode;
use locklab_core::wire::{ClientId, NodeId};

use super::fault::clock_jump;
use super::view::{escape, unescape};
use super::{Move, RunSource, State, View};
use crate::worker::{Solution, WorkerMessage};

/// The player's progress.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Game {
    /// Index of the open level in [`LEVELS`], or `None` for the level list.
    pub level: Option<usize>,
    /// Number of hints revealed.
    pub hints_shown: usize,
    /// Whether the player has declared the level unbreakable.
    pub declared_unbreakable: bool,
    /// Search results by level index.
    solutions: BTreeMap<usize, Rc<Solution>>,
    /// The fewest faults used to solve each level, by level name. Zero for an unbreakable level.
    pub solved: BTreeMap<String, usize>,
}

/// An action in the game.
#[derive(Clone, Debug, PartialEq)]
pub enum GameAction {
    /// Injects a fault into the named machine at the cursor.
    Inject(FaultClass, String),
    /// Restarts the level.
    Restart,
    /// Reveals the next hint.
    Hint,
    /// Declares the level unbreakable.
    DeclareUnbreakable,
    /// Handles a message from the worker.
    Worker(WorkerMessage),
}

impl Game {
    /// Returns the open level.
    pub fn level(&self) -> Option<&'static Level> {
        LEVELS.get(self.level?)
    }

    /// Returns the solution of the open level, once its search has finished.
    pub fn solution(&self) -> Option<&Rc<Solution>> {
        self.solutions.get(&self.level?)
    }

    /// Returns the index of the open level if it still needs to be searched.
    pub fn pending_search(&self) -> Option<usize> {
        self.level.filter(|level| !self.solutions.contains_key(level))
    }

    /// Restores saved scores, ignoring unknown levels.
    pub fn restore_scores(&mut self, scores: BTreeMap<String, usize>) {
        self.solved.extend(scores.into_iter().filter(|(name, _)| Level::find(name).is_some()));
    }
}

impl State {
    pub(super) fn apply_game_action(mut self, action: GameAction) -> State {
        let Some(level) = self.game.level() else { return self };
        match action {
            GameAction::Inject(class, target) => self.inject_at_cursor(class, &target),
            GameAction::Restart => self.start_level(level, None),
            GameAction::Hint => {
                self.game.hints_shown += 1;
                self
            }
            GameAction::DeclareUnbreakable => {
                self.game.declared_unbreakable = true;
                self.record_score(level)
            }
            GameAction::Worker(WorkerMessage::Level(index, solution)) => {
                self.game.solutions.insert(index, Rc::new(solution));
                self.record_score(level)
            }
            // If the search fails, the level is still playable without hints.
            GameAction::Worker(_) => self,
        }
    }

    /// Returns the route of the open level, with the faults injected so far.
    pub(super) fn game_route(&self) -> String {
        let Some(level) = self.game.level() else { return "game".to_owned() };
        match (self.loaded.run(), &self.loaded.scenario.faults[..]) {
            (Ok(run), faults @ [_, ..]) => {
                format!("game/{}/{}", level.name, escape(&scenario::format_faults(faults, &run.history.header)))
            }
            _ => format!("game/{}", level.name),
        }
    }

    /// Opens the route `game/{path}`.
    pub(super) fn navigate_to_game(mut self, path: &str) -> State {
        let (name, faults) = path.split_once('/').map_or((path, None), |(name, faults)| (name, Some(unescape(faults))));
        let level = LEVELS.iter().position(|level| level.name == name);
        let is_open = self.view == View::Game && level == self.game.level;
        self.view = View::Game;
        self.playing = false;
        self.game.level = level;
        match self.game.level() {
            Some(level) if !is_open => self.start_level(level, faults),
            _ => self,
        }
    }

    /// Starts a level with `faults`, a TOML array from a link. An invalid array gives an error and no faults.
    fn start_level(mut self, level: &Level, faults: Option<String>) -> State {
        self.game.hints_shown = 0;
        self.game.declared_unbreakable = false;
        self.compared.clear();
        self.axis = AxisMode::Linear;
        let state = self.load(Ok(RunSource::from_text(level.name, &level.scenario().to_toml())));
        // Start at the end, where a fault is harmless, so that the player has to choose a moment.
        let state = State { cursor: state.cursor.apply(&state.loaded, Move::Last), ..state };
        let Some(faults) = faults else { return state };
        let text = format!("fault = {}\n{}", faults.replace('\n', " "), level.scenario().to_toml());
        state.load(Ok(RunSource::from_text(level.name, &text)))
    }

    fn inject_at_cursor(self, class: FaultClass, target: &str) -> State {
        let target = self.targets(class).into_iter().find(|(name, _)| name == target);
        let Some(kind) = target.and_then(|(_, machine)| new_fault(class, machine)) else { return self };
        let before = self.cursor.clone();
        let source = self.loaded.with_added_fault(&Fault { kind, at: self.time_at_cursor() });
        let state = self.load(source);
        // Loading moves the cursor to the first violation. If there is none, keep the player's position.
        let is_unbroken = state.loaded.run().is_ok_and(|run| run.scene.highlights.is_empty());
        if is_unbroken { State { cursor: before.apply(&state.loaded, Move::At(before.at)), ..state } } else { state }
    }

    /// Returns a fault trigger for the cursor position, in scenario syntax.
    pub fn trigger_at_cursor(&self) -> String {
        let Ok(run) = self.loaded.run() else { return Span::ZERO.to_string() };
        scenario::format_fault_time(&self.time_at_cursor(), &run.history.header)
    }

    fn time_at_cursor(&self) -> FaultTime {
        let events = self.loaded.run().map_or(&[][..], |run| &run.history.events);
        let events = events.get(..self.cursor.events).unwrap_or(events);
        let is_at_event = events.last().is_some_and(|event| event.at == self.cursor.at);
        // Prefer an event to a time as the trigger, because an event can place a fault between two simultaneous steps.
        match simulator::last_trigger(events) {
            Some((trigger, occurrence)) if is_at_event => FaultTime::on(trigger).nth(occurrence),
            _ => FaultTime::at(Span(self.cursor.at.0)),
        }
    }

    /// Returns the names of the machines that a fault of this class can target.
    pub fn fault_targets(&self, class: FaultClass) -> Vec<String> {
        self.targets(class).into_iter().map(|(name, _)| name).collect()
    }

    fn targets(&self, class: FaultClass) -> Vec<(String, Machine)> {
        let Ok(run) = self.loaded.run() else { return Vec::new() };
        let header = &run.history.header;
        let nodes = (0..).zip(&header.nodes).map(|(id, node)| (node.name.clone(), Machine::Node(NodeId(id))));
        let clients =
            (0..).zip(&header.clients).map(|(id, client)| (client.name.clone(), Machine::Client(ClientId(id))));
        nodes.chain(clients).filter(|(_, machine)| new_fault(class, *machine).is_some()).collect()
    }

    /// Returns the remaining fault budget for each class.
    pub fn budget_left(&self, level: &Level) -> Vec<(FaultClass, u8)> {
        let spent = scenario_budget(&self.loaded.scenario).unwrap_or_default();
        level.budget().iter().map(|(class, allowed)| (class, allowed.saturating_sub(spent.count(class)))).collect()
    }

    /// Updates the best score if the level is solved.
    fn record_score(mut self, level: &Level) -> State {
        let score = match self.game.solution().map(|solution| &**solution) {
            Some(Solution::Unbreakable { .. }) => self.game.declared_unbreakable.then_some(0),
            _ => level
                .attempt(&self.loaded.scenario)
                .ok()
                .filter(|attempt| attempt.violates_goal)
                .map(|attempt| attempt.faults),
        };
        if let Some(faults) = score {
            let best = self.game.solved.entry(level.name.to_owned()).or_insert(faults);
            *best = faults.min(*best);
        }
        self
    }

    /// Scores the current run if a level is open.
    pub(super) fn score_open_level(self) -> State {
        match self.game.level() {
            Some(level) if self.view == View::Game => self.record_score(level),
            _ => self,
        }
    }
}

/// Returns the fault that the player injects, or `None` if the class cannot target this machine.
///
/// Pauses, delays and partitions outlast the lease. The player can shorten a fault that the timeline shows as a bar.
fn new_fault(class: FaultClass, target: Machine) -> Option<FaultKind> {
    const MASTER: NodeId = NodeId(0);
    const STALL: Span = Span::from_secs(15);
    const PARTITION: Span = Span::from_secs(20);
    const CLOCK_JUMP: Span = Span::from_secs(11);
    const FAILOVER: Span = Span::from_millis(500);
    const RESTART: Span = Span::from_millis(10);

    let message = |client, direction, fault| FaultKind::Message { client, direction, fault };
    Some(match (class, target) {
        (FaultClass::ClockStep, machine) => clock_jump(machine, CLOCK_JUMP),
        (FaultClass::Failover, Machine::Node(to)) if to != MASTER => FaultKind::Failover { to, after: FAILOVER },
        (FaultClass::CrashServer | FaultClass::CrashDataLoss, Machine::Node(node)) => {
            FaultKind::Down { node, restart: Some(RESTART), data_kept: Some(class == FaultClass::CrashServer) }
        }
        (FaultClass::Pause, Machine::Client(client)) => {
            FaultKind::Pause { client, worker_only: false, duration: Some(STALL) }
        }
        (FaultClass::Crash, Machine::Client(client)) => FaultKind::Crash { client, restart: None },
        (FaultClass::Partition, Machine::Client(_)) => {
            FaultKind::Partition { from: target, to: Machine::Node(MASTER), duration: Some(PARTITION) }
        }
        (FaultClass::PartitionSilent, Machine::Client(_)) => {
            FaultKind::SilentPartition { from: target, to: Machine::Node(MASTER), duration: Some(PARTITION) }
        }
        (FaultClass::Reset, Machine::Client(client)) => FaultKind::Reset { client, node: None },
        (FaultClass::DropRequest, Machine::Client(client)) => message(client, Request, MessageFault::Lost),
        (FaultClass::DropReply, Machine::Client(client)) => message(client, Reply, MessageFault::Lost),
        (FaultClass::Duplicate, Machine::Client(client)) => message(client, Request, MessageFault::Duplicated),
        (FaultClass::Delay, Machine::Client(client)) => message(client, Request, MessageFault::Delayed(STALL)),
        _ => return None,
    })
}
