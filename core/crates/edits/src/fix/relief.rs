//! Finds the fix for a [`Setback`], by simulating the run again with edits.

use std::mem::discriminant;

use locklab_checker::{Absence, Setback};
use locklab_history::time::Span;

use super::trial::{Cure, Trials};
use crate::{DesignChange, Options, System, lease};

/// The lease that replaces a long one. It is Redisson's default.
const SHORT_LEASE: Span = Span::from_secs(30);

/// Returns edits with which a run of `system` has a smaller setback or none, and violates nothing new.
pub fn relieve(system: &System, setback: Setback) -> Option<Cure> {
    let candidates = candidates(system, setback);
    if candidates.is_empty() {
        return None;
    }
    let mut trials = Trials::new(system).filter(|trials| !trials.is_exhausted())?;
    let before = trials.before.report.setback(&trials.before.history)?;
    if discriminant(&before) != discriminant(&setback) {
        return None;
    }
    let options = Options::new(system);
    let designs = candidates.iter().map(|edits| system.with(edits));
    designs.filter(|design| !design.changes.is_empty() && options.allows(design)).find_map(|design| {
        let cure = trials.test(design)?;
        let report = &cure.run.report;
        let is_safe = report.violated().all(|property| trials.before.report.verdict(property).is_violated());
        let is_relieved = report.setback(&cure.run.history).is_none_or(|after| is_much_smaller(after, before));
        (is_safe && is_relieved).then_some(Cure { weakness: None, ..cure })
    })
}

fn candidates(system: &System, setback: Setback) -> Vec<Vec<DesignChange>> {
    match setback {
        Setback::Failed { .. } => vec![
            vec![DesignChange::RetryInNewTransaction],
            vec![DesignChange::RowOrder],
            vec![DesignChange::Reset("write_attempts".to_owned())],
        ],
        Setback::NearMiss { .. } => Vec::from_iter(with_renewal(system)),
        Setback::Skipped { .. } | Setback::LongWait { .. } => {
            // A holder that is alive may still write, or may keep its key on purpose.
            let is_dead = setback.idle_lease().is_some_and(|lease| lease.absence == Absence::Crashed);
            if !is_dead || system.ttl() <= SHORT_LEASE {
                return Vec::new();
            }
            Vec::from_iter(with_renewal(system).map(|edits| [vec![DesignChange::Ttl(SHORT_LEASE)], edits].concat()))
        }
    }
}

/// Returns the edits after which the lease is renewed, if that is possible. It may take an owner check first.
fn with_renewal(system: &System) -> Option<Vec<DesignChange>> {
    if !system.has_fixed_lease() {
        return Some(Vec::new());
    }
    let renewal = lease::renewal(&system.with([&DesignChange::RepairLock]))?;
    Some(vec![DesignChange::RepairLock, renewal])
}

/// Returns whether at most half of the setback is left.
fn is_much_smaller(after: Setback, before: Setback) -> bool {
    match (after, before) {
        (Setback::Skipped { skipped: left, .. }, Setback::Skipped { skipped, .. }) => left + left <= skipped,
        (Setback::LongWait { waited: left, .. }, Setback::LongWait { waited, .. }) => left + left <= waited,
        (Setback::LongWait { .. }, Setback::Skipped { .. }) => true,
        _ => false,
    }
}
