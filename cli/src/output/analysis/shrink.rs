//! Renders a shrunk counterexample: its run, its scenario and its replay code.

use locklab_core::api::shrink::ShrinkReport;
use locklab_core::i18n::Language;
use locklab_core::tr;

use super::styled;
use crate::output::document::Document;
use crate::output::report::render_run;
use crate::output::terminal::DIM;

/// Renders the report as text.
pub fn render(report: &ShrinkReport, language: Language) -> String {
    let mut doc = Document::new(language);
    doc.heading(&tr!("Shrunk counterexample: {name}", "最小化后的反例：{name}", name = report.property.violation()));
    doc.line(render_run(&report.result, language).trim_end());
    doc.heading(&tr!("Scenario", "场景"));
    doc.code(report.scenario.trim());
    doc.line("");
    if report.needs_replay_code() {
        doc.paragraph(&tr!(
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
    styled(&mut doc, DIM, &footer);
    doc.finish()
}
