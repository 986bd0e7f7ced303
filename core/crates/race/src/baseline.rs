//! What the requests do when they run one after the other. Trials are planned from it and compared with it.

use std::collections::BTreeSet;

use locklab_history::time::{Span, Time};
use locklab_i18n::Text;

use crate::actor::{Actor, PerActor};
use crate::answers::Likeness;
use crate::locks::{LockEvent, LockUse, Locks};
use crate::names::Names;
use crate::secrets::without_tokens;
use crate::step::{Access, Reply, Step, StepName};
use crate::trace::{Answer, EventKind, SerialRun, Trace};
use crate::unreached::{self, Unreached};

/// What the serial runs showed.
#[derive(Clone, Debug)]
pub struct Baseline {
    /// The masks for random keys and paths.
    pub names: Names,
    /// Each request when it runs first.
    pub profiles: PerActor<Profile>,
    /// The signs of state that the proxies or `reset` do not reach.
    pub unreached: Vec<Unreached>,
    /// Whether B is the same command as A, and sends the same steps.
    is_mirror: bool,
    /// Whether a step of one request conflicts with a step of the other, or of its own background work.
    has_conflicts: bool,
    locks: Locks,
}

/// One request, when nothing disturbs it.
#[derive(Clone, Debug)]
pub struct Profile {
    /// The steps that it sent whenever it ran first, in order, and the other events of its last such run.
    pub trace: Trace,
    /// The steps that it sent in only some of those runs.
    pub occasional_steps: Vec<Step>,
    /// The steps that it sent when it last ran after the other request.
    pub second_steps: Vec<Step>,
    /// What the steps of `trace` did with keys that are used like locks.
    pub locks: LockUse,
    /// The longest time without a message, from the start of the action to its last step or its exit.
    pub longest_gap: Span,
    /// The longest time between two of its steps.
    pub longest_step_gap: Span,
    /// Whether some steps came after the action had exited.
    pub has_late_steps: bool,
    /// Whether it was seen to do several things at once, so that a part of it can go on while another is held.
    pub has_background_work: bool,
    likeness: Likeness,
    /// Its answers when it ran first.
    pub first_answers: Vec<Answer>,
    /// Its answers when it ran after the other request.
    pub second_answers: Vec<Answer>,
}

impl Baseline {
    /// Learns from serial runs, in two of which each request is the first. `warm_up` is the run before them, in which
    /// A was the first request that the application ever got. `has_same_command` if nothing in the actions tells the
    /// requests apart.
    pub fn learn(warm_up: &Trace, runs: &[SerialRun], has_same_command: bool) -> Baseline {
        let mut names = Names::default();
        for actor in Actor::BOTH {
            let solos: Vec<Vec<&Step>> =
                runs.iter().filter(|run| run.first == actor).map(|run| run.trace.steps_of(actor).collect()).collect();
            if let [first, second, ..] = solos.as_slice() {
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
            let meets_own_work = |step| profile.has_background_work && profile.has_rival_on_other_connection(step);
            profile.steps().iter().any(|step| profiles[actor.other()].has_rival(step) || meets_own_work(step))
        });
        let step_names = |actor: Actor| {
            profiles[actor].steps().iter().filter(|step| !step.is_like_background).map(|step| &step.name)
        };
        let is_mirror = has_same_command && step_names(Actor::A).eq(step_names(Actor::B));
        Baseline { names, profiles, unreached, is_mirror, has_conflicts, locks }
    }

    /// Returns how the steps of `trace` used the keys that are used like locks.
    pub fn lock_use(&self, trace: &Trace) -> LockUse {
        self.locks.read(trace, &self.names)
    }

