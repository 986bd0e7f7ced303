//! What must hold between a review and other answers about the same design, on generated designs.
//!
//! Nobody knows the right verdict on a random design. But a pass must agree with the runs of its file, a failure must
//! be one of that file, and a verdict must not depend on how the file is written. Each design gets the first two
//! checks, and at most one of the others, which its seed selects.

mod baseline;
mod budget;
mod counts;
mod example;
mod faults;
mod generator;
mod oracle;
mod table;
mod triggers;
mod why;

use locklab_core::api::{Job, RunSpec};
use locklab_core::design_review::{
    DeliveryWindow, DesignJob, DesignRequest, Diagnosis, TestBed, Verdict, review_design,
};
use locklab_core::edits::Design;
use locklab_core::scenario::{Scenario, SkippedRun};
use locklab_core::sweep::{CellVerdict, FailureMode};
use locklab_core::time::Span;

use self::faults::Provisos;
use self::generator::{Dice, Spelling, Template};
use super::remedies::files;
use crate::compare::file::compare;
use crate::support::is_full_tier;

/// The runs with which each pass is attacked.
const ATTACKS: usize = 150;
/// The tests among which the designs are divided, so that they run in parallel.
const PARTS: usize = 2;

/// A generated design with its review.
struct Case {
    template: Template,
    file: Scenario,
    diagnosis: Diagnosis,
    dice: Dice,
}

/// A relation returns what contradicts it.
type Relation = fn(&mut Case) -> Option<String>;

