//! Runs the requests one after the other, to learn their steps, the background traffic and the correct states.

use std::collections::BTreeSet;

use locklab_core::i18n::Text;
use locklab_core::race::{Actor, Answer, Baseline, Noise, SerialRun, Step, Trace};
use locklab_core::time::{Span, Time};
use locklab_core::tr;

use super::application::{Application, Reading, quote};
use super::servers;
use super::stop::Stop;

/// For how long nothing new must happen after a response before the request counts as finished. It is also the
/// longest period of background traffic that is certain to be recognized.
const WATCH: Span = Span::from_millis(1_200);

/// The same if the request seems to have left its work to something else.
const LONG_WATCH: Span = Span::from_secs(4);

/// The same if `done` tells when the work has finished, so that only background traffic is left to find.
const SHORT_WATCH: Span = Span::from_millis(400);

/// The silence that ends a request whose work is known to be over.
const QUIET: Span = Span::from_millis(10);

/// The pause between two runs of `done`.
pub const DONE_INTERVAL: Span = Span::from_millis(10);

/// What the serial runs have shown.
#[derive(Debug)]
pub struct Rehearsal {
    pub baseline: Baseline,
    /// What `check` or `state` prints after each serial order.
    pub states: Vec<String>,
    /// Whether that is also what it prints before the requests.
    pub is_state_constant: bool,
    /// For how long the application was watched for work after a response, unless `done` says that.
    pub watched_for: Option<Span>,
    /// For how long steps follow the end of an action and of `done`.
    pub tail: Span,
}

/// Warms the application up, and learns from serial runs.
///
/// # Errors
/// Fails if the actions or the check do not work even without concurrency.
pub fn rehearse(application: &mut Application) -> Result<Rehearsal, Stop> {
    application.console.show_status(&tr!("Running the requests one after the other"));
    let WarmUp { tail, watched_for, initial } = warm_up(application)?;
    let mut runs: Vec<SerialRun> = Vec::new();
    let mut states: Vec<String> = Vec::new();
    for (number, first) in [Actor::A, Actor::B, Actor::A, Actor::B].into_iter().enumerate() {
        if number == 3 && do_the_same(application, &runs) {
            break;
        }
        application.reset()?;
        run_alone(application, first, tail)?;
        run_alone(application, first.other(), tail)?;
        let run = SerialRun { first, trace: application.recorder.next_run() };
        expect_steps(application, &run)?;
        runs.push(run);
        if number == 1 {
            expect_a_success(&runs)?;
        }
        states.push(read_serial(application, &runs[number])?);
        if application.spec.judge.is_state() && number >= 2 && states[number] != states[number - 2] {
            return Err(unstable_state(&states[number - 2], &states[number]));
        }
    }
    let is_state_constant = initial.is_some_and(|initial| states.iter().all(|state| *state == initial));
    if is_state_constant && states[0].is_empty() {
        let problem = quote(tr!("`state` is empty both before and after the requests"), &application.read()?.log);
        return Err(Stop::bad_input(problem, tr!("it must print the data that the requests change")));
    }
    let baseline = Baseline::learn(&runs);
    if let Some(actor) = baseline.paused.iter().find(|actor| baseline.profiles[**actor].steps().is_empty()) {
        return Err(nothing_sent(application, *actor, runs[0].trace.answer(*actor)));
    }
    application.recorder.adopt(&baseline);
    Ok(Rehearsal { baseline, states, is_state_constant, watched_for, tail })
}

/// Runs an action to the end of its work, while no other request runs.
pub fn run_alone(application: &mut Application, actor: Actor, tail: Span) -> Result<(), Stop> {
    application.start_action(actor)?;
    finish_alone(application, actor, tail)
}

/// Waits for the end of the work of an action that has been started.
pub fn finish_alone(application: &mut Application, actor: Actor, tail: Span) -> Result<(), Stop> {
    application.await_action(actor)?;
    await_done(application)?;
    application.wait(Span(tail.micros() * 3 / 2))?;
    let is_quiet = |application: &mut Application| {
        let run = &application.recorder.state().run;
        let last = run.trace.steps.last().map_or(Time::START, Step::last_time);
        Ok(run.awaited.is_empty() && run.now().since(last) >= QUIET)
    };
    application.wait_until(SHORT_WATCH, is_quiet).map(drop)
}

