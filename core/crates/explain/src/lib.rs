//! Explains a run: the root causes of its violations, and [`Why`] it ended as it did.
//!
//! `trace` links each lease to the commands that created, changed and ended it, and `contract` checks the rules on it.
//! `cause` follows the links backwards from each violation to a broken rule or a fault. All read only the history, so
//! they also work for real programs. Every sentence must follow from the history, and none retells the run. One
//! that [`Why`] prints carries its [`Evidence`].
//!
//! Only a broken rule comes with advice. The remedy for any other [`Cause`] takes simulations: see
//! `locklab_edits::fix`.

mod advice;

mod blame;
pub use blame::{Blame, Cause};

mod cause;

mod contract;
pub use contract::Rule;

mod evidence;
pub use evidence::{Absence, Action, Evidence};

pub mod fault_wording;

mod finding;
pub use finding::RootCause;

mod kind;
pub use kind::{CauseClass, CauseKind};

mod mitigation;
pub mod names;
mod obstacle;
mod rejection;
mod safeguard;
mod statement;
mod tolerance;
mod trace;
mod unstarted;

mod why;
pub use why::{Clause, Why};

use locklab_checker::Report;
use locklab_history::History;
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use self::cause::Analysis;
use self::trace::Trace;

locklab_i18n::translations!();

/// Why a run ended as it did.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    /// See [`root_causes`].
    pub causes: Vec<RootCause>,
    /// The short answer.
    pub why: Why,
}

impl Explanation {
    /// Returns the cause of the worst violation.
    pub fn main_cause(&self) -> Option<&RootCause> {
        let (property, kind) = self.why.violation?;
        self.causes.iter().find(|cause| cause.kind == kind && cause.properties.contains(&property))
    }

    /// Returns the indices of the events that it speaks of, which a table of the run must show.
    pub fn cited_events(&self) -> impl Iterator<Item = usize> {
        let of_causes = self.causes.iter().flat_map(|cause| cause.commands.iter().chain([&cause.event]));
        of_causes.chain(self.why.clauses().flat_map(|clause| &clause.evidence.events)).copied()
    }

    /// Returns the whole explanation as labeled paragraphs: *Why*, and then the root causes.
    pub fn texts(&self) -> Vec<Text> {
        let why = self.why.text().map(|text| (tr!("Why"), text));
        let fields = why.into_iter().chain(self.causes.iter().flat_map(RootCause::details));
        fields.map(|(label, text)| tr!("{label}: {text}", label, text)).collect()
    }
}

/// Explains the outcome of a run. `report` must be the result of checking `history`.
pub fn explain(history: &History, report: &Report) -> Explanation {
    let trace = Trace::new(history);
    let analysis = Analysis::new(&trace, report);
    let causes = cause::notable_causes(&analysis);
    let unstarted = unstarted::explain(&trace, &report.accounting.unstarted).filter(|_| !report.misses_only_starts());
    let mut degradations = rejection::explain(&trace, report, &causes).into_iter().chain(unstarted);
    let why = analysis
        .explain_worst()
        .unwrap_or_else(|| Why::new(None, obstacle::explain(&trace, report).or_else(|| degradations.next())));
    let safeguard = report.passes().then(|| safeguard::explain(&trace, report)).flatten();
    let why = why.with(degradations.next()).with(safeguard).proved_by(history, report.end_of_proof(history));
    Explanation { causes, why }
}

/// Returns the causes of the violations in `report`: one per kind and operation. The causes of damage to the data
/// come first, and then the broken rules.
///
/// Every violated property belongs to at least one cause. A defect is listed even if it did no harm in this run.
pub fn root_causes(history: &History, report: &Report) -> Vec<RootCause> {
    cause::notable_causes(&Analysis::new(&Trace::new(history), report))
}

/// Returns each harm of a run with its cause, worst first. The first is the one that [`Why`] explains.
pub fn blames(history: &History, report: &Report) -> Vec<Blame> {
    Analysis::new(&Trace::new(history), report).blames()
}

/// Like [`root_causes`], but with broken rules first, and with the warnings that did no harm in this run.
pub fn findings(history: &History, report: &Report) -> Vec<RootCause> {
    cause::all_causes(&Analysis::new(&Trace::new(history), report))
}
