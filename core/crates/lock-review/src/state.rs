//! The state of a review: its trials, and their runs so far.

use std::collections::BTreeMap;

use locklab_api::Error;
use locklab_history::{Header, History};
use locklab_locks::{Defaults, Implementation};

use super::budget::Budget;
use super::evidence::Entry;
use super::extent::ReviewExtent;
use super::fault_free_runs::FaultFreeRuns;
use super::model_only::ModelOnly;
use super::point::Points;
use super::profile::LockProfile;
use super::reference::Limits;
use super::request::ReviewRequest;
use super::runner::Runner;
use super::settings::ReviewSettings;
use super::trial::{Trial, TrialRole};
use super::workloads;

/// A review in progress. Planning adds trials to it, the job records their runs, and the report is assembled from it.
pub(super) struct Review {
    pub request: ReviewRequest,
    pub settings: ReviewSettings,
    pub runner: Runner,
    pub extent: ReviewExtent,
    /// Set if the review is only a step of a larger job, which needs just the findings.
    pub omits_fixes_and_replay_codes: bool,
    /// The trials in the order of planning, starting with the fault-free trials.
    pub entries: Vec<Entry>,
    /// What the fault-free runs have shown about the lock, once they have ended.
    pub profile: Option<LockProfile>,
    /// The commands at which faults are injected.
    pub points: Points,
    /// The time that is left for a real program's follow-up trials: variations, and faults at newly seen commands.
    pub budget: Budget,
    /// The ids of the trials that a real program does not get.
    pub model_only: BTreeMap<ModelOnly, Vec<String>>,
    /// The index of the first entry whose follow-up trials have not been planned.
    pub next_to_follow_up: usize,
    /// The harm that a correct reference lock suffers too. `None` until that lock has been reviewed.
    pub reference_harm: Option<Limits>,
    /// Whether a signal or the time limit has cut the review short.
    pub is_stopped: bool,
    /// The error that has ended the review.
    pub error: Option<Error>,
}

impl Review {
    /// Starts a review with its fault-free trials. Fails if the lock does not accept the settings.
    pub fn new(
        request: &ReviewRequest,
        settings: ReviewSettings,
        runner: Runner,
        extent: ReviewExtent,
    ) -> Result<Review, Error> {
        let fault_free = workloads::fault_free_trials(settings);
        let [_, contended, _] = &fault_free;
        runner.validate(contended)?;
        let wants_every_trial = request.is_thorough || request.is_filtered();
        Ok(Review {
            request: request.clone(),
            settings,
            runner,
            extent,
            omits_fixes_and_replay_codes: false,
            entries: fault_free.map(|trial| Entry::new(trial, request)).into(),
            profile: None,
            points: Points::default(),
            budget: if wants_every_trial { Budget::unlimited() } else { Budget::for_ttl(settings.ttl) },
            model_only: BTreeMap::new(),
            next_to_follow_up: 0,
            reference_harm: None,
            is_stopped: false,
            error: None,
        })
    }

    /// Returns the histories of the fault-free trials, unless one of them has none.
    pub fn fault_free_runs(&self) -> Option<FaultFreeRuns<'_>> {
        Some(FaultFreeRuns {
            alone: self.history(TrialRole::Alone)?,
            contended: self.history(TrialRole::Contended)?,
            long_work: self.history(TrialRole::LongWork)?,
        })
    }

    /// Returns the simplest trial: one client, and no fault.
    pub fn first_trial(&self) -> &Trial {
        &self.entries[0].trial
    }

    pub fn entry(&self, role: TrialRole) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.trial.role == Some(role))
    }

    pub fn history(&self, role: TrialRole) -> Option<&History> {
        self.entry(role)?.history()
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
        // A quorum lock is the exception: its settings follow from the definition, so a copy gets them too.
        // Each trial states its own TTL and wait.
        let Defaults { ttl, retries, chosen_call, .. } = lock.defaults;
        let has_default_client = lock.defaults == Defaults { ttl, retries, chosen_call, ..Defaults::default() };
        if definition.quorum || has_default_client { Some(&*lock.source) } else { None }
    }
}
