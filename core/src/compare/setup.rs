//! Adapts a workload to a cell, and varies it so that it can expose the cell's fault.
//!
//! A fault harms only a workload that depends on what it breaks. A partition defeats a watchdog only if the work
//! outlasts the lease, and one node decides a quorum only if contention left the holder with a bare majority.

use std::sync::Arc;

use super::baseline::Baseline;
use super::outcome::Severity;
use super::workload::FIRST_START;
use super::{Cell, FailureMode, Inapplicable, Timing, Workload, messages};
use crate::choices::Choices;
use crate::locks::ServerRequirement;
use crate::planner::Fraction;
use crate::sim::{self, NotApplicable, Plan};
use crate::time::Span;

/// The TTL for services that do not grant a shorter one.
const LONGER_TTL: Span = Span::from_secs(10);

/// The longest request timeout that a scenario accepts.
const MAX_TIMEOUT: Span = Span::from_secs(3_600);

/// The longest work, in leases, into which faults are injected. The cost grows with its square.
const MAX_WORK_WITH_FAULTS: Fraction = Fraction::times(4);

/// The longest work, in leases, that is run without faults.
const MAX_WORK: Fraction = Fraction::times(100);

/// The time, in TTLs, by which B starts after A, so that A gets the lock first.
const STAGGER: Fraction = Fraction::new(1, 30);

/// The time, in leases, that a run allows for the fault, the recovery and B's work.
const TIME_AFTER_WORK: Fraction = Fraction::times(6);

/// What all runs of a cell have in common.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setup<'a> {
    pub cell: Cell<'a>,
    pub timing: Timing,
    /// The timing's TTL, or a longer one if the service requires it.
    pub ttl: Span,
    /// Whether a single Redis gets replicas.
    pub is_replicated: bool,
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

impl<'a> Setup<'a> {
    /// Finds a configuration in which the lock is acquired: the plain one, one with replicas (for locks that use WAIT),
    /// or one with a longer TTL.
    pub fn new(cell: Cell<'a>, timing: Timing) -> Result<Setup<'a>, Rejection> {
        let is_redis = cell.mechanism.lock.requires == ServerRequirement::Redis;
        let is_replicated = is_redis && cell.failure_mode == FailureMode::Failover;
        let plain = Setup { cell, timing, ttl: timing.ttl(), is_replicated };
        let with_replicas = Setup { is_replicated: is_redis, ..plain };
        let with_longer_ttl = Setup { ttl: plain.ttl.max(LONGER_TTL), ..plain };
        for setup in [plain, with_replicas, with_longer_ttl] {
            if setup.baseline(setup.simplest_variant())?.has_acquisition() {
                return Ok(setup);
            }
        }
        Err(Rejection::Inapplicable(Inapplicable::Incompatible(messages::never_acquired())))
    }

    /// Returns the variants that decide the cell, simplest first. There is at least one.
    pub fn variants(&self) -> Vec<Variant> {
        let Cell { mechanism, failure_mode } = self.cell;
        if matches!(failure_mode, FailureMode::Reentry | FailureMode::Duplicate) {
            return vec![self.simplest_variant()];
        }
        let (first_work, other_work) = self.work_times();
        // On one server, a simultaneous start affects only the acquisition, so one work time is enough.
        let is_quorum = matches!(mechanism.lock.requires, ServerRequirement::IndependentRedis { .. });
        let others = other_work.into_iter().flat_map(|work| self.contended(work));
        let mut variants = Vec::from(self.contended(first_work));
        variants.extend(others.filter(|variant| is_quorum || variant.stagger > Span::ZERO));
        // With its own timeout, or without any, a lock may wait for a lost reply until its lease has expired.
        if let (FailureMode::DropReply, Some(&last)) = (failure_mode, variants.last()) {
            let defaults = mechanism.lock.defaults;
            let own = defaults.timeout.or(defaults.connection.read_timeout).unwrap_or(MAX_TIMEOUT);
            variants.push(Variant { timeout: Some(own.min(self.long_time())), ..last });
        }
        variants
    }

    /// Returns the first of the [variants](Setup::variants).
    pub fn simplest_variant(&self) -> Variant {
        let (work, _) = self.work_times();
        let [staggered, ..] = self.contended(work);
        match self.cell.failure_mode {
            // B starts after the end, so that only the duplicated message can cause a second effect.
            FailureMode::Duplicate => Variant { stagger: self.time_limit(work), ..staggered },
            _ => staggered,
        }
    }

    /// Returns A's first work time, and a longer one if that is to be tried too.
    fn work_times(&self) -> (Span, Option<Span>) {
        let short = self.timing.short_work();
        let requested = |limit: Fraction| self.timing.work().map(|work| work.clamp(short, limit.of(self.ttl)));
        let (first, second) = match (self.cell.failure_mode, requested(MAX_WORK)) {
            (FailureMode::LongWork, Some(work)) => (work, work),
            (FailureMode::LongWork, None) => (self.long_time(), MAX_WORK_WITH_FAULTS.of(self.ttl)),
            _ => (short, requested(MAX_WORK_WITH_FAULTS).unwrap_or(self.long_time())),
        };
        (first, (second != first).then_some(second))
    }

    /// Returns the ways in which B contends: it starts soon after A, together with A, or just in time to read before
    /// A's write. The last does not depend on how often a waiter polls.
    pub fn contended(&self, work: Span) -> [Variant; 3] {
        let soon = STAGGER.of(self.timing.ttl()).min(Span(work.0 / 2));
        [soon, Span::ZERO, work].map(|stagger| Variant { work, stagger, timeout: None })
    }

    /// Runs all variants without faults, and keeps those that can say something about the fault.
    ///
    /// Long work that fails in any of them is the cause of its own failures, which `long-work` reports.
    pub fn baselines(&self) -> Result<Vec<Baseline<'a>>, Rejection> {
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
    pub fn baseline(&self, variant: Variant) -> Result<Baseline<'a>, Rejection> {
        let scenario = self.scenario(variant);
        let plan = Plan::new(&scenario, self.cell.mechanism.lock)
            .map_err(|error| Rejection::Inapplicable(Inapplicable::Incompatible(error.reason)))?;
        let (run, _) = sim::simulate_once(Arc::new(plan.clone()), Choices::defaults(), Baseline::MAX_STEPS)
            .map_err(Rejection::Unsupported)?;
        Ok(Baseline { setup: *self, variant, scenario, plan, history: run.history })
    }

    pub fn workload(&self) -> Workload {
        match self.cell.failure_mode {
            FailureMode::Duplicate => Workload::Once,
            FailureMode::DelayRelease => Workload::Queue,
            _ => self.cell.mechanism.protection.workload(),
        }
    }

    /// Returns the time limit of a run, which lets A work twice, in case it restarts.
    pub fn time_limit(&self, work: Span) -> Span {
        FIRST_START + work + work + TIME_AFTER_WORK.of(self.ttl)
    }
}
