//! Tests the remedies for the worst failure of a design, and lists those that help.
//!
//! Each `attempt` gets the tests of a review. It is listed if the harm that the report shows is gone or needs a longer
//! fault, and if the [`Order`] of designs does not call it worse. No remedy is preferred to another, because that
//! depends on what the file does not say.

use std::collections::VecDeque;
use std::ops::ControlFlow::Continue;

use locklab_edits::fix::{Caveat, Fix, Problem};
use locklab_history::time::Span;
use locklab_i18n::Text;
use locklab_scenario::{EditKind, FaultKind};
use locklab_sweep::FailureMode;

use super::attempt::{Attempt, Joining, Lookup};
use super::pending::{Resumable, wait_for};
use super::task::{Depth, Task, Work};
use super::{Review, Verdict};
use crate::adjustment::Adjustment;
use crate::assessments::DesignId;
use crate::failure::{Failure, Risk};
use crate::order::{Change, Order, Row, Side, Standing, Tested, margin};
use crate::{Condition, TestRun};

/// The most remedies that are listed.
const MAX_REMEDIES: usize = 4;

/// The worst failure of the current design, and what has been found for it.
#[derive(Debug)]
pub(crate) struct Advice {
    /// The failure, with the run that a report shows, and the others like it.
    pub risk: Risk,
    pub problem: Problem,
    /// The kinds of edit that the file rules out of its remedies.
    pub excluded: Vec<EditKind>,
    /// All other remedies that apply to the design.
    pub tried: Vec<Fix>,
    /// The remedies that help, in the order of the report.
    pub listed: Vec<Remedy>,
    /// What is still to be tested. `None` until that has been looked up.
    pub(super) open: Option<VecDeque<Attempt>>,
}

/// A remedy that is listed.
#[derive(Debug)]
pub(crate) struct Remedy {
    pub fix: Fix,
    pub design: DesignId,
    /// How it compares with the current design.
    pub change: Change,
    /// The main way in which it is also worse, as a clause.
    pub loss: Option<Text>,
    /// How long a crashed holder keeps the lock, if that has more than doubled.
    pub longer_wait: Option<Span>,
}

impl Advice {
    /// Returns whether the design is broken without a remedy.
    pub fn is_needed(&self) -> bool {
        self.risk.worst().is_expected()
    }

    /// Returns the first remedy so far, or else the one that is being tested.
    pub fn provisional(&self) -> Option<&Fix> {
        self.listed.first().map(|remedy| &remedy.fix).or_else(|| Some(&self.open.as_ref()?.front()?.fix))
    }
}

impl Review {
    /// Returns the remedies that are listed so far.
    pub(crate) fn remedies(&self) -> &[Remedy] {
        self.advice.as_ref().map_or(&[], |advice| &advice.listed)
    }

    /// Returns the index of the remedy that `--fix` is about: the first, or a safe one in place of a unique index.
    pub(crate) fn default_remedy(&self) -> Option<usize> {
        let has_index = |remedy: &Remedy| remedy.fix.caveats.contains(&Caveat::OneRow);
        let is_safe = |remedy: &Remedy| self.verdict_of(remedy.design) == Verdict::Safe;
        let in_its_place = self.remedies().iter().position(|it| !has_index(it) && is_safe(it));
        Some(if has_index(self.remedies().first()?) { in_its_place.unwrap_or(0) } else { 0 })
    }

    /// Returns that index, unless the remedy has a drawback that only the reader can accept, or would not pass
    /// against the current design as its baseline.
    pub(crate) fn written_remedy(&self) -> Option<usize> {
        let (index, advice) = (self.default_remedy()?, self.advice.as_ref()?);
        let Remedy { fix, change, design, .. } = &advice.listed[index];
        let is_judged = self.verdict_of(*design) != Verdict::NotJudged;
        (is_judged && !change.is_worse() && (advice.is_needed() || !fix.has_drawback())).then_some(index)
    }

    /// Begins the advice, if the current design fails.
    pub(super) fn begin_advice(&mut self) {
        let current = self.current();
        let Some((mut risk, test_bed)) = self.main_risk(current).zip(current.runnable()) else { return };
        let worst = &mut risk.0[0];
        worst.test_run = test_bed.example_of(worst).into();
        let Some(run) = worst.test_run.replay(&current.design) else { return };
        let (problem, (excluded, tried, listed, open)) = (Problem::of_harm(&run, worst.harm), Default::default());
        self.advice = Some(Advice { risk, problem, excluded, tried, listed, open });
    }

    /// Tests one remedy after the other, until enough are listed that leave the design working.
    pub(super) fn list_remedies(&mut self) -> Resumable {
        while let Some(advice) = &self.advice {
            let Some(open) = &advice.open else {
                return wait_for(vec![Task { design: DesignId::Current, work: Work::Lookup }]);
            };
            let working = advice.listed.iter().filter(|it| self.verdict_of(it.design) != Verdict::Broken).count();
            let Some(attempt) = open.front().filter(|_| working < MAX_REMEDIES).cloned() else { break };
            let remedy = self.test_remedy(&attempt)?;
            let is_broken = remedy.as_ref().is_some_and(|it| self.verdict_of(it.design) == Verdict::Broken);
            let Some(Advice { listed, open: Some(open), .. }) = &mut self.advice else { unreachable!("it was read") };
            let has_joined = remedy.is_some() && attempt.joining == Joining::Result;
            open.drain(..=usize::from(has_joined));
            let place = if is_broken { listed.len() } else { working };
            listed.splice(place..place, remedy);
            listed.truncate(MAX_REMEDIES);
        }
        Continue(())
    }

