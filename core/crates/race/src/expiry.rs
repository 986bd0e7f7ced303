//! Decides whether a failure happened only because a lease ran out during a pause.
//!
//! Locklab extends the TTLs in Redis while a request is paused, but it cannot extend a deadline that is stored in a
//! value or in a row, such as `locked_until`. A long pause then lets the other request in. Every lease has this limit,
//! so the failure is not reported as a race. Since that turns the exit code into 0, the expiry must be observed, or
//! shown by an experiment.

use locklab_history::time::Span;

use crate::baseline::Baseline;
use crate::locks::RequestHold;
use crate::search::{Control, Lab, RaceSearch};
use crate::step::Step;
use crate::trace::RunTrace;
use crate::trial::Trial;

/// A wait must be shorter by this much to count as shorter. A smaller saving can come from the load of the machine.
const MIN_SAVING: Span = Span::from_millis(300);

impl RaceSearch<'_> {
    /// Returns the key or table of the lease that ran out by itself in `trial`, if one did.
    pub(crate) fn expired_lease(&self, trial: &Trial) -> Option<String> {
        self.deadlines.get(&trial.plan).cloned().or_else(|| expired_key(self.baseline, trial))
    }

    /// Tests whether a long pause failed because of the holder's deadline, and not because the waiter lost patience.
    ///
    /// Say that B got in after waiting for 5 s. The control starts B only after A has been paused for that long. If B
    /// now gets in at once, A's deadline has passed. If B waits for 5 s again, it was B's own time-out.
    pub(crate) fn test_deadline<L: Lab>(&mut self, trial: &Trial, lab: &mut L) -> Result<(), L::Error> {
        let Some(lease) = contended_object(&trial.trace) else { return Ok(()) };
        let late = lab.run_control(trial, Control::LateStart)?;
        if late.outcome.problem().is_some() && gets_in_sooner(&late.trace, &trial.trace) {
            self.deadlines.insert(trial.plan.clone(), lease);
        }
        Ok(())
    }
}

/// Returns whether the other request waited less in `late` than in `original`.
///
/// A waiter that makes a fixed number of attempts is also a little quicker on an idle machine. So the wait must also
/// have had fewer attempts, or have taken less than half the time.
fn gets_in_sooner(late: &RunTrace, original: &RunTrace) -> bool {
    let time = time_in_pause(late);
    let has_fewer_steps = steps_in_pause(late).len() < steps_in_pause(original).len();
    time + MIN_SAVING < time_in_pause(original) && (has_fewer_steps || time + time < time_in_pause(original))
}

/// Returns the steps that the other request sent during the first pause.
fn steps_in_pause(trace: &RunTrace) -> Vec<&Step> {
    let Some(pause) = trace.pauses().first().copied() else { return Vec::new() };
    trace.steps_of(pause.actor.other()).filter(|step| step.sent < pause.until && !step.is_like_background).collect()
}

/// Returns the time from the first to the last of the [`steps_in_pause`].
fn time_in_pause(trace: &RunTrace) -> Span {
    let steps = steps_in_pause(trace);
    steps.first().zip(steps.last()).map_or(Span::ZERO, |(first, last)| last.sent.since(first.sent))
}

/// Returns the key or table that the paused request had written, and that the other then used most often.
fn contended_object(trace: &RunTrace) -> Option<String> {
    let pause = trace.pauses().first().copied()?;
    let attempts = steps_in_pause(trace);
    let writes = trace.steps_of(pause.actor).filter(|step| step.sent < pause.from && step.took_effect());
    let uses = writes.flat_map(|write| &write.touches).filter(|touch| touch.is_write).map(|touch| {
        let count =
            attempts.iter().filter(|step| step.touches.iter().any(|other| other.object == touch.object)).count();
        (count, &touch.name)
    });
    uses.filter(|(count, name)| *count > 1 && !name.is_empty()).max().map(|(_, name)| name.clone())
}

/// Returns a key that expired while one request held it, and that the other request took after the TTL had passed.
///
/// A lease that also runs out in a serial run is simply too short. It is not returned, so the failure stays a race.
fn expired_key(baseline: &Baseline, trial: &Trial) -> Option<String> {
    let holds = baseline.lock_use(&trial.trace).holds;
    let has_run_out = |first: &RequestHold, second: &RequestHold| {
        let usual = &baseline.profiles[first.actor].locks.holds;
        let is_too_short = usual.iter().any(|usual| usual.name == first.name && usual.has_expired);
        first.has_expired && !is_too_short && first.ttl.is_some_and(|ttl| first.from + ttl <= second.from)
    };
    let taken = holds.iter().find(|second| {
        holds.iter().any(|first| first.actor != second.actor && first.key == second.key && has_run_out(first, second))
    })?;
    Some(taken.text())
}
