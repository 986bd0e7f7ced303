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
    if effect.key() == mistake.key() {
        return is_consequence_without_fault(mistake, effect);
    }
    may_hide(mistake, effect)
        && match effect.cause.rule {
            Some(rule) => explains_broken_rule(mistake, effect, rule),
            None => explains_harm_of_fault(mistake, effect),
        }
}

/// Compares two occurrences of one finding. If the run without a fault shows that it is a consequence, so it is in the
/// run with a fault, which may have ended before `explain` could see the link.
fn is_consequence_without_fault(fault_free: &Candidate<'_>, faulty: &Candidate<'_>) -> bool {
    fault_free.cause.is_consequence
        && !needs_fault(fault_free)
        && needs_fault(faulty)
        && cites_commands_of(faulty, fault_free)
}

/// A mistake never hides a more severe finding, and a negligible one hides none.
fn may_hide(mistake: &Candidate<'_>, effect: &Candidate<'_>) -> bool {
    // Classes sort from most to least severe.
    mistake.class <= effect.class && !mistake.cause.is_negligible
}

/// Returns whether the commands that make `mistake` are bound to break `rule` too, as `effect` does.
fn explains_broken_rule(mistake: &Candidate<'_>, effect: &Candidate<'_>, rule: Rule) -> bool {
    // What goes wrong without a fault or long work does not follow from a mistake that needs a fault.
    let is_independent = effect.entry.trial.is_everyday_use() && needs_fault(mistake);
    let kind = effect.cause.kind;
    !is_independent
        && cites_commands_of(effect, mistake)
        && (follows_from_unchecked_owner(mistake, rule, kind) || is_case_of_missing_safeguard(mistake, rule, kind))
}

/// Commands that do not check the owner also cannot notice that their own lease has ended. A plain `DEL` thus explains
/// why a release reports no lost lock.
fn follows_from_unchecked_owner(mistake: &Candidate<'_>, rule: Rule, kind: CauseKind) -> bool {
    mistake.cause.rule == Some(Rule::OwnerOnly) && (rule == Rule::ReportedLoss || kind == CauseKind::SelfRemoval)
}

/// An *unconditional* mistake lacks a safeguard altogether, as `no-owner-check` does. It explains the ways to break the
/// same rule that need a race, a clock error or a fault, such as `check-then-act`.
fn is_case_of_missing_safeguard(mistake: &Candidate<'_>, rule: Rule, kind: CauseKind) -> bool {
    let Some(broken) = mistake.cause.rule else { return false };
    // `SuccessNeedsLease` shares kinds with other rules, such as `CheckThenAct` with `OwnerOnly`. A shared kind counts
    // as a case of the rule that `mistake` broke, unless that rule is `BoundedLease`.
    let is_shared_kind =
        rule == Rule::SuccessNeedsLease && broken != Rule::BoundedLease && broken.variants().contains(&kind);
    mistake.cause.kind.is_unconditional() && (broken == rule || is_shared_kind)
}

/// `effect` broke no rule, so its run blames the fault, as when a lease expires during long work. A mistake that
/// violates the same property explains it if it needs no fault, is a defect, or is a renewal that should have kept the
/// lease valid.
fn explains_harm_of_fault(mistake: &Candidate<'_>, effect: &Candidate<'_>) -> bool {
    let is_to_blame = !needs_fault(mistake)
        || mistake.cause.class == CauseClass::Defect
        || mistake.cause.rule == Some(Rule::ReliableRenewal);
    let has_same_harm = effect.cause.properties.iter().any(|property| mistake.cause.properties.contains(property));
    effect.cause.class == CauseClass::Inherent && is_to_blame && has_same_harm
}

fn needs_fault(candidate: &Candidate<'_>) -> bool {
    !candidate.entry.trial.is_fault_free()
}

/// Returns whether `effect` cites every definition line that `mistake` cites. A real program has no lines, so its
/// operations are compared instead.
fn cites_commands_of(effect: &Candidate<'_>, mistake: &Candidate<'_>) -> bool {
    match &mistake.cause.lines[..] {
        [] => effect.cause.operation == mistake.cause.operation,
        lines => lines.iter().all(|line| effect.cause.lines.contains(line)),
    }
}
