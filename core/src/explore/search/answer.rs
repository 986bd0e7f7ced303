//! What a search is asked, and what it answers.

use super::replayer::Judged;
use crate::check::Property;
use crate::explore::counterexample::Unconfirmed;
use crate::explore::{Attack, Cost};
use crate::history::EndReason;
use serde::{Deserialize, Serialize};

/// One property in question.
#[derive(Clone, Debug)]
pub(super) struct Question {
    pub property: Property,
    /// Whether anything has happened that could break it.
    pub tested: bool,
    /// The simplest that was found.
    pub attack: Option<Box<Attack>>,
    /// Nothing simpler can be found.
    pub is_settled: bool,
    /// Violations that the same run, played again as a scenario, did not show.
    pub unconfirmed: u32,
}

/// The answer for one property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer<C = Attack> {
    /// It can be broken: so, at the simplest.
    #[serde(rename = "broken")]
    Broken(Box<C>),
    /// It holds in every state within the bounds.
    Holds,
    /// In no state was it put to the test.
    NotApplicable,
    /// The search is not over.
    Unknown,
}

/// How many unconfirmed violations of one property are looked at before the search stops trying.
const MOST_UNCONFIRMED: u32 = 20;

impl Question {
    /// A property of which nothing is known yet.
    pub fn new(property: Property) -> Question {
        Question { property, tested: false, attack: None, is_settled: false, unconfirmed: 0 }
    }

    /// The answer so far; `is_over`: nothing is left to look at.
    pub fn answer(&self, is_over: bool) -> Answer {
        let attack = self.attack.as_ref().filter(|_| self.is_settled);
        match (attack, is_over && self.unconfirmed == 0, self.tested) {
            (Some(attack), ..) => Answer::Broken(attack.clone()),
            (None, true, true) => Answer::Holds,
            (None, true, false) => Answer::NotApplicable,
            (None, false, _) => Answer::Unknown,
        }
    }

    /// Takes note of an attack, or of a violation that was not confirmed.
    pub fn take(&mut self, attack: Result<Attack, Unconfirmed>) {
        match attack {
            Ok(attack) if self.is_answered_by(attack.cost) => {}
            Ok(attack) => (self.attack, self.unconfirmed) = (Some(Box::new(attack)), 0),
            Err(_) if self.attack.is_some() => {}
            Err(Unconfirmed::Absent) => self.unconfirmed += 1,
            // Playing so many steps again and again takes longer than the search.
            Err(Unconfirmed::TooLate) => self.unconfirmed = MOST_UNCONFIRMED,
        }
    }

    /// Whether so many violations were not confirmed that no more are looked at.
    pub fn is_given_up(&self) -> bool {
        self.unconfirmed >= MOST_UNCONFIRMED
    }

    /// Whether a run of this cost can give no simpler answer.
    pub fn is_answered_by(&self, cost: Cost) -> bool {
        self.attack.as_ref().is_some_and(|attack| attack.cost <= cost)
    }

    /// Whether the end of a run of this layer, here, would break it more simply than is known.
    pub fn would_break(&self, world: &Judged, layer: Cost) -> bool {
        let began = world.sink().judge.began(self.property, EndReason::Until);
        began.is_some_and(|began| !self.is_answered_by(layer.lasting(began)))
    }
}
