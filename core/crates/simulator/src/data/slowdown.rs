//! Slows down a [dependency](Machine::is_dependency).
//!
//! A request that arrives at a slow dependency is executed that much later, and so is a call that takes time. It has
//! left the network by then, so it takes effect even if its client times out, crashes or is cut off in the meantime. A
//! database session keeps its order: later requests and the end of the session wait behind the slow request.

use locklab_history::Machine;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;

use super::{DataRequest, Slowdown};
use crate::queue::Rank;
use crate::state::{DisconnectKind, Pending};
use crate::{Backend, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Replaces the slowdown of a dependency. Zero ends it.
    pub(crate) fn slow_down_dependency(&mut self, machine: Machine, by: Span) {
        self.data.slowdowns.retain(|slowdown| slowdown.machine != machine);
        if by > Span::ZERO {
            self.data.slowdowns.push(Slowdown { machine, by });
        }
    }

    /// Handles a request that arrives at a dependency.
    pub(crate) fn receive_data_request(&mut self, to: Machine, request: DataRequest) -> Result<(), B::Error> {
        let mut time = request.body.call_time;
        if let Some(slowdown) = self.data.slowdowns.iter().find(|slowdown| slowdown.machine == to) {
            for fault in &mut self.in_force {
                fault.awaits_request_to.take_if(|machine| *machine == to);
            }
            time += slowdown.by;
        }
        let due = self.session_busy_until(request.client, to).max((time > Span::ZERO).then(|| self.now + time));
        let Some(due) = due else { return self.handle_data_request(to, &request) };
        self.queue.push(due, Rank::client(request.client), Pending::SlowRequest { to, request });
        Ok(())
    }

    /// Handles the end of a client's connection to the separate database.
    pub(crate) fn receive_database_close(&mut self, client: ClientId, kind: DisconnectKind) -> Result<(), B::Error> {
        // Without a keep-alive time, all kinds have one effect, and a search need not tell them apart.
        let is_unnoticed = kind == DisconnectKind::Partitioned && self.plan.data.keep_alive > Span::ZERO;
        let kind = if is_unnoticed { kind } else { DisconnectKind::Closed };
        let Some(due) = self.session_busy_until(client, Machine::Resource) else {
            return self.end_database_session(client, kind);
        };
        self.queue.push(due, Rank::client(client), Pending::SlowClose(client, kind));
        Ok(())
    }

    /// Returns when `peer` is done with all that it has received in the client's session, or `None` if it is done.
    fn session_busy_until(&self, client: ClientId, peer: Machine) -> Option<Time> {
        if !self.plan.has_session_with(peer) {
            return None;
        }
        let unfinished = self.queue.iter().filter(|(_, _, item)| match item {
            Pending::SlowRequest { to, request } => (request.client, *to) == (client, peer),
            Pending::SlowClose(closing, _) => *closing == client,
            _ => false,
        });
        unfinished.map(|(at, ..)| at).max()
    }
}
