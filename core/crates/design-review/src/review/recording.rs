//! Adds the result of a test to the assessment of its design.

use super::Review;
use super::task::{Outcome, Task, TaskResult};
use crate::assessments::DesignId;
use crate::attack::Attack;
use crate::model_check::Checked;
use crate::{Condition, ConditionResult};

impl Review {
    /// Records the result of a task.
    pub fn record(&mut self, Task { design: id, .. }: Task, TaskResult { outcome, effort }: TaskResult) {
        self.effort += effort;
        let assessment = &mut self.assessments[id];
        match outcome {
            Outcome::Unsupported => {}
            Outcome::Runs(new) => {
                let finding = self.finding_mut(id, new.condition);
                let old = std::mem::replace(finding, *new);
                let kept = old.harms.values().chain(old.provisos.values()).chain(&old.unjudged_run);
                kept.for_each(|test_run| finding.add_harmful(test_run));
            }
            Outcome::WithstandsFailureOfLock(answer) => assessment.withstands_failure_of_lock = Some(answer),
            Outcome::Lookup(lookup) => self.record_lookup(lookup),
            Outcome::Join(joined) => self.record_join(joined.map(|it| *it)),
            Outcome::ModelCheck(attack, checked, limit) => self.record_model_check(id, attack, checked, limit),
        }
    }

    fn record_model_check(&mut self, id: DesignId, attack: Attack, checked: Checked, limit: usize) {
        let assessment = &mut self.assessments[id];
        assessment.withstood.retain(|earlier| *earlier != attack);
        assessment.unfinished.retain(|(earlier, _)| *earlier != attack);
        match checked {
            Checked::Confirmed => {}
            Checked::Refuted(test_run) if self.conditions.contains(&attack.condition_of(&test_run)) => {
                return self.finding_mut(id, attack.condition_of(&test_run)).add_harmful(&test_run);
            }
            // A counterexample with a fault that the user has left out ends the search too.
            Checked::Undecided | Checked::Refuted(_) => assessment.unfinished.push((attack, None)),
            Checked::OutOfStates => assessment.unfinished.push((attack, Some(limit))),
        }
        assessment.withstood.push(attack);
    }

    /// Returns a design's finding under a condition, which is added in its place if it is new.
    fn finding_mut(&mut self, id: DesignId, condition: Condition) -> &mut ConditionResult {
        let assessment = &mut self.assessments[id];
        let earlier = self.conditions.iter().take_while(|other| **other != condition);
        let place = earlier.filter(|other| assessment.finding(**other).is_some()).count();
        if assessment.finding(condition).is_none() {
            assessment.findings.insert(place, ConditionResult::new(condition, &assessment.design));
        }
        &mut assessment.findings[place]
    }
}
