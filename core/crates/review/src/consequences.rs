//! Decides whether one finding is only a consequence of another, so that each mistake is reported once.
//!
//! For example, a release that does not check the owner also cannot report a lost lock, and the report needs only the
//! first finding. `explain` links the causes within one run. This module compares causes from different runs.

use locklab_explain::{CauseClass, CauseKind, Rule};

use super::candidate::Candidate;

/// Returns whether `mistake` explains `effect`, so that `effect` needs no finding of its own.
pub(super) fn accounts_for(mistake: &Candidate<'_>, effect: &Candidate<'_>) -> bool {
    // Two occurrences of one finding. If it is a consequence in a fault-free run, it is one in a run with a fault too,
    // although the fault may have ended that run before the link could be seen.
    if effect.key() == mistake.key() {
        return mistake.cause.is_consequence
            && mistake.entry.trial.is_fault_free()
            && !effect.entry.trial.is_fault_free()
            && cites_commands_of(effect, mistake);
    }
    // Classes are ordered most severe first. A mistake never hides a more severe finding.
    if effect.class < mistake.class {
        return false;
    }
    // A rule that is broken without a fault or long work does not follow from a mistake that needs a fault.
    if effect.cause.rule.is_some() && effect.entry.trial.is_everyday_use() && !mistake.entry.trial.is_fault_free() {
        return false;
    }
    match effect.cause.rule {
        Some(rule) => cites_commands_of(effect, mistake) && lacks_safeguard(mistake, rule, effect.cause.kind),
        // `effect` broke no rule, so its run blames the fault. A mistake that violates the same property explains it,
        // if that mistake needs no fault, is a defect, or is a renewal that should have kept the lease valid.
        None => {
            let is_sufficient = mistake.entry.trial.is_fault_free()
                || mistake.cause.class == CauseClass::Defect
                || mistake.cause.rule == Some(Rule::ReliableRenewal);
            effect.cause.class == CauseClass::Inherent
                && is_sufficient
                && effect.cause.properties.iter().any(|property| mistake.cause.properties.contains(property))
        }
    }
}

/// Returns whether `mistake` is a missing safeguard, without which the same commands also break `rule` as `kind`.
fn lacks_safeguard(mistake: &Candidate<'_>, rule: Rule, kind: CauseKind) -> bool {
    match mistake.cause.rule {
        // Commands that do not check the owner also cannot notice that their own lease has ended.
        Some(Rule::OwnerOnly) if rule == Rule::ReportedLoss || kind == CauseKind::SelfRemoval => true,
        // A safeguard that is always missing explains the cases of its rule that need a race, a clock error or a fault.
        Some(broken) => {
            // `SuccessNeedsLease` shares kinds with other rules, such as `CheckThenAct` with `OwnerOnly`.
            let is_variant =
                rule == Rule::SuccessNeedsLease && broken != Rule::BoundedLease && broken.variants().contains(&kind);
            mistake.cause.kind.is_unconditional() && (broken == rule || is_variant)
        }
        None => false,
    }
}

/// Returns whether `effect` cites every definition line that `mistake` cites. A real program has no lines, so its
/// operations are compared instead.
fn cites_commands_of(effect: &Candidate<'_>, mistake: &Candidate<'_>) -> bool {
    match &mistake.cause.lines[..] {
        [] => effect.cause.operation == mistake.cause.operation,
        lines => lines.iter().all(|line| effect.cause.lines.contains(line)),
    }
}
