//! An index of the names that scenarios and commands accept, with a short description of each.

mod guards;
pub use guards::{GuardInfo, STEPS_AND_SETTINGS, guard};

mod main_entries;
pub use main_entries::{MAIN_LOCKS, MAIN_SCENARIOS};

mod milestones;

use locklab_checker::{METRICS, Property, event_names};
use locklab_explain::{CauseKind, Rule};
use locklab_i18n::{Language, Text, tr};
use locklab_scenario::{FaultType, library};
use locklab_sweep::{FailureMode, FaultSupport};
use serde::Serialize;

/// A section of the catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    /// Built-in locks.
    Locks,
    /// Checks that the resource applies to writes.
    Guards,
    /// Built-in scenarios.
    Scenarios,
    /// The types of fault, each followed by the cases that `compare` tests.
    Faults,
    /// Properties that the checker evaluates.
    Properties,
    /// Rules of the lock contract.
    Rules,
    /// Findings and root causes.
    Findings,
    /// Events that can trigger a fault.
    Milestones,
    /// Events that an expectation can require.
    Events,
    /// Metrics of a run, called `metrics` in TOML and JSON.
    Metrics,
}

impl Topic {
    /// All topics, in display order.
    pub const ALL: [Topic; 10] = [
        Topic::Locks,
        Topic::Guards,
        Topic::Scenarios,
        Topic::Faults,
        Topic::Properties,
        Topic::Rules,
        Topic::Findings,
        Topic::Milestones,
        Topic::Events,
        Topic::Metrics,
    ];

    /// Returns the id used on the command line and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Topic::Locks => "locks",
            Topic::Guards => "guards",
            Topic::Scenarios => "scenarios",
            Topic::Faults => "faults",
            Topic::Properties => "properties",
            Topic::Rules => "rules",
            Topic::Findings => "findings",
            Topic::Milestones => "milestones",
            Topic::Events => "events",
            Topic::Metrics => "metrics",
        }
    }

    /// Returns the section heading, with a usage example where helpful.
    pub fn heading(self) -> Text {
        let (title, usage) = match self {
            Topic::Locks => return tr!("Locks"),
            Topic::Guards => (tr!("Resource guards"), "[resource] guard = \"version\""),
            Topic::Scenarios => return tr!("Scenarios"),
            Topic::Properties => return tr!("Properties"),
            Topic::Rules => return tr!("Rules of the lock contract"),
            Topic::Findings => (tr!("Findings and root causes"), "locklab review --accept no-timeout"),
            Topic::Faults => (tr!("Faults"), "locklab compare --faults crash"),
            Topic::Milestones => (tr!("Milestones"), "[[fault]] at = \"A.acquired\""),
            Topic::Events => (tr!("Events"), "[expect] events = [\"A.write-rejected\"]"),
            Topic::Metrics => (tr!("Metrics"), "[expect] metrics = { overlap = \"2s\" }"),
        };
        tr!("{title} (usage: {usage})", title, usage)
    }

    /// Returns the entries in suggested reading order.
    pub fn entries(self) -> Vec<CatalogEntry> {
        match self {
            Topic::Locks => lock_entries(),
            Topic::Guards => guards::all().map(|guard| CatalogEntry::new(guard.name, guard.summary())).collect(),
            Topic::Scenarios => library::all().iter().map(scenario_entry).collect(),
            Topic::Faults => fault_entries(),
            Topic::Properties => Property::ALL.into_iter().map(property_entry).collect(),
            Topic::Rules => Rule::ALL.map(|rule| CatalogEntry::new(rule.id(), rule.title())).into(),
            Topic::Findings => CauseKind::ALL.iter().map(|kind| CatalogEntry::new(kind.id(), kind.title())).collect(),
            Topic::Milestones => milestones::all().map(|(name, summary)| CatalogEntry::new(name, summary)).collect(),
            Topic::Events => event_names().map(|(name, summary)| CatalogEntry::new(name, summary)).collect(),
            Topic::Metrics => {
                METRICS.iter().map(|metric| CatalogEntry::new(metric.name, metric.description())).collect()
            }
        }
    }

    /// Returns whether a listing shows the entry with this canonical name without being asked for all.
    pub fn is_main(self, name: &str) -> bool {
        match self {
            Topic::Locks => MAIN_LOCKS.contains(&name),
            Topic::Scenarios => MAIN_SCENARIOS.contains(&name),
            _ => true,
        }
    }

    /// Looks up an entry by its canonical name.
    pub fn find(self, name: &str) -> Option<CatalogEntry> {
        self.entries().into_iter().find(|entry| entry.name == name)
    }
}

