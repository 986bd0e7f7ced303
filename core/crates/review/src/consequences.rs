//! One mistake gives one finding. Within a run, the causal chain says what follows from it; this compares the runs.

use locklab_explain::{CauseClass, CauseKind, Rule};

use super::candidate::Candidate;

/// Returns whether the run of `mistake` shows that `effect`, from any run, needs no explanation of its own.
pub(super) fn accounts_for(mistake: &Candidate<'_>, effect: &Candidate<'_>) -> bool {
    // A fault can cut a run short before the chain shows. The same breach without any fault then decides.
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
    // What happens in everyday use does not follow from a mistake that needs a fault.
    if effect.cause.rule.is_some() && effect.entry.trial.is_everyday_use() && !mistake.entry.trial.is_fault_free() {
        return false;
    }
    match effect.cause.rule {
        Some(rule) => cites_commands_of(effect, mistake) && lacks_safeguard(mistake, rule, effect.cause.kind),
        // The run blames a fault that the reference lock survives. The same harm comes without any fault, from a
        // defect, or from the renewal that should have bridged the fault.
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

/// Returns whether `mistake` shows that its commands lack the safeguard whose failure a breach of `rule` would be.
fn lacks_safeguard(mistake: &Candidate<'_>, rule: Rule, kind: CauseKind) -> bool {
    match mistake.cause.rule {
        // Commands that cannot tell whose lease they meet also cannot notice that the one they meant has ended.
        Some(Rule::OwnerOnly) if rule == Rule::ReportedLoss || kind == CauseKind::SelfRemoval => true,
        // They break the rule even without the race, the clock error or the failure that the other run blames.
        Some(broken) => {
            // A false success has the variants of the test that it has passed.
            let is_variant =
                rule == Rule::SuccessNeedsLease && broken != Rule::BoundedLease && broken.variants().contains(&kind);
            mistake.cause.kind.is_unconditional() && (broken == rule || is_variant)
        }
        None => false,
    }
}

/// A real program has no lines, so its whole operation stands for the commands.
fn cites_commands_of(effect: &Candidate<'_>, mistake: &Candidate<'_>) -> bool {
    match &mistake.cause.lines[..] {
        [] => effect.cause.operation == mistake.cause.operation,
        lines => lines.iter().all(|line| effect.cause.lines.contains(line)),
    }
}
