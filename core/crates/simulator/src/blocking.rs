//! Keeps the commands that a server has blocked, and ends their wait at a timeout or with enough replicas.

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, NodeId, RequestId};

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Blocked, Pending};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    pub(super) fn block(&mut self, node: NodeId, blocked: Blocked, timeout: Option<Span>) {
        /// About 9,000 years. A longer timeout never fires, because its deadline could overflow the clock.
        const MAX_TIMEOUT: Span = Span(1 << 58);
        if let Some(timeout) = timeout.filter(|timeout| *timeout <= MAX_TIMEOUT) {
            // Servers compare whole milliseconds and time out only once the timeout is exceeded, hence 1 ms more.
            let clock = self.node(node).clock;
            let deadline_ms = clock.read(self.now).monotonic.div_euclid(1_000) + timeout.as_millis() as i64 + 1;
            let at = clock.time_at_monotonic(self.now, deadline_ms * 1_000);
            let (client, request) = (blocked.client, blocked.request);
            self.queue.push(at, Rank::SERVER, Pending::BlockTimeout { node, client, request });
        }
        self.node(node).blocked.push(blocked);
    }

    /// Completes the WAIT commands that have enough acknowledgements.
    pub(super) fn complete_waits(&mut self, node: NodeId) -> Result<(), B::Error> {
        let mut position = 0;
        while position < self.node(node).blocked.len() {
            let enough = match self.node(node).blocked[position].replicas {
                Some((count, offset)) => self.count_acks(node, offset) >= count,
                None => false,
            };
            if enough {
                let blocked = self.node(node).blocked.remove(position);
                self.unblock(node, blocked)?;
            } else {
                position += 1;
            }
        }
        Ok(())
    }

    fn unblock(&mut self, node: NodeId, blocked: Blocked) -> Result<(), B::Error> {
        let Blocked { client, incarnation, request, phase, replicas, .. } = blocked;
        let acknowledged = replicas.map(|(_, offset)| self.count_acks(node, offset));
        let reply = self.with_backend(node, |backend, at| backend.unblock(at, client, acknowledged))?;
        self.send_reply(client, incarnation, node, request, phase, reply.into());
        Ok(())
    }

    pub(super) fn time_out_blocked(
        &mut self,
        node: NodeId,
        client: ClientId,
        request: RequestId,
    ) -> Result<(), B::Error> {
        let blocked = &mut self.node(node).blocked;
        let Some(position) = blocked.iter().position(|blocked| blocked.client == client && blocked.request == request)
        else {
            return Ok(());
        };
        let blocked = blocked.remove(position);
        self.unblock(node, blocked)
    }
}
