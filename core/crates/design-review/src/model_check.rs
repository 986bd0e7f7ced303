//! Has the model checker attack what the ordinary runs of a design have passed.
//!
//! It chooses the start times, the order of events, and the moment, victim and length of one fault. Each search is
//! bounded by states, so its result is the same on every machine.

use std::mem::discriminant;

use locklab_api::recorded_choices;
use locklab_checker::{Harm, Property, Target};
use locklab_edits::Design;
use locklab_history::Machine;
use locklab_history::time::Time;
use locklab_locks::{LockCategory, LockSpec};
use locklab_scenario::Scenario;
use locklab_search::{Arrivals, Bound, Counterexample, Search, SearchAnswer, SearchOptions, SearchProgress};

use locklab_simulator::{FaultBudget, FaultClass};

use super::attack::Attack;
use super::budget::{Effort, STATES_IF_INCOMPLETE};
use super::test_bed::TestBed;
use super::test_case::Premise;
use super::trial::{Origin, Trial, stagger};
use super::workload::Workload;

/// The states between two checks of the limit.
const STRIDE: usize = 250;

/// The result of an [`Attack`].
#[derive(Debug)]
pub(super) enum Checked {
    /// No run within the search's bounds does harm.
    Confirmed,
    /// None did, but a search reached its limit or could not decide.
    CutShort,
    /// The search for damage is complete, and that for a missed run or a lost message was cut short.
    NoDamage,
    Refuted(Box<Trial>),
}

/// Is told of each piece of work, and says whether to stop.
pub(super) type IsStopped<'a> = &'a mut dyn FnMut(Effort) -> bool;

/// One attack on one design.
#[derive(Clone, Copy)]
pub(super) struct ModelCheck<'a> {
    pub test_bed: &'a TestBed,
    /// The design's lock, or a stand-in for it.
    pub lock: &'a LockSpec,
    pub attack: Attack,
    /// What to look for.
    pub properties: &'a [Property],
    /// The premises that are provisos already, so that their workloads need no search.
    pub failed_premises: &'a [Premise],
    /// The limit for all workloads together.
    pub max_states: usize,
}

