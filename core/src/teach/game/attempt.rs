//! Runs and scores a player's attempt at a level.

use locklab_checker::check;
use locklab_history::History;
use locklab_history::choices::Choices;
use locklab_scenario::Scenario;
use locklab_search::scenario_budget;
use locklab_simulator::{BudgetError, FaultClass, NotApplicable};

use super::Level;

/// The result of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The number of faults used.
    pub faults: usize,
    /// Whether the run violated the level's target property.
    pub violates_goal: bool,
    /// The history of the run.
    pub history: History,
}

/// The reason that an attempt is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AttemptError {
    /// More faults of a class than the level allows.
    #[error("{used} {} faults used, but only {allowed} allowed", class.name())]
    OverBudget {
        /// The fault class.
        class: FaultClass,
        /// The number of faults in the attempt.
        used: u8,
        /// The level's limit.
        allowed: u8,
    },
    /// A fault of a kind that no level allows.
    #[error(transparent)]
    UnsupportedFault(#[from] BudgetError),
    /// The faults do not apply to the level's lock.
    #[error("{}", .0.reason.english())]
    NotApplicable(NotApplicable),
}

impl Level {
    /// Runs the level's scenario with the faults from `attempt`. All other fields of `attempt` are ignored.
    ///
    /// # Errors
    /// Fails if the faults exceed the level's budget or do not apply to its lock.
    pub fn attempt(&self, attempt: &Scenario) -> Result<Attempt, AttemptError> {
        let (budget, usage) = (self.budget(), scenario_budget(attempt)?);
        for (class, used) in usage.iter() {
            let allowed = budget.count(class);
            if used > allowed {
                return Err(AttemptError::OverBudget { class, used, allowed });
            }
        }
        let scenario = Scenario { faults: attempt.faults.clone(), ..self.scenario() };
        let run =
            locklab_simulator::run(&scenario, self.lock(), Choices::defaults()).map_err(AttemptError::NotApplicable)?;
        let violates_goal = check(&run.history).verdict(self.goal()).is_violated();
        Ok(Attempt { faults: scenario.faults.len(), violates_goal, history: run.history })
    }
}