    /// Returns the requests whose writes must be tested: only A if B is its mirror image.
    pub(crate) fn paused(&self) -> &'static [Actor] {
        if self.is_mirror { &[Actor::A] } else { &Actor::BOTH }
    }

    /// Returns whether the order of `step` and some other step can matter.
    ///
    /// If the proxies are known not to see all shared state, any step may mark a place at which that state is used.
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

    /// Returns `text` with `*` for the tokens in `answers` that differ from run to run.
    pub(crate) fn mask_tokens<'a>(&self, text: &str, answers: impl IntoIterator<Item = &'a Answer>) -> String {
        let tokens = answers.into_iter().flat_map(|answer| self.profiles[Actor::A].likeness.tokens(answer));
        without_tokens(&tokens.fold(text.to_owned(), |text, token| text.replace(token, "*")))
    }

    /// Masks the tokens of the answers in `trace` in a text that quotes the check.
    pub(crate) fn mask_text(&self, text: &Text, trace: &Trace) -> Text {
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
            let events = profile.locks.clone().only(locks).events;
            let mut on_data = profile.steps().iter().zip(events).filter(|(_, event)| event.is_none());
            // Any call of an API may have an effect, whatever its method.
            on_data.any(|(step, _)| step.may_have_written() || matches!(step.reply, Some(Reply::Status(_))))
        })
    }

    /// Returns the requests of `trace` that reported that they did not do their work, as when a lock is busy.
    ///
    /// Such a request answered as it never does in a serial order. With `counts_silence`, so does one that printed
    /// nothing and only asked for a lock, as a scheduled job does that skips its turn. No request was turned away if
    /// both made all their writes, or in a deadlock.
    pub fn turned_away(&self, trace: &Trace, counts_silence: bool) -> Vec<Actor> {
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
            let says_so =
                !profile.is_usual(answer) && (answer.is_failure() || !profile.made_all_writes(actor, trace, &locks));
            let was_refused =
                locks.steps_of(trace, actor).any(|(_, event)| matches!(event, Some(LockEvent::Refused(_))));
            let has_skipped = was_refused && answer.output.is_empty() && locks.writes_of(trace, actor).next().is_none();
            if says_so || (counts_silence && has_skipped) {
                turned_away.push(actor);
            }
        }
        turned_away
    }
}

impl Profile {
    fn learn(actor: Actor, runs: &[SerialRun], locks: &Locks, names: &Names) -> Profile {
        let solos: Vec<&Trace> = runs.iter().filter(|run| run.first == actor).map(|run| &run.trace).collect();
        let sent: Vec<BTreeSet<&StepName>> =
            solos.iter().map(|trace| trace.steps_of(actor).map(|step| &step.name).collect()).collect();
        let stable: Vec<Trace> = solos.iter().map(|trace| only_steps_in(trace, actor, &sent)).collect();
        let trace = stable.last().cloned().unwrap_or_default();
        let seconds = || runs.iter().filter(|run| run.first != actor).map(|run| &run.trace);
        let mut seen: BTreeSet<&StepName> = trace.steps.iter().map(|step| &step.name).collect();
        let occasional_steps =
            solos.iter().flat_map(|solo| solo.steps_of(actor)).filter(|step| seen.insert(&step.name));
        Profile {
            occasional_steps: occasional_steps.cloned().collect(),
            second_steps: seconds().next_back().into_iter().flat_map(|trace| trace.steps_of(actor)).cloned().collect(),
            has_background_work: stable.iter().any(|trace| has_background_work(trace, actor)),
            locks: locks.read(&trace, names),
            longest_gap: stable.iter().map(|trace| longest_gap(all_times(trace))).max().unwrap_or_default(),
            longest_step_gap: longest_gap(trace.steps.iter().map(|step| step.sent).collect()),
            has_late_steps: stable.iter().any(|trace| has_late_steps(trace, actor)),
            likeness: Likeness::learn(runs),
            first_answers: solos.iter().filter_map(|trace| trace.answer(actor)).cloned().collect(),
            second_answers: seconds().filter_map(|trace| trace.answer(actor)).cloned().collect(),
            trace,
        }
    }

    /// Returns the steps, in order.
    pub fn steps(&self) -> &[Step] {
        &self.trace.steps
    }

    /// Returns every step that the request sent in a serial run, as the first or the second.
    pub fn known_steps(&self) -> impl Iterator<Item = &Step> {
        self.steps().iter().chain(&self.occasional_steps).chain(&self.second_steps)
    }

    /// Returns whether a step is progress, as opposed to one more attempt at something.
    pub fn is_progress(&self, step: &Step) -> bool {
        let mut usual = (0..).zip(self.steps()).filter(|(_, usual)| usual.name.label == step.name.label);
        let has_got_lock = |index: usize| self.acquires(index) && step.took_effect();
        step.name.occurrence == 1 || usual.any(|(index, usual)| usual.name == step.name || has_got_lock(index))
    }

    /// Returns whether the request gives this answer in some serial order.
    pub fn is_usual(&self, answer: &Answer) -> bool {
        self.first_answers.iter().chain(&self.second_answers).any(|usual| self.likeness.holds(usual, answer))
    }

