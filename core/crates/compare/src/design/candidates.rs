//! The alternatives that a review shows, and the larger set in which it looks for a recommendation.
//!
//! Each is the *current* [`System`] (the one in the user's scenario file) with some [`DesignChange`]s: another lock,
//! other settings, or a *guard*, which is a [`Protection`] at the resource such as a version check.

use locklab_history::RenewalMargin;
use locklab_history::time::Span;
use locklab_locks::LockSpec;
use locklab_scenario::{Fault, FaultKind, ResourceStore};

use super::{DesignChange, MeasuredSystem, System};
use crate::Protection;

/// The locks that a review may recommend besides the user's, simplest first.
const OTHER_LOCKS: [&str; 5] = ["token-lua", RENEWING_LOCK, "redlock", "etcd", NO_LOCK];
/// The locks that a review shows unless the user names others.
const SHOWN_LOCKS: [&str; 2] = ["redlock", "etcd"];
/// The lock to propose if the work outlasts the lease, and the user's lock cannot renew it.
const RENEWING_LOCK: &str = "watchdog";
/// A row lock, which needs no additional server if the data is in a SQL database.
const ROW_LOCK: &str = "for-update";
const NO_LOCK: &str = "none";

/// An alternative that the user asked for.
#[derive(Clone, Debug)]
pub struct Alternative {
    /// The lock.
    pub lock: LockSpec,
    /// The protection, or `None` to keep the one in the scenario file.
    pub protection: Option<Protection>,
}

/// The changes that can be made to the current system.
pub(super) struct Options<'a> {
    current: &'a MeasuredSystem,
    /// The alternatives that the user named.
    listed: &'a [Alternative],
    guards: Vec<Protection>,
    /// The changes that make the lease last longer: turning on renewal, and then raising the TTL.
    lease_changes: Vec<DesignChange>,
}

impl<'a> Options<'a> {
    pub fn new(current: &'a MeasuredSystem, listed: &'a [Alternative]) -> Options<'a> {
        let mut guards = current.system.possible_guards();
        // A guard that the user names is possible too, unless the file has its own list.
        if current.system.updated_resources().iter().all(|resource| resource.possible_guards.is_none()) {
            guards.extend(listed.iter().filter_map(|alternative| alternative.protection));
        }
        guards.retain(|guard| *guard != Protection::Nothing);
        let lease_changes = renewal_setting(current).into_iter().chain(longer_ttl(current)).collect();
        Options { current, listed, guards, lease_changes }
    }

    /// Returns the alternatives to show beside the current system. They may include duplicates.
    pub fn shown(&self) -> Vec<System> {
        let system = &self.current.system;
        if !self.listed.is_empty() {
            let changes = |Alternative { lock, protection }: &Alternative| {
                [Some(DesignChange::Lock(Box::new(lock.clone()))), protection.map(DesignChange::Guard)]
            };
            return self.listed.iter().map(|listed| system.with(changes(listed).iter().flatten())).collect();
        }
        // By default, show the simplest guard, the fixes for a short lease, other locks, and a guard without a lock.
        let mut shown = Vec::new();
        if system.protection() == Protection::Nothing {
            shown.extend(self.with_each_guard(system).next());
        }
        if self.current.is_lease_too_short() {
            let can_renew = self.lease_changes.iter().any(|change| matches!(change, DesignChange::Renewal(_)));
            shown.extend(self.lease_changes.iter().map(|change| system.with([change])));
            if !can_renew {
                let renewing = renewing_variant(self.current).unwrap_or_else(|| switch_to(RENEWING_LOCK));
                shown.push(system.with([&renewing]));
            }
        }
        shown.extend(SHOWN_LOCKS.map(|name| system.with([&switch_to(name)])));
        let unlocked = system.with([&switch_to(NO_LOCK)]);
        match unlocked.protection() {
            Protection::Nothing => shown.extend(self.with_each_guard(&unlocked).next()),
            _ => shown.push(unlocked),
        }
        shown
    }

    /// Returns every combination of a lock, a guard and settings, smallest change first.
    pub fn all(&self) -> Vec<System> {
        let system = &self.current.system;
        let listed = self.listed.iter().map(|listed| DesignChange::Lock(Box::new(listed.lock.clone())));
        let row_lock = system.scenario.stores_in(ResourceStore::Database).then_some(ROW_LOCK);
        let built_in = row_lock.into_iter().chain(OTHER_LOCKS).map(switch_to);
        let locks = listed.chain(renewing_variant(self.current)).chain(built_in);

        // Each step adds variants of the systems so far.
        let mut all = vec![system.clone()];
        all.extend(locks.map(|change| system.with([&change])));
        all.extend(all.iter().flat_map(|system| self.with_each_guard(system)).collect::<Vec<System>>());
        all.extend(with_each(&all, &self.lease_changes));
        // An optional setting may itself be the flaw, so try the current lock with each setting at its default.
        for key in system.scenario.application_settings() {
            let reset = system.with([&DesignChange::Reset(key)]);
            all.extend(self.with_each_guard(&reset).chain([reset.clone()]));
        }
        if system.is_job() {
            all.extend(with_each(&all, &[DesignChange::SkipIfDone]));
        }
        // Never recommend moving the data out of the lock's Redis. That would only seem safer, because the failures of
        // a separate data server are not modelled.
        all.retain(|candidate| !candidate.has_left_redis(system));
        all.sort_by_key(|system| (system.change_size(), system.changes.len()));
        all
    }

    /// Returns `system` with each possible guard that its lock supports.
    fn with_each_guard(&self, system: &System) -> impl Iterator<Item = System> {
        let supported = self.guards.iter().filter(|guard| guard.check(&system.lock).is_ok());
        supported.map(|guard| system.with([&DesignChange::Guard(*guard)]))
    }
}

