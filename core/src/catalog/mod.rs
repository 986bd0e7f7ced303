//! An index of the names that scenarios and commands accept, with a short description of each.

mod guards;
pub use guards::{GuardInfo, guard};

mod milestones;

use locklab_checker::{METRICS, Property, event_names};
use locklab_compare::FailureMode;
use locklab_explain::{CauseKind, Rule};
use locklab_i18n::{Language, Text, nearest, tr};
use locklab_scenario::{FaultType, library};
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
    /// Faults that a scenario can inject.
    Faults,
    /// Failure modes that `compare` tests.
    FailureModes,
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
    pub const ALL: [Topic; 11] = [
        Topic::Locks,
        Topic::Guards,
        Topic::Scenarios,
        Topic::Faults,
        Topic::FailureModes,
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
            Topic::FailureModes => "failure-modes",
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
            Topic::Guards => return tr!("Resource guards"),
            Topic::Scenarios => return tr!("Scenarios"),
            Topic::Properties => return tr!("Properties"),
            Topic::Rules => return tr!("Rules of the lock contract"),
            Topic::Findings => (tr!("Findings and root causes"), "locklab review --accept no-timeout"),
            Topic::Faults => (tr!("Faults"), "[[fault]] pause = \"A\""),
            Topic::FailureModes => (tr!("Failure modes"), "locklab compare --faults pause"),
            Topic::Milestones => (tr!("Milestones"), "[[fault]] at = \"A.acquired\""),
            Topic::Events => (tr!("Events"), "[expect] events = [\"A.write-rejected\"]"),
            Topic::Metrics => (tr!("Metrics"), "[expect] metrics = { overlap = \"2s\" }"),
        };
        tr!("{title} (usage: {usage})", title, usage)
    }

    /// Returns the entries in suggested reading order.
    pub fn entries(self) -> Vec<CatalogEntry> {
        match self {
            Topic::Locks => locklab_locks::all_specs()
                .iter()
                .map(|lock| CatalogEntry {
                    aliases: lock.aliases,
                    ..CatalogEntry::new(&lock.name, lock.summary.clone())
                })
                .collect(),
            Topic::Guards => guards::ALL.iter().map(|guard| CatalogEntry::new(guard.name, guard.summary())).collect(),
            Topic::Scenarios => library::all().iter().map(scenario_entry).collect(),
            Topic::Faults => {
                FaultType::ALL.iter().map(|fault| CatalogEntry::new(fault.key(), fault.description())).collect()
            }
            Topic::FailureModes => {
                FailureMode::ALL.iter().map(|mode| CatalogEntry::new(&mode.name(), mode.description())).collect()
            }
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
    fn new(name: &str, summary: Text) -> CatalogEntry {
        CatalogEntry { name: name.to_owned(), aliases: &[], summary }
    }
}

/// Suggests a correction for an unknown name. A match that differs only in case takes precedence.
pub fn suggest(name: &str) -> Option<String> {
    let entries: Vec<CatalogEntry> = Topic::ALL.into_iter().flat_map(Topic::entries).collect();
    let names = entries.iter().flat_map(|entry| entry.aliases.iter().copied().chain([entry.name.as_str()]));
    let lowercase = name.to_lowercase();
    let exact = names.clone().find(|candidate| *candidate == lowercase);
    exact.or_else(|| library::nearest(name)).or_else(|| nearest(&lowercase, names)).map(str::to_owned)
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
