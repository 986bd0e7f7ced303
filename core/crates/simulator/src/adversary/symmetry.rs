//! Shrinks the search of a quorum lock such as Redlock, by ignoring which of its servers (*nodes*) is which.
//!
//! # Symmetry
//!
//! A quorum client sends a *batch* of requests, one to each node. While a fault can cut a batch short, the order of the
//! nodes matters. Once the [adversary](super) has no faults left to inject, the search lets the requests of a batch
//! execute in any order. The nodes are then *interchangeable*: states that differ only in their numbering have the same
//! futures, and get one [fingerprint](SymmetricHasher).
//!
//! # The order of requests
//!
//! Only the order on each node matters, so a request can be postponed until its client, or a request after it on that
//! node, needs it. The search picks a client and completes its batch, node by node. At each node it chooses which
//! requests of other clients *overtake*, that is, execute first. It drops the choice if one of them could as well have
//! executed afterwards, with the same replies and the same effect on the server.
//!
//! Postponing a request cannot change a verdict. Each client [promises](AnyLockClient::treats_nodes_alike) to change
//! only its own records, so a batch starts or ends the same grants in any order. A grant may move relative to the other
//! kinds of simultaneous events of other clients, but no property depends on that order.
//!
//! In the event queue, each client has one [`Rank`]. An event's *depth* counts the earlier events of its rank and time.

use std::sync::Arc;

use locklab_history::Machine;
use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_locks::AnyLockClient;
use locklab_scenario::Topology;
use smallvec::SmallVec;

use super::state::{FaultEnd, Symmetry};
use crate::queue::{Place, Rank};
use crate::sink::Sink;
use crate::state::{Pending, Recovery};
use crate::world::World;
use crate::{Backend, NodeContext, Plan, SymmetricHasher};

/// A request that a node can execute now, because it is in its client's [first batch](World::first_batch).
#[derive(Clone, Debug)]
struct ReadyRequest {
    client: ClientId,
    command: Arc<Command>,
}

impl Plan {
    /// Returns whether neither the clients nor the network distinguish between the nodes.
    pub fn has_symmetric_nodes(&self) -> bool {
        let has_equal_links = |client| {
            let link = |node: usize| self.link(Machine::Client(ClientId(client)), Machine::Node(NodeId(node as u8)));
            (1..self.nodes.len()).all(|node| link(node) == link(0))
        };
        matches!(self.topology, Topology::Independent { nodes: 2.. })
            && !self.data.is_colocated()
            && !self.has_threads()
            && self
                .clients
                .iter()
                .flat_map(|client| client.initial_worker.locks())
                .all(AnyLockClient::treats_nodes_alike)
            && (0..self.clients.len() as u16).all(has_equal_links)
    }
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Enables this reduction, if there is an adversary and the plan [allows](Plan::has_symmetric_nodes) it.
    pub fn allow_node_symmetry(&mut self) {
        let symmetry = self.plan.has_symmetric_nodes().then(Symmetry::default);
        self.adversary.iter_mut().for_each(|adversary| adversary.symmetry = symmetry);
    }

    /// Returns the hasher for this state if its nodes are interchangeable.
    pub fn symmetric_hasher(&self) -> Option<SymmetricHasher> {
        self.has_interchangeable_nodes().then(|| SymmetricHasher::new(self.nodes.len()))
    }

    /// Returns whether the nodes are interchangeable: no fault can start, and none that involves a node or a message
    /// has yet to end. Once true, it stays true.
    fn has_interchangeable_nodes(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let is_for_client = |end: &Recovery| {
            matches!(
                end,
                Recovery::Resume(_)
                    | Recovery::Restart(_)
                    | Recovery::EndStarvation(_)
                    | Recovery::VisibilityTimeout { .. }
            )
        };
        let prevents_symmetry = |item: &Pending| match item {
            Pending::Recovery(end) => !is_for_client(end),
            item => matches!(item, Pending::Inject(_)),
        };
        adversary.symmetry.is_some()
            && adversary.budget.is_empty()
            && adversary.active.iter().all(|fault| matches!(&fault.end, FaultEnd::Recovery(end) if is_for_client(end)))
            && !self.queue.iter().any(|(_, _, item)| prevents_symmetry(item))
            && self.clients.iter().all(|client| client.request_fault.is_none() && client.reply_fault.is_none())
            && self.nodes.iter().all(|node| node.is_available())
    }

    /// Returns whether the last search step needs no successors, because another order has the same result.
    pub fn last_step_was_redundant(&self) -> bool {
        self.symmetry().is_some_and(|symmetry| symmetry.was_redundant)
    }

    /// Returns the client whose partly executed batch must be completed next. Returns `None` if no batch is partly
    /// executed, or no other machine has an event at this instant.
    pub(crate) fn completing_client(&self) -> Option<ClientId> {
        let (client, phase) = self.symmetry()?.completing?;
        if !self.is_mid_instant() {
            return None;
        }
        let next = self.queue.events_of(Rank::client(client)).next();
        let continues = matches!(next, Some(Pending::Request { message, .. }) if message.phase == phase);
        (continues && self.has_order_choice()).then_some(client)
    }

