//! Decides which client actions count as repetitions of each other.
//!
//! Signatures are computed from events, so rewording a label cannot change what is folded.

use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};

use super::messages;
use super::{Element, ExchangeTarget, LaneId, MarkKind, Prominence, Scene};
use crate::explain::names;
use crate::history::{
    CellId, ClientEvent, CodeLocation, EventKind, Header, History, LockEvent, LockFailure, LossReason, Outcome, Phase,
    Step,
};
use crate::wire::Command;

/// Actions with equal signatures can be folded together.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Signature {
    Exchange { server: LaneId, target: ExchangeTarget, loss: Option<LossReason>, effects: usize, content: Content },
    Mark(MarkKind, Content),
}

/// The parts of an element's events that must stay the same between repetitions.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Content {
    /// The command or script name, and its first key.
    command: Option<(String, String)>,
    cell: Option<CellId>,
    /// The reply or resource value, without digits.
    value: Option<String>,
    outcome: Option<Discriminant<Outcome>>,
    client_event: Option<Discriminant<ClientEvent>>,
    step: Option<Discriminant<Step>>,
    lock_event: Option<Discriminant<LockEvent>>,
    failure: Option<LockFailure>,
}

pub(super) struct Signatures<'s> {
    scene: &'s Scene,
    contents: BTreeMap<Element, Content>,
}

impl<'s> Signatures<'s> {
    pub fn new(scene: &'s Scene, history: &History) -> Signatures<'s> {
        let mut contents: BTreeMap<Element, Content> = BTreeMap::new();
        for (event, element) in history.events.iter().zip(&scene.owners) {
            contents.entry(*element).or_default().add(&history.header, &event.kind);
        }
        Signatures { scene, contents }
    }

    /// Returns the signature of an exchange, or `None` if it may have changed the resource.
    pub fn exchange(&self, index: usize) -> Option<Signature> {
        let exchange = &self.scene.exchanges[index];
        if let ExchangeTarget::Service(Phase::Resource) | ExchangeTarget::Write(None | Some(true)) = exchange.target {
            return None;
        }
        Some(Signature::Exchange {
            server: exchange.server,
            target: exchange.target,
            loss: exchange.failure.map(|(_, reason)| reason),
            effects: exchange.effects.len(),
            content: self.contents.get(&Element::Exchange(index as u32))?.clone(),
        })
    }

    /// Returns the signature of a mark, or `None` if it is too important to fold.
    pub fn mark(&self, index: usize) -> Option<Signature> {
        let mark = &self.scene.marks[index];
        let is_key_event = mark.prominence == Prominence::High && mark.kind != MarkKind::Failed;
        if is_key_event || matches!(mark.kind, MarkKind::Entered | MarkKind::Left) {
            return None;
        }
        Some(Signature::Mark(mark.kind, self.contents.get(&Element::Mark(index as u32))?.clone()))
    }
}

impl Content {
    fn add(&mut self, header: &Header, event: &EventKind) {
        match event {
            EventKind::Sent { command, location, .. } => self.command = Some(name_and_key(header, command, *location)),
            EventKind::Executed { command, reply, .. } if self.cell.is_none() => {
                self.command.get_or_insert_with(|| name_and_key(header, command, None));
                self.value = reply.as_ref().map(|reply| reply_pattern(&names::reply(reply)));
            }
            EventKind::Received { reply, .. } | EventKind::Pushed { message: reply, .. } if self.cell.is_none() => {
                self.value = Some(reply_pattern(&names::reply(reply)));
            }
            EventKind::Effect(effect) => {
                self.cell = Some(effect.cell);
                self.outcome = Some(discriminant(&effect.outcome));
                self.value = match &effect.outcome {
                    Outcome::Accepted(result) => Some(without_digits(&result.value)),
                    Outcome::Rejected { conflict } => Some(without_digits(conflict)),
                    Outcome::SoldOut => None,
                };
            }
            EventKind::Client { event, .. } => self.add_client_event(event),
            _ => {}
        }
    }

    fn add_client_event(&mut self, event: &ClientEvent) {
        self.client_event.get_or_insert(discriminant(event));
        match event {
            ClientEvent::ResourceRequest { cell, .. } => self.cell = Some(*cell),
            ClientEvent::Step { step } => self.step = Some(discriminant(step)),
            ClientEvent::Lock { event, .. } => {
                self.lock_event = Some(discriminant(event));
                if let LockEvent::AcquireFailed { reason }
                | LockEvent::RenewFailed { reason }
                | LockEvent::ReleaseFailed { reason } = event
                {
                    self.failure = Some(reason.clone());
                }
            }
            _ => {}
        }
    }
}

fn name_and_key(header: &Header, command: &Command, location: Option<CodeLocation>) -> (String, String) {
    let key_index = if command.name().starts_with("EVAL") { 3 } else { 1 };
    (messages::command_label(header, command, location), command.arg(key_index).unwrap_or_default().to_owned())
}

/// Ignores TTLs and tokens in a reply, but keeps single-digit status codes such as 0 and 1.
fn reply_pattern(reply: &str) -> String {
    if reply.len() <= 1 { reply.to_owned() } else { without_digits(reply) }
}

fn without_digits(value: &str) -> String {
    value.chars().filter(|char| !char.is_ascii_digit()).collect()
}
