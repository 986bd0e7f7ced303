//! Infers the holder rule of a lock definition from its [`InferenceTrials`].
//!
//! The trials cost far more than one run, and a review plans thousands of runs with the same few locks.
//! Each thread therefore remembers its latest results.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::{EventKind, Mode};
use locklab_i18n::{Text, tr};
use locklab_locks::dsl::Definition;
use locklab_locks::{DeclaredLayout, EntryRule, LockSpec, Params, RuleMismatch};

use super::trials::{Evidence, InferenceSettings, InferenceTrials};

const MAX_REMEMBERED: usize = 32;

thread_local! {
    /// The latest comes first.
    static RESULTS: RefCell<VecDeque<(Inference, Result<Inferred, Text>)>> = RefCell::default();
}

/// Everything that an inferred rule depends on.
#[derive(PartialEq)]
pub(super) struct Inference {
    pub definition: Arc<Definition>,
    pub params: Params,
    pub has_readers: bool,
    pub has_client_in_both_modes: bool,
    pub settings: InferenceSettings,
}

/// What the trials have shown about a lock.
#[derive(Clone)]
pub(super) struct Inferred {
    /// The rule, without the modes and the clocks of the scenario's clients.
    pub rule: EntryRule,
    pub lease_keys: Vec<String>,
    /// Whether any trial wrote to the configured key itself, and not only to keys that are derived from it.
    pub uses_configured_key: bool,
}

impl Inference {
    /// Returns the rule of `lock`, whose definition this is. The error tells the user what to declare.
    pub fn result(self, lock: &LockSpec) -> Result<Inferred, Text> {
        RESULTS.with_borrow_mut(|results| {
            if let Some((_, result)) = results.iter().find(|(known, _)| *known == self) {
                return result.clone();
            }
            let result = self.infer(lock);
            results.truncate(MAX_REMEMBERED - 1);
            results.push_front((self, result.clone()));
            result
        })
    }

    fn infer(&self, lock: &LockSpec) -> Result<Inferred, Text> {
        let Inference { definition, params, .. } = self;
        let mut trials = InferenceTrials::new(lock, &self.settings);
        // A lock that the simulator cannot run may still run live. If it declares its lease, use that without trials.
        let mut run_trials = |mode, definition: &Definition| match trials.run_all(mode) {
            Err(_) if definition.holder.layout(params).lease.is_some() => Ok(Evidence::default()),
            result => result,
        };
        let writers = run_trials(Mode::Exclusive, definition)?;
        let mut rule = EntryRule::new(Vec::new(), &params.nodes)
            .with_inferred_layout(
                Mode::Exclusive,
                &definition.holder.layout(params),
                &writers.acquisition,
                &writers.trials,
            )
            .map_err(|mismatch| advice(mismatch, "holder", &definition.holder.layout(params), &writers))?;
        let mut all_trials = writers.trials;
        if let Some(shared) = &definition.shared
            && self.has_readers
        {
            let readers = run_trials(Mode::Shared, shared)?;
            let shared_advice = |mismatch| advice(mismatch, "shared holder", &shared.holder.layout(params), &readers);
            rule = rule
                .with_inferred_layout(
                    Mode::Shared,
                    &shared.holder.layout(params),
                    &readers.acquisition,
                    &readers.trials,
                )
                .map_err(shared_advice)?;
            all_trials.extend_from_slice(&readers.trials);
            // If a client uses both modes, its name does not tell the mode of a lease. Check that the entries do.
            if self.has_client_in_both_modes {
                all_trials.iter().try_for_each(|trial| rule.check(trial)).map_err(shared_advice)?;
            }
        }
        let mut events = all_trials.iter().flat_map(|trial| &trial.history.events);
        let uses_configured_key = events.any(|it| matches!(&it.kind, EventKind::Key { key, .. } if *key == params.key));
        Ok(Inferred { lease_keys: rule.lease_keys(&all_trials), rule, uses_configured_key })
    }
}

/// Says why the holders are unknown and what to declare in `section`.
fn advice(mismatch: RuleMismatch, section: &str, declared: &DeclaredLayout, evidence: &Evidence) -> Text {
    let candidates = evidence.acquisition.declarations(&evidence.trials);
    let lease = candidates.first().map_or("lease = {key} member {token}", String::as_str);
    let declaration = match mismatch {
        _ if declared.lease.is_some() => tr!(
            "a `lease` that matches only while the lock is held, or the `expiry` that ends it. The present declaration does not fit"
        ),
        RuleMismatch::Undecided if !candidates.is_empty() => {
            tr!("one of these: {lines}", lines = Text::list(candidates.iter().map(|line| format!("`{line}`"))))
        }
        RuleMismatch::Undecided | RuleMismatch::HolderWithoutLease | RuleMismatch::LeaseWithoutHolder => tr!(
            "the entry that stands for one lease, such as `lease = {{key}} member {{token}}`, and `permits = N` for a semaphore. A bare counter does not identify its holders"
        ),
        RuleMismatch::UnseenExpiry | RuleMismatch::UnseenLease => tr!(
            "`{lease}`, and where the end of the lease is stored, such as `expiry = {{key}} field deadline value {{until_ms}}`",
            lease
        ),
    };
    tr!(
        "{reason} In the `{section}:` section of the lock definition, declare {declaration}.",
        reason = mismatch.message(),
        section,
        declaration
    )
}
