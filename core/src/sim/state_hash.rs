//! Canonical state hashing, which lets a search recognize a state that it has already visited.
//!
//! Times are hashed relative to now, and counters (requests, holds, replication offsets) relative to their latest
//! value. Two worlds with the same hash input must behave identically up to a time shift and renumbering. The sink's
//! state is hashed separately by its owner.
//!
//! A missing field would merge distinct states and could produce a false "holds". Every struct is therefore
//! destructured without `..`, with a reason for each ignored field. `tests/it/explore/state_hash.rs` tests the result.

use std::hash::{Hash, Hasher};

use super::adversary::{Adversary, Allowance, End, FaultClass, Late, Open, Window};
use super::sink::Sink;
use super::state::{Blocked, ClientState, ForClient, Message, NodeState, Pending};
use super::trigger::Armed;
use super::world::World;
use super::{Instant, Model};
use crate::locks::Holding;
use crate::resource::Ask;
use crate::time::{LocalClock, Time};
use crate::wire::{ClientId, NodeId, Record, RequestId};

impl<S: Sink> World<Model, S> {
    /// Hashes all state that determines the world's future behavior.
    pub fn remember<H: Hasher>(&self, hasher: &mut H) {
        self.remember_all_but_allowance(hasher);
        if let Some(adversary) = &self.adversary {
            self.remember_allowance(adversary.left, hasher);
        }
    }

    /// Hashes the state without the remaining fault budget. Worlds with equal hashes behave identically until the next
    /// fault is injected.
    pub fn remember_all_but_allowance<H: Hasher>(&self, hasher: &mut H) {
        let World {
            plan: _, // Constant during a search.
            parts,
            sink: _,    // Hashed by the caller.
            choices: _, // The path to this state.
            now,
            queue,
            clients,
            nodes,
            master,
            deciding,
            cuts,
            grants,
            next_ending: _, // Derived from grants and records.
            home,
            armed,
            memory,
            struck: _,   // Empty between steps.
            commands: _, // Only reported.
            seen: _,     // Only reported.
            adversary,
        } = self;
        // Servers truncate time to milliseconds, so the offset within a millisecond affects when a new lease expires.
        ((now.0 % 1_000) as u16).hash(hasher);
        for (index, client) in clients.iter().enumerate() {
            self.remember_client(ClientId(index as u16), client, hasher);
        }
        for (index, node) in nodes.iter().enumerate() {
            self.remember_node(NodeId(index as u8), node, hasher);
        }
        for (at, rank, item) in queue.iter() {
            self.left(Some(at)).hash(hasher);
            rank.hash(hasher);
            self.remember_pending(item, hasher);
        }
        for tracker in grants {
            // Grant ids and creation numbers are only labels.
            for (_, Holding { holder, mode, ends, identity: (node, _) }) in tracker.live() {
                (holder, mode, self.left(*ends), node).hash(hasher);
            }
            hasher.write_u8(0xfe);
        }
        (master, deciding, cuts, home).hash(hasher);
        if let Some(adversary) = adversary {
            self.hash_adversary(adversary, hasher);
        }
        for Armed { fault, left } in armed {
            (fault, left).hash(hasher);
        }
        if !armed.is_empty() {
            let age = |client: ClientId, request| {
                let request = RequestId(request);
                let outstanding = &clients[usize::from(client.0)].outstanding;
                outstanding.iter().any(|(id, _)| *id == request).then(|| parts.age(client, request))
            };
            memory.remember(age, hasher);
        }
        parts.remember_resource(hasher);
    }

    /// Hashes the budget-dependent part of the state, as if the remaining fault budget were `budget`.
    pub fn remember_allowance<H: Hasher>(&self, left: Allowance, hasher: &mut H) {
        left.hash(hasher);
        let Some(adversary) = &self.adversary else { return };
        let pauses = adversary.lengths.of(FaultClass::Pause).filter(|_| left.of(FaultClass::Pause) > 0);
        if pauses.is_some() {
            adversary.touched.iter().for_each(|touched| self.now.since(*touched).hash(hasher));
        }
    }

