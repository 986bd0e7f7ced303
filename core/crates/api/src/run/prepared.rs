//! The steps before and after execution, which simulated and live runs share.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_checker::RunVerdict;
use locklab_history::{AdaptedFaults, History};
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_scenario::{Adaptation, ExecutionMode, Scenario, StatedKeys};
use locklab_simulator::{NotApplicable, Plan, note_failures_without_faults};

use super::loaded::check_expectation;
use super::{
    AdaptedScenario, CheckedRun, LazyFix, LoadedScenario, Reproducibility, RunResult, RunStatus, counterfactual,
};
use crate::replay::{Checksum, ChoiceSpec, ReplayCode};

/// A run that is ready to execute in the simulator or against real servers.
pub struct PreparedRun<'a> {
    loaded: &'a LoadedScenario,
    lock: &'a LockSpec,
    choices: ChoiceSpec,
    adapted: AdaptedScenario,
    plan: Arc<Plan>,
    /// The scenario that `plan` executes, if that has a [longer retry delay](crate::retry).
    shortened: Option<Scenario>,
    time_scale: u64,
}

impl<'a> PreparedRun<'a> {
    /// Adapts the scenario to the lock, and builds the execution plan.
    ///
    /// # Errors
    /// Fails if the lock is incompatible with the scenario.
    pub fn new(loaded: &'a LoadedScenario, lock: &'a LockSpec, choices: ChoiceSpec) -> Result<Self, NotApplicable> {
        let adapted = loaded.adapted_to(lock);
        let mut plan = Plan::new(&adapted.scenario, lock)?;
        // Recorded choices come from a search, where the order of simultaneous events is a choice point. A replay must
        // see the same choice points. All other runs order such events as in the scenario file.
        plan.reorders_events = matches!(choices, ChoiceSpec::Recorded(_));
        Ok(PreparedRun { loaded, lock, choices, adapted, plan: Arc::new(plan), shortened: None, time_scale: 1 })
    }

    /// Tells that a live run is this many times as fast as the scenario.
    pub fn with_time_scale(self, time_scale: u64) -> Self {
        PreparedRun { time_scale, ..self }
    }

    /// Returns the scenario as the lock runs it.
    pub fn scenario(&self) -> &Scenario {
        &self.adapted.scenario
    }

    /// Returns the execution plan.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Simulates the run, stopping after at most `max_steps` steps.
    ///
    /// # Errors
    /// Fails if the lock sends a command that is not modelled.
    pub fn simulate(&self, max_steps: u64) -> Result<History, NotApplicable> {
        Ok(locklab_simulator::simulate(self.plan.clone(), self.choices.choices(), max_steps)?.history)
    }

    /// Simulates and checks the run. If it has too many attempts that cannot be skipped, it gets a longer retry delay.
    ///
    /// # Errors
    /// Fails if the lock sends a command that is not modelled.
    pub fn run(mut self, max_steps: u64) -> Result<RunResult, NotApplicable> {
        let mut history = self.simulate(max_steps)?;
        // Recorded choices would mean something else with another delay.
        self.shortened = crate::retry::for_run(self.scenario(), &history).filter(|_| !self.plan.reorders_events);
        if let Some(scenario) = &self.shortened {
            self.plan = Arc::new(Plan::new(scenario, self.lock)?);
            history = self.simulate(max_steps)?;
        }
        Ok(self.finish(history, Reproducibility::Deterministic))
    }

