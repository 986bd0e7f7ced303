//! Says whether a change has made a design worse: `locklab review NEW --baseline OLD`.
//!
//! Both designs get all tests of a review, slow work, and the faults that the other file states. `order` compares
//! them. The `report` ends with a plain review of the new design.

mod report;
pub use report::BaselineReport;

use locklab_api::{Checkpoint, Error, Job, RunSpec, StopReason, TaskProgress};
use locklab_edits::Design;
use locklab_i18n::tr;
use locklab_scenario::{Fault, FaultTime, Milestone, Scenario};
use locklab_sweep::{FAULTY_CLIENT, FailureMode, Purpose};

use crate::adjustment::Adjustment;
use crate::expected::Expected;
use crate::job::check_faults;
use crate::order::{Grade, SLOW_WORK, Side, Standing, Tested, has_same_faults};
use crate::{
    Budget, Condition, DesignJob, DesignReport, DesignRequest, Review, Scope, Stage, Task, TaskResult, TestBed,
};

/// Two versions of a design.
#[derive(Clone, Debug)]
pub struct BaselineRequest {
    /// The old one, and then the new one.
    pub specs: [RunSpec; 2],
    /// What to test beside the faults of both files. Empty selects all.
    pub only: Vec<Condition>,
    /// Whether the report is to end with a review of the new design. That does not affect the comparison.
    pub has_review: bool,
    /// The most work to do for each design.
    pub budget: Budget,
}

/// The tests of both designs, in progress. Its unit of work is one run.
#[derive(Debug)]
pub struct BaselineJob {
    /// The old design's, and then the new one's.
    sides: [Reviews; 2],
    /// The plain review of the new design, which follows the comparison.
    remains: Option<Review>,
    request: BaselineRequest,
    stopped: Option<StopReason>,
}

/// The tests of one design.
#[derive(Debug)]
struct Reviews {
    /// As its file describes it.
    own: Review,
    /// With the faults of the other file, if those are different and can happen to it.
    with_other_faults: Option<Review>,
    with_slow_work: Option<Review>,
}

impl BaselineJob {
    /// Loads both files, and plans their tests.
    ///
    /// # Errors
    /// Fails if either cannot be [reviewed](DesignJob::new), or if neither has a selected test.
    pub fn new(request: &BaselineRequest) -> Result<BaselineJob, Error> {
        let load = |spec: &RunSpec| DesignJob::new(&DesignRequest::new(spec.clone())).map(|job| job.design().clone());
        if request.specs[0].scenario.text().trim().is_empty() {
            let hint = tr!("if the design is new, review it without --baseline");
            return Err(Error::new(tr!("the baseline is empty")).hint(hint));
        }
        let [old, new] = request.specs.each_ref().map(load);
        let old = old.map_err(|error| error.hint(tr!("this is about the baseline")))?;
        let designs = [old, new?];
        let mut selected = request.only.clone();
        selected.retain(|condition| *condition != SLOW_WORK);
        check_faults(&selected, &designs.each_ref().map(Condition::all).concat())?;
        let [old, new] = [0, 1].map(|index| Reviews::new(&designs, index, request));
        Ok(BaselineJob { sides: [old?, new?], remains: None, request: request.clone(), stopped: None })
    }

    fn reviews(&self) -> impl Iterator<Item = &Review> {
        self.sides
            .iter()
            .flat_map(|it| [&it.own].into_iter().chain(&it.with_other_faults).chain(&it.with_slow_work))
            .chain(&self.remains)
    }

    /// Plans the review of the new design, unless it is safe without a proviso.
    fn plan_review(&self) -> Option<Review> {
        let side = self.sides[1].side();
        Standing::of(side).grade().filter(|grade| *grade != Grade::Safe && self.request.has_review)?;
        let design = side.decisive().assessment.design.clone();
        let only = self.request.only.clone();
        Some(Review::new(TestBed::new(design).ok()?, Scope { only, budget: self.request.budget, ..Scope::default() }))
    }
}

