//! Renders a shrunk counterexample: its run, its scenario and its replay code.

use locklab_core::api::shrink::ShrinkReport;
use locklab_core::tr;
use locklab_core::view::document::{Document, Tone};

/// Builds the report.
pub fn document(report: &ShrinkReport) -> Document {
    let mut doc = Document::default();
    doc.heading(tr!("Shrunk counterexample: {name}", name = report.property.violation()));
    doc.append(report.result.document(false, ""));
    doc.heading(tr!("Scenario"));
    doc.code(report.scenario.trim());
    doc.gap();
    if report.needs_replay_code() {
        doc.paragraph(tr!(
            "Only the replay code reproduces this violation: a scenario file cannot express its event order."
        ));
    }
    if let Some(code) = report.result.replay_code() {
        doc.code(&format!("locklab replay {code}"));
    }
    let attempts = report.attempts;
    let footer = if report.is_minimal {
        tr!(
            "Tried {attempts} candidate; no single further simplification preserves the violation."
                | "Tried {attempts} candidates; no single further simplification preserves the violation.",
            attempts
        )
    } else {
        tr!(
            "Stopped after {attempts} candidate; a smaller counterexample may exist."
                | "Stopped after {attempts} candidates; a smaller counterexample may exist.",
            attempts
        )
    };
    doc.paragraph(Tone::Muted.text(footer));
    doc
}
