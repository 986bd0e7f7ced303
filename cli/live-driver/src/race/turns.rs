//! Passes the turn between the requests, so that only one of them moves at a time.

use locklab_core::race::{Actor, Baseline, Problem};
use locklab_core::time::Span;

use super::application::Application;
use super::pace::DONE_INTERVAL;
use super::progress::{Status, has_given_up, last_progress_of_both, patience_with_both, status, waits_for_other};
use super::run::{Run, Standing};
use super::stop::Stop;

/// Two requests that wait for each other for this long are in a deadlock.
pub const DEADLOCK: Span = Span::from_secs(6);

/// The work that follows an answer has been dropped if it makes no progress for this long.
const DROPPED: Span = Span::from_secs(3);

/// Why the requests stopped taking turns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The caller's condition holds.
    Reached,
    /// Every request that is to run has finished its work.
    Finished,
    /// A client has timed out.
    GaveUp,
    /// They are seen to wait for a lock that will not be released.
    Stuck(Problem),
    /// They have made no progress for this long, and no step says why.
    Silent(Span),
}

/// Which requests run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cast {
    /// Both: one that has not started does so when it gets the turn.
    Both,
    /// Only those that have been started.
    Started,
}

pub struct Turns<'a, 'r> {
    pub application: &'r mut Application<'a>,
    pub baseline: &'r Baseline,
}

impl Turns<'_, '_> {
    /// Lets the requests take turns until `is_reached`. They may be silent for `limit`.
    pub fn take(&mut self, cast: Cast, limit: Span, is_reached: impl Fn(&Run) -> bool) -> Result<Ending, Stop> {
        let baseline = self.baseline;
        let slack = patience_with_both(baseline);
        let mut ending = None;
        // A request that keeps sending new steps is not silent, but the trial must end.
        self.application.wait_until(Span(limit.micros() * 4) + slack, |application| {
            ending = Turns { application, baseline }.look(cast, limit + slack, &is_reached)?;
            Ok(ending.is_some())
        })?;
        Ok(ending.unwrap_or(Ending::Silent(limit)))
    }

    /// Gives the turn to `actor`, and starts it if necessary.
    pub fn pass_to(&mut self, actor: Actor) -> Result<(), Stop> {
        if self.application.recorder.state().run.standing[actor] == Standing::NotStarted {
            return self.application.start_action(actor);
        }
        self.application.recorder.update(|run| run.give_turn(actor));
        Ok(())
    }

    /// Waits for at most `limit` until the status of the request that has the turn is one that `is_final` accepts.
    pub fn await_status(
        &mut self,
        actor: Actor,
        limit: Span,
        is_final: impl Fn(&Status) -> bool,
    ) -> Result<Status, Stop> {
        let baseline = self.baseline;
        let mut last = Status::Working;
        self.application.wait_until(limit, |application| {
            let run = &application.recorder.state().run;
            last = status(baseline, run, actor, run.turn_start);
            Ok(is_final(&last) || has_given_up(baseline, run))
        })?;
        Ok(last)
    }

    /// Takes the turn away from a request that has this status, and gives it to the other.
    pub fn switch(&mut self, actor: Actor, status: &Status) -> Result<(), Stop> {
        let other = actor.other();
        // Both change at once, so that no step arrives while neither request may move.
        let has_started = self.application.recorder.update(|run| {
            if run.standing[actor] == Standing::Moving && *status != Status::Finished {
                run.standing[actor] = Standing::Parked;
            }
            let has_started = run.standing[other] != Standing::NotStarted;
            if has_started {
                run.give_turn(other);
            }
            has_started
        });
        if has_started { Ok(()) } else { self.application.start_action(other) }
    }

    /// Returns whether the requests that have been started have no more work, as far as their steps show.
    pub fn is_over(&self) -> bool {
        self.situation(Cast::Started, DEADLOCK, |_| false).is_over
    }

    pub fn has_given_up(&self) -> bool {
        has_given_up(self.baseline, &self.application.recorder.state().run)
    }

