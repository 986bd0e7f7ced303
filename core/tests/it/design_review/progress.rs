//! What a design review shows while it runs: its progress, and its provisional answer.

use locklab_core::api::{Interim, Job, RunSpec};
use locklab_core::design_review::{Budget, DesignJob, DesignReport, DesignRequest};
use locklab_core::scenario::Scenario;
use locklab_core::sweep::FailureMode;

use crate::design_review::designs::scenario;
use crate::design_review::search::design;

/// A review as its user has seen it.
struct Watched {
    /// What was shown during each task.
    frames: Vec<Interim>,
    report: DesignReport,
}

impl Watched {
    /// Runs a review, and checks that each task moves the bar forward without filling it.
    fn new(scenario: &Scenario, only: FailureMode) -> Watched {
        let mut request = DesignRequest { only: vec![only.into()], ..DesignRequest::new(RunSpec::from(scenario)) };
        request.budget = Budget::per_search(600);
        let mut job = DesignJob::new(&request).unwrap();
        let (mut frames, mut done, total) = (Vec::new(), 0, job.total_work().unwrap());
        loop {
            let batch = job.next_batch();
            if batch.is_empty() {
                return Watched { frames, report: job.report().unwrap() };
            }
            assert_eq!(job.total_work(), Some(total));
            let interim = job.interim().unwrap();
            for task in batch {
                let before = done;
                job.record(job.execute(task, &mut |progress| {
                    done += progress.work;
                    None
                }));
                assert!(before < done && done < total, "from {before} to {done} in {interim:?}");
                frames.push(interim.clone());
            }
        }
    }

    /// Returns the provisional answers in order. An empty one stands for a time without any.
    fn answers(&self) -> Vec<&str> {
        let answers = self.frames.iter().map(|interim| interim.answer.as_ref().map_or("", |it| it.english()));
        let mut answers = Vec::from_iter(answers);
        answers.dedup();
        answers
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_verdict_and_then_the_fix_are_shown_before_the_confirmation() {
    let watched = Watched::new(&scenario(""), FailureMode::Pause);
    let diagnosed = watched.frames.iter().find(|interim| interim.problem.is_some()).unwrap();
    assert!(diagnosed.problem.as_ref().unwrap().english().starts_with("At risk"), "{diagnosed:?}");
    assert_eq!(diagnosed.answer, None);

    assert_eq!(diagnosed.problem.as_ref(), Some(&watched.report.diagnosis.summary));
    assert_eq!(watched.answers(), ["", "Provisional fix: add a version check."]);
}

#[test]
fn a_design_without_harm_is_not_called_safe_before_the_end() {
    let sound = design("atomic", &["lock.kind=none ; resource.kind=ledger"]);
    let watched = Watched::new(&sound, FailureMode::CrashHolding);
    assert_eq!(watched.answers(), [""]);
    assert!(watched.frames.iter().all(|interim| interim.problem.is_none()));
}
