//! The [steps](crate::Step), timing and [answers](crate::Answer) of one request in the [serial runs](crate::SerialRun).
//!
//! A request runs *first*, on freshly reset data, or *second*, after the other request.

use std::collections::BTreeSet;

use locklab_core::time::{Span, Time};

use crate::actor::Actor;
use crate::answers::Likeness;
use crate::locks::{LockAction, LockUse, Locks};
use crate::names::Names;
use crate::step::{Access, Step, StepName};
use crate::trace::{Answer, RequestEventKind, RunTrace, SerialRun};

/// What one request does when nothing disturbs it.
#[derive(Clone, Debug)]
pub struct Profile {
    /// Its *usual* steps, which it sent in every run in which it was first, with the events of the last such run.
    pub trace: RunTrace,
    /// The steps that it sent in only some of the runs in which it was first.
    pub occasional_steps: Vec<Step>,
    /// The steps that it sent when it last ran after the other request.
    pub second_steps: Vec<Step>,
    /// What the steps of `trace` did with keys that are used like locks.
    pub locks: LockUse,
    /// The longest time without a message, from the start of the [action](crate::Spec::actions) to its last step or its
    /// exit.
    pub longest_gap: Span,
    /// The longest time between two of its steps.
    pub longest_step_gap: Span,
    /// Whether some steps came after the action had exited.
    pub has_late_steps: bool,
    /// The same, when it ran after the other request.
    has_late_steps_when_second: bool,
    /// Whether it was seen to do several things at once, so that a part of it can go on while another is held.
    pub has_background_work: bool,
    /// Tells whether two of its answers mean the same.
    pub(crate) likeness: Likeness,
    /// Its answers when it ran first.
    pub first_answers: Vec<Answer>,
    /// Its answers when it ran after the other request.
    pub second_answers: Vec<Answer>,
}

impl Profile {
    pub(crate) fn learn(actor: Actor, runs: &[SerialRun], locks: &Locks, names: &Names) -> Profile {
        let firsts: Vec<&RunTrace> = runs.iter().filter(|run| run.first == actor).map(|run| &run.trace).collect();
        let names_per_run: Vec<BTreeSet<&StepName>> =
            firsts.iter().map(|trace| trace.steps_of(actor).map(|step| &step.name).collect()).collect();
        let stable: Vec<RunTrace> = firsts.iter().map(|trace| common_part(trace, actor, &names_per_run)).collect();
        let trace = stable.last().cloned().unwrap_or_default();
        let seconds = || runs.iter().filter(|run| run.first != actor).map(|run| &run.trace);
        let mut seen: BTreeSet<&StepName> = trace.steps.iter().map(|step| &step.name).collect();
        let occasional_steps =
            firsts.iter().flat_map(|trace| trace.steps_of(actor)).filter(|step| seen.insert(&step.name));
        Profile {
            occasional_steps: occasional_steps.cloned().collect(),
            second_steps: seconds().next_back().into_iter().flat_map(|trace| trace.steps_of(actor)).cloned().collect(),
            has_background_work: stable.iter().any(|trace| has_background_work(trace, actor)),
            locks: locks.read(&trace, names),
            longest_gap: stable.iter().map(|trace| longest_gap(all_times(trace))).max().unwrap_or_default(),
            longest_step_gap: longest_gap(trace.steps.iter().map(|step| step.sent).collect()),
            has_late_steps: stable.iter().any(|trace| has_late_steps(trace, actor)),
            has_late_steps_when_second: seconds().any(|trace| has_late_steps(trace, actor)),
            likeness: Likeness::learn(runs),
            first_answers: firsts.iter().filter_map(|trace| trace.answer(actor)).cloned().collect(),
            second_answers: seconds().filter_map(|trace| trace.answer(actor)).cloned().collect(),
            trace,
        }
    }

    /// Returns the steps, in order.
    pub fn steps(&self) -> &[Step] {
        &self.trace.steps
    }

    /// Returns every step that the request sent in a serial run, as the first or the second.
    pub fn known_steps(&self) -> impl Iterator<Item = &Step> {
        self.steps().iter().chain(&self.occasional_steps).chain(&self.second_steps)
    }

    /// Returns whether a step is not a retry: it is the first with its label, is one of the usual steps, or gets a
    /// lock. Of five attempts at `SET lock NX`, the first is progress, and so is the one that succeeds.
    pub fn is_progress(&self, step: &Step) -> bool {
        let mut usual = (0..).zip(self.steps()).filter(|(_, usual)| usual.name.label == step.name.label);
        let has_got_lock = |index: usize| self.acquires(index) && step.took_effect();
        step.name.occurrence == 1 || usual.any(|(index, usual)| usual.name == step.name || has_got_lock(index))
    }

    /// Returns its answers in all serial runs.
    pub(crate) fn answers(&self) -> impl Iterator<Item = &Answer> {
        self.first_answers.iter().chain(&self.second_answers)
    }

    /// Returns whether the request gives this answer in some serial order.
    pub fn is_usual(&self, answer: &Answer) -> bool {
        self.answers().any(|usual| self.likeness.are_equivalent(usual, answer))
    }

    /// Returns whether steps may still follow once the action has ended with `answer`.
    ///
    /// A request may have background work even if, in every serial run, that work ended before the action's exit. So
    /// later steps are ruled out only if none were ever seen, and `answer` is not the one it gives when it runs first.
    pub fn may_work_after(&self, answer: Option<&Answer>) -> bool {
        self.has_late_steps || answer.is_none_or(|answer| self.is_first_answer(answer))
    }

