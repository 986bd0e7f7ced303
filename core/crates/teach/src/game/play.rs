//! A level in progress.

use locklab_checker::check;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{History, NodeRole};
use locklab_scenario::Scenario;
use locklab_view::Snapshot;

use super::schedule::{Schedule, simulate};
use super::{Level, Move, Verb};

/// A level after some moves.
#[derive(Clone, Debug)]
pub struct Play {
    /// The level.
    pub level: &'static Level,
    moves: Vec<Move>,
    pub(super) schedule: Schedule,
    is_won: bool,
}

impl Play {
    /// No move is offered from this time on.
    pub const TIME_LIMIT: Time = Time(Span::from_secs(60).0);
    /// No move is offered after this many, which bounds the work that a link can cause.
    pub const MAX_MOVES: usize = 80;

    /// Starts a level at time zero.
    pub fn new(level: &'static Level) -> Play {
        Play { level, moves: Vec::new(), schedule: Schedule::new(level.scenario()), is_won: false }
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

    /// Returns the moves that the board has a button for. [`Play::allows`] says whether one can act.
    pub fn controls(&self) -> Vec<Move> {
        let state = self.snapshot();
        let mut moves = vec![Move::Wait];
        for client in 0..state.clients.len() as u8 {
            let is_frozen = state.paused_since(ClientId(client.into())).is_some();
            moves.extend(self.level.client_moves.iter().map(|verb| match verb {
                Verb::Freeze if is_frozen => Move::On(Verb::Resume, client),
                _ => Move::On(*verb, client),
            }));
        }
        for (node, _) in (0..).zip(self.history().header.nodes).filter(|(_, info)| info.role != NodeRole::Replica) {
            moves.extend(self.level.server_moves.iter().map(|verb| Move::On(*verb, node)));
        }
        moves
    }

    /// Returns whether a move can act.
    pub fn allows(&self, next: Move) -> bool {
        let is_over = self.is_won || self.schedule.now >= Play::TIME_LIMIT || self.moves.len() >= Play::MAX_MOVES;
        !is_over && self.controls().contains(&next) && self.schedule.allows(next)
    }

    /// Returns the position after a move, or `None` if the move cannot act.
    pub fn after(&self, next: Move) -> Option<Play> {
        let mut play = self.allows(next).then(|| self.clone())?;
        play.schedule.make(next);
        play.moves.push(next);
        let violates_goal = |history: History| check(&history).verdict(self.level.goal).is_violated();
        play.is_won = violates_goal(play.history()) && violates_goal(play.finished_history());
        Some(play)
    }

    /// Returns the moves as an ordinary scenario. After the last move, every client runs on freely.
    pub fn scenario(&self) -> Scenario {
        self.schedule.finish()
    }

    /// Returns the run of [`Play::scenario`], without the pauses in which an acquiring client waited to be stepped.
    pub fn finished_history(&self) -> History {
        simulate(&self.scenario())
    }

    /// Returns the run up to the present, followed by an end event.
    pub fn history(&self) -> History {
        self.schedule.history()
    }

    /// Returns the present state of every machine.
    pub fn snapshot(&self) -> Snapshot {
        self.schedule.snapshot()
    }
}

/// The moves determine everything else.
impl PartialEq for Play {
    fn eq(&self, other: &Play) -> bool {
        self.level.name == other.level.name && self.moves == other.moves
    }
}
