//! The full text report of one run: the conclusion and its cause, then the evidence, then the key point.

use anstyle::Style;
use locklab_core::api::{CheckedRun, Outcome, RunResult, Timing};
use locklab_core::check::{Property, RunVerdict, Verdict};
use locklab_core::explain::Explanation;
use locklab_core::history::Environment;
use locklab_core::i18n::{Localize, Text};
use locklab_core::replay::Override;
use locklab_core::tr;
use unicode_width::UnicodeWidthStr;

use super::{Options, messages};
use crate::output::document::{Document, pad};
use crate::output::subject::subject;
use crate::output::terminal::{BOLD, DIM, ERROR, SUCCESS, WARNING};

const LABEL_WIDTH: usize = 11;
const MAX_VALUE_WIDTH: usize = 24;

/// Renders the report.
pub fn render(result: &RunResult, options: &Options) -> String {
    let mut doc = Document::new(options.language);
    headline(&mut doc, result);
    doc.line(&subject(&result.title, &result.scenario, &result.lock, options.language));
    match &result.outcome {
        Outcome::NotApplicable { reason, .. } => doc.paragraph(reason),
        Outcome::Checked(run) => {
            setup(&mut doc, run);
            findings(&mut doc, run, options.verbose);
            cause_and_timeline(&mut doc, run);
            metrics(&mut doc, run, options);
            key_point(&mut doc, result);
            replay_command(&mut doc, run, options);
        }
    }
    doc.finish()
}

/// Appends the explanation and the timeline of a run.
pub fn cause_and_timeline(doc: &mut Document, run: &CheckedRun) {
    explanation(doc, run);
    doc.heading(&tr!("Timeline", "时间线"));
    doc.timeline(run);
}

fn headline(doc: &mut Document, result: &RunResult) {
    let (mut text, style) = messages::headline(result);
    if let Some(details) = result.checked().and_then(headline_details) {
        text = tr!("{text}: {details}", "{text}：{details}", text, details);
    }
    let (suffix, suffix_style) = match result.as_expected() {
        Some(true) => (tr!(" (as expected)", "（符合预期）"), DIM),
        Some(false) => (tr!(" (not as expected)", "（不符合预期）"), ERROR),
        None => (Text::default(), Style::new()),
    };
    let (text, suffix) = (doc.localize(&text), doc.localize(&suffix));
    doc.line(&format!("{style}{text}{style:#}{suffix_style}{suffix}{suffix_style:#}"));
}

/// Returns the damage to the data or, if there is none, the violations and what protected the data.
fn headline_details(run: &CheckedRun) -> Option<Text> {
    let data = run.report.data_summary(&run.history);
    if !matches!(run.report.run_verdict, RunVerdict::DataSafe | RunVerdict::LockViolated) {
        return data;
    }
    let names = run.report.violation_names();
    Some(match data {
        Some(data) => tr!("{names}; {data}", "{names}；{data}", names, data),
        None => names,
    })
}

fn setup(doc: &mut Document, run: &CheckedRun) {
    let header = &run.history.header;
    let overrides: Vec<String> =
        run.replay_code.iter().flat_map(|code| &code.overrides).map(Override::to_string).collect();
    // The question quotes the original values, so overrides can make it wrong.
    if overrides.is_empty() {
        doc.paragraph(&header.question);
    } else {
        doc.paragraph(&Override::note(&Text::same(overrides.join(", "))));
    }
    if header.environment != Environment::Simulator {
        doc.paragraph(&tr!(
            "Ran on {environment}. Each client was a separate process.",
            "运行环境：{environment}。每个客户端都是独立的进程。",
            environment = header.environment.description()
        ));
    }
}

