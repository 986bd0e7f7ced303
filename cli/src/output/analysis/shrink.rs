//! Renders a shrunk counterexample: its run, its scenario and its replay code.

use locklab_core::api::shrink::ShrinkReport;
use locklab_core::tr;
use locklab_core::view::document::{Document, Tone};

/// Builds the report.
pub fn document(report: &ShrinkReport) -> Document {
    let mut doc = Document::default();
    doc.heading(tr!("Shrunk counterexample: {name}", "最小化后的反例：{name}", name = report.property.violation()));
    doc.append(report.result.document(false, ""));
    doc.heading(tr!("Scenario", "场景"));
    doc.code(report.scenario.trim());
    doc.gap();
    if report.needs_replay_code() {
        doc.paragraph(tr!(
            "Only the replay code reproduces this violation: a scenario file cannot express its event order.",
            "只有重放码能复现此违例：场景文件无法表达它的事件顺序。"
        ));
    }
    if let Some(code) = report.result.replay_code() {
        doc.code(&format!("locklab replay {code}"));
    }
    let attempts = report.attempts;
    let footer = if report.is_minimal {
        tr!(
            "Tried {attempts} candidates; no single further simplification preserves the violation.",
            "已尝试 {attempts} 个候选；再做任何一处简化，违例都会消失。",
            attempts
        )
    } else {
        tr!(
            "Stopped after {attempts} candidates; a smaller counterexample may exist.",
            "尝试 {attempts} 个候选后停止；可能存在更小的反例。",
            attempts
        )
    };
    doc.paragraph(Tone::Muted.text(footer));
    doc
}
