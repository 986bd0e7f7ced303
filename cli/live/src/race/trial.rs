//! Runs one trial on the application, and judges it.

use std::time::{Duration, Instant};

use locklab_core::i18n::Text;
use locklab_core::race::{
    Actor, Baseline, Blocked, EventKind, Judge, Key, Kind, Lab, Outcome, Plan, Problem, Progress, Trace, Trial,
};
use locklab_core::time::{Span, Time};
use locklab_core::tr;

use super::application::Application;
use super::progress::{Status, has_given_up, last_progress, patience, patience_with_both, status};
use super::recorder::Trap;
use super::rehearsal::{DONE_INTERVAL, Rehearsal, await_first_answer, finish_alone, run_alone};
use super::servers;
use super::stop::Stop;

/// Two requests that both make no progress for this long after the pause are in a deadlock.
const DEADLOCK: Span = Span::from_secs(6);

/// A single request gets at least this long, because it may be sleeping between two attempts.
const LONGEST_BACKOFF: Span = Span::from_secs(30);

/// The time for what a request sends together with its paused step.
const PARALLEL_STEPS: Span = Span::from_millis(5);

/// The wait before a failed check is run again, in case something was still being written.
const SECOND_LOOK: Span = Span::from_millis(100);

/// The time for a server to finish a request whose client has gone, or for one that has just been unblocked.
const DRAIN: Span = Span::from_millis(1_500);

/// The [`Lab`] that runs trials on a real application.
pub struct Trials<'a, 'r> {
    application: &'r mut Application<'a>,
    rehearsal: &'r Rehearsal,
    baseline: &'r Baseline,
    start: Instant,
    /// Whether the next trial waits for the user during its pause.
    pub stops: bool,
    /// Whether the last trial did something after which a server may crash.
    was_hostile: bool,
}

/// The result of a trial, without its plan.
struct Report {
    outcome: Outcome,
    trace: Trace,
    blocked: Option<Blocked>,
}

impl Lab for Trials<'_, '_> {
    type Error = Stop;

    fn run(&mut self, plan: &Plan) -> Result<Trial, Stop> {
        let is_hostile = !matches!(plan.kind, Kind::Pause | Kind::TwoPauses) || self.stops;
        let Report { outcome, trace, blocked } = self.guarded(is_hostile, |trials| match plan.kind {
            Kind::Error => trials.fail_step(plan),
            Kind::Pause | Kind::LongPause | Kind::Expiry | Kind::TwoPauses => trials.interleave(plan),
        })?;
        let paused = trace.events.iter().find(|event| matches!(event.kind, EventKind::Paused(_)));
        let resumed = trace.time_of(plan.actor, &EventKind::Resumed);
        let pause = paused.zip(resumed).map_or(Span::ZERO, |(paused, resumed)| resumed.since(paused.at));
        // Repetitions do not stop, and a control run need not wait as long as the user did.
        let pause =
            if std::mem::take(&mut self.stops) { pause.min(self.application.options.long_pause()) } else { pause };
        Ok(Trial { plan: plan.clone(), outcome, trace, blocked, pause })
    }

    fn run_without_overlap(&mut self, trial: &Trial) -> Result<Trial, Stop> {
        let Report { outcome, trace, blocked } =
            self.guarded(/* is_hostile */ true, |trials| trials.pause_alone(trial))?;
        Ok(Trial { plan: trial.plan.clone(), outcome, trace, blocked, pause: trial.pause })
    }

    fn has_time(&self) -> bool {
        self.start.elapsed() < Duration::from_micros(self.application.options.budget.micros())
    }

    fn show(&mut self, progress: Progress) {
        self.application.console.show_progress(progress);
    }
}

impl<'a, 'r> Trials<'a, 'r> {
    /// Starts the clock of the budget.
    pub fn new(application: &'r mut Application<'a>, rehearsal: &'r Rehearsal) -> Trials<'a, 'r> {
        Trials {
            application,
            rehearsal,
            baseline: &rehearsal.baseline,
            start: Instant::now(),
            stops: false,
            was_hostile: false,
        }
    }

