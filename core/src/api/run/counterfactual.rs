//! Finds the faults and settings that a root cause depends on, by simulating the run again without each of them.

use std::sync::Arc;

use toml_edit::{DocumentMut, Item, TableLike};

use super::{CheckedRun, LoadedScenario};
use crate::check::check;
use crate::explain::{CauseKind, root_causes};
use crate::history::{EndReason, Environment, Header};
use crate::i18n::Text;
use crate::replay::ChoiceSpec;
use crate::scenario::{Scenario, format_faults};
use crate::sim::{self, Plan};
use crate::time::Time;
use crate::tr;

/// The tables whose keys are optional settings.
const TABLES: [&str; 6] = ["clocks", "lock", "servers", "network", "resource", "client"];

/// The keys that say what the scenario is. Without one of them, it would be a different experiment.
const ESSENTIAL_KEYS: [&str; 22] = [
    "amount", "cell", "cells", "count", "every", "initial", "key", "keys", "kind", "listing", "lock", "name", "nodes",
    "quorum", "redis", "replicas", "retry", "runs", "starts", "steps", "ttl", "work",
];

/// The limits on the re-runs of one run: their number, and about how many events they may have in all.
const MAX_RERUNS: usize = 32;
const MAX_EVENTS: usize = 200_000;

/// The scenario without one fault or setting.
struct Variant {
    removed: Text,
    is_fault: bool,
    scenario: Scenario,
}

/// The root causes of a re-run.
struct Rerun {
    kinds: Vec<CauseKind>,
    is_complete: bool,
}

impl Rerun {
    /// Returns whether the re-run has this cause, or `None` if it was cut off too early to tell.
    fn has(&self, kind: CauseKind) -> Option<bool> {
        Some(self.kinds.contains(&kind)).filter(|found| *found || self.is_complete)
    }
}

/// Fills in the conditions of each root cause of `run`, which executed `plan`.
pub(super) fn add_conditions(run: &mut CheckedRun, loaded: &LoadedScenario, plan: &Plan, choices: &ChoiceSpec) {
    let events = &run.history.events;
    let Some(end) = events.last().map(|event| event.at).filter(|_| run.report.run_verdict.is_violation()) else {
        return;
    };
    let until = plan.until.or(Some(end + end.since(Time::START) + sim::idle_limit(plan.header.within)));
    let rerun = |scenario: &Scenario| {
        let plan = Plan { reorders_events: plan.reorders_events, until, ..Plan::new(scenario, &plan.lock).ok()? };
        let run = sim::simulate(Arc::new(plan), choices.choices(), 10_000 + 2 * events.len() as u64).ok()?;
        let causes = root_causes(&run.history, &check(&run.history));
        let kinds = causes.iter().filter(|cause| !cause.properties.is_empty()).map(|cause| cause.kind).collect();
        Some(Rerun { kinds, is_complete: run.end != EndReason::EventLimit })
    };
    let scenario = &loaded.scenario;
    let mut variants = without_each_fault(scenario, &plan.header).chain(without_each_setting(loaded, &plan.lock.name));
    let affordable = variants.by_ref().take(MAX_RERUNS.min(MAX_EVENTS / events.len()));
    let reruns: Vec<_> = affordable.filter_map(|variant| Some((rerun(&variant.scenario)?, variant))).collect();
    let is_exhaustive = variants.next().is_none();
    let fault_free = (scenario.faults.len() > 1).then(|| rerun(&Scenario { faults: Vec::new(), ..scenario.clone() }));
    let fault_free = fault_free.flatten();
    // Simulations say something about a live run only if they reproduce its cause.
    let baseline = (run.history.header.environment != Environment::Simulator).then(|| rerun(scenario));
    for cause in run.explanation.causes.iter_mut().filter(|cause| !cause.properties.is_empty()) {
        let has_cause = |rerun: &Option<Rerun>| rerun.as_ref()?.has(cause.kind);
        if baseline.as_ref().is_none_or(|baseline| has_cause(baseline) == Some(true)) {
            let without_faults = if scenario.faults.is_empty() { Some(true) } else { has_cause(&fault_free) };
            cause.conditions = describe(cause.kind, &reruns, without_faults, is_exhaustive);
        }
    }
}

