//! Reduces a counterexample while preserving its violation.
//!
//! A [`Case`] is a scenario's text plus the choices of a run. The [`Shrinker`] tries default choices, removes faults,
//! clients, steps and optional settings, and shortens durations. It keeps each change that still violates the property,
//! until it reaches a fixed point.
//!
//! # Limits
//!
//! The result is a local minimum: no single change reduces it further. If the state space is small enough,
//! [`Search`](super::Search) finds the run with the lowest cost.

use std::sync::Arc;

use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, Value};

use super::sink::CheckerSink;
use crate::check::{Checker, Property, event_names, happened};
use crate::choices::{Choice, Choices};
use crate::history::{EndReason, History};
use crate::locks::LockSpec;
use crate::scenario::Scenario;
use crate::sim::{Model, Plan, World};
use crate::time::Span;

/// The step limit for each candidate.
const MAX_STEPS: u64 = 50_000;

/// An editable description of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    /// The scenario's TOML text.
    pub text: String,
    /// The run's choices.
    pub choices: CaseChoices,
}

/// The source of a run's choices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaseChoices {
    /// Seeded random choices, with simultaneous events in file order.
    Seed(u64),
    /// Recorded non-default choices, including the order of simultaneous events.
    Recorded(Vec<Choice>),
}

/// The reason why a run cannot be shrunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShrinkError {
    /// The run does not violate the property.
    NoViolation,
    /// The scenario is invalid or incompatible with the lock.
    InvalidScenario,
}

/// A resumable, greedy shrinker.
#[derive(Clone, Debug)]
pub struct Shrinker {
    name: String,
    lock: LockSpec,
    property: Property,
    /// If the original run terminates, every accepted candidate must terminate too.
    terminates: bool,
    best: Case,
    /// The index of the next simplification to try.
    next: usize,
    /// Whether the current pass has accepted a candidate.
    improved: bool,
    attempts: u64,
}

struct Trial {
    is_violated: bool,
    /// Whether the run ended before the step limit.
    terminates: bool,
}

impl Shrinker {
    /// Creates a shrinker for a run of the scenario called `name`.
    ///
    /// # Errors
    ///
    /// Fails if the run is invalid or does not violate `property`.
    pub fn new(name: &str, lock: LockSpec, property: Property, case: &Case) -> Result<Shrinker, ShrinkError> {
        let text = normalize(&case.text, &lock.name, property).ok_or(ShrinkError::InvalidScenario)?;
        let best = Case { text, choices: case.choices.clone() };
        let shrinker = Shrinker {
            name: name.to_owned(),
            lock,
            property,
            terminates: true,
            best,
            next: 0,
            improved: false,
            attempts: 0,
        };
        match shrinker.simulate(&shrinker.best) {
            Some(Trial { is_violated: true, terminates }) => Ok(Shrinker { terminates, ..shrinker }),
            Some(_) => Err(ShrinkError::NoViolation),
            None => Err(ShrinkError::InvalidScenario),
        }
    }

    /// Tries up to `attempts` more simplifications. Returns `false` at the fixed point.
    pub fn advance(&mut self, attempts: u32) -> bool {
        for _ in 0..attempts {
            let mut simpler = simplifications(&self.best, self.property);
            if self.next >= simpler.len() {
                if !self.improved {
                    return false;
                }
                (self.next, self.improved) = (0, false);
                continue;
            }
            let candidate = simpler.swap_remove(self.next);
            self.attempts += 1;
            if self.accepts(&candidate) {
                self.best = candidate;
                self.improved = true;
            } else {
                self.next += 1;
            }
        }
        true
    }

    /// Returns the smallest counterexample so far.
    pub fn best(&self) -> &Case {
        &self.best
    }

    /// Returns the number of candidates tried.
    pub fn attempts(&self) -> u64 {
        self.attempts
    }

    fn accepts(&self, case: &Case) -> bool {
        self.simulate(case).is_some_and(|trial| trial.is_violated && (trial.terminates || !self.terminates))
    }