    /// Runs a trial on reset data. A server that a fault makes exit is restarted; any other exit ends the search.
    fn guarded(
        &mut self,
        is_hostile: bool,
        run: impl FnOnce(&mut Self) -> Result<Report, Stop>,
    ) -> Result<Report, Stop> {
        match self.application.reset().and_then(|()| self.application.look()) {
            Err(Stop::ServerExited(_)) if self.was_hostile => {
                self.restart()?;
                self.application.reset()?;
            }
            other => other?,
        }
        self.was_hostile = is_hostile;
        match run(self) {
            Err(Stop::ServerExited(_)) if is_hostile => {
                let trace = self.application.recorder.next_run();
                self.restart()?;
                Ok(Report { outcome: Outcome::ServerExited, trace, blocked: None })
            }
            other => other,
        }
    }

    /// Pauses one request while the other runs.
    fn interleave(&mut self, plan: &Plan) -> Result<Report, Stop> {
        let actor = plan.actor;
        let other = actor.other();
        if !self.run_to_step(plan)? {
            return self.abandon(Outcome::Missed);
        }
        self.stop_for_user(&tr!("{actor} is paused, and {other} has not started.", actor, other))?;
        if let Some(second) = &plan.second {
            self.application.recorder.state().run.set_trap(Trap {
                actor: other,
                name: second.name.clone(),
                fails: false,
            });
        }
        self.application.start_action(other)?;
        let mut blocked = self.run_while_possible(other)?;
        let has_waited = blocked.is_some();
        if plan.kind == Kind::LongPause && has_waited {
            blocked = self.outwait(other, blocked)?;
        }
        self.stop_for_user(&tr!("{other} has run as far as it can, and {actor} is still paused.", actor, other))?;
        if self.has_given_up() {
            return self.abandon(Outcome::GaveUp).map(|report| Report { blocked, ..report });
        }
        if plan.second.is_some() {
            if !self.application.recorder.state().run.is_paused(other) {
                return self.abandon(Outcome::Missed);
            }
            self.application.recorder.state().run.running = vec![actor];
            self.application.recorder.resume(actor);
            self.run_while_possible(actor)?;
            if self.has_given_up() {
                return self.abandon(Outcome::GaveUp);
            }
        }
        self.conclude(plan, has_waited).map(|report| Report { blocked, ..report })
    }

    /// Repeats the pause of `trial`, and runs the other request only afterwards.
    fn pause_alone(&mut self, trial: &Trial) -> Result<Report, Stop> {
        if !self.run_to_step(&trial.plan)? {
            return self.abandon(Outcome::Missed);
        }
        self.application.wait(trial.pause)?;
        if self.has_given_up() {
            return self.abandon(Outcome::GaveUp);
        }
        if self.finish(trial.plan.kind)?.is_some() {
            return self.abandon(Outcome::GaveUp);
        }
        self.application.start_action(trial.plan.actor.other())?;
        self.conclude(&trial.plan, /* has_waited */ false)
    }

    /// Makes a step fail. If that leaves a lock behind, tests whether the lock is what keeps the other request out.
    ///
    /// The check alone would not do: a correct program also loses the work of a request that fails.
    fn fail_step(&mut self, plan: &Plan) -> Result<Report, Stop> {
        let actor = plan.actor;
        let other = actor.other();
        if !self.run_to_step(plan)? {
            return self.abandon(Outcome::Missed);
        }
        // A request that still runs may be about to retry the step.
        if !self.application.wait_until(DEADLOCK, |application| Ok(!application.is_running(actor)))? {
            return self.abandon(Outcome::GaveUp);
        }
        let answer = self.application.recorder.state().run.trace.answer(actor).cloned();
        let grace = if self.baseline.profiles[actor].may_work_after(answer.as_ref()) {
            DEADLOCK
        } else {
            patience(self.baseline, actor)
        };
        let baseline = self.baseline;
        if self.application.wait_until(grace, |application| Ok(held_locks(application, baseline, actor)?.is_empty()))? {
            return self.abandon(Outcome::Passed);
        }

        self.application.start_action(other)?;
        let is_stuck = self.finish(Kind::Error)?.is_some();
        let left = held_locks(self.application, baseline, actor)?;
        let trace = self.application.recorder.state().run.trace.clone();
        if left.is_empty() || acquires_any(baseline, &trace, other, &left) {
            return self.abandon(Outcome::Passed);
        }
        if is_stuck {
            let is_waiting = baseline
                .lock_use(&trace)
                .steps_of(&trace, other)
                .any(|(_, event)| event.is_some_and(|event| left.contains(event.key())));
            return self.abandon(if is_waiting { Outcome::Failed(Problem::Waiting(other)) } else { Outcome::GaveUp });
        }
        self.application.recorder.next_run();
        let Some(problem) = self.problem()? else {
            return Ok(Report { outcome: Outcome::Passed, trace, blocked: None });
        };
        self.application.keyspace().delete(&left)?;
        self.application.start_action(other)?;
        self.finish(Kind::Error)?;
        let is_cause = acquires_any(baseline, &self.application.recorder.state().run.trace, other, &left);
        self.abandon(if is_cause { Outcome::Failed(problem) } else { Outcome::Passed })
            .map(|report| Report { trace, ..report })
    }

