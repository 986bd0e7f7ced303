//! The pages of `locklab explain`. Each public function appends the description of one kind of item to a [`Document`].

use std::path::Path;

use locklab_core::catalog::{CatalogEntry, GuardInfo, Topic, symptoms};
use locklab_core::checker::Property;
use locklab_core::explain::{CauseKind, Rule};
use locklab_core::i18n::{Language, Text};
use locklab_core::lock_review::{REFERENCE_LOCK, quote};
use locklab_core::locks::{self, LockSpec, Preset, PresetOverride};
use locklab_core::scenario::{FaultType, Scenario, library};
use locklab_core::simulator::FaultClass;
use locklab_core::sweep::{FailureMode, Protection};
use locklab_core::tr;
use locklab_core::view::document::{Document, Priority, TextTone};
use locklab_core::view::{RowDetail, translate_code};

use super::markdown;
use crate::error::CliError;
use crate::input::{self, lock_file};
use crate::output::terminal::first_names;

/// The number of lines to show of code that is too long for the screen.
const SHORT_CODE_LINES: usize = 24;

pub fn lock(doc: &mut Document, lock: &LockSpec, language: Language) {
    title(doc, &lock.name, &lock.summary);
    if let Some(preset) = locks::preset(&lock.name) {
        preset_differences(doc, preset);
    }
    markdown::append(doc, lock.explanation.in_language(language));
    doc.if_room(Priority::High, |doc| {
        code_section(doc, tr!("Code"), &numbered(&translate_code(&lock.source, language)))
    });
    let names = Text::list(lock.parameters.iter().map(|parameter| &parameter.name));
    doc.shortenable(Priority::High, |doc| short_list(doc, tr!("Parameters"), names), |doc| parameters(doc, lock));
    related_scenarios(doc, |scenario| scenario.expectations.iter().any(|expected| expected.lock == lock.name));
}

/// Describes a guard such as `fencing`, or a client step such as `atomic` that writes without a guard.
pub fn guard(doc: &mut Document, info: &GuardInfo, language: Language) {
    title(doc, info.name, &info.summary());
    markdown::append(doc, info.explanation().in_language(language));
    related_scenarios(doc, |scenario| info.is_used_by(scenario));
}

pub fn property(doc: &mut Document, property: Property) {
    let id = property.name();
    doc.heading(Text::new(id, format!("{id} ({})", property.title().in_language(Language::Chinese))));
    doc.field(tr!("What must hold"), property.description());
    doc.field(tr!("If it does not"), property.violation());
    for rule in Rule::ALL.into_iter().filter(|rule| symptoms(*rule).contains(&property)) {
        doc.field(tr!("Related rule"), rule.id());
        doc.field(tr!("Ways to break it"), Text::list(rule.variants().iter().map(|kind| kind.id())));
    }
    related_scenarios(doc, |scenario| {
        scenario.expectations.iter().any(|expected| expected.violated.contains(&property))
    });
}

pub fn finding(doc: &mut Document, kind: CauseKind) {
    title(doc, kind.id(), &kind.title());
    let remedy = Some(kind.remedy()).filter(|remedy| *remedy != Text::default());
    let elsewhere =
        tr!("It depends on the application. `locklab run` and `locklab review` test edits of your scenario.");
    doc.field(tr!("Fix"), remedy.unwrap_or(elsewhere));
    let rules: Vec<Rule> = Rule::ALL.into_iter().filter(|rule| rule.variants().contains(&kind)).collect();
    doc.section(tr!("Rules that it can break"), |doc| {
        rules.iter().for_each(|rule| bullet(doc, rule.id(), &rule.title()))
    });
    related_properties(doc, &rules);
}

pub fn rule(doc: &mut Document, rule: Rule) {
    title(doc, rule.id(), &tr!("{title}. {reason}", title = rule.title(), reason = rule.reason()));
    doc.heading(tr!("Ways to break it"));
    rule.variants().iter().for_each(|kind| bullet(doc, kind.id(), &kind.title()));
    related_properties(doc, &[rule]);
    let [wrong, right] = rule.examples();
    code_section(doc, tr!("Wrong"), wrong);
    code_section(doc, tr!("Right"), right);
}