    /// Simulates a candidate, or returns `None` if it is invalid or uses a command that is not modelled.
    fn simulate(&self, case: &Case) -> Option<Trial> {
        let scenario = Scenario::parse_for(&self.name, &case.text, &[&*self.lock.name]).ok()?;
        let (choices, reorders_events) = match &case.choices {
            CaseChoices::Seed(seed) => (Choices::seeded(*seed), false),
            CaseChoices::Recorded(recorded) => (Choices::replayed(recorded.clone()), true),
        };
        let plan = Arc::new(Plan { reorders_events, ..Plan::new(&scenario, &self.lock).ok()? });
        let sink = CheckerSink::new(Checker::new(&plan.header, [self.property]));
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, choices);
        let end = world.run_to_end(MAX_STEPS).ok()?;
        let is_violated = world.sink().checker.verdict(self.property).is_violated();
        Some(Trial { is_violated, terminates: end != EndReason::EventLimit })
    }
}

/// Converts inline faults to `[[fault]]` tables and replaces the expectations, which could refer to removed parts.
fn normalize(text: &str, lock: &str, property: Property) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    if let Some(list) = document.get("fault").and_then(Item::as_array) {
        let tables = list.iter().filter_map(Value::as_inline_table).map(|table| table.clone().into_table());
        let tables: ArrayOfTables = tables.collect();
        document.insert("fault", Item::ArrayOfTables(tables));
    }
    Some(set_expectation(document, lock, &[property], None))
}

/// Rewrites a scenario to use `lock` and expect exactly the `violated` properties. Returns `None` for invalid TOML.
///
/// If there are no violations, the scenario instead expects an event that occurs in `history`.
pub fn with_expectation(text: &str, lock: &str, violated: &[Property], history: &History) -> Option<String> {
    let names = event_names().map(|(name, _)| format!("any.{name}"));
    let event = names.filter(|_| violated.is_empty()).find(|name| happened(history, name) == Ok(true));
    Some(set_expectation(text.parse().ok()?, lock, violated, event.as_deref()))
}

fn set_expectation(mut document: DocumentMut, lock: &str, violated: &[Property], event: Option<&str>) -> String {
    let lock_table = document.get_mut("lock").and_then(Item::as_table_like_mut);
    if let Some(lock_table) =
        lock_table.filter(|lock_table| lock_table.get("kind").and_then(Item::as_str) != Some(lock))
    {
        lock_table.insert("kind", Item::Value(Value::from(lock)));
        lock_table.remove("definition");
    }
    let mut expectation = Table::new();
    expectation.insert("violated", Array::from_iter(violated.iter().map(|property| property.name())).into());
    if let Some(name) = event {
        expectation.insert("events", Array::from_iter([name]).into());
    }
    let mut expect_table = Table::new();
    expect_table.set_implicit(true);
    expect_table.insert(lock, Item::Table(expectation));
    document.insert("expect", Item::Table(expect_table));
    document.to_string()
}

