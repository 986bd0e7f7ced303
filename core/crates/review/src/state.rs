//! The state of a review: its trials, and their runs so far.

use locklab_history::{Header, History};
use locklab_jobs::Error;
use locklab_locks::{Defaults, Implementation};

use super::baseline::Baseline;
use super::budget::Budget;
use super::evidence::Entry;
use super::extent::ReviewExtent;
use super::point::Points;
use super::profile::LockProfile;
use super::reference::Limits;
use super::request::ReviewRequest;
use super::runner::Runner;
use super::settings::ReviewSettings;
use super::trial::{Measurement, Trial};
use super::workloads;

/// A review in progress. Planning adds trials to it, the job records their runs, and the report is assembled from it.
pub(super) struct Review {
    pub request: ReviewRequest,
    pub settings: ReviewSettings,
    pub runner: Runner,
    pub extent: ReviewExtent,
    /// Whether the review is only a step of a larger job, and so needs no fixes or replay codes.
    pub is_nested: bool,
    /// The trials in the order of planning, starting with the fault-free baseline trials.
    pub entries: Vec<Entry>,
    /// What the baseline has shown about the lock, once it has run.
    pub profile: Option<LockProfile>,
    /// The commands at which faults are injected.
    pub points: Points,
    pub budget: Budget,
    /// The number of entries, from the start, whose follow-up trials have been planned.
    pub followed_up: usize,
    /// What harms the reference lock, once it has been reviewed.
    pub limits: Option<Limits>,
    /// The error that has ended the review.
    pub error: Option<Error>,
}

impl Review {
    /// Starts a review with its baseline trials. Fails if the lock does not accept the settings.
    pub fn new(
        request: &ReviewRequest,
        settings: ReviewSettings,
        runner: Runner,
        extent: ReviewExtent,
    ) -> Result<Review, Error> {
        let baseline = workloads::baseline(settings);
        let [_, contended, _] = &baseline;
        runner.validate(contended)?;
        let wants_every_trial = request.is_thorough || request.is_filtered();
        Ok(Review {
            request: request.clone(),
            settings,
            runner,
            extent,
            is_nested: false,
            entries: baseline.map(|trial| Entry::new(trial, request)).into(),
            profile: None,
            points: Points::default(),
            budget: if wants_every_trial { Budget::unlimited() } else { Budget::for_ttl(settings.ttl) },
            followed_up: 0,
            limits: None,
            error: None,
        })
    }

    /// Returns the histories of the baseline trials, unless one of them has none.
    pub fn baseline(&self) -> Option<Baseline<'_>> {
        Some(Baseline {
            alone: self.history(Measurement::Alone)?,
            contended: self.history(Measurement::Contended)?,
            long_work: self.history(Measurement::LongWork)?,
        })
    }

    /// Returns the simplest trial: one client, and no fault.
    pub fn first_trial(&self) -> &Trial {
        &self.entries[0].trial
    }

    pub fn entry(&self, measurement: Measurement) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.trial.measurement == Some(measurement))
    }

    pub fn history(&self, measurement: Measurement) -> Option<&History> {
        self.entry(measurement)?.history()
    }

    /// Returns the entries that the report covers.
    pub fn selected(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.is_selected)
    }

    /// Returns the header of any run. All headers agree on the environment and the lock's guarantees.
    pub fn header(&self) -> Option<&Header> {
        self.entries.iter().find_map(Entry::history).map(|history| &history.header)
    }

    /// Returns the lock's definition, if a patched copy of it would get the same trials.
    pub fn patchable_definition(&self) -> Option<&str> {
        if self.request.is_filtered() {
            return None;
        }
        let lock = self.runner.simulated()?;
        let Implementation::Interpreted(definition) = &lock.implementation else { return None };
        // The client settings of a library model are not part of its definition, so a copy would lose them.
        let has_default_client = lock.defaults == Defaults { ttl: lock.defaults.ttl, ..Defaults::default() };
        if definition.quorum || has_default_client { Some(&*lock.source) } else { None }
    }
}
