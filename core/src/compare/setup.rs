//! Adapts a workload to a cell, and varies it so that it can expose the cell's fault.
//!
//! A fault harms only a workload that depends on what it breaks. A partition defeats a watchdog only if the work
//! outlasts the lease, and one node decides a quorum only if contention left the holder with a bare majority.

use std::sync::Arc;

use super::baseline::Baseline;
use super::outcome::Severity;
use super::workload::{self, Overrides, setting};
use super::{Cell, FailureMode, Inapplicable, Timing, Workload, messages};
use crate::choices::Choices;
use crate::locks::ServerRequirement;
use crate::sim::{self, NotApplicable, Plan};
use crate::time::Span;

/// The TTL for services that do not grant a shorter one.
const LONGER_TTL: Span = Span::from_secs(10);

/// The longest request timeout that a scenario accepts.
const MAX_TIMEOUT: Span = Span::from_secs(3_600);

/// Client A's start time in every workload. By then, the replicas have the initial data.
const FIRST_START: Span = Span::from_secs(3);

/// The longest work, in leases, into which faults are injected. The cost grows with its square.
const MAX_LEASES_WITH_FAULTS: u64 = 4;

/// The longest work, in leases, that is run without faults.
const MAX_LEASES: u64 = 100;

/// What all runs of a cell have in common.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setup {
    pub cell: Cell,
    pub timing: Timing,
    /// The timing's TTL, or a longer one if the service requires it.
    pub ttl: Span,
    is_replicated: bool,
}

/// One variation of a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Variant {
    /// Client A's work time.
    pub work: Span,
    /// The time from A's start to B's.
    pub stagger: Span,
    /// A request timeout in place of the workload's, which is a sixth of the TTL.
    pub timeout: Option<Span>,
}

/// The reason that a cell has no runs to report.
#[derive(Clone, Debug)]
pub(super) enum Rejection {
    Inapplicable(Inapplicable),
    /// A run used a command that is not modelled.
    Unsupported(NotApplicable),
}

impl Setup {
    /// Finds a configuration in which the lock is acquired: the plain one, one with replicas (for locks that use WAIT),
    /// or one with a longer TTL.
    pub fn new(cell: Cell, timing: Timing) -> Result<Setup, Rejection> {
        let is_redis = cell.mechanism.lock.requires == ServerRequirement::Redis;
        let is_replicated = is_redis && cell.failure_mode == FailureMode::Failover;
        let plain = Setup { cell, timing, ttl: timing.ttl(), is_replicated };
        for setup in
            [plain, Setup { is_replicated: is_redis, ..plain }, Setup { ttl: plain.ttl.max(LONGER_TTL), ..plain }]
        {
            if setup.baseline(setup.variants()[0])?.has_acquisition() {
                return Ok(setup);
            }
        }
        Err(Rejection::Inapplicable(Inapplicable::Incompatible(messages::never_acquired())))
    }

    /// Returns the variants that decide the cell, simplest first. There is at least one.
    pub fn variants(&self) -> Vec<Variant> {
        let short = self.timing.short_work();
        let at_most = |leases: u64| self.timing.work().map(|work| work.clamp(short, Span(self.ttl.0 * leases)));
        let mut work_times = match (self.cell.failure_mode, at_most(MAX_LEASES)) {
            (FailureMode::Reentry, _) => return vec![self.contended(short)[0]],
            // B starts after the end, so that only the duplicated message can cause a second effect.
            (FailureMode::Duplicate, _) => {
                return vec![Variant { work: short, stagger: self.until(short), timeout: None }];
            }
            (FailureMode::LongWork, Some(work)) => vec![work],
            (FailureMode::LongWork, None) => {
                vec![self.long_time(), Span(self.ttl.0 * MAX_LEASES_WITH_FAULTS)]
            }
            _ => vec![short, at_most(MAX_LEASES_WITH_FAULTS).unwrap_or(self.long_time())],
        };
        work_times.dedup();
        let lock = self.cell.mechanism.lock;
        let mut variants: Vec<Variant> = work_times.iter().flat_map(|work| self.contended(*work)).collect();
        // On one server, a simultaneous start affects only the acquisition, so one work time is enough.
        let is_quorum = matches!(lock.requires, ServerRequirement::IndependentRedis { .. });
        variants.retain(|variant| is_quorum || variant.stagger > Span::ZERO || variant.work == work_times[0]);
        // With its own timeout, or without any, a lock may wait for a lost reply until its lease has expired.
        if self.cell.failure_mode == FailureMode::DropReply {
            let own = lock.defaults.timeout.or(lock.defaults.connection.read_timeout).unwrap_or(MAX_TIMEOUT);
            variants.push(Variant { timeout: Some(own.min(self.long_time())), ..variants[variants.len() - 1] });
        }
        variants
    }

