//! A run as a document: the conclusion and its cause, then the evidence, then the scenario's key point.
//!
//! A *full* document (`-v`, Markdown or HTML) has everything. A short one leaves out background, but no cause.
//! The *key point* is the lesson that the scenario's author wrote, and the *expectation* is its `[expect]` table.

use locklab_checker::{Property, RunVerdict, Verdict};
use locklab_explain::{Explanation, RootCause};
use locklab_i18n::{Language, Text, tr};
use locklab_view::document::{Document, Inline, Priority, Table, TextTone};

use super::{CheckedRun, ExpectationResult, Reproducibility, RunFix, RunResult, RunStatus};
use crate::CoverageReport;
use crate::replay::Override;

/// A longer replay command, such as one that contains a user's file, is shown only if the screen has room.
const MAX_REPLAY_LEN: usize = 200;

impl RunResult {
    /// Returns the conclusion in a few words, and its tone.
    pub fn headline(&self) -> (Text, TextTone) {
        let Some(run) = self.checked() else { return (tr!("Not applicable"), TextTone::Muted) };
        let text = run.report.headline();
        let text = if run.lateness.is_some() { tr!("{text} (the run was late)", text) } else { text };
        (text, run.ending().into())
    }

    /// Returns the report's last line: what happened to the data, and to the lock.
    pub fn conclusion(&self) -> Inline {
        let (headline, tone) = self.headline();
        let conclusion = tone.text(self.checked().map_or(headline, |run| run.report.conclusion(&run.history)));
        let is_late = self.checked().is_some_and(|run| run.lateness.is_some());
        match self.as_expected() {
            Some(false) => conclusion + TextTone::Plain.text(tr!(". The scenario expects a different result")),
            None if is_late => conclusion + TextTone::Warning.text(tr!(" (the run was late)")),
            Some(true) | None => conclusion,
        }
    }

    /// Adds the report to `doc`. `replay_flags` is appended to the replay command.
    ///
    /// Only a full report narrates the run, and has the metrics and the definitions of the violated properties.
    pub fn write(&self, doc: &mut Document, replay_flags: &str) {
        doc.title(title(self));
        doc.line(subject(&self.title, &self.scenario, &self.lock));
        match &self.outcome {
            RunStatus::NotApplicable { reason, .. } => doc.paragraph(reason),
            RunStatus::Checked(run) => {
                doc.paragraph(run.sum().unwrap_or_default());
                write_setup(doc, run, &[]);
                write_findings(doc, run);
                run.write_explanation(doc, run.fix.get());
                doc.in_full(|doc| write_metrics(doc, run));
                // The text is about the servers and faults in the file.
                if run.adaptations.is_empty() {
                    write_key_point(doc, self);
                }
                write_replay(doc, run, replay_flags);
            }
        }
        doc.conclude(self.conclusion());
    }

    /// Renders the full report as a self-contained HTML page.
    pub fn html(&self, replay_flags: &str, language: Language) -> String {
        Document::build(|doc| self.write(doc, replay_flags)).html(language)
    }
}

impl CheckedRun {
    /// Says what the operations add up to, and what is there instead.
    pub fn sum(&self) -> Option<Text> {
        self.report.sum(&self.history.header)
    }

    /// Adds the part of a report that explains the run, without a search for its fix.
    pub fn write_cause_and_timeline(&self, doc: &mut Document) {
        self.write_explanation(doc, None);
    }

    fn write_explanation(&self, doc: &mut Document, fix: Option<&RunFix>) {
        let fix = fix.map(RunFix::labelled);
        let Explanation { causes, steps } = &self.explanation;
        if doc.is_full() {
            let heading = if self.report.run_verdict.is_violation() { tr!("Cause") } else { tr!("Summary") };
            doc.section(heading, |doc| {
                write_full_causes(doc, causes);
                write_fields(doc, fix.as_slice());
                if !causes.is_empty() {
                    doc.gap();
                }
                steps.iter().for_each(|step| doc.step(|doc| doc.paragraph(&step.text)));
            });
            doc.heading(tr!("Timeline"));
        } else {
            causes.iter().for_each(|cause| write_fields(doc, &cause.labelled()));
            write_fields(doc, fix.as_slice());
            doc.gap();
        }
        doc.player(self.scene(), self.history.clone());
        doc.gap();
    }
}

