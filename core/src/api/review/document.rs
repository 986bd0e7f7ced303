//! A review as a document: a one-screen summary, then the findings, thresholds and coverage.

use super::{Finding, FindingClass, ReviewReport, ReviewVerdict};
use crate::check::check;
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::document::{Document, Tone};
use crate::view::{self, Highlight};

impl ReviewReport {
    /// Builds the report. Only new defects get a timeline, unless `verbose` is set.
    pub fn document(&self, verbose: bool) -> Document {
        let tone = match self.verdict {
            ReviewVerdict::NoDefects => Tone::Success,
            ReviewVerdict::Defects => Tone::Error,
            ReviewVerdict::Incomplete => Tone::Warning,
        };
        let mut doc = Document::default();
        doc.title(tone.text(self.headline()));
        doc.paragraph(self.setup());
        write_lists(&mut doc, self.summary());
        for finding in &self.findings {
            // Inherent limits start collapsed, so that they do not bury the defects.
            let is_defect = finding.class == FindingClass::Defect;
            let tone = if is_defect { Tone::Error } else { Tone::Plain };
            doc.details(tone.text(finding.heading()), is_defect, |doc| {
                finding.details().into_iter().for_each(|(label, text)| doc.field(label, text));
                doc.field_with(tr!("Reproduce"), |doc| doc.command(&finding.reproduce));
                if verbose || finding.is_new_defect() {
                    write_timeline_and_log(doc, finding);
                }
            });
        }
        write_lists(&mut doc, self.sections());
        doc
    }

    /// Renders the report as Markdown, with every timeline.
    pub fn markdown(&self, language: Language) -> String {
        self.document(true).markdown(language)
    }

    /// Renders the report as an HTML page, with every timeline.
    pub fn html(&self, language: Language) -> String {
        self.document(true).html(language)
    }
}

fn write_lists(doc: &mut Document, sections: Vec<(Text, Vec<Text>)>) {
    for (heading, items) in sections {
        doc.section(heading, |doc| doc.bullets(items));
    }
}

fn write_timeline_and_log(doc: &mut Document, Finding { history, log, .. }: &Finding) {
    doc.gap();
    doc.timeline(view::scene(history, Highlight::from_report(&check(history), &history.header)));
    if !log.is_empty() {
        doc.gap();
        doc.paragraph(tr!("The end of the program's output:"));
        doc.code(log);
    }
}
