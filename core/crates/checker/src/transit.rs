//! The messages of acquires and releases that are on their way.

use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_history::{ActiveFault, ActiveFaults, EventKind, FaultEvent, LossReason, Machine, Phase};
use smallvec::SmallVec;

/// Identifies a request and its reply.
pub(crate) type Route = (ClientId, NodeId, RequestId);

/// The messages that have been sent, and have neither arrived nor been lost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Transit(SmallVec<[Message; 5]>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Message {
    pub route: Route,
    pub phase: Phase,
    pub leg: Leg,
    /// Whether the server has blocked the command. The history does not say when that ends.
    pub was_blocked: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Leg {
    Request,
    /// The client has stopped waiting, so the request gets no reply.
    AbandonedRequest,
    /// This includes the time for which the server blocks the command.
    Reply,
}

impl Message {
    pub fn is_partitioned(&self, faults: &ActiveFaults) -> bool {
        let (client, node, _) = self.route;
        faults.contains(ActiveFault::partition(Machine::Client(client), Machine::Node(node)))
    }

    /// A message outlasts a silent partition only if its client keeps retransmitting it.
    fn is_lost(&self, faults: &ActiveFaults) -> bool {
        let (_, node, _) = self.route;
        (self.leg != Leg::Reply && faults.contains(ActiveFault::Down(node)))
            || (self.leg == Leg::AbandonedRequest && self.is_partitioned(faults))
    }
}

impl Transit {
    /// Returns the message that arrives with `event`, if one does.
    pub fn arrival(&self, event: &EventKind) -> Option<Message> {
        match *event {
            // A duplicate can be executed while the reply to the original travels.
            EventKind::Executed { client: Some(client), node, request: Some(request), phase, .. } => {
                self.find((client, node, request)).filter(|message| message.phase == phase && message.leg != Leg::Reply)
            }
            EventKind::Received { client, node, request, phase, .. } => {
                self.find((client, node, request)).filter(|message| message.phase == phase)
            }
            _ => None,
        }
    }

    /// Applies an event, after which `faults` are active.
    pub fn step(&mut self, event: &EventKind, faults: &ActiveFaults) {
        if let Some(message) = self.arrival(event) {
            self.remove(message.route);
            let is_answered = message.leg == Leg::Request && matches!(event, EventKind::Executed { .. });
            let was_blocked = matches!(event, EventKind::Executed { reply: None, .. });
            self.0.extend(is_answered.then_some(Message { leg: Leg::Reply, was_blocked, ..message }));
        }
        match *event {
            EventKind::Sent { client, node, request, phase: phase @ (Phase::Acquire | Phase::Release), .. } => {
                self.remove((client, node, request));
                self.0.push(Message { route: (client, node, request), phase, leg: Leg::Request, was_blocked: false });
            }
            EventKind::RequestFailed { client, node, request, reason } => match reason {
                LossReason::TimedOut | LossReason::Cancelled => self.abandon(|route| route == (client, node, request)),
                LossReason::RequestLost | LossReason::ReplyLost | LossReason::Disconnected => {
                    self.remove((client, node, request));
                }
            },
            EventKind::Fault(FaultEvent::Crashed { client }) => self.abandon(|(sender, ..)| sender == client),
            _ => {}
        }
        self.0.retain(|message| !message.is_lost(faults));
    }

    pub fn iter(&self) -> impl Iterator<Item = Message> {
        self.0.iter().copied()
    }

    /// Returns the messages of one client that belong to `phase`.
    pub fn of(&self, client: ClientId, phase: Phase) -> impl Iterator<Item = Message> {
        self.iter().filter(move |message| (message.route.0, message.phase) == (client, phase))
    }

    pub fn find(&self, route: Route) -> Option<Message> {
        self.iter().find(|message| message.route == route)
    }

    fn remove(&mut self, route: Route) {
        self.0.retain(|message| message.route != route);
    }

    /// Notes that nobody waits for the replies on some routes any more.
    fn abandon(&mut self, is_abandoned: impl Fn(Route) -> bool) {
        self.0.retain(|message| !is_abandoned(message.route) || message.leg != Leg::Reply);
        let requests = self.0.iter_mut().filter(|message| is_abandoned(message.route));
        requests.for_each(|request| request.leg = Leg::AbandonedRequest);
    }
}