/// Words the results for one cause. `without_faults` is whether it occurs with no fault at all, if that is known.
fn describe(
    kind: CauseKind,
    reruns: &[(Rerun, Variant)],
    without_faults: Option<bool>,
    is_exhaustive: bool,
) -> Option<Text> {
    let with_result =
        |result| reruns.iter().filter(move |(rerun, _)| rerun.has(kind) == result).map(|(_, variant)| variant);
    let needed: Vec<&Text> = with_result(Some(false)).map(|variant| &variant.removed).collect();
    let spare: Vec<&Text> =
        with_result(Some(true)).filter(|variant| variant.is_fault).map(|variant| &variant.removed).collect();
    let needs = match needed.len() {
        0 => None,
        1 => Some(tr!(
            "It does not happen in a re-run without {needed}.",
            "去掉 {needed} 后重新运行，问题不再出现。",
            needed
        )),
        _ => Some(tr!(
            "It does not happen in a re-run without any one of {needed}.",
            "去掉 {needed} 中的任意一项后重新运行，问题不再出现。",
            needed
        )),
    };
    let faults = match without_faults {
        Some(true) => Some(tr!("It needs no injected fault.", "无需注入任何故障即可出现。")),
        Some(false) if is_exhaustive && !with_result(Some(false)).any(|variant| variant.is_fault) => {
            Some(tr!("It needs some of the faults, but no particular one.", "需要其中一些故障，但不依赖特定的某一个。"))
        }
        _ if spare.is_empty() => None,
        _ => Some(tr!("Not needed: {spare}.", "非必要条件：{spare}。", spare)),
    };
    let caveat = (!is_exhaustive || with_result(None).next().is_some()).then(|| {
        tr!("The run is too large to test every fault and setting.", "运行规模过大，未能逐一检验所有故障和设置。")
    });
    [needs, faults, caveat]
        .into_iter()
        .flatten()
        .reduce(|left, right| tr!("{left} {right}", "{left}{right}", left, right))
}

fn without_each_fault(scenario: &Scenario, header: &Header) -> impl Iterator<Item = Variant> {
    (0..scenario.faults.len()).map(|index| {
        let mut scenario = scenario.clone();
        let table = format_faults(&[scenario.faults.remove(index)], header);
        let removed = Text::same(format!("`{}`", table.trim_matches(['[', ']', '{', '}', ' '])));
        Variant { removed, is_fault: true, scenario }
    })
}

/// Removes each optional key from the scenario's text, so that a new setting needs no code here.
fn without_each_setting(loaded: &LoadedScenario, lock: &str) -> impl Iterator<Item = Variant> {
    let mut document: DocumentMut = loaded.text().parse().unwrap_or_default();
    let mut settings = Vec::new();
    for name in TABLES {
        for index in 0.. {
            let Some(table) = table(&mut document, name, index) else { break };
            let owner = table.get("name").and_then(Item::as_str).unwrap_or(name);
            for (key, item) in table.iter().filter(|(key, _)| !ESSENTIAL_KEYS.contains(key) || name == "clocks") {
                let value = item.as_value().map(|value| format!(" = {}", value.clone().decorated("", "")));
                settings.push((name, index, key.to_owned(), format!("`{owner}.{key}{}`", value.unwrap_or_default())));
            }
        }
    }
    settings.into_iter().filter_map(move |(name, index, key, label)| {
        let mut document = document.clone();
        table(&mut document, name, index)?.remove(&key);
        let scenario = Scenario::parse_for(&loaded.scenario.name, &document.to_string(), &[lock]).ok()?;
        Some(Variant { removed: Text::same(label), is_fault: false, scenario })
    })
}

/// Returns a table, or an element of an array of tables.
fn table<'d>(document: &'d mut DocumentMut, name: &str, index: usize) -> Option<&'d mut dyn TableLike> {
    let item = document.get_mut(name)?;
    if item.is_table_like() {
        item.as_table_like_mut().filter(|_| index == 0)
    } else {
        item.get_mut(index)?.as_table_like_mut()
    }
}
