//! `locklab explain`: describes a catalog entry, a lock file or a scenario file.

mod describe;
mod markdown;

use std::path::Path;

use clap::Args;
use locklab_core::catalog::{self, GuardInfo, Topic};
use locklab_core::checker::Property;
use locklab_core::compare::FailureMode;
use locklab_core::explain::{CauseKind, Rule};
use locklab_core::i18n::{Language, did_you_mean};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{FaultType, library};
use locklab_core::simulator::FaultClass;
use locklab_core::tr;
use locklab_core::view::document::Document;

use crate::error::{CliError, Exit};
use crate::input::lock_file;
use crate::input::options::ExtentArg;
use crate::output::terminal;

/// Arguments of `locklab explain`.
#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// A name from `locklab list`, a lock definition (.lock) or a scenario file (.toml).
    name: String,
    #[command(flatten)]
    verbose: ExtentArg,
}

/// Looks up the name and prints its description.
pub fn explain(args: &ExplainArgs, language: Language) -> Result<Exit, CliError> {
    let mut doc = Document::new(args.verbose.extent());
    describe_name(&mut doc, &args.name, language)?;
    terminal::print(&doc, language)
}

fn describe_name(doc: &mut Document, name: &str, language: Language) -> Result<(), CliError> {
    if let Ok(lock) = locks::find(name) {
        describe::lock(doc, lock, language);
        // An alias of a lock can also be the name of a guard, as `fencing` is. Describe both in that case.
        if let Some(guard) = catalog::guard(name) {
            describe::guard(doc, guard, language);
        }
    } else if let Some(guard) = catalog::guard(&name.to_lowercase()) {
        describe::guard(doc, guard, language);
    } else if let Some((lock, guard)) = find_lock_and_guard(name) {
        describe::lock(doc, lock, language);
        describe::guard(doc, guard, language);
    } else if let Some(property) = find_property(name) {
        describe::property(doc, property);
    } else if let Some(rule) = Rule::ALL.into_iter().find(|rule| rule.id() == name) {
        describe::rule(doc, rule);
    } else if name == "reference" {
        describe::reference_lock(doc);
    } else if let Some(fault) = FaultType::from_name(name) {
        describe::fault(doc, fault);
    } else if let Ok(mode) = name.parse::<FailureMode>() {
        describe::failure_mode(doc, mode);
    } else if let Some((fault, _)) = FaultClass::from_name(name).map(FaultClass::case) {
        describe::fault(doc, fault);
    } else if let Some(kind) = CauseKind::from_name(name) {
        describe::finding(doc, kind);
    } else if let Some(scenario) = library::find(name) {
        describe::built_in_scenario(doc, scenario)?;
    } else if Path::new(name).extension().is_some_and(|extension| extension == "toml") {
        describe::custom_scenario(doc, name)?;
    } else if lock_file::is_file(name) {
        describe::custom_lock(doc, name)?;
    } else {
        let matches: Vec<_> = Topic::ALL.into_iter().filter_map(|topic| Some((topic, topic.find(name)?))).collect();
        if matches.is_empty() {
            return Err(unknown_name(name));
        }
        matches.iter().for_each(|(topic, entry)| describe::entry(doc, *topic, entry));
    }
    Ok(())
}

/// Parses a combination as `locklab compare` writes it, such as `fenced+fencing`.
fn find_lock_and_guard(name: &str) -> Option<(&'static LockSpec, &'static GuardInfo)> {
    let (lock, guard) = name.split_once('+')?;
    Some((locks::lookup(lock)?, catalog::guard(guard)?))
}

/// Finds a property by its id, its display name or the name of its violation.
fn find_property(name: &str) -> Option<Property> {
    let has_name = |property: &Property| {
        let names = [property.title(), property.violation()];
        names.iter().any(|text| Language::ALL.iter().any(|&language| text.in_language(language) == name))
    };
    name.parse().ok().or_else(|| Property::ALL.into_iter().find(has_name))
}

fn unknown_name(name: &str) -> CliError {
    CliError::input(tr!("unknown name \"{name}\"", name)).hint(match catalog::suggest(name) {
        Some(suggestion) => did_you_mean(&suggestion),
        None => tr!("to see all names: locklab list"),
    })
}
