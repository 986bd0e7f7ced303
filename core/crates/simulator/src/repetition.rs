//! Finds what filled a run that reached its step limit, and so which setting would shorten it.

use locklab_history::{ClientEvent, EventKind, History, Phase};
use locklab_i18n::{Text, tr};

/// About the most commands that one pass of a client through its steps sends. More indicate retries or renewals.
const COMMANDS_PER_PASS: usize = 50;

/// What a long run mostly consists of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repetition {
    /// Waiting clients try again and again.
    Retries,
    /// A holder renews its lease again and again.
    Renewals,
    /// The clients go through their steps many times.
    Runs,
}

impl Repetition {
    /// Classifies a history.
    pub fn of(history: &History) -> Repetition {
        let mut passes = 0;
        let mut attempts = 0;
        let mut renewals = 0;
        for event in &history.events {
            match event.kind {
                EventKind::Client { event: ClientEvent::Started { .. }, .. } => passes += 1,
                EventKind::Sent { phase: Phase::Renew, .. } => renewals += 1,
                EventKind::Sent { phase: Phase::Acquire, .. }
                | EventKind::Client { event: ClientEvent::ResourceRequest { .. }, .. } => attempts += 1,
                _ => {}
            }
        }
        if attempts.max(renewals) <= passes * COMMANDS_PER_PASS {
            Repetition::Runs
        } else if attempts >= renewals {
            Repetition::Retries
        } else {
            Repetition::Renewals
        }
    }

    /// Says which setting to change, as a sentence.
    pub fn advice(self) -> Text {
        match self {
            Repetition::Retries => tr!("Most of it is retries: set a longer `retry` in [lock]."),
            Repetition::Renewals => tr!("Most of it is renewals: set a longer `ttl` in [lock], or shorten the work."),
            Repetition::Runs => tr!("Lower `runs` or `count` in [[client]]."),
        }
    }
}
