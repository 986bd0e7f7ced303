//! Decides whether one finding is only a consequence of another, so that each mistake is reported once.
//!
//! For example, a release that does not check the owner also cannot report a lost lock, and the report needs only the
//! first finding. `explain` links the causes within one run. This module compares causes from different runs.
//!
//! A [`Candidate`] is one occurrence of a cause in a trial. It may have broken a [`Rule`] of the lock contract, and it
//! *cites* the lines of the lock definition that were involved.

use locklab_explain::{CauseClass, CauseKind, Rule};

use super::candidate::Candidate;

/// Returns whether `mistake` explains `effect`, so that `effect` needs no finding of its own.
pub(super) fn accounts_for(mistake: &Candidate<'_>, effect: &Candidate<'_>) -> bool {
    // Both are occurrences of the same finding. If a fault-free run shows that the finding is a consequence, assume the
    // same in a run with a fault, which may have ended before `explain` could see the link.
    if effect.key() == mistake.key() {
        return mistake.cause.is_consequence
            && mistake.entry.trial.is_fault_free()
            && !effect.entry.trial.is_fault_free()
            && cites_commands_of(effect, mistake);
    }
    // Classes sort from most to least severe. A mistake never hides a more severe finding.
    if effect.class < mistake.class || mistake.cause.is_negligible {
        return false;
    }
    // A rule that is broken without a fault or long work does not follow from a mistake that needs a fault.
    if effect.cause.rule.is_some() && effect.entry.trial.is_everyday_use() && !mistake.entry.trial.is_fault_free() {
        return false;
    }
    match effect.cause.rule {
        Some(rule) => cites_commands_of(effect, mistake) && also_breaks(mistake, rule, effect.cause.kind),
        // `effect` broke no rule, so its run blames the fault. A mistake that violates the same property explains it,
        // if that mistake needs no fault, is a defect, or is a renewal that should have kept the lease valid.
        None => {
            let can_explain_harm = mistake.entry.trial.is_fault_free()
                || mistake.cause.class == CauseClass::Defect
                || mistake.cause.rule == Some(Rule::ReliableRenewal);
            effect.cause.class == CauseClass::Inherent
                && can_explain_harm
                && effect.cause.properties.iter().any(|property| mistake.cause.properties.contains(property))
        }
    }
}

/// Returns whether the commands that make `mistake` are bound to break `rule` too, in the way that `kind` names.
fn also_breaks(mistake: &Candidate<'_>, rule: Rule, kind: CauseKind) -> bool {
    match mistake.cause.rule {
        // Commands that do not check the owner also cannot notice that their own lease has ended.
        Some(Rule::OwnerOnly) if rule == Rule::ReportedLoss || kind == CauseKind::SelfRemoval => true,
        // An *unconditional* mistake lacks a safeguard altogether, as `no-owner-check` does. It therefore explains the
        // ways to break the same rule that need a race, a clock error or a fault, such as `check-then-act`.
        Some(broken) => {
            // `SuccessNeedsLease` shares kinds with other rules, such as `CheckThenAct` with `OwnerOnly`. A shared kind
            // counts as a case of the rule that `mistake` broke, unless that rule is `BoundedLease`.
            let is_shared_kind =
                rule == Rule::SuccessNeedsLease && broken != Rule::BoundedLease && broken.variants().contains(&kind);
            mistake.cause.kind.is_unconditional() && (broken == rule || is_shared_kind)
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
