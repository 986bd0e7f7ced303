//! Finds the faults and settings that a root cause depends on, by simulating the run again without each of them.

use std::sync::Arc;

use super::CheckedRun;
use crate::check::{Report, RunVerdict, check};
use crate::explain::{CauseKind, RootCause, root_causes};
use crate::history::{EndReason, Environment, Header};
use crate::i18n::Text;
use crate::replay::ChoiceSpec;
use crate::scenario::{Scenario, format_fault};
use crate::sim::{self, Plan};
use crate::time::Time;
use crate::tr;

/// The limits on the re-runs of one run: their number, and about how many events they may have in all.
const MAX_RERUNS: usize = 32;
const MAX_EVENTS: u64 = 400_000;

/// The scenario without one fault or setting.
struct Variant {
    removed: String,
    is_fault: bool,
    changes_lock: bool,
    scenario: Scenario,
}

/// The result of a re-run.
struct Rerun {
    report: Report,
    kinds: Vec<CauseKind>,
    is_complete: bool,
}

/// The re-runs of one run.
struct Experiment {
    variants: Vec<(Variant, Rerun)>,
    fault_free: Option<Rerun>,
    has_faults: bool,
    is_exhaustive: bool,
}

/// Fills in the trigger of each root cause of `run`, which executed `plan`.
pub(super) fn add_conditions(run: &mut CheckedRun, scenario: &Scenario, plan: &Plan, choices: &ChoiceSpec) {
    let Some(end) = run.history.events.last().filter(|_| run.report.run_verdict.is_violation()) else { return };
    let time_limit =
        plan.time_limit.or(Some(end.at + end.at.since(Time::START) + sim::idle_limit(plan.header.liveness_timeout)));
    let mut budget = MAX_EVENTS;
    let mut rerun = |scenario: &Scenario| {
        let plan = Plan { reorders_events: plan.reorders_events, time_limit, ..Plan::new(scenario, &plan.lock).ok()? };
        let run = sim::simulate(Arc::new(plan), choices.choices(), budget / 2).ok()?;
        budget = budget.saturating_sub(run.history.events.len() as u64);
        let report = check(&run.history);
        let causes = root_causes(&run.history, &report);
        let kinds = causes.iter().filter(|cause| !cause.properties.is_empty()).map(|cause| cause.kind).collect();
        Some(Rerun { is_complete: run.end != EndReason::EventLimit, report, kinds })
    };
    // Simulations say something about a live run only if they reproduce its cause.
    let baseline = (run.history.header.environment != Environment::Simulator).then(|| rerun(scenario));
    let mut all = without_each_fault(scenario, &plan.header).chain(without_each_setting(scenario));
    let tried = all.by_ref().take(MAX_RERUNS);
    let experiment = Experiment {
        variants: tried.filter_map(|variant| rerun(&variant.scenario).map(|rerun| (variant, rerun))).collect(),
        fault_free: (scenario.faults.len() > 1)
            .then(|| rerun(&Scenario { faults: Vec::new(), ..scenario.clone() }))
            .flatten(),
        has_faults: !scenario.faults.is_empty(),
        is_exhaustive: all.next().is_none(),
    };
    let corrupted = run.report.corrupting_properties(&run.history);
    for cause in run.explanation.causes.iter_mut().filter(|cause| !cause.properties.is_empty()) {
        if baseline.as_ref().is_none_or(|rerun| rerun.as_ref().is_some_and(|rerun| rerun.has(cause) == Some(true))) {
            let corrupts = cause.properties.iter().any(|property| corrupted.contains(property));
            experiment.annotate(cause, corrupts);
        }
    }
}

impl Rerun {
    /// Returns whether the re-run has a cause of this kind, or `None` if it was cut off too early to tell.
    fn has(&self, cause: &RootCause) -> Option<bool> {
        Some(self.kinds.contains(&cause.kind)).filter(|found| *found || self.is_complete)
    }

    /// Returns whether the cause is gone, and was not merely replaced by another one.
    fn is_cured_of(&self, cause: &RootCause) -> bool {
        self.has(cause) == Some(false)
            && !self.kinds.contains(&CauseKind::NoTimeout)
            && cause.properties.iter().any(|property| !self.report.verdict(*property).is_violated())
    }
}