    /// Checks the run's history, compares it with the expectation and creates the replay code.
    pub fn finish(&self, mut history: History, timing: Reproducibility) -> RunResult {
        let checksum = self.checksum(&history, timing);
        history.header.adapted_faults = self.adapted_faults().map(Box::new);
        history.header.longer_retry = self.shortened.as_ref().map(|scenario| scenario.lock.retry);
        let executed = self.shortened.as_ref().unwrap_or(self.scenario());
        note_failures_without_faults(&mut history, &self.plan, self.choices.choices());
        let mut run = CheckedRun { timing, adaptations: self.adapted.adaptations.clone(), ..CheckedRun::new(history) };
        run.replay_code = Some(self.replay_code(checksum));
        run.implied_guard = self.loaded.scenario.implied_guard(self.lock).map(str::to_owned);
        if run.history.header.outside_cause().is_some() {
            return self.loaded.result(self.lock, RunStatus::Checked(Box::new(run)));
        }
        // Rerun without each fault and setting, to tell which of them each root cause needs.
        counterfactual::add_triggers(&mut run, executed, &self.plan, &self.choices, self.time_scale);
        if run.report.passes() {
            super::faults::name_harmless(&mut run, &super::faults::scaled(&executed.faults, self.time_scale));
        }

        run.fix = LazyFix::new(self.scenario(), self.lock, &self.choices, &run.history, &run.report);
        let execution = match self.choices {
            ChoiceSpec::Defaults => ExecutionMode::Unseeded,
            ChoiceSpec::Seed(_) => ExecutionMode::Seeded,
            ChoiceSpec::Recorded(_) => ExecutionMode::Recorded,
        };
        run.ignored_settings = self.loaded.ignored_settings(self.lock, execution);
        if run.report.corrupting_properties.is_empty() {
            run.long_delivery = super::redelivery::warning(&self.plan, &run.history);
        }
        if run.report.run_verdict >= RunVerdict::LockFailed {
            let stated = StatedKeys::new(&self.loaded.text());
            run.assumptions = super::assumptions::relied_on(self.scenario(), self.lock, &run.history, &stated);
        }
        run.assumptions.extend(super::assumptions::server_limits(self.scenario(), self.lock, &run.history));
        run.assumptions.extend(super::assumptions::empty_stock(self.scenario(), &self.loaded.text()));
        run.assumptions.extend(super::assumptions::library_wait(self.scenario(), self.lock, &run.report));
        // With another retry delay, only a failure says something about the scenario.
        let is_telling = self.shortened.is_none() || run.report.run_verdict.is_failure();
        run.expectation = check_expectation(self.loaded.expectation(self.lock).filter(|_| is_telling), &run);
        self.loaded.result(self.lock, RunStatus::Checked(Box::new(run)))
    }

    /// Returns the code that repeats the run, whose history has this checksum.
    pub fn replay_code(&self, checksum: Checksum) -> ReplayCode {
        ReplayCode {
            scenario: self.loaded.source.reference(),
            lock: self.lock.name.to_string(),
            overrides: self.loaded.overrides.clone(),
            choices: self.choices.clone(),
            checksum,
        }
    }

    /// Returns the result for a run that the backend does not support.
    pub fn skip(&self, reason: Text) -> RunResult {
        self.loaded.result(self.lock, RunStatus::NotApplicable { reason, expected_to_run: false, is_missed: false })
    }

    /// Returns the faults that the change of lock lost or renumbered, if any. A lost fault prevents a pass.
    fn adapted_faults(&self) -> Option<AdaptedFaults> {
        let AdaptedScenario { scenario, adaptations } = &self.adapted;
        let in_run = 1..=scenario.faults.len() as u32;
        let numbers: Vec<u32> = in_run.clone().map(|fault| Adaptation::original_fault(adaptations, fault)).collect();
        // The last reason is kept. That a fault was dropped says more than that it misses the data.
        let lost = adaptations.iter().flat_map(Adaptation::untested_faults);
        let lost: BTreeMap<u32, Text> = lost.map(|lost| (lost.fault, lost.reason)).collect();
        let is_unchanged = lost.is_empty() && numbers.iter().copied().eq(in_run);
        (!is_unchanged).then_some(AdaptedFaults { numbers, lost })
    }

    /// Returns the checksum for the run's replay code. A wall-clock history never repeats, so it gets the checksum of
    /// the equivalent simulation, or a constant if the run cannot be simulated.
    fn checksum(&self, history: &History, timing: Reproducibility) -> Checksum {
        match timing {
            Reproducibility::Deterministic => Checksum::of_steps(history),
            Reproducibility::WallClock => self
                .simulate(locklab_simulator::MAX_STEPS)
                .map_or_else(|_| Checksum::new(""), |history| Checksum::of_steps(&history)),
        }
    }
}
