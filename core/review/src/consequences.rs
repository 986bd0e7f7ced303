//! One mistake gives one finding: which findings are only consequences of another.

use locklab_explain::CauseKind as Kind;
use locklab_history::Phase;

use super::candidate::Candidate;
use super::report::FindingClass;

/// Returns whether fixing `mistake` is also the fix for `effect`.
pub(super) fn is_consequence(effect: &Candidate<'_>, mistake: &Candidate<'_>) -> bool {
    // Classes are ordered most severe first. A mistake never hides a more severe finding.
    let is_effect_more_severe = effect.class < mistake.class;
    if is_effect_more_severe {
        return false;
    }
    let mistake_key = mistake.key();
    let effect_key = effect.key();
    let in_same_operation = effect_key.operation == mistake_key.operation;
    let lines = &mistake.cause.lines;
    let cites_mistake = !lines.is_empty() && lines.iter().all(|line| effect.cause.lines.contains(line));
    let is_program = effect.witness.history.header.is_program();
    let is_minor = effect.class != FindingClass::Defect;
    match (mistake_key.kind, effect_key.kind) {
        // A write that does harm even without a race is the mistake, whatever the operation has read before it.
        (Kind::Overwrite | Kind::NoOwnerCheck, Kind::CheckThenAct)
        | (Kind::Overwrite, Kind::ClientClock | Kind::FalseSuccess | Kind::SharedToken) => in_same_operation,
        // A command that does not check the owner cannot notice a loss either, or tell one lease from the next.
        (Kind::NoOwnerCheck | Kind::CheckThenAct, Kind::UnreportedLoss | Kind::Resurrection | Kind::SelfRemoval) => {
            in_same_operation
        }
        (Kind::SharedToken, Kind::SelfRemoval) => true,
        // In a program, a watchdog that has outlived one hold reports its loss during the next.
        (Kind::RenewedAfterRelease, Kind::FalseLoss) => is_program,
        // A command that ignores the token does not rely on its being unique.
        (Kind::NoOwnerCheck, Kind::SharedToken) => cites_mistake,
        // An unconditional write that arrives late also replaces its sender's own later token.
        (Kind::Overwrite | Kind::CheckThenAct, Kind::IneffectiveRelease) => {
            is_minor && mistake_key.operation == Phase::Acquire
        }
        // An acquire that ignores a refusal goes on to the commands that only a holder should send.
        (Kind::FalseSuccess, Kind::NoOwnerCheck | Kind::CheckThenAct) => in_same_operation,
        // If an acquire without a TTL is interrupted, it looks as if its next command would have set one.
        (Kind::NoExpiry, Kind::SeparateExpiry) | (Kind::Resurrection, Kind::UnreportedLoss) => in_same_operation,
        // A lease that its holder does not know about also stays after a failure, and keeps the lock from being used.
        (Kind::OwnKey, Kind::NoRollback | Kind::Stalled)
        | (Kind::NoRollback | Kind::AcquireError | Kind::FailedNode | Kind::SilentNode, Kind::Stalled) => true,
        (Kind::FailedNode | Kind::SilentNode, Kind::MissedWakeup | Kind::NoTimeout | Kind::Outage)
        | (Kind::NoExpiry | Kind::SeparateExpiry | Kind::WrongTtl | Kind::RenewedAfterRelease, Kind::Abandoned) => true,
        (Kind::IneffectiveRenewal, Kind::RenewalNotRetried | Kind::LongWork)
        | (Kind::FalseLoss, Kind::RenewalNotRetried | Kind::IneffectiveRenewal | Kind::CutOff) => true,
        // With timely renewals, a short fault would not have ended the lease.
        (
            Kind::LongWork | Kind::IneffectiveRenewal | Kind::RenewalNotRetried | Kind::NoTimeout | Kind::WrongTtl,
            Kind::Pause | Kind::Delay | Kind::CutOff,
        ) => true,
        _ => false,
    }
}