pub fn reference_lock(doc: &mut Document) {
    title(
        doc,
        "reference",
        &tr!("The lock with which a review compares a Redis lock. Only what it also suffers is inherent."),
    );
    code_section(doc, tr!("Code"), &numbered(REFERENCE_LOCK));
}

/// Describes a fault type such as `crash`, and then its special cases: the [`FaultClass`]es that `explore` injects, and
/// the [`FailureMode`]s that `compare` injects. For both, `case` returns the fault type and a qualifier.
pub fn fault(doc: &mut Document, fault: FaultType) {
    title(doc, &fault.name(), &fault.description());
    code_section(doc, tr!("Example"), &format!("[[fault]]\n{}", fault.example()));
    let classes = FaultClass::ALL.into_iter().filter(|class| class.case().0 == fault);
    let searches: Vec<_> = classes.map(|class| format!("locklab explore SCENARIO --faults {}", class.name())).collect();
    if !searches.is_empty() {
        code_section(doc, tr!("Search for a counterexample"), &searches.join("\n"));
    }
    for mode in FailureMode::ALL {
        if mode.case().is_some_and(|(injected, _)| injected == fault) {
            failure_mode(doc, mode);
        }
    }
}

pub fn failure_mode(doc: &mut Document, mode: FailureMode) {
    let (id, label) = (mode.name(), mode.title());
    doc.heading(tr!("{id} (failure mode: {label})", id, label));
    doc.paragraph(mode.description());
    doc.code(&format!("locklab compare --faults {id}"));
}

pub fn built_in_scenario(doc: &mut Document, built_in: &library::BuiltIn) {
    let scenario = built_in.scenario();
    title(doc, built_in.name, &scenario.title);
    doc.paragraph(&scenario.question);
    long_code_section(doc, tr!("Source"), built_in.text);
    code_section(doc, tr!("Run it"), &format!("locklab run {}", built_in.name));
}

pub fn custom_scenario(doc: &mut Document, path: &str) -> Result<(), CliError> {
    let source = input::read_scenario_file(Path::new(path))?;
    let scenario = source.parse().map_err(CliError::File)?;
    title(doc, &scenario.name, &scenario.title);
    doc.paragraph(&scenario.question);
    if let Some(definition) = &scenario.lock.definition {
        long_code_section(doc, tr!("Lock definition: {name}", name = &*scenario.lock.kind), &numbered(definition));
    }
    next_steps(doc, path);
    Ok(())
}

/// Shows a lock definition and the commands that it sends in a fault-free run.
pub fn custom_lock(doc: &mut Document, path: &str) -> Result<(), CliError> {
    let lock = lock_file::read(path)?;
    title(doc, &lock.name, &lock.summary);
    doc.if_room(Priority::High, |doc| code_section(doc, tr!("Code"), &numbered(&lock.source)));
    let loaded = lock_file::trial_scenario(&lock);
    if let Some(run) = loaded.run(&lock, loaded.choices(None))?.checked() {
        doc.heading(tr!("Timeline with one client and no faults"));
        doc.timeline(run.shown(RowDetail::Whole));
        if let Some(warning) = run.explanation.causes.iter().find(|cause| cause.kind == CauseKind::WrongTtl) {
            doc.heading(tr!("Possible unit mismatch"));
            doc.paragraph(warning.description());
        }
    }
    next_steps(doc, &format!("expiry/gc-pause --lock {path}"));
    Ok(())
}

pub fn entry(doc: &mut Document, topic: Topic, entry: &CatalogEntry) {
    title(doc, &entry.name, &entry.summary);
    doc.line(TextTone::Muted.text(topic.heading()));
}

pub fn protection(doc: &mut Document, protection: Protection) {
    title(doc, &format!("+{}", protection.name()), &protection.title());
}

