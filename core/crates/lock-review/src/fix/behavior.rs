//! Checks that a fix keeps what an application relies on: the results of its lock calls, and the keys they write.
//!
//! The original and the edited lock each run a few fixed trials, called *probes*, and their runs are compared.
//! The *target* is the finding that the edit is meant to remove.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

use locklab_checker::Property;
use locklab_explain::CauseKind;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{NodeId, RecordValue};
use locklab_history::{ClientEvent, EventKind, LockEvent, Phase, WriteError};
use locklab_scenario::{FaultKind, FaultTime, MessageDirection, Milestone};
use locklab_simulator::planner::faults;

use crate::client::{HOLDER, WAITER};
use crate::evidence::CheckedHistory;
use crate::report::Finding;
use crate::runner::Runner;
use crate::settings::ReviewSettings;
use crate::timing::SHORT_WORK;
use crate::trial::Trial;
use crate::workloads;

/// The findings in which a call returns the wrong result, so that a fix has to change that result.
const WRONG_RESULTS: [CauseKind; 8] = [
    CauseKind::Overwrite,
    CauseKind::SharedToken,
    CauseKind::FalseSuccess,
    CauseKind::OwnKey,
    CauseKind::IneffectiveRelease,
    CauseKind::IneffectiveRenewal,
    CauseKind::RenewalNotRetried,
    CauseKind::UnreportedLoss,
];

/// A lock's run in each probe. The first probe has one client and no fault.
pub(super) struct Behavior(Vec<Probe>);

struct Probe {
    /// The operation whose results are compared.
    operation: Phase,
    /// Whether the holder acquires the lock again while it holds it.
    reenters: bool,
    /// `None` if the trial gave no verdict, for example because its fault never triggered.
    run: Option<CheckedHistory>,
}

/// A change to a key.
#[derive(PartialEq)]
struct Write<'a> {
    operation: Phase,
    key: &'a str,
    /// `None` if the key was deleted.
    key_type: Option<Discriminant<RecordValue>>,
}

impl Behavior {
    pub fn observe(runner: &Runner, settings: ReviewSettings) -> Behavior {
        let mut probes = Vec::new();
        for (operation, trial) in probe_trials(settings, runner.extends_manually()) {
            let run = runner.run(&trial, &mut |_| None).ok().and_then(|mut run| run.histories.pop());
            probes.push(Probe { operation, reenters: trial.client(HOLDER).reenters, run });
        }
        Behavior(probes)
    }

    /// Returns whether the edited lock can lock and unlock, and differs from `original` only as `target` requires.
    pub fn preserves(&self, original: &Behavior, target: &Finding) -> bool {
        let Some(alone) = &self.0[0].run else { return false };
        let completes_cycle =
            results(alone, Phase::Acquire) == ["acquired"] && results(alone, Phase::Release) == ["released"];
        completes_cycle && self.0.iter().zip(&original.0).all(|(new, old)| new.preserves(old, target))
    }
}

impl Probe {
    /// Returns whether the edited lock behaves like `original` in this probe, except as the fix for `target` requires.
    fn preserves(&self, original: &Probe, target: &Finding) -> bool {
        let Some(new) = &self.run else { return original.run.is_none() };
        let is_fault_free = new.scenario.faults.is_empty();
        if is_fault_free && has_error_reply(new) {
            return false;
        }
        let Some(old) = &original.run else { return true };
        // In a plain acquire (no fault, no long work, no reentry), the edit must not violate a property that held.
        let is_plain_acquire = is_fault_free && self.operation == Phase::Acquire && !self.reenters;
        let does_new_harm = Property::ALL.iter().any(|property| {
            new.report.verdict(*property).is_violated() && !old.report.verdict(*property).is_violated()
        });
        if is_plain_acquire && does_new_harm {
            return false;
        }
        let shows_target = old.causes.iter().any(|cause| cause.kind == target.id);
        let may_differ = if WRONG_RESULTS.contains(&target.id) {
            // The old results were wrong wherever the target showed. A broken acquire may also have made the lock seem
            // reentrant, by admitting everybody, so the fixed lock may refuse a nested acquire.
            shows_target || (self.reenters && target.operation == Phase::Acquire)
        } else {
            // Any other fix may change results only where the target showed and a holder outlived its lease.
            shows_target && old.report.verdict(Property::NoOverrun).is_violated()
        };
        let keeps_results = may_differ || results(new, self.operation) == results(old, self.operation);
        let keeps_waiting = may_differ || !is_plain_acquire || refusal_times(new) == refusal_times(old);
        // Writes are compared only without a fault.
        keeps_results && keeps_waiting && (!is_fault_free || self.keeps_writes(&writes(old), &writes(new)))
    }

