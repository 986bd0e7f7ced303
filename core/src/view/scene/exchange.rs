//! Combines the send, execute and reply events of a request into one exchange.

use std::collections::BTreeMap;

use super::build::Builder;
use super::messages;
use super::{Element, Exchange, ExchangeTarget, MarkKind, Point, Tone, Weight, Whose};
use crate::history::{CellId, Code, Effect, LossReason, Operation, Outcome, Phase, What};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;
use crate::wire::{ClientId, Command, NodeId, RequestId};

/// Indexes into [`Scene::exchanges`](super::Scene::exchanges).
#[derive(Default)]
pub(super) struct Exchanges {
    index: BTreeMap<(ClientId, RequestId), u32>,
    last_on: BTreeMap<NodeId, (Time, u32)>,
    last_by: BTreeMap<ClientId, (Time, u32)>,
    /// The number of exchanges at each client's last restart. Request ids are reused after a restart.
    before: BTreeMap<ClientId, u32>,
}

impl Exchanges {
    /// Returns the last exchange that `node` executed, if that was at time `at`.
    pub(super) fn just_executed(&self, at: Time, node: NodeId) -> Option<u32> {
        self.last_on.get(&node).filter(|(when, _)| *when == at).map(|(_, index)| *index)
    }

    /// Returns the client's last executed exchange, if that was at time `at`.
    pub(super) fn just_executed_by(&self, at: Time, client: ClientId) -> Option<u32> {
        self.last_by.get(&client).filter(|(when, _)| *when == at).map(|(_, index)| *index)
    }

    fn executed(&mut self, at: Time, client: ClientId, node: Option<NodeId>, index: u32) {
        self.last_by.insert(client, (at, index));
        if let Some(node) = node {
            self.last_on.insert(node, (at, index));
        }
    }
}

