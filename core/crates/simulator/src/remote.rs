//! Lets servers that are a network away take part in a run.
//!
//! A modelled or local server executes a command the moment that the world delivers it. A remote one takes a round
//! trip, in which the other clients must go on. So the world only *submits* the command, and the backend later reports
//! it as a [`ServerEvent`], in the order in which the server ran the commands.
//!
//! The world dates a command at that report, and reads the server's clock with the same delay. So all that happens on
//! a server is half a round trip late in the history, which the backend's owner must correct after the run.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, Command, NodeId, Reply};
use locklab_history::{EndReason, EventKind, FaultEvent, Machine};
use locklab_locks::ChangeCause;

use super::sink::Sink;
use super::state::{DisconnectKind, Message};
use super::world::{StepStatus, World};
use super::{Backend, Delivery, RecordChange};

/// A command on its way to a remote server.
#[derive(Clone, Debug)]
pub struct Submission {
    /// The server.
    pub node: NodeId,
    /// The command.
    pub command: Arc<Command>,
    pub(super) sender: Sender,
}

#[derive(Clone, Debug)]
pub(super) enum Sender {
    Client {
        client: ClientId,
        incarnation: u32,
        message: Message,
    },
    /// The operator of the fault with this index.
    Operator(usize),
}

/// What a remote server has done.
#[derive(Debug)]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum ServerEvent {
    /// It has run a command, whose result the next [`Backend::execute`] returns. If the reply is still to come, that
    /// result is `Blocked`.
    Executed(Submission),
    /// Such a reply has come.
    Replied(Submission, Reply),
    /// Records have changed between two commands, as when a blocked pop `by` a client takes its element.
    Changed { node: NodeId, by: Option<ClientId>, changes: Vec<RecordChange> },
    /// It has sent a Pub/Sub message.
    Pushed { node: NodeId, client: ClientId, message: Reply },
    /// It has closed a client's connection.
    Closed { node: NodeId, client: ClientId },
}

/// How a wait for the remote servers has ended.
#[derive(Debug)]
pub enum Wakeup {
    /// A server has done something.
    Event(Time, ServerEvent),
    /// The end of the wait has come.
    Due(Time),
    /// The expiry has come.
    Expiry,
    /// The wait had no end, and no command is in flight.
    Idle,
}

impl Submission {
    /// Returns the sender, or `None` for an operator.
    pub fn client(&self) -> Option<ClientId> {
        match self.sender {
            Sender::Client { client, .. } => Some(client),
            Sender::Operator(_) => None,
        }
    }

    /// Returns whether the world cannot record the command without its reply, from which it reads the effect.
    pub fn needs_reply(&self) -> bool {
        !matches!(&self.sender, Sender::Client { message: Message { data: None, .. }, .. })
    }
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Handles whichever comes first: an event of a server, an expiry or a queued event.
    pub(super) fn step_remote(&mut self) -> Result<StepStatus, B::Error> {
        self.cancel_unobservable_timeouts();
        let limit = self.plan.time_limit.unwrap_or(Time::NEVER);
        let next = self.queue.next_time().or_else(|| self.next_expiry_if_active());
        let expiry = self.next_expiry.min(limit);
        match self.backend.wait_for_servers(next, expiry)? {
            Wakeup::Idle => return Ok(StepStatus::Finished(EndReason::Idle)),
            Wakeup::Event(at, event) => {
                self.advance_to(at)?;
                self.handle_server_event(event)?;
            }
            Wakeup::Expiry => self.advance_to(expiry)?,
            Wakeup::Due(at) => {
                self.advance_to(at)?;
                self.dispatch_if_due()?;
            }
        }
        self.inject_triggered()?;
        self.report_stored_values();
        Ok(if self.now >= limit { StepStatus::Finished(EndReason::TimeLimit) } else { StepStatus::Running })
    }

    fn handle_server_event(&mut self, event: ServerEvent) -> Result<(), B::Error> {
        match event {
            ServerEvent::Executed(Submission { sender: Sender::Operator(fault), .. }) => self.apply_or_report(fault)?,
            ServerEvent::Executed(Submission {
                node, sender: Sender::Client { client, incarnation, message }, ..
            }) => {
                self.execute_request(client, incarnation, node, message)?;
                // The server itself ends a blocked command.
                self.node(node).blocked.clear();
            }
            ServerEvent::Replied(Submission { node, sender, .. }, reply) => {
                let Sender::Client { client, incarnation, message } = sender else {
                    unreachable!("an operator's command is executed with its reply")
                };
                self.send_reply(client, incarnation, node, message.request, message.phase, reply.into());
            }
            ServerEvent::Changed { node, by, changes } => self.apply_changes(node, changes, ChangeCause::Command(by)),
            ServerEvent::Pushed { node, client, message } => {
                self.deliver(node, vec![Delivery { client, message, is_reply: false }])?
            }
            ServerEvent::Closed { client, .. } if !self.client(client).up || self.client(client).is_done() => {}
            ServerEvent::Closed { node, client } => {
                self.emit(EventKind::Fault(FaultEvent::Reset { client, node: Some(node) }));
                self.break_connection(client, Machine::Node(node), DisconnectKind::Reset)?;
            }
        }
        Ok(())
    }
}
