//! Lays out a design review for a meeting. The slides have the parts and the wording of the `document`.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_view::document::Document;

use super::wording::paragraph;
use super::{DesignFix, DesignReport};
use crate::TestBed;

/// One slide of a design review.
#[derive(Clone, Debug)]
pub struct DesignSlide {
    /// What it is about.
    pub heading: Text,
    /// Its text, and any picture.
    pub body: Document,
    /// The code to show beside that.
    pub code: Option<Document>,
}

impl DesignReport {
    /// Returns the slides: the design with its verdict, the choice to leave it, each remedy, the same test with the
    /// first of them, and what remains. The page presents the failing run after the first.
    pub fn slides(&self) -> Vec<DesignSlide> {
        let mut slides = vec![self.design_slide()];
        slides.extend(self.choice_slide());
        for (index, remedy) in self.remedies.iter().enumerate() {
            slides.push(remedy_slide(remedy, index));
            slides.extend((index == 0).then(|| self.result_slide()).flatten());
        }
        let heading = tr!("{remains}, and what this assumes", remains = self.remaining_heading());
        slides.push(DesignSlide::new(heading, |doc| {
            doc.bullets(self.remaining.iter().chain(&self.scope).cloned().chain(self.assumptions()))
        }));
        slides
    }

    fn design_slide(&self) -> DesignSlide {
        let diagnosis = &self.diagnosis;
        let slide = DesignSlide::new(diagnosis.title.clone(), |doc| {
            doc.heading(diagnosis.verdict.tone().text(&diagnosis.summary));
            let reasons = if diagnosis.reasons.is_empty() { &diagnosis.why_it_works } else { &diagnosis.reasons };
            reasons.iter().for_each(|reason| doc.paragraph(reason));
            doc.bullets(self.numbers.clone());
        });
        DesignSlide { code: Some(Document::build(|doc| self.current_code.write(doc))), ..slide }
    }

    /// Sets the design as it is beside its remedies, if it can stay or has none.
    fn choice_slide(&self) -> Option<DesignSlide> {
        let unlisted = self.unlisted.as_ref().filter(|_| self.remedies.is_empty());
        self.leaving.as_ref().or(unlisted)?;
        Some(DesignSlide::new(tr!("The choices"), |doc| {
            self.leaving.iter().chain(unlisted).for_each(|text| doc.paragraph(text));
            for remedy in &self.remedies {
                doc.step(|doc| doc.paragraph(paragraph([remedy.summary.clone(), remedy.outcome.clone()])));
            }
        }))
    }

    fn result_slide(&self) -> Option<DesignSlide> {
        let example = self.diagnosis.example.as_ref()?;
        let (run, scene) = (example.after.as_ref()?, example.scenes().1?);
        Some(DesignSlide::new(tr!("The same test after the fix"), |doc| {
            doc.heading(run.totals().unwrap_or_else(|| run.report.headline(&run.history).text()));
            doc.moment(scene, Vec::new());
            example.after_work_note.iter().for_each(|note| doc.paragraph(note));
        }))
    }
}

impl DesignSlide {
    fn new(heading: Text, write: impl FnOnce(&mut Document)) -> DesignSlide {
        DesignSlide { heading, body: Document::build(write), code: None }
    }
}

fn remedy_slide(remedy: &DesignFix, index: usize) -> DesignSlide {
    let slide = DesignSlide::new(remedy.heading(index), |doc| {
        doc.heading(&remedy.summary);
        doc.paragraph(paragraph([&remedy.outcome].into_iter().chain(&remedy.notes).cloned()));
    });
    DesignSlide { code: Some(Document::build(|doc| remedy.code.write(doc))), ..slide }
}

/// Says how long the lease and the work are, and how often a job runs.
pub(super) fn deciding_numbers(test_bed: &TestBed) -> Vec<Text> {
    let design = &test_bed.design;
    let lease = test_bed.margins.map(|margins| match test_bed.has_watchdog {
        true => tr!("The lock lasts {lease}, and is renewed.", lease = margins.lease),
        false => tr!("The lock lasts {lease}.", lease = margins.lease),
    });
    let work = Some(design.longest_work()).filter(|work| *work > Span::ZERO);
    let period = design.writers().map(|client| client.every).filter(|period| *period > Span::ZERO).min();
    let sentences = [
        lease,
        work.map(|work| tr!("The work takes {work}.", work)),
        period.map(|period| tr!("It runs every {period}.", period)),
    ];
    sentences.into_iter().flatten().collect()
}
