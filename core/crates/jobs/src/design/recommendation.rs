//! Turns the decision of a design review into a recommendation with reasons.
//!
//! `current` is the system in the user's file, and `chosen` is the recommended one. A `finding` is a system's result
//! under one [`Condition`]: no fault, the *expected* faults (those in the file), or a standard failure mode. A
//! [`Standard`] says under which conditions the data must stay intact. The review uses the strictest that it can meet.

use locklab_compare::Protection;
use locklab_compare::design::{
    ChangeSize, Condition, Decision, DesignChange, Review, ReviewedSystem, Standard, System,
};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_scenario::{DuplicateCost, ResourceStore, StatedKeys};
use serde::Serialize;

use super::wording::{any_run, count_modes, guard_title, is_damaged, tested_modes};

/// What a team should do about its lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Recommendation {
    /// The largest change that is needed.
    pub action: RecommendationKind,
    /// The name of the recommended system, if there is one.
    pub system: Option<String>,
    /// The standard that the recommended system meets.
    pub standard: Option<Standard>,
    /// The recommendation in one line.
    pub summary: Text,
    /// The reasons, a sentence each.
    pub reasons: Vec<Text>,
}

/// The kind of a recommendation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecommendationKind {
    /// Change nothing.
    Stay,
    /// Change a setting of the lock or of its clients.
    ChangeSetting,
    /// Add a guard to the resource, or replace its guard.
    AddGuard,
    /// Use another lock.
    ChangeLock,
    /// Use a guard and no lock.
    RemoveLock,
    /// Nothing that was tried passes, or the review could not decide.
    Undecided,
}

impl Recommendation {
    pub(super) fn new(review: &Review, stated: &StatedKeys) -> Recommendation {
        let current = &review.entries[0];
        let mut recommendation = match review.decision() {
            Some(Decision::Recommend(index, standard)) => recommend(review, &review.entries[index], standard),
            Some(Decision::NothingPasses) => undecided(
                tr!("No recommendation: none of the designs that were tried passes"),
                vec![why_it_fails(current), tr!("Other locks, guards and settings fail as well.")],
            ),
            Some(Decision::Undecided) => undecided(
                tr!("No recommendation: some runs of your system have no verdict"),
                why_undecided(current, review.standards()),
            ),
            None => undecided(tr!("No recommendation: the review was stopped before it finished"), Vec::new()),
        };
        recommendation.reasons.extend(short_lease_warning(current));
        if current.system.scenario.stores_in(ResourceStore::Redis) {
            recommendation.reasons.push(tr!(
                "The data is in Redis, which can lose it in a restart or a failover; no lock prevents that."
            ));
        }
        if current.system.protections().contains(&Protection::Fencing) && !stated.contains("resource", "guard") {
            recommendation.reasons.push(tr!(
                "This assumes that the resource checks the lock's fencing tokens; if not, set `guard = \"none\"`."
            ));
        }
        recommendation
    }
}

fn undecided(summary: Text, reasons: Vec<Text>) -> Recommendation {
    Recommendation { action: RecommendationKind::Undecided, system: None, standard: None, summary, reasons }
}

fn recommend(review: &Review, chosen: &ReviewedSystem, standard: Standard) -> Recommendation {
    let current = &review.entries[0];
    let action = match chosen.system.change_size() {
        ChangeSize::None => RecommendationKind::Stay,
        ChangeSize::Setting => RecommendationKind::ChangeSetting,
        ChangeSize::Guard => RecommendationKind::AddGuard,
        ChangeSize::Lock => RecommendationKind::ChangeLock,
        ChangeSize::NoLock => RecommendationKind::RemoveLock,
    };
    let advice = advice(&current.system, &chosen.system);
    let summary = match standard {
        Standard::AlwaysIntact | Standard::WorksWithoutFaults => tr!("Recommendation: {advice}", advice),
        Standard::NeverCorrupted
        | Standard::UncorruptedUnlessRedisFails
        | Standard::IntactAsExpected
        | Standard::IntactAsWritten => {
            tr!("No design that was tried is safe under every fault. Best option: {advice}", advice)
        }
    };
    let mut reasons = if action == RecommendationKind::Stay { Vec::new() } else { vec![why_it_fails(current)] };
    reasons.push(what_it_survives(chosen, standard));
    reasons.extend(incomplete_operations(chosen));
    reasons.extend(compare_other_locks(review, chosen, standard));
    Recommendation { action, system: Some(chosen.system.name()), standard: Some(standard), summary, reasons }
}

