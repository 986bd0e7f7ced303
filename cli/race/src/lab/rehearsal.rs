//! Runs the requests one after the other, to learn their [steps](crate::Step) and the correct outcomes.
//!
//! After a warm-up, each order runs twice, so that values that vary anyway, such as random ids, can be ignored. Most
//! mistakes in the user's commands show here, such as a `reset` that misses a table, and each gets its own message.
//!
//! `reset`, `check`, `state` and `done` are those commands.

use locklab_core::i18n::Text;
use locklab_core::tr;

use super::application::{Application, Reading, quote};
use super::comparer::{Comparer, expect_readable_services};
use super::pace::{Pace, still_working_error};
use super::servers;
use super::stop::Stop;
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::comparison::survives_in_state;
use crate::conditions::SerialFailure;
use crate::problem::Problem;
use crate::schedule::{SHORT_WATCH, WATCH};
use crate::spec::Judge;
use crate::step::Origin;
use crate::trace::{Answer, RunTrace, SerialRun};
use crate::unreached::Unreached;
use crate::workers::WriteCounts;

/// The request that runs first in each serial run.
const ORDERS: [Actor; 4] = [Actor::A, Actor::B, Actor::A, Actor::B];

/// What the serial runs have shown.
#[derive(Debug)]
pub struct Rehearsal {
    /// The usual steps, timing and [answers](crate::Answer) of each request.
    pub baseline: Baseline,
    /// What `check` or `state` prints after each serial order.
    pub states: Vec<String>,
    /// Whether `state` prints the same after every serial order as before the requests.
    pub is_state_constant: bool,
    pub pace: Pace,
    /// A race within a single request, such as between two workers, if a serial run has shown one.
    pub serial_failure: Option<SerialFailure>,
}

/// Warms the application up, and learns from serial runs.
///
/// # Errors
/// Fails if the [actions](crate::Spec::actions) or the check do not work even without concurrency.
pub fn rehearse(application: &mut Application, comparer: &mut Comparer) -> Result<Rehearsal, Stop> {
    application.console.show_status(&tr!("Running the requests one after the other"));
    comparer.reset(application)?;
    let initial = application.read_initial_state()?;
    let mut pace = Pace::default();
    let warm_up = warm_up(application, &mut pace, initial.as_deref())?;
    let is_outcome_compared = application.spec.judge == Judge::Outcome;
    if is_outcome_compared {
        expect_readable_services(application)?;
    }
    let mut runs: Vec<SerialRun> = Vec::new();
    let mut states: Vec<String> = Vec::new();
    let mut sqlite = None;
    let mut serial_failure = None;
    for (number, first) in ORDERS.into_iter().enumerate() {
        comparer.reset(application)?;
        let sqlite_files = application.sqlite_databases();
        runs.push(pace.run_both(application, first)?);
        sqlite = sqlite.or(sqlite_files.changed_file());
        expect_steps(application, &runs[number], sqlite.as_deref())?;
        let has_tried_both_orders = number == 1;
        if has_tried_both_orders {
            expect_a_success(application, &runs)?;
        }
        match application.run_judge()? {
            Some(reading) if !reading.is_success => {
                serial_failure = Some(explain_failure(application, &mut pace, &runs[number], reading)?);
                break;
            }
            reading => states.extend(reading.map(|reading| reading.text)),
        }
        if !application.spec.judge.is_check() {
            comparer.add_serial(application, first, states.last().cloned())?;
        }
    }
    expect_no_duplicate_work(application, comparer, &mut pace.clone(), &runs)?;
    expect_restored_rows(application, comparer)?;
    if let Some(initial) = &initial {
        expect_stable_state(application, comparer, initial, &states)?;
    }
    let is_state_constant = initial.is_some_and(|initial| states.iter().all(|state| *state == initial));
    if is_state_constant && states[0].is_empty() {
        let problem = quote(
            tr!("`state` is empty both before and after the requests"),
            &application.run_judge()?.map(|reading| reading.log).unwrap_or_default(),
        );
        return Err(Stop::bad_input(problem, tr!("it must print the data that the requests change")));
    }
    // Remove background traffic, such as a worker's polling, from the runs.
    application.recorder.state().noise.separate(&mut runs);
    let mut baseline = Baseline::learn(&warm_up, &runs, application.spec.has_identical_actions());
    if let Some(file) = sqlite {
        // `unreached` lists signs of state that no proxy sees. The SQLite file replaces the vaguer `BypassesProxies`.
        baseline.unreached.retain(|sign| !matches!(sign, Unreached::BypassesProxies(_)));
        baseline.unreached.insert(0, Unreached::SqliteFile(file));
    }
    let has_no_steps = |actor: &Actor| baseline.profiles[*actor].steps().is_empty() && serial_failure.is_none();
    if let Some(actor) = Actor::BOTH.into_iter().find(has_no_steps) {
        return Err(nothing_sent_error(application, actor, runs[0].trace.answer(actor)));
    }
    if is_outcome_compared {
        expect_readable_services(application)?;
        comparer.expect_known_tables(application, &baseline)?;
    }
    application.recorder.state().baseline = Some(baseline.clone());
    Ok(Rehearsal { baseline, states, is_state_constant, pace, serial_failure })
}

