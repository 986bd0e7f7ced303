//! Learns when a request that runs alone has finished: what work follows its response, and what is only background
//! traffic.

use std::collections::BTreeSet;

use locklab_core::race::{Actor, EventKind, Noise, SerialRun, Step, Trace};
use locklab_core::time::{Span, Time};
use locklab_core::tr;

use super::application::{Application, quote};
use super::stop::Stop;

/// For how long nothing new must happen after a response before the request counts as finished. It is also the
/// longest period of background traffic that is certain to be recognized.
pub const WATCH: Span = Span::from_millis(1_200);

/// The same if the request seems to have left its work to something else.
const LONG_WATCH: Span = Span::from_secs(4);

/// The same if `done` tells when the work has finished, so that only background traffic is left to find.
pub const SHORT_WATCH: Span = Span::from_millis(400);

/// The silence that ends a request whose work is known to be over.
const QUIET: Span = Span::from_millis(10);

/// The pause between two runs of `done`.
pub const DONE_INTERVAL: Span = Span::from_millis(10);

/// How the requests that have been watched came to an end.
#[derive(Clone, Debug, Default)]
pub struct Pace {
    /// For how long the application was watched for work after a response, unless `done` says that.
    pub watched_for: Option<Span>,
    /// For how long steps follow the end of an action and of `done`.
    tail: Span,
    /// The longest time from the start of a request to its last step.
    duration: Span,
    endings: BTreeSet<Ending>,
}

/// The last step of a request.
///
/// Times alone do not tell that a request has finished: on a busy machine, work that follows the response can come
/// before the exit of the action in one run, and after it in the next.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Ending {
    /// Whether the other request had run before.
    is_second: bool,
    /// The verb and the variant of the step, if there was one. Its object may be random.
    operation: Option<(String, u64)>,
    /// The number of such steps.
    count: usize,
}

impl Pace {
    /// Runs an action to the end of its work, while no other request runs.
    pub fn run_alone(&mut self, application: &mut Application, actor: Actor) -> Result<(), Stop> {
        application.start_action(actor)?;
        self.finish_alone(application, actor)
    }

    /// Runs the requests one after the other.
    pub fn run_both(&mut self, application: &mut Application, first: Actor) -> Result<SerialRun, Stop> {
        self.run_alone(application, first)?;
        self.run_alone(application, first.other())?;
        Ok(SerialRun { first, trace: application.recorder.next_run() })
    }

    /// Waits for the end of the work of an action that has been started.
    pub fn finish_alone(&mut self, application: &mut Application, actor: Actor) -> Result<(), Stop> {
        application.await_action(actor)?;
        await_done(application, actor)?;
        application.wait(Span(self.tail.micros() * 3 / 2))?;
        let exited = application.recorder.state().run.now();
        application.wait_until(LONG_WATCH + self.tail, |application| {
            let may_work_on = application.spec.done.is_none() && application.has_processes();
            let run = &application.recorder.state().run;
            let silence = run.now().since(run.trace.steps.last().map_or(Time::START, Step::last_time));
            let ending = Ending::of(&run.trace, actor);
            let has_ended = !may_work_on
                || self.is_known(&ending)
                || silence.min(run.now().since(exited)) >= self.wait_for(&ending);
            Ok(has_ended && silence >= QUIET && (run.awaited().next().is_none() || silence >= SHORT_WATCH))
        })?;
        self.endings.insert(Ending::of(&application.recorder.state().run.trace, actor));
        Ok(())
    }

    /// Watches what follows the response to `actor`, and tells its work from background traffic: the first stops, and
    /// the second goes on. `initial` is what `state` printed before the requests.
    pub fn watch(&mut self, application: &mut Application, actor: Actor, initial: Option<&str>) -> Result<(), Stop> {
        await_done(application, actor)?;
        let ended = application.recorder.state().run.now();
        // The last process of an action takes a moment to be reaped.
        if application.wait_until(QUIET + QUIET, |application| Ok(!application.has_processes()))? {
            return Ok(());
        }
        let state_at_end = application.read_state()?;
        let watch = match application.spec.done {
            Some(_) => SHORT_WATCH,
            None if seems_unfinished(application, actor)
                || (initial.is_some() && state_at_end.as_deref() == initial) =>
            {
                LONG_WATCH
            }
            None => WATCH,
        };
        let work = remove_background(application, watch)?;
        let last = work.steps_of(actor).next_back().map_or(Time::START, Step::last_time);
        if last <= ended && application.read_state()? != state_at_end {
            return Err(still_working());
        }
        self.tail = self.tail.max(last.since(ended));
        self.duration = self.duration.max(last.since(work.time_of(actor, &EventKind::Started).unwrap_or_default()));
        self.endings.insert(Ending::of(&work, actor));
        if application.spec.done.is_none() {
            self.watched_for = Some(self.watched_for.map_or(watch, |earlier| earlier.min(watch)));
        }
        Ok(())
    }