    /// Returns whether `answer` ends the request: it is not the answer of a request that runs first, and no serial run
    /// has sent a step after such an answer.
    pub(crate) fn is_refusal(&self, answer: &Answer) -> bool {
        !self.is_first_answer(answer) && !self.has_late_steps_when_second
    }

    /// Returns whether the request gives this answer when it runs first.
    pub(crate) fn is_first_answer(&self, answer: &Answer) -> bool {
        self.first_answers.iter().any(|first| self.likeness.are_equivalent(first, answer))
    }

    /// Returns whether `trace` lacks a write that the request makes when it runs first.
    pub fn has_missing_write(&self, trace: &RunTrace) -> bool {
        let is_made = |usual: &Step| {
            trace.steps_of(usual.actor).any(|step| step.name.label == usual.name.label && step.took_effect())
        };
        self.steps().iter().any(|usual| usual.took_effect() && !is_made(usual))
    }

    /// Returns whether the request has a step that conflicts with `step`.
    pub(crate) fn has_rival(&self, step: &Step) -> bool {
        self.known_steps().any(|own| own.conflicts_with(step))
    }

    /// Returns whether `step`, which is this request's, conflicts with one of its own steps on another connection,
    /// which could overtake `step` during a pause.
    pub(crate) fn has_rival_on_other_connection(&self, step: &Step) -> bool {
        let Some(usual) = self.steps().iter().find(|usual| usual.name == step.name) else { return false };
        self.steps().iter().any(|own| own.connection != usual.connection && own.conflicts_with(usual))
    }

    /// Returns whether the step at `index` takes a lock, of Redis or of the database.
    pub(crate) fn acquires(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockAction::Acquired(_))) || self.steps()[index].access == Access::Lock
    }

    /// Returns whether the step at `index` releases a lock, of Redis or of the database.
    pub(crate) fn releases(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockAction::Released(_)))
            || self.steps()[index].access == Access::Unlock
    }

    /// Returns whether the request wrote some table or key less often than usual, or made extra writes that may undo
    /// its work. A branch that uses other means, such as an `UPDATE` after a refused `INSERT`, has skipped nothing.
    pub(crate) fn may_have_skipped_work(&self, actor: Actor, trace: &RunTrace, locks: &LockUse) -> bool {
        let usual = || self.locks.writes_of(&self.trace, actor);
        let is_skipped = |write: &Step| {
            let is_alike = |step: &&Step| step.name.label.object == write.name.label.object;
            locks.writes_of(trace, actor).filter(is_alike).count() < usual().filter(is_alike).count()
        };
        let is_undone = usual().count() < locks.writes_of(trace, actor).count();
        is_undone || usual().any(is_skipped) || self.steps().iter().any(|step| step.access == Access::Unknown)
    }

    /// Returns whether the request made the same writes in `trace` as when it runs first. That is never certain if it
    /// has a step with an unknown effect.
    pub(crate) fn made_all_writes(&self, actor: Actor, trace: &RunTrace, locks: &LockUse) -> bool {
        let usual: BTreeSet<&StepName> = self.locks.writes_of(&self.trace, actor).map(|step| &step.name).collect();
        let made: BTreeSet<&StepName> = locks.writes_of(trace, actor).map(|step| &step.name).collect();
        made == usual && self.steps().iter().all(|step| step.access != Access::Unknown)
    }
}

/// Returns the events of `actor` in `trace`, and those of its steps that are in every one of `runs`.
fn common_part(trace: &RunTrace, actor: Actor, runs: &[BTreeSet<&StepName>]) -> RunTrace {
    let steps = trace.steps_of(actor).filter(|step| runs.iter().all(|sent| sent.contains(&step.name)));
    let events = trace.events.iter().filter(|event| event.actor == actor);
    RunTrace { steps: steps.cloned().collect(), events: events.cloned().collect() }
}

fn has_late_steps(trace: &RunTrace, actor: Actor) -> bool {
    trace.ending(actor).is_some_and(|(ended, _)| trace.steps.iter().any(|step| step.sent > ended))
}

/// Returns whether the request queued a job for a worker, worked on after its answer, used several processes, or sent
/// a step before the previous one had been answered.
fn has_background_work(trace: &RunTrace, actor: Actor) -> bool {
    let is_parallel = |pair: &[Step]| {
        let (previous, next) = (&pair[0], &pair[1]);
        let overlaps = previous.connection != next.connection && next.sent < previous.last_time();
        overlaps || previous.origin != next.origin
    };
    trace.time_of(actor, &RequestEventKind::HandedOff).is_some()
        || has_late_steps(trace, actor)
        || trace.steps.windows(2).any(is_parallel)
}

/// Returns the times of the steps, and of the start and the exit of the action.
fn all_times(trace: &RunTrace) -> Vec<Time> {
    let events = trace
        .events
        .iter()
        .filter(|event| matches!(event.kind, RequestEventKind::Started | RequestEventKind::Ended(_)));
    events.map(|event| event.at).chain(trace.steps.iter().map(|step| step.sent)).collect()
}

fn longest_gap(mut times: Vec<Time>) -> Span {
    times.sort_unstable();
    times.windows(2).map(|two| two[1].since(two[0])).max().unwrap_or_default()
}
