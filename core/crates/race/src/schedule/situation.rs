//! Decides whether the turn should pass to the other request, and whether a run is over.

use locklab_history::time::Span;

use super::progress::{RequestStatus, has_given_up, last_progress_of_both, status, waits_for_other};
use super::run::{ScheduledRun, Standing};
use crate::actor::{Actor, PerActor};
use crate::baseline::Baseline;
use crate::options::RaceOptions;
use crate::plan::Kind;
use crate::problem::Problem;

/// Two requests that wait for each other for this long are in a deadlock.
pub const DEADLOCK: Span = Span::from_secs(6);

/// The work that follows an answer has been dropped if it makes no progress for this long.
const DROPPED: Span = Span::from_secs(3);

/// A request may be silent for at least this long, because it may be sleeping between two attempts.
const LONGEST_BACKOFF: Span = Span::from_secs(30);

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

/// What the driver knows about the user's commands, and the trace does not show.
#[derive(Clone, Debug)]
pub struct Commands {
    /// Whether each action is still running.
    pub is_running: PerActor<bool>,
    /// Whether there is a `done` command, which tells when the work that follows a response is over.
    pub has_done: bool,
}

/// The state of a run at one moment.
#[derive(Clone, Debug)]
pub struct RunSituation {
    /// The request that has the turn.
    pub actor: Actor,
    /// Its status.
    pub own: RequestStatus,
    /// Whether the other request could use the turn.
    pub can_other_move: bool,
    /// Whether no request has more work, as far as the steps show.
    pub is_over: bool,
    /// Why the requests should stop taking turns now, if they should.
    pub ending: Option<Ending>,
}

impl RunSituation {
    /// Assesses a run that is to go on until `is_reached`, and in which the requests may be silent for `limit`.
    ///
    /// # Panics
    /// Panics if no action has been started.
    pub fn of(
        baseline: &Baseline,
        run: &ScheduledRun,
        commands: &Commands,
        cast: Cast,
        limit: Span,
        is_reached: impl Fn(&ScheduledRun) -> bool,
    ) -> RunSituation {
        let actor = run.turn.expect("an action has been started");
        let other = actor.other();
        let progress = last_progress_of_both(baseline, run);
        let silence = run.now().since(progress);
        let own = status(baseline, run, actor, run.turn_start);
        // A worker that was refused a lock may have dropped its job. With `done`, the user says when work is over.
        let is_dropped = |actor: Actor| !commands.is_running[actor] && (commands.has_done || silence > DROPPED);
        let has_ended = |actor: Actor, status: &RequestStatus| match status {
            RequestStatus::Finished | RequestStatus::Idle => true,
            RequestStatus::Working | RequestStatus::Blocked(_) => is_dropped(actor) && run.awaited().next().is_none(),
            RequestStatus::Held => false,
        };
        let has_other_ended = match run.standing[other] {
            Standing::NotStarted => cast == Cast::Started,
            Standing::Finished => true,
            _ => has_ended(other, &status(baseline, run, other, progress)),
        };
        let can_other_move = match run.standing[other] {
            Standing::NotStarted => cast == Cast::Both,
            Standing::Parked => own == RequestStatus::Finished || (own == RequestStatus::Idle && !has_other_ended),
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
        RunSituation { actor, is_over: has_ended(actor, &own) && has_other_ended, own, can_other_move, ending }
    }
}

/// Returns for how long the requests may make no progress in a trial of this kind.
pub fn silence_limit(kind: Kind, options: &RaceOptions) -> Span {
    match kind {
        Kind::Error | Kind::Expiry => DEADLOCK,
        Kind::Pause | Kind::LongPause => options.command_limit().max(LONGEST_BACKOFF),
    }
}

/// Returns the ending of a run that has made no progress for `silence`, if that is long enough for one.
fn stall(baseline: &Baseline, run: &ScheduledRun, silence: Span, limit: Span) -> Option<Ending> {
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