    /// Starts the plan's request, and returns whether it came to the plan's step. Makes its leases expire if asked to.
    fn run_to_step(&mut self, plan: &Plan) -> Result<bool, Stop> {
        let actor = plan.actor;
        let baseline = self.baseline;
        let name = baseline.profiles[actor].steps()[plan.step].name.clone();
        self.application.recorder.state().run.set_trap(Trap { actor, name, fails: plan.kind == Kind::Error });
        self.application.start_action(actor)?;
        self.application.wait_until(self.application.options.command_limit(), |application| {
            let run = &application.recorder.state().run;
            Ok(run.has_sprung() || matches!(status(baseline, run, actor, Time::START), Status::Finished | Status::Idle))
        })?;
        if !self.application.recorder.state().run.has_sprung() {
            return Ok(false);
        }
        self.application.wait(PARALLEL_STEPS)?;
        // The effect of the previous step may not have been recorded yet.
        self.application
            .wait_until(SECOND_LOOK, |application| Ok(application.recorder.state().run.awaited.len() <= 1))?;
        if plan.kind == Kind::Expiry {
            let leases = held_locks(self.application, baseline, actor)?;
            self.application.keyspace().delete(&leases)?;
            let run = &mut self.application.recorder.state().run;
            leases.into_iter().for_each(|key| run.record(actor, EventKind::Expired(key)));
        }
        Ok(true)
    }

    /// Lets `actor` run until it has finished, is paused or is blocked. Returns what blocks it.
    fn run_while_possible(&mut self, actor: Actor) -> Result<Option<Blocked>, Stop> {
        let baseline = self.baseline;
        let mut last = Status::Working;
        self.application.wait_until(self.application.options.command_limit(), |application| {
            let run = &application.recorder.state().run;
            last = if run.is_paused(actor) { Status::Finished } else { status(baseline, run, actor, Time::START) };
            Ok(last != Status::Working || has_given_up(baseline, run))
        })?;
        Ok(match last {
            Status::Blocked(blocked) => Some(blocked),
            Status::Working => Some(Blocked::After(None)),
            Status::Idle | Status::Finished => None,
        })
    }

    /// Waits for a blocked request to time out. Returns `blocked` unless it has finished.
    fn outwait(&mut self, actor: Actor, blocked: Option<Blocked>) -> Result<Option<Blocked>, Stop> {
        let baseline = self.baseline;
        let limit = self.application.options.long_pause();
        let mut has_finished = false;
        self.application.wait_until(limit, |application| {
            let run = &application.recorder.state().run;
            has_finished = matches!(status(baseline, run, actor, Time::START), Status::Finished | Status::Idle);
            Ok(has_finished || has_given_up(baseline, run))
        })?;
        Ok(blocked.filter(|_| !has_finished))
    }

    /// Lets both requests finish, and judges the result. `has_waited` if one was blocked during the pause.
    fn conclude(&mut self, plan: &Plan, has_waited: bool) -> Result<Report, Stop> {
        let hang = self.finish(plan.kind)?;
        if self.has_given_up() {
            return self.abandon(Outcome::GaveUp);
        }
        // A worker whose release fails after an expiry may never report that it is done.
        let is_waiting_for_done = !Actor::BOTH.iter().any(|actor| self.application.is_running(*actor));
        if let Some(silence) = hang.filter(|_| !(plan.kind == Kind::Expiry && is_waiting_for_done)) {
            return self.abandon(Outcome::Failed(Problem::Hang(silence)));
        }
        let trace = self.application.recorder.next_run();
        let outcome = self.judge(&trace, has_waited)?;
        Ok(Report { outcome, trace, blocked: None })
    }