impl ModelCheck<'_> {
    /// Searches the workloads. The states that the small ones leave go to the others.
    pub fn run(self, is_stopped: IsStopped) -> Checked {
        let Some(options) = self.attack.options(self.test_bed) else { return Checked::Confirmed };
        // A search picks its own victim, so it needs only one of two workloads that exchange holder and rival.
        let mut distinct = Vec::from_iter(self.test_bed.workloads.iter().filter(|workload| !workload.is_mirrored));
        distinct.retain(|workload| workload.premise.is_none_or(|premise| !self.failed_premises.contains(&premise)));
        if self.attack == Attack::LateStart {
            distinct.retain(|workload| workload.ticks.is_some() && !workload.has_minimum_hold);
        }
        let (mut result, mut states_left) = (Checked::Confirmed, self.max_states);
        for (others, workload) in distinct.into_iter().enumerate().rev() {
            let checked = self.search(workload, options, states_left / (others + 1), &mut |effort| {
                states_left = states_left.saturating_sub(effort.states);
                is_stopped(effort)
            });
            match checked {
                Checked::Confirmed => {}
                Checked::CutShort | Checked::NoDamage => result = checked,
                Checked::Refuted(_) => return checked,
            }
        }
        result
    }

    /// Searches one workload, up to the first counterexample that counts.
    fn search(self, workload: &Workload, options: SearchOptions, mut limit: usize, is_stopped: IsStopped) -> Checked {
        let design = &self.test_bed.design;
        let mut scenario = workload.staged(&design.lock, self.attack.staging(&design.scenario));
        if self.lock.category == LockCategory::Unreliable {
            scenario = without_lock_servers(scenario);
        }
        let Some(mut search) = self.start(workload, &scenario, options) else { return Checked::CutShort };
        let (mut spent, mut dismissed) = (Effort::default(), Vec::new());
        let mut is_over = limit == 0;
        loop {
            if is_over {
                search.accept_best();
            }
            for (property, answer) in search.answers() {
                if let SearchAnswer::Violated(found) = answer
                    && !dismissed.contains(&property)
                {
                    match self.judge(workload, &scenario, &search, &found) {
                        Some(trial) => return Checked::Refuted(Box::new(trial)),
                        None => dismissed.push(property),
                    }
                }
            }
            if is_over {
                return if self.is_complete(&search) { Checked::Confirmed } else { Checked::CutShort };
            }
            let (progress, effort) = advance(&mut search);
            spent += effort;
            if has_endless_run(&search) {
                limit = limit.min(STATES_IF_INCOMPLETE);
            }
            let is_used_up = spent.reaches(limit);
            is_over = is_stopped(effort) || is_used_up || progress == SearchProgress::Done;
        }
    }

    fn start(self, workload: &Workload, scenario: &Scenario, mut options: SearchOptions) -> Option<Search> {
        options.needs_coverage = false;
        if workload.has_fixed_arrivals() && self.attack != Attack::LateStart {
            options.arrivals = Arrivals::Scripted;
        }
        // A host that restarts waits for its next tick.
        if workload.is_on_schedule == [true; 2] && options.budget.count(FaultClass::CrashRestart) > 0 {
            options.budget = FaultBudget::default().with(FaultClass::Crash, 1);
        }
        Search::with_options(scenario, self.lock, options, self.properties).ok()
    }

    /// Returns whether a search without a counterexample that counts has left nothing open.
    fn is_complete(self, search: &Search) -> bool {
        let is_settled = |(property, answer)| match answer {
            SearchAnswer::Holds | SearchAnswer::NotTested => true,
            SearchAnswer::Unknown => false,
            // The search stops at a property's first counterexample, which may hide one that counts. But a fault
            // without an end leaves work unfinished in every design, so only the ordinary runs can find that.
            SearchAnswer::Violated(_) => {
                self.attack != Attack::NoFault && matches!(property, Property::AllOrNothing | Property::NoMissedRun)
            }
        };
        search.answers().all(is_settled) && !has_endless_run(search)
    }

    /// Runs a counterexample to its end, which is also that of its fault, and judges it like any other run. Returns it
    /// if it fails, or has the outdated read that was sought.
    fn judge(self, workload: &Workload, searched: &Scenario, search: &Search, found: &Counterexample) -> Option<Trial> {
        let design = &self.test_bed.design;
        let mut scenario = found.apply_to(searched.clone(), search.plan());
        let is_next_run = workload.next_run.is_some_and(|next_run| stagger(&scenario) >= next_run);
        if is_next_run || !scenario.faults.iter().all(|fault| self.attack.allows(fault, &design.scenario)) {
            return None;
        }
        let until_violation = found.replay(search.plan()).events.last()?.at.since(Time::START);
        self.attack.end_faults(&mut scenario, until_violation, &design.scenario);
        let has_own_length = self.attack.condition().has_own_length(design);
        let origin = Origin::of_workload(workload, self.attack.staging(&design.scenario), has_own_length);
        let design = Design { lock: self.lock.clone(), ..design.clone() };
        let (trial, _) = workload.run_to_end(&design, scenario, recorded_choices(found.choices.clone()), origin)?;
        // A stand-in fails by design, and is asked only about the data.
        let is_stand_in = self.lock.category == LockCategory::Unreliable;
        let excuses_lock = self.attack.condition().excuses_lock(&design);
        let mut harms = trial.outcome.harms.iter().filter(|harm| !(excuses_lock && harm.is_of_lock_alone()));
        let has_failed = harms.any(|harm| !is_stand_in || violates(*harm, found.property));
        let is_unjudged = found.property == Property::NoOutdatedRead && trial.outcome.outdated_read.is_some();
        (has_failed || is_unjudged).then_some(trial)
    }
}

/// Leaves one plain Redis, for a stand-in. Faults on unused servers would only multiply the states.
fn without_lock_servers(mut scenario: Scenario) -> Scenario {
    let is_server = |machine: &Machine| matches!(machine, Machine::Node(_));
    scenario.servers.topology = None;
    scenario.servers.clocks.retain(|(machine, ..)| !is_server(machine));
    scenario.network.links.retain(|(from, to, _)| !is_server(from) && !is_server(to));
    scenario
}

/// Searches a little further, and returns what that took.
fn advance(search: &mut Search) -> (SearchProgress, Effort) {
    let (states, steps) = (search.states(), search.steps());
    let progress = search.advance(STRIDE);
    // The counts drop if the search starts again with absolute times.
    let (states, steps) = (search.states().saturating_sub(states), search.steps().saturating_sub(steps));
    (progress, Effort { runs: 0, states, steps })
}

fn has_endless_run(search: &Search) -> bool {
    search.caps().iter().any(|cap| matches!(cap, Bound::EndlessRunsTruncated(_)))
}

/// Returns whether a violation of `property` is the same kind of harm, whatever its target.
pub(super) fn violates(harm: Harm, property: Property) -> bool {
    let is_same = |other: Harm| discriminant(&other) == discriminant(&harm) || (other.is_damage() && harm.is_damage());
    Harm::of_property(property, Target::Call).is_some_and(is_same)
}
