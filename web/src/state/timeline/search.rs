//! State of "Find a failure": a search of the open scenario for a counterexample.

use std::rc::Rc;

use locklab_core::api::explore::{ExploreReport, ExploreRequest};
use locklab_core::checker::RunVerdict;
use locklab_core::search::scenario_budget;
use locklab_core::simulator::{FaultBudget, FaultClass};

use crate::state::{JobStatus, Panel, State};
use crate::worker::{JobProgress, JobRequest, WorkerMessage};

/// A search of the primary run's scenario. It ends when that changes.
#[derive(Clone, Debug, PartialEq)]
pub struct SearchState {
    request: ExploreRequest,
    /// The progress or result.
    pub status: JobStatus<ExploreReport>,
}

/// An action on the search.
#[derive(Clone, Debug, PartialEq)]
pub enum SearchAction {
    /// Starts the search.
    Start,
    /// Cancels the search.
    Cancel,
    /// Handles a message from the worker.
    Worker(WorkerMessage),
}

impl State {
    /// Returns the search job that should be running, if any.
    pub fn search_job(&self) -> Option<JobRequest> {
        let search = self.search.as_ref().filter(|search| search.status.is_running())?;
        Some(JobRequest::Explore(search.request.clone()))
    }

    /// Returns whether to offer a search. A run that has done harm already shows a failure.
    pub fn offers_search(&self) -> bool {
        !self.loaded.is_imported()
            && self.loaded.run().is_ok_and(|run| run.report.run_verdict >= RunVerdict::LockFailed)
    }

    /// Returns whether the search has found a run that ends worse than the one on the timeline.
    pub fn has_worse_run(&self) -> bool {
        let (Some(JobStatus::Done(found)), Ok(shown)) = (self.search.as_ref().map(|it| &it.status), self.loaded.run())
        else {
            return false;
        };
        found
            .counterexamples()
            .next()
            .is_some_and(|(worst, _)| shown.report.violated().all(|known| worst.rank() < known.rank()))
    }

    pub(in crate::state) fn apply_search_action(mut self, action: SearchAction) -> State {
        match (action, &mut self.search) {
            (SearchAction::Start, _) => {
                let Some(spec) = self.loaded.source.spec().cloned() else { return self };
                let request = ExploreRequest { faults: Some(self.search_budget()), ..ExploreRequest::new(spec) };
                self.search =
                    Some(Rc::new(SearchState { request, status: JobStatus::Running(JobProgress::default()) }));
                self.panel = Panel::Search;
            }
            (SearchAction::Worker(message), Some(search)) => {
                Rc::make_mut(search).status.update(message, |message| match message {
                    WorkerMessage::Explore(report) => Some(report),
                    _ => None,
                })
            }
            (SearchAction::Cancel | SearchAction::Worker(_), _) => self.search = None,
        }
        self
    }

    /// Returns the scenario's own faults or, if it has none, a crash. A pause is added, as the test of any lease.
    fn search_budget(&self) -> FaultBudget {
        let own = scenario_budget(&self.loaded.scenario).unwrap_or_default();
        let own = if own.is_empty() { own.with(FaultClass::Crash, 1) } else { own };
        own.with(FaultClass::Pause, own.count(FaultClass::Pause).max(1))
    }
}
