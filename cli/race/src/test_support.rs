//! Builds the traces of runs for unit tests, from lists of messages such as `A GET n, B SET n`.

use std::collections::BTreeMap;

use locklab_core::time::{Span, Time};

use crate::{
    Access, Actor, Answer, Baseline, Key, Label, Names, ObservedKeyChange, Origin, ReplyKind, RequestEvent,
    RequestEventKind, RunTrace, SerialRun, Step, StepName, Touch,
};

/// The verbs that use Redis keys. Any other one is SQL, on the same service.
const REDIS_VERBS: [&str; 5] = ["SETNX", "SET", "GET", "DEL", "INCR"];

/// Executes steps on a store of numbers, and records them a millisecond apart.
#[derive(Clone, Default)]
pub struct Recording {
    pub trace: RunTrace,
    pub store: BTreeMap<String, u64>,
    now: Time,
}

impl Recording {
    pub fn event(&mut self, actor: Actor, kind: RequestEventKind) {
        self.now += Span::from_millis(1);
        self.trace.events.push(RequestEvent { at: self.now, actor, kind });
    }

    pub fn end(&mut self, actor: Actor) {
        self.event(actor, RequestEventKind::Ended(Answer { status: 0, output: String::new() }));
    }

    pub fn next_name(&self, actor: Actor, verb: &str, object: &str) -> StepName {
        let label = Label { service: 0, verb: verb.into(), object: object.into(), variant: 0 };
        self.trace.next_name(actor, &label, &Names::default())
    }

    /// Sends a step, which stores `value` if it writes. Returns what the key had before.
    pub fn send(&mut self, actor: Actor, verb: &str, object: &str, value: u64) -> Option<u64> {
        let before = self.store.get(object).copied();
        match verb {
            "SET" => _ = self.store.insert(object.into(), value),
            "SETNX" => _ = self.store.entry(object.into()).or_insert(value),
            "INCR" => *self.store.entry(object.into()).or_default() += value,
            "DEL" => _ = self.store.remove(object),
            _ => {}
        }
        let after = self.store.get(object).copied();
        let change = ObservedKeyChange {
            key: Key { database: 0, name: object.into() },
            existed: before.is_some(),
            exists: after.is_some(),
            is_changed: before != after,
            ttl: after.map(|_| Span::from_secs(30)),
            is_collection: false,
        };
        let access = match verb {
            "COMMIT" => Access::Commit,
            _ if change.is_changed || matches!(verb, "SET" | "UPDATE") => Access::Write,
            _ => Access::Read,
        };
        let name = self.next_name(actor, verb, object);
        let touches = match verb {
            "COMMIT" => self
                .trace
                .steps_of(actor)
                .filter(|step| step.label.verb == "UPDATE")
                .flat_map(|step| step.touches.clone())
                .collect(),
            "GET" | "SELECT" => vec![Touch::read(verb, object)],
            _ => vec![Touch::write(verb, object)],
        };
        self.now += Span::from_millis(1);
        self.trace.steps.push(Step {
            actor,
            is_inferred: false,
            is_like_background: false,
            origin: Origin::Server(0),
            label: name.label.clone(),
            name,
            access,
            touches,
            is_conditional: verb == "SETNX",
            connection: actor as u64,
            sent: self.now,
            delivered: Some(self.now + Span(1)),
            answered: Some(self.now + Span(2)),
            reply: Some(if access == Access::Read { ReplyKind::Data } else { ReplyKind::Confirmed }),
            keys: Vec::from_iter(REDIS_VERBS.contains(&verb).then_some(change)),
            is_queued: false,
        });
        before
    }
}

/// Builds a trace from steps such as `A SETNX lock, B SELECT stock`.
pub fn trace(steps: &str) -> RunTrace {
    let mut recording = Recording::default();
    for text in steps.split(", ") {
        let words: Vec<&str> = text.split(' ').collect();
        let actor = if words[0] == "A" { Actor::A } else { Actor::B };
        recording.send(actor, words[1], words.get(2).copied().unwrap_or_default(), 1);
    }
    Actor::BOTH.into_iter().for_each(|actor| recording.end(actor));
    recording.trace
}

/// Returns the [`Baseline`] of two requests that both do what A does in `steps`.
pub fn baseline(steps: &str) -> Baseline {
    baseline_of(steps, &steps.replace("A ", "B "))
}

/// Returns the baseline of two requests that send the same steps in either order.
pub fn baseline_of(steps_of_a: &str, steps_of_b: &str) -> Baseline {
    let a_first = SerialRun { first: Actor::A, trace: trace(&format!("{steps_of_a}, {steps_of_b}")) };
    let b_first = SerialRun { first: Actor::B, trace: trace(&format!("{steps_of_b}, {steps_of_a}")) };
    Baseline::learn(&a_first.trace.clone(), &[a_first.clone(), b_first.clone(), a_first, b_first], true)
}