/// Runs each action once, and watches what follows its response. Returns the steps of both.
fn warm_up(application: &mut Application, pace: &mut Pace, initial: Option<&str>) -> Result<RunTrace, Stop> {
    await_first_answer(application)?;
    let trace = application.recorder.state().run.trace.clone();
    // Report an action that failed without sending a step now, because waiting for `done` might only time out.
    if trace.steps.is_empty() && trace.answer(Actor::A).is_some_and(Answer::is_failure) {
        expect_steps(application, &SerialRun { first: Actor::A, trace }, None)?;
    }
    pace.watch(application, Actor::A, initial)?;
    if application.spec.has_one_action() {
        // B is the same command as A, so it need not be watched again.
        pace.run_alone(application, Actor::B)?;
    } else {
        application.start_action(Actor::B)?;
        application.await_action(Actor::B)?;
        pace.watch(application, Actor::B, initial)?;
    }
    let trace = application.recorder.next_run();
    Ok(application.recorder.state().noise.remove_from(&trace))
}

/// Restarts the servers and warms them up again, so that the next run has the usual steps.
pub fn restart(application: &mut Application, pace: &mut Pace) -> Result<(), Stop> {
    application.end_actions();
    if application.spec.servers.is_empty() {
        return Ok(());
    }
    application.servers.clear();
    application.restore_redis()?;
    servers::start(application)?;
    application.reset()?;
    await_first_answer(application)?;
    pace.finish_alone(application, Actor::A)?;
    pace.run_alone(application, Actor::B)
}

/// Runs action A. If it fails and no server listens on the port that Locklab assigned, a server may still be starting
/// on a local port that the action hard-codes, so the action is retried.
fn await_first_answer(application: &mut Application) -> Result<(), Stop> {
    let has_answered = |application: &mut Application| {
        application.recorder.next_run();
        application.start_action(Actor::A)?;
        application.await_action(Actor::A)?;
        let has_failed = application.recorder.state().run.trace.answer(Actor::A).is_some_and(Answer::is_failure);
        let should_retry = has_failed && application.spec.names_local_host() && servers::has_no_open_port(application);
        if !should_retry {
            return Ok(true);
        }
        application.wait(SHORT_WATCH).map(|()| false)
    };
    application.wait_until(application.options.start_limit(), has_answered).map(drop)
}

/// Finds out why `check` or `state` failed after a serial run.
///
/// Returns `Ok` only for a race within one request: two workers made the same write, and the check passes without one
/// of them. Any other cause is a mistake in the user's commands, and is returned as an error.
fn explain_failure(
    application: &mut Application,
    pace: &mut Pace,
    run: &SerialRun,
    Reading { text, log, .. }: Reading,
) -> Result<SerialFailure, Stop> {
    expect_a_success(application, std::slice::from_ref(run))?;
    if application.spec.judge.is_state() {
        return Err(Stop::could_not_run(quote(tr!("`state` failed"), &log), None));
    }
    if application.has_processes() {
        application.wait(WATCH)?;
        if application.run_judge()?.is_some_and(|reading| reading.is_success) {
            return Err(still_working_error());
        }
    }
    let mut hint = tr!(
        "it must pass when the requests run one after the other, and `reset` must undo all that they do ({answers})",
        answers = describe_answers(&run.trace, run.first)
    );
    if let Some(indexes) = run.trace.writes_by_two_servers().next() {
        let [write, duplicate] = indexes.map(|index| &run.trace.steps[index]);
        let later_server = write.origin.max(duplicate.origin);
        if run_without(application, pace, run, later_server)?.is_some()
            && application.run_judge()?.is_some_and(|reading| reading.is_success)
        {
            return Ok(SerialFailure { trace: run.trace.clone(), problem: Problem::Check(text) });
        }
        hint =
            tr!("{hint}. Two servers both sent `{step}` for one request, so they may race", hint, step = write.text());
    }
    let problem = tr!(
        "`check` fails without any concurrency, after {first} and then {second}",
        first = run.first,
        second = run.first.other()
    );
    Err(Stop::bad_input(quote(problem, &log), hint))
}

