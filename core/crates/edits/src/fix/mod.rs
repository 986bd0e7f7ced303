//! Finds the fix for one run, by simulating the run again with edits.
//!
//! The search starts with the repairs that remove a cause of this run, and adds other edits, fewest first
//! (`candidates`). It stops at the first design that cures the run (`trial`), also with other timing and with much
//! longer faults (`variations`). Smaller designs have failed by then, so each added edit is needed.
//!
//! A design review tries other faults and other rivals too, and may ask for more.

mod candidates;
mod relief;
mod trial;
mod variations;

use std::collections::BTreeSet;

use locklab_checker::Harm;
use locklab_explain::CauseKind;

pub use self::relief::relieve;
use self::trial::Trials;
pub use self::trial::{Cure, TrialRun, Weakness};
use crate::{DesignChange, Options, System};

/// How much more a cure may [cost](candidates::Candidate::cost) than another, if only that one has a [`Weakness`].
const MAX_EXTRA_COST: usize = 3;

/// Why a run has no fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoCure {
    /// An ordinary simulation of the scenario lacks the harm, so it cannot show that an edit helps.
    NotReproduced,
    /// The budget was used up.
    OutOfBudget,
    /// Every candidate failed.
    NoneWorks,
}

/// Returns the simplest edits with which a run of `system` has no harm. `harms` is what the run had.
///
/// # Errors
/// Says why none were found.
pub fn find(system: &System, harms: &BTreeSet<Harm>) -> Result<Cure, NoCure> {
    let mut trials = Trials::new(system).ok_or(NoCure::NotReproduced)?;
    if trials.is_exhausted() {
        return Err(NoCure::OutOfBudget);
    }
    if !harms.is_subset(&trials.before.harms()) {
        return Err(NoCure::NotReproduced);
    }
    let mut options = Options::new(system);
    if matches!(harms.first(), Some(Harm::HalfDone(_))) {
        options.retain(|change| !moves_commit(change, system));
    }
    let repairs = repairs_of_causes(&options, &mut trials);
    let mut cure = search(&options, &repairs, &mut trials);
    // A repair can stand in the way: a client that stops without the lock gets less done during an outage.
    if cure.is_none() && !repairs.is_empty() {
        cure = search(&options, &[], &mut trials);
    }
    cure.ok_or(if trials.is_exhausted() { NoCure::OutOfBudget } else { NoCure::NoneWorks })
}

/// Returns whether a change of lock makes the unlock commit, or stops it from doing so. The fault that interrupted an
/// operation would then only miss the gap between its effects.
fn moves_commit(change: &DesignChange, system: &System) -> bool {
    matches!(change, DesignChange::Lock(lock) if lock.is_transaction_scoped() != system.lock.is_transaction_scoped())
}

/// Returns the repairs that remove a cause of the run, either alone or after the earlier ones.
fn repairs_of_causes(options: &Options, trials: &mut Trials) -> Vec<DesignChange> {
    let causes = trials.before.causes();
    let mut remaining: BTreeSet<CauseKind> = causes.clone();
    let mut repairs: Vec<DesignChange> = Vec::new();
    for repair in &options.repairs {
        let extended = with_repair(options, &repairs, repair);
        let Some(together) = trials.repeat(&options.original.with(&extended)) else { continue };
        let left = together.causes();
        if !remaining.is_subset(&left)
            || trials.repeat(&options.original.with([repair])).is_some_and(|alone| !causes.is_subset(&alone.causes()))
        {
            remaining.retain(|cause| left.contains(cause));
            repairs = extended;
        }
    }
    repairs
}

/// Adds `repair` to `repairs`. A lock without an owner check cannot be renewed, so that takes the lock's repair too.
fn with_repair(options: &Options, repairs: &[DesignChange], repair: &DesignChange) -> Vec<DesignChange> {
    let mut repairs = [repairs, std::slice::from_ref(repair)].concat();
    if !options.original.with(&repairs).edit_ids().contains(&repair.id()) {
        repairs.extend(options.repairs.iter().find(|it| matches!(it, DesignChange::RepairLock)).cloned());
    }
    repairs
}

/// Returns the first cure with `repairs` that has no weakness, or else the first of all.
fn search(options: &Options, repairs: &[DesignChange], trials: &mut Trials) -> Option<Cure> {
    let mut fallback = None;
    let mut max_cost = usize::MAX;
    let choices = candidates::choices(options, repairs);
    for candidate in candidates::in_order(&choices, &options.original) {
        if trials.is_exhausted() || candidate.cost() > max_cost {
            break;
        }
        let Some(cure) = candidate.design(options, repairs).and_then(|design| trials.test(design)) else { continue };
        if cure.weakness.is_none() {
            return Some(cure);
        }
        max_cost = max_cost.min(candidate.cost() + MAX_EXTRA_COST);
        fallback.get_or_insert(cure);
    }
    fallback
}