fn write_full_causes(doc: &mut Document, causes: &[RootCause]) {
    for cause in causes {
        write_fields(doc, &cause.labelled());
        if causes.len() > 1 {
            let names = Text::join_clauses(cause.properties.iter().map(|property| property.violation()));
            doc.field(tr!("Explains"), names);
            doc.gap();
        }
    }
}

fn write_fields(doc: &mut Document, labelled: &[(Text, Text)]) {
    for (label, text) in labelled {
        doc.field(label, text);
    }
}

/// The properties of a run or a search, by verdict.
#[derive(Clone, Debug)]
pub struct Verdicts<'a> {
    /// The violated properties.
    pub violated: Vec<Property>,
    /// The properties that could not be decided.
    pub unknown: Vec<Property>,
    /// The reasons that they could not be decided.
    pub unknown_reasons: Vec<Text>,
    /// The properties that hold.
    pub holding: Vec<Property>,
    /// The properties that apply, but whose precondition no run reached.
    pub untested: Vec<Property>,
    /// The coverage of the runs.
    pub coverage: &'a CoverageReport,
}

impl Verdicts<'_> {
    /// Adds the violations, the undecided properties and the ignored settings.
    ///
    /// A full report adds the other verdicts and the coverage. A short report adds them only if nothing was violated,
    /// to show how much the pass is worth. If only lock properties were violated, a short report lists the untested
    /// data properties, so that the reader does not assume that the data is safe.
    pub fn write(&self, doc: &mut Document) {
        doc.gap();
        self.write_violations(doc);
        doc.field_with(TextTone::Warning.text(tr!("Unknown")), |doc| {
            doc.paragraph(property_list(&self.unknown));
            self.unknown_reasons.iter().for_each(|reason| doc.paragraph(reason));
        });
        if self.violated.is_empty() || doc.is_full() {
            self.write_coverage(doc);
        } else if !self.violated.iter().any(|property| property.is_data_property()) {
            let untested: Vec<Property> =
                self.untested.iter().copied().filter(|property| property.is_data_property()).collect();
            doc.field(TextTone::Muted.text(tr!("Not tested")), property_list(&untested));
        }
        self.coverage.write_ignored(doc);
    }

    fn write_violations(&self, doc: &mut Document) {
        if !doc.is_full() {
            return doc.field(TextTone::Error.text(tr!("Violations")), property_list(&self.violated));
        }
        for property in &self.violated {
            doc.field_with(TextTone::Error.text(tr!("Violation")), |doc| {
                doc.paragraph(tr!("{name} [{id}]", name = property.violation(), id = property.name()));
                doc.paragraph(tr!("Property: {rule}", rule = property.description()));
            });
        }
    }

    fn write_coverage(&self, doc: &mut Document) {
        doc.field(TextTone::Success.text(tr!("Free of")), property_list(&self.holding));
        doc.field(TextTone::Muted.text(tr!("Not tested")), property_list(&self.untested));
        self.coverage.write_situations(doc);
    }
}

/// Returns the line that identifies a report's scenario and lock.
pub fn subject(title: &Text, scenario: &str, lock: &str) -> Text {
    tr!("Scenario: {title} ({scenario}), lock: {lock}", title, scenario, lock)
}

fn title(result: &RunResult) -> Inline {
    let (mut text, tone) = result.headline();
    if let Some(details) = result.checked().and_then(title_details) {
        text = tr!("{text}: {details}", text, details);
    }
    tone.text(text)
}

/// Returns the damage to the data or, if there is none, the violations and what protected the data.
fn title_details(run: &CheckedRun) -> Option<Text> {
    let data = run.report.data_summary(&run.history);
    if !matches!(run.report.run_verdict, RunVerdict::DataSafe | RunVerdict::LockViolated) {
        return data;
    }
    let names = run.report.violation_names();
    Some(match data {
        Some(data) => tr!("{names}; {data}", names, data),
        None => names,
    })
}

