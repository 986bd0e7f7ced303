//! State of the envelope panel. It has its own worker, so it can run during a search.

use std::rc::Rc;

use locklab_core::api::envelope::{EnvelopeFaults, EnvelopeReport, EnvelopeRequest, SecondAxis};
use locklab_core::api::explore::ExploreRequest;
use locklab_core::search::envelope::Axis;

use super::{JobStatus, State};
use crate::worker::{Job, Message, Progress};

/// The settings and status of the envelope analysis.
#[derive(Clone, Debug, PartialEq)]
pub struct AnalysisState {
    /// Identifies the run that the results belong to.
    replay_code: Option<String>,
    /// The parameter that the envelope varies.
    pub axis: Axis,
    /// The second parameter of a two-dimensional envelope.
    pub second_axis: Option<Axis>,
    /// The progress or result of the envelope.
    pub envelope: JobStatus<EnvelopeReport>,
}

/// An action in the envelope panel. Changing a setting clears the result.
#[derive(Clone, Debug, PartialEq)]
pub enum AnalysisAction {
    /// Selects the parameter to vary.
    SetAxis(Axis),
    /// Selects or removes the second parameter.
    SetSecondAxis(Option<Axis>),
    /// Starts the analysis.
    Start,
    /// Cancels the analysis.
    Cancel,
    /// Handles a message from the worker.
    Worker(Message),
}

impl AnalysisState {
    fn update(&mut self, action: AnalysisAction) {
        match action {
            AnalysisAction::SetAxis(axis) => self.set_axes(axis, self.second_axis),
            AnalysisAction::SetSecondAxis(second_axis) => self.set_axes(self.axis, second_axis),
            AnalysisAction::Start => self.envelope = JobStatus::Running(Progress::default()),
            AnalysisAction::Cancel => self.envelope = JobStatus::Idle,
            AnalysisAction::Worker(message) => self.envelope.update(message, |message| match message {
                Message::Envelope(report) => Some(report),
                _ => None,
            }),
        }
    }

    fn set_axes(&mut self, axis: Axis, second_axis: Option<Axis>) {
        self.axis = axis;
        self.second_axis = second_axis.filter(|other| *other != axis);
        self.envelope = JobStatus::Idle;
    }
}

impl State {
    /// Returns the analysis of the current run. Settings carry over from the previous run, but results do not.
    pub fn analysis(&self) -> AnalysisState {
        let replay_code = self.loaded.replay_code();
        let (axis, second_axis) = match self.analysis.as_deref() {
            Some(analysis) if analysis.replay_code == replay_code => return analysis.clone(),
            Some(previous) => (previous.axis, previous.second_axis),
            None => (Axis::Pause, None),
        };
        AnalysisState { replay_code, axis, second_axis, envelope: JobStatus::Idle }
    }

    /// Returns the job that should be running for the analysis, if any. It uses the settings of the search form.
    pub fn analysis_job(&self) -> Option<Job> {
        let analysis = Some(self.analysis()).filter(|analysis| analysis.envelope.is_running())?;
        let ExploreRequest { spec, faults, arrivals, properties, .. } = self.search_request().ok()?;
        let mut budget = faults.unwrap_or_default();
        // Varying a fault's duration implies at least one such fault.
        if let Some(class) = analysis.axis.fault_class() {
            budget = budget.with(class, budget.count(class).max(1));
        }
        Some(Job::Envelope(EnvelopeRequest {
            second_axis: analysis.second_axis.map(SecondAxis::new),
            faults: EnvelopeFaults::Budget(budget),
            arrivals,
            properties,
            ..EnvelopeRequest::new(spec, analysis.axis)
        }))
    }

    pub(super) fn apply_analysis_action(self, action: AnalysisAction) -> State {
        let mut analysis = self.analysis();
        analysis.update(action);
        State { analysis: Some(Rc::new(analysis)), ..self }
    }
}
