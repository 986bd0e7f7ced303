//! Decides whether a message is a step of a request or background traffic, and records it if it is a step.
//! [`Noise`] knows the messages that the idle application sends, and the [`Baseline`] knows what each request usually
//! sends in the serial runs. Only one request runs at a time, and is said to have the *turn*.
//!
//! A step's *label* says what it does: `SET cart:7f3a`. Its *name* finds it in other runs: "the second `SET cart:*`".

use super::run::{ScheduledRun, Ticket};
use super::sender::{self, Sender};
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::names::Names;
use crate::noise::Noise;
use crate::step::{Access, Step, StepName};
use crate::touch::Touch;

/// Adds `step` to the run, with its sender and its name, and returns its handle. Returns `None` for background traffic.
///
/// The caller sets `step.actor` to the request that has the turn. There is no `baseline` during the serial runs.
pub fn admit(run: &mut ScheduledRun, mut step: Step, noise: &Noise, baseline: Option<&Baseline>) -> Option<Ticket> {
    let transaction: Vec<&Step> = run.trace.open_transaction(step.connection).collect();
    // Background work may send `COMMIT` too, but one that ends a request's open transaction belongs to that request.
    let ends_transaction = matches!(step.access, Access::Commit | Access::Rollback) && !transaction.is_empty();
    step.is_like_background = noise.contains(&step) && !ends_transaction;
    if step.is_like_background && !may_be_own(run, &step, noise, baseline) {
        return None;
    }
    if step.access == Access::Commit {
        // A commit makes the writes of its transaction visible, so it conflicts with whatever they conflict with.
        let written = transaction.iter().rev().flat_map(|earlier| &earlier.touches).filter(|touch| touch.is_write);
        for touch in written.map(|touch| Touch { verb: step.label.verb.clone(), ..touch.clone() }) {
            if !step.touches.contains(&touch) {
                step.touches.push(touch);
            }
        }
    }
    // The sender may not be the request that has the turn: A's watchdog can renew a lease during B's turn.
    let Sender { actor, is_inferred } = sender::identify(run, baseline, &step);
    let name = name_as_next_step(run, actor, &step);
    Some(run.add(Step { actor, is_inferred, name, ..step }))
}

/// Returns whether a message that looks like background traffic may be a step of the request that has the turn.
///
/// It cannot be if the request's shell command has exited, or if only background work uses the connection. In a trial,
/// it must also be one of the request's usual steps. The serial runs have no `baseline` to say which those are, so they
/// record the message, and [`Noise::separate`] decides afterwards.
fn may_be_own(run: &ScheduledRun, step: &Step, noise: &Noise, baseline: Option<&Baseline>) -> bool {
    let name = name_as_next_step(run, step.actor, step);
    let is_usual = |baseline: &Baseline| {
        baseline.profiles[step.actor].steps().iter().any(|usual| usual.name == name && usual.is_like_background)
    };
    run.trace.ending(step.actor).is_none() && !noise.is_dedicated(step.connection) && baseline.is_none_or(is_usual)
}

/// Returns the name that `step` has if `actor` sent it, which counts that request's earlier uses of the label.
fn name_as_next_step(run: &ScheduledRun, actor: Actor, step: &Step) -> StepName {
    // The caller has already masked `step.name.label`, and the default `Names` masks nothing more.
    run.trace.next_name(actor, &step.name.label, &Names::default())
}