/// Returns every case that is one change simpler, with the largest reductions first.
fn simplifications(case: &Case, property: Property) -> Vec<Case> {
    let Ok(document) = case.text.parse::<DocumentMut>() else { return Vec::new() };
    let mut texts = Vec::new();
    let mut add_candidate = |edit: &dyn Fn(&mut DocumentMut)| {
        let mut simpler = document.clone();
        edit(&mut simpler);
        texts.push(simpler.to_string());
    };
    for list in ["fault", "client"] {
        let count = document.get(list).and_then(Item::as_array_of_tables).map_or(0, ArrayOfTables::len);
        for index in (0..count).rev() {
            add_candidate(&|document| {
                if let Some(tables) = document.get_mut(list).and_then(Item::as_array_of_tables_mut) {
                    tables.remove(index);
                }
            });
        }
    }
    for key in ["network", "clocks", "seed", "takeaway", "question", "source", "time_limit", "liveness_timeout"] {
        if document.contains_key(key) {
            add_candidate(&|document| {
                document.remove(key);
            });
        }
    }
    for list in ["client", "fault"] {
        let tables = document.get(list).and_then(Item::as_array_of_tables).into_iter().flat_map(ArrayOfTables::iter);
        for (index, table) in tables.enumerate() {
            for (key, item) in table.iter() {
                for value in simpler_values(key, item, property) {
                    add_candidate(&|document| {
                        let tables = document.get_mut(list).and_then(Item::as_array_of_tables_mut);
                        let Some(table) = tables.and_then(|tables| tables.get_mut(index)) else { return };
                        match &value {
                            Some(value) => table[key] = Item::Value(value.clone()),
                            None => drop(table.remove(key)),
                        }
                    });
                }
            }
        }
    }
    let with_choices = |choices| Case { text: case.text.clone(), choices };
    let choices: Vec<Case> = simpler_choices(&case.choices).into_iter().map(with_choices).collect();
    let texts = texts.into_iter().filter(|text| *text != case.text);
    choices.into_iter().chain(texts.map(|text| Case { text, choices: case.choices.clone() })).collect()
}

/// Returns simpler values for a key of a client or fault. `None` removes the key.
fn simpler_values(key: &str, item: &Item, property: Property) -> Vec<Option<Value>> {
    match (key, item.as_str()) {
        ("steps", _) => {
            let mut fewer = item.as_array().map_or(Vec::new(), simpler_steps);
            // Removing the step that performs the job would violate exactly-once trivially.
            fewer.retain(|steps| property != Property::ExactlyOnce || steps.iter().any(has_effect));
            fewer.into_iter().map(|steps| Some(Value::Array(steps))).collect()
        }
        ("work" | "for" | "after" | "by", Some(text)) => shorter(text).into_iter().map(Some).collect(),
        ("restart_after", Some(text)) => [None].into_iter().chain(shorter(text).into_iter().map(Some)).collect(),
        ("step", Some(text)) => {
            let (sign, span) = text.split_at(text.len() - text.trim_start_matches(['+', '-']).len());
            shorter_durations(span).into_iter().map(|span| Some(format!("{sign}{span}").into())).collect()
        }
        ("starts" | "runs" | "every" | "wait" | "amount" | "scope" | "mode", _) => vec![None],
        (key, _) if key.starts_with("on_") => vec![None],
        _ => Vec::new(),
    }
}

fn has_effect(step: &Value) -> bool {
    matches!(step.as_str(), Some("write" | "atomic" | "call"))
}

/// Returns the step lists with one step removed or shortened.
fn simpler_steps(steps: &Array) -> Vec<Array> {
    let mut simpler = Vec::new();
    for index in (0..steps.len()).rev() {
        let mut fewer = steps.clone();
        fewer.remove(index);
        simpler.push(fewer);
    }
    for (index, step) in steps.iter().enumerate() {
        for shorter in step.as_str().map_or(Vec::new(), shorter) {
            let mut changed = steps.clone();
            changed.replace(index, shorter);
            simpler.push(changed);
        }
    }
    simpler
}

fn shorter(text: &str) -> Vec<Value> {
    shorter_durations(text).into_iter().map(Value::from).collect()
}

/// Returns shorter durations in whole milliseconds, shortest first: half, minus fixed amounts, and rounded down.
fn shorter_durations(text: &str) -> Vec<String> {
    let Ok(span) = text.parse::<Span>() else { return Vec::new() };
    let millis = span.as_millis();
    let mut candidates = vec![millis / 2];
    candidates.extend([60_000, 10_000, 1_000, 100, 10, 1].map(|decrement| millis.saturating_sub(decrement)));
    if !span.0.is_multiple_of(1_000) {
        candidates.push(millis);
    }
    candidates.retain(|millis| *millis > 0 && Span::from_millis(*millis) < span);
    candidates.sort_unstable();
    candidates.dedup();
    candidates.into_iter().map(|millis| Span::from_millis(millis).to_string()).collect()
}