/// The relations that take a further review or comparison.
const COSTLY_RELATIONS: [Relation; 6] = [
    Case::advice_that_is_called_safe_withstands_any_fault,
    Case::renaming_changes_no_verdict,
    Case::scaling_changes_no_verdict,
    Case::more_work_improves_no_verdict,
    Case::more_work_improves_no_cell,
    Case::a_cell_does_not_depend_on_other_columns,
];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_relations_hold_in_the_first_part_of_the_designs() {
    check_part(0);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_relations_hold_in_the_second_part_of_the_designs() {
    check_part(1);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_generator_writes_every_kind_of_design() {
    let files = Vec::from_iter((0..300).map(|seed| Template::random(&mut Dice::new(seed)).file(Spelling::PLAIN)));
    let kinds = ["register", "ledger", "stock", "status", "rows", "cache", "job", "work"];
    let locks = ["none", "token-lua", "redisson", "redlock", "etcd", "zookeeper", "kubernetes", "advisory-xact"];
    let others = ["begin", "call", "redeliver_after", "visibility_timeout", "every", "batch", "history", "sentinel"];
    let errors = ["on_acquire_error", "requeue", "read-committed", "repeatable-read", "snapshot"];
    let steps = ["unlock on=success", "unlock on=error", "call 3000ms", "call 8000ms"];
    for word in [&kinds[..], &locks, &others, &errors, &steps].concat() {
        assert!(files.iter().filter(|file| file.contains(word)).count() >= 3, "too few designs have {word}");
    }
    let count = |words: &[&str]| files.iter().filter(|file| words.iter().all(|word| file.contains(word))).count();
    assert!(count(&["{operation}", "runs = "]) >= 3 && count(&["on=error", "operation = "]) >= 3);
    for kind in kinds {
        assert!(count(&[&format!("kind = '{kind}'"), "every = "]) > 0, "no schedule has a {kind}");
    }
    assert!(count(&["every = ", "operation = "]) >= 3);
}

/// Version 0.3.0 called these designs safe. The oracle alone must show that they are not.
#[test]
fn the_oracle_counts_the_work_that_a_marker_or_a_schedule_loses() {
    for (name, text) in
        files("passes").iter().filter(|(name, _)| ["webhook-marker", "skipped-night"].contains(&&**name))
    {
        let attacks = attacks_on(&Scenario::parse(name, text).unwrap(), &mut Dice::new(0));
        let mut runs = attacks.iter().filter_map(|attack| Some((attack, faults::run(attack)?)));
        assert!(runs.any(|(attack, run)| oracle::miscount(attack, &run.history).is_some()), "{name}");
    }
}

fn check_part(part: usize) {
    let seeds = Vec::from_iter(seeds().chunks(2).skip(part).step_by(PARTS).flatten().copied());
    let (mut contradictions, mut passes) = (String::new(), 0);
    for &(seed, has_share) in &seeds {
        let mut case = Case::new(seed);
        passes += usize::from(case.diagnosis.verdict == Verdict::Safe);
        let share = Some(case.dice.pick(&COSTLY_RELATIONS)).filter(|_| has_share);
        let basic: [Relation; 2] = [Case::a_pass_withstands_any_fault, Case::a_failure_is_one_of_the_file];
        for relation in basic.into_iter().chain(share) {
            if let Some(contradiction) = relation(&mut case) {
                let (summary, file) = (case.diagnosis.summary.english(), case.template.file(Spelling::PLAIN));
                contradictions += &format!("=== LOCKLAB_SEEDS={seed}: {summary}\n{file}--- {contradiction}\n");
            }
        }
    }
    assert!(contradictions.is_empty(), "{contradictions}");
    assert!(passes >= seeds.len() / 10, "only {passes} of {} designs pass, so too few are attacked", seeds.len());
}

/// Returns the seed of each design, and whether it gets a costly relation. `LOCKLAB_SEEDS=7` or
/// `LOCKLAB_SEEDS=300..400` selects others.
#[expect(clippy::disallowed_methods, reason = "this repeats a failure of the test")]
fn seeds() -> Vec<(u64, bool)> {
    let Ok(stated) = std::env::var("LOCKLAB_SEEDS") else {
        let (designs, shares) = if is_full_tier() { (300, 300) } else { (20, 12) };
        return (0..designs).map(|seed| (seed, seed < shares)).collect();
    };
    let range = |part: &str| match part.split_once("..") {
        Some((first, end)) => first.parse().unwrap()..end.parse().unwrap(),
        None => part.parse().unwrap()..part.parse::<u64>().unwrap() + 1,
    };
    stated.split(',').flat_map(range).map(|seed| (seed, true)).collect()
}

/// Reviews a design up to its verdict.
fn diagnose(spec: RunSpec) -> Option<Diagnosis> {
    diagnosis(&DesignRequest::new(spec))
}

pub(super) fn diagnosis(request: &DesignRequest) -> Option<Diagnosis> {
    let mut job = DesignJob::new(request).ok()?;
    loop {
        let tasks = job.next_batch();
        if let Some(diagnosis) = job.diagnosis() {
            return Some(diagnosis);
        }
        for task in tasks {
            job.record(job.execute(task, &mut |_| None));
        }
    }
}

/// Returns copies of a file, each with one random fault within the provisos of its review.
fn attacks_on(file: &Scenario, dice: &mut Dice) -> Vec<Scenario> {
    let test_bed = TestBed::new(Design::new(file.clone(), file.lock.spec().unwrap())).unwrap();
    let longest_fault = test_bed.window.map(DeliveryWindow::longest_fault);
    let provisos = Provisos { longest_fault, timeout: test_bed.assumed_timeout() };
    let attacks = Vec::from_iter((0..ATTACKS).filter_map(|_| faults::with_random_fault(file, &provisos, dice)));
    assert!(attacks.len() > ATTACKS / 4, "too few attacks are valid files:\n{}", file.to_toml());
    attacks
}

fn first_failure(attacks: &[Scenario]) -> Option<String> {
    attacks.iter().find_map(|attack| Some(format!("{}, in\n{}", faults::failure(attack)?, attack.to_toml())))
}

/// Returns a number that is higher for a better verdict.
fn grade(verdict: Verdict) -> usize {
    [Verdict::Broken, Verdict::AtRisk].iter().position(|it| *it == verdict).unwrap_or(2)
}

impl Case {
    fn new(seed: u64) -> Case {
        let mut dice = Dice::new(seed);
        let template = if seed % 3 == 2 { Template::careful(&mut dice) } else { Template::random(&mut dice) };
        let spec = template.spec(Spelling::PLAIN);
        Case { file: spec.load().unwrap().0.scenario, diagnosis: diagnose(spec).unwrap(), template, dice }
    }

    fn a_pass_withstands_any_fault(&mut self) -> Option<String> {
        if self.diagnosis.verdict != Verdict::Safe {
            return None;
        }
        let may_lose_work = self.file.resources.iter().any(|it| it.skipped_run == SkippedRun::Lost);
        let names_deliveries = self.diagnosis.summary.english().contains("deliveries");
        if self.file.clients[0].redelivery.is_some() && may_lose_work && !names_deliveries {
            return Some("the pass does not say that deliveries are finite".to_owned());
        }
        let attacks = attacks_on(&self.file, &mut self.dice);
        first_failure(&attacks).or_else(|| {
            let stated = diagnose(RunSpec::from(&attacks[0]))?;
            (grade(stated.verdict) < grade(Verdict::Safe))
                .then(|| format!("{}, for\n{}", stated.summary.english(), attacks[0].to_toml()))
        })
    }

    fn advice_that_is_called_safe_withstands_any_fault(&mut self) -> Option<String> {
        let review = review_design(&DesignRequest::new(self.template.spec(Spelling::PLAIN))).unwrap();
        review.remedies.iter().filter(|remedy| remedy.verdict == Verdict::Safe).find_map(|remedy| {
            first_failure(&attacks_on(&Scenario::parse("remedy", &remedy.scenario).unwrap(), &mut self.dice))
        })
    }

    fn a_failure_is_one_of_the_file(&mut self) -> Option<String> {
        let example = self.diagnosis.example.as_ref()?;
        let differences = example::unstated_differences(&self.file, example);
        if !differences.is_empty() {
            return Some(format!("the example differs in {differences:?}: {}", example.story.english()));
        }
        if let Some(contradiction) = why::contradiction(&example.before) {
            return Some(contradiction);
        }
        let margin: Span = self.stated_pause_margin()?;
        first_failure(&faults::with_each_pause(&self.file, margin - Span::from_millis(1)))
    }

    /// Reads the margin from the first line, as a user does.
    fn stated_pause_margin(&self) -> Option<Span> {
        let (_, rest) = self.diagnosis.summary.english().split_once("a pause of over ")?;
        Some(rest.split_once(" can ")?.0.replace("min", "m").replace(' ', "").parse().unwrap())
    }

    fn renaming_changes_no_verdict(&mut self) -> Option<String> {
        let other = diagnose(self.template.spec(Spelling { has_other_names: true, ..Spelling::PLAIN })).unwrap();
        (other.verdict != self.diagnosis.verdict).then(|| format!("with other names: {}", other.summary.english()))
    }

    fn scaling_changes_no_verdict(&mut self) -> Option<String> {
        let other = diagnose(self.template.spec(Spelling { scale: 10, ..Spelling::PLAIN })).unwrap();
        (other.verdict != self.diagnosis.verdict).then(|| format!("ten times as slow: {}", other.summary.english()))
    }

    /// A job that takes longer keeps its lock for longer, and so can keep a late host from repeating it.
    fn with_more_work(&mut self) -> Option<(u64, RunSpec)> {
        let work = self.dice.pick(&[2, 5, 30]);
        (!self.template.is_job).then(|| (work, self.template.spec(Spelling { work, ..Spelling::PLAIN })))
    }

    fn more_work_improves_no_verdict(&mut self) -> Option<String> {
        let (factor, spec) = self.with_more_work()?;
        let other = diagnose(spec)?;
        (grade(other.verdict) > grade(self.diagnosis.verdict))
            .then(|| format!("with {factor} times the work: {}", other.summary.english()))
    }

    fn more_work_improves_no_cell(&mut self) -> Option<String> {
        let (factor, spec) = self.with_more_work()?;
        let column = self.dice.pick(&FailureMode::MAIN);
        let [less, more] =
            [self.template.spec(Spelling::PLAIN), spec].map(|spec| self.cells(spec, &[column]).remove(0));
        let is_better = match less {
            CellVerdict::Corrupted => more.is_decided() && more != less,
            _ => less.has_wrong_data() && more == CellVerdict::Safe,
        };
        is_better.then(|| format!("{column} is {less:?}, but {more:?} with {factor} times the work"))
    }

    fn a_cell_does_not_depend_on_other_columns(&mut self) -> Option<String> {
        let (spec, index) = (self.template.spec(Spelling::PLAIN), self.dice.within(0..FailureMode::MAIN.len() as u64));
        let column = FailureMode::MAIN[index as usize];
        let among_others = self.cells(spec.clone(), &FailureMode::MAIN).remove(index as usize);
        let alone = self.cells(spec, &[column]).remove(0);
        (alone != among_others).then(|| format!("{column} is {among_others:?} among others, and {alone:?} alone"))
    }

    /// Returns the row of `compare` for a design's own lock.
    fn cells(&self, spec: RunSpec, columns: &[FailureMode]) -> Vec<CellVerdict> {
        let row = compare(spec, &[&self.file.lock.kind], columns).rows.remove(0);
        row.cells.into_iter().map(|cell| cell.result.verdict).collect()
    }
}