    fn is_known(&self, ending: &Ending) -> bool {
        self.endings.contains(ending) || self.endings.contains(&Ending { is_second: false, ..ending.clone() })
    }

    /// Returns the silence after which an ending that has not been seen before is accepted. A second request often has
    /// one, because it finds nothing left to do.
    fn wait_for(&self, ending: &Ending) -> Span {
        if ending.is_second { (self.duration + self.duration).clamp(SHORT_WATCH, WATCH) } else { WATCH }
    }
}

impl Ending {
    fn of(trace: &Trace, actor: Actor) -> Ending {
        let operation = |step: &Step| (step.label.verb.clone(), step.label.variant);
        let own = || trace.steps_of(actor).filter(|step| !step.is_like_background);
        let last = own().next_back().map(operation);
        Ending {
            is_second: trace.time_of(actor.other(), &EventKind::Started).is_some(),
            count: own().filter(|step| Some(operation(step)) == last).count(),
            operation: last,
        }
    }
}

pub fn still_working() -> Stop {
    Stop::bad_input(
        tr!("the application is still working after the action has ended"),
        tr!("add `done`, a command that exits with 0 once that work has finished"),
    )
}

fn await_done(application: &mut Application, actor: Actor) -> Result<(), Stop> {
    let limit = application.options.command_limit();
    let is_done =
        |application: &mut Application| Ok(application.is_done()? || application.wait(DONE_INTERVAL).map(|()| false)?);
    if application.wait_until(limit, is_done)? {
        return Ok(());
    }
    let process = application.run("done", application.spec.done.as_deref().unwrap_or_default())?;
    let mut problem = tr!("`done` did not succeed within {limit} of a request that ran alone", limit);
    problem = application.with_output(problem, &process);
    if let Some(answer) = application.recorder.state().run.trace.answer(actor).filter(|answer| answer.is_failure()) {
        let failure = tr!("action {actor} failed with exit code {code}", actor, code = answer.status.to_string());
        problem = tr!("{first}\n{second}", first = quote(failure, &answer.output), second = problem);
    }
    let hint = tr!("it must exit with 0 once the work has finished; check that a worker is listed under `server`");
    Err(Stop::could_not_run(application.with_server_output(problem), Some(hint)))
}

/// Returns whether the request has handed something to a consumer, or has written nothing.
fn seems_unfinished(application: &Application, actor: Actor) -> bool {
    let trace = &application.recorder.state().run.trace;
    trace.time_of(actor, &EventKind::HandedOff).is_some() || !trace.steps_of(actor).any(Step::may_have_written)
}

/// Learns the background traffic, and returns the current trace without it.
fn remove_background(application: &mut Application, watch: Span) -> Result<Trace, Stop> {
    if await_no_new_label(application, watch)? {
        let start = application.recorder.state().run.trace.steps.len();
        application.wait_until(watch.min(WATCH), |application| application.is_done().map(|_| false))?;
        let state = &mut *application.recorder.state();
        state.noise.watched_for += watch.min(WATCH);
        state.run.trace.steps[start..].iter().for_each(|step| _ = state.noise.add(step));
    }
    let state = application.recorder.state();
    Ok(state.noise.remove_from(&state.run.trace))
}

/// Waits until every message for `watch` has had a label that was seen before. Returns whether there was any.
fn await_no_new_label(application: &mut Application, watch: Span) -> Result<bool, Stop> {
    let mut seen = Noise::default();
    let mut count = 0;
    let mut last_new = application.recorder.state().run.now();
    let mut has_repeats = false;
    application.wait_until(application.options.command_limit(), |application| {
        // `done` may ask the application, and that traffic is background too.
        application.is_done()?;
        let run = &application.recorder.state().run;
        for step in &run.trace.steps[count..] {
            let is_new = seen.add(step);
            has_repeats = !is_new && step.sent > last_new;
            last_new = if is_new { last_new.max(step.sent) } else { last_new };
        }
        count = run.trace.steps.len();
        Ok(run.now().since(last_new) >= watch)
    })?;
    Ok(has_repeats)
}
