//! Runs a request alone, and waits for the end of its work, which can come well after its response.
//!
//! The first run is *watched*: the driver keeps recording after the response. The request's own
//! [steps](crate::Step) stop at some point, whereas *background traffic*, such as a worker's polling, goes
//! on. Later runs wait only as long as [`Finishing`] has learned from that.
//!
//! The user supplies the commands. An [action](crate::Spec::actions) sends a request, the optional `done`
//! succeeds once the request's work has finished, and the optional `state` prints the data.

use locklab_core::time::{Span, Time};
use locklab_core::tr;

use super::application::{Application, quote};
use super::stop::Stop;
use crate::actor::Actor;
use crate::noise::Noise;
use crate::schedule::{Finishing, QUIET, WATCH, watch_time};
use crate::step::Step;
use crate::trace::{RunTrace, SerialRun};

/// The pause between two runs of `done`.
pub const DONE_INTERVAL: Span = Span::from_millis(10);

/// What has been learned about the time that a request needs after its response.
#[derive(Clone, Debug, Default)]
pub struct Pace {
    /// The shortest time for which a response was watched. `None` with `done`, or if no process was left to watch.
    pub watched_for: Option<Span>,
    finishing: Finishing,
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
        application.wait(self.finishing.least_wait())?;
        let exited = application.recorder.state().run.now();
        application.wait_until(self.finishing.longest_wait(), |application| {
            let may_work_on = application.spec.done.is_none() && application.has_processes();
            Ok(self.finishing.has_finished(&application.recorder.state().run, actor, exited, may_work_on))
        })?;
        self.finishing.add_last_step(&application.recorder.state().run.trace, actor);
        Ok(())
    }

    /// Watches the traffic after the response to `actor`, to learn how long its work takes and what is background
    /// traffic. `initial` is what `state` printed before the requests.
    pub fn watch(&mut self, application: &mut Application, actor: Actor, initial: Option<&str>) -> Result<(), Stop> {
        await_done(application, actor)?;
        let ended = application.recorder.state().run.now();
        // Without any process, there is nothing to watch. An action's last process takes a moment to disappear.
        if application.wait_until(QUIET + QUIET, |application| Ok(!application.has_processes()))? {
            return Ok(());
        }
        let state_at_end = application.read_state()?;
        let is_state_unchanged = initial.is_some() && state_at_end.as_deref() == initial;
        let period = match application.spec.done {
            Some(_) => WATCH,
            None => watch_time(&application.recorder.state().run.trace, actor, is_state_unchanged),
        };
        let work = remove_background(application, period)?;
        let last_step_at = work.steps_of(actor).next_back().map_or(Time::START, Step::last_time);
        // If the data changes after the action without any later step, the proxies cannot see when the work ends.
        if last_step_at <= ended && application.read_state()? != state_at_end {
            return Err(still_working_error());
        }
        self.finishing.learn(&work, actor, ended);
        if application.spec.done.is_none() {
            self.watched_for = Some(self.watched_for.map_or(period, |earlier| earlier.min(period)));
        }
        Ok(())
    }
}

pub fn still_working_error() -> Stop {
    Stop::bad_input(
        tr!("the application is still working after the action has ended"),
        tr!("add `done`, a command that exits with 0 once that work has finished"),
    )
}

fn await_done(application: &mut Application, actor: Actor) -> Result<(), Stop> {
    let limit = application.options.command_limit();
    let is_done = |application: &mut Application| {
        if application.is_done()? {
            return Ok(true);
        }
        application.wait(DONE_INTERVAL).map(|()| false)
    };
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

/// Learns the background traffic, and returns the current trace without it.
fn remove_background(application: &mut Application, period: Span) -> Result<RunTrace, Stop> {
    let has_background_traffic = await_no_new_label(application, period)?;
    if has_background_traffic {
        // The request's work is over, so record a sample of the background traffic, including what `done` causes.
        let sample_time = period.min(WATCH);
        let start = application.recorder.state().run.trace.steps.len();
        application.wait_until(sample_time, |application| application.is_done().map(|_| false))?;
        let state = &mut *application.recorder.state();
        state.noise.watched_for += sample_time;
        state.run.trace.steps[start..].iter().for_each(|step| _ = state.noise.add(step));
    }
    let state = application.recorder.state();
    Ok(state.noise.remove_from(&state.run.trace))
}

/// Waits until no step with a new label, such as `GET stock`, has come for `period`. Returns whether steps with known
/// labels were still arriving after the last new label, which shows that there is background traffic.
fn await_no_new_label(application: &mut Application, period: Span) -> Result<bool, Stop> {
    let mut seen = Noise::default();
    let mut examined = 0;
    let mut last_new_at = application.recorder.state().run.now();
    let mut has_repeats = false;
    application.wait_until(application.options.command_limit(), |application| {
        // `done` may call the application. Running it here makes that traffic count as background too.
        application.is_done()?;
        let run = &application.recorder.state().run;
        for step in &run.trace.steps[examined..] {
            let is_new = seen.add(step);
            has_repeats = !is_new && step.sent > last_new_at;
            if is_new {
                last_new_at = last_new_at.max(step.sent);
            }
        }
        examined = run.trace.steps.len();
        Ok(run.now().since(last_new_at) >= period)
    })?;
    Ok(has_repeats)
}
