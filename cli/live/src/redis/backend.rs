//! The simulator backend for real Redis servers.
//!
//! The simulator decides when each message arrives. The proxy holds a command until then, and the server's clock is set
//! to the simulated time before the command runs. On the virtual clock, a live run therefore matches the simulation to
//! the microsecond.

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use locklab_core::history::{KeyChange, Outcome};
use locklab_core::resource::Ask;
use locklab_core::sim::{Answer, Call, Change, Delivery, Executed, Instant, Parts};
use locklab_core::time::{LocalTime, Span, Time};
use locklab_core::wire::{ClientId, Command, NodeId, Records, Reply, RequestId};
use locklab_core::worker::{Input, Output};

use super::guard::stopped;
use super::node::Node;
use crate::deadline::{Deadline, PATIENCE};
use crate::driver::context::{Crew, delegate_to_context};
use crate::error::LiveError;
use crate::process::supervisor::Belonging;
use crate::proxy::client::LiveClient;
use crate::proxy::link::LineId;

/// The number of 1 ms polls to wait for an overdue key to expire.
const MOST_LOOKS: u32 = 50;

/// Runs commands and faults on real Redis servers.
#[derive(Debug)]
pub struct LiveParts {
    pub nodes: Vec<Node>,
    pub crew: Crew,
}

impl LiveParts {
    fn client(&mut self, client: ClientId) -> &mut LiveClient {
        self.crew.client(client)
    }

    fn node(&mut self, node: NodeId) -> &mut Node {
        &mut self.nodes[usize::from(node.0)]
    }

    /// Mutably borrows a replica and its master.
    fn pair(&mut self, replica: NodeId, master: NodeId) -> (&mut Node, &mut Node) {
        let (replica, master) = (usize::from(replica.0), usize::from(master.0));
        let [replica, master] =
            self.nodes.get_disjoint_mut([replica, master]).expect("a replica is not its own master");
        (replica, master)
    }

    fn turn(&mut self, at: Instant<'_>) {
        self.nodes[usize::from(at.node.0)].turn(at, &self.crew.pace);
    }

