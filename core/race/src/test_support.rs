//! Traces and labs for unit tests.

use std::collections::BTreeSet;

use locklab_api::Error;
use locklab_history::time::{Span, Time};

use crate::{
    Access, Actor, Baseline, Key, KeyChange, Lab, Label, Names, Outcome, Plan, Problem, Progress, Reply, SerialRun,
    Step, Trace, Trial,
};

/// Builds a trace from steps such as `A SETNX lock, B SELECT stock`. `SETNX`, `SET`, `GET` and `DEL` use Redis keys.
pub fn trace(steps: &str) -> Trace {
    let mut trace = Trace::default();
    let mut existing = BTreeSet::new();
    for (text, millis) in steps.split(", ").zip(1..) {
        let words: Vec<&str> = text.split(' ').collect();
        let actor = if words[0] == "A" { Actor::A } else { Actor::B };
        let object = words.get(2).copied().unwrap_or_default();
        let label = Label { service: 0, verb: words[1].into(), object: object.into(), variant: 0 };
        let keys = Vec::from_iter(apply(words[1], object, &mut existing));
        let access = match words[1] {
            "COMMIT" => Access::Commit,
            "SET" | "UPDATE" => Access::Write,
            _ if keys.iter().any(|change| change.is_changed) => Access::Write,
            _ => Access::Read,
        };
        let at = Time::START + Span::from_millis(millis);
        trace.steps.push(Step {
            actor,
            name: trace.next_name(actor, &label, &Names::default()),
            label,
            access,
            is_conditional: words[1] == "SETNX",
            connection: 0,
            sent: at,
            delivered: Some(at + Span(1)),
            answered: Some(at + Span(2)),
            reply: Some(if access == Access::Read { Reply::Data } else { Reply::Confirmed }),
            keys,
            is_queued: false,
        });
    }
    trace
}

fn apply<'a>(verb: &str, name: &'a str, existing: &mut BTreeSet<&'a str>) -> Option<KeyChange> {
    let existed = match verb {
        "SETNX" | "SET" => !existing.insert(name),
        "GET" => existing.contains(name),
        "DEL" => existing.remove(name),
        _ => return None,
    };
    let exists = existing.contains(name);
    let key = Key { database: 0, name: name.into() };
    let ttl = exists.then_some(Span::from_secs(30));
    Some(KeyChange { key, existed, exists, is_changed: existed != exists, ttl, is_collection: false })
}

/// Returns the baseline of two requests that both do what A does in `steps`.
pub fn baseline(steps: &str) -> Baseline {
    baseline_of(steps, &steps.replace("A ", "B "))
}

/// Returns the baseline of two requests, of which A is the one to pause.
pub fn baseline_of(steps_of_a: &str, steps_of_b: &str) -> Baseline {
    let a_first = SerialRun { first: Actor::A, trace: trace(&format!("{steps_of_a}, {steps_of_b}")) };
    let b_first = SerialRun { first: Actor::B, trace: trace(&format!("{steps_of_b}, {steps_of_a}")) };
    Baseline::learn(&[a_first.clone(), b_first, a_first])
}

/// A lab in which a function decides which trials fail.
pub struct ScriptedLab<F> {
    pub fails: F,
    /// Whether a pause also fails without the other request.
    pub fails_alone: bool,
    /// The number of runs that there is time for.
    pub budget: usize,
}

impl<F: FnMut(&Plan) -> bool> ScriptedLab<F> {
    pub fn new(fails: F) -> ScriptedLab<F> {
        ScriptedLab { fails, fails_alone: false, budget: usize::MAX }
    }
}

impl<F: FnMut(&Plan) -> bool> Lab for ScriptedLab<F> {
    type Error = Error;

    fn run(&mut self, plan: &Plan) -> Result<Trial, Error> {
        self.budget = self.budget.saturating_sub(1);
        let outcome = outcome((self.fails)(plan));
        Ok(Trial { plan: plan.clone(), outcome, trace: Trace::default(), blocked: None, pause: Span::ZERO })
    }

    fn run_without_overlap(&mut self, trial: &Trial) -> Result<Trial, Error> {
        Ok(Trial { outcome: outcome(self.fails_alone), ..trial.clone() })
    }

    fn has_time(&self) -> bool {
        self.budget > 0
    }

    fn show(&mut self, _: Progress) {}
}

fn outcome(fails: bool) -> Outcome {
    if fails { Outcome::Failed(Problem::Check("oversold".into())) } else { Outcome::Passed }
}
