//! Adds trials to a review, in two stages.
//!
//! The *sweep* injects faults at the commands that the fault-free trials sent. The *follow-ups* of a trial are
//! its variations, and faults at any new commands that it revealed. A *point* is a command at which faults are
//! injected. A *filter* is a value of `--faults`, which selects trials by id.

use locklab_locks::LockSpec;

use super::evidence::{Entry, permits};
use super::extent::ReviewExtent;
use super::fault_free_runs::FaultFreeRuns;
use super::model_only::ModelOnly;
use super::point::{Operation, Points};
use super::profile::LockProfile;
use super::request::{ReviewRequest, matches_filter, names_variation};
use super::state::Review;
use super::trial::Trial;
use super::{budget, client_settings, errors, point_faults, search, sweep, variations, workloads};

/// Adds the trials that depend on the fault-free runs. There are none if a fault-free trial gave no history.
pub(super) fn plan_sweep(review: &mut Review) {
    let Some(fault_free) = review.fault_free_runs() else { return };
    let points = fault_free.points();
    let profile = build_profile(review, &fault_free, &points);
    let mut trials = sweep::trials(&profile, &fault_free, &points.all);
    trials.extend(special_trials(review, &fault_free));
    review.runner.assumes_timeout = assumes_timeout(review, &fault_free);
    review.profile = Some(profile);
    review.points = points;

    set_aside(review, &mut trials);
    if review.request.is_filtered() {
        narrow_to_filters(review, &mut trials);
    }
    let ids: Vec<String> = trials.iter().map(|trial| trial.id.clone()).collect();
    add(review, trials);
    if let Some(call) = undeclared_call_in_filters(&review.request, &profile) {
        review.error = Some(errors::undeclared_call(call));
    } else if review.extent == ReviewExtent::Sweep {
        // No follow-ups will come, so all trial ids are known.
        reject_unknown_filter(review, &ids);
    }
}

/// Adds the variations of the trials that have run since the last call, and faults at the commands they revealed.
pub(super) fn plan_follow_ups(review: &mut Review, profile: &LockProfile) {
    let evictable_key =
        if profile.is_single_redis() { review.fault_free_runs().and_then(|runs| runs.lease_key()) } else { None };
    let mut trials = Vec::new();
    for entry in review.entries[review.next_to_follow_up..].iter().filter(|entry| !entry.trial.is_search()) {
        let Some(history) = entry.history() else { continue };
        trials.extend(variations::variations(&entry.trial, history, profile, evictable_key.as_ref()));
        // A real program's time budget decides which follow-ups run. A point that a follow-up revealed would therefore
        // have no stable id for `--faults`, so only the trials that always run may reveal a program's points.
        let always_runs = entry.trial.extent == ReviewExtent::Sweep || entry.trial.role.is_some();
        if profile.is_simulated || always_runs {
            for point in review.points.add_revealed(&entry.trial, history) {
                trials.extend(point_faults::trials(profile, &point));
            }
        } else {
            review.points.skip_revealed(history);
        }
    }
    set_aside(review, &mut trials);
    if !profile.is_simulated {
        trials.retain(|trial| review.request.selects(&trial.id) || review.request.selects_variation_of(&trial.id));
        trials = review.budget.select(trials);
    }
    review.next_to_follow_up = review.entries.len();
    // Once there are no more follow-ups, all trial ids are known.
    if trials.is_empty() {
        reject_unknown_filter(review, &[]);
    }
    add(review, trials);
}

fn build_profile(review: &Review, fault_free: &FaultFreeRuns<'_>, points: &Points) -> LockProfile {
    let lock = review.runner.simulated();
    LockProfile {
        settings: review.settings,
        is_redis: review.runner.is_redis(),
        is_simulated: lock.is_some(),
        // A real program is assumed to have timeouts. A simulated lock has them if its client times out or retries.
        has_fixed_timeouts: lock.is_none_or(|lock| lock.defaults.connection.is_active()),
        renews: points.all.iter().any(|point| point.operation == Operation::Renew),
        server: fault_free.server(),
        calls: review.runner.optional_calls(review.first_trial()),
    }
}

