//! The order of two designs, and the line that states it.
//!
//! The verdict comes first. Between equal verdicts, the rows and the provisos decide.

mod row;
pub use row::Change;
pub(crate) use row::{Loss, Row, SLOW_WORK, has_same_faults, margin};
mod standing;
pub(crate) use standing::{Grade, Side, Standing, Tested};

use std::cmp::Ordering;

use locklab_checker::Harm;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};

use crate::Condition;
use crate::report::harm_phrase;

/// Two designs with their results. An index of 0 stands for the old one, and 1 for the new one.
pub(crate) struct Order<'a> {
    pub standings: [Standing; 2],
    pub rows: Vec<Row<'a>>,
}

impl<'a> Order<'a> {
    pub fn change(&self) -> Change {
        let is_worse = |index: usize| self.proviso_of(index).is_some() || !self.losses(index).is_empty();
        match self.by_verdict() {
            Ordering::Equal => Change::new(is_worse(0), is_worse(1)),
            order => Change::new(order.is_gt(), order.is_lt()),
        }
    }

    /// Returns the first line of the report.
    pub fn summary(&self, is_judged: bool) -> Text {
        let [before, after] = self.standings.each_ref().map(Standing::word);
        let verdicts = match before == after {
            true => tr!("still {after}", after),
            false => tr!("from {before} to {after}", before, after),
        };
        let label = match self.change() {
            Change::Better if !is_judged => tr!("Better, as far as it was judged"),
            Change::Same if !is_judged => tr!("The same, as far as it was judged"),
            Change::Better => tr!("change" => "Better"),
            Change::Same => tr!("change" => "The same"),
            Change::Worse => tr!("change" => "Worse"),
            Change::BetterAndWorse => tr!("change" => "Better and worse"),
        };
        let reasons = [0, 1].into_iter().filter(|_| self.by_verdict().is_eq()).filter_map(|it| self.main_clause(it));
        let drawback = self.doubled_wait().map(|[before, after]| match before {
            Span::ZERO => tr!("a crash now blocks the others for up to {after}", after),
            _ => tr!("the wait after a crash rises from {before} to {after}", before, after),
        });
        let clauses = reasons.chain(drawback).fold(verdicts, |left, right| tr!("{left}; {right}", left, right));
        tr!("{label}: {text}", label, text = clauses)
    }

    /// Returns what a design with a higher verdict has lost all the same, with one clause for each harm.
    pub fn new_risks(&self) -> Vec<Text> {
        let mut risks: Vec<(Option<Harm>, Text)> = Vec::new();
        for row in self.losses(1).into_iter().filter(|_| self.by_verdict().is_gt()) {
            if risks.iter().all(|(known, _)| *known != harm(row, 1)) {
                risks.extend(self.clause(row, 1).map(|clause| (harm(row, 1), clause)));
            }
        }
        risks.into_iter().map(|(_, clause)| clause).collect()
    }

    /// Returns both waits after a crash, if they differ.
    pub fn waits(&self) -> Option<[Span; 2]> {
        let [before, after] = self.standings.each_ref().map(|it| it.wait_after_crash);
        Some([before?, after?]).filter(|_| before != after)
    }

    /// Returns them if the new one is over twice as long.
    pub fn doubled_wait(&self) -> Option<[Span; 2]> {
        self.waits().filter(|[before, after]| after.0 > 2 * before.0)
    }

    /// Returns the rows in which the design with this index is the worse one. A harm matters more than a margin.
    pub fn losses(&self, index: usize) -> Vec<&Row<'a>> {
        let mut rows = Vec::from_iter(self.rows.iter().filter(|row| row.loss(index).is_some()));
        rows.sort_by_key(|row| (row.condition != Condition::NoFault, harm(row, index).is_none(), harm(row, index)));
        rows
    }

    /// Says what the new design has lost (index 1) or gained (index 0) in a row, unless another fault of the same kind
    /// would belie that.
    pub fn clause(&self, row: &Row, index: usize) -> Option<Text> {
        let (cause, is_new) = (&row.cause, index == 1);
        Some(match row.loss(index)? {
            Loss::Harm(failure) if row.has_in_family(1 - index, failure, &self.rows) => return None,
            Loss::Harm(failure) => match (harm_phrase(failure, row.results[index].design), row.condition, is_new) {
                (harm, Condition::NoFault, true) => tr!("it can now {harm}, even without a fault", harm),
                (harm, Condition::NoFault, false) => tr!("without a fault, it can no longer {harm}", harm),
                (harm, _, true) => tr!("{cause} can now {harm}", cause, harm),
                (harm, _, false) => tr!("{cause} can no longer {harm}", cause, harm),
            },
            Loss::Margin => match (row.results[0].margin?, row.results[1].margin?, row.condition, is_new) {
                (before, after, Condition::LateStart, true) => {
                    tr!("a node may now be only {after} late, instead of {before}", after, before)
                }
                (before, after, Condition::LateStart, false) => {
                    tr!("a node may now be {after} late, instead of {before}", after, before)
                }
                (before, after, _, true) => {
                    tr!("the margin for {cause} falls from {before} to {after}", cause, before, after)
                }
                (before, after, _, false) => {
                    tr!("the margin for {cause} rises from {before} to {after}", cause, before, after)
                }
            },
        })
    }

    /// Compares the new verdict with the old one. They count as equal if either is missing.
    pub fn by_verdict(&self) -> Ordering {
        let [before, after] = self.standings.each_ref().map(Standing::grade);
        after.zip(before).map_or(Ordering::Equal, |(after, before)| after.cmp(&before))
    }

    fn proviso_of(&self, index: usize) -> Option<&Text> {
        self.standings[index].further_proviso(&self.standings[1 - index])
    }

    /// Names the main way in which the design with this index is the worse one.
    pub fn main_clause(&self, index: usize) -> Option<Text> {
        let (rows, is_new) = (self.losses(index), index == 1);
        let proviso = self.proviso_of(index).map(|clause| match is_new {
            true => tr!("it is now safe only if {clause}", clause),
            false => tr!("it was safe only if {clause}", clause),
        });
        let first = || match (&rows.first()?.cause, is_new) {
            (cause, true) => Some(tr!("{cause} now does more harm", cause)),
            (cause, false) => Some(tr!("{cause} now does less harm", cause)),
        };
        proviso.or_else(|| rows.iter().find_map(|row| self.clause(row, index))).or_else(first)
    }
}

fn harm(row: &Row, index: usize) -> Option<Harm> {
    if let Some(Loss::Harm(failure)) = row.loss(index) { Some(failure.harm) } else { None }
}
