//! Decides when a request that runs alone has finished, including the work that follows its response.
//!
//! A server may answer at once and leave the write to a worker. A long wait after every run would be safe, but slow. So
//! the driver *watches* only the first run: it waits until nothing new has happened for over a second. A later run is
//! over as soon as the request has sent the same last [step](crate::Step) as an earlier run.
//!
//! `done` is the user's optional command that succeeds once the work is over. *Background traffic*, such as a worker's
//! polling, belongs to no request.

use std::collections::BTreeSet;

use locklab_core::time::{Span, Time};

use super::run::ScheduledRun;
use crate::actor::Actor;
use crate::step::Step;
use crate::trace::{RequestEventKind, RunTrace};

/// For how long nothing new must happen after a response before the request counts as finished. It is also the
/// longest period of background traffic that is certain to be recognized.
pub const WATCH: Span = Span::from_millis(1_200);

/// Replaces [`WATCH`] if the request seems to have left its work to a worker.
const LONG_WATCH: Span = Span::from_secs(4);

/// The shortest wait for a step or a reply that may never come.
pub const SHORT_WATCH: Span = Span::from_millis(400);

/// The time without a step that must pass before a request counts as finished, even if its work is known to be over.
pub const QUIET: Span = Span::from_millis(10);

/// How the requests that ran alone have finished so far.
#[derive(Clone, Debug, Default)]
pub struct Finishing {
    /// The longest time from the end of an [action](crate::Spec::actions), and of any `done`, to the last step of its
    /// request.
    tail: Span,
    /// The longest time from the start of a request to its last step.
    duration: Span,
    /// The steps with which earlier requests have finished.
    last_steps: BTreeSet<LastStep>,
}

/// The last step of a request.
///
/// Times alone do not tell that a request has finished: on a busy machine, work that follows the response can come
/// before the exit of the action in one run, and after it in the next.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct LastStep {
    /// Whether the other request had run before.
    is_second: bool,
    /// The verb and variant of the step's label, or `None` without any step. The key is left out, as it may be random.
    operation: Option<(String, u64)>,
    /// The number of the request's steps with that operation.
    count: usize,
}

impl Finishing {
    /// Learns from a watched run. `work` is its trace without background traffic, and `ended` is the time by which the
    /// action had exited and any `done` had succeeded.
    pub fn learn(&mut self, work: &RunTrace, actor: Actor, ended: Time) {
        let last = work.steps_of(actor).next_back().map_or(Time::START, Step::last_time);
        self.tail = self.tail.max(last.since(ended));
        self.duration =
            self.duration.max(last.since(work.time_of(actor, &RequestEventKind::Started).unwrap_or_default()));
        self.add_last_step(work, actor);
    }

    /// Remembers the step with which `actor` has finished in `trace`.
    pub fn add_last_step(&mut self, trace: &RunTrace, actor: Actor) {
        self.last_steps.insert(LastStep::in_trace(trace, actor));
    }

    /// Returns how long to wait after the end of an action, before asking whether its request has finished.
    pub fn least_wait(&self) -> Span {
        Span(self.tail.micros() * 3 / 2)
    }

    /// Returns for how long to keep asking [`has_finished`](Self::has_finished).
    pub fn longest_wait(&self) -> Span {
        LONG_WATCH + self.tail
    }

    /// Returns whether `actor` has finished. The driver has been polling this since the time `since`. `may_be_working`
    /// is whether some process could still be working for the request.
    pub fn has_finished(&self, run: &ScheduledRun, actor: Actor, since: Time, may_be_working: bool) -> bool {
        let silence = run.now().since(run.trace.steps.last().map_or(Time::START, Step::last_time));
        let last = LastStep::in_trace(&run.trace, actor);
        let has_waited_enough = silence.min(run.now().since(since)) >= self.required_silence(&last);
        let expects_no_more_steps = !may_be_working || self.is_known_last_step(&last) || has_waited_enough;
        // Some messages never get a reply, so the wait for one is limited.
        let expects_no_reply = run.awaited().next().is_none() || silence >= SHORT_WATCH;
        expects_no_more_steps && expects_no_reply && silence >= QUIET
    }

    /// Returns whether an earlier request has ended with `last`. A second request may also end as a first one did.
    fn is_known_last_step(&self, last: &LastStep) -> bool {
        self.last_steps.contains(last) || self.last_steps.contains(&LastStep { is_second: false, ..last.clone() })
    }

    /// Returns the silence after which an unfamiliar step is accepted as the last. The wait can be shorter for a second
    /// request, which often ends early because it finds nothing left to do.
    fn required_silence(&self, last: &LastStep) -> Span {
        if last.is_second { (self.duration + self.duration).clamp(SHORT_WATCH, WATCH) } else { WATCH }
    }
}

impl LastStep {
    fn in_trace(trace: &RunTrace, actor: Actor) -> LastStep {
        let operation = |step: &Step| (step.label.verb.clone(), step.label.variant);
        let own = || trace.steps_of(actor).filter(|step| !step.is_like_background);
        let last = own().next_back().map(operation);
        LastStep {
            is_second: trace.time_of(actor.other(), &RequestEventKind::Started).is_some(),
            count: own().filter(|step| Some(operation(step)) == last).count(),
            operation: last,
        }
    }
}

/// Returns for how long to watch the application after its response to `actor`, if there is no `done` command.
///
/// That is longer if the work seems still to come: the request has queued a job, has written nothing, or has not
/// changed the output of `state`, the user's command that prints the data.
pub fn watch_time(trace: &RunTrace, actor: Actor, is_state_unchanged: bool) -> Span {
    let has_handed_off = trace.time_of(actor, &RequestEventKind::HandedOff).is_some();
    let has_written = trace.steps_of(actor).any(Step::may_have_written);
    if has_handed_off || !has_written || is_state_unchanged { LONG_WATCH } else { WATCH }
}
