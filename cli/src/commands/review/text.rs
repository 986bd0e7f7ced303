//! The text report of a review: a one-screen summary, then the findings, thresholds and coverage.

use locklab_core::api::review::{Finding, ReviewReport, ReviewVerdict};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::error::escape_controls;
use crate::output::document::{Document, pad};
use crate::output::terminal::{ERROR, SUCCESS, WARNING};

const LABEL_WIDTH: usize = 12;

/// Renders the report. Only new defects get a timeline, unless `verbose` is set.
pub fn render(report: &ReviewReport, verbose: bool, language: Language) -> String {
    let mut doc = Document::new(language);
    let style = match report.verdict {
        ReviewVerdict::NoDefects => SUCCESS,
        ReviewVerdict::Defects => ERROR,
        ReviewVerdict::Incomplete => WARNING,
    };
    doc.line(&format!("{style}{}{style:#}", escape_controls(doc.localize(&report.headline()))));
    doc.paragraph(&report.setup());
    sections(&mut doc, &report.summary());
    for finding in &report.findings {
        details(&mut doc, finding);
        if verbose || finding.is_new_defect() {
            evidence(&mut doc, finding);
        }
    }
    sections(&mut doc, &report.sections());
    doc.finish()
}

fn sections(doc: &mut Document, sections: &[(Text, Vec<Text>)]) {
    for (heading, items) in sections {
        doc.heading(heading);
        items.iter().for_each(|item| doc.item("  - ", item));
    }
}

fn details(doc: &mut Document, finding: &Finding) {
    doc.heading(&finding.heading());
    for (label, detail) in finding.details() {
        doc.item(&format!("  {}", pad(doc.localize(&label), LABEL_WIDTH)), &detail);
    }
    // The command is never wrapped, so that it can be pasted into a shell.
    let label = pad(doc.localize(&tr!("Reproduce", "复现命令")), LABEL_WIDTH);
    doc.line(&format!("  {label}{}", escape_controls(&finding.reproduce)));
}

fn evidence(doc: &mut Document, finding: &Finding) {
    doc.line("");
    doc.scene(&finding.scene());
    if !finding.log.is_empty() {
        doc.line("");
        doc.item("  ", &tr!("The end of the program's output:", "程序输出的末尾："));
        doc.code(&escape_controls(&finding.log));
    }
}