    /// Returns the ways in which B contends: it starts soon after A, together with A, or just in time to read before
    /// A's write. The last does not depend on how often a waiter polls.
    pub fn contended(&self, work: Span) -> [Variant; 3] {
        [self.timing.scale(100).min(Span(work.0 / 2)), Span::ZERO, work].map(|stagger| Variant {
            work,
            stagger,
            timeout: None,
        })
    }

    /// Runs all variants without faults, and keeps those that can say something about the fault.
    ///
    /// Long work that fails in any of them is the cause of its own failures, which `long-work` reports.
    pub fn baselines(&self) -> Result<Vec<Baseline>, Rejection> {
        let baselines = self.variants().into_iter().map(|variant| self.baseline(variant));
        let mut baselines = baselines.collect::<Result<Vec<Baseline>, Rejection>>()?;
        let is_long = |baseline: &Baseline| baseline.variant.work > self.timing.short_work();
        let fails =
            |baseline: &Baseline| matches!(baseline.outcome().severity, Severity::Corrupted | Severity::Unavailable);
        if self.cell.failure_mode != FailureMode::LongWork
            && baselines.iter().any(|baseline| is_long(baseline) && fails(baseline))
        {
            baselines.retain(|baseline| !is_long(baseline));
        }
        Ok(baselines)
    }

    /// Runs a variant without faults.
    pub fn baseline(&self, variant: Variant) -> Result<Baseline, Rejection> {
        let overrides = self.overrides(variant);
        let lock = self.cell.mechanism.lock;
        let incompatible = |reason| Rejection::Inapplicable(Inapplicable::Incompatible(reason));
        let scenario = self.workload().scenario(&overrides, lock).map_err(incompatible)?;
        let plan = Plan::new(&scenario, lock).map_err(|error| incompatible(error.reason))?;
        let (run, _) = sim::simulate_once(Arc::new(plan.clone()), Choices::defaults(), Baseline::MAX_STEPS)
            .map_err(Rejection::Unsupported)?;
        Ok(Baseline { setup: *self, variant, overrides, plan, history: run.history })
    }

    pub fn workload(&self) -> Workload {
        match self.cell.failure_mode {
            FailureMode::Duplicate => Workload::Once,
            FailureMode::DelayRelease => Workload::Queue,
            _ => self.cell.mechanism.protection.workload(),
        }
    }

    /// Returns a time that outlasts both the lease and the next holder's work.
    pub fn long_time(&self) -> Span {
        Span::from_millis(self.ttl.as_millis() * 5 / 3)
    }

    /// Returns the time limit of a run, which lets A work twice, in case it restarts.
    fn until(&self, work: Span) -> Span {
        FIRST_START + Span(self.ttl.0 * 6) + work + work
    }

    fn overrides(&self, Variant { work, stagger, timeout }: Variant) -> Overrides {
        let Cell { mechanism, failure_mode } = self.cell;
        let (lock, check, unlock) = match failure_mode {
            FailureMode::PauseAfterCheck => (r#""lock""#, r#""check", "#, r#""unlock""#),
            FailureMode::Reentry => (r#""lock", "lock""#, "", r#""unlock", "unlock""#),
            _ => (r#""lock""#, "", r#""unlock""#),
        };
        let task = if self.workload() == Workload::Queue { Workload::Queue } else { mechanism.protection.workload() };
        let mut overrides = workload::protection_overrides(mechanism.protection);
        overrides.extend([
            setting("A.steps", task.steps(lock, work, check, unlock)),
            setting("B.starts", FIRST_START + stagger),
            setting("time_limit", self.until(work)),
        ]);
        if self.ttl != Timing::DEFAULT_TTL {
            overrides.extend(self.scaled_times());
        }
        if let Some(timeout) = timeout {
            // The fault lasts until the request times out.
            let within = Span(self.ttl.0 * 2) + timeout;
            overrides.extend([setting("timeout", timeout), setting("liveness_timeout", within)]);
        }
        if self.is_replicated {
            overrides.extend(workload::replicated());
        }
        if let (ServerRequirement::IndependentRedis { nodes }, Span::ZERO) = (mechanism.lock.requires, stagger) {
            overrides.extend(workload::split_vote(nodes));
        }
        overrides
    }

    /// Returns the times of the workload's scenario file in proportion to the TTL.
    fn scaled_times(&self) -> Overrides {
        let (workload, scale) = (self.workload(), |millis| self.timing.scale(millis));
        let steps = |millis| workload.steps(r#""lock""#, scale(millis), "", r#""unlock""#);
        let within = |leases: u64| setting("liveness_timeout", Span(self.ttl.0 * leases));
        let mut overrides =
            vec![setting("ttl", self.ttl), setting("retry", scale(200)), setting("timeout", scale(500))];
        match workload {
            Workload::Queue => overrides.extend([
                within(3),
                setting("B.steps", steps(1_500)),
                setting("C.steps", steps(1_500)),
                setting("C.starts", FIRST_START + scale(200)),
            ]),
            Workload::Update | Workload::Once | Workload::Stock => {
                overrides.extend([within(2), setting("B.steps", steps(500))])
            }
        }
        overrides
    }
}
