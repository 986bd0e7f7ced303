//! Finds signs of state that the proxies or `reset` do not reach: a cache in the process, SQLite, a file.
//!
//! Say that B answers "sold out" when it runs after A, although it has read nothing that A wrote through a proxy. It
//! must have learned that in some other way. Locklab cannot force a race on such state, so a search that has seen such
//! a sign never passes. The signs come from the [serial runs](crate::SerialRun), and from the *warm-up*, which is the
//! very first run. A request's [`Profile`] has the [steps](crate::Step) and the [answer](crate::Answer) that it usually
//! has. `reset` is the user's command that restores the data.

use std::collections::BTreeSet;

use locklab_core::i18n::{Text, tr};

use crate::actor::{Actor, PerActor};
use crate::names::shape;
use crate::profile::Profile;
use crate::step::{Access, Step};
use crate::trace::{RunTrace, SerialRun};

/// A sign of state that Locklab does not control.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unreached {
    /// This write, such as `UPDATE winners`, happened only in the warm-up, so something remembers it across `reset`.
    SurvivesReset(String),
    /// This request acts differently after the other, without having read anything that the other wrote.
    BypassesProxies(Actor),
    /// The requests changed the SQLite database with this path.
    SqliteFile(String),
}

impl Unreached {
    /// Names the problem, for a headline.
    pub(crate) fn summary(&self) -> Text {
        match self {
            Unreached::SurvivesReset(_) => tr!("some state survives `reset`"),
            Unreached::BypassesProxies(_) => tr!("the requests share state that no proxy sees"),
            Unreached::SqliteFile(_) => tr!("the requests write to SQLite, which no proxy sees"),
        }
    }

    /// Says what the runs showed, and what to do about it.
    pub(crate) fn describe(&self) -> Text {
        match self {
            Unreached::SurvivesReset(step) => tr!(
                "Only the very first run sent `{step}`, so later runs do not start from the same state. Make `reset` \
                 clear what remembers it, such as a cache in the process. If that write is needed only once, send a \
                 request in `setup`.",
                step
            ),
            Unreached::BypassesProxies(actor) => tr!(
                "{actor} acts differently after {other}, although it reads nothing that {other} wrote through a proxy. \
                 They share SQLite, a file, memory, or a service that `proxy` does not list. Locklab cannot pause a \
                 request there.",
                actor,
                other = actor.other()
            ),
            Unreached::SqliteFile(path) => tr!(
                "The requests change the SQLite database `{path}`. SQLite has no network traffic, so Locklab cannot \
                 pause a request between two statements. Run the application on PostgreSQL or MySQL.",
                path
            ),
        }
    }
}

/// Compares the serial runs with each other, and with the `warm_up` before them.
pub(crate) fn find(warm_up: &RunTrace, runs: &[SerialRun], profiles: &PerActor<Profile>) -> Vec<Unreached> {
    let one_time_write = write_of_first_run(warm_up, &profiles[Actor::A]);
    let survives_reset = one_time_write.map(|step| Unreached::SurvivesReset(step.text()));
    // B is checked first, so a sign that both requests show is reported for B running after A.
    let bypassing_actor = Actor::BOTH.into_iter().rev().find(|actor| {
        let as_second: Vec<&RunTrace> = runs.iter().filter(|run| run.first != *actor).map(|run| &run.trace).collect();
        !as_second.is_empty() && as_second.iter().all(|trace| differs_without_reason(trace, *actor, &profiles[*actor]))
    });
    survives_reset.into_iter().chain(bypassing_actor.map(Unreached::BypassesProxies)).collect()
}

/// Returns a write that A made only in the warm-up, and that mattered: A's answer was different, or both requests read
/// what it wrote.
///
/// That leaves out harmless first writes, such as those with which a client library sets itself up.
fn write_of_first_run<'a>(warm_up: &'a RunTrace, profile: &Profile) -> Option<&'a Step> {
    let later_effects = effects(profile.steps().iter().chain(&profile.occasional_steps));
    let has_other_answer = warm_up.answer(Actor::A).is_some_and(|answer| !profile.is_first_answer(answer));
    // B ran after A, so any read of B counts. A's own read must precede the write, as in a check before an update.
    let was_read_by = |write: &Step, actor: Actor| {
        let mut reads = warm_up.steps_of(actor).filter(|read| matches!(read.access, Access::Read | Access::Lock));
        reads.any(|read| write.writes_object_of(read) && (actor == Actor::B || read.sent < write.sent))
    };
    // `effects` is empty for a step that wrote nothing, so only writes pass this filter.
    let mut one_time_writes = warm_up.steps_of(Actor::A).filter(|step| !effects([*step]).is_subset(&later_effects));
    one_time_writes.find(|write| has_other_answer || Actor::BOTH.into_iter().all(|actor| was_read_by(write, actor)))
}

/// Returns whether `actor`, as the second request of `trace`, answered differently or left out a write, although it
/// has no step that conflicts with a step of the first request.
fn differs_without_reason(trace: &RunTrace, actor: Actor, profile: &Profile) -> bool {
    let has_other_answer = trace.answer(actor).is_some_and(|answer| !profile.is_first_answer(answer));
    let has_fewer_writes = !effects(profile.steps()).is_subset(&effects(trace.steps_of(actor)));
    let has_reason =
        trace.steps_of(actor).any(|own| trace.steps_of(actor.other()).any(|other| other.conflicts_with(own)));
    (has_other_answer || has_fewer_writes) && !has_reason
}

/// Returns the verb and the object of each write that took effect, with numbers masked: `("SET", "order:#")`.
fn effects<'a>(steps: impl IntoIterator<Item = &'a Step>) -> BTreeSet<(String, String)> {
    let writes = steps.into_iter().filter(|step| step.access == Access::Write && step.took_effect());
    writes.map(|step| (step.label.verb.clone(), shape(&step.name.label.object))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::baseline::Baseline;
    use crate::test_support::trace;

    /// Returns the signs in runs whose first and second requests send these steps, each written for A.
    fn signs(warm_up: &str, first: &str, second: &str) -> Vec<Unreached> {
        let as_b = |steps: &str| steps.replace("A ", "B ");
        let a_first = SerialRun { first: Actor::A, trace: trace(&format!("{first}, {}", as_b(second))) };
        let b_first = SerialRun { first: Actor::B, trace: trace(&format!("{}, {second}", as_b(first))) };
        let warm_up = trace(&format!("{warm_up}, {}", as_b(second)));
        Baseline::learn(&warm_up, &[a_first.clone(), b_first.clone(), a_first, b_first], true).unreached
    }

    #[test]
    fn a_write_of_only_the_first_run_is_a_sign_but_a_cold_cache_is_not() {
        let later = "A SELECT winners, A UPDATE visits";
        let won = signs(&format!("{later}, A UPDATE winners"), later, later);
        assert_eq!(won, [Unreached::SurvivesReset("UPDATE winners".into())]);
        assert_eq!(signs(&format!("A SELECT settings, A SET cache, {later}"), later, later), []);
    }

    #[test]
    fn a_second_request_that_skips_its_write_must_have_read_why() {
        assert_eq!(signs("A GET a, A SET b", "A GET a, A SET b", "A GET a"), [Unreached::BypassesProxies(Actor::B)]);
        assert_eq!(signs("A GET b, A SET b", "A GET b, A SET b", "A GET b"), []);
    }
}