fn await_done(application: &mut Application) -> Result<(), Stop> {
    let limit = application.options.command_limit();
    let is_done =
        |application: &mut Application| Ok(application.is_done()? || application.wait(DONE_INTERVAL).map(|()| false)?);
    if application.wait_until(limit, is_done)? {
        return Ok(());
    }
    let process = application.run("done", application.spec.done.as_deref().unwrap_or_default())?;
    let problem = tr!("`done` did not succeed within {limit} of a request that ran alone", limit);
    let hint = tr!("it must exit with 0 once the work has finished; check that a worker is listed under `server`");
    Err(Stop::could_not_run(application.with_output(problem, &process), Some(hint)))
}

struct WarmUp {
    tail: Span,
    watched_for: Option<Span>,
    /// What `state` prints before the requests.
    initial: Option<String>,
}

/// Runs each action once, and watches what follows its response.
fn warm_up(application: &mut Application) -> Result<WarmUp, Stop> {
    application.reset()?;
    let initial = read_state(application)?;
    let mut result = WarmUp { tail: Span::ZERO, watched_for: None, initial };
    await_first_answer(application)?;
    watch_after_response(application, &mut result)?;
    application.recorder.next_run();
    application.start_action(Actor::B)?;
    if application.spec.actions[Actor::A] == application.spec.actions[Actor::B] {
        finish_alone(application, Actor::B, result.tail)?;
    } else {
        application.await_action(Actor::B)?;
        watch_after_response(application, &mut result)?;
    }
    Ok(result)
}

/// Runs A. If no server is known to be ready, as when one has a fixed port, it is run again until it succeeds.
pub fn await_first_answer(application: &mut Application) -> Result<(), Stop> {
    let has_answered = |application: &mut Application| {
        application.recorder.next_run();
        application.start_action(Actor::A)?;
        application.await_action(Actor::A)?;
        let has_failed = application.recorder.state().run.trace.answer(Actor::A).is_some_and(Answer::is_failure);
        if !has_failed || !servers::has_no_open_port(application) {
            return Ok(true);
        }
        application.wait(SHORT_WATCH).map(|()| false)
    };
    application.wait_until(application.options.start_limit(), has_answered).map(drop)
}

/// Tells the work that follows a response from background traffic: the first stops, and the second goes on.
fn watch_after_response(application: &mut Application, result: &mut WarmUp) -> Result<(), Stop> {
    await_done(application)?;
    let ended = application.recorder.state().run.now();
    // The last process of an action takes a moment to be reaped.
    if application.wait_until(QUIET + QUIET, |application| Ok(!application.has_processes()))? {
        return Ok(());
    }
    let state_at_end = read_state(application)?;
    let watch = match application.spec.done {
        Some(_) => SHORT_WATCH,
        None if seems_unfinished(application) || (state_at_end.is_some() && state_at_end == result.initial) => {
            LONG_WATCH
        }
        None => WATCH,
    };
    if await_no_new_label(application, watch)? {
        let start = application.recorder.state().run.trace.steps.len();
        application.wait_until(watch.min(WATCH), |application| application.is_done().map(|_| false))?;
        let state = &mut *application.recorder.state();
        state.run.trace.steps[start..].iter().for_each(|step| _ = state.noise.add(step));
    }
    let tail = {
        let state = application.recorder.state();
        let mut work = state
            .run
            .trace
            .steps
            .iter()
            .filter(|step| !state.noise.contains(&step.label, step.access, step.connection));
        work.next_back().map_or(Span::ZERO, |last| last.last_time().since(ended))
    };
    if tail == Span::ZERO && read_state(application)? != state_at_end {
        return Err(still_working());
    }
    result.tail = result.tail.max(tail);
    if application.spec.done.is_none() {
        result.watched_for = Some(result.watched_for.map_or(watch, |earlier| earlier.min(watch)));
    }
    Ok(())
}

