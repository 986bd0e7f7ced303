//! State of the counterexample search: the fault budget, the property and the result.

use std::rc::Rc;

use locklab_core::checker::Property;
use locklab_core::jobs::Error;
use locklab_core::jobs::explore::{ExploreReport, ExploreRequest};
use locklab_core::scenario::Scenario;
use locklab_core::search::{Arrivals, scenario_budget};
use locklab_core::simulator::{FaultBudget, FaultClass};

use super::{JobStatus, State, messages};
use crate::worker::{JobProgress, JobRequest, WorkerMessage};

/// The settings and status of a search.
#[derive(Clone, Debug, PartialEq)]
pub struct SearchState {
    /// Identifies the run whose scenario and lock are searched.
    pub replay_code: String,
    /// The fault budget.
    pub faults: FaultBudget,
    /// Whether the clients start only at the scenario's times, or also at times that the search chooses.
    pub arrivals: Arrivals,
    /// The property to check, or `None` for all properties.
    pub property: Option<Property>,
    /// The progress or result.
    pub status: JobStatus<ExploreReport>,
}

/// An action in the search form. Changing a setting cancels the search and clears its result.
#[derive(Clone, Debug, PartialEq)]
pub enum SearchAction {
    /// Sets the maximum number of faults of one class.
    SetBudget(FaultClass, u8),
    /// Selects when the clients start.
    SetArrivals(Arrivals),
    /// Selects one property, or all of them.
    SetProperty(Option<Property>),
    /// Starts the search.
    Start,
    /// Cancels the search.
    Cancel,
    /// Handles a message from the worker.
    Worker(WorkerMessage),
}

impl State {
    /// Returns the search for the current run, with default settings if it has not been configured.
    pub fn search(&self) -> SearchState {
        let replay_code = self.loaded.replay_code().unwrap_or_default();
        match self.search.as_deref() {
            Some(search) if search.replay_code == replay_code => search.clone(),
            _ => SearchState {
                replay_code,
                faults: default_budget(&self.loaded.scenario),
                arrivals: Arrivals::Free,
                property: None,
                status: JobStatus::Idle,
            },
        }
    }

    /// Builds the request described by the search form.
    ///
    /// # Errors
    /// Fails if the run is imported or the lock is not applicable.
    pub fn search_request(&self) -> Result<ExploreRequest, Error> {
        if let Err(reason) = self.loaded.run() {
            return Err(Error::new(reason.clone()));
        }
        let spec = self.loaded.source.spec().ok_or_else(messages::nothing_to_search)?;
        let SearchState { faults, arrivals, property, .. } = self.search();
        Ok(ExploreRequest {
            faults: Some(faults),
            arrivals,
            properties: property.into_iter().collect(),
            ..ExploreRequest::new(spec.clone())
        })
    }

    /// Returns the search job that should be running, if any.
    pub fn search_job(&self) -> Option<JobRequest> {
        if self.search().status.is_running() { self.search_request().ok().map(JobRequest::Explore) } else { None }
    }

    pub(super) fn apply_search_action(self, action: SearchAction) -> State {
        let mut search = self.search();
        match action {
            SearchAction::SetBudget(class, count) => {
                search.faults = search.faults.with(class, count);
                search.status = JobStatus::Idle;
            }
            SearchAction::SetArrivals(arrivals) => {
                (search.arrivals, search.status) = (arrivals, JobStatus::Idle);
            }
            SearchAction::SetProperty(property) => {
                search.property = property;
                search.status = JobStatus::Idle;
            }
            SearchAction::Start => search.status = JobStatus::Running(JobProgress::default()),
            SearchAction::Cancel => search.status = JobStatus::Idle,
            SearchAction::Worker(message) => search.status.update(message, |message| match message {
                WorkerMessage::Explore(report) => Some(report),
                _ => None,
            }),
        }
        State { search: Some(Rc::new(search)), ..self }
    }
}

/// Uses the scenario's fault counts, or one pause if it has no faults or has faults that a search cannot inject.
fn default_budget(scenario: &Scenario) -> FaultBudget {
    let budget = scenario_budget(scenario).ok().filter(|budget| budget.iter().next().is_some());
    budget.unwrap_or(FaultBudget::default().with(FaultClass::Pause, 1))
}
