//! Gives a scenario another lock. Runs, searches, design reviews and the page all use [`Scenario::change_lock`].

mod adaptation;
pub use adaptation::{Adaptation, FaultChange};

mod data_faults;
mod server_map;
mod servers;

use locklab_history::time::Span;
use locklab_locks::LockSpec;

use crate::{LockSettings, Scenario};

/// How a scenario's new lock is set up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockSetup {
    /// With all the settings and servers of the scenario that the lock can use. This repeats an experiment.
    AsStated,
    /// As someone who adopts the lock would: with its own defaults, several nodes for a quorum, and no servers that it
    /// does not need. The keys and a stated timeout or wait belong to the application, and stay.
    Usual,
}

impl Scenario {
    /// Makes `lock` the scenario's lock, and returns what else had to change. The expectations are removed.
    ///
    /// The caller must show the adaptations. A run that passes without one of its faults has not survived that fault.
    ///
    /// ```
    /// use locklab_scenario::{Adaptation, LockSetup, library};
    ///
    /// let mut scenario = library::find("failover/before-replication").expect("a built-in scenario").scenario();
    /// let etcd = locklab_locks::find("etcd").expect("a built-in lock");
    /// let adaptations = scenario.change_lock(etcd, LockSetup::AsStated);
    /// assert_eq!(
    ///     Adaptation::describe_all(&adaptations).english(),
    ///     "the lock runs on etcd instead of redis, replica-1; \
    ///      the failover becomes a leader election in etcd, which loses no data"
    /// );
    /// ```
    pub fn change_lock(&mut self, lock: &LockSpec, setup: LockSetup) -> Vec<Adaptation> {
        let had_own_database = self.lock.spec().is_some_and(|old| data_faults::has_own_database(self, &old));
        let (mut adaptations, mut dropped) = match setup {
            LockSetup::AsStated => {
                (servers::keep_stated(self, lock), self.edit_lock_settings(|it| keep_usable_settings(it, lock)))
            }
            LockSetup::Usual => {
                (servers::use_usual(self, lock), self.edit_lock_settings(|it| reset_settings(it, lock)))
            }
        };
        if had_own_database && !data_faults::has_own_database(self, lock) {
            data_faults::follow_data(self, &mut adaptations);
        }
        dropped.extend(self.remove_waits_ignored_by(lock).then(|| "wait".to_owned()));
        adaptations.extend(dropped.into_iter().map(|key| Adaptation::SettingDropped { key }));
        self.expectations.clear();
        adaptations
    }
}

/// Keeps what is stated, and gives the rest the defaults of `lock`. Returns the keys that `lock` has no use for.
fn keep_usable_settings(settings: &mut LockSettings, lock: &LockSpec) -> Vec<String> {
    let (mut dropped, defaults) = (tuned_keys(settings), LockSettings::new(lock));
    (settings.kind, settings.definition) = (defaults.kind, defaults.definition);
    settings.extra.retain(|name, _| lock.parameter(name).is_ok());
    settings.use_defaults_of(lock);
    let ignored = lock.ignored_params();
    if ignored.contains(&"token") {
        (settings.token, settings.has_explicit_token) = (defaults.token, false);
    }
    if ignored.contains(&"backoff") {
        settings.backoff = defaults.backoff;
    }
    if ignored.contains(&"jitter") {
        (settings.jitter, settings.has_explicit_jitter) = (defaults.jitter, false);
    }
    let kept = tuned_keys(settings);
    dropped.retain(|key| !kept.contains(key));
    dropped
}

/// Gives everything but the keys and a stated timeout the defaults of `lock`. Returns the tuning that is lost.
fn reset_settings(settings: &mut LockSettings, lock: &LockSpec) -> Vec<String> {
    let old = std::mem::replace(settings, LockSettings::new(lock));
    (settings.keys, settings.sorts_keys) = (old.keys.clone(), old.sorts_keys);
    if old.connection.has_explicit_timeout {
        settings.timeout = old.timeout;
        settings.connection.has_explicit_timeout = true;
    }
    tuned_keys(&old)
}

/// Returns the stated keys of `[lock]` that tune a particular lock.
fn tuned_keys(settings: &LockSettings) -> Vec<String> {
    let (stated, connection) = (settings.stated(), settings.connection);
    let common = [
        ("retry", stated.retry.is_some()),
        ("backoff", settings.backoff > Span::ZERO),
        ("jitter", stated.jitter.is_some()),
        ("token", stated.token.is_some()),
        ("read_timeout", connection.read_timeout.is_some()),
        ("reconnects", connection.reconnects.is_some()),
        ("resends", connection.resends.is_some()),
        ("reconnect_delay", connection.reconnect_delay.is_some()),
    ];
    let common = common.into_iter().filter(|(_, is_stated)| *is_stated).map(|(key, _)| key.to_owned());
    common.chain(settings.extra.keys().cloned()).collect()
}