/// Fails if two workers made the same write to compared data, and one worker alone makes it less often.
fn expect_no_duplicate_work(
    application: &mut Application,
    comparer: &Comparer,
    pace: &mut Pace,
    runs: &[SerialRun],
) -> Result<(), Stop> {
    let mut twins = runs.iter().flat_map(|run| run.trace.writes_by_two_servers().map(move |writes| (run, writes)));
    let suspect = twins.find_map(|(run, writes)| {
        let write = Some(&run.trace.steps[writes[0]]).filter(|write| comparer.comparison.sees(write))?;
        Some((run, write, run.trace.redundant_worker(writes)?))
    });
    let Some((run, write, worker)) = suspect else { return Ok(()) };
    let again = run_without(application, pace, run, worker)?;
    if !again.is_some_and(|again| WriteCounts::new(&run.trace).exceeds(&WriteCounts::new(&again), write)) {
        return restart(application, pace);
    }
    let problem = tr!(
        "two workers both sent `{step}` for one request, without any pause, and one worker alone sends it less often",
        step = write.text()
    );
    let hint = tr!(
        "if they took the same job, claim it in one atomic step; for a verdict, write a `check` that counts the work"
    );
    Err(Stop::could_not_run(problem, Some(hint)))
}

/// Stops a server and repeats `run`. Returns its trace if the work gets done, and the actions end as they did.
fn run_without(
    application: &mut Application,
    pace: &mut Pace,
    run: &SerialRun,
    server: Origin,
) -> Result<Option<RunTrace>, Stop> {
    let Origin::Server(index) = server else { return Ok(None) };
    application.servers.remove(index);
    let statuses = |run: &SerialRun| Actor::BOTH.map(|actor| run.trace.answer(actor).map(|answer| answer.status));
    match application.reset().and_then(|()| pace.run_both(application, run.first)) {
        Ok(again) => Ok((statuses(&again) == statuses(run)).then_some(again.trace)),
        Err(Stop::Interrupted) => Err(Stop::Interrupted),
        Err(Stop::Failed(_) | Stop::ServerExited(_)) => Ok(None),
    }
}

fn describe_answers(trace: &RunTrace, first: Actor) -> Text {
    let describe =
        |actor| tr!("{actor}: {answer}", actor, answer = trace.answer(actor).map(Answer::describe).unwrap_or_default());
    Text::join_clauses([first, first.other()].map(describe))
}

/// Fails unless the first request of `run` sent a step. `sqlite` is a database that the run has changed.
fn expect_steps(application: &Application, run: &SerialRun, sqlite: Option<&str>) -> Result<(), Stop> {
    let answer = run.trace.answer(run.first);
    let unreachable = application.recorder.state().unreachable.first().copied();
    let has_failed = answer.is_some_and(Answer::is_failure);
    if has_failed && let Some(service) = unreachable {
        let target = &application.environment.services[service];
        return Err(Stop::unreachable(target.address, &target.variable));
    }
    match (run.trace.steps_of(run.first).next(), sqlite) {
        (Some(_), _) => Ok(()),
        (None, None) => Err(nothing_sent_error(application, run.first, answer)),
        (None, Some(file)) => Err(Stop::bad_input(
            tr!(
                "the application keeps its data in the SQLite database {file}, which has no network traffic to pause",
                file
            ),
            tr!("run the application on PostgreSQL or MySQL for this test"),
        )),
    }
}