/// A name and its description.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CatalogEntry {
    /// The canonical name.
    pub name: String,
    /// Other accepted names.
    pub aliases: &'static [&'static str],
    /// A one-sentence description.
    pub summary: Text,
}

impl CatalogEntry {
    /// Creates an entry without aliases.
    pub fn new(name: &str, summary: Text) -> CatalogEntry {
        CatalogEntry { name: name.to_owned(), aliases: &[], summary }
    }
}

fn lock_entries() -> Vec<CatalogEntry> {
    let first: Vec<_> = MAIN_LOCKS.iter().copied().filter_map(locklab_locks::lookup).collect();
    let others = locklab_locks::all_specs().iter().filter(|lock| first.iter().all(|known| known.name != lock.name));
    let locks = first.iter().copied().chain(others);
    locks
        .map(|lock| CatalogEntry { aliases: lock.aliases, ..CatalogEntry::new(&lock.name, lock.summary.clone()) })
        .collect()
}

/// Lists each type with its cases, and then the difficult workloads, which have no type.
fn fault_entries() -> Vec<CatalogEntry> {
    let mut entries = Vec::new();
    for fault in FaultType::ALL.map(Some).into_iter().chain([None]) {
        entries.extend(fault.map(|fault| fault_entry(&fault.name(), fault.description())));
        for mode in FailureMode::ALL {
            let name = mode.name();
            if FaultType::of_case(&name) == fault && FaultType::from_name(&name).is_none() {
                entries.push(fault_entry(&name, mode.description()));
            }
        }
    }
    entries
}

fn fault_entry(name: &str, description: Text) -> CatalogEntry {
    let summary = match FaultSupport::of(name).expect("the name is that of a fault") {
        FaultSupport::Both => description,
        FaultSupport::Compare => tr!("{description} (Not in `{command}`.)", description, command = "explore"),
        FaultSupport::Explore => tr!("{description} (Not in `{command}`.)", description, command = "compare"),
        FaultSupport::ScenarioOnly => tr!("{description} (Only in a scenario file.)", description),
    };
    CatalogEntry::new(name, summary)
}

/// Returns the properties whose violation most directly shows that a rule is broken.
pub fn symptoms(rule: Rule) -> &'static [Property] {
    match rule {
        Rule::ExclusiveAcquire => &[Property::MutualExclusion],
        Rule::OwnerOnly => &[Property::NoForeignRelease],
        Rule::BoundedLease => &[Property::NoDeadlock],
        Rule::SuccessNeedsLease => &[Property::NoFalseSuccess],
        Rule::IncreasingTokens => &[Property::FencingMonotonic],
        Rule::NoLeftovers => &[Property::NoLeak],
        Rule::ReliableRenewal => &[Property::NoOverrun],
        Rule::ReportedLoss => &[Property::Continuity],
        Rule::PromptAcquire => &[Property::Progress, Property::Available],
    }
}

/// The Chinese summary starts with the display name, because Chinese reports use that in place of the id.
fn property_entry(property: Property) -> CatalogEntry {
    let (title, description) = (property.title(), property.description());
    let summary = Text::from_fn(|language| match language {
        Language::English => description.in_language(language).to_owned(),
        Language::Chinese => tr!("{title}: {description}", title, description).in_language(language).to_owned(),
    });
    CatalogEntry::new(property.name(), summary)
}

fn scenario_entry(built_in: &library::BuiltIn) -> CatalogEntry {
    let scenario = built_in.scenario();
    CatalogEntry::new(built_in.name, scenario.title)
}
