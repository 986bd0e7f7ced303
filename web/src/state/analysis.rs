//! State of the envelope and risk panels. Each has its own worker, so they can run concurrently.

use std::rc::Rc;

use locklab_core::api::envelope::{EnvelopeFaults, EnvelopeReport, EnvelopeRequest, SecondAxis};
use locklab_core::api::explore::ExploreRequest;
use locklab_core::api::risk::{RiskReport, RiskRequest};
use locklab_core::explore::envelope::Axis;

use super::{JobStatus, State};
use crate::worker::{Job, Message, Progress};

/// The names and TOML sources of the built-in risk models.
pub const MODELS: [(&str, &str); 2] = [
    ("java-service", include_str!("../../../docs/models/java-service.toml")),
    ("go-service", include_str!("../../../docs/models/go-service.toml")),
];

/// Smaller than the CLI's default because a worker has only one thread.
const RISK_RUNS: u64 = 20_000;

/// The settings and status of both analyses.
#[derive(Clone, Debug, PartialEq)]
pub struct AnalysisState {
    /// Identifies the run that the results belong to.
    replay_code: Option<String>,
    /// The parameter that the envelope varies.
    pub axis: Axis,
    /// The second parameter of a two-dimensional envelope.
    pub second_axis: Option<Axis>,
    /// The TOML source of the risk model.
    pub model: String,
    /// The progress or result of the envelope.
    pub envelope: JobStatus<EnvelopeReport>,
    /// The progress or result of the risk estimate.
    pub risk: JobStatus<RiskReport>,
}

/// Selects one of the analyses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnalysisKind {
    /// The parameter values at which violations begin.
    Envelope,
    /// The probability of a violation.
    Risk,
}

/// An action in the envelope or risk panel. Changing a setting clears that panel's result.
#[derive(Clone, Debug, PartialEq)]
pub enum AnalysisAction {
    /// Selects the parameter to vary.
    SetAxis(Axis),
    /// Selects or removes the second parameter.
    SetSecondAxis(Option<Axis>),
    /// Replaces the risk model.
    SetModel(String),
    /// Starts an analysis.
    Start(AnalysisKind),
    /// Cancels an analysis.
    Cancel(AnalysisKind),
    /// Handles a message from a worker.
    Worker(AnalysisKind, Message),
}

impl AnalysisState {
    /// Returns whether the given analysis is running.
    pub fn is_running(&self, kind: AnalysisKind) -> bool {
        match kind {
            AnalysisKind::Envelope => self.envelope.is_running(),
            AnalysisKind::Risk => self.risk.is_running(),
        }
    }

    fn update(&mut self, action: AnalysisAction) {
        use AnalysisKind::{Envelope, Risk};
        match action {
            AnalysisAction::SetAxis(axis) => self.set_axes(axis, self.second_axis),
            AnalysisAction::SetSecondAxis(second_axis) => self.set_axes(self.axis, second_axis),
            AnalysisAction::SetModel(model) => {
                self.model = model;
                self.risk = JobStatus::Idle;
            }
            AnalysisAction::Start(Envelope) => self.envelope = JobStatus::Running(Progress::default()),
            AnalysisAction::Start(Risk) => self.risk = JobStatus::Running(Progress::default()),
            AnalysisAction::Cancel(Envelope) => self.envelope = JobStatus::Idle,
            AnalysisAction::Cancel(Risk) => self.risk = JobStatus::Idle,
            AnalysisAction::Worker(Envelope, message) => self.envelope.update(message, |message| match message {
                Message::Envelope(report) => Some(report),
                _ => None,
            }),
            AnalysisAction::Worker(Risk, message) => self.risk.update(message, |message| match message {
                Message::Risk(report) => Some(report),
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
    /// Returns the analyses of the current run. Settings carry over from the previous run, but results do not.
    pub fn analysis(&self) -> AnalysisState {
        let replay_code = self.loaded.replay_code();
        let (axis, second_axis, model) = match self.analysis.as_deref() {
            Some(analysis) if analysis.replay_code == replay_code => return analysis.clone(),
            Some(previous) => (previous.axis, previous.second_axis, previous.model.clone()),
            None => (Axis::Pause, None, MODELS[0].1.to_owned()),
        };
        AnalysisState { replay_code, axis, second_axis, model, envelope: JobStatus::Idle, risk: JobStatus::Idle }
    }

    /// Returns the job that should be running for an analysis, if any. It uses the settings of the search form.
    pub fn analysis_job(&self, kind: AnalysisKind) -> Option<Job> {
        let analysis = Some(self.analysis()).filter(|analysis| analysis.is_running(kind))?;
        let ExploreRequest { spec, faults, arrivals, properties, .. } = self.search_request().ok()?;
        Some(match kind {
            AnalysisKind::Envelope => {
                let mut budget = faults.unwrap_or_default();
                // Varying a fault's duration implies at least one such fault.
                if let Some(class) = analysis.axis.fault_class() {
                    budget = budget.with(class, budget.count(class).max(1));
                }
                Job::Envelope(EnvelopeRequest {
                    second_axis: analysis.second_axis.map(SecondAxis::new),
                    faults: EnvelopeFaults::Budget(budget),
                    arrivals,
                    properties,
                    ..EnvelopeRequest::new(spec, analysis.axis)
                })
            }
            AnalysisKind::Risk => {
                Job::Risk(RiskRequest { properties, runs: RISK_RUNS, ..RiskRequest::new(spec, analysis.model) })
            }
        })
    }

    pub(super) fn apply_analysis_action(self, action: AnalysisAction) -> State {
        let mut analysis = self.analysis();
        analysis.update(action);
        State { analysis: Some(Rc::new(analysis)), ..self }
    }
}
