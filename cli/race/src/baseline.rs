//! What the requests A and B do in serial runs, in which one ends before the other starts.
//!
//! Trials, which interleave the requests' [steps](crate::Step), are planned from this baseline. Two steps *conflict*,
//! or are *rivals*, if their order can matter, as with a read and a write of one key.

use std::collections::BTreeSet;

use locklab_core::i18n::Text;

use crate::actor::{Actor, PerActor};
use crate::locks::{LockAction, LockUse, Locks, private_keys};
use crate::names::Names;
use crate::profile::Profile;
use crate::secrets::without_tokens;
use crate::step::{MULTI, ReplyKind, Step};
use crate::trace::{Answer, RunTrace, SerialRun};
use crate::unreached::{self, Unreached};
use crate::workers::{WriteCounts, uneven_writes};

/// What the serial runs showed.
#[derive(Clone, Debug)]
pub struct Baseline {
    /// The patterns that replace random keys and paths, such as `cart:*` for `cart:7f3a`.
    pub names: Names,
    /// The steps, timing and [answers](crate::Answer) of each request in the serial runs.
    pub profiles: PerActor<Profile>,
    /// The signs of state that the proxies or `reset` do not reach.
    pub unreached: Vec<Unreached>,
    /// The names of the keys that are used like locks, but that the requests never share.
    pub(crate) private_keys: BTreeSet<String>,
    /// The writes of each serial run.
    write_counts: Vec<WriteCounts>,
    /// The writes whose number varies between identical runs.
    pub(crate) uneven_writes: Vec<Step>,
    /// Whether B is the same command as A, and sends the same steps.
    is_mirror: bool,
    /// Whether a step of one request conflicts with a step of the other, or of its own background work.
    has_conflicts: bool,
    locks: Locks,
}

impl Baseline {
    /// Learns from the serial runs, of which there are two in each order.
    ///
    /// `warm_up` is the run before them, in which A was the first request that the application ever got.
    /// `has_same_command` is whether the shell commands that send A and B are indistinguishable.
    pub fn learn(warm_up: &RunTrace, runs: &[SerialRun], has_same_command: bool) -> Baseline {
        let mut names = Names::default();
        for actor in Actor::BOTH {
            let when_first: Vec<Vec<&Step>> =
                runs.iter().filter(|run| run.first == actor).map(|run| run.trace.steps_of(actor).collect()).collect();
            if let [first, second, ..] = when_first.as_slice() {
                names.learn(first, second);
            }
        }
        let runs: Vec<SerialRun> =
            runs.iter().map(|run| SerialRun { first: run.first, trace: run.trace.renamed(&names) }).collect();
        let mut locks = Locks::default();
        runs.iter().for_each(|run| locks.learn(&run.trace, &names));
        let profiles = PerActor::from_fn(|actor| Profile::learn(actor, &runs, &locks, &names));
        let unreached = unreached::find(&warm_up.renamed(&names), &runs, &profiles);
        let has_conflicts = Actor::BOTH.into_iter().any(|actor| {
            let profile = &profiles[actor];
            let races_with_itself = |step| profile.has_background_work && profile.has_rival_on_other_connection(step);
            profile.steps().iter().any(|step| profiles[actor.other()].has_rival(step) || races_with_itself(step))
        });
        let step_names = |actor: Actor| {
            profiles[actor].steps().iter().filter(|step| !step.is_like_background).map(|step| &step.name)
        };
        let is_mirror = has_same_command && step_names(Actor::A).eq(step_names(Actor::B));
        let private = runs.iter().map(|run| private_keys(&locks.read(&run.trace, &names).holds));
        let private_keys = private.reduce(|common, keys| &common & &keys).unwrap_or_default();
        let write_counts: Vec<WriteCounts> = runs.iter().map(|run| WriteCounts::new(&run.trace)).collect();
        let uneven_writes = uneven_writes(&runs, &write_counts);
        Baseline {
            names,
            profiles,
            unreached,
            private_keys,
            write_counts,
            uneven_writes,
            is_mirror,
            has_conflicts,
            locks,
        }
    }

    /// Returns how the steps of `trace` used the keys that are used like locks.
    pub fn lock_use(&self, trace: &RunTrace) -> LockUse {
        self.locks.read(trace, &self.names)
    }

