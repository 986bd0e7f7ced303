//! The *expected* faults of a design review: those in the user's scenario file.
//!
//! The review discards their triggers, and injects them at every moment into runs of two clients: the holder
//! ([`FAULTY_CLIENT`]) and a rival ([`HEALTHY_CLIENT`]).

use std::collections::BTreeSet;
use std::slice;

use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{Machine, MessageFault};
use locklab_scenario::{Fault, FaultKind, Scenario};
use locklab_sweep::{FAULTY_CLIENT, FailureMode, FaultFreeRun, HEALTHY_CLIENT};

use crate::placement::placements;

/// Faults that begin together.
type Incident = Vec<FaultKind>;

/// The faults in a scenario.
#[derive(Clone, Copy)]
pub(super) struct Expected<'a>(pub &'a Scenario);

impl Expected<'_> {
    /// Returns the scenario's longest pause of a whole client process. Pauses of only its task are ignored.
    pub fn pause(&self) -> Option<Span> {
        let pause = |kind: &FaultKind| match kind {
            FaultKind::Pause { worker_only: false, duration, .. } => *duration,
            _ => None,
        };
        self.fault_kinds().filter_map(pause).max()
    }

    /// Returns the largest jump of a clock that `is_wanted` selects.
    pub fn clock_jump(&self, is_wanted: impl Fn(Machine) -> bool) -> Option<Span> {
        let jump = |kind: &FaultKind| match kind {
            FaultKind::ClockJump { machine, by } if is_wanted(*machine) => Some(Span(by.unsigned_abs())),
            _ => None,
        };
        self.fault_kinds().filter_map(jump).max()
    }

    /// Returns the time that the faults take if they come one after the other.
    pub(super) fn total_duration(&self) -> Span {
        self.fault_kinds().filter_map(FaultKind::duration).fold(Span::ZERO, |total, duration| total + duration)
    }

    /// Returns the faults of each run that is derived from `fault_free`.
    ///
    /// Consecutive faults with the same trigger are one *incident*. Each incident is tried alone, and those that can
    /// hit one client are [placed](placements) independently of each other.
    pub(super) fn injections(&self, fault_free: &FaultFreeRun, lease: Span) -> Vec<Vec<Fault>> {
        let faults = &self.0.faults;
        let mut cases = Vec::from_iter(incidents(faults).into_iter().map(|incident| vec![incident]));
        cases.push(vec![retarget(faults, FAULTY_CLIENT)]);
        // A rival whose clock is ahead can take a valid lease for expired.
        let clocks = faults.iter().filter(|fault| matches!(fault.kind, FaultKind::ClockJump { .. }));
        cases.extend(clocks.map(|fault| vec![retarget(slice::from_ref(fault), HEALTHY_CLIENT)]));
        cases.extend(self.by_victim().map(|faults| incidents(&faults)));
        let tail = |incident: &Incident| incident.iter().map(|kind| slowdown_tail(kind, lease)).collect();
        cases.extend(Vec::from_iter(cases.iter().map(|case| case.iter().map(tail).collect())));

        let distinct = cases.iter().enumerate().filter(|(index, case)| !cases[..*index].contains(case));
        let at_each_point = |incident| fault_free.at_each_point(slice::from_ref(incident));
        distinct.flat_map(|(_, case)| placements(&Vec::from_iter(case.iter().map(at_each_point)))).collect()
    }

    /// Returns, for each client that a fault hits, its faults and those of the servers.
    fn by_victim(&self) -> impl Iterator<Item = Vec<Fault>> {
        let victim =
            |fault: &Fault| fault.kind.machines().into_iter().find(|machine| matches!(machine, Machine::Client(_)));
        let mut victims = BTreeSet::from_iter(self.0.faults.iter().map(victim));
        if victims.len() > 1 {
            victims.remove(&None);
        }
        victims.into_iter().map(move |client| {
            self.0.faults.iter().filter(|fault| [None, client].contains(&victim(fault))).cloned().collect()
        })
    }

    /// Chooses the start times and timeouts of the runs, by naming the failure modes to borrow them from. The faults of
    /// those modes are not injected.
    ///
    /// The default is `CrashServer`. If a request can hang, `DropReply` replaces it, because it has a request timeout.
    /// A partition between two servers adds `Failover`, which leaves time for a replica to be promoted.
    pub(super) fn timings(&self) -> Vec<FailureMode> {
        let can_hang = |kind: &FaultKind| {
            matches!(kind, FaultKind::Message { fault: MessageFault::Lost, .. } | FaultKind::SilentPartition { .. })
        };
        let splits_servers = |kind: &FaultKind| matches!(kind.machines()[..], [Machine::Node(_), Machine::Node(_)]);
        let usual = if self.fault_kinds().any(can_hang) { FailureMode::DropReply } else { FailureMode::CrashServer };
        [usual].into_iter().chain(self.fault_kinds().any(splits_servers).then_some(FailureMode::Failover)).collect()
    }

    /// Returns whether the scenario says that messages can arrive twice. If not, TCP is assumed to deliver them once.
    pub fn has_duplicates(&self) -> bool {
        let scenario = self.0;
        let is_duplicate =
            |fault: &Fault| matches!(fault.kind, FaultKind::Message { fault: MessageFault::Duplicated, .. });
        let mut links = scenario.network.links.iter().map(|(.., link)| link).chain([&scenario.network.default]);
        scenario.faults.iter().any(is_duplicate) || links.any(|link| link.duplicate_ppm > 0)
    }

    /// Returns whether a task or a process of the scenario hangs for good.
    pub fn has_hang(&self) -> bool {
        self.fault_kinds().any(|kind| matches!(kind, FaultKind::Pause { duration: None, .. }))
    }

    fn fault_kinds(&self) -> impl Iterator<Item = &FaultKind> {
        self.0.faults.iter().map(|fault| &fault.kind)
    }
}

fn incidents(faults: &[Fault]) -> Vec<Incident> {
    faults.chunk_by(|left, right| left.at == right.at).map(|group| retarget(group, FAULTY_CLIENT)).collect()
}

/// Returns what a run sees of a slowdown that began before it, and ends after `length`. Such a one can delay the holder
/// but not its successor. Other faults stay as they are.
fn slowdown_tail(kind: &FaultKind, length: Span) -> FaultKind {
    match *kind {
        FaultKind::Slow { machine, by, duration: Some(duration) } => {
            FaultKind::Slow { machine, by, duration: Some(duration.min(length)) }
        }
        _ => kind.clone(),
    }
}

/// Redirects the client faults to `client`. Drops duplicates, and faults whose target an earlier fault has crashed.
fn retarget(faults: &[Fault], client: ClientId) -> Incident {
    let mut kinds: Vec<FaultKind> = Vec::new();
    for kind in faults.iter().map(|fault| fault.kind.with_client(client)) {
        if !kinds.iter().any(|earlier| *earlier == kind || (earlier.is_crash() && earlier.target() == kind.target())) {
            kinds.push(kind);
        }
    }
    kinds
}
