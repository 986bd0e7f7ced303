//! State of the "Break this lock" game: the open level, hints and scores.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::explore::scenario_budget;
use locklab_core::scenario::{self, FaultTime, Trigger};
use locklab_core::sim::{self, FaultClass};
use locklab_core::teach::game::{LEVELS, Level};
use locklab_core::time::Span;

use super::{Cursor, Move, RunSource, State, View};
use crate::worker::{Message, Solution};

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
    Worker(Message),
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

    /// Returns the part of the URL fragment after `game`.
    pub(super) fn route(&self) -> String {
        self.level().map_or(String::new(), |level| format!("/{}", level.name))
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
            GameAction::Restart => self.start_level(level),
            GameAction::Hint => {
                self.game.hints_shown += 1;
                self
            }
            GameAction::DeclareUnbreakable => {
                self.game.declared_unbreakable = true;
                self.record_score(level)
            }
            GameAction::Worker(Message::Level(index, solution)) => {
                self.game.solutions.insert(index, Rc::new(solution));
                self.record_score(level)
            }
            // If the search fails, the level is still playable without hints.
            GameAction::Worker(_) => self,
        }
    }

    /// Opens the route `game/{path}`.
    pub(super) fn navigate_to_game(mut self, path: &str) -> State {
        let level = LEVELS.iter().position(|level| level.name == path);
        let is_open = self.view == View::Game && level == self.game.level;
        self.view = View::Game;
        self.playing = false;
        self.game.level = level;
        match self.game.level() {
            Some(level) if !is_open => self.start_level(level),
            _ => self,
        }
    }

    fn start_level(mut self, level: &Level) -> State {
        self.game.hints_shown = 0;
        self.game.declared_unbreakable = false;
        self.compared.clear();
        let state = self.load(Ok(RunSource::from_text(level.name, &level.scenario().to_toml())));
        State { cursor: state.cursor.apply(&state.loaded, Move::First), ..state }
    }

    fn inject_at_cursor(self, class: FaultClass, target: &str) -> State {
        let at = self.trigger_at_cursor();
        let before = self.cursor.clone();
        let text = scenario::with_fault(&self.loaded.text, &fault_fields(class, target, &at));
        let source = text.map_or_else(
            |_| Ok(self.loaded.source.clone()),
            |text| self.loaded.source.with_text(&text, &self.loaded.scenario),
        );
        let state = self.load(source);
        let cursor = Cursor::at_first_violation(&state.loaded);
        let cursor = if cursor.step == 0 { before.apply(&state.loaded, Move::At(before.at)) } else { cursor };
        State { cursor, ..state }
    }

    /// Returns a fault trigger for the cursor position, in scenario syntax.
    pub fn trigger_at_cursor(&self) -> String {
        let start = || FaultTime { trigger: Trigger::Start, occurrence: 1, delay: Span(self.cursor.at.0) };
        let Ok(run) = self.loaded.run() else { return "0s".to_owned() };
        let events = run.history.events.get(..self.cursor.events).unwrap_or(&run.history.events);
        // Prefer a milestone to a time: it can place a fault between two simultaneous steps.
        let milestone =
            sim::last_trigger(events).filter(|_| events.last().is_some_and(|event| event.at == self.cursor.at));
        let fault_time =
            milestone.map_or_else(start, |(trigger, occurrence)| FaultTime { trigger, occurrence, delay: Span::ZERO });
        scenario::format_fault_time(&fault_time, &run.history.header)
    }

    /// Returns the names of the machines that a fault of this class can target.
    pub fn fault_targets(&self, class: FaultClass) -> Vec<String> {
        let Ok(run) = self.loaded.run() else { return Vec::new() };
        let header = &run.history.header;
        let clients = || header.clients.iter().map(|client| client.name.to_string());
        let nodes = || header.nodes.iter().map(|node| node.name.to_string());
        match class {
            FaultClass::ClockStep => nodes().chain(clients()).collect(),
            FaultClass::CrashServer | FaultClass::CrashDataLoss => nodes().collect(),
            FaultClass::Failover => nodes().skip(1).collect(),
            _ => clients().collect(),
        }
    }

    /// Returns the remaining fault budget for each class.
    pub fn budget_left(&self, level: &Level) -> Vec<(FaultClass, u8)> {
        let spent = scenario_budget(&self.loaded.scenario).unwrap_or_default();
        level.budget().iter().map(|(class, allowed)| (class, allowed.saturating_sub(spent.count(class)))).collect()
    }

    /// Updates the best score if the level is solved.
    fn record_score(mut self, level: &Level) -> State {
        let solved = match self.game.solution().map(|solution| &**solution) {
            Some(Solution::Unbreakable { .. }) => self.game.declared_unbreakable.then_some(0),
            _ => level
                .attempt(&self.loaded.scenario)
                .ok()
                .filter(|attempt| attempt.violates_goal)
                .map(|attempt| attempt.faults),
        };
        if let Some(faults) = solved {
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

/// Returns the TOML fields of a new fault. Durations exceed the lease; the player can shorten them on the timeline.
fn fault_fields<'k>(class: FaultClass, target: &'k str, at: &'k str) -> Vec<(&'static str, &'k str)> {
    let mut fields = match class {
        FaultClass::Pause => vec![("pause", target), ("for", "15s")],
        FaultClass::Crash => vec![("crash", target)],
        FaultClass::ClockStep => vec![("clock", target), ("step", "+11s")],
        FaultClass::Failover => vec![("failover", target), ("after", "500ms")],
        FaultClass::CrashServer => vec![("crash", target), ("restart_after", "10ms"), ("data", "kept")],
        FaultClass::CrashDataLoss => vec![("crash", target), ("restart_after", "10ms"), ("data", "lost")],
        FaultClass::Partition => vec![("partition", target), ("from", "redis"), ("for", "20s")],
        FaultClass::PartitionSilent => {
            vec![("partition", target), ("from", "redis"), ("for", "20s"), ("silent", "true")]
        }
        FaultClass::Reset => vec![("reset", target)],
        FaultClass::DropRequest => vec![("drop", "request"), ("client", target)],
        FaultClass::DropReply => vec![("drop", "reply"), ("client", target)],
        FaultClass::Duplicate => vec![("duplicate", "request"), ("client", target)],
        FaultClass::Delay => vec![("delay", "request"), ("client", target), ("by", "15s")],
    };
    fields.push(("at", at));
    fields
}
