//! Decides whether a failure happened only because a lease ran out during a pause.
//!
//! Locklab extends the TTLs in Redis while a request is paused, but it cannot extend a deadline that is stored in a
//! value or in a row, such as `locked_until`. A long pause then lets the other request in. Every lease has this limit,
//! so the failure is not reported as a race. Since that turns the exit code into 0, the expiry must be observed, or
//! shown by an experiment.
//!
//! A [trial](crate::Trial) pauses one request, the *holder*, at a [step](crate::Step). The other request is the
//! *waiter*.

use locklab_core::time::Span;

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
    /// Say that B got in after waiting for 5 s. A control experiment starts B only after A has been paused for that
    /// long. If B now gets in at once, A's deadline has passed, and the lease is recorded in `deadlines`. If B waits
    /// for 5 s again, B got in because of its own time-out, and the failure stays a race.
    pub(crate) fn test_deadline<L: Lab>(&mut self, trial: &Trial, lab: &mut L) -> Result<(), L::Error> {
        let Some(lease) = contended_object(&trial.trace) else { return Ok(()) };
        let late = lab.run_control(trial, Control::LateStart)?;
        if late.outcome.problem().is_some() && gets_in_sooner(&late.trace, &trial.trace) {
            self.deadlines.insert(trial.plan.clone(), lease);
        }
        Ok(())
    }
}

/// Returns whether the waiter waited less in `late` than in `original`.
///
/// A waiter that makes a fixed number of attempts is also a little quicker on an idle machine. So the wait must also
/// have had fewer attempts, or have taken less than half the time.
fn gets_in_sooner(late: &RunTrace, original: &RunTrace) -> bool {
    let late_wait = time_in_pause(late);
    let original_wait = time_in_pause(original);
    let has_fewer_steps = steps_in_pause(late).len() < steps_in_pause(original).len();
    late_wait + MIN_SAVING < original_wait && (has_fewer_steps || late_wait + late_wait < original_wait)
}

/// Returns the steps that the waiter sent before the holder's first pause ended.
fn steps_in_pause(trace: &RunTrace) -> Vec<&Step> {
    let Some(pause) = trace.pauses().first().copied() else { return Vec::new() };
    trace.steps_of(pause.actor.other()).filter(|step| step.sent < pause.until && !step.is_like_background).collect()
}

/// Returns the time from the first to the last of the [`steps_in_pause`].
fn time_in_pause(trace: &RunTrace) -> Span {
    let steps = steps_in_pause(trace);
    steps.first().zip(steps.last()).map_or(Span::ZERO, |(first, last)| last.sent.since(first.sent))
}

/// Returns the key or table that probably holds the lease: the holder wrote it before its pause, and the waiter polled
/// it, which means used it more than once. Of several such keys or tables, returns the one that was polled most often.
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
    let ran_out_before = |hold: &RequestHold, next: &RequestHold| {
        let serial_holds = &baseline.profiles[hold.actor].locks.holds;
        let is_too_short = serial_holds.iter().any(|serial| serial.name == hold.name && serial.has_expired);
        hold.has_expired && !is_too_short && hold.ttl.is_some_and(|ttl| hold.from + ttl <= next.from)
    };
    let taken = holds.iter().find(|next| {
        holds.iter().any(|hold| hold.actor != next.actor && hold.key == next.key && ran_out_before(hold, next))
    })?;
    Some(taken.text())
}
