//! The rule that compares the results of two designs under a fault. It decides between designs with equal verdicts.
//!
//! A result is *worse* if it has a graver verdict, or a harm that the other lacks. If both fail, it is also worse if
//! its margin is over a quarter smaller, or falls below a fault that a file states. *Better* is the same, seen from the
//! other side, so a result can be both.

use locklab_checker::{Harm, RunVerdict, Target};
use locklab_edits::Design;
use locklab_history::time::Span;
use locklab_history::{Machine, RenewalMargin};
use locklab_i18n::{Text, tr};
use locklab_scenario::FaultKind;
use locklab_sweep::{CellVerdict, FAULTY_CLIENT, FailureMode, Inapplicable};
use serde::Serialize;

use super::standing::{Side, Tested, is_much_smaller};
use crate::condition::Family;
use crate::expected::Expected;
use crate::failure::Failure;
use crate::report::{fault_names, harm_phrase, stated_faults, title, tolerated_pause};
use crate::schedule::allowed_lateness;
use crate::{Assessment, Condition};

pub(crate) const SLOW_WORK: Condition = Condition::Mode(FailureMode::LongWork);

/// How the new design differs from its baseline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// Something is better, and nothing is worse.
    Better,
    /// The opposite.
    Worse,
    /// There is some of each.
    BetterAndWorse,
    /// There is neither.
    Same,
}

/// The results of both designs under one fault.
pub(crate) struct Row<'a> {
    pub condition: Condition,
    pub title: Text,
    /// The fault, as the subject of a sentence.
    pub cause: Text,
    /// The old design's, and then the new one's.
    pub results: [SideResult<'a>; 2],
    /// The sizes of this fault that the files state.
    stated: Vec<Span>,
}

/// The result of one design under one fault.
pub(crate) struct SideResult<'a> {
    pub design: &'a Design,
    /// What was tested, if the fault can happen to the design.
    pub assessment: Option<&'a Assessment>,
    /// `None` if the tests were stopped before they had one.
    pub verdict: Option<CellVerdict>,
    pub failures: Vec<Failure>,
    /// The largest such fault that does no harm, if the design fails and has one.
    pub margin: Option<Span>,
}

/// What makes one result worse than another.
pub(crate) enum Loss<'a> {
    Harm(&'a Failure),
    Margin,
}

impl Change {
    pub(super) fn new(is_better: bool, is_worse: bool) -> Change {
        match (is_better, is_worse) {
            (true, false) => Change::Better,
            (false, true) => Change::Worse,
            (true, true) => Change::BetterAndWorse,
            (false, false) => Change::Same,
        }
    }

    /// Returns whether anything is worse.
    pub fn is_worse(self) -> bool {
        matches!(self, Change::Worse | Change::BetterAndWorse)
    }
}