    /// Advances `at` to the current time. Has no effect on the virtual clock.
    fn just_now<'a>(&self, at: Instant<'a>) -> Instant<'a> {
        Instant { now: self.crew.pace.now(at.now), ..at }
    }

    fn look(&mut self, at: Instant<'_>, by: Option<ClientId>, lost: KeyChange) -> Result<Vec<Change>, LiveError> {
        let at = self.just_now(at);
        self.node(at.node).look(at, by, lost)
    }

    fn replicas_of(&self, master: NodeId) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(move |node| node.master() == Some(master))
    }

    /// Waits until the master has received `count` replica acknowledgements. Returns the `WAIT` reply if it arrives
    /// first.
    ///
    /// The clock must not advance while acknowledgements are in flight, or `WAIT` would time out with too low a count.
    fn confirmed(
        &mut self,
        master: NodeId,
        count: u64,
        (client, link, line): (ClientId, usize, LineId),
    ) -> Result<Option<Reply>, LiveError> {
        let mut applied: Vec<u64> = self.replicas_of(master).filter_map(Node::applied).collect();
        applied.sort_unstable_by(|left, right| right.cmp(left));
        let count = usize::try_from(count).unwrap_or(usize::MAX).min(applied.len());
        let Some(last) = count.checked_sub(1) else { return Ok(None) };
        let deadline = Deadline::after(PATIENCE);
        while self.node(master).acknowledgements(applied[last])? < count {
            if let Some(reply) = self.client(client).links[link].arrived(line)? {
                return Ok(Some(reply));
            }
            if deadline.has_passed() {
                return Err(LiveError::Internal("timed out waiting for a replica acknowledgement".into()));
            }
            thread::sleep(Duration::from_millis(1));
        }
        Ok(None)
    }

    /// Forwards a client's command to a server. Returns its link index and connection.
    fn forward(
        &mut self,
        node: NodeId,
        client: ClientId,
        command: &Arc<Command>,
    ) -> Result<(usize, LineId), LiveError> {
        let access = self.node(node).access().clone();
        let admitted = self.node(node).admit(command)?;
        let client = self.client(client);
        let sent = client.sent.iter().rev().find(|(sent, _, _)| Arc::ptr_eq(sent, command));
        let unknown = || LiveError::Internal(format!("the client never sent {command}"));
        let (_, link, line) = *sent.ok_or_else(unknown)?;
        client.links[link].forward(line, &access, &admitted)?;
        Ok((link, line))
    }

    fn reply(&mut self, client: ClientId, link: usize, line: LineId) -> Result<Reply, LiveError> {
        let reply = self.client(client).links[link]
            .reply(line, PATIENCE)?
            .ok_or_else(|| LiveError::Internal(format!("no reply from a server within {PATIENCE:?}")))?;
        stopped(&reply).map_or(Ok(reply), Err)
    }

    /// Reads the reply to a forwarded command, or determines that the command has blocked.
    fn answer_to(
        &mut self,
        node: NodeId,
        client: ClientId,
        command: &Command,
        link: usize,
        line: LineId,
    ) -> Result<Answer, LiveError> {
        let name = command.name();
        if name.ends_with("SUBSCRIBE") {
            let confirmations = command.words().len().saturating_sub(1).max(1);
            let replies = (0..confirmations).map(|_| self.reply(client, link, line)).collect::<Result<_, _>>()?;
            self.client(client).subscribed.retain(|known| *known != (node, link, line));
            self.client(client).subscribed.push((node, link, line));
            return Ok(Answer::Reply(Reply::Array(replies)));
        }
        let Some(wait) = blocking(command) else { return Ok(Answer::Reply(self.reply(client, link, line)?)) };
        // After two round trips on another connection, any immediate reply has been written.
        self.node(node).command(&["PING"])?;
        self.node(node).command(&["PING"])?;
        let arrived = self.client(client).links[link].arrived(line)?;
        if let Some(reply) = arrived {
            return Ok(Answer::Reply(reply));
        }
        self.client(client).blocked.push((node, link, line));
        Ok(match wait {
            Blocking::Replicas { count, timeout } => {
                Answer::Replicas { count, offset: self.node(node).offset()?, timeout }
            }
            Blocking::Other { timeout } => Answer::Blocked { timeout },
        })
    }

    /// Collects the Pub/Sub messages and the replies to unblocked commands that a node has sent.
    fn deliveries(&mut self, node: NodeId) -> Result<Vec<Delivery>, LiveError> {
        let mut deliveries = Vec::new();
        for (index, client) in self.crew.clients.iter_mut().enumerate() {
            let id = ClientId(u16::try_from(index).expect("client ids fit in u16"));
            let LiveClient { links, blocked, subscribed, .. } = client;
            let mut still_blocked = Vec::new();
            for (on, link, line) in std::mem::take(blocked) {
                let arrived = if on == node { links[link].arrived(line)? } else { None };
                match arrived {
                    Some(message) => deliveries.push(Delivery { client: id, message, answers: true }),
                    None => still_blocked.push((on, link, line)),
                }
            }
            *blocked = still_blocked;
            for (_, link, line) in subscribed.iter().filter(|(on, _, _)| *on == node) {
                while let Some(message) = links[*link].arrived(*line)? {
                    deliveries.push(Delivery { client: id, message, answers: false });
                }
            }
        }
        Ok(deliveries)
    }
}

impl Parts for LiveParts {
    type Error = LiveError;

    delegate_to_context!();

    fn execute(&mut self, call: Call<'_>) -> Result<Executed, LiveError> {
        let Call { at, client, command } = call;
        let node = at.node;
        self.turn(at);
        let replicated = self.replicas_of(node).next().is_some();
        if replicated {
            let offset = self.node(node).offset()?;
            self.replicas_of(node).for_each(|replica| replica.hold_beyond(offset));
        }
        let answer = match client {
            None => Answer::Reply(self.node(node).run(command)?),
            Some(client) => {
                let (link, line) = self.forward(node, client, command)?;
                self.answer_to(node, client, command, link, line)?
            }
        };
        let mut offset = 0;
        if replicated {
            offset = self.node(node).offset()?;
            self.replicas_of(node).for_each(|replica| replica.open_if_caught_up(offset));
        }
        let changes = self.look(at, client, KeyChange::Deleted)?;
        self.node(node).carry(offset, &changes, client);
        let deliveries = self.deliveries(node)?;
        Ok(Executed { answer, changes, deliveries, offset })
    }

    fn unblock(&mut self, at: Instant<'_>, client: ClientId, acknowledged: Option<u64>) -> Result<Reply, LiveError> {
        let blocked = &mut self.client(client).blocked;
        let place = blocked.iter().position(|(node, _, _)| *node == at.node);
        let unknown = || LiveError::Internal("tried to unblock a client that is not blocked".into());
        let (_, link, line) = blocked.remove(place.ok_or_else(unknown)?);
        let reply = self.confirmed(at.node, acknowledged.unwrap_or(0), (client, link, line))?;
        self.turn(at);
        reply.map_or_else(|| self.reply(client, link, line), Ok)
    }