/// Returns the trials that only some locks get: for manual extension, semaphores and shared mode, and the searches.
fn special_trials(review: &Review, fault_free: &FaultFreeRuns<'_>) -> Vec<Trial> {
    let mut trials = Vec::new();
    if review.runner.extends_manually() {
        trials.extend(workloads::extensions(review.settings));
    }
    if let Some(permits) = permits(&fault_free.alone.header) {
        trials.push(workloads::full_semaphore(review.settings, permits));
    }
    if review.runner.simulated().is_some_and(has_readers) {
        trials.push(workloads::readers(review.settings));
    }
    if review.extent == ReviewExtent::Searches {
        trials.extend(search::trials(review.settings));
    }
    trials
}

pub(super) fn has_readers(lock: &LockSpec) -> bool {
    !lock.is_no_op() && lock.has_shared_mode(&lock.default_params("lock".into(), Vec::new()))
}

/// Returns whether a simulated lock needs a read timeout that the user has not set.
fn assumes_timeout(review: &Review, fault_free: &FaultFreeRuns<'_>) -> bool {
    let mut keys = review.request.overrides.iter().map(|setting| setting.key.trim_start_matches("lock."));
    let is_set = keys.any(|key| ["timeout", "read_timeout"].contains(&key));
    !is_set && review.runner.simulated().is_some_and(|lock| client_settings::needs_timeout(lock, fault_free))
}

/// Avoids the work that the filters of `--faults` make unnecessary. `trials` are about to be added.
fn narrow_to_filters(review: &mut Review, trials: &mut Vec<Trial>) {
    let filters = &review.request.only;
    // If every filter matches a trial that is already planned, no follow-ups are needed.
    let known: Vec<&Trial> = review.entries.iter().map(|entry| &entry.trial).chain(trials.iter()).collect();
    if filters.iter().all(|filter| known.iter().any(|trial| matches_filter(&trial.id, filter))) {
        review.extent = ReviewExtent::Sweep;
    }
    // If every filter names a variation, only the trials that they vary have to run.
    if filters.iter().all(|filter| trials.iter().any(|trial| names_variation(&trial.id, filter))) {
        trials.retain(|trial| review.request.selects_variation_of(&trial.id));
    }
}

/// Returns an optional call that a filter names, but that the program's adapter does not declare.
fn undeclared_call_in_filters(request: &ReviewRequest, profile: &LockProfile) -> Option<&'static str> {
    if profile.is_simulated {
        return None;
    }
    let filter_parts: Vec<&str> = request.only.iter().flat_map(|filter| filter.split('/')).collect();
    profile.calls.undeclared().into_iter().find(|call| filter_parts.contains(call))
}

/// Adds the trials that the filters select, and those whose follow-ups the filters may select.
fn add(review: &mut Review, trials: Vec<Trial>) {
    for trial in trials {
        let may_have_follow_ups = review.extent > ReviewExtent::Sweep && !trial.is_search();
        let entry = Entry::new(trial, &review.request);
        if entry.is_selected || may_have_follow_ups {
            review.entries.push(entry);
        }
    }
}

/// Ends the review with an error if a filter matches none of the review's trials and none of `other_ids`.
fn reject_unknown_filter(review: &mut Review, other_ids: &[String]) {
    // A stopped review has not planned all of its trials.
    if review.is_stopped {
        return;
    }
    let own_ids = review.entries.iter().map(|entry| &entry.trial.id);
    let ids: Vec<&str> = own_ids.chain(other_ids).map(String::as_str).collect();
    let unknown = review.request.only.iter().find(|filter| !ids.iter().any(|id| matches_filter(id, filter)));
    review.error = unknown.map(|filter| errors::unknown_trial(filter, &ids));
}

/// In the review of a program, removes the trials that only a model gets, and records them for the report.
fn set_aside(review: &mut Review, trials: &mut Vec<Trial>) {
    if !review.runner.is_program() {
        return;
    }
    trials.retain(|trial| {
        let is_minor = trial.variation.is_some() && !budget::is_worth_running(trial);
        let Some(kind) = trial.model_only.or(is_minor.then_some(ModelOnly::MinorVariation)) else { return true };
        if review.request.selects(&trial.id) {
            review.model_only.entry(kind).or_default().push(trial.id.clone());
        }
        false
    });
}