    /// Returns the requests whose writes must be tested: only A if B is the same command with the same steps.
    pub(crate) fn paused(&self) -> &'static [Actor] {
        if self.is_mirror { &[Actor::A] } else { &Actor::BOTH }
    }

    /// Returns whether the order of `step` and some other step can matter.
    ///
    /// Every step counts if no two steps conflict, or if there are signs of state that no proxy sees. The requests may
    /// then share a file or memory, and any step can be the place at which they use it.
    pub(crate) fn can_conflict(&self, step: &Step) -> bool {
        !self.has_conflicts
            || !self.unreached.is_empty()
            || self.profiles[step.actor.other()].has_rival(step)
            || self.profiles[step.actor].has_rival_on_other_connection(step)
    }

    /// Returns whether any two steps of the serial runs conflict.
    pub(crate) fn has_conflicts(&self) -> bool {
        self.has_conflicts
    }

    /// Returns `text` with `*` for each token: a long word of `answers` that differs from run to run.
    pub(crate) fn mask_tokens<'a>(&self, text: &str, answers: impl IntoIterator<Item = &'a Answer>) -> String {
        let tokens = answers.into_iter().flat_map(|answer| self.profiles[Actor::A].likeness.tokens(answer));
        without_tokens(&tokens.fold(text.to_owned(), |text, token| text.replace(token, "*")))
    }

    /// Applies `mask_tokens` to each language of `text`, with the answers of both requests in `trace`.
    pub(crate) fn mask_text(&self, text: &Text, trace: &RunTrace) -> Text {
        let answers = Actor::BOTH.map(|actor| trace.answer(actor));
        Text::from_fn(|language| self.mask_tokens(text.in_language(language), answers.into_iter().flatten()))
    }

    /// Returns `answer` with `*` for its tokens that differ from run to run.
    pub(crate) fn masked(&self, answer: &Answer) -> Answer {
        Answer { status: answer.status, output: self.mask_tokens(&answer.output, [answer]) }
    }

    /// Returns whether either request is seen to change anything other than the `locks` with these names.
    pub(crate) fn has_writes(&self, locks: &BTreeSet<String>) -> bool {
        Actor::BOTH.iter().map(|actor| &self.profiles[*actor]).any(|profile| {
            let lock_actions = profile.locks.clone().only(locks).events;
            // A transaction can both write data and release a lock.
            let has_data = |step: &Step| {
                step.label.verb == MULTI
                    && step.touches.iter().any(|touch| touch.is_write && !locks.contains(&touch.name))
            };
            let mut data_steps =
                profile.steps().iter().zip(lock_actions).filter(|(step, action)| action.is_none() || has_data(step));
            // A status means an HTTP call, which may have an effect whatever its method.
            data_steps.any(|(step, _)| step.may_have_written() || matches!(step.reply, Some(ReplyKind::Status(_))))
        })
    }

    /// Returns whether a request is known to keep working after its answer, and `trace` lacks one of its usual writes.
    pub fn has_unfinished_job(&self, trace: &RunTrace) -> bool {
        let mut profiles = Actor::BOTH.into_iter().map(|actor| &self.profiles[actor]);
        profiles.any(|profile| profile.has_late_steps && profile.has_missing_write(trace))
    }

    /// Returns the indexes of a write that two workers made for one request, more often than in any serial run.
    pub fn duplicate_work(&self, trace: &RunTrace) -> Option<[usize; 2]> {
        let counts = WriteCounts::new(trace);
        trace.writes_by_two_servers().find(|writes| {
            let is_excess = self.write_counts.iter().all(|usual| counts.exceeds(usual, &trace.steps[writes[0]]));
            is_excess && trace.redundant_worker(*writes).is_some()
        })
    }

    /// Returns the requests of `trace` that were refused, and that a user would send again.
    ///
    /// A typical refused request finds the lock busy, writes nothing, and prints `503`, unlike in any serial run. A
    /// scheduled job may instead skip its work and print nothing, which counts only if `counts_silence` is set.
    ///
    /// No request was turned away if both made all their writes, or if they were in a deadlock.
    pub fn turned_away(&self, trace: &RunTrace, counts_silence: bool) -> Vec<Actor> {
        let locks = self.lock_use(trace);
        let has_waited_in_cycle = locks.cycle(trace).is_some() && trace.pauses().len() == 1;
        let is_deadlock = has_waited_in_cycle || trace.deadlock_victim().is_some();
        if is_deadlock || Actor::BOTH.iter().all(|actor| self.profiles[*actor].made_all_writes(*actor, trace, &locks)) {
            return Vec::new();
        }
        let mut turned_away = Vec::new();
        for actor in Actor::BOTH {
            let Some(answer) = trace.answer(actor) else { continue };
            let profile = &self.profiles[actor];
            let reports_refusal = !profile.is_usual(answer)
                && (answer.is_failure() || profile.may_have_skipped_work(actor, trace, &locks));
            let found_lock_busy =
                locks.steps_of(trace, actor).any(|(_, event)| matches!(event, Some(LockAction::Refused(_))));
            let has_skipped_silently =
                found_lock_busy && answer.output.is_empty() && locks.writes_of(trace, actor).next().is_none();
            if reports_refusal || (counts_silence && has_skipped_silently) {
                turned_away.push(actor);
            }
        }
        turned_away
    }
}
