//! The changes that turn the [`System`] in a scenario file into an alternative design, such as a longer TTL.

use locklab_history::time::Span;
use locklab_history::{ClientStep, Guard};
use locklab_locks::{LockParameter, LockSpec};
use locklab_scenario::{LockSettings, ResourceStore};
use serde::{Deserialize, Serialize};

use super::{System, carry_over};
use crate::Protection;

/// One difference from the system in the file.
#[derive(Clone, Debug)]
pub enum DesignChange {
    /// Clients check under the lock whether the job is already done, and skip it if so.
    SkipIfDone,
    /// The lock parameter of this name is removed, which lets the watchdog renew the lease.
    Renewal(String),
    /// The setting of this name returns to its default, for the lock and for every client.
    Reset(String),
    /// The lease is longer.
    Ttl(Span),
    /// The resource has this protection.
    Guard(Protection),
    /// The lock is replaced, possibly by `none`.
    Lock(Box<LockSpec>),
}

/// The effort that a change takes, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeSize {
    /// Nothing changes.
    None,
    /// A setting of the lock or of its clients.
    Setting,
    /// A guard at the resource.
    Guard,
    /// Another lock.
    Lock,
    /// No lock at all.
    NoLock,
}

impl DesignChange {
    pub(super) fn size(&self) -> ChangeSize {
        match self {
            DesignChange::SkipIfDone | DesignChange::Renewal(_) | DesignChange::Reset(_) | DesignChange::Ttl(_) => {
                ChangeSize::Setting
            }
            DesignChange::Guard(_) => ChangeSize::Guard,
            DesignChange::Lock(lock) if lock.is_no_op() => ChangeSize::NoLock,
            DesignChange::Lock(_) => ChangeSize::Lock,
        }
    }

    /// Returns a label such as `ttl=30s` for the system's name, or `None` if the change is not to a setting.
    pub(super) fn setting_label(&self) -> Option<String> {
        match self {
            DesignChange::SkipIfDone => Some("skip_if_done".to_owned()),
            DesignChange::Renewal(key) | DesignChange::Reset(key) => Some(format!("no {key}")),
            DesignChange::Ttl(ttl) => Some(format!("ttl={ttl}")),
            DesignChange::Guard(_) | DesignChange::Lock(_) => None,
        }
    }
}

impl System {
    /// Applies `changes` to a copy, and records those that had an effect. A change of the lock must come first.
    pub fn with<'c>(&self, changes: impl IntoIterator<Item = &'c DesignChange>) -> System {
        let mut system = self.clone();
        for change in changes {
            let before = system.scenario.clone();
            system.apply(change);
            if system.scenario != before {
                system.changes.push(change.clone());
            }
        }
        system
    }

    fn apply(&mut self, change: &DesignChange) {
        match change {
            DesignChange::SkipIfDone => {
                let readers =
                    self.scenario.clients.iter_mut().filter(|client| client.steps.iter().any(|step| step.is_read()));
                readers.for_each(|client| client.skip_if_done = true);
            }
            DesignChange::Renewal(key) | DesignChange::Reset(key) => {
                self.scenario = self.scenario.without_application_setting(key)
            }
            DesignChange::Ttl(ttl) if self.lock.has_lease && !self.lock.is_no_op() => self.set_ttl(*ttl),
            DesignChange::Guard(protection) => self.set_protection(*protection),
            DesignChange::Lock(lock) if (&lock.name, &lock.source) != (&self.lock.name, &self.lock.source) => {
                self.set_lock(lock)
            }
            DesignChange::Ttl(_) | DesignChange::Lock(_) => {}
        }
    }

    /// Sets the TTL in the lock's settings and parameters, and raises any shorter TTL in a `lock` or `extend` step.
    fn set_ttl(&mut self, ttl: Span) {
        let settings = &mut self.scenario.lock;
        let explicit_leases = settings.extra.iter_mut().filter(|(name, _)| *name == LockSpec::EXPLICIT_LEASE);
        explicit_leases.for_each(|(_, value)| *value = LockParameter::Span(ttl));
        settings.ttl = ttl;
        for step in self.scenario.clients.iter_mut().flat_map(|client| &mut client.steps) {
            if let ClientStep::Lock { ttl: Some(per_call), .. } | ClientStep::Extend { ttl: Some(per_call), .. } = step
            {
                *per_call = ttl.max(*per_call);
            }
        }
    }

    /// Replaces the lock. The keys, the TTL and an explicit timeout are kept, and the other lock settings take the new
    /// lock's defaults. The guard is kept too, unless it needs fencing tokens that the new lock does not issue.
    fn set_lock(&mut self, lock: &LockSpec) {
        let old = self.clone();
        let scenario = &mut self.scenario;
        scenario.lock = LockSettings { keys: old.scenario.lock.keys.clone(), ..LockSettings::new(lock) };
        if lock.has_lease {
            scenario.lock.ttl = lock.nearest_ttl(old.ttl());
        }
        if old.scenario.lock.connection.has_explicit_timeout {
            scenario.lock.timeout = old.scenario.lock.timeout;
            scenario.lock.connection.has_explicit_timeout = true;
        }
        for resource in &mut scenario.resources {
            if resource.guard == Some(Guard::Fencing) && !lock.guarantees.fencing {
                Protection::Nothing.configure(resource);
            }
        }
        // Remove the TTLs from `lock` steps, because not every lock accepts them. `old.ttl()` above was the shortest.
        for step in scenario.clients.iter_mut().flat_map(|client| &mut client.steps) {
            if let ClientStep::Lock { ttl, .. } = step {
                *ttl = None;
            }
        }
        // If the system had no lock, wrap the steps of its clients in `lock` and `unlock`.
        if old.lock.is_no_op() {
            let uses_lock = |step: &ClientStep| step.slot().is_some();
            for client in scenario.clients.iter_mut().filter(|client| !client.steps.iter().any(uses_lock)) {
                client.steps = [&[ClientStep::lock(0)], &client.steps[..], &[ClientStep::unlock(0)]].concat();
                client.locks = carry_over::lock_of(client, &old.scenario);
            }
        }
        self.lock = lock.clone();
        carry_over::servers(&old, self);
        // If the lock leaves the Redis that also holds the data, that Redis becomes a separate data server.
        let has_redis = self.topology().is_one_redis();
        for resource in &mut self.scenario.resources {
            if resource.stored_in == ResourceStore::Redis && !has_redis {
                resource.stored_in = ResourceStore::Separate;
            }
        }
    }
}
