//! A model of an application, for testing the search from outside its own logic.
//!
//! Two small programs run on a store of numbers. A run fails if the final store matches neither serial order.

mod tests;

use std::collections::BTreeMap;

use locklab_core::api::Error;
use locklab_core::time::Span;

use crate::test_support::Recording;
use crate::{
    Actor, Baseline, Blocked, Control, Kind, Lab, PerActor, Problem, RaceProgress, Repetition, RequestEventKind,
    SerialRun, Trial, TrialOutcome, TrialPlan,
};

/// The instructions of both requests, each a verb and a key.
///
/// `get` adds a key's value to the request's register, `put` stores a value made from that register, and `add` is an
/// atomic increment. `lock` waits for a key and `unlock` deletes it. `if` skips the next instruction if the register
/// is zero, and `unless` skips it if the register is not zero.
#[derive(Clone, Debug)]
pub struct ModelProgram(PerActor<Vec<(String, String)>>);

impl ModelProgram {
    pub fn parse(of_a: &str, of_b: &str) -> ModelProgram {
        let instruction = |text: &str| {
            let (verb, key) = text.split_once(' ').unwrap_or((text, ""));
            (verb.to_owned(), key.to_owned())
        };
        ModelProgram(PerActor::from_fn(|actor| [of_a, of_b][actor as usize].split("; ").map(instruction).collect()))
    }
}

/// A run in progress.
#[derive(Clone)]
struct Machine<'a> {
    program: &'a ModelProgram,
    recording: Recording,
    /// The index of each request's next instruction.
    next_index: PerActor<usize>,
    registers: PerActor<u64>,
}

impl<'a> Machine<'a> {
    fn new(program: &'a ModelProgram) -> Machine<'a> {
        Machine {
            program,
            recording: Recording::default(),
            next_index: PerActor::default(),
            registers: PerActor::default(),
        }
    }

    /// Returns the command and the key that `actor` sends next, unless it has finished.
    fn next(&mut self, actor: Actor) -> Option<(&'static str, &'a str)> {
        loop {
            let (verb, key) = self.program.0[actor].get(self.next_index[actor])?;
            let command = match verb.as_str() {
                "get" => "GET",
                "put" => "SET",
                "add" => "INCR",
                "lock" => "SETNX",
                "unlock" => "DEL",
                condition => {
                    let skips = (condition == "if") == (self.registers[actor] == 0);
                    self.next_index[actor] += 1 + usize::from(skips);
                    continue;
                }
            };
            return Some((command, key));
        }
    }

    /// Sends the next step of `actor`. Returns `false` if it was refused a lock, and so has to try again.
    fn step(&mut self, actor: Actor) -> bool {
        let (command, key) = self.next(actor).expect("the request has not finished");
        // The value to write depends on all that the request has read, and is never zero.
        let before = self.recording.send(actor, command, key, self.registers[actor] * 2 + 1);
        if command == "SETNX" && before.is_some() {
            return false;
        }
        if command == "GET" {
            self.registers[actor] += before.unwrap_or_default();
        }
        self.next_index[actor] += 1;
        true
    }

    fn serial(program: &'a ModelProgram, first: Actor) -> Machine<'a> {
        let mut machine = Machine::new(program);
        for actor in [first, first.other()] {
            machine.recording.event(actor, RequestEventKind::Started);
            while machine.next(actor).is_some() {
                machine.step(actor);
            }
            machine.recording.end(actor);
        }
        machine
    }
}

/// Returns the stores after both serial orders.
fn serial_states(program: &ModelProgram) -> [BTreeMap<String, u64>; 2] {
    Actor::BOTH.map(|first| Machine::serial(program, first).recording.store)
}

/// A test's hook to override the outcome of a run. Its second argument is `Some` if the run is a control experiment.
type Interference = Box<dyn FnMut(&TrialPlan, Option<Control>) -> Option<TrialOutcome>>;

/// A lab that runs a [`ModelProgram`].
pub struct ModelLab {
    program: ModelProgram,
    /// The number of runs that there is time for.
    pub runs_left: u64,
    pub interference: Interference,
}

impl ModelLab {
    pub fn new(program: &ModelProgram) -> ModelLab {
        ModelLab { program: program.clone(), runs_left: 100_000, interference: Box::new(|_, _| None) }
    }

    pub fn baseline(&self) -> Baseline {
        let run = |first| SerialRun { first, trace: Machine::serial(&self.program, first).recording.trace };
        let runs = [Actor::A, Actor::B, Actor::A, Actor::B].map(run);
        Baseline::learn(&runs[0].trace, &runs, self.program.0[Actor::A] == self.program.0[Actor::B])
    }

    /// Runs one request at a time. The turn passes when a request ends, is refused a lock, or reaches the next
    /// preemption of `plan`. Errors and expiries are not modelled: they are plain pauses, and never fail.
    fn follow(&self, plan: &TrialPlan) -> Trial {
        let mut machine = Machine::new(&self.program);
        let mut preemptions = plan.preemptions.iter().peekable();
        let mut actor = plan.first().actor;
        let mut blocked = None;
        let mut is_paused = PerActor::<bool>::default();
        while Actor::BOTH.into_iter().any(|actor| machine.next(actor).is_some()) {
            if std::mem::take(&mut is_paused[actor]) {
                machine.recording.event(actor, RequestEventKind::Resumed);
            }
            while let Some((command, key)) = machine.next(actor) {
                let name = machine.recording.next_name(actor, command, key);
                if preemptions.next_if(|next| next.actor == actor && next.name == name).is_some() {
                    // The model records the held step only after the pause, so the index 0 is a placeholder.
                    machine.recording.event(actor, RequestEventKind::Paused(0));
                    is_paused[actor] = true;
                    blocked = None;
                    break;
                }
                if !machine.step(actor) {
                    if blocked.is_none() && is_paused[actor.other()] {
                        blocked = Some(Blocked::After(Some(name.label)));
                    }
                    break;
                }
            }
            actor = actor.other();
        }
        Actor::BOTH.into_iter().for_each(|actor| machine.recording.end(actor));
        let is_serializable = serial_states(&self.program).contains(&machine.recording.store);
        let outcome = match preemptions.next() {
            _ if plan.kind == Kind::Pause && !is_serializable => failure(),
            Some(_) => TrialOutcome::Missed,
            None => TrialOutcome::Passed,
        };
        Trial {
            plan: plan.clone(),
            outcome,
            trace: machine.recording.trace,
            blocked,
            reading: None,
            repetition: Repetition::default(),
            duration: Span::from_secs(1),
        }
    }
}

impl Lab for ModelLab {
    type Error = Error;

    fn run(&mut self, plan: &TrialPlan) -> Result<Trial, Error> {
        self.runs_left = self.runs_left.saturating_sub(1);
        let trial = self.follow(plan);
        Ok(Trial { outcome: (self.interference)(plan, None).unwrap_or(trial.outcome), ..trial })
    }

    fn run_control(&mut self, trial: &Trial, control: Control) -> Result<Trial, Error> {
        Ok(Trial {
            outcome: (self.interference)(&trial.plan, Some(control)).unwrap_or(TrialOutcome::Passed),
            ..trial.clone()
        })
    }

    fn time_left(&self) -> Span {
        Span::from_secs(self.runs_left)
    }

    fn show(&mut self, _: RaceProgress) {}
}

fn failure() -> TrialOutcome {
    TrialOutcome::Failed(Problem::Check("not serializable".into()))
}
