//! A recommendation as a document, with its evidence, alternatives and remaining risks.

use locklab_core::compare::advice::{Advice, Check, Evidence, Impact, Situation};
use locklab_core::compare::{CellVerdict, FailureMode, Protection, workload_note};
use locklab_core::i18n::Text;
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent, Priority, Tone};

use crate::output::analysis::group_by_key;

/// Builds the report.
pub fn build(situation: &Situation, advice: &Advice, extent: Extent) -> Document {
    let mut doc = Document::new(extent);
    let tone = if advice.is_sufficient() { Tone::Success } else { Tone::Error };
    doc.title(tone.text(headline(advice)));
    doc.conclude(tone.text(headline(advice)));
    if !advice.needs_no_lock() {
        doc.paragraph(&advice.choice.lock.summary);
    }
    doc.paragraph(rationale(situation));
    doc.if_room(Priority::Low, |doc| doc.section(tr!("Evidence"), |doc| evidence(doc, advice)));
    doc.if_room(Priority::Low, |doc| doc.section(tr!("Rejected"), |doc| rejected(doc, advice)));
    let alternatives = advice.alternatives.iter().map(|mechanism| mechanism.title());
    doc.if_room(Priority::Low, |doc| doc.section(tr!("Equally good alternatives"), |doc| doc.bullets(alternatives)));
    doc.section(tr!("Remaining risks and mitigations"), |doc| {
        let faults = Text::join_clauses(advice.remaining_risks.iter().map(|risk| risk.cell.failure_mode.title()));
        doc.shortenable(
            Priority::High,
            |doc| doc.paragraph(faults),
            |doc| remaining_risks(doc, advice, situation.check),
        );
    });
    doc.gap();
    doc.paragraph(workload_note(situation.timing_under(FailureMode::Pause)));
    let [with_faults, without] = [FailureMode::Pause, FailureMode::LongWork].map(|mode| situation.timing_under(mode));
    if let Some(work) = without.work().filter(|_| with_faults != situation.timing) {
        doc.paragraph(tr!("Your work was shortened for these runs. Without faults, {work} of it was tested.", work));
    }
    if let Some(example) = advice.remaining_risks.first().or(advice.reasons.first()) {
        let (choice, fault, ttl) = (advice.choice, example.cell.failure_mode, situation.timing.ttl());
        let work = situation.timing_under(fault).work().map_or(String::new(), |work| format!(" --work {work}"));
        let command = format!("locklab compare --lock {choice} --faults {fault} --ttl {ttl}{work}");
        doc.line(Tone::Hint.text(tr!("To see the runs: {command}", command)));
    }
    doc
}

fn headline(advice: &Advice) -> Text {
    let (name, title) = (advice.choice.name(), advice.choice.title());
    let choice = match advice.choice.protection {
        Protection::Nothing => title,
        _ => tr!("{title} ({name})", title, name),
    };
    if advice.is_sufficient() {
        tr!("Recommendation: {choice}", choice)
    } else {
        tr!("No option meets all requirements. Closest: {choice}", choice)
    }
}

fn rationale(situation: &Situation) -> Text {
    match situation.impact {
        Impact::WastedWork => {
            tr!("The goal is efficiency: an occasional duplicate only wastes work, so some faults are acceptable.")
        }
        Impact::DataCorruption | Impact::FinancialLoss if situation.check == Check::None => {
            tr!("The goal is correctness, but the resource cannot validate requests, and a lock alone is not enough.")
        }
        Impact::DataCorruption => {
            tr!("The goal is correctness: the resource must enforce its own invariants, with or without a lock.")
        }
        Impact::FinancialLoss => {
            tr!("The goal is strong consistency: the resource must enforce its own invariants, and a lock service \
             must not lose locks when a server fails.")
        }
    }
}

fn evidence(doc: &mut Document, advice: &Advice) {
    let mut inapplicable = Vec::new();
    for evidence in advice.reasons.iter().filter(|evidence| evidence.passes()) {
        if let CellVerdict::NotApplicable { reason } = &evidence.result.verdict {
            inapplicable.push((reason, evidence.cell.failure_mode.title()));
        } else if evidence.result.runs > 0 {
            doc.bullets([describe(evidence)]);
        }
    }
    for (cause, faults) in group_by_key(inapplicable.into_iter()) {
        let (cause, faults) = (cause.message(), Text::join_clauses(faults));
        doc.bullets([tr!("{faults}: not applicable ({cause})", faults, cause)]);
    }
}

fn rejected(doc: &mut Document, advice: &Advice) {
    for evidence in &advice.rejected {
        let (mechanism, failure) = (evidence.cell.mechanism.title(), describe(evidence));
        let chosen = advice.reasons.iter().find(|chosen| chosen.cell.failure_mode == evidence.cell.failure_mode);
        doc.bullet(|doc| {
            doc.paragraph(tr!("{mechanism}: {failure}", mechanism, failure));
            if let Some(summary) = chosen.filter(|chosen| !chosen.passes()).map(|chosen| chosen.result.summary()) {
                doc.paragraph(tr!("(closest option: {summary})", summary));
            }
        });
    }
}

fn remaining_risks(doc: &mut Document, advice: &Advice, check: Check) {
    for (remedy, risks) in group_by_key(advice.remaining_risks.iter().map(|risk| (risk.remedy(check), describe(risk))))
    {
        doc.bullet(|doc| {
            doc.paragraph(remedy.message());
            doc.bullets(risks);
        });
    }
}

fn describe(evidence: &Evidence) -> Text {
    let (fault, summary) = (evidence.cell.failure_mode.title(), evidence.result.summary());
    let line = tr!("{fault}: {summary}", fault, summary);
    let count = evidence.result.overlapped;
    if evidence.is_strict && count > 0 {
        return tr!("{line}; mutual exclusion was violated in {count}", line, count);
    }
    line
}
