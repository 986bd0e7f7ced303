//! Which of a client's durations is meant by "its work".

use locklab_history::ClientStep;
use locklab_history::time::Span;

/// Returns the index and the length of the step that stands for a client's work, if it has a duration.
///
/// That is the longest duration with a lock held. Without one, it is the longest between two actions, because any other
/// may be idle time. So in `5s, lock, 2s, unlock, 9s, call` it is `2s`. Of equal ones, it is the last.
pub fn main_work(steps: &[ClientStep]) -> Option<(usize, Span)> {
    let has_action = |steps: &[ClientStep]| steps.iter().any(|step| !matches!(step, ClientStep::Work(_)));
    let ranked = steps.iter().enumerate().filter_map(|(index, step)| {
        let ClientStep::Work(length) = *step else { return None };
        let (before, after) = steps.split_at(index);
        let locks = before.iter().filter(|step| matches!(step, ClientStep::Lock { .. })).count();
        let unlocks = before.iter().filter(|step| matches!(step, ClientStep::Unlock { .. })).count();
        let is_locked = locks > unlocks;
        Some((is_locked, is_locked || (has_action(before) && has_action(after)), length, index))
    });
    ranked.max().map(|(.., length, index)| (index, length))
}
