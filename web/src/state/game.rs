//! State of the "Break this lock" game: the open level, hints and scores.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::explore::allowance_of;
use locklab_core::scenario::{self, Moment, Trigger};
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
    pub hints: usize,
    /// Whether the player has declared the level unbreakable.
    pub is_given_up: bool,
    /// Search results by level index.
    searched: BTreeMap<usize, Rc<Solution>>,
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
    pub fn par(&self) -> Option<&Rc<Solution>> {
        self.searched.get(&self.level?)
    }

    /// Returns the index of the open level if it still needs to be searched.
    pub fn unsearched(&self) -> Option<usize> {
        self.level.filter(|level| !self.searched.contains_key(level))
    }

    /// Returns the part of the URL fragment after `game`.
    pub(super) fn place(&self) -> String {
        self.level().map_or(String::new(), |level| format!("/{}", level.name))
    }

    /// Restores saved scores, ignoring unknown levels.
    pub fn restore_scores(&mut self, scores: BTreeMap<String, usize>) {
        self.solved.extend(scores.into_iter().filter(|(name, _)| Level::find(name).is_some()));
    }
}

impl State {
    pub(super) fn tried(mut self, attempt: GameAction) -> State {
        let Some(level) = self.game.level() else { return self };
        match attempt {
            GameAction::Inject(class, victim) => self.struck_with(class, &victim),
            GameAction::Restart => self.at_level(level),
            GameAction::Hint => {
                self.game.hints += 1;
                self
            }
            GameAction::DeclareUnbreakable => {
                self.game.is_given_up = true;
                self.scored(level)
            }
            GameAction::Worker(Message::Level(which, par)) => {
                self.game.searched.insert(which, Rc::new(par));
                self.scored(level)
            }
            // If the search fails, the level is still playable without hints.
            GameAction::Worker(_) => self,
        }
    }

    /// Opens the route `game/{path}`.
    pub(super) fn in_game(mut self, place: &str) -> State {
        let level = LEVELS.iter().position(|level| level.name == place);
        let is_open = self.view == View::Game && level == self.game.level;
        self.view = View::Game;
        self.playing = false;
        self.game.level = level;
        match self.game.level() {
            Some(level) if !is_open => self.at_level(level),
            _ => self,
        }
    }

    fn at_level(mut self, level: &Level) -> State {
        self.game.hints = 0;
        self.game.is_given_up = false;
        self.compared.clear();
        let state = self.with(Ok(RunSource::from_text(level.name, &level.text())));
        State { cursor: state.cursor.moved(&state.loaded, Move::First), ..state }
    }

    fn struck_with(self, class: FaultClass, victim: &str) -> State {
        let at = self.moment_at_cursor();
        let before = self.cursor.clone();
        let text = scenario::with_fault(&self.loaded.text, &keys(class, victim, &at));
        let source = text.map_or_else(
            |_| Ok(self.loaded.source.clone()),
            |text| self.loaded.source.with_text(&text, &self.loaded.scenario),
        );
        let state = self.with(source);
        let cursor = Cursor::where_it_breaks(&state.loaded);
        let cursor = if cursor.step == 0 { before.moved(&state.loaded, Move::At(before.at)) } else { cursor };
        State { cursor, ..state }
    }

    /// Returns a fault trigger for the cursor position, in scenario syntax.
    pub fn moment_at_cursor(&self) -> String {
        let start = || Moment { trigger: Trigger::Start, occurrence: 1, plus: Span(self.cursor.at.0) };
        let Ok(run) = self.loaded.run() else { return "0s".to_owned() };
        let seen = run.history.events.get(..self.cursor.events).unwrap_or(&run.history.events);
        // Prefer a milestone to a time: it can place a fault between two simultaneous steps.
        let named = sim::moment(seen).filter(|_| seen.last().is_some_and(|event| event.at == self.cursor.at));
        let moment = named.map_or_else(start, |(trigger, occurrence)| Moment { trigger, occurrence, plus: Span::ZERO });
        scenario::written_moment(&moment, &run.history.header)
    }

    /// Returns the names of the machines that a fault of this class can target.
    pub fn victims(&self, class: FaultClass) -> Vec<String> {
        let Ok(run) = self.loaded.run() else { return Vec::new() };
        let header = &run.history.header;
        let clients = || header.clients.iter().map(|client| client.name.to_string());
        let nodes = || header.nodes.iter().map(|node| node.name.to_string());
        match class {
            FaultClass::ClockStep => nodes().chain(clients()).collect(),
            FaultClass::Restart | FaultClass::RestartEmpty => nodes().collect(),
            FaultClass::Failover => nodes().skip(1).collect(),
            _ => clients().collect(),
        }
    }

    /// Returns the remaining fault budget for each class.
    pub fn budget_left(&self, level: &Level) -> Vec<(FaultClass, u8)> {
        let spent = allowance_of(&self.loaded.scenario).unwrap_or_default();
        level.budget().each().map(|(class, allowed)| (class, allowed.saturating_sub(spent.of(class)))).collect()
    }

    /// Updates the best score if the level is solved.
    fn scored(mut self, level: &Level) -> State {
        let solved = match self.game.par().map(|par| &**par) {
            Some(Solution::Unbreakable { .. }) => self.game.is_given_up.then_some(0),
            _ => {
                level.attempt(&self.loaded.scenario).ok().filter(|attempt| attempt.breaks).map(|attempt| attempt.faults)
            }
        };
        if let Some(faults) = solved {
            let best = self.game.solved.entry(level.name.to_owned()).or_insert(faults);
            *best = faults.min(*best);
        }
        self
    }

    /// Scores the current run if a level is open.
    pub(super) fn judged(self) -> State {
        match self.game.level() {
            Some(level) if self.view == View::Game => self.scored(level),
            _ => self,
        }
    }
}

/// Returns the TOML fields of a new fault. Durations exceed the lease; the player can shorten them on the timeline.
fn keys<'k>(class: FaultClass, victim: &'k str, at: &'k str) -> Vec<(&'static str, &'k str)> {
    let mut keys = match class {
        FaultClass::Pause => vec![("pause", victim), ("for", "15s")],
        FaultClass::Crash => vec![("crash", victim)],
        FaultClass::ClockStep => vec![("clock", victim), ("step", "+11s")],
        FaultClass::Failover => vec![("failover", victim), ("after", "500ms")],
        FaultClass::Restart => vec![("crash", victim), ("restart_after", "10ms"), ("data", "kept")],
        FaultClass::RestartEmpty => vec![("crash", victim), ("restart_after", "10ms"), ("data", "lost")],
        FaultClass::Partition => vec![("partition", victim), ("from", "redis"), ("for", "20s")],
        FaultClass::LostRequest => vec![("lose", "request"), ("of", victim)],
        FaultClass::LostReply => vec![("lose", "reply"), ("of", victim)],
        FaultClass::Duplicate => vec![("duplicate", "request"), ("of", victim)],
        FaultClass::Delay => vec![("delay", "request"), ("of", victim), ("by", "15s")],
    };
    keys.push(("at", at));
    keys
}
//@ is_given_up declared_unbreakable, searched solutions, par solution, unsearched pending_search, Game.place route, place path, tried apply_game_action, tried.attempt action, which index, in_game navigate_to_game, at_level start_level, struck_with inject_at_cursor, victim target, victims fault_targets, moment_at_cursor trigger_at_cursor, seen events, named milestone, scored record_score, judged score_open_level, keys fault_fields
