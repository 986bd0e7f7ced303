//! The optional part of the advice: one line for each harm that remains after the fix, with its remedy.

use locklab_edits::fix::{Goal, OnlyOwnRun, Problem, Reach, TrialRun, find};
use locklab_edits::wording::{instructions, join_with_and};
use locklab_edits::{Design, Edit, Options};
use locklab_i18n::{Text, tr};
use serde::Serialize;

use super::fix::details;
use super::headline::{doubt, safety};
use super::proviso::provisos;
use super::wording::{list, paragraph};
use crate::review::FixSearch;
use crate::{Review, Verdict};

/// Something that can still go wrong, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Hardening {
    /// The harm and the faults that cause it, in a sentence.
    pub risk: Text,
    /// Whether the design has this harm only with the fix.
    pub is_price: bool,
    /// The ids of the edits that remove it, on top of the fix. May be empty.
    pub edits: Vec<String>,
    /// Those edits, or that there are none, in sentences. Empty if none was sought.
    pub remedy: Text,
}

impl Hardening {
    pub(super) fn all(review: &Review) -> Vec<Hardening> {
        let fixed = &review.fixed().design;
        // Without a fix, the opening of the report has already said all about its harm.
        let is_told = |search: &FixSearch| {
            let is_same = |fix: &FixSearch| fix.risk.worst().harm.is_like(search.risk.worst().harm);
            fixed.edits.is_empty() && !search.risk.worst().is_loss_by_redis && review.fix_search().is_some_and(is_same)
        };
        let searches = review.searches.iter().filter(|search| search.is_hardening && !is_told(search));
        let mut lines = Vec::from_iter(searches.map(|search| Hardening::of_search(review, search)));
        let base = fixed.adopted();
        for further in [Hardening::of_setback(&base), Hardening::of_lock(&base)].into_iter().flatten() {
            let is_advised =
                further.edits.first().is_some_and(|edit| lines.iter().any(|line| line.edits.contains(edit)));
            lines.extend((!is_advised).then_some(further));
        }
        lines
    }

    /// Returns the line of the report.
    pub(super) fn text(&self) -> Text {
        let price = self.is_price.then(|| tr!("This comes with the fix."));
        paragraph([self.risk.clone()].into_iter().chain(price).chain([self.remedy.clone()]))
    }

    fn new(risk: Text, base: &Design, edited: Option<&Design>) -> Hardening {
        let remedy = edited.map(|edited| tr!("To prevent that, {advice}.", advice = instructions(base, edited)));
        Hardening {
            risk,
            is_price: false,
            edits: edited.map(Design::edit_ids).unwrap_or_default(),
            remedy: remedy.unwrap_or_default(),
        }
    }

    fn of_search(review: &Review, search: &FixSearch) -> Hardening {
        let base = &review.fixed().design.adopted();
        let edited = search.result().map(|(id, _)| &review.assessments[id].design);
        let line = Hardening::new(search.risk.sentence(base), base, edited);
        let loses_work = search.result().is_some_and(|(_, reach)| reach < Reach::Whole)
            || edited.is_some_and(|it| it.has_claim() && !base.has_claim());
        let remedy = [
            Some(line.remedy),
            search.failure().map(|_| tr!("No tested edit prevents that.")),
            edited.map(|edited| details(base, edited)),
            loses_work.then(|| tr!("A fault can then leave more work unfinished.")),
        ];
        let is_price = !review.current().has_harm_like(search.risk.worst().harm);
        Hardening { is_price, remedy: paragraph(remedy.into_iter().flatten()), ..line }
    }

    /// A needless wait or skip in the user's own run is no harm, but may be what the user has come for.
    fn of_setback(design: &Design) -> Option<Hardening> {
        let TrialRun { history, report, .. } = TrialRun::new(design, &design.scenario)?;
        let goal @ Goal::Relieve(setback) = Goal::of(&history, &report)? else { return None };
        let fix =
            find(Problem { least_reach: Reach::Whole, ..Problem::new(design, &goal) }, &mut OnlyOwnRun).fix.ok()?;
        let risk = tr!("In your scenario, {result}.", result = setback.describe(&history, &report)?);
        let remedy = tr!("{result}.", result = instructions(design, &fix.design).capitalized());
        Some(Hardening { remedy, ..Hardening::new(risk, design, Some(&fix.design)) })
    }

    /// A guard can hide a defect in the lock's commands from every other test.
    fn of_lock(design: &Design) -> Option<Hardening> {
        let defects = Some(design.lock_defects()).filter(|defects| !defects.is_empty())?;
        let risk =
            tr!("The lock itself has a defect ({defects}).", defects = list(defects.iter().map(|it| it.kind.title())));
        let harms = |it: &Design| TrialRun::new(it, &it.scenario).map(|run| run.report.harms(&run.history.header));
        let repair = Options::new(design).repairs.into_iter().find(|edit| matches!(edit, Edit::RepairLock(_)));
        let repaired = repair.map(|edit| design.with([&edit]));
        let is_harmless =
            |it: &&Design| harms(it).zip(harms(design)).is_some_and(|(after, before)| after.is_subset(&before));
        Some(Hardening::new(risk, design, repaired.as_ref().filter(is_harmless)))
    }
}

/// Returns the heading of the hardening, which is the verdict on the fixed design.
pub(super) fn outlook(review: &Review) -> Text {
    let fixed = review.fixed();
    let conditions = Vec::from_iter(provisos(fixed).into_iter().map(|proviso| proviso.clause));
    match review.verdict(fixed) {
        Verdict::Safe if fixed.design.edits.is_empty() => tr!("What can still happen"),
        _ if fixed.design.edits.is_empty() => tr!("What else can happen"),
        Verdict::AtRisk if review.verdict(review.current()) == Verdict::AtRisk => tr!("What remains"),
        Verdict::Safe if conditions.is_empty() => {
            tr!("With this fix, {safety}", safety = safety(review, fixed))
        }
        Verdict::Safe => tr!("With this fix, it is safe if {conditions}", conditions = join_with_and(conditions)),
        Verdict::AtRisk if fixed.design.scenario.faults.is_empty() => tr!("With this fix, only a fault does harm"),
        Verdict::AtRisk => tr!("With this fix, only another or a longer fault does harm"),
        Verdict::Broken => tr!("With this fix, there is still harm"),
        Verdict::NotJudged => {
            tr!("With this fix, one thing is not judged: {clause}", clause = doubt(review, fixed).unwrap_or_default())
        }
        Verdict::Undecided => tr!("The review was stopped before it had tested this fix under other faults"),
    }
}
