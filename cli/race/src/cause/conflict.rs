//! Finds the conflict that makes a trace differ from both serial orders.
//!
//! One request sends two [steps](crate::Step), and the other request comes between them. In a lost update:
//!
//! ```text
//! A: GET n (first)                                   SET n (last)
//! B:                 SET n (intruder and overtaker)
//! ```
//!
//! A must come before B because `first` precedes `intruder`, and after B because `overtaker` precedes `last`, so no
//! serial order fits. A's two steps can also use different *objects* (tables or keys). This is a cycle in the
//! serialization graph (Bernstein et al., "Concurrency control and recovery in database systems", 1987).

use std::cmp::Reverse;

use locklab_core::i18n::{Text, tr};
use locklab_core::time::Time;

use super::{Evidence, Fact};
use crate::actor::Actor;
use crate::comparison::Difference;
use crate::secrets::without_tokens;
use crate::step::{Access, ReplyKind, Step};
use crate::touch::Touch;
use crate::trace::RunTrace;

/// What one step did to one table or key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Use<'a> {
    /// The index of the step.
    pub index: usize,
    pub step: &'a Step,
    /// The part of the step that names this table or key. A step may use several.
    pub touch: &'a Touch,
    /// Whether the write took place, whereas `touch.is_write` says only that the step may write.
    pub is_write: bool,
    pub at: Time,
}

/// Two uses of the same data by different requests, in this order, of which at least one is a write.
#[derive(Clone, Copy, Debug)]
struct Dependency<'a> {
    earlier: Use<'a>,
    later: Use<'a>,
}

/// A request that was interrupted by the other.
#[derive(Debug)]
pub(super) struct Conflict<'a> {
    /// The interrupted request's use before the interruption.
    pub first: Use<'a>,
    /// The other request's use that conflicts with `first`.
    pub intruder: Use<'a>,
    /// The other request's use that conflicts with `last`. It may be `intruder`.
    pub overtaker: Use<'a>,
    /// The interrupted request's use after the interruption.
    pub last: Use<'a>,
}

impl Dependency<'_> {
    /// Returns whether `earlier` is an SQL write that the read `later` could not see yet.
    fn is_uncommitted(&self, trace: &RunTrace) -> bool {
        let Use { index, step, is_write, .. } = self.earlier;
        let is_sql_write = is_write && step.access == Access::Write && step.keys.is_empty();
        is_sql_write
            && !self.later.is_write
            && trace.transaction_end(index).is_some_and(|end| trace.steps[end].last_time() > self.later.at)
    }
}

impl<'a> Conflict<'a> {
    /// Returns the conflict that best explains the failure. A conflict is preferred if its steps are the edges of the
    /// [window](crate::window::Window), or if it looks like a lost update.
    pub fn find(evidence: &Evidence<'a>) -> Option<Conflict<'a>> {
        let mut dependencies = dependencies(&uses(evidence));
        dependencies.retain(|dependency| !dependency.is_uncommitted(evidence.trace));
        // `into` leads from the interrupted request to the other, and `back` returns to a later step of the first.
        let conflicts = dependencies.iter().flat_map(|into| {
            let closes_cycle = |back: &&Dependency| {
                back.later.step.actor == into.earlier.step.actor && into.earlier.at < back.later.at
            };
            dependencies.iter().filter(closes_cycle).map(|back| Conflict {
                first: into.earlier,
                intruder: into.later,
                overtaker: back.earlier,
                last: back.later,
            })
        });
        let intervening = conflicts
            .filter(|conflict| conflict.intruder.at < conflict.last.at && conflict.first.at < conflict.overtaker.at);
        let is_edge = |step: &Step| evidence.edges.iter().any(|edge| edge.name == step.name);
        // A conflict on other data, such as a flag that decides about the write, must be shown to matter by the window.
        let relevant = intervening.filter(|conflict| {
            let is_read = !conflict.first.is_write || !conflict.intruder.is_write;
            let names_no_data = evidence.differences.iter().all(Difference::is_state);
            names_no_data
                || evidence.differences.iter().any(|difference| conflict.starts_at(difference))
                || (is_read && (is_edge(conflict.first.step) || is_edge(conflict.last.step)))
        });
        relevant.max_by_key(|conflict| {
            let opens_window = is_edge(conflict.first.step);
            // Both requests may have a step of that name, but the window belongs to the request that was paused.
            let closes_window = is_edge(conflict.last.step) && evidence.edges[0].actor == conflict.actor();
            let is_lost_update = conflict.is_on_one_object() && conflict.is_check_then_act();
            // Arrays compare in order, so the first criterion weighs most. Ties go to the latest, shortest conflict.
            let criteria = [
                is_lost_update && evidence.differences.first().is_some_and(|worst| conflict.starts_at(worst)),
                is_lost_update && (opens_window || closes_window),
                opens_window,
                conflict.is_on_one_object(),
                conflict.is_check_then_act(),
                conflict.intruder.index == conflict.overtaker.index,
                closes_window,
            ];
            (criteria, conflict.first.at, Reverse(conflict.last.at))
        })
    }

    /// Returns the interrupted request.
    pub fn actor(&self) -> Actor {
        self.first.step.actor
    }

    /// Returns whether the request wrote after a read that the other request had made stale.
    pub fn is_check_then_act(&self) -> bool {
        !self.first.is_write && self.last.is_write
    }

    pub fn describe(&self, trace: &RunTrace) -> Fact {
        let actor = self.actor();
        let other = actor.other();
        let text = if self.is_on_one_object() && self.intruder.is_write {
            tr!(
                "{first}, {intruder}, and then {last}.",
                first = self.first.describe(),
                intruder = self.intruder.describe_again(),
                last = self.last.describe_again()
            )
        } else {
            tr!(
                "{first} before {intruder}, but {overtaker} before {last}.",
                first = self.first.describe(),
                intruder = self.intruder.describe_again(),
                overtaker = self.overtaker.describe(),
                last = self.last.describe_again()
            )
        };
        let is_by_other = |index: &usize| trace.steps[*index].actor == other;
        // Also show the other request's step with the name of `first`, to make clear that both read the same value.
        let same_read =
            (0..trace.steps.len()).filter(is_by_other).find(|index| trace.steps[*index].name == self.first.step.name);
        Fact::new(
            text,
            [self.first, self.intruder, self.overtaker, self.last].map(|used| used.index).into_iter().chain(same_read),
        )
    }

    fn starts_at(&self, difference: &Difference) -> bool {
        difference.subject.is_used_by(self.first.touch)
    }

    fn is_on_one_object(&self) -> bool {
        self.first.is_on_object_of(&self.last)
    }
}

impl Use<'_> {
    pub fn is_on_object_of(&self, other: &Use) -> bool {
        self.step.label.service == other.step.label.service && self.touch.object == other.touch.object
    }

