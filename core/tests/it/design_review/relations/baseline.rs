//! What must hold of a comparison between a generated design and a random edit of it.

use locklab_core::api::RunSpec;
use locklab_core::design_review::{
    BaselineReport, Change, Condition, DesignJob, DesignRequest, RowOutcome, Verdict, review_design,
};
use locklab_core::sweep::FailureMode::{self, CrashHolding, CrashMidCall, Error, Pause};

use super::generator::{Dice, Spelling, Template};
use crate::design_review::baseline::{compare, reverse};
use crate::design_review::search::{offered_edits, system};
use crate::support::{is_full_tier, scenario};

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
    // Designs with a queue, with a schedule and with neither get an equal share.
    let mut left = [if is_full_tier() { 32 } else { 1 }; 3];
    for (seed, old, mut dice) in designs {
        let has_queue = old.writers().any(|client| client.redelivery.is_some());
        let kind = if has_queue { 0 } else { 1 + usize::from(old.writers().any(|client| client.runs > 1)) };
        if left == [0; 3] {
            break;
        } else if left[kind] == 0 {
            continue;
        }
        left[kind] -= 1;
        let mut edited = Vec::from_iter(offered_edits(&old).iter().map(|edit| old.with([edit])));
        edited.retain(|it| {
            !it.edits.is_empty() && DesignJob::new(&DesignRequest::new(RunSpec::from(&it.scenario))).is_ok()
        });
        let (old, new) = (old.scenario, dice.pick(&edited).scenario);
        let report = compare(&old, &new, &only);
        let context = format!("seed {seed}: {}\n{}\n{}", report.summary.english(), old.to_toml(), new.to_toml());
        assert_eq!(compare(&new, &new, &only).change, Change::Same, "{context}");
        assert_eq!(compare(&new, &old, &only).change, reverse(report.change), "{context}");
        let [renamed_old, renamed_new] =
            [&old, &new].map(|it| scenario("renamed", &it.to_toml().replace("account", "zone")));
        assert_eq!(changes_of(&compare(&renamed_old, &renamed_new, &only)), changes_of(&report), "{context}");
        assert!(report.table.rows.iter().all(|row| row.before.described() != row.after.described()), "{context}");
        let has_other_verdict = report.verdict_before != report.verdict_after;
        // If a design is not judged, the report says why in a sentence, and may have no result to put in a row.
        let is_unjudged = [report.verdict_before, report.verdict_after].contains(&Verdict::NotJudged);
        let has_reason = if is_unjudged { !report.doubts.is_empty() } else { !report.table.rows.is_empty() };
        assert!(!has_other_verdict || has_reason, "{context}");

        let [before, after] = [&old, &new].map(|it| {
            review_design(&DesignRequest { only: only.clone(), ..DesignRequest::new(RunSpec::from(it)) }).unwrap()
        });
        assert_eq!(
            [report.verdict_before, report.verdict_after],
            [&before, &after].map(|it| it.diagnosis.verdict),
            "{context}"
        );
        // A failure that the table shows as gone is gone in a plain review too.
        for row in report.table.rows.iter().filter(|row| row.after.outcome == RowOutcome::Passes) {
            let plain = after.table.rows.iter().find(|plain| plain.title == row.title);
            assert!(plain.is_none_or(|it| it.cells[0].outcome != RowOutcome::Fails), "{:?}: {context}", row.fault);
        }
        changes += usize::from(report.change != Change::Same);
    }
    assert!(changes > 0 || !is_full_tier(), "no edit made a difference");
}

/// Returns what a comparison has decided, as a whole and in each row.
fn changes_of(report: &BaselineReport) -> (Change, Vec<(String, Change)>) {
    (report.change, report.rows.iter().map(|row| (row.condition.clone(), row.change)).collect())
}

/// A release that checks its owner does nothing that a plain `DEL` does better.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn dropping_the_owner_check_of_a_release_is_never_better() {
    let files = (0..).map(|seed| (seed, Template::random(&mut Dice::new(seed)).file(Spelling::PLAIN)));
    let files = files.filter(|(_, file)| file.contains("'token-lua'"));
    for (seed, file) in files.take(if is_full_tier() { 24 } else { 2 }) {
        let [old, new] = [file.clone(), file.replace("'token-lua'", "'set-nx-ex'")].map(|it| scenario("design", &it));
        let report = compare(&old, &new, &[]);
        assert_ne!(report.change, Change::Better, "seed {seed}: {}\n{file}", report.summary.english());
    }
}
