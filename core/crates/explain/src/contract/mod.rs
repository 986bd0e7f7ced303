//! The lock contract: nine rules, each checked on the effects of commands and the results of operations.
//!
//! A *lease* is the service's record, and a *hold* is a client's critical section. A *breach* is one command or result
//! that breaks a rule, whether or not harm follows. Its kind, such as `check-then-act`, comes from the data flow
//! between commands (`flow`), so it does not depend on how a command is spelled. See `docs/contract.md`.
//!
//! The rules run in order, and each sees the earlier breaches, so that it can leave out their consequences.

mod bounded_lease;
mod chain;
mod exclusive_acquire;
mod flow;
mod increasing_tokens;
mod lease_end;
mod no_leftovers;
mod owner_only;
mod prompt_acquire;
mod reliable_renewal;
mod reported_loss;
mod rule;
mod success_needs_lease;

pub use chain::follows_from;
pub use lease_end::has_lost_expiry;
pub use rule::Rule;

use locklab_checker::Report;
use locklab_history::{Environment, Header};

use super::finding::TracedCause;
use super::trace::Trace;

/// Returns every breach of the contract, in order of the rules. `report` is the checker's report on the same history.
pub fn breaches<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    let mut found: Vec<TracedCause> = Vec::new();
    if !trace.header.guarantees.exclusion {
        return found;
    }
    for rule in Rule::ALL.into_iter().filter(|rule| is_decidable(*rule, trace.header)) {
        let new = match rule {
            Rule::ExclusiveAcquire => exclusive_acquire::check(trace, report),
            Rule::OwnerOnly => owner_only::check(trace, report, &found),
            Rule::BoundedLease => bounded_lease::check(trace, report),
            Rule::SuccessNeedsLease => success_needs_lease::check(trace, report, &found),
            Rule::IncreasingTokens => increasing_tokens::check(trace, report),
            Rule::NoLeftovers => no_leftovers::check(trace, report),
            Rule::ReliableRenewal => reliable_renewal::check(trace, &found),
            Rule::ReportedLoss => reported_loss::check(trace, report, &found),
            Rule::PromptAcquire => prompt_acquire::check(trace),
        };
        found.extend(new.into_iter().map(|breach| TracedCause { rule: breach.rule.or(Some(rule)), ..breach }));
    }
    found
}

/// Returns whether a history with this header shows enough to judge `rule`.
fn is_decidable(rule: Rule, header: &Header) -> bool {
    match header.environment {
        // A log does not show what a client wanted or was told, or whether it could run.
        Environment::Log => matches!(rule, Rule::ExclusiveAcquire | Rule::OwnerOnly),
        // Without the leases, only the results of the acquires can be judged.
        _ => header.untracked().is_none() || matches!(rule, Rule::ExclusiveAcquire | Rule::PromptAcquire),
    }
}