impl Reviews {
    fn side(&self) -> Side<'_> {
        let tested = |review| Tested { review, assessment: Review::current(review) };
        Side {
            own: tested(&self.own),
            with_other_faults: self.with_other_faults.as_ref().map(tested),
            with_slow_work: self.with_slow_work.as_ref().map(tested),
            needs_searches: true,
        }
    }

    fn new(
        designs: &[Design; 2],
        index: usize,
        BaselineRequest { only, budget, .. }: &BaselineRequest,
    ) -> Result<Reviews, Error> {
        let (design, other) = (&designs[index], &designs[1 - index]);
        let is_stated = |is_in: fn(&Expected) -> bool| designs.iter().any(|it| is_in(&Expected(&it.scenario)));
        let is_selected = |condition: &Condition| match condition.mode() {
            _ if condition.is_expected() => true,
            _ if !only.is_empty() && !only.contains(condition) => false,
            Some(FailureMode::Duplicate) => is_stated(|it| it.has_duplicates()),
            Some(FailureMode::PauseWork) => is_stated(|it| it.has_hang()),
            _ => true,
        };
        let review = |design: Design, conditions: &[Condition]| {
            let test_bed = TestBed::with_purpose(design, Purpose::Baseline).map_err(Error::new)?;
            Ok::<_, Error>(Review::of_conditions(
                test_bed,
                conditions.iter().copied().filter(is_selected),
                Scope { is_detailed: true, budget: *budget, ..Scope::default() },
            ))
        };
        let slow = Adjustment::of(FailureMode::LongWork, designs).0.apply(design).ok();
        let borrowed = (!has_same_faults(design, other)).then(|| with_faults_of(design, other)).flatten();
        Ok(Reviews {
            own: review(design.clone(), &Condition::all(design))?,
            with_other_faults: borrowed.map(|(design, conditions)| review(design, conditions)).transpose()?,
            with_slow_work: slow.filter(|_| is_selected(&SLOW_WORK)).map(|it| review(it, &[])).transpose()?,
        })
    }
}

/// Returns a design with those faults of another file that can happen to it, and the conditions that inject them.
fn with_faults_of(design: &Design, other: &Design) -> Option<(Design, &'static [Condition])> {
    let with = |faults: Vec<Fault>| Scenario { faults, ..design.scenario.clone() };
    let mut scenario = with(other.scenario.faults.clone());
    let mut conditions = &[Condition::AsWritten, Condition::WorstMoment][..];
    if scenario.validate().is_err() {
        // The review chooses the moment anyway.
        let at = FaultTime::milestone(FAULTY_CLIENT, Milestone::Started);
        let moved = scenario.faults.iter().map(|it| Fault { kind: it.kind.with_client(FAULTY_CLIENT), at: at.clone() });
        scenario = with(moved.filter(|fault| with(vec![fault.clone()]).validate().is_ok()).collect());
        conditions = &conditions[1..];
    }
    (!scenario.faults.is_empty()).then(|| (Design::new(scenario, design.lock.clone()), conditions))
}

impl Job for BaselineJob {
    /// The index of a review, and its task.
    type Task = (usize, Task);
    type Output = Result<(Self::Task, TaskResult), StopReason>;
    type Report = BaselineReport;

    fn next_batch(&mut self) -> Vec<Self::Task> {
        if self.stopped.is_some() {
            return Vec::new();
        }
        if self.remains.is_none() {
            let tasks = Vec::from_iter(
                self.reviews()
                    .enumerate()
                    .flat_map(|(index, review)| review.next_full_tests().into_iter().map(move |task| (index, task))),
            );
            if !tasks.is_empty() {
                return tasks;
            }
            self.remains = self.plan_review();
        }
        let last = self.reviews().count() - 1;
        self.remains.iter_mut().flat_map(Review::next_tasks).map(|task| (last, task)).collect()
    }

    fn execute(&self, (index, task): Self::Task, checkpoint: Checkpoint<'_>) -> Self::Output {
        let mut stopped = None;
        let result = self.reviews().nth(index).expect("a task has its review").evaluate(task, &mut |effort| {
            stopped = stopped.or_else(|| checkpoint(TaskProgress::new(effort.runs)));
            stopped.is_some()
        });
        stopped.map_or(Ok(((index, task), result)), Err)
    }

    fn record(&mut self, output: Self::Output) {
        match output {
            Ok(((index, task), result)) => {
                let reviews = self.sides.iter_mut().flat_map(|Reviews { own, with_other_faults, with_slow_work }| {
                    [own].into_iter().chain(with_other_faults).chain(with_slow_work)
                });
                reviews.chain(&mut self.remains).nth(index).expect("a task has its review").record(task, result);
            }
            Err(reason) => self.stopped = Some(reason),
        }
    }

    fn report(&self) -> Result<BaselineReport, Error> {
        let report =
            |review: &Review| DesignReport::new(review, &review.current().design.scenario.to_toml(), self.stopped);
        let remains = self.remains.as_ref().filter(|review| review.stage > Stage::Diagnosis).map(report).transpose()?;
        // Once the review has begun, the comparison is complete.
        Ok(BaselineReport::new(
            self.sides.each_ref().map(Reviews::side),
            self.stopped.filter(|_| self.remains.is_none()),
            remains,
            self.stopped.is_some() && self.remains.is_some(),
        ))
    }
}
