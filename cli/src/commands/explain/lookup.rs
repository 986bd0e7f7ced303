//! Finds everything that a name stands for. For example, `pause` is both a fault and an inherent limit.

use locklab_core::catalog::{self, GuardInfo};
use locklab_core::checker::Property;
use locklab_core::explain::{CauseKind, Rule};
use locklab_core::i18n::{Language, Text};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{FaultType, library};
use locklab_core::sweep::{FailureMode, Protection};

/// The first words of the ids of a review's trials, such as `release-1/pause`.
const TRIAL_PLACES: [&str; 15] = [
    "no-fault", "holding", "acquire", "wait", "renew", "release", "rollback", "write", "server", "client", "node",
    "extend", "threads", "slot", "search",
];

/// Something that has a page.
pub enum Subject {
    Lock(&'static LockSpec),
    Guard(GuardInfo),
    /// A suffix of a lock's name that is not a guard, such as `+none`.
    Protection(Protection),
    Property(Property),
    Rule(Rule),
    ReferenceLock,
    Finding(CauseKind),
    Fault(FaultType),
    FailureMode(FailureMode),
    Scenario(&'static library::BuiltIn),
    Trial(String),
}

/// Returns a name or a title in the form of an id, so that case and separators do not matter.
pub fn normalize(name: &str) -> String {
    name.trim().trim_matches(['[', ']', '`']).to_lowercase().replace([' ', '_'], "-")
}

/// Returns the subjects with this [normalized](normalize) id or title.
pub fn named(name: &str) -> Vec<Subject> {
    let mut found = lock_and_suffix(name).unwrap_or_default();
    found.extend(locks::lookup(name).map(Subject::Lock));
    found.extend(catalog::guard(name).map(Subject::Guard));
    found.extend(library::find(name).map(Subject::Scenario));
    found.extend(matches!(name, "reference" | "reference-lock").then_some(Subject::ReferenceLock));
    for property in Property::ALL {
        if name.parse().ok() == Some(property) || reads(&property.title(), name) || reads(&property.violation(), name) {
            found.push(Subject::Property(property));
        }
    }
    found.extend(Rule::ALL.into_iter().find(|rule| rule.id() == name || reads(&rule.title(), name)).map(Subject::Rule));
    let titled = CauseKind::ALL.iter().copied().find(|kind| reads(&kind.title(), name));
    found.extend(CauseKind::from_name(name).or(titled).map(Subject::Finding));
    // The page of a fault type includes its failure modes.
    let mode = FailureMode::ALL.into_iter().find(|mode| mode.name() == name || reads(&mode.title(), name));
    found.extend(FaultType::from_name(name).map(Subject::Fault).or(mode.map(Subject::FailureMode)));
    found
}

/// Returns the subjects that a name stands for less directly: a scenario's stem or title, a trial, or a fault's case.
pub fn implied(name: &str) -> Vec<Subject> {
    let stem = format!("/{name}");
    let scenarios: Vec<Subject> = library::all()
        .iter()
        .filter(|built_in| built_in.name.ends_with(&stem) || reads(&built_in.scenario().title, name))
        .map(Subject::Scenario)
        .collect();
    if !scenarios.is_empty() {
        return scenarios;
    }
    let mut parts = name.split('/');
    let place = parts.next().unwrap_or_default();
    let unnumbered = place.split(|char: char| char.is_ascii_digit()).next().unwrap_or_default().trim_end_matches('-');
    let is_scenario_folder = library::all().iter().any(|built_in| built_in.name.split('/').next() == Some(place));
    if TRIAL_PLACES.contains(&unnumbered) && !is_scenario_folder {
        let fault = parts.next().and_then(FaultType::of_case).map(Subject::Fault);
        return [Subject::Trial(name.to_owned())].into_iter().chain(fault).collect();
    }
    Vec::from_iter(FaultType::of_case(name).map(Subject::Fault))
}

/// Parses a combination as `locklab compare` writes it, such as `fenced+fencing` or `etcd+none`.
fn lock_and_suffix(name: &str) -> Option<Vec<Subject>> {
    let (lock, suffix) = name.split_once('+')?;
    let protection = Protection::all().find(|known| known.name() == suffix);
    let suffix = catalog::guard(suffix).map(Subject::Guard).or(protection.map(Subject::Protection))?;
    Some(vec![Subject::Lock(locks::lookup(lock)?), suffix])
}

fn reads(title: &Text, name: &str) -> bool {
    Language::ALL.into_iter().any(|language| normalize(title.in_language(language)) == name)
}
