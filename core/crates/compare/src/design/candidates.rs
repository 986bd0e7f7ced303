//! The alternatives that a review shows, and the larger set in which it looks for a recommendation.
//!
//! Each is the user's *current* system with some [`DesignChange`]s: another lock, a guard or other settings.

use locklab_history::time::Span;
use locklab_history::{ClientStep, RenewalMargin};
use locklab_locks::LockSpec;
use locklab_scenario::{Fault, FaultKind, ResourceStore};

use super::{DesignChange, MeasuredSystem, System};
use crate::Protection;

/// The locks that a review may recommend besides the user's, simplest first.
const OTHER_LOCKS: [&str; 5] = ["token-lua", RENEWED_LOCK, "redlock", "etcd", NO_LOCK];
/// The locks that a review shows unless the user names others.
const SHOWN_LOCKS: [&str; 2] = ["redlock", "etcd"];
/// The lock for work that outlasts a lease, if the user's cannot renew.
const RENEWED_LOCK: &str = "watchdog";
/// The lock that data in a SQL database can have without another server.
const ROW_LOCK: &str = "for-update";
const NO_LOCK: &str = "none";

/// An alternative that the user asked for.
#[derive(Clone, Debug)]
pub struct Alternative {
    /// The lock.
    pub lock: LockSpec,
    /// The protection, or `None` to keep the file's.
    pub protection: Option<Protection>,
}

/// The changes that can be made to the current system.
pub(super) struct Options<'a> {
    current: &'a MeasuredSystem,
    /// The alternatives that the user named.
    listed: &'a [Alternative],
    guards: Vec<Protection>,
    /// The ways to make the lease last: renewal first, and then a longer TTL.
    leases: Vec<DesignChange>,
}

impl<'a> Options<'a> {
    pub fn new(current: &'a MeasuredSystem, listed: &'a [Alternative]) -> Options<'a> {
        let mut guards = current.system.possible_guards();
        // A guard that the user names is possible too, unless the file has its own list.
        if current.system.scenario.resource.possible_guards.is_none() {
            guards.extend(listed.iter().filter_map(|alternative| alternative.protection));
        }
        guards.retain(|guard| *guard != Protection::Nothing);
        let leases = renewal(current).into_iter().chain(longer_ttl(current)).collect();
        Options { current, listed, guards, leases }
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
        let mut shown = Vec::new();
        if system.protection() == Protection::Nothing {
            shown.extend(self.guarded(system).next());
        }
        if self.current.is_lease_too_short() {
            let can_renew = self.leases.iter().any(|change| matches!(change, DesignChange::Renewal(_)));
            shown.extend(self.leases.iter().map(|change| system.with([change])));
            let renewed = renewed_lock(self.current).unwrap_or_else(|| lock(RENEWED_LOCK));
            shown.extend((!can_renew).then(|| system.with([&renewed])));
        }
        shown.extend(SHOWN_LOCKS.map(|name| system.with([&lock(name)])));
        let unlocked = system.with([&lock(NO_LOCK)]);
        match unlocked.protection() {
            Protection::Nothing => shown.extend(self.guarded(&unlocked).next()),
            _ => shown.push(unlocked),
        }
        shown
    }

    /// Returns every combination of a lock, a guard and settings, smallest change first.
    pub fn all(&self) -> Vec<System> {
        let system = &self.current.system;
        let listed = self.listed.iter().map(|listed| DesignChange::Lock(Box::new(listed.lock.clone())));
        let row_lock = (system.scenario.resource.stored_in == ResourceStore::Database).then_some(ROW_LOCK);
        let locks = listed.chain(renewed_lock(self.current)).chain(row_lock.into_iter().chain(OTHER_LOCKS).map(lock));

        // Each step adds variants of the systems so far.
        let mut all = vec![system.clone()];
        all.extend(locks.map(|change| system.with([&change])));
        all.extend(all.iter().flat_map(|system| self.guarded(system)).collect::<Vec<System>>());
        all.extend(with_each(&all, &self.leases));
        for key in system.scenario.application_settings() {
            let reset = system.with([&DesignChange::Reset(key)]);
            all.extend(self.guarded(&reset).chain([reset.clone()]));
        }
        if system.is_job() {
            all.extend(with_each(&all, &[DesignChange::SkipIfDone]));
        }
        // Data that leaves the lock's Redis only seems safer, because the failures of its own server are not modelled.
        all.retain(|candidate| !candidate.has_left_redis(system));
        all.sort_by_key(|system| (system.change_size(), system.changes.len()));
        all
    }

    /// Returns `system` with each possible guard that its lock supports.
    fn guarded(&self, system: &System) -> impl Iterator<Item = System> {
        let supported = self.guards.iter().filter(|guard| guard.check(&system.lock).is_ok());
        supported.map(|guard| system.with([&DesignChange::Guard(*guard)]))
    }
}