pub(super) fn write_setup(doc: &mut Document, run: &CheckedRun, others: &[&CheckedRun]) {
    let header = &run.history.header;
    let overrides_of = |run: &CheckedRun| -> Vec<String> {
        run.replay_code.iter().flat_map(|code| &code.overrides).map(Override::to_string).collect()
    };
    // In a ladder, a guard is an override of one row. Show only what the other rows share.
    let mut overrides = overrides_of(run);
    overrides.retain(|each| others.iter().all(|other| overrides_of(other).contains(each)));
    // The scenario's question quotes its original values, so if there are overrides, show those instead.
    if overrides.is_empty() {
        doc.paragraph(&header.question);
    } else {
        doc.paragraph(Override::note(&Text::same(overrides.join(", "))));
    }
    write_what_was_real(doc, &[&[run], others].concat());
}

/// Says what was real in live runs. If that depends on the lock, each statement names its locks.
fn write_what_was_real(doc: &mut Document, runs: &[&CheckedRun]) {
    let headers: Vec<_> = runs.iter().map(|run| &run.history.header).collect();
    for group in headers.chunk_by(|one, other| one.live == other.live) {
        let Some(statement) = group[0].what_was_real() else { continue };
        if group.len() == headers.len() {
            doc.paragraph(statement);
        } else {
            doc.field(Text::list(group.iter().map(|header| &header.lock)), statement);
        }
    }
}

/// Lists the verdicts of the applicable properties, ineffective faults, and differences from the expectation.
fn write_findings(doc: &mut Document, run: &CheckedRun) {
    let verdicts = Verdicts {
        violated: run.report.violated().collect(),
        unknown: run.report.properties_with(&Verdict::Unknown),
        unknown_reasons: run.report.untracked.iter().cloned().collect(),
        holding: run.report.properties_with(&Verdict::Holds),
        untested: run.report.properties_with(&Verdict::NotTested),
        coverage: &run.coverage(),
    };
    verdicts.write(doc);
    if let Some(note) = run.implied_guard_note() {
        doc.field(tr!("Guard"), note);
    }
    // Without these warnings, a reader could conclude that the lock tolerated the faults.
    let ineffective = run.report.ineffective_faults.iter().map(|fault| &fault.reason);
    let cut_off = run.cut_off_warning();
    let caveats = [&run.lateness, &run.other_deployment, &run.long_delivery].into_iter().flatten();
    for warning in cut_off.iter().chain(ineffective).chain(caveats) {
        doc.field(TextTone::Warning.text(tr!("Warning")), warning);
    }
    if run.expectation == ExpectationResult::Met {
        doc.field(tr!("expectation" => "Expected"), tr!("The scenario predicts this result."));
    }
    for difference in run.expectation.differences() {
        doc.field(tr!("Mismatch"), difference);
    }
}

/// Names properties by their violations, as the rest of a report does.
fn property_list(properties: &[Property]) -> Text {
    Text::join_clauses(properties.iter().map(|property| property.violation()))
}

fn write_metrics(doc: &mut Document, run: &CheckedRun) {
    let mut table = Table::listing();
    for (info, value) in run.report.metrics.notable_metrics() {
        table.row(info.label(), [Inline::from(value), info.description().into()]);
    }
    doc.section(tr!("Metrics"), |doc| doc.table(table));
}

fn write_key_point(doc: &mut Document, result: &RunResult) {
    // The text describes the scenario's intended result, so a run that may differ from that gets a neutral heading.
    let heading = match result.as_expected() {
        Some(true) => tr!("Key point"),
        Some(false) | None => tr!("About this scenario"),
    };
    if doc.is_full() {
        doc.section(heading, |doc| doc.paragraph(&result.takeaway));
    } else {
        doc.field(heading, &result.takeaway);
    }
}

fn write_replay(doc: &mut Document, run: &CheckedRun, flags: &str) {
    let Some(command) = run.replay_command(flags) else { return };
    if !doc.is_full() {
        let write = |doc: &mut Document| doc.field_with(tr!("Replay"), |doc| doc.command(&command));
        return if command.len() > MAX_REPLAY_LEN { doc.if_room(Priority::Low, write) } else { write(doc) };
    }
    let digest = match run.timing {
        Reproducibility::Deterministic => tr!(" (digest {digest})", digest = run.history.digest().short()),
        Reproducibility::WallClock => Text::default(),
    };
    doc.section(Inline::from(tr!("Replay")) + TextTone::Muted.text(digest), |doc| doc.command(&command));
}
