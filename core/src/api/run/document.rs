//! A run as a document: the conclusion and its cause, then the evidence, then the key point.

use super::{CheckedRun, Outcome, RunResult, Timing};
use crate::api::CoverageReport;
use crate::check::{Property, RunVerdict, Verdict};
use crate::explain::Explanation;
use crate::history::{EndReason, Environment, EventKind};
use crate::i18n::Text;
use crate::replay::Override;
use crate::sim::MAX_STEPS;
use crate::tr;
use crate::view::Extent;
use crate::view::document::{Document, Inline, Table, Tone};

impl RunResult {
    /// Returns the conclusion in a few words, and its tone.
    pub fn headline(&self) -> (Text, Tone) {
        let Some(run) = self.checked() else { return (tr!("Not applicable"), Tone::Muted) };
        let (text, verdict) = (run.report.headline(), run.report.run_verdict);
        let text = if run.lateness.is_some() { tr!("{text} (the run was late)", text) } else { text };
        // This happens if a fault had no effect, a live run was late or the expectation was not met.
        let fails_without_violation = verdict == RunVerdict::NoViolations && self.passed() == Some(false);
        (text, if fails_without_violation { Tone::Warning } else { verdict.into() })
    }

    /// Builds the report. `verbose` adds the definitions of violated properties and of metrics, and every row of a long
    /// timeline. `replay_flags` is appended to the replay command.
    pub fn document(&self, verbose: bool, replay_flags: &str) -> Document {
        let mut doc = Document::default();
        doc.extent = if verbose { Extent::Full } else { Extent::Abridged };
        doc.title(title(self));
        doc.line(subject(&self.title, &self.scenario, &self.lock));
        match &self.outcome {
            Outcome::NotApplicable { reason, .. } => doc.paragraph(reason),
            Outcome::Checked(run) => {
                setup(&mut doc, run);
                findings(&mut doc, run, verbose);
                doc.append(run.cause_and_timeline());
                metrics(&mut doc, run, verbose);
                key_point(&mut doc, self);
                replay(&mut doc, run, replay_flags);
            }
        }
        doc
    }
}

impl CheckedRun {
    /// Builds the part of a report that explains the run.
    pub fn cause_and_timeline(&self) -> Document {
        let Explanation { causes, steps } = &self.explanation;
        let heading = if self.report.run_verdict.is_violation() { tr!("Cause") } else { tr!("Summary") };
        let mut doc = Document::default();
        doc.section(heading, |doc| {
            for cause in causes {
                cause.labelled().into_iter().for_each(|(label, text)| doc.field(label, text));
                if causes.len() > 1 {
                    let names = Text::join_clauses(cause.properties.iter().map(|property| property.violation()));
                    doc.field(tr!("Explains"), names);
                }
                doc.gap();
            }
            steps.iter().for_each(|step| doc.step(|doc| doc.paragraph(&step.text)));
        });
        doc.heading(tr!("Timeline"));
        doc.player(self.scene(), self.history.clone());
        doc
    }
}

/// The properties of a run or a search, by verdict.
#[derive(Clone, Debug)]
pub struct Verdicts<'a> {
    /// The violated properties.
    pub violated: Vec<Property>,
    /// The properties that could not be decided.
    pub unknown: Vec<Property>,
    /// The reason that Locklab cannot tell who holds the lock, if that is the case.
    pub untracked: Option<&'a Text>,
    /// The properties that hold.
    pub holding: Vec<Property>,
    /// The properties that apply, but whose precondition no run reached.
    pub untested: Vec<Property>,
    /// The coverage of the runs.
    pub coverage: &'a CoverageReport,
}

