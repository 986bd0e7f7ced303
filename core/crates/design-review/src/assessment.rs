//! What a review knows about one design so far.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use locklab_checker::{Harm, Property};
use locklab_edits::Design;
use locklab_history::time::Span;
use locklab_i18n::Text;

use super::attack::Attack;
use super::model_check::violates;
use super::test_case::{Premise, has_one_operation};
use super::{Condition, ConditionResult, TestBed};

/// The results of a design's tests so far.
#[derive(Debug)]
pub struct Assessment {
    /// The design.
    pub design: Design,
    /// The test bed, or the reason that the design cannot run. Its first task sets this.
    pub test_bed: OnceLock<Result<TestBed, Text>>,
    /// The findings, in the order of the review's conditions.
    pub findings: Vec<ConditionResult>,
    /// The longest pause that runs have confirmed to be safe, once a report has asked.
    pub(super) safe_pause: OnceLock<Option<Span>>,
    /// The attacks of the model checker that found nothing to count against it. Some may have been cut short.
    pub(super) withstood: Vec<Attack>,
    /// Those that were cut short, each with its limit if more states could finish it.
    pub(super) unfinished: Vec<(Attack, Option<usize>)>,
    /// See [`TestBed::withstands_failure_of_lock`]. `None` until that has been asked.
    pub(super) withstands_failure_of_lock: Option<bool>,
}

impl Assessment {
    pub(super) fn new(design: Design) -> Assessment {
        Assessment {
            design,
            test_bed: OnceLock::new(),
            findings: Vec::new(),
            safe_pause: OnceLock::new(),
            withstood: Vec::new(),
            unfinished: Vec::new(),
            withstands_failure_of_lock: None,
        }
    }

    /// Returns the test bed, if the design is known to run.
    pub fn runnable(&self) -> Option<&TestBed> {
        self.test_bed.get()?.as_ref().ok()
    }

    /// Returns the reason that the design cannot run, if it is known not to.
    pub fn unsupported(&self) -> Option<&Text> {
        self.test_bed.get()?.as_ref().err()
    }

    /// Returns the finding under a condition, if there is one yet.
    pub fn finding(&self, condition: Condition) -> Option<&ConditionResult> {
        self.findings.iter().find(|finding| finding.condition == condition)
    }

    /// Returns the first finding with an outdated read that needs no fault, or only the file's. It rules out a pass.
    pub fn unjudged(&self) -> Option<&ConditionResult> {
        self.findings.iter().find(|finding| finding.condition.is_expected() && finding.unjudged_run.is_some())
    }

    /// Returns the conditions under which a search was cut short.
    pub fn cut_short(&self) -> Vec<Condition> {
        self.unfinished.iter().map(|(attack, _)| attack.condition()).collect()
    }

    /// Returns each premise under which a test has failed.
    pub(crate) fn failed_premises(&self) -> Vec<Premise> {
        Vec::from_iter(BTreeSet::from_iter(self.findings.iter().flat_map(|finding| finding.provisos.keys().copied())))
    }

    /// Returns whether the design's searches may use a stand-in for its lock.
    pub(super) fn can_use_stand_in(&self) -> bool {
        self.withstands_failure_of_lock == Some(true) && !self.findings.iter().any(ConditionResult::has_damage)
    }

    /// Returns whether the lease runs out during the work.
    pub fn has_short_lease(&self) -> bool {
        self.runnable().is_some_and(|test_bed| test_bed.is_lease_too_short)
    }

    /// Returns whether a request that comes twice could do harm, but no test has one.
    pub(super) fn lacks_test_of_repeat(&self) -> bool {
        let mut tests = self.runnable().into_iter().flat_map(|test_bed| &test_bed.workloads);
        let resources = self.design.updated_resources();
        resources.iter().any(|resource| resource.kind.is_durable() && !resource.kind.stands_for_work())
            && !tests.any(|test| test.scenario.clients.len() > 1 && has_one_operation(&test.scenario))
    }

    /// Returns whether there is harm even without a fault.
    pub fn is_flawed(&self) -> bool {
        self.finding(Condition::NoFault).is_some_and(|finding| !finding.harms.is_empty())
    }

    /// Returns the properties for which an attack has something to refute: its conditions have been run, and have not
    /// shown their kind of harm. An outdated read is sought wherever it would rule out a pass.
    pub(super) fn open_properties(&self, attack: Attack) -> Vec<Property> {
        let conditions = attack.conditions().into_iter().chain([Condition::NoFault]);
        let findings = Vec::from_iter(conditions.filter_map(|condition| self.finding(condition)));
        let applies = self.finding(attack.condition()).is_some_and(|finding| finding.is_searchable());
        if !applies || findings.iter().any(|finding| finding.has_damage()) {
            return Vec::new();
        }
        let mut properties: Vec<Property> = Harm::properties().filter(|it| !it.is_about_workload()).collect();
        // Waste is a failure only if it needs no fault.
        properties.retain(|it| *it != Property::NoWastedWork || attack == Attack::NoFault);
        properties
            .retain(|it| !findings.iter().flat_map(|finding| finding.harms.keys()).any(|harm| violates(*harm, *it)));
        let seeks_outdated_read = attack.condition().is_expected() && self.unjudged().is_none();
        properties.extend(seeks_outdated_read.then_some(Property::NoOutdatedRead));
        properties
    }
}
