//! The options of a search.

use std::sync::Arc;

use locklab_simulator::{
    ClientPlan, FaultBudget, FaultDurations, Model, NotApplicable, Plan, ProfileTruncation, TimingProfile, World,
};
use serde::{Deserialize, Serialize};

use crate::sink::CheckerSink;

/// What a search chooses, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SearchOptions {
    /// The faults that the search may inject. They replace the scenario's.
    pub budget: FaultBudget,
    /// Limits on the durations of faults. The search freely chooses the duration of a fault without a limit.
    pub durations: FaultDurations,
    /// When the clients start.
    pub arrivals: Arrivals,
    /// The reductions, which do not affect the answers.
    pub reductions: Reductions,
    /// Whether to follow a run that can no longer violate a property. Only the search's coverage needs that.
    pub needs_coverage: bool,
}

/// When the clients of a search start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrivals {
    /// At the scenario's times, or at any time that the search chooses.
    #[default]
    Free,
    /// Only at the scenario's times.
    Scripted,
}

/// Whether to reduce the state space.
///
/// The reductions skip states that were already reached with fewer faults, reorderings of independent steps
/// (partial-order reduction), states that differ only in the numbering of the nodes, states between steps that offer
/// no choice, and fault end times in repeated rounds of a retry loop. While no violation is known, they also skip
/// states that were already reached at another time or in another order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reductions {
    /// Applies all reductions.
    On,
    /// Applies none. Slower, and used to test the reductions.
    Off,
}

impl SearchOptions {
    /// Creates the options for a search that injects up to `budget` and chooses every duration.
    pub fn with_budget(budget: FaultBudget, arrivals: Arrivals) -> SearchOptions {
        let durations = FaultDurations::default();
        SearchOptions { budget, durations, arrivals, reductions: Reductions::On, needs_coverage: true }
    }

    /// Returns whether the search chooses the start times. It does not if a client runs periodically by a skewed
    /// clock, because a scenario cannot express every start time for such a client.
    pub fn has_free_arrivals(&self, plan: &Plan) -> bool {
        self.arrivals == Arrivals::Free && !plan.clients.iter().any(ClientPlan::has_skewed_schedule)
    }
}

/// The settings of the adversary, which is the part of a world that injects faults and chooses start times.
#[derive(Clone, Debug)]
pub(crate) struct AdversarySetup {
    budget: FaultBudget,
    durations: FaultDurations,
    pub reductions: Reductions,
    /// The clients' timers in a fault-free run with the scenario's start times.
    scripted_profile: TimingProfile,
    /// The same with all clients starting together. `None` unless the search chooses the start times.
    free_profile: Option<TimingProfile>,
}

impl AdversarySetup {
    /// Measures the clients' timers in fault-free runs of `plan`. The adversary derives the times to try from them.
    ///
    /// # Errors
    ///
    /// Fails if the faults are incompatible with the plan, or if it sends a command that is not modelled.
    pub fn new(plan: &Arc<Plan>, options: SearchOptions) -> Result<AdversarySetup, NotApplicable> {
        let measure = |plan: &Arc<Plan>| {
            TimingProfile::measure(plan)
                .map(|profile| profile.with_polling_reduction(options.reductions == Reductions::On))
        };
        let scripted_profile = measure(plan)?;
        let SearchOptions { budget, durations, reductions, .. } = options;
        plan.check_budget(budget)?;
        let mut free_profile = None;
        if options.has_free_arrivals(plan) {
            free_profile = Some(measure(&Arc::new(plan.with_simultaneous_starts()))?);
        }
        Ok(AdversarySetup { budget, durations, reductions, scripted_profile, free_profile })
    }

    /// Attaches the adversary to a new world.
    pub fn attach(&self, world: &mut World<Model, CheckerSink>) {
        world.set_adversary(self.budget, self.durations, self.scripted_profile.clone());
        if let Some(profile) = &self.free_profile {
            world.allow_free_arrivals(profile.clone());
        }
    }

    /// Returns the size limits that were hit while measuring the timers.
    pub fn truncations(&self) -> impl Iterator<Item = ProfileTruncation> {
        self.free_profile.iter().chain([&self.scripted_profile]).map(TimingProfile::truncation)
    }
}
