//! What the requests do when they run one after the other. Trials are planned from it and compared with it.

use std::collections::BTreeSet;

use locklab_history::time::{Span, Time};

use crate::actor::{Actor, PerActor};
use crate::answers::Likeness;
use crate::locks::{LockEvent, LockUse, Locks};
use crate::names::Names;
use crate::step::{Access, Reply, Step, StepName};
use crate::trace::{Answer, EventKind, SerialRun, Trace};

/// What the serial runs showed.
#[derive(Clone, Debug)]
pub struct Baseline {
    /// The masks for random keys and paths.
    pub names: Names,
    /// Each request when it runs first.
    pub profiles: PerActor<Profile>,
    /// The requests that take a turn at being paused: only A if both do the same.
    pub paused: Vec<Actor>,
    locks: Locks,
}

/// One request, when nothing disturbs it.
#[derive(Clone, Debug)]
pub struct Profile {
    /// The steps that it sent in every run, in order, and the other events of its last run.
    pub trace: Trace,
    /// What those steps did with locks.
    pub locks: LockUse,
    /// The longest time without a message, from the start of the action to its last step or its exit.
    pub longest_gap: Span,
    /// The longest time between two of its steps.
    pub longest_step_gap: Span,
    /// Whether some steps came after the action had exited.
    pub has_late_steps: bool,
    likeness: Likeness,
    /// Its answers when it ran first.
    pub first_answers: Vec<Answer>,
    /// Its answers when it ran after the other request.
    pub second_answers: Vec<Answer>,
}

impl Baseline {
    /// Learns from serial runs. Each request must be the first in at least one, and in two if it is to be paused.
    pub fn learn(runs: &[SerialRun]) -> Baseline {
        let mut names = Names::default();
        let mut paused = Vec::new();
        for actor in Actor::BOTH {
            let solos: Vec<Vec<&Step>> =
                runs.iter().filter(|run| run.first == actor).map(|run| run.trace.steps_of(actor).collect()).collect();
            if let [first, second, ..] = solos.as_slice() {
                names.learn(first, second);
                paused.push(actor);
            }
        }
        let runs: Vec<SerialRun> =
            runs.iter().map(|run| SerialRun { first: run.first, trace: run.trace.renamed(&names) }).collect();
        let mut locks = Locks::default();
        runs.iter().for_each(|run| locks.learn(&run.trace, &names));
        let profiles = PerActor::from_fn(|actor| Profile::learn(actor, &runs, &locks, &names));
        Baseline { names, profiles, paused, locks }
    }

    /// Returns how the steps of `trace` used the application's locks.
    pub fn lock_use(&self, trace: &Trace) -> LockUse {
        self.locks.read(trace, &self.names)
    }

    /// Returns whether either request is seen to change anything other than a lock.
    pub(crate) fn has_writes(&self) -> bool {
        Actor::BOTH.iter().map(|actor| &self.profiles[*actor]).any(|profile| {
            // Any call of an API may have an effect, whatever its method.
            let calls_api = profile.steps().iter().any(|step| matches!(step.reply, Some(Reply::Status(_))));
            calls_api || (0..profile.steps().len()).any(|index| profile.writes(index))
        })
    }

    /// Returns the requests of `trace` that reported that they did not do their work, as when a lock is busy.
    ///
    /// Such a request answered as it never does in a serial order. With `counts_silence`, so does one that printed
    /// nothing and only asked for a lock, as a scheduled job does that skips its turn. No request was turned away if
    /// both made all their writes, or in a deadlock.
    pub fn turned_away(&self, trace: &Trace, counts_silence: bool) -> Vec<Actor> {
        let locks = self.lock_use(trace);
        let has_waited_in_cycle = locks.cycle(trace).is_some() && trace.pause_count() == 1;
        let is_deadlock = has_waited_in_cycle || trace.deadlock_victim().is_some();
        if is_deadlock || Actor::BOTH.iter().all(|actor| self.profiles[*actor].made_all_writes(*actor, trace, &locks)) {
            return Vec::new();
        }
        let mut turned_away = Vec::new();
        for actor in Actor::BOTH {
            let Some(answer) = trace.answer(actor) else { continue };
            let profile = &self.profiles[actor];
            let says_so =
                !profile.is_usual(answer) && (answer.is_failure() || !profile.made_all_writes(actor, trace, &locks));
            let was_refused =
                locks.steps_of(trace, actor).any(|(_, event)| matches!(event, Some(LockEvent::Refused(_))));
            let has_skipped = was_refused && answer.output.is_empty() && locks.writes_of(trace, actor).next().is_none();
            if says_so || (counts_silence && has_skipped) {
                turned_away.push(actor);
            }
        }
        turned_away
    }
}

