//! Mitigations for the failure modes that a mechanism does not tolerate.

use super::{Check, Reason};
use crate::compare::{Answer, Means, Threat};

/// A mitigation for a remaining risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Do not acquire a non-reentrant lock twice.
    AvoidReentry,
    /// Set the TTL atomically with the acquisition.
    SetTtl,
    /// Choose between failing open and failing closed.
    PlanForOutage,
    /// Deduplicate requests in a separate table.
    IdempotencyTable,
    /// Deduplicate requests at the resource.
    IdempotencyKey,
    /// Move the counter to durable storage.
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

impl Reason {
    /// Returns the mitigation for this failure, given the checks that the resource supports.
    pub fn remedy(&self, check: Check) -> Remedy {
        if self.found.answer == Answer::Unavailable {
            return match self.cell.threat {
                Threat::ReEntry => Remedy::AvoidReentry,
                Threat::CrashHolding | Threat::CrashBetween => Remedy::SetTtl,
                _ => Remedy::PlanForOutage,
            };
        }
        match (self.cell.threat, self.cell.mechanism.means) {
            (Threat::Duplicate, _) if check == Check::Nothing => Remedy::IdempotencyTable,
            (Threat::Duplicate, _) => Remedy::IdempotencyKey,
            (Threat::Failover | Threat::RestartEmpty, Means::Script) => Remedy::DurableCounter,
            (Threat::Failover | Threat::RestartEmpty, Means::Fencing) => Remedy::DurableTokens,
            (Threat::Eviction, _) => Remedy::DisableEviction,
            (Threat::ForeignDelete, _) => Remedy::ForbidManualDeletes,
            (_, Means::Nothing) if check == Check::Nothing => Remedy::AddValidationLayer,
            (_, Means::Nothing) => Remedy::AddGuard,
            _ => Remedy::AddSecondGuard,
        }
    }
}
