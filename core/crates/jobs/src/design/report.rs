//! The result of a design review, which tests the *current* system (the one in the file) and alternatives to it.
//!
//! A *system* is a lock with a guard and settings; the [`Review`] has an `entry` for each. A `finding` is a system's
//! result under one [`Condition`]: no fault, the faults in the file, or a standard failure mode such as a failover.

use locklab_checker::Ratio;
use locklab_compare::design::{Condition, ConditionResult, Decision, Review, ReviewedSystem, System};
use locklab_compare::{CellResult, CellVerdict};
use locklab_history::{History, Margins};
use locklab_i18n::Text;
use locklab_scenario::{DuplicateCost, FailoverMode, Scenario, StatedKeys, Topology};
use locklab_simulator::MAX_LONG_RUN_STEPS;
use serde::Serialize;

use super::{Recommendation, description, duties, risks, wording};
use crate::{CheckedRun, Error, LoadedScenario, PreparedRun, StopReason, history_checksum};

/// The servers of a Sentinel quorum, and of the smallest consensus cluster that survives a failure.
const QUORUM_SERVERS: usize = 3;

/// The result of a design review. See `docs/design-review.md` for its JSON form.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DesignReport {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The scenario's question. May be empty.
    pub question: Text,
    /// What to do, and why.
    pub recommendation: Recommendation,
    /// Whether doing the work twice corrupts data or only wastes work. See [`SystemReport::passes`].
    pub duplicate: DuplicateCost,
    /// A label and a description for each part of the current system. An asterisk marks a value that the file omits.
    pub understood: Vec<(Text, Text)>,
    /// What corrupts the current system's data or, if a duplicate only wastes work, what causes duplicate work.
    pub damage: ListSentence,
    /// The pauses, work and clock jumps that the lease survives, compared with the faults in the file.
    pub margins: Vec<Text>,
    /// What keeps the current system's clients from working.
    pub outages: Vec<ListSentence>,
    /// What the team must still do after following the recommendation.
    pub duties: Vec<Text>,
    /// What the runs do not cover.
    pub not_modelled: Vec<Text>,
    /// The current system, then the recommended system if that is a different one, and then the other alternatives.
    pub systems: Vec<SystemReport>,
    /// The reason that the review is incomplete, if it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
    /// A run of the current system that corrupts the data or, if there is none, in which the guard rejects a write.
    #[serde(skip)]
    pub example: Option<Box<CheckedRun>>,
}

/// A sentence that may have a long list in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ListSentence {
    /// The sentence.
    #[serde(flatten)]
    pub text: Text,
    /// The sentence with only the first items of its list.
    #[serde(skip)]
    pub brief: Text,
}

/// The results of one system.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SystemReport {
    /// The lock, the guard and any changed settings, such as `token-lua+none, ttl=30s`.
    pub name: String,
    /// The lock's canonical name.
    pub lock: String,
    /// The name of the protection at the resource, or a list such as `script/version` if the resources differ.
    pub guard: String,
    /// The settings that differ from the file.
    pub settings: Vec<String>,
    /// Whether the system keeps the data intact under every fault. If a duplicate only wastes work, it suffices that no
    /// work is done twice without a fault.
    pub passes: bool,
    /// The reason that the system cannot run, in which case it has no cells.
    pub unsupported: Option<Text>,
    /// The file's faults that do not apply to its servers.
    pub inapplicable_faults: Vec<Text>,
    /// Whether the file keeps the data in the lock's Redis, but this system keeps it on a separate server.
    pub moves_data: bool,
    /// The margins of its lease, if it has one.
    pub margins: Option<Margins>,
    /// The number of servers that the lock needs.
    pub servers: usize,
    /// The messages to and from those servers for each acquisition in the scenario's run, including those of waiters.
    pub messages_per_acquisition: Option<Ratio>,
    /// The results, in the same order for every system.
    pub cells: Vec<DesignCell>,
}

/// The result of one system under one condition.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DesignCell {
    /// The condition's identifier: `no-fault`, `as-written`, `worst-moment` or a failure mode.
    pub condition: String,
    /// Whether the condition is a failure mode.
    pub is_failure_mode: bool,
    /// A short label for the condition.
    pub title: Text,
    /// The verdict and the run counts.
    #[serde(flatten)]
    pub result: CellResult,
    /// The replay code of the worst run, if there was a run.
    pub replay_code: Option<String>,
}

