//! What must hold of a comparison between a generated design and a random edit of it.

use locklab_core::api::RunSpec;
use locklab_core::design_review::{Change, Condition, DesignJob, DesignRequest, review_design};
use locklab_core::edits::Design;
use locklab_core::sweep::FailureMode::{self, CrashHolding, CrashMidCall, Error, Pause};

use super::generator::{Dice, Spelling, Template};
use crate::design_review::baseline::{compare, reverse};
use crate::design_review::search::{offered_edits, system};
use crate::support::{is_full_tier, random_inputs};

/// Faults that can happen to any design. The first two are of one kind.
const FAULTS: [FailureMode; 4] = [CrashHolding, CrashMidCall, Error, Pause];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_comparison_is_symmetric_and_agrees_with_plain_reviews() {
    let (only, mut changes) = (FAULTS.map(Condition::from).to_vec(), 0);
    let designs = (0..).map(|seed| {
        let mut dice = Dice::new(seed);
        (seed, system(&Template::random(&mut dice).spec(Spelling::PLAIN).load().unwrap().0.scenario), dice)
    });
    // Each design takes six reviews with their searches, which are long for a queue or a schedule.
    let is_plain = |design: &Design| design.writers().all(|it| it.redelivery.is_none() && it.runs == 1);
    for (seed, old, mut dice) in designs.filter(|(_, it, _)| is_full_tier() || is_plain(it)).take(random_inputs(24)) {
        let mut edited = Vec::from_iter(offered_edits(&old).iter().map(|edit| old.with([edit])));
        edited.retain(|it| {
            !it.edits.is_empty() && DesignJob::new(&DesignRequest::new(RunSpec::from(&it.scenario))).is_ok()
        });
        let (old, new) = (old.scenario, dice.pick(&edited).scenario);
        let report = compare(&old, &new, &only);
        let context = format!("seed {seed}: {}\n{}\n{}", report.summary.english(), old.to_toml(), new.to_toml());
        assert_eq!(compare(&new, &new, &only).change, Change::Same, "{context}");
        assert_eq!(compare(&new, &old, &only).change, reverse(report.change), "{context}");
        assert!(report.rows.iter().all(|it| it.before.text != it.after.text || it.change == Change::Same), "{context}");

        let [before, after] = [&old, &new].map(|it| {
            review_design(&DesignRequest {
                only: only.clone(),
                is_detailed: true,
                ..DesignRequest::new(RunSpec::from(it))
            })
            .unwrap()
        });
        assert_eq!(
            [report.verdict_before, report.verdict_after],
            [&before, &after].map(|it| it.diagnosis.verdict),
            "{context}"
        );
        for row in
            report.rows.iter().filter(|it| it.difference.as_ref().is_some_and(|it| it.english().contains("no longer")))
        {
            let kind = |name: &str| name.split('-').next().map(str::to_owned);
            let cells = after.current().cells.iter().filter(|cell| kind(&cell.condition) == kind(&row.condition));
            let left = Vec::from_iter(cells.flat_map(|cell| &cell.harms));
            assert!(row.before.harms.iter().any(|harm| !left.contains(&harm)), "{}: {context}", row.condition);
        }
        changes += usize::from(report.change != Change::Same);
    }
    assert!(changes > 0, "no edit made a difference");
}