/// Says what to do, as a clause.
fn advice(current: &System, chosen: &System) -> Text {
    let lock = &*current.lock.name;
    if chosen.changes.is_empty() {
        return tr!("stay with {name}", name = current.name());
    }
    let step = |change: &DesignChange| match change {
        DesignChange::Lock(new) if new.is_no_op() => tr!("remove the lock"),
        DesignChange::Lock(new) if current.lock.is_no_op() => tr!("add the lock {new}", new = new.name),
        DesignChange::Lock(new) => tr!("replace {lock} with {new}", lock, new = new.name),
        DesignChange::Guard(guard) if chosen.scenario.resources.len() > 1 => {
            let guarded = chosen.updated_resources().into_iter().filter(|it| chosen.protection_of(it) == *guard);
            let names: Vec<&str> = guarded.flat_map(|resource| &resource.cells).map(|name| &**name).collect();
            tr!("use {guard} for {names}", guard = guard.title(), names)
        }
        DesignChange::Guard(guard) => tr!("add {guard}", guard = guard.title()),
        DesignChange::Ttl(ttl) if chosen.has_ttl_in_steps() => {
            tr!("raise the lease to {ttl}, also in each step's `ttl=`", ttl)
        }
        DesignChange::Ttl(ttl) if chosen.scenario.lock.extra.contains_key(LockSpec::EXPLICIT_LEASE) => {
            tr!("raise `{key}` to {ttl}", key = LockSpec::EXPLICIT_LEASE, ttl)
        }
        DesignChange::Reset(key) => tr!("remove `{key}`", key),
        DesignChange::Ttl(ttl) => tr!("raise the lease to {ttl}", ttl),
        DesignChange::Renewal(parameter) => tr!("remove `{parameter}` so that the watchdog renews", parameter),
        DesignChange::SkipIfDone => tr!("skip a job that is already done"),
    };
    let keeps_lock = chosen.change_size() < ChangeSize::Lock && !current.lock.is_no_op();
    let kept = keeps_lock.then(|| tr!("keep {lock}", lock));
    let steps: Vec<Text> = kept.into_iter().chain(chosen.changes.iter().map(step)).collect();
    match &steps[..] {
        [earlier @ .., later] if !earlier.is_empty() => {
            tr!("{earlier} and {later}", earlier = Text::join_clauses(earlier.to_vec()), later)
        }
        _ => Text::join_clauses(steps),
    }
}

/// Says why the current system does not pass.
fn why_it_fails(current: &ReviewedSystem) -> Text {
    let cost = current.system.duplicate_cost();
    let is_damaged_under = |is_wanted: fn(Condition) -> bool| {
        current.findings.iter().any(|finding| is_wanted(finding.condition) && is_damaged(&finding.result, cost))
    };
    let total = tested_modes(current).len() as u64;
    let count = count_modes(current, |result| result.corrupted);
    let is_stuck = current.findings.iter().any(|finding| finding.result.stuck > 0);
    let damage = match cost {
        DuplicateCost::WastesWork if is_damaged_under(|condition| condition == Condition::NoFault) => {
            tr!("As it is, your system does work twice even without a fault.")
        }
        // Wasted work is acceptable if it takes a fault to cause it.
        DuplicateCost::WastesWork => Text::default(),
        _ if is_damaged_under(|condition| condition == Condition::NoFault) => {
            tr!("As it is, your system corrupts the data even without a fault.")
        }
        _ if is_damaged_under(Condition::is_expected) => {
            tr!("As it is, the faults that you expect can corrupt the data.")
        }
        _ if count > 0 => tr!("As it is, {count} of {total} failure modes can corrupt the data.", count, total),
        _ => Text::default(),
    };
    let half_done =
        current.findings.iter().find(|finding| finding.result.half_done > 0).map(|first| match first.condition {
            Condition::NoFault => tr!("Your system can leave an operation half done even without a fault."),
            _ => tr!("In your system, a fault can leave an operation half done."),
        });
    let stuck = is_stuck.then(|| tr!("Your lock can stay stuck until someone deletes it."));
    super::wording::paragraph([damage].into_iter().chain(half_done).chain(stuck))
}

