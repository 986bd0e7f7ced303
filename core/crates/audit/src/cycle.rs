//! Picks one acquire, one renewal and one release from a [`Hold`]. Reports show this *cycle* as the lock's commands.
//! Each [`Step`] is one request of the client.

use locklab_history::Phase;

use super::hold::{Change, Hold, Start, Step};

/// The number of steps in an acquire such as `SETNX` followed by `EXPIRE`.
const ATTEMPT_AND_EXPIRE: usize = 2;

/// One acquire, renewal or release.
pub(super) struct Operation<'a> {
    pub phase: Phase,
    /// Its requests, such as the `GET` and the `DEL` of a release. Empty if the hold does not show the operation.
    pub steps: Vec<&'a Step>,
}

/// Returns the acquire, the first successful renewal and the last release of a hold.
pub(super) fn cycle(hold: &Hold) -> [Operation<'_>; 3] {
    let steps = &hold.steps;
    let renewal = steps.iter().position(|step| step.phase == Phase::Renew && step.change != Change::None);
    let release = steps.iter().rposition(|step| step.phase == Phase::Release);
    // `Unseen` means that the acquire came before the log began.
    let acquire = if hold.start == Start::Unseen { &[] } else { acquire_steps(steps) };
    let steps_at = |index| with_owner_check(steps, index);
    [
        // `test` is the read of an acquire that is not atomic: `GET`, then `SET`.
        Operation { phase: Phase::Acquire, steps: hold.test.iter().chain(acquire).collect() },
        Operation { phase: Phase::Renew, steps: renewal.map(steps_at).unwrap_or_default() },
        Operation { phase: Phase::Release, steps: release.map(steps_at).unwrap_or_default() },
    ]
}

/// Returns the successful attempt and, if that set no expiry, the `EXPIRE` that followed.
fn acquire_steps(steps: &[Step]) -> &[Step] {
    let Some((attempt, later)) = steps.split_first() else { return steps };
    let lacks_expiry = attempt.change == Change::Expiry(None);
    let next_sets_expiry = later.first().is_some_and(|next| next.phase == Phase::Acquire);
    if lacks_expiry && next_sets_expiry { &steps[..ATTEMPT_AND_EXPIRE] } else { std::slice::from_ref(attempt) }
}

/// Returns the step at `index`, preceded by its owner check if any, such as the `GET` before a `DEL`. A script checks
/// the owner itself, so a read before a script is not included.
fn with_owner_check(steps: &[Step], index: usize) -> Vec<&Step> {
    let step = &steps[index];
    let is_owner_check = |previous: &Step| previous.phase == step.phase && previous.change == Change::None;
    match steps[..index].last() {
        Some(previous) if is_owner_check(previous) && !step.request.is_script => vec![previous, step],
        _ => vec![step],
    }
}
