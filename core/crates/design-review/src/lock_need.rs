//! Asks whether the data needs the lock, by a search with an [unreliable](LockSpec::unreliable) stand-in for it.
//!
//! The stand-in can do all that the real lock can, under any number of faults of its service. A design that withstands
//! it needs no search of those faults. Its other searches use the stand-in too, because leases, renewals and polls make
//! most of the states.

use locklab_checker::{Harm, Property};
use locklab_edits::System;
use locklab_edits::role::roles;
use locklab_locks::{LockSpec, Unreliability};
use locklab_scenario::{ResourceStore, Scenario, Topology};
use locklab_simulator::FaultClass;

use super::attack::Attack;
use super::crowd::Crowd;
use super::judgement::judge_only;
use super::model_check::{Checked, IsStopped, ModelCheck, without_lock_servers};
use super::subject::MeasuredSystem;

/// The faults that reach an application only through its lock, unless the lock's server has data too.
const FAULTS_OF_THE_LOCK: [FaultClass; 9] = [
    FaultClass::Failover,
    FaultClass::CrashServer,
    FaultClass::CrashDataLoss,
    FaultClass::Partition,
    FaultClass::PartitionSilent,
    FaultClass::PauseRenewal,
    FaultClass::Evict,
    FaultClass::FlushScripts,
    FaultClass::RefuseWrites,
];

/// Whether a design needs its lock, if nothing else fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockNeed {
    /// No failure of the lock does harm, apart from requests that fail or wait.
    Unneeded,
    /// Two clients that hold the lock together can do this harm.
    Against(Harm),
    /// Neither was shown.
    Unknown,
}

impl MeasuredSystem {
    /// Finds out whether the design needs its lock, in two searches of at most `max_states` each.
    pub fn lock_need(&self, max_states: usize, is_stopped: IsStopped) -> LockNeed {
        let system = &self.system;
        if system.scenario.resources.iter().any(|it| it.guard_for(&system.lock).checks_tokens()) {
            return LockNeed::Unknown;
        }
        let lock = &system.lock.unreliable(Unreliability::Overlap);
        let properties = &Vec::from_iter(Harm::properties().chain([Property::NoOutdatedRead]));
        let overlap = ModelCheck { measured: self, lock, attack: Attack::NoFault, properties, max_states };
        match overlap.run(is_stopped) {
            Checked::Confirmed => {}
            Checked::CutShort => return LockNeed::Unknown,
            Checked::Refuted(trial) => {
                return trial.outcome.harms.first().map_or(LockNeed::Unknown, |harm| LockNeed::Against(*harm));
            }
        }
        if let Some(need) = need_in_crowd(&System {
            lock: lock.clone(),
            scenario: without_lock_servers(system.scenario.clone()),
            ..system.clone()
        }) {
            return need;
        }
        match !shares_server_with_data(system) && overlap.holds_if_lock_fails(is_stopped) {
            true => LockNeed::Unneeded,
            false => LockNeed::Unknown,
        }
    }
}

impl ModelCheck<'_> {
    /// Returns whether the design withstands the attack while its lock fails in every way. The lock must issue no
    /// tokens that are used, and its server must have no data.
    pub fn holds_if_lock_fails(self, is_stopped: IsStopped) -> bool {
        let mut classes =
            self.attack.options(self.measured).into_iter().flat_map(|it| Vec::from_iter(it.budget.iter()));
        if classes.any(|(class, _)| FAULTS_OF_THE_LOCK.contains(&class)) {
            return true;
        }
        // No design does its job if the lock turns everybody away. The runs with the real lock judge missed runs.
        let properties = &Vec::from_iter(self.properties.iter().copied().filter(|it| *it != Property::NoMissedRun));
        let lock = &worst_stand_in(&self.measured.system);
        matches!(ModelCheck { lock, properties, ..self }.run(is_stopped), Checked::Confirmed)
    }
}

fn worst_stand_in(System { lock, scenario, .. }: &System) -> LockSpec {
    match lock.reports_loss(&scenario.lock.extra) {
        true => lock.unreliable(Unreliability::ReportedLoss),
        false => lock.unreliable(Unreliability::FailedCalls),
    }
}

/// Runs all of the file's clients with a lock that excludes nobody, and returns `None` if that does no harm.
///
/// A search has two clients. Four can use up the three attempts of one that has already made its call.
fn need_in_crowd(system: &System) -> Option<LockNeed> {
    let as_written = Scenario { faults: Vec::new(), ..system.scenario.clone() };
    let rushes = roles(system).into_iter().map(|role| Crowd::Rush(role.id).scenario(system));
    [as_written].into_iter().chain(rushes).find_map(|scenario| {
        let Ok(history) = system.simulate(&scenario) else { return Some(LockNeed::Unknown) };
        let outcome = judge_only(&history, &|harm| !matches!(harm, Harm::FailedRequest | Harm::MissedRun));
        let harm = outcome.harms.first().copied();
        harm.map(LockNeed::Against).or(outcome.outdated_read.is_some().then_some(LockNeed::Unknown))
    })
}

fn shares_server_with_data(system: &System) -> bool {
    system.scenario.stores_in(ResourceStore::Redis)
        || (system.scenario.stores_in(ResourceStore::Database) && system.topology() == Topology::Database)
}
