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

use super::sink::Onlooker;
use crate::check::{Judge, Property, happened, happenings};
use crate::choices::{Choices, Taken};
use crate::history::{EndReason, History};
use crate::locks::Kind;
use crate::scenario::Scenario;
use crate::sim::{Model, Plan, World};
use crate::time::Span;

/// The step limit for each candidate.
const MOST_STEPS: u64 = 50_000;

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
    Taken(Vec<Taken>),
}

/// The reason why a run cannot be shrunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotBroken {
    /// The run does not violate the property.
    Holds,
    /// The scenario is invalid or incompatible with the lock.
    NotPlayed,
}

/// A resumable, greedy shrinker.
#[derive(Clone, Debug)]
pub struct Shrink {
    name: String,
    lock: Kind,
    property: Property,
    /// If the original run terminates, every accepted candidate must terminate too.
    ends: bool,
    best: Case,
    /// The index of the next simplification to try.
    next: usize,
    /// Whether the current pass has accepted a candidate.
    helped: bool,
    tries: u64,
}

struct Found {
    is_broken: bool,
    /// Whether the run ended before the step limit.
    ends: bool,
}

impl Shrink {
    /// Creates a shrinker for a run of the scenario called `name`.
    ///
    /// # Errors
    ///
    /// Fails if the run is invalid or does not violate `property`.
    pub fn new(name: &str, lock: Kind, property: Property, case: &Case) -> Result<Shrink, NotBroken> {
        let text = normal(&case.text, &lock.name, property).ok_or(NotBroken::NotPlayed)?;
        let best = Case { text, choices: case.choices.clone() };
        let shrink =
            Shrink { name: name.to_owned(), lock, property, ends: true, best, next: 0, helped: false, tries: 0 };
        match shrink.play(&shrink.best) {
            Some(Found { is_broken: true, ends }) => Ok(Shrink { ends, ..shrink }),
            Some(_) => Err(NotBroken::Holds),
            None => Err(NotBroken::NotPlayed),
        }
    }