    /// Returns whether the edited lock still makes the `old` writes that matter, and writes no other key.
    fn keeps_writes(&self, old: &[Write<'_>], new: &[Write<'_>]) -> bool {
        let is_renewal_probe = self.operation == Phase::Renew;
        let mut required = old.iter().filter(|write| match write.operation {
            // The renewal probe has long work. A lease that now ends on time may be gone before the release.
            Phase::Release => !is_renewal_probe,
            // A renewal's writes are required only in the renewal probe.
            Phase::Renew if !is_renewal_probe => false,
            // Outside a release, a deletion need not be kept: it either makes room for a new value or is a mistake.
            _ => write.key_type.is_some(),
        });
        let adds_key = new.iter().any(|write| old.iter().all(|other| other.key != write.key));
        required.all(|write| new.contains(write)) && !adds_key
    }
}

/// Returns each probe's operation and trial: one client, a waiter that does not retry, a holder that acquires again,
/// a renewal, a server that refuses writes, and a reset or a lost request at each operation's first command.
fn probe_trials(settings: ReviewSettings, extends_manually: bool) -> Vec<(Phase, Trial)> {
    let [alone, mut contended, long_work] = workloads::fault_free_trials(settings);
    let alone = alone.working(SHORT_WORK);
    let [extension, ..] = workloads::extensions(settings);
    let renewing = if extends_manually { extension } else { long_work }.without_waiter();
    contended.client_mut(WAITER).retries = false;
    let mut nested = alone.clone();
    nested.client_mut(HOLDER).reenters = true;
    nested.client_mut(HOLDER).wait = Span::ZERO;
    let duration = Some(SHORT_WORK.of(settings.ttl));
    let refusal = FaultKind::RefuseWrites { node: NodeId(0), error: WriteError::NoReplicas, duration };
    let mut all = vec![
        (Phase::Acquire, alone.clone()),
        (Phase::Acquire, contended),
        (Phase::Acquire, nested),
        (Phase::Renew, renewing.clone()),
        (Phase::Acquire, alone.clone().with_faults([refusal], &FaultTime::at(Span::ZERO))),
    ];
    for (operation, trial, sent) in [
        (Phase::Acquire, &alone, Milestone::AcquireSent),
        (Phase::Renew, &renewing, Milestone::RenewSent),
        (Phase::Release, &alone, Milestone::ReleaseSent),
    ] {
        for fault in [FaultKind::Reset { client: HOLDER, node: None }, faults::drop(HOLDER, MessageDirection::Request)]
        {
            all.push((operation, trial.clone().with_faults([fault], &FaultTime::milestone(HOLDER, sent))));
        }
    }
    all
}

/// Lists what an operation reported to the application. A series of renewals counts as one.
fn results(run: &CheckedHistory, operation: Phase) -> Vec<&'static str> {
    let mut results = Vec::new();
    for event in &run.history.events {
        let EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } = &event.kind else { continue };
        results.push(match (operation, event) {
            (Phase::Acquire, LockEvent::Acquired { .. } | LockEvent::Reentered { .. }) => "acquired",
            (Phase::Acquire, LockEvent::AcquireFailed { .. }) => "refused",
            (Phase::Renew, LockEvent::Renewed { .. }) if results.last() != Some(&"renewed") => "renewed",
            (Phase::Renew, LockEvent::Releasing) => break,
            (Phase::Renew, LockEvent::Lost) | (Phase::Release, LockEvent::ReleaseFailed { .. }) => "lost",
            (Phase::Release, LockEvent::Released) => "released",
            _ => continue,
        });
    }
    results
}

/// Returns when each acquire gave up, which shows for how long it waited.
fn refusal_times(run: &CheckedHistory) -> Vec<Time> {
    let refusals = run.history.events.iter().filter(|event| {
        matches!(
            event.kind,
            EventKind::Client { event: ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. }, .. }
        )
    });
    refusals.map(|event| event.at).collect()
}

/// Returns whether a client got an error other than `NOSCRIPT`, which only tells it to send the script.
fn has_error_reply(run: &CheckedHistory) -> bool {
    run.history.events.iter().any(|event| {
        let EventKind::Received { reply, .. } = &event.kind else { return false };
        reply.error_code().is_some_and(|code| code != "NOSCRIPT")
    })
}

/// Lists the clients' changes to keys. Each belongs to the operation of the last command that its client sent.
fn writes(run: &CheckedHistory) -> Vec<Write<'_>> {
    let mut writes = Vec::new();
    let mut operations = BTreeMap::new();
    for event in &run.history.events {
        match &event.kind {
            EventKind::Sent { client, phase, .. } => {
                operations.insert(*client, *phase);
            }
            EventKind::Key { key, record, by: Some(client), .. } => {
                let Some(&operation) = operations.get(client) else { continue };
                writes.push(Write {
                    operation,
                    key,
                    key_type: record.as_ref().map(|record| discriminant(&record.value)),
                });
            }
            _ => {}
        }
    }
    writes
}