impl Verdicts<'_> {
    /// Adds a field for each violation and for each other verdict. `verbose` adds the violated properties' definitions.
    pub fn write(&self, doc: &mut Document, verbose: bool) {
        doc.gap();
        for property in &self.violated {
            doc.field_with(Tone::Error.text(tr!("Violation")), |doc| {
                doc.paragraph(tr!("{name} [{id}]", name = property.violation(), id = property.name()));
                if verbose {
                    doc.paragraph(tr!("Property: {rule}", rule = property.description()));
                }
            });
        }
        doc.field_with(Tone::Warning.text(tr!("Unknown")), |doc| {
            doc.paragraph(property_list(&self.unknown));
            self.untracked.into_iter().for_each(|reason| doc.paragraph(reason));
        });
        doc.field(Tone::Success.text(tr!("Holds")), property_list(&self.holding));
        doc.field(Tone::Muted.text(tr!("Not tested")), property_list(&self.untested));
        self.coverage.write(doc);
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
    match result.as_expected() {
        Some(true) => tone.text(text) + Tone::Muted.text(tr!(" (as expected)")),
        Some(false) => tone.text(text) + Tone::Error.text(tr!(" (not as expected)")),
        None => tone.text(text),
    }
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

fn setup(doc: &mut Document, run: &CheckedRun) {
    let header = &run.history.header;
    let overrides: Vec<String> =
        run.replay_code.iter().flat_map(|code| &code.overrides).map(Override::to_string).collect();
    // The scenario's introductory question quotes its original values, so overrides can make it wrong.
    if overrides.is_empty() {
        doc.paragraph(&header.question);
    } else {
        doc.paragraph(Override::note(&Text::same(overrides.join(", "))));
    }
    if header.environment != Environment::Simulator {
        doc.paragraph(tr!(
            "Ran on {environment}. Each client was a separate process.",
            environment = header.environment.description()
        ));
    }
}

/// Lists the verdicts of the applicable properties, ineffective faults, and differences from the expectation.
fn findings(doc: &mut Document, run: &CheckedRun, verbose: bool) {
    let verdicts = Verdicts {
        violated: run.report.violated().collect(),
        unknown: run.report.properties_with(&Verdict::Unknown),
        untracked: run.report.untracked.as_ref(),
        holding: run.report.properties_with(&Verdict::Holds),
        untested: run.report.properties_with(&Verdict::NotTested),
        coverage: &run.coverage(),
    };
    verdicts.write(doc, verbose);
    if run.history.events.last().is_some_and(|event| event.kind == EventKind::End(EndReason::EventLimit)) {
        let warning =
            tr!("The run was cut off at the limit of {steps} steps. Use fewer runs or clients.", steps = MAX_STEPS);
        doc.field(Tone::Warning.text(tr!("Warning")), warning);
    }
    // Without these warnings, a reader could conclude that the lock tolerated the faults.
    for warning in run.report.ineffective_faults.iter().map(|fault| &fault.reason).chain(&run.lateness) {
        doc.field(Tone::Warning.text(tr!("Warning")), warning);
    }
    for difference in run.expectation.differences() {
        doc.field(Tone::Error.text(tr!("Mismatch")), difference);
    }
}

fn property_list(properties: &[Property]) -> Text {
    let labels: Vec<Text> = properties.iter().map(|property| property.label()).collect();
    Text::from_fn(|language| {
        Text::list(labels.iter().map(|label| label.in_language(language))).in_language(language).to_owned()
    })
}

fn metrics(doc: &mut Document, run: &CheckedRun, verbose: bool) {
    let mut table = Table::listing();
    for (info, value) in run.report.metrics.notable_metrics() {
        let definition = verbose.then(|| info.description().into());
        table.row(info.name, [Inline::from(value)].into_iter().chain(definition));
    }
    doc.section(tr!("Metrics"), |doc| doc.table(table));
}

fn key_point(doc: &mut Document, result: &RunResult) {
    // The text describes the scenario's intended result, which other runs may not have.
    let heading = match result.as_expected() {
        Some(true) => tr!("Key point"),
        Some(false) | None => tr!("About this scenario"),
    };
    doc.section(heading, |doc| doc.paragraph(&result.takeaway));
}

fn replay(doc: &mut Document, run: &CheckedRun, flags: &str) {
    let Some(command) = run.replay_command(flags) else { return };
    let digest = match run.timing {
        Timing::Deterministic => tr!(" (digest {digest})", digest = run.history.digest().short()),
        Timing::WallClock => Text::default(),
    };
    doc.section(Inline::from(tr!("Replay")) + Tone::Muted.text(digest), |doc| doc.command(&command));
}