/// Fails if no action succeeded, because two failed requests cannot race.
fn expect_a_success(application: &Application, runs: &[SerialRun]) -> Result<(), Stop> {
    let mut answers = runs.iter().flat_map(|run| Actor::BOTH.map(|actor| run.trace.answer(actor))).flatten();
    match runs[0].trace.answer(runs[0].first) {
        Some(first) if answers.all(Answer::is_failure) => {
            let problem = tr!(
                "both actions fail even one after the other, the first with exit code {code}",
                code = first.status.to_string()
            );
            Err(Stop::bad_input(
                quote(problem, &first.output),
                with_port_hint(
                    application,
                    tr!(
                        "at least one must succeed every time, so `snapshot = true` or `reset` must undo what earlier requests did"
                    ),
                ),
            ))
        }
        _ => Ok(()),
    }
}

/// Puts a likelier reason for a failed action before `hint`, if no server listens yet.
fn with_port_hint(application: &Application, hint: Text) -> Text {
    if !servers::has_no_open_port(application) {
        return hint;
    }
    tr!(
        "the server is not listening on $PORT. If it is still starting, begin its command with `PORT=$PORT`, so that \
         Locklab waits for that port. Otherwise, {hint}",
        hint
    )
}

fn nothing_sent_error(application: &Application, actor: Actor, answer: Option<&Answer>) -> Stop {
    let code = answer.map(|answer| answer.status.to_string()).unwrap_or_default();
    let output = answer.map_or("", |answer| &answer.output);
    let mut problem =
        quote(tr!("action {actor} sent nothing through a proxy, and exited with code {code}", actor, code), output);
    let mut hint = tr!(
        "make the application take its Redis address from REDIS_URL, or from a variable that `[env]` derives from it, \
         and list the variables of its other services under `proxy`; for an address that is fixed in the code, see \
         `listen` in docs/race.md"
    );
    if answer.is_some_and(Answer::is_failure) {
        problem = application.with_server_output(problem);
        hint = with_port_hint(application, tr!("check the action first; if it is right, {hint}", hint));
    }
    let background = application.recorder.state().noise.labels();
    if !background.is_empty() {
        hint = tr!(
            "{hint}. These also occur without a request, and do not count: {labels}",
            hint,
            labels = Text::list(background)
        );
    }
    Stop::bad_input(problem, hint)
}

/// Fails if the output of `state` varies too much between identical runs to show a race. `states` are its outputs
/// after the serial runs.
fn expect_stable_state(
    application: &mut Application,
    comparer: &Comparer,
    initial: &str,
    states: &[String],
) -> Result<(), Stop> {
    // Runs that are two apart in `ORDERS` have the same order.
    let Some((first, second)) = states.iter().zip(&states[2..]).find(|(first, again)| first != again) else {
        return Ok(());
    };
    application.reset()?;
    let after_reset = application.read_state()?.unwrap_or_default();
    if let Some(line) = survives_in_state(initial, &states[states.len() - 1], &after_reset) {
        return Err(not_restored(tr!("after a reset, `state` still prints \"{line}\"", line)));
    }
    if !comparer.comparison.is_state_unstable() {
        return Ok(());
    }
    let differing = first.lines().zip(second.lines()).find(|(left, right)| left != right);
    let (first, second) = differing.unwrap_or((first, second));
    Err(Stop::bad_input(
        tr!("`state` differs between two identical serial runs: \"{first}\" and \"{second}\"", first, second),
        tr!("sort the rows, and make `reset` undo all that the requests do; if work follows the response, add `done`"),
    ))
}

/// Fails if the serial runs change a database that nothing restores.
fn expect_restored_rows(application: &Application, comparer: &Comparer) -> Result<(), Stop> {
    let comparison = &comparer.comparison;
    let is_restored = application.spec.has_snapshot || application.spec.reset.is_some();
    if !is_restored && let Some(table) = comparison.changed_table() {
        return Err(not_restored(tr!("the requests change `{table}`, and nothing restores it", table)));
    }
    // A survivor is a column whose value carries over from one serial run to the next.
    if let Some(name) = comparison.survivor() {
        return Err(not_restored(tr!("`reset` does not restore `{name}`", name)));
    }
    Ok(())
}

fn not_restored(problem: Text) -> Stop {
    Stop::bad_input(
        problem,
        tr!(
            "every run must start from the same data: set `snapshot = true`, or make `reset` undo what the requests do"
        ),
    )
}
