//! A window: the neighboring steps of a request at which a trial fails.
//!
//! If a request reads in step 2 and writes in step 5, a pause before step 3, 4 or 5 loses the update. The report has
//! one finding for that window, and not three.

use std::ops::RangeInclusive;

use crate::baseline::Baseline;
use crate::plan::{Kind, TrialPlan};

/// A failure that has been confirmed, and how far it extends.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// The trial that was found first.
    pub plan: TrialPlan,
    /// The kind of failure, which is [`Kind::Expiry`] for any trial in which a lease ran out.
    pub class: Kind,
    /// The name of the difference from the serial orders that all its trials have, unless a command gave the verdict.
    pub difference: Option<String>,
    /// The indexes in the request's profile of the steps before which a pause fails. `None` if the failure needs
    /// several preemptions, or a step that is not in the profile.
    pub steps: Option<RangeInclusive<usize>>,
    /// Whether the steps on both sides were tried.
    pub has_exact_edges: bool,
}

impl Window {
    pub fn new(baseline: &Baseline, plan: &TrialPlan, class: Kind, difference: Option<String>) -> Window {
        let position = plan.first().position();
        let is_in_profile =
            plan.preemptions.len() == 1 && position < baseline.profiles[plan.first().actor].steps().len();
        Window {
            plan: plan.clone(),
            class,
            difference,
            steps: is_in_profile.then_some(position..=position),
            has_exact_edges: false,
        }
    }

    /// Returns whether `plan` is known to fail in the same way.
    pub fn contains(&self, plan: &TrialPlan) -> bool {
        let is_alike = plan.kind == self.plan.kind && plan.first().actor == self.plan.first().actor;
        let is_within = self.steps.as_ref().is_some_and(|steps| steps.contains(&plan.first().position()));
        *plan == self.plan || (is_alike && is_within && plan.preemptions.len() == 1)
    }
}