    /// Returns whether steps may still follow once the action has ended with `answer`.
    ///
    /// Background work can be faster than the action's exit, so an ordinary answer does not rule it out.
    pub fn may_work_after(&self, answer: Option<&Answer>) -> bool {
        self.has_late_steps || answer.is_none_or(|answer| self.is_first_answer(answer))
    }

    /// Returns whether the request gives this answer when it runs first.
    pub(crate) fn is_first_answer(&self, answer: &Answer) -> bool {
        self.first_answers.iter().any(|first| self.likeness.holds(first, answer))
    }

    /// Returns whether `trace` lacks a write that the request makes when it runs first.
    pub fn has_missing_write(&self, trace: &Trace) -> bool {
        let is_made = |usual: &Step| {
            trace.steps_of(usual.actor).any(|step| step.name.label == usual.name.label && step.took_effect())
        };
        self.steps().iter().any(|usual| usual.took_effect() && !is_made(usual))
    }

    /// Returns whether the request has a step that conflicts with `step`.
    fn has_rival(&self, step: &Step) -> bool {
        self.known_steps().any(|own| own.conflicts_with(step))
    }

    /// The same for a step of this request. Steps on one connection cannot overtake each other.
    fn has_rival_on_other_connection(&self, step: &Step) -> bool {
        let Some(usual) = self.steps().iter().find(|usual| usual.name == step.name) else { return false };
        self.steps().iter().any(|own| own.connection != usual.connection && own.conflicts_with(usual))
    }

    /// Returns whether the step at `index` takes a lock, of Redis or of the database.
    pub(crate) fn acquires(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockEvent::Acquired(_))) || self.steps()[index].access == Access::Lock
    }

    /// Returns whether the step at `index` releases a lock, of Redis or of the database.
    pub(crate) fn releases(&self, index: usize) -> bool {
        matches!(self.locks.events[index], Some(LockEvent::Released(_))) || self.steps()[index].access == Access::Unlock
    }

    /// Returns whether the request certainly wrote the same in `trace` as it does alone.
    fn made_all_writes(&self, actor: Actor, trace: &Trace, locks: &LockUse) -> bool {
        let usual: BTreeSet<&StepName> = self.locks.writes_of(&self.trace, actor).map(|step| &step.name).collect();
        let made: BTreeSet<&StepName> = locks.writes_of(trace, actor).map(|step| &step.name).collect();
        made == usual && self.steps().iter().all(|step| step.access != Access::Unknown)
    }
}

/// Returns the part of `trace` that concerns `actor`, without the steps that some run did not send.
fn only_steps_in(trace: &Trace, actor: Actor, runs: &[BTreeSet<&StepName>]) -> Trace {
    let steps = trace.steps_of(actor).filter(|step| runs.iter().all(|sent| sent.contains(&step.name)));
    let events = trace.events.iter().filter(|event| event.actor == actor);
    Trace { steps: steps.cloned().collect(), events: events.cloned().collect() }
}

fn has_late_steps(trace: &Trace, actor: Actor) -> bool {
    trace.ending(actor).is_some_and(|(ended, _)| trace.steps.iter().any(|step| step.sent > ended))
}

/// Returns whether the request handed work to a consumer, worked on after its answer, used several processes, or sent
/// a step before the previous one had been answered.
fn has_background_work(trace: &Trace, actor: Actor) -> bool {
    let is_parallel = |two: &[Step]| {
        let overlaps = two[0].connection != two[1].connection && two[1].sent < two[0].last_time();
        overlaps || two[0].origin != two[1].origin
    };
    trace.time_of(actor, &EventKind::HandedOff).is_some()
        || has_late_steps(trace, actor)
        || trace.steps.windows(2).any(is_parallel)
}

/// Returns the times of the steps, and of the start and the exit of the action.
fn all_times(trace: &Trace) -> Vec<Time> {
    let events = trace.events.iter().filter(|event| matches!(event.kind, EventKind::Started | EventKind::Ended(_)));
    events.map(|event| event.at).chain(trace.steps.iter().map(|step| step.sent)).collect()
}

fn longest_gap(mut times: Vec<Time>) -> Span {
    times.sort_unstable();
    times.windows(2).map(|two| two[1].since(two[0])).max().unwrap_or_default()
}
