//! The input of a search benchmark.

use anyhow::{Context, anyhow};
use locklab_core::checker::Property;
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::Scenario;
use locklab_core::search::{Arrivals, Reductions, Search, SearchOptions};
use locklab_core::simulator::{FaultBudget, Plan, parse_budget};

/// A scenario and a lock, with the faults to try and the property to check.
#[derive(Clone)]
pub struct Case {
    pub scenario: Scenario,
    pub lock: LockSpec,
    pub fault_budget: FaultBudget,
    /// The property to check.
    pub property: Property,
}

impl Case {
    /// Looks up the lock and parses the fault budget.
    pub fn new(scenario: Scenario, lock: &str, faults: &str, property: Property) -> anyhow::Result<Case> {
        let lock = locks::find(lock).ok().context("unknown lock")?.clone();
        let fault_budget = parse_budget(faults).map_err(|error| anyhow!(error.message.english().to_owned()))?;
        Ok(Case { scenario, lock, fault_budget, property })
    }

    /// Starts Locklab's search with the default settings.
    pub fn search(&self) -> anyhow::Result<Search> {
        self.search_with(Arrivals::Scripted, Reductions::On)
    }

    /// Starts the search without reductions, for comparison with stateright.
    pub fn unreduced_search(&self) -> anyhow::Result<Search> {
        self.search_with(Arrivals::Scripted, Reductions::Off)
    }

    pub fn search_with(&self, arrivals: Arrivals, reductions: Reductions) -> anyhow::Result<Search> {
        let options = SearchOptions { reductions, ..SearchOptions::with_budget(self.fault_budget, arrivals) };
        Search::with_options(&self.scenario, &self.lock, options, &[self.property])
            .map_err(|error| anyhow!(error.reason.english().to_owned()))
    }

    pub fn plan(&self) -> anyhow::Result<Plan> {
        let scenario = Scenario { faults: Vec::new(), time_limit: None, ..self.scenario.clone() };
        Plan::new(&scenario, &self.lock).map_err(|error| anyhow!(error.reason.english().to_owned()))
    }
}