impl System {
    /// Returns whether the data of `original` was in the lock's Redis, and this system keeps it elsewhere.
    pub fn has_left_redis(&self, original: &System) -> bool {
        let is_in_redis = |system: &System| system.scenario.stores_in(ResourceStore::Redis);
        is_in_redis(original) && !is_in_redis(self)
    }
}

/// Returns the change to the built-in lock of this name.
fn switch_to(name: &str) -> DesignChange {
    DesignChange::Lock(Box::new(locklab_locks::lookup(name).expect("a built-in lock").clone()))
}

/// Returns each of `systems` with each one of `changes`.
fn with_each(systems: &[System], changes: &[DesignChange]) -> Vec<System> {
    systems.iter().flat_map(|system| changes.iter().map(|change| system.with([change]))).collect()
}

/// If the lease is too short, looks for a lock parameter whose removal turns on renewal, such as a fixed lease time.
fn renewal_setting(current: &MeasuredSystem) -> Option<DesignChange> {
    if !current.is_lease_too_short() {
        return None;
    }
    let parameters = current.system.scenario.lock.extra.keys();
    parameters.cloned().map(DesignChange::Renewal).find(|change| renews(&current.system, change))
}

/// If the lease is too short, looks for a variant of the current lock that renews its lease. A variant's name starts
/// with that of the lock, as `shedlock-keep-alive` does with `shedlock`.
fn renewing_variant(current: &MeasuredSystem) -> Option<DesignChange> {
    if !current.is_lease_too_short() {
        return None;
    }
    let prefix = format!("{}-", current.system.lock.name);
    let variants = locklab_locks::all_specs().iter().filter(|lock| lock.name.starts_with(&prefix));
    variants.map(|variant| switch_to(&variant.name)).find(|change| renews(&current.system, change))
}

/// Returns whether the changed system has a watchdog, and the lease does not run out in spite of it.
fn renews(system: &System, change: &DesignChange) -> bool {
    let margins = MeasuredSystem::new(system.with([change])).ok().and_then(|measured| measured.margins);
    margins.is_some_and(|margins| margins.renewal != RenewalMargin::Absent)
}

/// Proposes a TTL of 2 × (critical section + longest fault in the scenario), if that exceeds the current TTL. It is
/// rounded up to whole hours, minutes, tens of seconds or seconds, depending on its size.
fn longer_ttl(current: &MeasuredSystem) -> Option<DesignChange> {
    let system = &current.system;
    // How much of a lease a fault can use up. A crashed client has stopped working, so it needs no longer lease.
    let lost_time = |Fault { kind, .. }: &Fault| match kind {
        FaultKind::ClockJump { by, .. } => Some(Span(by.unsigned_abs())),
        FaultKind::Slow { by, .. } => Some(*by),
        FaultKind::Crash { .. } => None,
        kind => kind.duration(),
    };
    let needed = current.longest_hold + system.scenario.faults.iter().filter_map(lost_time).max().unwrap_or_default();
    let wanted = needed + needed;
    let units = [3_600, 60, 10, 1].map(Span::from_secs);
    let unit = units.into_iter().find(|unit| *unit <= needed).unwrap_or(Span::from_secs(1));
    (wanted > system.ttl()).then(|| DesignChange::Ttl(Span(wanted.0.div_ceil(unit.0) * unit.0)))
}
