//! Combines the send, execute and reply events of a request into one [`Exchange`] of the timeline.
//!
//! A request is either a command to a server, or a read or write of the resource. An event that belongs to no exchange
//! becomes a mark (an instant on the timeline) or a note (an informational mark without a label).

use locklab_explain::names;
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_history::{Access, CellId, CodeLocation, Effect, EventKind, LossReason, Outcome, Phase};
use locklab_i18n::{Text, tr};

use super::builder::Builder;
use super::command::CommandKind;
use super::lanes::recipient;
use super::messages;
use super::{Element, Exchange, ExchangeTarget, LaneOwner, MarkKind, Point, Prominence, Tone};

impl Builder<'_> {
    /// Handles a network event, and returns the element of the timeline that shows it.
    pub(super) fn on_network_event(&mut self, point: Point, kind: &EventKind) -> Element {
        match kind {
            EventKind::Sent { client, node, phase, location, command, .. } => {
                Element::Exchange(self.begin_command(point, *client, *node, *phase, *location, command))
            }
            EventKind::Executed { client: None, node, command, .. } => {
                let (node_name, command) =
                    (names::node(self.header, *node), names::command(self.header, command, None));
                let description = tr!("{node_name} executes {command}", node_name, command);
                self.add_note(LaneOwner::Node(*node), point, Prominence::Low, description)
            }
            EventKind::Executed { client: Some(client), node, phase, command, reply, .. } => {
                let existing = self.exchange_at(point.event as usize);
                let index =
                    existing.unwrap_or_else(|| self.begin_command(point, *client, *node, *phase, None, command));
                if self.targets_resource(index) {
                    // This server hosts the resource, so `on_effect` records the execution and its result.
                    return Element::Exchange(index);
                }
                let reply_text = reply.as_ref().map(|reply| Text::same(names::reply(reply)));
                let is_duplicate = self.is_duplicate(point);
                let exchange = &mut self.scene.exchanges[index as usize];
                if is_duplicate {
                    let description = tr!(
                        "{request_text} is delivered again: {reply_text}",
                        request_text = exchange.request,
                        reply_text = reply_text.unwrap_or_default()
                    );
                    return self.add_duplicate(LaneOwner::Node(*node), point, description);
                }
                exchange.executed.get_or_insert(point);
                let blocks = reply_text.is_none();
                exchange.reply = reply_text;
                self.update_description(index);
                let exchange = &mut self.scene.exchanges[index as usize];
                exchange.blocked_description =
                    blocks.then(|| tr!("{request_text} (blocks)", request_text = exchange.description.clone()));
                Element::Exchange(index)
            }
            EventKind::Received { client, node, reply, .. } => {
                let Some(index) = self.exchange_at(point.event as usize) else {
                    let (client_name, node_name) =
                        (names::client(self.header, *client), names::node(self.header, *node));
                    let description = tr!(
                        "{client_name} receives a reply from {node_name}: {reply}",
                        client_name,
                        node_name,
                        reply = reply.to_string()
                    );
                    return self.add_note(LaneOwner::Client(*client), point, Prominence::Low, description);
                };
                let exchange = &mut self.scene.exchanges[index as usize];
                exchange.received.get_or_insert(point);
                if !self.targets_resource(index) {
                    self.scene.exchanges[index as usize].reply = Some(Text::same(names::reply(reply)));
                    self.update_description(index);
                }
                Element::Exchange(index)
            }
            EventKind::RequestFailed { client, reason, .. } => self.on_no_reply(point, *client, *reason),
            EventKind::Pushed { client, node, message } => {
                let (client_name, node_name, message) =
                    (names::client(self.header, *client), names::node(self.header, *node), names::reply(message));
                let description = tr!("{node_name} notifies {client_name}: {message}", node_name, client_name, message);
                self.add_mark(
                    LaneOwner::Client(*client),
                    point,
                    MarkKind::Note,
                    Tone::Plain,
                    Prominence::Normal,
                    tr!("notified"),
                    description,
                )
            }
            _ => unreachable!("not a network event"),
        }
    }

    /// Returns the exchange of the request that an event belongs to, if that has one yet.
    pub(super) fn exchange_at(&self, event: usize) -> Option<u32> {
        self.exchanges.get(&self.requests.original_at(event)?).copied()
    }

    /// Returns the exchange of a client's request that has taken effect at this instant.
    pub(super) fn just_executed_by(&self, point: Point, client: ClientId) -> Option<u32> {
        self.exchange_at(self.requests.just_executed_by(client, point.event as usize)?)
    }

    fn is_duplicate(&self, point: Point) -> bool {
        self.requests.at(point.event as usize).is_some_and(|request| request.is_duplicate)
    }

    pub(super) fn on_reply_delayed(&mut self, point: Point, by: Span) {
        if let Some(index) = self.exchange_at(point.event as usize) {
            self.scene.exchanges[index as usize].reply_due = Some(point.time + by);
        }
    }

    /// Handles a client's request to the resource.
    pub(super) fn on_resource_request(
        &mut self,
        point: Point,
        client: ClientId,
        access: Access,
        cell: CellId,
    ) -> Element {
        // If a server hosts the resource, the request already has an exchange as a command to that server.
        if let Some(index) = self.exchange_at(point.event as usize) {
            self.redirect_to_resource(index, access, cell);
            return Element::Exchange(index);
        }
        Element::Exchange(self.begin_resource_request(point, client, access, cell))
    }

    fn targets_resource(&self, index: u32) -> bool {
        !self.scene.exchanges[index as usize].is_command()
    }

    /// Handles the resource's execution of a request.
    pub(super) fn on_effect(&mut self, point: Point, effect: &Effect) -> Element {
        if let Some(element) = self.follow_transaction(point, effect) {
            return element;
        }
        let existing = self.exchange_at(point.event as usize);
        let index =
            existing.unwrap_or_else(|| self.begin_resource_request(point, effect.client, effect.access, effect.cell));
        let accepted = effect.outcome.result().is_some();
        let resource = self.header.resource_of(effect.cell);
        if effect.outcome == Outcome::Refused {
            self.refusals.insert(effect.client, locklab_checker::refusal(resource));
        }
        let reply_text = messages::outcome(resource, effect);
        let token = self.display_token(effect.token.as_ref());
        if self.is_duplicate(point) {
            return self.on_duplicate_effect(point, effect, reply_text);
        }
        let exchange = &mut self.scene.exchanges[index as usize];
        exchange.executed.get_or_insert(point);
        exchange.outcome = Some(effect.outcome.clone());
        exchange.access = Some(effect.access);
        exchange.effect = effect.id;
        if let Some(token) = &token
            && effect.access != Access::Call
        {
            exchange.request = tr!("{request_text} with token {token}", request_text = exchange.request, token);
        }
        if let ExchangeTarget::Write(outcome) = &mut exchange.target {
            *outcome = Some(accepted);
        }
        if let Outcome::Repeated(_) = effect.outcome {
            exchange.target = ExchangeTarget::Deduplicated;
        }
        if !accepted {
            exchange.tone = Tone::Rejected;
        }
        exchange.reply = Some(reply_text);
        exchange.label = messages::effect_label(resource, effect, token);
        self.update_description(index);
        Element::Exchange(index)
    }

    /// Handles the second delivery of a request. That of an effect is prominent if it succeeds.
    fn on_duplicate_effect(&mut self, point: Point, effect: &Effect, reply_text: Text) -> Element {
        let owner = recipient(self.header, effect.access, effect.cell);
        let description = tr!("the request is delivered again: {reply_text}", reply_text);
        let label = match effect.outcome {
            Outcome::Repeated(_) => tr!("deduplicated"),
            Outcome::Accepted(_) | Outcome::Uncommitted(_) if effect.access.is_effect() => tr!("accepted again"),
            _ => return self.add_duplicate(owner, point, description),
        };
        self.add_mark(owner, point, MarkKind::Note, Tone::Fault, Prominence::High, label, description)
    }

    /// Handles the resource's reply.
    pub(super) fn on_resource_reply(&mut self, point: Point, client: ClientId) -> Element {
        let Some(index) = self.exchange_at(point.event as usize) else {
            let name = names::client(self.header, client);
            let description = tr!("{name} receives the resource's reply", name);
            return self.add_note(LaneOwner::Client(client), point, Prominence::Low, description);
        };
        self.scene.exchanges[index as usize].received.get_or_insert(point);
        Element::Exchange(index)
    }

    pub(super) fn on_no_reply(&mut self, point: Point, client: ClientId, reason: LossReason) -> Element {
        let Some(index) = self.exchange_at(point.event as usize) else {
            let (name, reason) = (names::client(self.header, client), messages::loss(reason));
            return self.add_note(
                LaneOwner::Client(client),
                point,
                Prominence::Normal,
                tr!("{name}: {reason}", name, reason),
            );
        };
        // A lost message is followed by a timeout. Keep the first reason and the last time.
        let failure = &mut self.scene.exchanges[index as usize].failure;
        *failure = Some((point, failure.map_or(reason, |(_, first)| first)));
        self.update_description(index);
        Element::Exchange(index)
    }

    /// Adds the mark for the second delivery of a request.
    fn add_duplicate(&mut self, owner: LaneOwner, at: Point, description: Text) -> Element {
        self.add_mark(owner, at, MarkKind::Note, Tone::Fault, Prominence::Normal, Text::default(), description)
    }

    fn begin_command(
        &mut self,
        sent: Point,
        client: ClientId,
        node: NodeId,
        phase: Phase,
        location: Option<CodeLocation>,
        command: &Command,
    ) -> u32 {
        let request_text = Text::same(names::command(self.header, command, location));
        let label = Text::same(CommandKind::new(self.header, command, location).label());
        self.begin(sent, client, LaneOwner::Node(node), ExchangeTarget::Service(phase), label, request_text)
    }

    fn begin_resource_request(&mut self, sent: Point, client: ClientId, access: Access, cell: CellId) -> u32 {
        let request_text = messages::access(self.header, access, cell);
        self.begin(
            sent,
            client,
            recipient(self.header, access, cell),
            target(access),
            request_text.clone(),
            request_text,
        )
    }

    /// Redirects a command's exchange to the resource lane, for a resource that the server hosts.
    fn redirect_to_resource(&mut self, index: u32, access: Access, cell: CellId) {
        let resource = self.lane(recipient(self.header, access, cell));
        let label = messages::access(self.header, access, cell);
        let exchange = &mut self.scene.exchanges[index as usize];
        exchange.server = resource;
        exchange.target = target(access);
        exchange.request = tr!("{label} via {request_text}", label, request_text = exchange.request);
        exchange.label = label;
        self.update_description(index);
    }

    fn begin(
        &mut self,
        sent: Point,
        client: ClientId,
        server: LaneOwner,
        target: ExchangeTarget,
        label: Text,
        request_text: Text,
    ) -> u32 {
        let index = self.scene.exchanges.len() as u32;
        self.exchanges.extend(self.requests.original_at(sent.event as usize).map(|request| (request, index)));
        self.scene.exchanges.push(Exchange {
            client: self.lane(LaneOwner::Client(client)),
            server: self.lane(server),
            sent,
            executed: None,
            received: None,
            reply_due: None,
            failure: None,
            target,
            access: None,
            effect: None,
            outcome: None,
            tone: Tone::Client(client),
            label,
            request: request_text,
            reply: None,
            blocked_description: None,
            effects: Vec::new(),
            changed_holder: false,
            changed_key: false,
            fan: None,
            description: Text::default(),
        });
        self.update_description(index);
        index
    }

    fn update_description(&mut self, index: u32) {
        self.describe(index, None);
    }

    /// Sets an exchange's description. `meaning` says what its reply means, such as "refused".
    pub(super) fn describe(&mut self, index: u32, meaning: Option<Text>) {
        let exchange = &self.scene.exchanges[index as usize];
        let client = &self.scene.lanes[usize::from(exchange.client.0)].name;
        let server = &self.scene.lanes[usize::from(exchange.server.0)].name;
        let needs_server_name = exchange.is_command() && self.header.nodes.len() > 1;
        let route = match needs_server_name {
            true => tr!("{client} to {server}", client, server),
            false => client.clone(),
        };
        let reply_text = match (&exchange.reply, meaning) {
            (Some(reply_text), Some(meaning)) => tr!(" → {reply_text} ({meaning})", reply_text, meaning),
            (Some(reply_text), None) => tr!(" → {reply_text}", reply_text),
            (None, _) => Text::default(),
        };
        let failure = exchange.failure.map_or_else(Text::default, |(_, reason)| {
            let reason = messages::loss(reason);
            tr!("; {reason}", reason)
        });
        let description = tr!(
            "{route}: {request_text}{reply_text}{failure}",
            route,
            request_text = exchange.request,
            reply_text,
            failure
        );
        self.scene.exchanges[index as usize].description = description;
    }
}

fn target(access: Access) -> ExchangeTarget {
    match access {
        Access::Read => ExchangeTarget::Read,
        Access::Write
        | Access::Atomic
        | Access::Increment
        | Access::Insert
        | Access::CheckedInsert
        | Access::Claim
        | Access::Replace
        | Access::Call => ExchangeTarget::Write(None),
        Access::Begin | Access::Commit | Access::Rollback | Access::Work => ExchangeTarget::Transaction,
    }
}