impl<'a> Row<'a> {
    /// Returns a row for each test of either design, the likeliest fault first.
    pub fn all(sides: [Side<'a>; 2]) -> Vec<Row<'a>> {
        let designs = sides.map(|side| &side.own.assessment.design);
        let row = |condition, (title, cause), reviews: [Option<Tested<'a>>; 2], tests: &[Condition]| Row {
            condition,
            title,
            cause,
            results: [0, 1].map(|index| SideResult::new(sides[index], reviews[index], condition, tests)),
            stated: designs.iter().filter_map(|design| stated_size(design, condition)).collect(),
        };
        let own = sides.map(|side| Some(side.own));
        let names = |condition| (title(condition), fault_names(&[condition], designs[1]));
        let mut rows = vec![row(Condition::NoFault, names(Condition::NoFault), own, &[Condition::NoFault])];
        let is_same = has_same_faults(designs[0], designs[1]);
        for index in (usize::from(is_same)..2).filter(|index| !designs[*index].scenario.faults.is_empty()) {
            let reviews = [0, 1].map(|it| if is_same || it == index { own[it] } else { sides[it].with_other_faults });
            let name = stated_faults(&designs[index].scenario, designs[index]);
            let tests = [Condition::AsWritten, Condition::WorstMoment];
            rows.push(row(Condition::WorstMoment, (name.clone(), name), reviews, &tests));
        }
        let mut added =
            Vec::from_iter(sides.iter().flat_map(|side| &side.own.review.conditions).filter(|it| !it.is_expected()));
        added.sort_by_key(|condition| **condition != Condition::LateStart);
        for condition in added {
            if rows.iter().all(|row| row.condition != *condition) {
                rows.push(row(*condition, names(*condition), own, &[*condition]));
            }
        }
        if let slow @ [Some(_), Some(_)] = sides.map(|side| side.with_slow_work) {
            let name = FailureMode::LongWork.heading();
            rows.push(row(SLOW_WORK, (name.clone(), name), slow, &[Condition::NoFault]));
        }
        rows
    }

    /// Returns what makes the result with this index worse than the other, if anything does.
    pub fn loss(&self, index: usize) -> Option<Loss<'_>> {
        let (result, other) = (&self.results[index], &self.results[1 - index]);
        // A fault that was not tested on the new design is not one that it has overcome.
        other
            .verdict
            .as_ref()
            .filter(|it| index == 1 || it.is_decided() || matches!(it, CellVerdict::NotApplicable { .. }))?;
        if result.text() == other.text() {
            return None;
        }
        let had = other.failures.iter().map(|it| it.test_run.outcome.run_verdict).min().unwrap_or(RunVerdict::NoDamage);
        let is_new = |failure: &&Failure| {
            let is_known = |known: &Failure| is_covered((failure.harm, result.design), (known.harm, other.design));
            // A request that the store has rejected is no further harm beside the damage that it would have done.
            let has_damage = other.failures.iter().any(|known| known.harm.is_damage());
            if failure.harm == Harm::FailedRequest && failure.test_run.outcome.rejected && has_damage {
                return false;
            }
            // Nor is it one, beside any other, that only the lock failed.
            !other.failures.iter().any(is_known) && (!failure.harm.is_of_lock_alone() || other.failures.is_empty())
        };
        let graver = || result.failures.iter().find(|failure| failure.test_run.outcome.run_verdict < had);
        let harm = result.failures.iter().find(is_new).or_else(graver);
        let has_lost = |(margin, had): (Span, Span)| {
            is_much_smaller(margin.0, had.0) || self.stated.iter().any(|size| margin < *size && *size <= had)
        };
        harm.map(Loss::Harm).or(result.margin.zip(other.margin).is_some_and(has_lost).then_some(Loss::Margin))
    }

    /// Returns whether the design with this index has the harm of the other's `failure` under this kind of fault.
    pub fn has_in_family(&self, index: usize, failure: &Failure, rows: &[Row]) -> bool {
        let family = |row: &Row| row.condition.mode().filter(|_| row.condition != SLOW_WORK).map(Family::of);
        // A row without a family, such as that of a file's own faults, stands alone.
        let is_kindred =
            |row: &&Row| family(row) == family(self) && (family(self).is_some() || row.title == self.title);
        let [design, other] = [index, 1 - index].map(|it| self.results[it].design);
        let phrase = harm_phrase(failure, other);
        rows.iter().filter(is_kindred).flat_map(|row| &row.results[index].failures).any(|known| {
            is_covered((failure.harm, other), (known.harm, design)) || harm_phrase(known, design) == phrase
        })
    }

    pub fn change(&self) -> Change {
        Change::new(self.loss(0).is_some(), self.loss(1).is_some())
    }
}

impl<'a> SideResult<'a> {
    /// Names the harms, and the margin.
    pub fn text(&self) -> Text {
        // Beside another harm, that the lock failed says nothing more.
        let named = self.failures.iter().enumerate().filter(|(index, it)| *index == 0 || !it.harm.is_of_lock_alone());
        let mut harms = Vec::from_iter(named.map(|(_, failure)| harm_phrase(failure, self.design)));
        harms.dedup();
        match self.margin.filter(|margin| *margin > Span::ZERO) {
            _ if harms.is_empty() => self.verdict.clone().unwrap_or_default().title(),
            Some(margin) => tr!("over {margin}, can {harms}", margin, harms),
            None => tr!("can {harms}", harms),
        }
    }

