//! The inputs of a search.

use locklab_checker::Property;
use locklab_locks::LockSpec;
use locklab_scenario::{FaultType, MAX_CLIENTS, Scenario};
use locklab_search::{Arrivals, Search, scenario_budget};
use locklab_simulator::{FaultBudget, NotApplicable};
use serde::{Deserialize, Serialize};

use super::messages;
use crate::{Error, LoadedScenario, RunSpec, properties};

/// A request to model-check one scenario with one lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExploreRequest {
    /// The scenario and lock. The spec's choices are ignored.
    pub spec: RunSpec,
    /// How many faults of each kind a run may have. Defaults to the kinds and counts of the scenario's faults.
    pub faults: Option<FaultBudget>,
    /// Whether the search chooses the clients' start times, or keeps those of the scenario.
    #[serde(default)]
    pub arrivals: Arrivals,
    /// The total number of clients, if copies of the last one are to be added.
    #[serde(default)]
    pub clients: Option<usize>,
    /// The properties to check, or all of them if empty.
    pub properties: Vec<Property>,
    /// If the search is divided among machines (shards), the number of states after which they split the work.
    pub split_after: u64,
    /// Whether the lock is searched only because the scenario has an `[expect]` table for it.
    #[serde(default)]
    pub is_for_comparison: bool,
}

impl ExploreRequest {
    /// The default for [`ExploreRequest::split_after`].
    pub const DEFAULT_SPLIT_AFTER: u64 = 65_536;

    /// Creates a request with the default options.
    pub fn new(spec: RunSpec) -> ExploreRequest {
        ExploreRequest {
            spec,
            faults: None,
            arrivals: Arrivals::Free,
            clients: None,
            properties: Vec::new(),
            split_after: Self::DEFAULT_SPLIT_AFTER,
            is_for_comparison: false,
        }
    }

    /// Returns one request per lock, or the reason why that lock cannot be searched.
    ///
    /// An empty `lock_names` selects the scenario's locks.
    ///
    /// # Errors
    /// Fails if the request is invalid or a lock is unknown.
    pub fn for_locks(&self, lock_names: &[String]) -> Result<Vec<Result<ExploreRequest, NotApplicable>>, Error> {
        let loaded = LoadedScenario::new(&self.spec.scenario, self.spec.overrides.clone(), lock_names)?;
        // An invalid request is an error, and not a reason to skip each lock.
        self.resolve(&loaded.scenario)?;
        let requests = loaded.locks(lock_names)?.into_iter().map(|lock| {
            // Setting up a search is the compatibility check: it also finds commands that are not modelled.
            let scenario = loaded.adapted_to(&lock).scenario;
            let budget = self.faults.or_else(|| scenario_budget(&scenario).ok()).unwrap_or_default();
            Search::new(&scenario, &lock, budget, &[])?;
            let spec = RunSpec { lock: Some(lock.name.to_string()), ..self.spec.clone() };
            let is_for_comparison =
                lock_names.is_empty() && loaded.scenario.lock.spec().is_none_or(|own| own.name != lock.name);
            Ok(ExploreRequest { spec, is_for_comparison, ..self.clone() })
        });
        Ok(requests.collect())
    }

    /// Rejects overrides of individual faults, such as `fault.1.for`, because the search replaces those faults.
    ///
    /// Call this for overrides that were entered for the search, but not for those inherited from an earlier run.
    ///
    /// # Errors
    /// Fails if there is such an override.
    pub fn reject_fault_overrides(&self) -> Result<(), Error> {
        let is_fault = |key: &str| key.starts_with("fault.") || FaultType::from_name(key).is_some();
        match self.spec.overrides.iter().find(|setting| is_fault(&setting.key)) {
            Some(setting) => Err(messages::ignored_override(&setting.key)),
            None => Ok(()),
        }
    }

    /// Returns the scenario to search: with the requested clients, and a longer retry delay if the lease is long.
    pub(super) fn adapt(&self, written: &LoadedScenario, lock: &LockSpec) -> Result<LoadedScenario, Error> {
        let present = written.scenario.clients.len();
        let count = self.clients.unwrap_or(present);
        if !(present..=MAX_CLIENTS).contains(&count) {
            return Err(messages::invalid_client_count(count, present));
        }
        let adapted = written.adapted_to(lock).scenario;
        let mut scenario = adapted.clone().with_client_count(count);
        let sets_retry = self.spec.overrides.iter().any(|setting| matches!(&*setting.key, "retry" | "lock.retry"));
        if !sets_retry {
            scenario = crate::retry::for_search(&scenario, lock).unwrap_or(scenario);
        }
        Ok(if scenario == adapted { written.clone() } else { written.with_changes(scenario, lock) })
    }

    /// Returns the fault budget and the properties, with defaults applied.
    pub(crate) fn resolve(&self, scenario: &Scenario) -> Result<(FaultBudget, Vec<Property>), Error> {
        let budget = self.faults.map_or_else(|| scenario_budget(scenario), Ok)?;
        if let Some(property) = self.properties.iter().find(|property| property.is_about_workload()) {
            return Err(crate::messages::unsearchable_property(property.name()));
        }
        Ok((budget, properties::select(&self.properties, &Vec::from_iter(Property::searchable()))))
    }
}
