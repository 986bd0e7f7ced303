//! What a search must have tested before it may report that it found no race.

use locklab_core::i18n::{Text, tr};

use crate::actor::Actor;
use crate::names::shape;
use crate::plan::Kind;
use crate::profile::Profile;
use crate::secrets::without_tokens;
use crate::step::{Access, Step, StepName};

/// Something that needs one conclusive [trial](crate::Trial).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Requirement {
    /// A pause before a conflicting write or commit. All iterations of a loop share the requirement of the first.
    Write { actor: Actor, name: StepName, text: String },
    /// A pause of this request that lasts until the other request, which is blocked in this way, stops waiting.
    LongPause(Actor, Wait),
    /// An error while this request holds the lock with this name.
    Error(Actor, String),
    /// The expiry of this request's lock with this name. It is required only if an expiry counts as a race.
    Expiry(Actor, String),
}

/// What a blocked request waits for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Wait {
    /// The key or table of its last [step](crate::Step), if it has sent any.
    pub object: Option<String>,
    /// Whether it waits for a reply, as for a row lock. Otherwise the application itself waits, as by polling.
    pub is_in_service: bool,
}

impl Requirement {
    /// Returns the requirement to pause at `step`, on behalf of `actor`.
    pub fn write(actor: Actor, step: &Step) -> Requirement {
        let text = match (step.access, step.touches.first()) {
            (Access::Commit, Some(written)) => format!("{} ({})", step.text(), written.name),
            _ => step.text(),
        };
        Requirement::Write { actor, name: step.name.clone(), text }
    }

    /// Returns the kind of trial that meets it.
    pub fn kind(&self) -> Kind {
        match self {
            Requirement::Write { .. } => Kind::Pause,
            Requirement::LongPause(..) => Kind::LongPause,
            Requirement::Error(..) => Kind::Error,
            Requirement::Expiry(..) => Kind::Expiry,
        }
    }

    /// Names it as an item of a list.
    pub fn describe(&self) -> Text {
        match self {
            Requirement::Write { actor, text, .. } => tr!("{actor}'s `{step}`", actor, step = text),
            Requirement::LongPause(actor, Wait { object: Some(object), .. }) => {
                tr!("a long wait of {other} at `{object}`", other = actor.other(), object = without_tokens(object))
            }
            Requirement::LongPause(actor, Wait { object: None, .. }) => {
                tr!("a long wait of {other} before its first step", other = actor.other())
            }
            Requirement::Error(actor, lock) => {
                tr!("an error while {actor} holds `{lock}`", actor, lock = without_tokens(lock))
            }
            Requirement::Expiry(actor, lock) => {
                tr!("the expiry of {actor}'s `{lock}`", actor, lock = without_tokens(lock))
            }
        }
    }
}

/// Returns the step at `index` or, if it is in a loop, the same step of the first iteration. One trial covers them all.
///
/// In `GET k:1, SET k:1, GET k:2, SET k:2`, the second `SET` repeats the first: they differ only in numbers, and so do
/// their neighbors. They count as different steps, however, if only one of them still takes effect when the request
/// runs after the other request, as when `k:2` has only one item in stock but `k:1` has many.
pub(crate) fn first_in_loop(profile: &Profile, index: usize) -> &Step {
    let steps = profile.steps();
    let writes_when_second =
        |step: &Step| profile.second_steps.iter().any(|again| again.name == step.name && again.took_effect());
    let is_alike = |first: usize, second: usize| {
        let Some((first, second)) = steps.get(first).zip(steps.get(second)) else { return false };
        let without_numbers = |step: &Step| {
            let objects: Vec<String> = step.touches.iter().map(|touch| shape(&touch.name)).collect();
            (step.label.service, step.label.verb.clone(), step.label.variant, objects)
        };
        without_numbers(first) == without_numbers(second)
    };
    let has_alike_neighbor =
        |earlier: usize| is_alike(earlier + 1, index + 1) || (earlier > 0 && is_alike(earlier - 1, index - 1));
    let earlier_iteration = (0..index).find(|earlier| {
        is_alike(*earlier, index)
            && has_alike_neighbor(*earlier)
            && writes_when_second(&steps[*earlier]) == writes_when_second(&steps[index])
    });
    match earlier_iteration {
        Some(earlier) => first_in_loop(profile, earlier),
        None => &steps[index],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::baseline;

    #[test]
    fn a_loop_counts_once_except_for_an_item_that_only_the_first_request_gets() {
        let mut profile =
            baseline("A GET k:1, A SET k:1, A GET k:2, A SET k:2, A GET k:3, A SET k:3").profiles[Actor::A].clone();
        profile.second_steps.pop();
        assert_eq!([1, 3, 5].map(|index| first_in_loop(&profile, index).text()), ["SET k:1", "SET k:1", "SET k:3"]);
    }
}