    /// Sums up some `tests`, which stand for the `condition` of a row.
    fn new(side: Side<'a>, tested: Option<Tested<'a>>, condition: Condition, tests: &[Condition]) -> SideResult<'a> {
        let design = &side.own.assessment.design;
        // What fails without a fault fails with any, also with one that cannot happen to the design.
        let mut flaws = side.own.assessment.failures();
        flaws.retain(|failure| failure.condition == Condition::NoFault);
        let tests = Vec::from_iter(
            tests.iter().copied().filter(|it| tested.is_some_and(|of| of.review.conditions.contains(it))),
        );
        let Some(Tested { review, assessment }) = tested.filter(|_| !tests.is_empty()) else {
            let verdict = Some(CellVerdict::NotApplicable { reason: Inapplicable::NoSuchServer });
            return SideResult { design, assessment: None, verdict, failures: flaws, margin: None };
        };
        let mut failures = assessment.failures();
        failures.retain(|failure| tests.contains(&failure.condition));
        failures.sort_by_key(|failure| failure.harm);
        let worst = failures.first().map(|failure| failure.condition).or(tests.last().copied());
        let is_complete = (!side.needs_searches || review.is_tested(assessment, &tests))
            && tests.iter().all(|it| assessment.finding(*it).is_some_and(|finding| !finding.is_partial));
        let verdict =
            worst.and_then(|it| assessment.finding(it)).filter(|_| is_complete).map(|it| it.result.verdict.clone());
        let margin = (!failures.is_empty()).then(|| margin(side.own.assessment, condition));
        failures.extend(flaws);
        failures.sort_by_key(|failure| failure.harm);
        SideResult { design, assessment: Some(assessment), verdict, failures, margin: margin.flatten() }
    }
}

/// Returns whether two files state the same kinds of fault, with the same lengths.
pub(crate) fn has_same_faults(one: &Design, other: &Design) -> bool {
    let kinds = |it: &Design| {
        Vec::from_iter(it.scenario.faults.iter().map(|fault| match fault.kind.with_client(FAULTY_CLIENT) {
            // Each file has its own names for its keys.
            kind @ (FaultKind::Evict { .. } | FaultKind::Operator { .. }) => Err(kind.fault_type()),
            kind => Ok(kind),
        }))
    };
    kinds(one) == kinds(other)
}

/// Returns the largest fault that is harmless. A margin that runs do not confirm is zero.
pub(crate) fn margin(assessment: &Assessment, condition: Condition) -> Option<Span> {
    if assessment.finding(Condition::NoFault).is_some_and(|finding| finding.result.has_wrong_data()) {
        return Some(Span::ZERO);
    }
    if condition == Condition::LateStart {
        return allowed_lateness(&assessment.design);
    }
    let test_bed = assessment.runnable()?;
    let (margins, mode) = (test_bed.margins?, condition.mode()?);
    let confirmed = |size: Span| if test_bed.survives(mode, size) { size } else { Span::ZERO };
    match mode {
        FailureMode::Pause => Some(tolerated_pause(assessment).unwrap_or_default()),
        FailureMode::LongWork => (margins.renewal == RenewalMargin::Absent).then_some(margins.longest_work),
        FailureMode::ClockServer => margins.server_clock_jump.map(confirmed),
        FailureMode::ClockClient => margins.client_clock_jump.map(confirmed),
        _ => None,
    }
}

fn stated_size(design: &Design, condition: Condition) -> Option<Span> {
    let expected = Expected(&design.scenario);
    match condition.mode()? {
        FailureMode::Pause => expected.pause(),
        FailureMode::ClockServer => expected.clock_jump(|machine| machine.client().is_none()),
        FailureMode::ClockClient => expected.clock_jump(|machine| matches!(machine, Machine::Client(_))),
        _ => None,
    }
}

/// Returns whether the `other` harm includes this one. Damage to a resource includes a write that it lacks.
///
/// A resource is known by its name or, if the other file has none of that name, by its kind.
fn is_covered((harm, design): (Harm, &Design), (other, other_design): (Harm, &Design)) -> bool {
    use Target::Resource;
    let target = |harm: Harm| if let Harm::HalfDone(target) = harm { Some(target) } else { harm.damaged() };
    match (target(harm), target(other)) {
        (Some(Resource(index)), Some(Resource(other_index))) if other.is_damage() || !harm.is_damage() => {
            let (resource, others) = (&design.scenario.resources[index], &other_design.scenario.resources);
            match others.iter().position(|it| it.cells == resource.cells) {
                Some(namesake) => namesake == other_index,
                None => others[other_index].kind == resource.kind,
            }
        }
        _ => harm == other || (harm.is_damage() && harm.is_like(other)),
    }
}