    fn hash_adversary<H: Hasher>(&self, adversary: &Adversary, hasher: &mut H) {
        let Adversary {
            open,
            rounds,
            popped,
            // Hashed by `hash_budget`.
            left: _,
            touched: _,
            // Constant during a search.
            lengths: _,
            habits: _,
            reaches_messages: _,
            wall_clocks_are_told: _,
            // The path to this state. Faults that have not started yet are hashed with the queue.
            placed: _,
            is_heard: _,
            acted: _,
            acted_alone: _,
        } = adversary;
        // The index and the earliest start only serve to describe the fault in a counterexample.
        for Open { index: _, end, window } in open {
            let window = window.map(|Window { from, to, soonest: _ }| (from.since(self.now), to.since(self.now)));
            match *end {
                End::Lift(lift) => (lift, window).hash(hasher),
                End::Arrival(Late { client, request }) => {
                    (client, self.parts.age(client, request), window).hash(hasher)
                }
            }
        }
        (*popped == Some(self.now)).hash(hasher);
        if !open.is_empty() {
            rounds.hash(hasher);
        }
    }

    fn left(&self, at: Option<Time>) -> Option<u64> {
        at.map(|at| if at == Time::NEVER { u64::MAX } else { at.since(self.now).0 })
    }

    fn remember_client<H: Hasher>(&self, id: ClientId, client: &ClientState, hasher: &mut H) {
        let ClientState {
            clock,
            life,
            up,
            stopped,
            interrupted,
            backlog,
            outstanding,
            timer: _,    // Compared with each pending timer in `hash_client_item`.
            wakes: _,    // Implied by the pending timer.
            is_timed: _, // Only avoids a scan of the queue.
            connected,
            broken,
            finished: _, // Implied by the worker's state.
            inside,
            holds,
            request_trouble,
            reply_trouble,
        } = client;
        (connected, broken, up, stopped, interrupted, life).hash(hasher);
        self.remember_clock(clock, hasher);
        (request_trouble, reply_trouble, inside.len()).hash(hasher);
        for (lock, hold) in inside {
            (lock, holds - hold).hash(hasher);
        }
        for (request, node) in outstanding {
            (self.parts.age(id, *request), node).hash(hasher);
        }
        hasher.write_u8(0xfd);
        for item in backlog {
            self.remember_item(id, item, hasher);
        }
        if *up {
            self.parts.remember_worker(id, clock.read(self.now), hasher);
        }
    }

    fn remember_node<H: Hasher>(&self, id: NodeId, node: &NodeState, hasher: &mut H) {
        let NodeState {
            clock,
            up,
            resting,
            boot: _, // Compared with each in-flight message in `hash_pending`.
            slow,
            applied,
            asked,
            lag: _,    // Constant during a search.
            offset: _, // The origin for relative offsets.
            is_replica,
            blocked,
            answered: _, // A cache.
            records,
            next_gone: _, // Derived from the records.
            due: _,       // Implied by the queue.
        } = node;
        let stream = self.nodes[usize::from(self.master.0)].offset;
        (up, resting, slow, is_replica).hash(hasher);
        self.remember_clock(clock, hasher);
        if *is_replica {
            (stream.wrapping_sub(*applied), stream.wrapping_sub(*asked)).hash(hasher);
        }
        // The ignored fields follow from the state of the waiting worker and of the server model.
        for Blocked { client, life: _, request, phase: _, command: _, replicas } in blocked {
            // Without replicas no offset is ever acknowledged, so its value is irrelevant.
            let behind = |offset| if self.plan.is_replicated { stream.wrapping_sub(offset) } else { 0 };
            let replicas = replicas.map(|(count, offset)| (count, behind(offset)));
            (client, self.parts.age(*client, *request), replicas).hash(hasher);
        }
        for (key, record) in records.iter() {
            // The ignored fields are copies of the server model's state.
            let Record { value: _, gone_at, created_by: _, created: _ } = &**record;
            (key, self.left(*gone_at)).hash(hasher);
        }
        hasher.write_u8(0xfc);
        self.parts.remember_server(Instant { node: id, now: self.now, clock }, hasher);
    }