    pub(super) fn record_lookup(&mut self, Lookup { problem, excluded, tried, attempts }: Lookup) {
        let advice = self.advice.as_mut().expect("a lookup is for the advice");
        (advice.problem, advice.excluded, advice.tried, advice.open) =
            (problem, excluded, tried, Some(attempts.into()));
    }

    pub(super) fn record_join(&mut self, joined: Option<Attempt>) {
        let open = self.advice.as_mut().and_then(|advice| advice.open.as_mut()).expect("a join is for an attempt");
        open[0].joining = Joining::Done;
        joined.into_iter().for_each(|joined| open.push_front(joined));
    }

    /// Returns the remedy if it is to be listed.
    fn test_remedy(&mut self, attempt: &Attempt) -> Resumable<Option<Remedy>> {
        let (id, shown) = (self.assessments.add(attempt.fix.design.clone()), self.shown_failure().condition);
        let tests =
            &if shown != Condition::NoFault && shown.is_expected() { self.expected().to_vec() } else { vec![shown] };
        if self.is_redundant(&attempt.fix) {
            return Continue(None);
        }
        self.run(id, Depth::All, tests)?;
        // Only what leaves the design broken gets a second chance.
        if !shown.is_expected() && !self.relieves(attempt, id, tests) {
            return Continue(None);
        }
        self.judge(id)?;
        if attempt.joining == Joining::Due && self.verdict_of(id) == Verdict::Broken {
            wait_for(vec![Task { design: id, work: Work::Join }])?;
        }
        if shown == Condition::NoFault || !self.assessments[id].is_flawed() {
            self.attack(id, tests)?;
        }
        if !self.relieves(attempt, id, tests) {
            return Continue(None);
        }
        let order = self.order_with(id)?;
        let remedy = Remedy {
            fix: attempt.fix.clone(),
            design: id,
            change: order.change(),
            loss: order.main_clause(1).filter(|_| order.change().is_worse()),
            longer_wait: order.doubled_wait().map(|[_, after]| after),
        };
        Continue((remedy.change != Change::Worse).then_some(remedy))
    }

    /// Returns whether a fix is listed already, or only adds to a listed one that leaves the design working.
    fn is_redundant(&self, fix: &Fix) -> bool {
        let edits = fix.design.edit_ids();
        self.remedies().iter().any(|known| {
            let is_part = known.fix.design.edit_ids().iter().all(|edit| edits.contains(edit));
            known.fix.design.scenario == fix.design.scenario
                || (is_part && self.verdict_of(known.design) != Verdict::Broken)
        })
    }

    /// Returns whether the harm that the report shows is gone from these `tests`, or needs a longer fault.
    fn relieves(&self, attempt: &Attempt, id: DesignId, tests: &[Condition]) -> bool {
        let (edited, problem) = (&self.assessments[id], self.advice.as_ref().expect("a remedy has its advice").problem);
        let mut left = edited.failures();
        left.retain(|failure| tests.contains(&failure.condition) && problem.has_harm(failure.harm));
        !attempt.repeats_harm && edited.unsupported().is_none() && left.iter().all(|it| self.needs_longer_fault(it, id))
    }

    /// The faults of a review are sized for the lease, so their length tells where no margin does.
    fn needs_longer_fault(&self, Failure { condition, test_run, .. }: &Failure, id: DesignId) -> bool {
        let margins = [DesignId::Current, id].map(|id| margin(&self.assessments[id], *condition));
        let found = self.current().finding(*condition).and_then(|it| it.harms.get(&self.shown_failure().harm));
        match margins {
            _ if condition.is_expected() => false,
            [Some(before), Some(after)] => after > before,
            _ => found.is_some_and(|before| longest_fault(test_run) > longest_fault(before)),
        }
    }

    /// Compares the current design with another. Between equal verdicts, that takes all ordinary runs of both.
    fn order_with(&mut self, id: DesignId) -> Resumable<Order<'_>> {
        let ids = [DesignId::Current, id];
        let designs = ids.map(|id| self.assessments[id].design.clone());
        let slowed = designs.each_ref().map(|design| Adjustment::of(FailureMode::LongWork, &designs).0.apply(design));
        let slowed = slowed.map(|it| it.ok().filter(|_| self.scope.only.is_empty()).map(|it| self.assessments.add(it)));
        let tested = |id: DesignId| Tested { review: self, assessment: &self.assessments[id] };
        let sides = [0, 1].map(|index| Side {
            own: tested(ids[index]),
            with_other_faults: None,
            with_slow_work: slowed[index].map(tested),
            needs_searches: false,
        });
        let mut order = Order { standings: sides.map(Standing::of), rows: Vec::new() };
        if order.by_verdict().is_eq() {
            ids.into_iter().try_for_each(|id| self.run(id, Depth::All, &self.conditions))?;
            slowed.into_iter().flatten().try_for_each(|id| self.run(id, Depth::All, &[Condition::NoFault]))?;
            order.rows = Row::all(sides);
        }
        Continue(order)
    }

    pub(super) fn shown_failure(&self) -> &Failure {
        self.advice.as_ref().expect("a remedy has its advice").risk.worst()
    }

    fn verdict_of(&self, id: DesignId) -> Verdict {
        self.verdict(&self.assessments[id])
    }
}

fn longest_fault(test_run: &TestRun) -> Option<Span> {
    let lengths = test_run.scenario.faults.iter().map(|fault| match &fault.kind {
        FaultKind::ClockJump { by, .. } => Some(Span(by.unsigned_abs())),
        FaultKind::Slow { by, .. } => Some(*by),
        // How soon a client restarts is not what makes its crash harmful.
        FaultKind::Crash { .. } => None,
        kind => kind.duration(),
    });
    lengths.max().flatten()
}