/// Resets chunks of choices to their defaults, halving the chunk size as in delta debugging.
fn simpler_choices(choices: &CaseChoices) -> Vec<CaseChoices> {
    let recorded = match choices {
        CaseChoices::Seed(_) => return vec![CaseChoices::Recorded(Vec::new())],
        CaseChoices::Recorded(recorded) => recorded,
    };
    let mut fewer = Vec::new();
    let mut size = recorded.len();
    while size > 0 {
        for from in (0..recorded.len()).step_by(size) {
            let remaining = recorded.iter().enumerate().filter(|(index, _)| !(from..from + size).contains(index));
            fewer.push(CaseChoices::Recorded(remaining.map(|(_, choice)| *choice).collect()));
        }
        size /= 2;
    }
    fewer
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::locks;
    use crate::scenario::{Milestone, library};

    fn shrink_fully(scenario: &str, lock: &str, property: Property, choices: CaseChoices) -> Shrinker {
        let entry = library::find(scenario).expect("a built-in scenario");
        let case = Case { text: entry.text.to_owned(), choices };
        let lock = locks::find(lock).expect("built-in lock").clone();
        let mut shrinker = Shrinker::new(entry.name, lock, property, &case).expect("a violation");
        while shrinker.advance(1_000) {}
        shrinker
    }

    #[test]
    fn shortens_a_pause_to_the_threshold_and_removes_unused_clients() {
        let shrinker =
            shrink_fully("expiry/gc-pause", "token-lua", Property::NoOverrun, CaseChoices::Recorded(Vec::new()));
        let scenario = Scenario::parse("small", &shrinker.best().text).expect("valid input");
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (1, 1), "{}", shrinker.best().text);
        // At the fixed point, no further simplification is accepted.
        assert!(simplifications(shrinker.best(), shrinker.property).iter().all(|simpler| !shrinker.accepts(simpler)));
        // The lease expires at 10.001 s and the pause starts at 2 s, so 8.001 s is the longest safe pause.
        assert!(shrinker.best().text.contains("\"8.002s\""), "{}", shrinker.best().text);
    }

    #[test]
    fn keeps_both_clients_for_mutual_exclusion() {
        let shrinker =
            shrink_fully("expiry/gc-pause", "token-lua", Property::MutualExclusion, CaseChoices::Recorded(Vec::new()));
        let scenario = Scenario::parse("small", &shrinker.best().text).expect("valid input");
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (2, 1), "{}", shrinker.best().text);
    }

    #[test]
    fn keeps_the_write_step_of_a_missed_job() {
        let shrinker = shrink_fully(
            "jobs/orphaned-uniqueness-lock",
            "setnx",
            Property::ExactlyOnce,
            CaseChoices::Recorded(Vec::new()),
        );
        let scenario = Scenario::parse("small", &shrinker.best().text).expect("valid input");
        assert!(Milestone::Wrote.is_reachable(&scenario.clients[0].steps), "{}", shrinker.best().text);
    }

    #[test]
    fn replaces_a_seed_with_default_choices() {
        let shrinker = shrink_fully("expiry/gc-pause", "token-lua", Property::NoStaleWrite, CaseChoices::Seed(5));
        assert_eq!(shrinker.best().choices, CaseChoices::Recorded(Vec::new()));
    }

    #[test]
    fn rejects_a_run_without_the_violation() {
        let entry = library::find("expiry/gc-pause").expect("a built-in scenario");
        let case = Case { text: entry.text.to_owned(), choices: CaseChoices::Recorded(Vec::new()) };
        let lock = locks::find("fenced").expect("built-in lock").clone();
        assert_eq!(
            Shrinker::new(entry.name, lock, Property::NoStaleWrite, &case).err(),
            Some(ShrinkError::NoViolation)
        );
    }

    #[test]
    fn a_restart_is_removed_or_else_shortened() {
        let values = simpler_values("restart_after", &toml_edit::value("2s"), Property::NoDeadlock);
        assert!(matches!(values[..], [None, Some(_), ..]), "{values:?}");
    }
}