    /// Returns the text of the step, or of the part of it that is about this object.
    pub fn text(&self) -> String {
        let is_part = self.step.touches.len() > 1 && self.step.access != Access::Commit;
        if is_part { self.touch.to_string() } else { self.step.text() }
    }

    fn describe(&self) -> Text {
        let actor = self.step.actor;
        let object = without_tokens(&self.touch.name);
        match self.step.access {
            Access::Commit => tr!("{actor} committed a write to `{object}`", actor, object),
            _ if self.is_write => tr!("{actor} wrote `{object}`", actor, object),
            _ => tr!("{actor} read `{object}`", actor, object),
        }
    }

    /// Describes the use of an object that has just been named.
    fn describe_again(&self) -> Text {
        let actor = self.step.actor;
        match self.step.access {
            Access::Commit => tr!("{actor} committed a write to it", actor),
            _ if self.is_write => tr!("{actor} wrote it", actor),
            _ => tr!("{actor} read it", actor),
        }
    }
}

/// Returns the uses of data other than locks, in order. A write counts again when it is committed.
fn uses<'a>(evidence: &Evidence<'a>) -> Vec<Use<'a>> {
    let trace = evidence.trace;
    let mut uses: Vec<Use> = Vec::new();
    for index in trace.execution_order().into_iter().filter(|index| evidence.locks.events[*index].is_none()) {
        let step = &trace.steps[index];
        for touch in step.touches.iter().filter(|touch| !touch.object.is_empty()) {
            let is_write = has_written(step, touch);
            let used = Use { index, step, touch, is_write, at: step.last_time() };
            let is_write_committed_here = |earlier: &Use| {
                earlier.is_write
                    && earlier.is_on_object_of(&used)
                    && trace.transaction_end(earlier.index) == Some(index)
            };
            let is_redis = !step.keys.is_empty();
            let is_relevant = match step.access {
                Access::Commit => is_write && uses.iter().any(is_write_committed_here),
                // Skip a write that had no effect, except in Redis, where a refused `SET NX` amounts to a read.
                Access::Write => is_write || !touch.is_write || is_redis,
                _ => true,
            };
            if is_relevant {
                uses.push(used);
            }
        }
    }
    uses
}

/// Returns whether `step` wrote the object of `touch`. An unconditional Redis write counts even if nothing changed.
fn has_written(step: &Step, touch: &Touch) -> bool {
    let is_unconditional = !step.is_conditional && matches!(step.reply, Some(ReplyKind::Confirmed | ReplyKind::Data));
    match step.keys.iter().find(|change| change.key.text() == touch.object) {
        Some(change) => touch.is_write && (change.is_changed || is_unconditional),
        None => touch.is_write && step.took_effect(),
    }
}

/// Pairs each use with the other request's earlier uses that conflict with it.
fn dependencies<'a>(uses: &[Use<'a>]) -> Vec<Dependency<'a>> {
    let mut dependencies = Vec::new();
    for (position, later) in uses.iter().enumerate() {
        let rivals = uses[..position]
            .iter()
            .filter(|earlier| earlier.step.actor != later.step.actor && earlier.is_on_object_of(later));
        // A loop would give very many pairs, so take only the last write, and the last read with each label (`GET n`).
        let last_write = rivals.clone().rfind(|earlier| earlier.is_write);
        let reads = rivals.rev().filter(|earlier| !earlier.is_write && later.is_write);
        let mut labels = Vec::new();
        for earlier in reads.chain(last_write) {
            if !labels.contains(&&earlier.step.label) {
                labels.push(&earlier.step.label);
                dependencies.push(Dependency { earlier: *earlier, later: *later });
            }
        }
    }
    dependencies
}
