//! Lays out a design review as a document: the recommendation, how to implement it, and then its evidence.
//!
//! A full document (`-v`, Markdown or HTML) has every part. A screen keeps the answer, and as much else as fits.

use locklab_edits::wording::capitalized;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_scenario::DuplicateCost;
use locklab_view::document::{Document, Inline, Priority, TextTone};

use super::example::outcome;
use super::wording::{list, paragraph};
use super::{DesignCell, DesignReport, ListSentence, RecommendationKind};

impl DesignReport {
    /// Adds the report to `doc`.
    pub fn write(&self, doc: &mut Document) {
        doc.title(self.headline());
        let hint = self
            .recommendation
            .assumptions
            .first()
            .map(|(name, _)| tr!("To reject an assumption, write `ruled_out = [\"{name}\"]` in the file.", name));
        doc.paragraph(paragraph(self.recommendation.reasons.iter().cloned().chain(hint)));
        self.write_body(doc);
        doc.in_full(|doc| self.write_evidence(doc));
    }

    /// Adds the report for the web page, where each result is a link to its run.
    pub fn write_with_links(&self, doc: &mut Document) {
        doc.title(self.headline());
        doc.bullets(&self.recommendation.reasons);
        doc.details(tr!("All results"), false, |doc| doc.table(self.results(true)));
        self.write_body(doc);
    }

    fn headline(&self) -> Inline {
        self.tone().text(&self.recommendation.summary)
    }

    fn write_body(&self, doc: &mut Document) {
        let has_edits = !self.recommendation.edits.is_empty();
        if has_edits {
            doc.section(tr!("What to change"), |doc| self.write_edits(doc));
        }
        self.write_contrast(doc);
        doc.section(tr!("The designs, and in how many failure modes they fail"), |doc| self.write_designs(doc));
        doc.section(tr!("Your system as it is: {title} (* = assumed)", title = self.title), |doc| {
            self.write_system(doc)
        });
        let heading = if has_edits { tr!("After the change") } else { tr!("Limits of your system and of this review") };
        doc.section(heading, |doc| self.write_limits(doc));
        doc.in_full(|doc| {
            if !has_edits {
                doc.details(tr!("The code of your system, as it was tested"), false, |doc| self.code.write(doc));
            }
        });
        doc.conclude(self.headline());
    }

    fn tone(&self) -> TextTone {
        match self.recommendation.action {
            _ if !self.recommendation.passes => TextTone::Error,
            RecommendationKind::Stay => TextTone::Success,
            RecommendationKind::Change | RecommendationKind::Undecided => TextTone::Warning,
        }
    }

    fn write_edits(&self, doc: &mut Document) {
        for edit in &self.recommendation.edits {
            let advice = capitalized(&edit.advice);
            doc.step(|doc| doc.paragraph(paragraph([tr!("{result}.", result = advice), edit.without.clone()])));
        }
        self.code.write(doc);
    }

    fn write_contrast(&self, doc: &mut Document) {
        let Some(contrast) = &self.contrast else { return };
        doc.section(tr!("An example: {faults}", faults = contrast.faults), |doc| {
            let after = contrast.after.iter().map(|run| (tr!("Recommended"), run));
            for (label, run) in [(tr!("Your system"), &contrast.before)].into_iter().chain(after) {
                doc.field(label, outcome(run));
                doc.in_full(|doc| doc.picture(run.scene()));
            }
        });
    }

    fn write_system(&self, doc: &mut Document) {
        doc.in_full(|doc| doc.paragraph(&self.question));
        self.understood.iter().for_each(|(label, text)| doc.field(label, text));
        let label = match self.duplicate {
            DuplicateCost::CorruptsData => tr!("Damage"),
            DuplicateCost::WastesWork => tr!("Duplicates"),
        };
        write_field(doc, label, self.damage.clone());
        doc.field(tr!("Margins"), paragraph(self.margins.clone()));
        let brief = self.outages.first().map(|worst| worst.brief.clone()).unwrap_or_default();
        write_field(doc, tr!("Outages"), ListSentence { brief, ..ListSentence::join(self.outages.clone()) });
    }

    fn write_limits(&self, doc: &mut Document) {
        doc.field(tr!("Still to do"), paragraph(self.duties.clone()));
        let brief = list(self.not_modelled.iter().take(1).cloned());
        write_field(doc, tr!("Not modelled"), ListSentence { text: list(self.not_modelled.clone()), brief });
    }

    /// Adds the collapsed parts: every result, and the commands that replay them.
    fn write_evidence(&self, doc: &mut Document) {
        doc.details(tr!("All results"), false, |doc| doc.table(self.table()));
        for system in self.runnable() {
            doc.details(tr!("Runs of {name}, and how to replay them", name = system.name), false, |doc| {
                system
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
            doc.paragraph(if self.is_partial { self.result.verdict.title() } else { self.result.summary() });
            let shows_wait = self.result.longest_wait > Span::ZERO && self.result.corrupted == 0;
            let wait = self.result.longest_wait;
            doc.paragraph(if shows_wait { tr!("Longest wait for the lock: {wait}", wait) } else { Text::default() });
            self.replay_code.iter().for_each(|code| doc.command(&format!("locklab replay {code}")));
        });
    }
}

fn write_field(doc: &mut Document, label: Text, ListSentence { text, brief }: ListSentence) {
    doc.shortenable(Priority::Low, |doc| doc.field(&label, brief), |doc| doc.field(&label, text));
}
