//! Tracks the result for each property during a search.

use locklab_checker::{Coverage, Property};
use locklab_history::{EndReason, Header};
use serde::{Deserialize, Serialize};

use super::replayer::CheckedWorld;
use crate::counterexample::Unconfirmed;
use crate::{Cost, Counterexample};

/// The search's knowledge about one property.
#[derive(Clone, Debug)]
pub(super) struct PropertyState {
    pub property: Property,
    /// The cheapest counterexample so far.
    pub counterexample: Option<Box<Counterexample>>,
    /// Whether the search has stopped looking for a cheaper counterexample.
    pub is_final: bool,
    /// The number of suspected violations that could not be confirmed, by a replay or by looking ahead. Unless it is
    /// zero, the property cannot be said to hold.
    pub unconfirmed: u32,
}

/// The result of a search for one property. `C` is the representation of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SearchAnswer<C = Counterexample> {
    /// The property is violated. Contains the cheapest counterexample found.
    #[serde(rename = "violated")]
    Violated(Box<C>),
    /// The property holds in every state within the bounds.
    Holds,
    /// No run reached the property's precondition, or the property does not apply.
    NotTested,
    /// The search is unfinished, could not confirm a violation, or cannot tell who holds the lock.
    Unknown,
}

/// The search stops replaying violations of a property after this many failed confirmations.
const MAX_UNCONFIRMED: u32 = 20;

impl PropertyState {
    pub fn new(property: Property, header: &Header) -> PropertyState {
        // If the property needs to know who holds the lock and Locklab cannot tell, it is abandoned from the start.
        let unconfirmed = if property.is_untracked(header) { MAX_UNCONFIRMED } else { 0 };
        PropertyState { property, counterexample: None, is_final: false, unconfirmed }
    }

    /// Returns the current answer. `is_complete` means that no state is left to explore.
    pub fn answer(&self, is_complete: bool, coverage: &Coverage) -> SearchAnswer {
        match &self.counterexample {
            Some(counterexample) if self.is_final => SearchAnswer::Violated(counterexample.clone()),
            _ if !is_complete || self.unconfirmed > 0 => SearchAnswer::Unknown,
            _ if coverage.has_tested(self.property) => SearchAnswer::Holds,
            _ => SearchAnswer::NotTested,
        }
    }

    /// Records the result of replaying a violation.
    pub fn record(&mut self, counterexample: Result<Counterexample, Unconfirmed>) {
        match counterexample {
            // A counterexample that is at least as cheap is already known.
            Ok(counterexample) if self.has_counterexample_within(counterexample.cost) => {}
            Ok(counterexample) => (self.counterexample, self.unconfirmed) = (Some(Box::new(counterexample)), 0),
            Err(_) if self.counterexample.is_some() => {}
            Err(Unconfirmed::NotReproduced) => self.unconfirmed += 1,
            // Give up on the property, because repeating such a long replay would take longer than the search itself.
            Err(Unconfirmed::StepLimit) => self.unconfirmed = MAX_UNCONFIRMED,
        }
    }

    /// Adds what one thread found in a round. Of two equally cheap counterexamples, the one merged first wins.
    pub fn merge(&mut self, found: PropertyState) {
        match found.counterexample {
            Some(counterexample) => self.record(Ok(*counterexample)),
            None if self.counterexample.is_none() => self.unconfirmed = self.unconfirmed.max(found.unconfirmed),
            None => {}
        }
    }

    /// Returns whether the first violation has been found or suspected since `before`.
    pub fn has_news_since(&self, before: &PropertyState) -> bool {
        let knowledge = |result: &PropertyState| (result.counterexample.is_some(), result.unconfirmed > 0);
        knowledge(self) != knowledge(before)
    }

    /// Returns whether too many violations were unconfirmed to try any more.
    pub fn is_abandoned(&self) -> bool {
        self.unconfirmed >= MAX_UNCONFIRMED
    }

    /// Returns whether a counterexample of at most this cost is known.
    pub fn has_counterexample_within(&self, cost: Cost) -> bool {
        self.counterexample.as_ref().is_some_and(|counterexample| counterexample.cost <= cost)
    }

    /// Returns whether ending the run now would give a cheaper counterexample than the best one. `layer` gives the
    /// run's numbers of faults and scheduling changes.
    pub fn would_improve_at_end(&self, world: &CheckedWorld, layer: Cost) -> bool {
        let start = world.sink().checker.first_violation_time(self.property, EndReason::TimeLimit);
        start.is_some_and(|start| !self.has_counterexample_within(layer.with_time(start)))
    }
}
