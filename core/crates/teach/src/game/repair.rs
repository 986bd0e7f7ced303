//! Runs a winning attack against a changed design.

use locklab_checker::{Report, Verdict, check};
use locklab_history::History;
use locklab_i18n::Message;
use locklab_scenario::Scenario;

use super::Play;
use super::level::{simulate, with_settings};

/// A change that may or may not stop an attack. Only its run says which.
#[derive(Debug, PartialEq, Eq)]
pub struct Repair {
    /// The change in a few words.
    pub label: Message,
    /// What it does and does not do, whatever the attack.
    pub note: Message,
    /// The changes to the scenario, as for `--set`.
    settings: &'static [&'static str],
}

/// The same start times and faults after a repair.
#[derive(Debug)]
pub struct RepairedRun {
    /// The changed scenario.
    pub scenario: Scenario,
    /// Its run.
    pub history: History,
    /// The verdicts on that run.
    pub report: Report,
    /// What became of the attack.
    pub result: RepairResult,
}

/// What became of an attack. It says nothing about other attacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairResult {
    /// The level's goal is still violated.
    StillBroken,
    /// Every fault took effect, and the goal is not violated.
    Stopped,
    /// A fault had no effect, or the run ended too early to tell.
    Inconclusive,
}

impl Repair {
    pub(super) const fn new(label: Message, note: Message, settings: &'static [&'static str]) -> Repair {
        Repair { label, note, settings }
    }

    /// Repeats the moves of `play` with this change.
    pub fn run(&self, play: &Play) -> RepairedRun {
        let attack = play.scenario();
        let scenario =
            Scenario { title: self.label.into(), ..with_settings(&attack.name, &attack.to_toml(), self.settings) };
        let history = simulate(&scenario);
        let report = check(&history);
        let result = match report.verdict(play.level.goal) {
            Verdict::Violated { .. } => RepairResult::StillBroken,
            Verdict::Holds | Verdict::NotTested if report.ineffective_faults.is_empty() => RepairResult::Stopped,
            _ => RepairResult::Inconclusive,
        };
        RepairedRun { scenario, history, report, result }
    }
}