impl Builder<'_> {
    /// Handles a network event.
    pub(super) fn message(&mut self, point: Point, what: &What) -> Element {
        match what {
            What::Sent { client, node, request, phase, code, command } => {
                let index = self.begin_command(point, *client, *node, *phase, *code, command);
                self.exchanges.index.insert((*client, *request), index);
                Element::Exchange(index)
            }
            What::Executed { client: None, node, command, .. } => {
                let (node_name, command) = (self.names.node(*node), self.names.command(command, None));
                let words = tr!("{node_name} executes {command}", "{node_name} 执行 {command}", node_name, command);
                self.exchanges.last_on.remove(node);
                self.note(Whose::Node(*node), point, Weight::Quiet, words)
            }
            What::Executed { client: Some(client), node, request, phase, command, reply } => {
                let known = request.and_then(|request| self.exchanges.index.get(&(*client, request)).copied());
                let index = known.unwrap_or_else(|| self.begin_command(point, *client, *node, *phase, None, command));
                if self.is_of_the_resource(index) {
                    // This server hosts the resource. The effect event describes the result.
                    return Element::Exchange(index);
                }
                self.exchanges.executed(point.at, *client, Some(*node), index);
                let answer = reply.as_ref().map(|reply| Text::same(messages::reply(reply)));
                let exchange = &mut self.scene.exchanges[index as usize];
                let again = exchange.executed.is_some() && exchange.answer.is_some();
                if again {
                    let words = tr!(
                        "{asked} is delivered again: {answer}",
                        "{asked} 被重复送达：{answer}",
                        asked = exchange.asked,
                        answer = answer.unwrap_or_default()
                    );
                    return self.mark(
                        Whose::Node(*node),
                        point,
                        MarkKind::Note,
                        Tone::Fault,
                        Weight::Plain,
                        Text::default(),
                        words,
                    );
                }
                exchange.executed.get_or_insert(point);
                let waits = answer.is_none();
                exchange.answer = answer;
                self.describe(index);
                let exchange = &mut self.scene.exchanges[index as usize];
                exchange.waits =
                    waits.then(|| tr!("{asked} (blocks)", "{asked}（阻塞）", asked = exchange.words.clone()));
                Element::Exchange(index)
            }
            What::Got { client, request, node, reply, .. } => {
                let Some(index) = self.exchanges.index.get(&(*client, *request)).copied() else {
                    let (client_name, node_name) = (self.names.client(*client), self.names.node(*node));
                    let words = tr!(
                        "{client_name} receives a reply from {node_name}: {reply}",
                        "{client_name} 收到 {node_name} 的回复：{reply}",
                        client_name,
                        node_name,
                        reply = reply.to_string()
                    );
                    return self.note(Whose::Client(*client), point, Weight::Quiet, words);
                };
                let exchange = &mut self.scene.exchanges[index as usize];
                exchange.heard.get_or_insert(point);
                if !self.is_of_the_resource(index) {
                    self.scene.exchanges[index as usize].answer = Some(Text::same(messages::reply(reply)));
                    self.describe(index);
                }
                Element::Exchange(index)
            }
            What::Missed { client, request, why, .. } => self.missed(point, *client, *request, *why),
            What::Pushed { client, node, message } => {
                let (client_name, node_name, message) =
                    (self.names.client(*client), self.names.node(*node), messages::reply(message));
                let words = tr!(
                    "{node_name} notifies {client_name}: {message}",
                    "{node_name} 通知 {client_name}：{message}",
                    node_name,
                    client_name,
                    message
                );
                self.mark(
                    Whose::Client(*client),
                    point,
                    MarkKind::Note,
                    Tone::Plain,
                    Weight::Plain,
                    Text::new("notified", "通知"),
                    words,
                )
            }
            _ => unreachable!("not a network event"),
        }
    }

    pub(super) fn restarted(&mut self, client: ClientId) {
        self.exchanges.before.insert(client, self.scene.exchanges.len() as u32);
    }

    /// Handles a client's request to the resource.
    pub(super) fn asked(
        &mut self,
        point: Point,
        client: ClientId,
        request: RequestId,
        operation: Operation,
        cell: CellId,
    ) -> Element {
        let before = self.exchanges.before.get(&client).copied().unwrap_or(0);
        let known = self.exchanges.index.get(&(client, request)).copied();
        if let Some(index) = known.filter(|index| *index >= before) {
            self.turn_into_ask(index, operation, cell);
            return Element::Exchange(index);
        }
        let index = self.begin_ask(point, client, operation, cell);
        self.exchanges.index.insert((client, request), index);
        Element::Exchange(index)
    }

    fn is_of_the_resource(&self, index: u32) -> bool {
        matches!(self.scene.exchanges[index as usize].target, ExchangeTarget::Reading | ExchangeTarget::Changing(_))
    }

    /// Handles the resource's execution of a request.
    pub(super) fn effect(&mut self, point: Point, effect: &Effect) -> Element {
        let known = self.exchanges.index.get(&(effect.client, effect.request)).copied();
        let index = known.unwrap_or_else(|| self.begin_ask(point, effect.client, effect.operation, effect.cell));
        self.exchanges.executed(point.at, effect.client, None, index);
        let accepted = matches!(effect.outcome, Outcome::Accepted(_));
        let answer = messages::outcome(self.names.0.resource.guard, effect);
        let token = self.shown_token(effect.token.as_ref());
        let exchange = &mut self.scene.exchanges[index as usize];
        if exchange.executed.is_some() {
            let words = tr!("the request is delivered again: {answer}", "请求被重复送达：{answer}", answer);
            return self.mark(
                Whose::Resource,
                point,
                MarkKind::Note,
                Tone::Fault,
                Weight::Plain,
                Text::default(),
                words,
            );
        }
        exchange.executed = Some(point);
        if let (Some(token), false) = (token, effect.operation == Operation::Call) {
            exchange.asked =
                tr!("{asked} with token {token}", "{asked}（令牌 {token}）", asked = exchange.asked, token);
        }
        if let ExchangeTarget::Changing(outcome) = &mut exchange.target {
            *outcome = Some(accepted);
        }
        if !accepted {
            exchange.tone = Tone::Refused;
        }
        exchange.answer = Some(answer);
        exchange.label = messages::effect_label(effect.operation, &effect.outcome);
        self.describe(index);
        Element::Exchange(index)
    }

    /// Handles the resource's reply, or a timeout if `received` is false.
    pub(super) fn answered(&mut self, point: Point, client: ClientId, request: RequestId, heard: bool) -> Element {
        if !heard {
            return self.missed(point, client, request, LossReason::TimedOut);
        }
        let Some(index) = self.exchanges.index.get(&(client, request)).copied() else {
            let name = self.names.client(client);
            let words = tr!("{name} receives the resource's reply", "{name} 收到资源的回复", name);
            return self.note(Whose::Client(client), point, Weight::Quiet, words);
        };
        self.scene.exchanges[index as usize].heard.get_or_insert(point);
        Element::Exchange(index)
    }

    fn missed(&mut self, point: Point, client: ClientId, request: RequestId, why: LossReason) -> Element {
        let Some(index) = self.exchanges.index.get(&(client, request)).copied() else {
            let (name, why) = (self.names.client(client), messages::loss(why));
            return self.note(
                Whose::Client(client),
                point,
                Weight::Plain,
                tr!("{name}: {why}", "{name}：{why}", name, why),
            );
        };
        // A lost message is followed by a timeout. Keep the first reason and the last time.
        let missed = &mut self.scene.exchanges[index as usize].missed;
        *missed = Some((point, missed.map_or(why, |(_, first)| first)));
        self.describe(index);
        Element::Exchange(index)
    }

    fn begin_command(
        &mut self,
        sent: Point,
        client: ClientId,
        node: NodeId,
        phase: Phase,
        code: Option<Code>,
        command: &Command,
    ) -> u32 {
        let asked = Text::same(self.names.command(command, code));
        let label = Text::same(self.names.command_label(command, code));
        self.begin(sent, client, Whose::Node(node), ExchangeTarget::Service(phase), label, asked)
    }

    fn begin_ask(&mut self, sent: Point, client: ClientId, operation: Operation, cell: CellId) -> u32 {
        let asked = messages::operation(operation, self.names.cell(cell));
        self.begin(sent, client, Whose::Resource, target(operation), asked.clone(), asked)
    }

    /// Redirects a command's exchange to the resource lane, for a resource that the server hosts.
    fn turn_into_ask(&mut self, index: u32, operation: Operation, cell: CellId) {
        let resource = self.lane(Whose::Resource);
        let label = messages::operation(operation, self.names.cell(cell));
        let exchange = &mut self.scene.exchanges[index as usize];
        exchange.server = resource;
        exchange.target = target(operation);
        exchange.asked = tr!("{label} via {asked}", "{label}（{asked}）", label, asked = exchange.asked);
        exchange.label = label;
        self.describe(index);
    }

    fn begin(
        &mut self,
        sent: Point,
        client: ClientId,
        server: Whose,
        target: ExchangeTarget,
        label: Text,
        asked: Text,
    ) -> u32 {
        let index = self.scene.exchanges.len() as u32;
        self.scene.exchanges.push(Exchange {
            client: self.lane(Whose::Client(client)),
            server: self.lane(server),
            sent,
            executed: None,
            heard: None,
            missed: None,
            target,
            tone: Tone::Client(client),
            label,
            asked,
            answer: None,
            waits: None,
            effects: Vec::new(),
            changed_holder: false,
            words: Text::default(),
        });
        self.describe(index);
        index
    }

    /// Rebuilds the description of an exchange.
    fn describe(&mut self, index: u32) {
        let exchange = &self.scene.exchanges[index as usize];
        let client = &self.scene.lanes[usize::from(exchange.client.0)].name;
        let server = &self.scene.lanes[usize::from(exchange.server.0)].name;
        let asks_one_of_several = matches!(exchange.target, ExchangeTarget::Service(_)) && self.names.0.nodes.len() > 1;
        let who = match asks_one_of_several {
            true => tr!("{client} to {server}", "{client} → {server}", client, server),
            false => client.clone(),
        };
        let answer =
            exchange.answer.as_ref().map_or_else(Text::default, |answer| tr!(" → {answer}", " → {answer}", answer));
        let missed = exchange.missed.map_or_else(Text::default, |(_, why)| {
            let why = messages::loss(why);
            tr!("; {why}", "；{why}", why)
        });
        let words = tr!(
            "{who}: {asked}{answer}{missed}",
            "{who}：{asked}{answer}{missed}",
            who,
            asked = exchange.asked,
            answer,
            missed
        );
        self.scene.exchanges[index as usize].words = words;
    }
}

fn target(operation: Operation) -> ExchangeTarget {
    match operation {
        Operation::Read => ExchangeTarget::Reading,
        Operation::Write | Operation::Atomic | Operation::Call => ExchangeTarget::Changing(None),
    }
}
//@ before restart_boundary, Builder.message on_network_event, what kind, again is_duplicate, answer reply_text, waits blocks, restarted on_restart, Builder.asked on_resource_request, asked request_text, is_of_the_resource targets_resource, Builder.effect on_effect, answered on_resource_reply, heard received, Builder.missed on_no_reply, begin_ask begin_resource_request, turn_into_ask redirect_to_resource, asks_one_of_several needs_server_name, who route, why reason, known existing
//@ words description
