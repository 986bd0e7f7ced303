//! Runs a winning attack against a changed design.
//!
//! The moves are made again, and each step takes its client to the same place in its code as in the attack. So a fault
//! strikes after the same command, whatever the time. For example, when `EXPIRE` is added after `SETNX`, the step to
//! the read executes it too, but a crash after the first step still comes before it.

use locklab_checker::{Report, Verdict, check};
use locklab_history::History;
use locklab_history::wire::ClientId;
use locklab_i18n::Message;
use locklab_scenario::Scenario;

use super::level::with_settings;
use super::line::Stage;
use super::schedule::{Schedule, simulate};
use super::{Level, Move, Play, Verb};

/// A change that may or may not stop an attack. Only its run says which.
#[derive(Debug, PartialEq, Eq)]
pub struct Repair {
    /// The change in a few words.
    pub label: Message,
    /// What it does and does not do, whatever the attack. Plain text.
    pub note: Message,
    /// The changes to the scenario, as for `--set`.
    settings: &'static [&'static str],
}

/// The same moves after a repair.
#[derive(Debug)]
pub struct RepairedRun {
    /// The repair.
    pub repair: &'static Repair,
    /// The changed scenario.
    pub scenario: Scenario,
    /// Its run.
    pub history: History,
    /// The verdicts on that run.
    pub report: Report,
    /// What became of the attack.
    pub result: RepairResult,
}

/// The scenario determines everything else.
impl PartialEq for RepairedRun {
    fn eq(&self, other: &RepairedRun) -> bool {
        self.scenario == other.scenario
    }
}

/// What became of an attack. It says nothing about other attacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairResult {
    /// The level's goal is still violated.
    StillBroken,
    /// This repair stops the level's hinted attack, but no repair of the level stops this one.
    Beaten,
    /// The goal is not violated.
    Stopped,
    /// A fault had no effect, or the run ended too early to tell.
    Inconclusive,
}

impl Repair {
    pub(super) const fn new(label: Message, note: Message, settings: &'static [&'static str]) -> Repair {
        Repair { label, note, settings }
    }

    /// Repeats the moves of `play` with this change.
    pub fn run(&'static self, play: &Play) -> RepairedRun {
        let (level, moves) = (play.level, play.moves());
        let mut run = self.repeat(level, moves);
        if run.result == RepairResult::StillBroken
            && level.solution().is_some_and(|hinted| self.stops(level, &hinted))
            && !level.repairs.iter().any(|other| other.stops(level, moves))
        {
            run.result = RepairResult::Beaten;
        }
        run
    }

    fn stops(&'static self, level: &Level, moves: &[Move]) -> bool {
        self.repeat(level, moves).result == RepairResult::Stopped
    }

    fn repeat(&'static self, level: &Level, moves: &[Move]) -> RepairedRun {
        let original = level.scenario();
        let mut repaired = Schedule::new(with_settings(&original.name, &original.to_toml(), self.settings));
        let mut attack = Schedule::new(original);
        for next in moves.iter().copied() {
            match next {
                Move::On(Verb::Step, index) => step_through(&mut repaired, index, attack.stage(ClientId(index.into()))),
                _ if repaired.allows(next) => repaired.make(next),
                // The repair has left nothing to act on, such as a holder to freeze.
                _ => {}
            }
            attack.make(next);
        }
        let scenario = Scenario { title: self.label.into(), ..repaired.finish() };
        let history = simulate(&scenario);
        let report = check(&history);
        let result = match report.verdict(level.goal) {
            Verdict::Violated { .. } => RepairResult::StillBroken,
            Verdict::Holds | Verdict::NotTested if report.ineffective_faults.is_empty() => RepairResult::Stopped,
            _ => RepairResult::Inconclusive,
        };
        RepairedRun { repair: self, scenario, history, report, result }
    }
}

/// Steps a client until it has executed a line of `stage`, or is refused the lock. One that is further on stays there.
fn step_through(schedule: &mut Schedule, index: u8, stage: Stage) {
    let (step, client) = (Move::On(Verb::Step, index), ClientId(index.into()));
    if schedule.stage(client) > stage || !schedule.allows(step) {
        return schedule.skip_step();
    }
    while schedule.stage(client) <= stage && schedule.allows(step) {
        let executed = schedule.past(client).count();
        schedule.make(step);
        let is_kept_out = schedule.must_retry(client) || schedule.past(client).count() == executed;
        if stage == Stage::ACQUIRING || is_kept_out {
            return;
        }
    }
}
