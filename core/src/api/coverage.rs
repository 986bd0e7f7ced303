//! What a run, a search or a sample reached, in the form that every report shows.

use serde::{Deserialize, Serialize};

use crate::check::{Coverage, Situation};
use crate::explore::{Bound, SearchCoverage};
use crate::history::{EventKind, Header, History};
use crate::i18n::Text;
use crate::locks::dsl::Definition;
use crate::scenario::FaultType;
use crate::sim::{FaultClass, Plan};
use crate::tr;
use crate::view::document::{Document, Tone};

/// What the runs behind a verdict reached, and what they could have reached but did not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CoverageReport {
    /// The situations that occurred.
    pub reached: Vec<Situation>,
    /// The other situations that apply to this lock.
    pub not_reached: Vec<Situation>,
    /// The types of the faults that fired in a run, or their classes in a search.
    pub faults_fired: Vec<String>,
    /// The classes in a search's fault budget that never fired.
    pub faults_not_fired: Vec<String>,
    /// The command lines of the definition that never ran. Empty for a lock that is described in pseudocode.
    pub lines_not_run: Vec<u16>,
}

impl CoverageReport {
    pub(super) fn new(coverage: &Coverage, header: &Header) -> CoverageReport {
        let situations = Situation::ALL.into_iter().filter(|situation| situation.applies_to(header));
        let (reached, not_reached) = situations.partition(|situation| coverage.has_reached(*situation));
        let lines = Definition::parse(&header.definition).into_iter().flat_map(|definition| definition.lines);
        let mut lines_not_run: Vec<u16> =
            lines.map(|line| line.number).filter(|line| !coverage.has_run(*line)).collect();
        lines_not_run.sort_unstable();
        CoverageReport { reached, not_reached, lines_not_run, ..CoverageReport::default() }
    }

    /// Describes one run. Its report lists the faults that did not fire, with the reasons.
    pub fn of_run(coverage: &Coverage, history: &History) -> CoverageReport {
        let fired = |fault: &FaultType| {
            let mut events = history.events.iter();
            events.any(
                |event| matches!(&event.kind, EventKind::Fault(event) if FaultType::of_event(event) == Some(*fault)),
            )
        };
        let faults_fired = FaultType::ALL.into_iter().filter(fired).map(FaultType::name).collect();
        CoverageReport { faults_fired, ..CoverageReport::new(coverage, &history.header) }
    }

    pub(super) fn of_search(coverage: &SearchCoverage, plan: &Plan, bounds: &[Bound]) -> CoverageReport {
        let budget =
            bounds.iter().find_map(|bound| if let Bound::Faults(budget) = bound { Some(*budget) } else { None });
        // The search skips a clock step only if it can tell that nothing would observe it.
        let is_missing = |class: &FaultClass| {
            !coverage.faults.contains(class) && (*class != FaultClass::ClockStep || plan.wall_clocks_observable())
        };
        let budget = budget.unwrap_or_default();
        CoverageReport {
            faults_fired: coverage.faults.iter().map(|class| class.name()).collect(),
            faults_not_fired: budget.iter().map(|(class, _)| class).filter(is_missing).map(FaultClass::name).collect(),
            ..CoverageReport::new(&coverage.runs, &plan.header)
        }
    }

    /// Returns what was and what was not reached, as labelled lists. An empty list is omitted.
    pub fn labelled(&self) -> Vec<(Text, Text)> {
        let list = |situations: &[Situation], faults: &[String], lines: &[u16]| {
            let notable = situations.iter().filter(|situation| **situation != Situation::Acquisition);
            let faults = (!faults.is_empty())
                .then(|| tr!("fault {names}" | "faults {names}", n = faults.len() as u64, names = Text::list(faults)));
            let lines = (!lines.is_empty()).then(|| {
                let numbers = Text::list(lines.iter().map(u16::to_string));
                tr!("definition line {numbers}" | "definition lines {numbers}", n = lines.len() as u64, numbers)
            });
            Text::join_clauses(notable.map(|situation| situation.title()).chain(faults).chain(lines))
        };
        let lists = [
            (tr!("Reached"), list(&self.reached, &self.faults_fired, &[])),
            (tr!("Not reached"), list(&self.not_reached, &self.faults_not_fired, &self.lines_not_run)),
        ];
        lists.into_iter().filter(|(_, list)| !list.english().is_empty()).collect()
    }

    /// Adds the lists to a report.
    pub fn write(&self, doc: &mut Document) {
        self.labelled().into_iter().for_each(|(label, list)| doc.field(Tone::Muted.text(label), list));
    }
}
