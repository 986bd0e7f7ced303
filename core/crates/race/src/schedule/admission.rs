//! Decides whether a message is a step of a request or background traffic, and records it if it is a step.

use super::run::{ScheduledRun, Ticket};
use super::sender::{self, Sender};
use crate::baseline::Baseline;
use crate::names::Names;
use crate::noise::Noise;
use crate::step::{Access, Step};
use crate::touch::Touch;

/// Adds `step` to the run, with its sender and its name, unless it is background traffic.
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
    let Sender { actor, is_inferred } = sender::identify(run, baseline, &step);
    let name = run.trace.next_name(actor, &step.name.label, &Names::default());
    Some(run.add(Step { actor, is_inferred, name, ..step }))
}

/// Returns whether a message that looks like background traffic may be a step of the request that has the turn.
///
/// The action must still be running, and the connection must not be one that only background work uses. A trial then
/// accepts only the request's usual steps. A serial run accepts all, to learn which of them the request sends too.
fn may_be_own(run: &ScheduledRun, step: &Step, noise: &Noise, baseline: Option<&Baseline>) -> bool {
    let name = run.trace.next_name(step.actor, &step.name.label, &Names::default());
    let is_usual = |baseline: &Baseline| baseline.profiles[step.actor].steps().iter().any(|usual| usual.name == name);
    run.trace.ending(step.actor).is_none() && !noise.is_dedicated(step.connection) && baseline.is_none_or(is_usual)
}
