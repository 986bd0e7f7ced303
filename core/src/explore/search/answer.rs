//! Tracks the result for each property during a search.

use super::replayer::Judged;
use crate::check::Property;
use crate::explore::counterexample::Unconfirmed;
use crate::explore::{Attack, Cost};
use crate::history::EndReason;
use serde::{Deserialize, Serialize};

/// The search's knowledge about one property.
#[derive(Clone, Debug)]
pub(super) struct Question {
    pub property: Property,
    /// Whether any run has exercised the property.
    pub tested: bool,
    /// The cheapest counterexample so far.
    pub attack: Option<Box<Attack>>,
    /// Whether the search has stopped looking for a cheaper counterexample.
    pub is_settled: bool,
    /// The number of violations that a replay did not confirm.
    pub unconfirmed: u32,
}

/// The result of a search for one property. `C` is the representation of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer<C = Attack> {
    /// The property is violated. Contains the cheapest counterexample found.
    #[serde(rename = "broken")]
    Broken(Box<C>),
    /// The property holds in every state within the bounds.
    Holds,
    /// No run exercised the property.
    NotApplicable,
    /// The search is unfinished or could not confirm a violation.
    Unknown,
}

/// The search stops replaying violations of a property after this many failed confirmations.
const MOST_UNCONFIRMED: u32 = 20;

impl Question {
    pub fn new(property: Property) -> Question {
        Question { property, tested: false, attack: None, is_settled: false, unconfirmed: 0 }
    }

    /// Returns the current answer. `is_complete` means that the frontier is empty.
    pub fn answer(&self, is_over: bool) -> Answer {
        let attack = self.attack.as_ref().filter(|_| self.is_settled);
        match (attack, is_over && self.unconfirmed == 0, self.tested) {
            (Some(attack), ..) => Answer::Broken(attack.clone()),
            (None, true, true) => Answer::Holds,
            (None, true, false) => Answer::NotApplicable,
            (None, false, _) => Answer::Unknown,
        }
    }

    /// Records the result of replaying a violation.
    pub fn take(&mut self, attack: Result<Attack, Unconfirmed>) {
        match attack {
            Ok(attack) if self.is_answered_by(attack.cost) => {}
            Ok(attack) => (self.attack, self.unconfirmed) = (Some(Box::new(attack)), 0),
            Err(_) if self.attack.is_some() => {}
            Err(Unconfirmed::Absent) => self.unconfirmed += 1,
            // Repeating such a long replay would take more time than the search itself.
            Err(Unconfirmed::TooLate) => self.unconfirmed = MOST_UNCONFIRMED,
        }
    }

    /// Returns whether too many violations were unconfirmed to try any more.
    pub fn is_given_up(&self) -> bool {
        self.unconfirmed >= MOST_UNCONFIRMED
    }

    /// Returns whether a counterexample of at most this cost is known.
    pub fn is_answered_by(&self, cost: Cost) -> bool {
        self.attack.as_ref().is_some_and(|attack| attack.cost <= cost)
    }

    /// Returns whether ending the run now would give a cheaper counterexample than the best one.
    pub fn would_break(&self, world: &Judged, layer: Cost) -> bool {
        let began = world.sink().judge.began(self.property, EndReason::Until);
        began.is_some_and(|began| !self.is_answered_by(layer.lasting(began)))
    }
}
//@ Question PropertyState, attack counterexample, is_settled is_final, Broken Violated, MOST_UNCONFIRMED MAX_UNCONFIRMED, is_over is_complete, take record, is_given_up is_abandoned, is_answered_by has_counterexample_within, would_break would_improve_at_end, began start