impl System {
    /// Returns whether the data of `original` was in the lock's Redis, and this system keeps it elsewhere.
    pub fn has_left_redis(&self, original: &System) -> bool {
        let is_in_redis = |system: &System| system.scenario.resource.stored_in == ResourceStore::Redis;
        is_in_redis(original) && !is_in_redis(self)
    }

    /// Returns the guards that the file lists or, if it has no list, those that suit its resource, simplest first.
    pub fn possible_guards(&self) -> Vec<Protection> {
        let resource = &self.scenario.resource;
        match &resource.possible_guards {
            Some(guards) => guards.iter().copied().map(Protection::from).collect(),
            // The clients only call a third party, to which no guard can be added.
            None if !self.has_step(ClientStep::Write) && !self.has_step(ClientStep::Atomic) => Vec::new(),
            None if resource.stored_in == ResourceStore::Redis => vec![Protection::Script],
            None if self.is_job() => vec![Protection::UniqueKey, Protection::Version, Protection::Fencing],
            None => vec![Protection::Version, Protection::Fencing],
        }
    }
}

fn lock(name: &str) -> DesignChange {
    DesignChange::Lock(Box::new(locklab_locks::lookup(name).expect("a built-in lock").clone()))
}

/// Returns each of `systems` with each one of `changes`.
fn with_each(systems: &[System], changes: &[DesignChange]) -> Vec<System> {
    systems.iter().flat_map(|system| changes.iter().map(|change| system.with([change]))).collect()
}

/// If the lease is too short, looks for a lock parameter whose removal turns on the watchdog.
fn renewal(current: &MeasuredSystem) -> Option<DesignChange> {
    if !current.is_lease_too_short() {
        return None;
    }
    let parameters = current.system.scenario.lock.extra.keys();
    parameters.cloned().map(DesignChange::Renewal).find(|change| renews(&current.system, change))
}

/// If the lease is too short, looks for a variant of the same library that renews it. The registry names a variant
/// after its library, as in `shedlock-keep-alive`.
fn renewed_lock(current: &MeasuredSystem) -> Option<DesignChange> {
    if !current.is_lease_too_short() {
        return None;
    }
    let prefix = format!("{}-", current.system.lock.name);
    let variants = locklab_locks::all_specs().iter().filter(|lock| lock.name.starts_with(&prefix));
    variants.map(|variant| lock(&variant.name)).find(|change| renews(&current.system, change))
}

fn renews(system: &System, change: &DesignChange) -> bool {
    let margins = MeasuredSystem::new(system.with([change])).ok().and_then(|measured| measured.margins);
    margins.is_some_and(|margins| margins.renewal != RenewalMargin::Absent)
}

/// Proposes a TTL of 2 × (critical section + longest fault in the scenario), if that exceeds the current TTL. It is
/// rounded up to whole hours, minutes, tens of seconds or seconds, depending on its size.
fn longer_ttl(current: &MeasuredSystem) -> Option<DesignChange> {
    let system = &current.system;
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
