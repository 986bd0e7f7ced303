//! State of the design review of the open scenario, which starts when its view opens.

use locklab_core::jobs::design::DesignRequest;

use super::{JobStatus, State, View, messages};
use crate::worker::{DesignPage, JobProgress, JobRequest, WorkerMessage};

/// A design review and the run that it belongs to.
#[derive(Clone, Debug, PartialEq)]
pub struct DesignState {
    replay_code: String,
    status: JobStatus<DesignPage>,
}

impl State {
    /// Returns the progress or the result of the open scenario's review.
    pub fn design_status(&self) -> JobStatus<DesignPage> {
        let is_current = |design: &&DesignState| Some(&design.replay_code) == self.loaded.replay_code().as_ref();
        match (self.design.as_ref().filter(is_current), self.loaded.source.spec()) {
            (Some(design), _) => design.status.clone(),
            // No worker has reported on this run yet. `Running` makes `design_job` start one.
            (None, Some(_)) if self.loaded.run().is_ok() => JobStatus::Running(JobProgress::default()),
            // The history was imported, or the lock does not apply to the scenario.
            (None, _) => JobStatus::Failed(messages::nothing_to_review()),
        }
    }

    /// Returns the review that should be running, if any. Leaving the view cancels it.
    pub fn design_job(&self) -> Option<JobRequest> {
        if self.view != View::Design || !self.design_status().is_running() {
            return None;
        }
        let spec = self.loaded.source.spec()?;
        Some(JobRequest::Design(DesignRequest::new(spec.clone())))
    }

    pub(super) fn on_design_message(self, message: WorkerMessage) -> State {
        let mut status = self.design_status();
        status.update(message, |message| match message {
            WorkerMessage::Design(page) => Some(page),
            _ => None,
        });
        State { design: self.loaded.replay_code().map(|replay_code| DesignState { replay_code, status }), ..self }
    }
}