    /// Like [`World::pop`], but with this reduction. Dispatches the requests that overtake the returned event.
    pub(super) fn pop_with_symmetry(&mut self) -> Result<Pending, B::Error> {
        let completing = self.completing_client();
        self.set_symmetry(Symmetry::default());
        if !self.has_order_choice() || self.next_is_local_fault() || !self.has_interchangeable_nodes() {
            return Ok(self.pop());
        }
        let rank = match completing {
            Some(client) => Rank::client(client),
            None => {
                let index = self.choose_order(self.queue.simultaneous_ranks());
                self.queue.ranks().nth(index as usize).expect("the index is below the number of ranks")
            }
        };
        let Some(Pending::Request { client, node, message, .. }) = self.queue.events_of(rank).next() else {
            return Ok(self.take(Place { rank, depth: 0 }));
        };
        let (node, completing) = (*node, Some((*client, message.phase)));
        let own = ReadyRequest { client: *client, command: message.command.clone() };
        let mut order = self.choose_overtakers(rank, node);
        order.push(own);
        self.set_symmetry(Symmetry { completing, was_redundant: self.is_redundant(node, &order) });
        for overtaker in &order[..order.len() - 1] {
            let rank = Rank::client(overtaker.client);
            let (depth, _) = self.ready_requests(rank, node).next().expect("the request has not been dispatched");
            let request = self.take(Place { rank, depth });
            self.dispatch(request)?;
        }
        Ok(self.take(Place { rank, depth: 0 }))
    }

    /// Chooses the requests that `node` executes before the next request of rank `overtaken`, in order.
    fn choose_overtakers(&mut self, overtaken: Rank, node: NodeId) -> SmallVec<[ReadyRequest; 4]> {
        let mut chosen: SmallVec<[ReadyRequest; 4]> = SmallVec::new();
        loop {
            let next_of = |rank: Rank| {
                let taken = chosen.iter().filter(|request| Rank::client(request.client) == rank).count();
                self.ready_requests(rank, node).nth(taken).map(|(_, request)| request)
            };
            let mut candidates: SmallVec<[ReadyRequest; 4]> =
                self.queue.ranks().filter(|rank| *rank != overtaken).filter_map(next_of).collect();
            // Choice 0 lets no further request overtake.
            match self.choose_order(candidates.len() as u32 + 1).checked_sub(1) {
                Some(index) => chosen.push(candidates.swap_remove(index as usize)),
                None => return chosen,
            }
        }
    }

    /// Returns the requests to `node` in the first batch of `rank`, with their depths in the queue.
    fn ready_requests(&self, rank: Rank, node: NodeId) -> impl Iterator<Item = (u32, ReadyRequest)> {
        (0..).zip(self.first_batch(rank)).filter_map(move |(depth, item)| match item {
            Pending::Request { client, node: target, message, .. } if *target == node => {
                Some((depth, ReadyRequest { client: *client, command: message.command.clone() }))
            }
            _ => None,
        })
    }

    /// Returns whether some request overtakes needlessly: moving it behind the last of `order`, the overtaken request,
    /// changes neither a reply nor the server.
    fn is_redundant(&self, node: NodeId, order: &[ReadyRequest]) -> bool {
        let at = NodeContext { node, now: self.now, clock: &self.nodes[usize::from(node.0)].clock };
        let last = order.len() - 1;
        if last == 0 {
            return false;
        }
        // Executes the request at `index` last. Returns a hash of the server, and the replies listed as in `order`.
        let outcome_postponing = |index: usize| {
            let others = order[..index].iter().chain(&order[index + 1..]);
            let calls: SmallVec<[_; 4]> =
                others.chain([&order[index]]).map(|request| (request.client, &request.command)).collect();
            let (digest, mut replies) = self.backend.dry_run(at, &calls)?;
            replies[index..].rotate_right(1);
            Some((digest, replies))
        };
        let Some(outcome) = outcome_postponing(last) else { return false };
        // A client's requests to one node stay in order.
        let is_movable = |index: &usize| order[index + 1..].iter().all(|later| later.client != order[*index].client);
        (0..last).filter(is_movable).any(|index| outcome_postponing(index).as_ref() == Some(&outcome))
    }

    /// Chooses among `count` orders without recording the choice. [`World::take`] records what a replay needs.
    fn choose_order(&mut self, count: u32) -> u32 {
        let index = self.choices.choose_unrecorded(self.order_choice_kind(), count);
        if index > 0 {
            self.reordered_at = Some(self.now);
        }
        index
    }

    fn symmetry(&self) -> Option<Symmetry> {
        self.adversary.as_ref()?.symmetry
    }

    fn set_symmetry(&mut self, value: Symmetry) {
        if let Some(symmetry) = self.adversary.as_mut().and_then(|adversary| adversary.symmetry.as_mut()) {
            *symmetry = value;
        }
    }
}
