//! Lays out a design review: the verdict, its reasons, the fix, and what remains.
//!
//! None of that is ever shortened. A full document (`-v`, Markdown or HTML) adds the assumptions and the
//! evidence, which HTML collapses.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_view::document::{Document, Table};

use super::wording::{list, paragraph};
use super::{DesignCell, DesignFix, DesignReport, Hardening};

impl DesignReport {
    /// Adds the report to `doc`.
    pub fn write(&self, doc: &mut Document) {
        self.write_answer(doc);
        doc.in_full(|doc| {
            self.write_evidence(doc, self.table());
            self.write_runs(doc);
        });
    }

    /// Adds the report for the web page, where each result is a link to its run.
    pub fn write_with_links(&self, doc: &mut Document) {
        self.write_answer(doc);
        self.write_evidence(doc, self.results(true));
    }

    fn write_answer(&self, doc: &mut Document) {
        self.diagnosis.write(doc);
        if let Some(fix) = self.fix.as_ref().filter(|fix| fix.edits.is_empty() && fix.notes.is_empty()) {
            doc.heading(&fix.summary);
        } else if let Some(fix) = &self.fix {
            doc.section(self.heading_of(fix), |doc| {
                if !fix.edits.is_empty() {
                    self.code.write(doc);
                    doc.gap();
                }
                fix.notes.iter().for_each(|note| doc.paragraph(note));
                doc.in_full(|doc| self.draw_run_after_fix(doc));
            });
        }
        if self.has_outlook() && self.hardening.is_empty() && self.remarks.is_empty() {
            doc.heading(&self.outlook);
        } else {
            doc.section(&self.outlook, |doc| self.write_what_remains(doc));
        }
        doc.gap();
        doc.paragraph(paragraph(self.scope.clone()));
        doc.conclude(self.diagnosis.verdict.tone().text(&self.diagnosis.summary));
    }

    pub(super) fn heading_of(&self, fix: &DesignFix) -> Text {
        match fix.edits.is_empty() || self.code.stores.is_empty() {
            true => fix.summary.clone(),
            false => tr!("{summary} ({stores})", summary = fix.summary, stores = self.code.stores),
        }
    }

    pub(super) fn has_outlook(&self) -> bool {
        !self.edits().is_empty() || !self.hardening.is_empty() || !self.remarks.is_empty()
    }

    pub(super) fn write_what_remains(&self, doc: &mut Document) {
        doc.bullets(self.hardening.iter().map(Hardening::text).chain(self.remarks.clone()));
    }

    /// Iterates over the assumptions, as sentences.
    pub(super) fn assumptions(&self) -> impl Iterator<Item = Text> {
        self.relies_on.iter().map(|clause| tr!("{result}.", result = clause.capitalized()))
    }

    pub(super) fn draw_run_after_fix(&self, doc: &mut Document) {
        if let Some(example) = &self.diagnosis.example
            && let (_, Some(after)) = example.scenes()
        {
            example.after_work_note.iter().for_each(|note| doc.paragraph(note));
            doc.picture(after);
        }
    }

    fn write_evidence(&self, doc: &mut Document, results: Table) {
        doc.details(tr!("What this assumes"), false, |doc| doc.paragraph(paragraph(self.assumptions())));
        doc.details(tr!("All results"), false, |doc| {
            doc.table(results);
            doc.paragraph(paragraph(self.coverage.clone()));
            doc.field(tr!("Search cut short"), list(self.searches_cut_short()));
            doc.field(tr!("Not modelled"), list(self.not_modelled.clone()));
        });
        doc.details(tr!("The designs that were compared"), false, |doc| self.write_designs(doc));
        doc.details(tr!("Your design as it is: {title} (* = assumed)", title = self.diagnosis.title), false, |doc| {
            self.understood.iter().for_each(|(label, text)| doc.field(label, text));
            doc.field(tr!("Margins"), paragraph(self.margins.clone()));
            doc.field(tr!("Outages"), paragraph(self.outages.clone()));
        });
        if self.edits().is_empty() {
            doc.details(tr!("The code of your design, as it was tested"), false, |doc| self.code.write(doc));
        }
    }

    /// Names the conditions under which the model checker did not finish with the fixed design.
    fn searches_cut_short(&self) -> impl Iterator<Item = Text> {
        self.fixed().cells.iter().filter(|cell| cell.is_search_cut_short).map(|cell| cell.title.clone())
    }

    fn write_runs(&self, doc: &mut Document) {
        for design in self.runnable() {
            doc.details(tr!("Runs of {name}, and how to replay them", name = design.name), false, |doc| {
                design
                    .cells
                    .iter()
                    .filter(|cell| !cell.is_partial || cell.result.runs > 0)
                    .for_each(|cell| cell.write(doc));
            });
        }
    }
}

impl DesignCell {
    fn write(&self, doc: &mut Document) {
        doc.field_with(&self.title, |doc| {
            doc.paragraph(match &self.outdated_read {
                Some(read) if self.harms.is_empty() => tr!("not judged: {clause}", clause = read.clause()),
                _ if self.is_partial => self.result.verdict.title(),
                _ => self.result.summary(),
            });
            let shows_wait = self.result.longest_wait > Span::ZERO && self.result.corrupted == 0;
            let wait = self.result.longest_wait;
            doc.paragraph(if shows_wait { tr!("Longest wait for the lock: {wait}", wait) } else { Text::default() });
            self.replay_code.iter().for_each(|code| doc.command(&format!("locklab replay {code}")));
        });
    }
}