impl DesignReport {
    pub(super) fn new(review: &Review, stated: &StatedKeys, stopped: Option<StopReason>) -> Result<Self, Error> {
        let current = &review.entries[0];
        let measured = current.runnable().expect("a review begins with a system that can run");
        let scenario = &current.system.scenario;
        let header = locklab_simulator::Plan::new(scenario, &current.system.lock)?.header;
        let faults: Vec<Text> = scenario.faults.iter().map(|fault| crate::fault_clause(&fault.kind, &header)).collect();
        let recommended = match review.decision() {
            Some(Decision::Recommend(index, _)) => &review.entries[index],
            Some(Decision::NothingPasses | Decision::Undecided) | None => current,
        };
        let system = |index: usize| SystemReport::new(&review.entries[index], review, &faults);
        let scripted_run = replay(&current.system, scenario);
        let run_conclusion = scripted_run.map(|(history, _)| locklab_checker::check(&history).conclusion(&history));
        let mut report = DesignReport {
            scenario: scenario.name.to_string(),
            title: scenario.title.clone(),
            question: scenario.question.clone(),
            recommendation: Recommendation::new(review, stated),
            duplicate: current.system.duplicate_cost(),
            understood: description::describe(measured, &header, &faults, stated),
            damage: risks::damage(current),
            margins: risks::margins(current, recommended),
            outages: risks::outages(current, run_conclusion),
            duties: duties::duties(recommended),
            not_modelled: duties::not_modelled(recommended),
            systems: review.reported().into_iter().map(system).collect(),
            stopped,
            example: example_run(current)?,
        };
        // Partial results would make the system look better than it is, so a stopped review draws no conclusions.
        if stopped.is_some() {
            report.damage = ListSentence::default();
            (report.margins, report.outages, report.duties) = Default::default();
        }
        Ok(report)
    }

    /// Returns whether the system in the file passes as it is.
    pub fn passed(&self) -> bool {
        self.stopped.is_none() && self.systems[0].passes
    }
}

impl SystemReport {
    fn new(entry: &ReviewedSystem, review: &Review, faults: &[Text]) -> SystemReport {
        let system = &entry.system;
        let is_fully_tested = entry.findings.len() == review.conditions.len();
        let strictest_standard = review.standards()[0];
        let (conditions, scripted_run) = match entry.runnable() {
            Some(_) => (review.conditions.iter(), replay(system, &system.scenario)),
            None => ([].iter(), None),
        };
        SystemReport {
            name: system.name(),
            lock: system.lock.name.to_string(),
            guard: system.protection_name(),
            settings: system.changed_settings(),
            passes: is_fully_tested && entry.meets(strictest_standard),
            unsupported: entry.measured.as_ref().and_then(|measured| measured.as_ref().err().cloned()),
            inapplicable_faults: system.dropped_faults.iter().map(|index| faults[*index].clone()).collect(),
            moves_data: system.has_left_redis(&review.entries[0].system),
            margins: entry.runnable().and_then(|measured| measured.margins),
            servers: if system.lock.is_no_op() { 0 } else { server_count(&system.topology()) },
            messages_per_acquisition: scripted_run
                .map(|(history, _)| locklab_checker::check(&history).metrics.messages_per_acquisition),
            cells: conditions.map(|condition| DesignCell::new(system, *condition, entry.finding(*condition))).collect(),
        }
    }
}

impl DesignCell {
    fn new(system: &System, condition: Condition, finding: Option<&ConditionResult>) -> DesignCell {
        let worst_run = finding.and_then(|finding| replay(system, finding.worst_run.as_ref()?));
        DesignCell {
            condition: condition.name(),
            is_failure_mode: !condition.is_expected(),
            title: wording::title(condition),
            result: finding.map(|finding| finding.result.clone()).unwrap_or_default(),
            replay_code: worst_run.map(|(_, code)| code),
        }
    }
}

/// Repeats a run of a system, and returns its history and its replay code.
fn replay(system: &System, scenario: &Scenario) -> Option<(History, String)> {
    let loaded = LoadedScenario::from(scenario.clone());
    let prepared = PreparedRun::new(&loaded, &system.lock, loaded.choices(None)).ok()?;
    let history = prepared.simulate(MAX_LONG_RUN_STEPS).ok()?;
    let code = prepared.replay_code(history_checksum(&history)).to_string();
    Some((history, code))
}

/// Repeats the worst run of the first condition that corrupts data, or else is half done, or else rejects a write.
fn example_run(entry: &ReviewedSystem) -> Result<Option<Box<CheckedRun>>, Error> {
    let findings = &entry.findings;
    let corrupting = findings.iter().find(|finding| finding.result.verdict == CellVerdict::Corrupted);
    let half_done = || findings.iter().find(|finding| finding.result.verdict == CellVerdict::HalfDone);
    let guarded = || findings.iter().find(|finding| finding.result.rejected > 0);
    let Some(scenario) = corrupting.or_else(half_done).or_else(guarded).and_then(|finding| finding.worst_run.clone())
    else {
        return Ok(None);
    };
    let loaded = LoadedScenario::from(scenario);
    Ok(loaded.run(&entry.system.lock, loaded.choices(None))?.checked().cloned().map(Box::new))
}

fn server_count(topology: &Topology) -> usize {
    match topology {
        _ if topology.is_consensus() => QUORUM_SERVERS,
        // `names` lists all Sentinels as one machine, so count them separately.
        _ if topology.replication().failover == FailoverMode::Sentinel => topology.shard_size() + QUORUM_SERVERS,
        _ => topology.names().len(),
    }
}