/// Explains the form of a trial's id. Which trials exist, and at which commands, depends on the lock.
pub fn trial(doc: &mut Document, id: &str) {
    let summary = tr!(
        "A trial of a review is named WHERE/WHAT. For example, release-2/pause is a pause at the second command of the \
         release. A third part varies what the clients do."
    );
    title(doc, id, &summary);
    code_section(doc, tr!("Run it"), &format!("locklab review LOCK --faults {}", quote(id)));
}

/// Lists the properties that show a breach of the rules, each with the words in which a run reports its violation.
fn related_properties(doc: &mut Document, rules: &[Rule]) {
    doc.section(tr!("Related properties, and how a run reports their violation"), |doc| {
        for property in rules.iter().flat_map(|rule| symptoms(*rule)) {
            bullet(doc, property.name(), &property.violation());
        }
    });
}

/// Adds the line numbers that reports refer to.
fn numbered(code: &str) -> String {
    let lines: Vec<String> = (1..).zip(code.lines()).map(|(number, line)| format!("{number:>2}  {line}")).collect();
    lines.join("\n")
}

/// Lists how a library preset differs from its base lock.
fn preset_differences(doc: &mut Document, preset: &Preset) {
    let base = preset.base;
    let differences = preset.overrides();
    doc.heading(match (preset.has_custom_definition(), differences.is_empty()) {
        (true, _) => tr!("Based on {base}, with different commands", base),
        (false, false) => tr!("Differences from {base}", base),
        (false, true) => tr!("Identical to {base}", base),
    });
    for PresetOverride { name, value, summary } in differences {
        bullet(doc, &format!("{name} = {value}"), &summary);
    }
}

fn parameters(doc: &mut Document, lock: &LockSpec) {
    if !lock.parameters.is_empty() {
        doc.heading(tr!("Parameters"));
    }
    for parameter in &lock.parameters {
        let details = tr!("{summary} ({range})", summary = parameter.summary, range = parameter.range.describe());
        bullet(doc, &parameter.name, &details);
    }
}

/// Adds the one-line form of a section, for a screen that has no room for the full one.
fn short_list(doc: &mut Document, label: Text, names: Text) {
    doc.gap();
    doc.field(label, names);
}

fn related_scenarios(doc: &mut Document, is_related: impl Fn(&Scenario) -> bool) {
    let scenarios = library::all().iter().map(library::BuiltIn::scenario);
    let related: Vec<Scenario> = scenarios.filter(is_related).collect();
    if related.is_empty() {
        return;
    }
    let names = first_names(related.iter().map(|scenario| &*scenario.name));
    doc.shortenable(
        Priority::Low,
        |doc| short_list(doc, tr!("Scenarios"), names),
        |doc| {
            doc.heading(tr!("Related scenarios (locklab run NAME)"));
            related.iter().for_each(|scenario| bullet(doc, &scenario.name, &scenario.title));
        },
    );
}

fn next_steps(doc: &mut Document, args: &str) {
    code_section(doc, tr!("Run it"), &format!("locklab run {args}"));
    code_section(doc, tr!("Search for a counterexample"), &format!("locklab explore {args}"));
}

fn title(doc: &mut Document, name: &str, summary: &Text) {
    doc.heading(name);
    doc.paragraph(summary);
}

fn code_section(doc: &mut Document, heading: Text, code: &str) {
    doc.heading(heading);
    doc.code(code);
}

/// Adds code, or only its start on a screen that has no room for all of it.
fn long_code_section(doc: &mut Document, heading: Text, code: &str) {
    let start: Vec<&str> = code.lines().take(SHORT_CODE_LINES).chain(["..."]).collect();
    doc.shortenable(
        Priority::High,
        |doc| code_section(doc, heading.clone(), &start.join("\n")),
        |doc| code_section(doc, heading.clone(), code),
    );
}

fn bullet(doc: &mut Document, term: &str, details: &Text) {
    let has_details = *details != Text::default();
    doc.bullets([if has_details { tr!("{term}: {details}", term, details) } else { Text::same(term) }]);
}