/// Says what the recommended system was shown to do.
fn what_it_survives(chosen: &ReviewedSystem, standard: Standard) -> Text {
    let system = &chosen.system;
    let modes = tested_modes(chosen);
    let total = modes.len() as u64;
    let count = modes.iter().filter(|finding| is_damaged(&finding.result, system.duplicate_cost())).count() as u64;
    let name = system.name();
    match standard {
        Standard::AlwaysIntact if count_modes(chosen, |result| result.unfinished) == 0 => {
            let intact =
                tr!("With {name}, the data stays intact in all {total} failure modes that apply.", name, total);
            let count = count_modes(chosen, |result| result.rejected);
            let guarded = tr!(
                "In {count} of them, a second client gets through, and {guard} stops its write.",
                count,
                guard = guard_title(system)
            );
            super::wording::paragraph([intact].into_iter().chain((count > 0).then_some(guarded)))
        }
        Standard::AlwaysIntact | Standard::NeverCorrupted => {
            tr!("With {name}, none of the {total} failure modes that apply corrupts the data.", name, total)
        }
        Standard::UncorruptedUnlessRedisFails => tr!(
            "With {name}, only a failure of Redis corrupts the data: {count} of {total} failure modes.",
            name,
            count,
            total
        ),
        Standard::IntactAsWritten => tr!(
            "None of them survives the faults that you expect at every moment. {name} survives your scenario as \
             written, and {count} of {total} failure modes corrupt the data.",
            name,
            count,
            total
        ),
        // `Condition::AsWritten` is tested only if the file has faults.
        Standard::IntactAsExpected if chosen.finding(Condition::AsWritten).is_some() => tr!(
            "{name} survives the faults that you expect, but {count} of {total} failure modes still corrupt the data.",
            name,
            count,
            total
        ),
        Standard::IntactAsExpected => tr!(
            "{name} works without faults, but {count} of {total} failure modes still corrupt the data.",
            name,
            count,
            total
        ),
        Standard::WorksWithoutFaults => tr!(
            "A duplicate only wastes work. With {name}, it takes a fault to cause one, and {count} of {total} failure \
             modes can.",
            name,
            count,
            total
        ),
    }
}

/// Says whether the recommended system can leave an operation with only some of its effects.
fn incomplete_operations(chosen: &ReviewedSystem) -> Option<Text> {
    if any_run(chosen, |result| result.half_done) {
        return Some(tr!("A fault can still leave an operation half done."));
    }
    any_run(chosen, |result| result.unfinished)
        .then(|| tr!("An operation can stay unfinished for as long as a fault lasts."))
}

/// Says what moving to one of the other locks in the report would do.
fn compare_other_locks(review: &Review, chosen: &ReviewedSystem, standard: Standard) -> Vec<Text> {
    let others = review.reported().into_iter().map(|index| &review.entries[index]);
    let is_other_lock = |entry: &&ReviewedSystem| {
        entry.system.change_size() == ChangeSize::Lock && entry.system.name() != chosen.system.name()
    };
    let others: Vec<&ReviewedSystem> = others.filter(is_other_lock).collect();
    let names = |is_wanted: &dyn Fn(&ReviewedSystem) -> bool| -> Vec<String> {
        others.iter().filter(|entry| is_wanted(entry)).map(|entry| entry.system.name()).collect()
    };
    let strictest = review.standards()[0];
    let corrupting = names(&|entry| entry.findings.iter().any(|finding| finding.result.corrupted > 0));
    let passing = names(&|entry| entry.meets(strictest));
    let mut sentences = Vec::new();
    if !passing.is_empty() && standard == Standard::AlwaysIntact {
        sentences.push(tr!("Moving to {names} would make the data no safer.", names = join_with_or(&passing)));
    }
    if !corrupting.is_empty() {
        let names = join_with_or(&corrupting);
        sentences.push(match standard {
            Standard::WorksWithoutFaults => tr!("Moving to {names} would not rule out duplicates.", names),
            _ => tr!("Moving to {names} would not keep the data intact.", names),
        });
    }
    let corrupting_modes = |entry: &ReviewedSystem| count_modes(entry, |result| result.corrupted);
    let best = others.iter().filter(|entry| entry.meets(standard)).min_by_key(|entry| corrupting_modes(entry));
    // If no system meets the strictest standard, mention a lock that at least fails under fewer failure modes.
    if standard != strictest
        && let Some(best) = best
        && corrupting_modes(best) < corrupting_modes(chosen)
    {
        let (name, count) = (best.system.name(), corrupting_modes(best));
        sentences.push(tr!("{name} would cut those failure modes to {count}.", name, count));
    }
    sentences
}

fn join_with_or(names: &[String]) -> Text {
    match names {
        [first @ .., last] if !first.is_empty() => tr!("{first} or {last}", first = Text::list(first), last),
        _ => Text::list(names),
    }
}

/// Describes the first finding that shows neither that the current system passes nor that it fails, if there is one.
fn why_undecided(current: &ReviewedSystem, standards: &[Standard]) -> Vec<Text> {
    let is_open = |finding: &&_| standards.iter().any(|standard| standard.is_left_open_by(finding, &current.system));
    let first = current.findings.iter().find(is_open);
    Vec::from_iter(first.map(|finding| {
        tr!(
            "{condition}: {result}.",
            condition = super::wording::title(finding.condition),
            result = finding.result.summary()
        )
    }))
}

/// Says that the lease runs out without any fault, if it does.
fn short_lease_warning(current: &ReviewedSystem) -> Option<Text> {
    let measured = current.runnable()?;
    let margins = measured.margins.filter(|margins| margins.ran_out)?;
    Some(tr!(
        "Your lease of {lease} is too short for {work} of work: it runs out without any fault.",
        lease = margins.lease,
        work = measured.longest_hold
    ))
}