    fn remember_clock<H: Hasher>(&self, clock: &LocalClock, hasher: &mut H) {
        let error = clock.error(self.now);
        let is_told = self.adversary.as_ref().is_none_or(|adversary| adversary.wall_clocks_are_told);
        // An unobservable clock only measures durations, so only its offset within a millisecond matters.
        let error = if is_told || clock.drift_ppm() != 0 { error } else { error.rem_euclid(1_000) };
        (error, clock.drift_ppm()).hash(hasher);
    }

    fn remember_pending<H: Hasher>(&self, item: &Pending, hasher: &mut H) {
        std::mem::discriminant(item).hash(hasher);
        match item {
            Pending::ForClient { client, life, item } => {
                (*client, self.is_of_this_life(*client, *life)).hash(hasher);
                self.remember_item(*client, item, hasher);
            }
            Pending::Request { client, life, node, boot, message, served } => {
                let serves = self.nodes[usize::from(node.0)].boot == *boot;
                (*client, self.is_of_this_life(*client, *life), *node, serves, *served).hash(hasher);
                let Message { request, phase, command } = message;
                (self.parts.age(*client, *request), phase, command).hash(hasher);
            }
            Pending::HangUp { client, node } => (*client, *node).hash(hasher),
            Pending::Ask { client, life, request, ask } => {
                (*client, self.is_of_this_life(*client, *life), self.parts.age(*client, *request)).hash(hasher);
                let holds = self.clients[usize::from(client.0)].holds;
                let Ask { hold, cell, operation, token, write, amount, unique } = &**ask;
                (holds.saturating_sub(*hold), cell, operation, token, write, amount, unique).hash(hasher);
            }
            Pending::Replicate { replica, boot, upto } => {
                let state = &self.nodes[usize::from(replica.0)];
                let stream = self.nodes[usize::from(self.master.0)].offset;
                (*replica, state.boot == *boot, stream.wrapping_sub(*upto)).hash(hasher);
            }
            Pending::Due(node) => node.hash(hasher),
            Pending::BlockedTooLong { node, client, request } => {
                (*node, *client, self.parts.age(*client, *request)).hash(hasher);
            }
            Pending::Strike(index) => match self.placed(*index) {
                Some(kind) => kind.hash(hasher),
                None => index.hash(hasher),
            },
            Pending::Lift(lift) => lift.hash(hasher),
        }
    }

    fn is_of_this_life(&self, client: ClientId, life: u32) -> bool {
        self.clients[usize::from(client.0)].life == life
    }

    fn remember_item<H: Hasher>(&self, client: ClientId, item: &ForClient, hasher: &mut H) {
        std::mem::discriminant(item).hash(hasher);
        match item {
            ForClient::Timer { generation } => {
                (self.clients[usize::from(client.0)].timer == *generation).hash(hasher);
            }
            ForClient::Reply { node, request, phase, reply } => {
                (*node, self.parts.age(client, *request), *phase, reply).hash(hasher);
            }
            ForClient::Answer { request, outcome } => (self.parts.age(client, *request), outcome).hash(hasher),
            ForClient::Push { node, message } => (*node, message).hash(hasher),
            ForClient::Disconnected { request } => self.parts.age(client, *request).hash(hasher),
            ForClient::Arrived { request, reply } => (self.parts.age(client, *request), reply).hash(hasher),
        }
    }
}
//@ remember hash_state, remember_all_but_allowance hash_state_without_budget, remember_allowance hash_budget, remember_allowance.left budget, World.left micros_until, left remaining, remember_client hash_client, remember_node hash_node, remember_clock hash_clock, remember_pending hash_pending, remember_item hash_client_item, is_of_this_life is_current_incarnation, is_told is_observable, serves same_boot, stream master_offset, touched last_event_at, deciding authority, cuts partitions, home observer, memory matcher, open active, rounds polls, popped last_dispatch, stopped paused, inside critical_sections, resting quarantined, applied applied_offset, asked sent_offset, unique idempotency_key
//@ life incarnation, parts backend, lengths durations, habits profile, lift recovery, request_trouble request_fault, reply_trouble reply_fault, ask resource_request, upto up_to