    /// Resumes the paused requests, and waits for all their work. Returns for how long they were stuck, if they were.
    fn finish(&mut self, kind: Kind) -> Result<Option<Span>, Stop> {
        self.resume_both();
        let baseline = self.baseline;
        let long_limit = if kind == Kind::Error || kind == Kind::Expiry {
            DEADLOCK
        } else {
            self.application.options.command_limit().max(LONGEST_BACKOFF)
        };
        let slack = patience_with_both(baseline);
        let mut stuck_for = None;
        // A request that keeps sending new steps is not stuck, but the trial must end.
        let has_ended = self.application.wait_until(Span(long_limit.micros() * 4) + slack, |application| {
            let (is_over, silence) = settle(application, baseline);
            if is_over && application.is_done()? {
                return Ok(true);
            }
            application.wait(if is_over { DONE_INTERVAL } else { Span::ZERO })?;
            if silence > DEADLOCK + slack {
                let run = &application.recorder.state().run;
                let is_deadlock = Actor::BOTH.iter().all(|actor| application.is_running(*actor))
                    || baseline.lock_use(&run.trace).cycle(&run.trace).is_some();
                stuck_for =
                    if is_deadlock { Some(DEADLOCK) } else { Some(long_limit).filter(|limit| silence > *limit) };
            }
            Ok(stuck_for.is_some())
        })?;
        Ok(stuck_for.or((!has_ended).then_some(long_limit)))
    }

    fn resume_both(&mut self) {
        {
            let run = &mut self.application.recorder.state().run;
            run.disarm();
            let mut started: Vec<Actor> = Actor::BOTH
                .into_iter()
                .filter(|actor| run.trace.time_of(*actor, &EventKind::Started).is_some())
                .collect();
            started.retain(|actor| {
                run.is_paused(*actor) || status(self.baseline, run, *actor, Time::START) != Status::Finished
            });
            started.sort_by_key(|actor| !run.is_paused(*actor));
            if !started.is_empty() {
                run.running = started;
            }
        }
        Actor::BOTH.into_iter().for_each(|actor| self.application.recorder.resume(actor));
    }

    /// Runs the check. A request that was turned away is sent again, as its user would do, before a failure counts.
    fn judge(&mut self, trace: &Trace, has_waited: bool) -> Result<Outcome, Stop> {
        let Some(mut problem) = self.problem()? else { return Ok(Outcome::Passed) };
        let is_state = self.application.spec.judge.is_state();
        let turned_away = self.baseline.turned_away(trace, is_state);
        if (turned_away.is_empty() || has_waited) && self.application.has_processes() {
            // The action may have timed out while its server went on.
            self.application.wait(if turned_away.is_empty() { SECOND_LOOK } else { DRAIN })?;
            let Some(lasting) = self.problem()? else { return Ok(Outcome::Passed) };
            problem = lasting;
        }
        for &actor in &turned_away {
            // A state that includes the answers can match a serial one only with the new answer.
            if is_state {
                self.application.start_action(actor)?
            } else {
                self.application.repeat_action(actor)?
            }
            if self.finish(Kind::Pause)?.is_some() {
                self.recover()?;
                return Ok(Outcome::Failed(problem));
            }
            self.application.recorder.next_run();
        }
        Ok(if turned_away.is_empty() || self.problem()?.is_some() {
            Outcome::Failed(problem)
        } else {
            Outcome::TurnedAway
        })
    }

    /// Runs `check` or `state`, and returns what is wrong.
    fn problem(&mut self) -> Result<Option<Problem>, Stop> {
        let reading = self.application.read()?;
        let serial = &self.rehearsal.states;
        Ok(match self.application.spec.judge {
            Judge::Check(_) => (!reading.is_success).then_some(Problem::Check(reading.text)),
            Judge::State(_) if serial.contains(&reading.text) => None,
            Judge::State(_) => Some(Problem::State { found: reading.text, serial: serial.clone() }),
        })
    }