    fn disconnect(&mut self, at: Instant<'_>, client: ClientId) -> Result<Executed, LiveError> {
        let node = at.node;
        let address = self.node(node).access().address();
        let client = self.client(client);
        client.links.iter_mut().for_each(|link| link.part_from(address));
        client.blocked.retain(|(on, _, _)| *on != node);
        client.subscribed.retain(|(on, _, _)| *on != node);
        Ok(Executed::default())
    }

    fn expire(&mut self, at: Instant<'_>) -> Result<Executed, LiveError> {
        self.turn(at);
        let mut changes = self.look(at, None, KeyChange::Expired)?;
        // On the wall clock, the server can expire a key slightly later than the simulator.
        for _ in 0..MOST_LOOKS {
            if !self.node(at.node).has_overdue(at) {
                break;
            }
            thread::sleep(Duration::from_millis(1));
            changes.extend(self.look(at, None, KeyChange::Expired)?);
        }
        let replicated = self.replicas_of(at.node).next().is_some();
        let offset = if replicated { self.node(at.node).offset()? } else { 0 };
        self.node(at.node).carry(offset, &changes, None);
        Ok(Executed { changes, offset, ..Executed::default() })
    }

    fn records(&mut self, at: Instant<'_>) -> Result<Records, LiveError> {
        self.turn(at);
        let at = self.just_now(at);
        self.node(at.node).records(at)
    }

    fn replicate(&mut self, at: Instant<'_>, master: NodeId, upto: u64) -> Result<Vec<Change>, LiveError> {
        if self.node(at.node).master() != Some(master) {
            self.synchronise(at, master)?;
        }
        self.turn(at);
        let at = self.just_now(at);
        let (replica, master) = self.pair(at.node, master);
        replica.apply(at, master, upto)
    }

    fn synchronise(&mut self, at: Instant<'_>, master: NodeId) -> Result<(), LiveError> {
        self.turn(at);
        let (replica, master_node) = self.pair(at.node, master);
        replica.follow(master, master_node)
    }

    fn promote(&mut self, at: Instant<'_>) -> Result<(), LiveError> {
        self.turn(at);
        self.node(at.node).promote()
    }

    fn down(&mut self, at: Instant<'_>) -> Result<Vec<Change>, LiveError> {
        self.node(at.node).crash();
        for client in self.crew.ids() {
            self.disconnect(at, client)?;
        }
        Ok(Vec::new())
    }

    fn up(&mut self, at: Instant<'_>, data_kept: bool) -> Result<(), LiveError> {
        self.turn(at);
        self.node(at.node).restart(data_kept)?;
        match self.node(at.node).process_id() {
            Some(id) => self.crew.supervisor.entrust(&Belonging::process(id)),
            None => Ok(()),
        }
    }

    fn evict(&mut self, at: Instant<'_>, key: &str) -> Result<Vec<Change>, LiveError> {
        self.turn(at);
        self.node(at.node).evict(key)?;
        self.look(at, None, KeyChange::Evicted)
    }

    fn flush_scripts(&mut self, at: Instant<'_>) -> Result<(), LiveError> {
        self.node(at.node).command(&["SCRIPT", "FLUSH"])?;
        Ok(())
    }
}

/// The parameters of a blocking command.
enum Blocking {
    /// `WAIT`.
    Replicas { count: u64, timeout: Option<Span> },
    /// `BLPOP` and similar commands.
    Other { timeout: Option<Span> },
}

/// Returns `None` if the command does not block or has invalid arguments.
fn blocking(command: &Command) -> Option<Blocking> {
    let last = command.word(command.words().len().checked_sub(1)?)?;
    match command.name().as_str() {
        "WAIT" => {
            let millis: u64 = last.parse().ok()?;
            let timeout = (millis > 0).then(|| Span(millis.saturating_mul(1_000)));
            Some(Blocking::Replicas { count: command.word(1)?.parse().ok()?, timeout })
        }
        "BLPOP" | "BRPOP" | "BRPOPLPUSH" | "BLMOVE" | "BZPOPMIN" | "BZPOPMAX" => {
            let length = Duration::try_from_secs_f64(last.parse().ok()?).ok()?;
            let micros = u64::try_from(length.as_micros()).ok()?;
            Some(Blocking::Other { timeout: (micros > 0).then_some(Span(micros)) })
        }
        _ => None,
    }
}
//@ MOST_LOOKS MAX_EXPIRY_POLLS, LiveParts RedisBackend, crew context, turn sync_clock, just_now at_current_time, look observe, by client, lost removal, confirmed await_acknowledgements, line connection, access endpoint, admitted prepared, answer_to read_outcome, on server, place position, blocking parse_blocking
