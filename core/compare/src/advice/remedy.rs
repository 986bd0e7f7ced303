//! Mitigations for the failure modes that a mechanism does not tolerate.

use super::{Check, Evidence};
use crate::{CellVerdict, FailureMode, Protection};

/// A mitigation for a remaining risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Do not acquire a non-reentrant lock twice.
    AvoidReentry,
    /// Set the TTL atomically with the acquisition.
    SetTtl,
    /// Bound the time for which a holder can keep the lock.
    LimitHoldTime,
    /// Choose between failing open and failing closed.
    PlanForOutage,
    /// Deduplicate requests in a separate table.
    IdempotencyTable,
    /// Deduplicate requests at the resource.
    IdempotencyKey,
    /// Keep the protected counter, such as the stock, in a database instead of Redis.
    DurableCounter,
    /// Issue fencing tokens from a durable service.
    DurableTokens,
    /// Run Redis with `noeviction`.
    DisableEviction,
    /// Forbid manual deletion of lock keys.
    ForbidManualDeletes,
    /// Put a validating layer in front of a resource that has no checks.
    AddValidationLayer,
    /// Enable a guard at the resource.
    AddGuard,
    /// Enable an additional guard at the resource.
    AddSecondGuard,
}

impl Evidence {
    /// Returns the mitigation for this failure, given the checks that the resource supports.
    pub fn remedy(&self, check: Check) -> Remedy {
        if matches!(self.result.verdict, CellVerdict::Stuck | CellVerdict::Unavailable) {
            return match self.cell.failure_mode.base() {
                FailureMode::Reentry => Remedy::AvoidReentry,
                FailureMode::CrashHolding | FailureMode::CrashMidCall => Remedy::SetTtl,
                FailureMode::Pause
                | FailureMode::PauseAfterCheck
                | FailureMode::PauseWork
                | FailureMode::DelayRequest
                | FailureMode::DelayRelease => Remedy::LimitHoldTime,
                _ if self.result.verdict == CellVerdict::Stuck => Remedy::SetTtl,
                _ => Remedy::PlanForOutage,
            };
        }
        match (self.cell.failure_mode, self.cell.mechanism.protection) {
            (FailureMode::Duplicate, _) if check == Check::None => Remedy::IdempotencyTable,
            (FailureMode::Duplicate, _) => Remedy::IdempotencyKey,
            (FailureMode::Failover | FailureMode::CrashDataLoss, Protection::Script) => Remedy::DurableCounter,
            (FailureMode::Failover | FailureMode::CrashDataLoss, Protection::Fencing) => Remedy::DurableTokens,
            (FailureMode::Evict, _) => Remedy::DisableEviction,
            (FailureMode::CommandDelete, _) => Remedy::ForbidManualDeletes,
            (_, Protection::Nothing) if check == Check::None => Remedy::AddValidationLayer,
            (_, Protection::Nothing) => Remedy::AddGuard,
            _ => Remedy::AddSecondGuard,
        }
    }
}