    /// Tries up to `attempts` more simplifications. Returns `false` at the fixed point.
    pub fn advance(&mut self, tries: u32) -> bool {
        for _ in 0..tries {
            let mut simpler = simplifications(&self.best, self.property);
            if self.next >= simpler.len() {
                if !self.helped {
                    return false;
                }
                (self.next, self.helped) = (0, false);
                continue;
            }
            let candidate = simpler.swap_remove(self.next);
            self.tries += 1;
            if self.breaks(&candidate) {
                self.best = candidate;
                self.helped = true;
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
    pub fn tries(&self) -> u64 {
        self.tries
    }

    fn breaks(&self, case: &Case) -> bool {
        self.play(case).is_some_and(|found| found.is_broken && (found.ends || !self.ends))
    }

    /// Simulates a candidate, or returns `None` if it is invalid.
    fn play(&self, case: &Case) -> Option<Found> {
        let scenario = Scenario::parse_for(&self.name, &case.text, &[&*self.lock.name]).ok()?;
        let (choices, order_is_chosen) = match &case.choices {
            CaseChoices::Seed(seed) => (Choices::seeded(*seed), false),
            CaseChoices::Taken(taken) => (Choices::replayed(taken.clone()), true),
        };
        let plan = Arc::new(Plan { order_is_chosen, ..Plan::new(&scenario, &self.lock).ok()? });
        let sink = Onlooker::new(Judge::start(&plan.header, [self.property]));
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, choices);
        let Ok(end) = world.play(MOST_STEPS);
        let is_broken = world.sink().judge.verdict(self.property).is_broken();
        Some(Found { is_broken, ends: end != EndReason::Bound })
    }
}

/// Converts inline faults to `[[fault]]` tables and replaces the expectations, which could refer to removed parts.
fn normal(text: &str, lock: &str, property: Property) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    if let Some(list) = document.get("fault").and_then(Item::as_array) {
        let tables = list.iter().filter_map(Value::as_inline_table).map(|table| table.clone().into_table());
        let tables: ArrayOfTables = tables.collect();
        document.insert("fault", Item::ArrayOfTables(tables));
    }
    Some(expecting(document, lock, &[property], None))
}

/// Rewrites a scenario to use `lock` and expect exactly the `violated` properties. Returns `None` for invalid TOML.
///
/// If there are no violations, the scenario instead expects an event that occurs in `history`.
pub fn with_expected(text: &str, lock: &str, broken: &[Property], history: &History) -> Option<String> {
    let names = happenings().map(|(name, _)| format!("any.{name}"));
    let happens = names.filter(|_| broken.is_empty()).find(|name| happened(history, name) == Ok(true));
    Some(expecting(text.parse().ok()?, lock, broken, happens.as_deref()))
}

fn expecting(mut document: DocumentMut, lock: &str, broken: &[Property], happens: Option<&str>) -> String {
    let setting = document.get_mut("lock").and_then(Item::as_table_like_mut);
    if let Some(setting) = setting.filter(|setting| setting.get("kind").and_then(Item::as_str) != Some(lock)) {
        setting.insert("kind", Item::Value(Value::from(lock)));
        setting.remove("listing");
    }
    let mut expectation = Table::new();
    expectation.insert("broken", Array::from_iter(broken.iter().map(|property| property.name())).into());
    if let Some(name) = happens {
        expectation.insert("happens", Array::from_iter([name]).into());
    }
    let mut expected = Table::new();
    expected.set_implicit(true);
    expected.insert(lock, Item::Table(expectation));
    document.insert("expect", Item::Table(expected));
    document.to_string()
}

/// Returns every case that is one change simpler, with the largest reductions first.
fn simplifications(case: &Case, property: Property) -> Vec<Case> {
    let Ok(document) = case.text.parse::<DocumentMut>() else { return Vec::new() };
    let mut texts = Vec::new();
    let mut edited = |edit: &dyn Fn(&mut DocumentMut)| {
        let mut simpler = document.clone();
        edit(&mut simpler);
        texts.push(simpler.to_string());
    };
    for list in ["fault", "client"] {
        let count = document.get(list).and_then(Item::as_array_of_tables).map_or(0, ArrayOfTables::len);
        for index in (0..count).rev() {
            edited(&|document| {
                if let Some(tables) = document.get_mut(list).and_then(Item::as_array_of_tables_mut) {
                    tables.remove(index);
                }
            });
        }
    }
    for key in ["network", "clocks", "seed", "lesson", "question", "source", "until", "within"] {
        if document.contains_key(key) {
            edited(&|document| {
                document.remove(key);
            });
        }
    }
    for list in ["client", "fault"] {
        let tables = document.get(list).and_then(Item::as_array_of_tables).into_iter().flat_map(ArrayOfTables::iter);
        for (index, table) in tables.enumerate() {
            for (key, item) in table.iter() {
                for value in simpler_values(key, item, property) {
                    edited(&|document| {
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
            let mut fewer = item.as_array().map_or(Vec::new(), fewer_steps);
            // Removing the step that performs the job would violate exactly-once trivially.
            fewer.retain(|steps| property != Property::ExactlyOnce || steps.iter().any(takes_effect));
            fewer.into_iter().map(|steps| Some(Value::Array(steps))).collect()
        }
        ("work" | "for" | "after" | "restart_after" | "by", Some(text)) => {
            shorter(text).into_iter().map(Some).collect()
        }
        ("step", Some(text)) => {
            let (sign, span) = text.split_at(text.len() - text.trim_start_matches(['+', '-']).len());
            shorter_texts(span).into_iter().map(|span| Some(format!("{sign}{span}").into())).collect()
        }
        ("starts" | "runs" | "every" | "wait" | "amount" | "stops" | "restart_after" | "mode", _) => vec![None],
        (key, _) if key.starts_with("when_") => vec![None],
        _ => Vec::new(),
    }
}

fn takes_effect(step: &Value) -> bool {
    matches!(step.as_str(), Some("write" | "atomic" | "call"))
}

/// Returns the step lists with one step removed or shortened.
fn fewer_steps(steps: &Array) -> Vec<Array> {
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
    shorter_texts(text).into_iter().map(Value::from).collect()
}

/// Returns shorter durations in whole milliseconds, shortest first: half, minus fixed amounts, and rounded down.
fn shorter_texts(text: &str) -> Vec<String> {
    let Ok(span) = text.parse::<Span>() else { return Vec::new() };
    let millis = span.as_millis();
    let mut found = vec![millis / 2];
    found.extend([60_000, 10_000, 1_000, 100, 10, 1].map(|less| millis.saturating_sub(less)));
    if !span.0.is_multiple_of(1_000) {
        found.push(millis);
    }
    found.retain(|millis| *millis > 0 && Span::from_millis(*millis) < span);
    found.sort_unstable();
    found.dedup();
    found.into_iter().map(|millis| Span::from_millis(millis).to_string()).collect()
}

/// Resets chunks of choices to their defaults, halving the chunk size as in delta debugging.
fn simpler_choices(choices: &CaseChoices) -> Vec<CaseChoices> {
    let taken = match choices {
        CaseChoices::Seed(_) => return vec![CaseChoices::Taken(Vec::new())],
        CaseChoices::Taken(taken) => taken,
    };
    let mut fewer = Vec::new();
    let mut size = taken.len();
    while size > 0 {
        for from in (0..taken.len()).step_by(size) {
            let left = taken.iter().enumerate().filter(|(index, _)| !(from..from + size).contains(index));
            fewer.push(CaseChoices::Taken(left.map(|(_, taken)| *taken).collect()));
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

    fn shrunk(scenario: &str, lock: &str, property: Property, choices: CaseChoices) -> Shrink {
        let found = library::find(scenario).expect("a built-in scenario");
        let case = Case { text: found.text.to_owned(), choices };
        let lock = locks::find(lock).expect("built-in lock").clone();
        let mut shrink = Shrink::new(found.name, lock, property, &case).expect("a violation");
        while shrink.advance(1_000) {}
        shrink
    }

    #[test]
    fn a_pause_is_shortened_to_the_edge_and_whatever_is_not_needed_is_gone() {
        let shrink = shrunk("expiry/gc-pause", "token-lua", Property::NoOverrun, CaseChoices::Taken(Vec::new()));
        let scenario = Scenario::parse("small", &shrink.best().text).expect("valid input");
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (1, 1), "{}", shrink.best().text);
        // At the fixed point, no further simplification is accepted.
        assert!(simplifications(shrink.best(), shrink.property).iter().all(|simpler| !shrink.breaks(simpler)));
        // The lease expires at 10.001 s and the pause starts at 2 s, so 8.001 s is the longest safe pause.
        assert!(shrink.best().text.contains("\"8.002s\""), "{}", shrink.best().text);
    }

    #[test]
    fn two_clients_stay_where_both_are_needed() {
        let shrink = shrunk("expiry/gc-pause", "token-lua", Property::MutualExclusion, CaseChoices::Taken(Vec::new()));
        let scenario = Scenario::parse("small", &shrink.best().text).expect("valid input");
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (2, 1), "{}", shrink.best().text);
    }

    #[test]
    fn a_job_that_is_never_done_keeps_someone_who_would_do_it() {
        let shrink = shrunk("jobs/orphaned-digest", "setnx", Property::ExactlyOnce, CaseChoices::Taken(Vec::new()));
        let scenario = Scenario::parse("small", &shrink.best().text).expect("valid input");
        assert!(Milestone::Wrote.is_on_the_way_of(&scenario.clients[0].steps), "{}", shrink.best().text);
    }

    #[test]
    fn a_seed_gives_way_to_default_choices() {
        let shrink = shrunk("expiry/gc-pause", "token-lua", Property::NoStaleWrite, CaseChoices::Seed(5));
        assert_eq!(shrink.best().choices, CaseChoices::Taken(Vec::new()));
    }

    #[test]
    fn what_is_not_broken_is_not_shrunk() {
        let found = library::find("expiry/gc-pause").expect("a built-in scenario");
        let case = Case { text: found.text.to_owned(), choices: CaseChoices::Taken(Vec::new()) };
        let lock = locks::find("fenced").expect("built-in lock").clone();
        assert_eq!(Shrink::new(found.name, lock, Property::NoStaleWrite, &case).err(), Some(NotBroken::Holds));
    }
}
//@ MOST_STEPS MAX_STEPS, CaseChoices.Taken Recorded, taken recorded, NotBroken ShrinkError, Holds NoViolation, NotPlayed InvalidScenario, Shrink Shrinker, shrink shrinker, ends terminates, helped improved, tries attempts, Found Trial, breaks.found trial, shorter_texts.found candidates, found entry, is_broken is_violated, breaks accepts, play simulate, normal normalize, with_expected with_expectation, broken violated, expecting set_expectation, edited add_candidate, takes_effect has_effect, fewer_steps simpler_steps, shorter_texts shorter_durations, less decrement, left remaining, shrunk shrink_fully, a_pause_is_shortened_to_the_edge_and_whatever_is_not_needed_is_gone shortens_a_pause_to_the_threshold_and_removes_unused_clients, two_clients_stay_where_both_are_needed keeps_both_clients_for_mutual_exclusion, a_job_that_is_never_done_keeps_someone_who_would_do_it keeps_the_write_step_of_a_missed_job, a_seed_gives_way_to_default_choices replaces_a_seed_with_default_choices, what_is_not_broken_is_not_shrunk rejects_a_run_without_the_violation