    /// Ends a trial whose outcome needs no check.
    fn abandon(&mut self, outcome: Outcome) -> Result<Report, Stop> {
        self.resume_both();
        let trace = self.application.recorder.state().run.trace.clone();
        self.recover()?;
        if outcome == Outcome::GaveUp && self.application.has_processes() {
            self.application.wait(DRAIN)?;
        }
        Ok(Report { outcome, trace, blocked: None })
    }

    /// Leaves no request running. If taking the locks away does not achieve that, the servers are restarted.
    fn recover(&mut self) -> Result<(), Stop> {
        self.resume_both();
        let baseline = self.baseline;
        let limit = DRAIN + patience_with_both(baseline);
        let is_over = self.application.wait_until(limit, |application| {
            let (is_over, silence) = settle(application, baseline);
            for actor in Actor::BOTH.into_iter().filter(|_| silence > SECOND_LOOK) {
                let locks = held_locks(application, baseline, actor)?;
                application.keyspace().delete(&locks)?;
            }
            Ok(is_over && application.is_done()?)
        })?;
        if is_over { Ok(()) } else { self.restart() }
    }

    /// Restarts the servers and warms them up again, so that the next trial sees the usual steps.
    fn restart(&mut self) -> Result<(), Stop> {
        self.application.end_actions();
        if self.application.spec.servers.is_empty() {
            return Ok(());
        }
        self.application.servers.clear();
        self.application.restore_redis()?;
        servers::start(self.application)?;
        self.application.reset()?;
        await_first_answer(self.application)?;
        finish_alone(self.application, Actor::A, self.rehearsal.tail)?;
        run_alone(self.application, Actor::B, self.rehearsal.tail)
    }

    fn has_given_up(&self) -> bool {
        has_given_up(self.baseline, &self.application.recorder.state().run)
    }

    /// Says where the trial stands and where the data is, and waits for the user.
    fn stop_for_user(&mut self, situation: &Text) -> Result<(), Stop> {
        if !self.stops {
            return Ok(());
        }
        let addresses = Text::list(self.application.environment.addresses());
        self.application.console.prompt(&tr!("{situation} The direct addresses: {addresses}.", situation, addresses));
        self.application.wait_until(Span(u64::MAX), |application| Ok(application.console.has_answered())).map(drop)
    }
}

/// Returns whether the requests that were started have no more work, and for how long neither has made progress.
///
/// Steps are no longer attributed to a request that has finished.
fn settle(application: &Application, baseline: &Baseline) -> (bool, Span) {
    let run = &mut application.recorder.state().run;
    let progress = Actor::BOTH.map(|actor| last_progress(baseline, run, actor)).into_iter().max().unwrap_or_default();
    let silence = run.now().since(progress);
    let mut is_over = true;
    for actor in Actor::BOTH {
        if run.trace.time_of(actor, &EventKind::Started).is_none() {
            continue;
        }
        let status = status(baseline, run, actor, progress);
        if status == Status::Finished && run.running.len() == 2 {
            run.running = vec![actor.other()];
        }
        // A worker that was refused a lock may have dropped its job. With `done`, the user says when work is over.
        let has_lost_interest = application.spec.done.is_some() || silence > DRAIN + DRAIN;
        is_over &= match status {
            Status::Finished | Status::Idle => true,
            Status::Working | Status::Blocked(_) => !application.is_running(actor) && has_lost_interest,
        };
    }
    (is_over, silence)
}

/// Returns the locks that `actor` has taken in the current run, and that still exist.
fn held_locks(application: &Application, baseline: &Baseline, actor: Actor) -> Result<Vec<Key>, Stop> {
    let keys = {
        let run = &application.recorder.state().run;
        baseline.lock_use(&run.trace).held_by(actor, run.now()).map(|hold| hold.key.clone()).collect()
    };
    Ok(application.keyspace().existing(keys)?)
}

fn acquires_any(baseline: &Baseline, trace: &Trace, actor: Actor, keys: &[Key]) -> bool {
    baseline.lock_use(trace).holds.iter().any(|hold| hold.actor == actor && keys.contains(&hold.key))
}