impl Profile {
    fn learn(actor: Actor, runs: &[SerialRun], locks: &Locks, names: &Names) -> Profile {
        let solos: Vec<&Trace> = runs.iter().filter(|run| run.first == actor).map(|run| &run.trace).collect();
        let sent: Vec<BTreeSet<&StepName>> =
            solos.iter().map(|trace| trace.steps_of(actor).map(|step| &step.name).collect()).collect();
        let stable: Vec<Trace> = solos.iter().map(|trace| only_steps_in(trace, actor, &sent)).collect();
        let trace = stable.last().cloned().unwrap_or_default();
        let seconds = runs.iter().filter(|run| run.first != actor).map(|run| &run.trace);
        Profile {
            locks: locks.read(&trace, names),
            longest_gap: stable.iter().map(|trace| longest_gap(all_times(trace))).max().unwrap_or_default(),
            longest_step_gap: longest_gap(trace.steps.iter().map(|step| step.sent).collect()),
            has_late_steps: stable.iter().any(|trace| has_late_steps(trace, actor)),
            likeness: Likeness::learn(runs),
            first_answers: solos.iter().filter_map(|trace| trace.answer(actor)).cloned().collect(),
            second_answers: seconds.filter_map(|trace| trace.answer(actor)).cloned().collect(),
            trace,
        }
    }

    /// Returns the steps, in order.
    pub fn steps(&self) -> &[Step] {
        &self.trace.steps
    }

    /// Returns whether a step is progress, as opposed to one more attempt at something.
    pub fn is_progress(&self, step: &Step) -> bool {
        let mut usual = (0..).zip(self.steps()).filter(|(_, usual)| usual.name.label == step.name.label);
        let has_got_lock = |index: usize| self.acquires(index) && step.took_effect();
        step.name.occurrence == 1 || usual.any(|(index, usual)| usual.name == step.name || has_got_lock(index))
    }

    /// Returns whether the request gives this answer in some serial order.
    pub fn is_usual(&self, answer: &Answer) -> bool {
        self.first_answers.iter().chain(&self.second_answers).any(|usual| self.likeness.holds(usual, answer))
    }

    /// Returns whether steps may still follow once the action has ended with `answer`.
    ///
    /// Background work can be faster than the action's exit, so an ordinary answer does not rule it out.
    pub fn may_work_after(&self, answer: Option<&Answer>) -> bool {
        self.has_late_steps
            || answer.is_none_or(|answer| self.first_answers.iter().any(|first| self.likeness.holds(first, answer)))
    }

    /// Returns whether the step at `index` takes a lock, of Redis or of the database.
    pub(crate) fn acquires(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockEvent::Acquired(_))) || self.steps()[index].access == Access::Lock
    }

    /// Returns whether the step at `index` releases a lock, of Redis or of the database.
    pub(crate) fn releases(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockEvent::Released(_))) || self.steps()[index].access == Access::Unlock
    }

    /// Returns whether the step at `index` may change something other than a lock.
    pub(crate) fn writes(&self, index: usize) -> bool {
        let may_write = matches!(self.steps()[index].access, Access::Write | Access::Commit | Access::Unknown);
        may_write && self.locks.events[index].is_none()
    }

    /// Returns whether the request certainly wrote the same in `trace` as it does alone.
    fn made_all_writes(&self, actor: Actor, trace: &Trace, locks: &LockUse) -> bool {
        let usual: BTreeSet<&StepName> = self.locks.writes_of(&self.trace, actor).map(|step| &step.name).collect();
        let made: BTreeSet<&StepName> = locks.writes_of(trace, actor).map(|step| &step.name).collect();
        made == usual && self.steps().iter().all(|step| step.access != Access::Unknown)
    }
}

/// Returns the part of `trace` that concerns `actor`, without the steps that some run did not send.
fn only_steps_in(trace: &Trace, actor: Actor, runs: &[BTreeSet<&StepName>]) -> Trace {
    let steps = trace.steps_of(actor).filter(|step| runs.iter().all(|sent| sent.contains(&step.name)));
    let events = trace.events.iter().filter(|event| event.actor == actor);
    Trace { steps: steps.cloned().collect(), events: events.cloned().collect() }
}

fn has_late_steps(trace: &Trace, actor: Actor) -> bool {
    trace.ending(actor).is_some_and(|(ended, _)| trace.steps.iter().any(|step| step.sent > ended))
}

/// Returns the times of the steps, and of the start and the exit of the action.
fn all_times(trace: &Trace) -> Vec<Time> {
    let events = trace.events.iter().filter(|event| matches!(event.kind, EventKind::Started | EventKind::Ended(_)));
    events.map(|event| event.at).chain(trace.steps.iter().map(|step| step.sent)).collect()
}

fn longest_gap(mut times: Vec<Time>) -> Span {
    times.sort_unstable();
    times.windows(2).map(|two| two[1].since(two[0])).max().unwrap_or_default()
}
