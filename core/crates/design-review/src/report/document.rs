//! Lays out a design review: the verdict, why, the run, up to two steps, and what was tested.
//!
//! None of that is ever shortened. A full document (`-v`, Markdown or HTML) adds all that remains, the
//! assumptions and the evidence, which HTML collapses.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_view::document::{Document, Table};

use super::wording::{list, paragraph};
use super::{DesignCell, DesignFix, DesignReport};

impl DesignReport {
    /// Adds the report to `doc`.
    pub fn write(&self, doc: &mut Document) {
        self.diagnosis.write(doc);
        self.write_advice(doc);
        doc.in_full(|doc| {
            self.write_evidence(doc, self.table());
            self.write_runs(doc);
        });
    }

    /// Adds what follows the diagnosis on the web page, where each result is a link to its run.
    pub fn write_advice_with_links(&self, doc: &mut Document) {
        self.write_advice(doc);
        self.write_evidence(doc, self.results(true));
    }

    fn write_advice(&self, doc: &mut Document) {
        self.write_remedies(doc);
        if !self.remaining.is_empty() {
            doc.in_full(|doc| doc.section(tr!("What remains"), |doc| doc.bullets(self.remaining.clone())));
        }
        doc.gap();
        doc.paragraph(paragraph(self.scope.clone()));
        doc.conclude(self.diagnosis.verdict.tone().text(&self.diagnosis.summary));
    }

    pub(crate) fn write_remedies(&self, doc: &mut Document) {
        doc.gap();
        self.usual_remedy.iter().for_each(|sentences| doc.paragraph(sentences));
        for (index, step) in self.steps.iter().enumerate() {
            doc.gap();
            if step.edits.is_empty() {
                doc.paragraph(paragraph([step.summary.clone(), step.explanation()]));
            } else if index > 0 && !step.is_written() {
                doc.paragraph(paragraph([tr!("{result}.", result = step.summary), step.explanation()]));
                doc.in_full(|doc| step.code.write(doc));
            } else {
                doc.section(step.heading(), |doc| {
                    step.code.write(doc);
                    doc.paragraph(step.explanation());
                    if index == 0 {
                        doc.in_full(|doc| self.draw_run_after_fix(doc));
                    }
                });
            }
        }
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
        doc.details(tr!("Your design as it is: {title} (* = assumed)", title = self.diagnosis.title), false, |doc| {
            self.understood.iter().for_each(|(label, text)| doc.field(label, text));
            doc.field(tr!("Margins"), paragraph(self.margins.clone()));
            doc.field(tr!("Outages"), paragraph(self.outages.clone()));
        });
        if !self.has_fix() {
            doc.details(tr!("The code of your design, as it was tested"), false, |doc| self.current_code.write(doc));
        }
    }

    /// Names the conditions under which the model checker did not finish with a design.
    fn searches_cut_short(&self) -> impl Iterator<Item = Text> {
        let is_cut_short = |row: usize| self.designs.iter().any(|design| design.cells[row].is_search_cut_short);
        let cells = self.current().cells.iter().enumerate();
        cells.filter(move |(row, _)| is_cut_short(*row)).map(|(_, cell)| cell.title.clone())
    }

    fn write_runs(&self, doc: &mut Document) {
        for design in &self.designs {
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

impl DesignFix {
    pub(super) fn heading(&self) -> Text {
        match self.code.stores.is_empty() {
            true => self.summary.clone(),
            false => tr!("{summary} ({stores})", summary = self.summary, stores = self.code.stores),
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