impl Experiment {
    /// Lists the faults or the settings whose removal had a certain result.
    fn removed(&self, is_fault: bool, result: impl Fn(&Rerun) -> bool) -> Vec<&str> {
        let matching = self.variants.iter().filter(|(variant, rerun)| variant.is_fault == is_fault && result(rerun));
        matching.map(|(variant, _)| variant.removed.as_str()).collect()
    }

    fn annotate(&self, cause: &mut RootCause, corrupts_data: bool) {
        let faults = self.removed(true, |rerun| rerun.has(cause) == Some(false));
        let settings = self.removed(false, |rerun| rerun.is_cured_of(cause));
        let needed = [&faults[..], &settings].concat();
        let still_violates =
            |rerun: &Rerun| cause.properties.iter().all(|property| rerun.report.verdict(*property).is_violated());
        let replaced = self.removed(true, |rerun| rerun.has(cause) == Some(false) && still_violates(rerun));
        let needs = (!needed.is_empty()).then(|| match needed.len() {
            _ if !replaced.is_empty() => tr!(
                "This cause requires {needed}. Without {fault}, the same properties are still violated for another reason.",
                needed,
                fault = replaced[0]
            ),
            1 => tr!(
                "Requires {needed}. Without it, the problem disappears.",
                needed
            ),
            _ => tr!(
                "Requires {needed}. If any one is removed, the problem disappears.",
                needed
            ),
        });
        let harmful = self.removed(false, |rerun| {
            corrupts_data && rerun.has(cause) == Some(true) && rerun.report.run_verdict == RunVerdict::DataSafe
        });
        let damage = harmful.first().map(|setting| tr!("Without {setting}, the data stays safe.", setting));
        let mut reruns =
            self.variants.iter().map(|(_, rerun)| rerun).chain(self.fault_free.iter().filter(|_| faults.is_empty()));
        let is_partial = !self.is_exhaustive || reruns.any(|rerun| rerun.has(cause).is_none());
        let caveat = is_partial.then(|| tr!("The run is too large to test every fault and setting."));
        let others = self.other_faults(cause, !faults.is_empty()).filter(|_| !is_partial || !self.has_faults);
        let join = |left: Text, right: Text| tr!("{left} {right}", left, right);
        cause.trigger = [needs, damage, others, caveat].into_iter().flatten().reduce(join);
        let options = self.variants.iter().filter(|(variant, rerun)| variant.changes_lock && rerun.is_cured_of(cause));
        let options: Vec<&str> = options.map(|(variant, _)| variant.removed.as_str()).collect();
        if !options.is_empty() {
            cause.fix = join(tr!("Reconsider {options}.", options), cause.fix.clone());
        }
    }

    /// Says what the re-runs show about the faults that are not necessary.
    fn other_faults(&self, cause: &RootCause, needs_a_fault: bool) -> Option<Text> {
        let spare = self.removed(true, |rerun| rerun.has(cause) == Some(true));
        if needs_a_fault {
            return (!spare.is_empty()).then(|| tr!("No other single fault is necessary."));
        }
        let only_fault =
            self.variants.iter().find(|(variant, _)| variant.is_fault && variant.scenario.faults.is_empty());
        let fault_free = self.fault_free.as_ref().or(only_fault.map(|(_, rerun)| rerun));
        Some(match !self.has_faults || fault_free?.has(cause)? {
            true => tr!("It happens without any injected fault."),
            false => {
                tr!("Requires some of the faults, but no particular one.")
            }
        })
    }
}

fn without_each_fault(scenario: &Scenario, header: &Header) -> impl Iterator<Item = Variant> {
    (0..scenario.faults.len()).map(|index| {
        let mut scenario = scenario.clone();
        let removed = format!("`{}`", format_fault(&scenario.faults.remove(index), header));
        Variant { removed, is_fault: true, changes_lock: false, scenario }
    })
}

fn without_each_setting(base: &Scenario) -> impl Iterator<Item = Variant> {
    base.without_each_setting().into_iter().filter_map(|scenario| {
        let removed = format!("`{}`", base.setting_missing_from(&scenario)?);
        Some(Variant { removed, is_fault: false, changes_lock: scenario.lock != base.lock, scenario })
    })
}