/// Lists the verdicts of the applicable properties, ineffective faults, and differences from the expectation.
fn findings(doc: &mut Document, run: &CheckedRun, verbose: bool) {
    doc.line("");
    for property in run.report.violated() {
        let (name, id) = (property.violation(), property.name());
        finding(doc, &tr!("Violation:", "违例："), ERROR, &tr!("{name} [{id}]", "{name} [{id}]", name, id));
        if verbose {
            let rule = property.description();
            doc.item(&pad("", LABEL_WIDTH), &tr!("Property: {rule}", "性质：{rule}", rule));
        }
    }
    let with_verdict = |verdict: Verdict| {
        messages::property_list(Property::ALL.into_iter().filter(|property| *run.report.verdict(*property) == verdict))
    };
    finding(doc, &tr!("Unknown:", "无法判定："), WARNING, &with_verdict(Verdict::Unknown));
    if let Some(reason) = &run.report.untracked {
        doc.item(&pad("", LABEL_WIDTH), reason);
    }
    finding(doc, &tr!("Holds:", "成立："), SUCCESS, &with_verdict(Verdict::Holds));
    // Without this warning, a reader could conclude that the lock tolerated the fault.
    for fault in &run.report.ineffective_faults {
        finding(doc, &tr!("Warning:", "警告："), WARNING, &fault.reason);
    }
    for difference in run.expectation.differences() {
        finding(doc, &tr!("Mismatch:", "不符预期："), ERROR, difference);
    }
}

fn finding(doc: &mut Document, label: &Text, style: Style, text: &Text) {
    doc.item(&format!("{style}{}{style:#}", pad(doc.localize(label), LABEL_WIDTH)), text);
}

fn explanation(doc: &mut Document, run: &CheckedRun) {
    let Explanation { causes, steps } = &run.explanation;
    doc.heading(&if run.report.run_verdict.is_violation() { tr!("Cause", "原因") } else { tr!("Summary", "概要") });
    for cause in causes {
        for (label, text) in cause.labelled() {
            let label = pad(doc.localize(&tr!("{label}:", "{label}：", label)), LABEL_WIDTH + 1);
            doc.item(&format!("  {BOLD}{label}{BOLD:#}"), &text);
        }
        if causes.len() > 1 {
            let label = pad(doc.localize(&tr!("Explains:", "导致：")), LABEL_WIDTH + 1);
            let names = Text::join_clauses(cause.properties.iter().map(|property| property.violation()));
            doc.item(&format!("  {BOLD}{label}{BOLD:#}"), &names);
        }
        doc.line("");
    }
    for (number, step) in (1..).zip(steps) {
        doc.item(&format!("{number:>3}. "), &step.text);
    }
}

fn metrics(doc: &mut Document, run: &CheckedRun, options: &Options) {
    let rows: Vec<_> = run
        .report
        .metrics
        .notable_metrics()
        .into_iter()
        .map(|(info, value)| (info, value.localize(options.language)))
        .collect();
    let Some(name_width) = rows.iter().map(|(info, _)| info.name.len()).max() else { return };
    let value_width = rows.iter().map(|(_, value)| value.width()).max().unwrap_or(0).min(MAX_VALUE_WIDTH);
    doc.heading(&tr!("Metrics", "指标"));
    for (info, value) in rows {
        let name = pad(info.name, name_width);
        if options.verbose {
            doc.item(&format!("  {name}  {}  ", pad(&value, value_width)), &info.description());
        } else {
            doc.line(&format!("  {name}  {value}"));
        }
    }
}

fn key_point(doc: &mut Document, result: &RunResult) {
    if doc.localize(&result.takeaway).is_empty() {
        return;
    }
    // The text describes the scenario's intended result, which other runs may not have.
    doc.heading(&match result.as_expected() {
        Some(true) => tr!("Key point", "要点"),
        Some(false) | None => tr!("About this scenario", "场景说明"),
    });
    doc.item("  ", &result.takeaway);
}

fn replay_command(doc: &mut Document, run: &CheckedRun, options: &Options) {
    let Some(command) = options.replay_command(run) else { return };
    let heading = tr!("Replay", "重放");
    let suffix = match run.timing {
        Timing::Deterministic => tr!(" (digest {digest})", "（摘要 {digest}）", digest = run.history.digest().short()),
        Timing::WallClock => Text::default(),
    };
    // The command is never wrapped, so that it can be pasted into a shell.
    let (heading, suffix) = (doc.localize(&heading), doc.localize(&suffix));
    doc.line(&format!("\n{BOLD}{heading}{BOLD:#}{DIM}{suffix}{DIM:#}\n  {command}"));
}