    /// Passes the turn if the request that has it cannot move, and returns the ending once there is one.
    fn look(&mut self, cast: Cast, limit: Span, is_reached: impl Fn(&Run) -> bool) -> Result<Option<Ending>, Stop> {
        let Situation { actor, own, can_other_move, is_over, ending } = self.situation(cast, limit, &is_reached);
        if ending.is_none() && can_other_move && own != Status::Working {
            self.switch(actor, &own)?;
        } else if is_over && !matches!(ending, Some(Ending::Reached | Ending::GaveUp)) {
            if self.application.is_done()? {
                // The requests have gone on while `done` ran.
                let now = self.situation(cast, limit, is_reached);
                let has_changed = !now.is_over || matches!(now.ending, Some(Ending::Reached | Ending::GaveUp));
                return Ok((!has_changed).then_some(Ending::Finished));
            }
            self.application.wait(DONE_INTERVAL)?;
        } else if ending.is_none() && own == Status::Held {
            // There is no other request to give the turn to.
            self.pass_to(actor)?;
        }
        Ok(ending)
    }

    fn situation(&self, cast: Cast, limit: Span, is_reached: impl Fn(&Run) -> bool) -> Situation {
        let baseline = self.baseline;
        let run = &self.application.recorder.state().run;
        let actor = run.turn.expect("an action has been started");
        let other = actor.other();
        let progress = last_progress_of_both(baseline, run);
        let silence = run.now().since(progress);
        let own = status(baseline, run, actor, run.turn_start);
        // A worker that was refused a lock may have dropped its job. With `done`, the user says when work is over.
        let is_dropped = |actor: Actor| {
            !self.application.is_running(actor) && (self.application.spec.done.is_some() || silence > DROPPED)
        };
        let has_ended = |actor: Actor, status: &Status| match status {
            Status::Finished | Status::Idle => true,
            Status::Working | Status::Blocked(_) => is_dropped(actor) && run.awaited().next().is_none(),
            Status::Held => false,
        };
        let has_other_ended = match run.standing[other] {
            Standing::NotStarted => cast == Cast::Started,
            Standing::Finished => true,
            _ => has_ended(other, &status(baseline, run, other, progress)),
        };
        let can_other_move = match run.standing[other] {
            Standing::NotStarted => cast == Cast::Both,
            Standing::Parked => own == Status::Finished || (own == Status::Idle && !has_other_ended),
            Standing::Held(_) => true,
            Standing::Moving | Standing::Finished => false,
        };
        let ending = if has_given_up(baseline, run) {
            Some(Ending::GaveUp)
        } else if is_reached(run) {
            Some(Ending::Reached)
        } else {
            stall(baseline, run, silence, limit)
        };
        Situation { actor, is_over: has_ended(actor, &own) && has_other_ended, own, can_other_move, ending }
    }
}

/// The state of a run at one moment.
struct Situation {
    /// The request that has the turn.
    actor: Actor,
    own: Status,
    /// Whether the other request could use the turn.
    can_other_move: bool,
    /// Whether no request has more work, as far as the steps show.
    is_over: bool,
    ending: Option<Ending>,
}

/// Returns the ending of a run that has made no progress for `silence`, if that is long enough for one.
fn stall(baseline: &Baseline, run: &Run, silence: Span, limit: Span) -> Option<Ending> {
    if silence < DEADLOCK.min(limit) {
        return None;
    }
    let waiting: Vec<Actor> = Actor::BOTH.into_iter().filter(|actor| waits_for_other(baseline, run, *actor)).collect();
    match waiting.as_slice() {
        [_, _] => Some(Ending::Stuck(Problem::Deadlock(DEADLOCK))),
        _ if silence < limit => None,
        [actor] if run.standing[actor.other()] == Standing::Finished => Some(Ending::Stuck(Problem::Waiting(*actor))),
        _ => Some(Ending::Silent(limit)),
    }
}