/// Returns whether the request has handed something to a consumer, or has written nothing.
fn seems_unfinished(application: &Application) -> bool {
    let run = &application.recorder.state().run;
    run.has_handed_off || !run.trace.steps.iter().any(Step::may_have_written)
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

/// Returns what `state` prints, if the verdict comes from it. What it sends through the application is not recorded.
fn read_state(application: &mut Application) -> Result<Option<String>, Stop> {
    if !application.spec.judge.is_state() {
        return Ok(None);
    }
    let running = std::mem::take(&mut application.recorder.state().run.running);
    let reading = application.read()?;
    application.recorder.state().run.running = running;
    Ok(Some(reading.text))
}

/// Returns whether B needs no turn of its own, because it is the same command and sent the same kinds of steps.
fn do_the_same(application: &Application, runs: &[SerialRun]) -> bool {
    let verbs = |run: &SerialRun| -> BTreeSet<String> {
        run.trace.steps_of(run.first).map(|step| step.label.verb.clone()).collect()
    };
    application.spec.actions[Actor::A] == application.spec.actions[Actor::B] && verbs(&runs[0]) == verbs(&runs[1])
}

/// Runs `check` or `state` after a serial run, which it must accept.
fn read_serial(application: &mut Application, run: &SerialRun) -> Result<String, Stop> {
    let Reading { is_success, text, log } = application.read()?;
    if is_success {
        return Ok(text);
    }
    expect_a_success(std::slice::from_ref(run))?;
    if application.spec.judge.is_state() {
        return Err(Stop::could_not_run(quote(tr!("`state` failed"), &log), None));
    }
    if application.has_processes() {
        application.wait(WATCH)?;
        if application.read()?.is_success {
            return Err(still_working());
        }
    }
    let problem = tr!(
        "`check` fails without any concurrency, after {first} and then {second}",
        first = run.first,
        second = run.first.other()
    );
    let hint = tr!(
        "it must pass when the requests run one after the other, and `reset` must undo all that they do ({answers})",
        answers = answers(&run.trace, run.first)
    );
    Err(Stop::bad_input(quote(problem, &log), hint))
}

fn answers(trace: &Trace, first: Actor) -> Text {
    let describe =
        |actor| tr!("{actor}: {answer}", actor, answer = trace.answer(actor).map(Answer::describe).unwrap_or_default());
    Text::join_clauses([first, first.other()].map(describe))
}

fn expect_steps(application: &Application, run: &SerialRun) -> Result<(), Stop> {
    let answer = run.trace.answer(run.first);
    let unreachable = application.recorder.state().unreachable.first().copied();
    if let Some(service) = unreachable.filter(|_| answer.is_some_and(Answer::is_failure)) {
        let target = &application.environment.services[service];
        let problem = tr!(
            "cannot connect to {address}, the address in {variable}",
            address = target.address.to_string(),
            variable = target.variable
        );
        return Err(Stop::could_not_run(problem, Some(tr!("start that service first, or list it under `server`"))));
    }
    match run.trace.steps_of(run.first).next() {
        Some(_) => Ok(()),
        None => Err(nothing_sent(application, run.first, answer)),
    }
}

/// Fails if no action succeeded, because two failed requests cannot race.
fn expect_a_success(runs: &[SerialRun]) -> Result<(), Stop> {
    let mut answers = runs.iter().flat_map(|run| Actor::BOTH.map(|actor| run.trace.answer(actor))).flatten();
    match runs[0].trace.answer(runs[0].first) {
        Some(first) if answers.all(Answer::is_failure) => {
            let problem = tr!(
                "both actions fail even one after the other, the first with exit code {code}",
                code = first.status.to_string()
            );
            Err(Stop::bad_input(
                quote(problem, &first.output),
                tr!("at least one must succeed every time, so `reset` must undo what earlier requests did"),
            ))
        }
        _ => Ok(()),
    }
}

fn nothing_sent(application: &Application, actor: Actor, answer: Option<&Answer>) -> Stop {
    let code = answer.map(|answer| answer.status.to_string()).unwrap_or_default();
    let problem = tr!("action {actor} sent nothing through a proxy, and exited with code {code}", actor, code);
    let mut hint = tr!(
        "make the application take its Redis address from REDIS_URL, or from a variable that `[env]` derives from it, \
         and list the variables of its other services under `proxy`; for an address that is fixed in the code, see \
         `listen` in docs/race.md"
    );
    if answer.is_some_and(Answer::is_failure) {
        hint = tr!("check the action first; if it is right, {hint}", hint);
    }
    let background = application.recorder.state().noise.labels();
    if !background.is_empty() {
        hint = tr!(
            "{hint}. These also occur without a request, and do not count: {labels}",
            hint,
            labels = Text::list(background)
        );
    }
    Stop::bad_input(quote(problem, answer.map_or("", |answer| &answer.output)), hint)
}

fn still_working() -> Stop {
    Stop::bad_input(
        tr!("the application is still working after the action has ended"),
        tr!("add `done`, a command that exits with 0 once that work has finished"),
    )
}

fn unstable_state(first: &str, second: &str) -> Stop {
    let differing = first.lines().zip(second.lines()).find(|(left, right)| left != right);
    let (first, second) = differing.unwrap_or((first, second));
    Stop::bad_input(
        tr!("`state` differs between two identical serial runs: \"{first}\" and \"{second}\"", first, second),
        tr!("leave out ids and times, sort the rows, and make `reset` undo all that the requests do; if work follows \
             the response, add `done`"),
    )
}
