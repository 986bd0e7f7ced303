//! Lets real programs take part in a run.
//!
//! A modelled client acts only when the world gives it an input. A real program has its own timers and threads, so the
//! world also waits for it between events. Whatever the program did is then processed like any client's output.

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_history::{EndReason, Machine, Phase};

use super::Backend;
use super::sink::Sink;
use super::world::{StepStatus, World};

/// How long a run continues after its last client has finished, to catch commands that a library sends late.
const LINGER: Span = Span::from_millis(150);

/// The world as one program sees it.
#[derive(Clone, Debug)]
pub struct ProgramView {
    /// Whether the client has started, and is neither paused nor crashed.
    pub is_running: bool,
    /// Where each of the program's server addresses leads.
    pub routes: Vec<Route>,
}

/// The state of the network behind a server address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// Connections reach this server.
    Open(NodeId),
    /// Connections to this server stay open, but nothing arrives.
    Silent(NodeId),
    /// Connections are reset.
    Refused,
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Waits for a program to act before the next queued event. Returns `None` if that event is due first, in which
    /// case the caller must dispatch it.
    pub(super) fn step_programs(&mut self) -> Result<Option<StepStatus>, B::Error> {
        let time_limit = self.plan.time_limit.unwrap_or(Time::NEVER);
        let queued = self.queue.next_time();
        let is_over = queued.is_none() && self.clients.iter().all(|client| client.is_inactive());
        let idle_end = if is_over { self.now + LINGER } else { Time::NEVER };
        let wait_until = queued.unwrap_or(idle_end).min(self.next_expiry).min(time_limit);
        let views: Vec<_> = (0..self.clients.len() as u16).map(|client| self.view(ClientId(client))).collect();
        let acted = self.backend.wait_for_programs(wait_until, &views)?;
        self.advance_to(acted.map_or(wait_until, |(_, at)| at.min(wait_until)))?;
        if let Some((client, _)) = acted {
            self.drain(client, None)?;
            self.inject_triggered()?;
            return Ok(Some(StepStatus::Running));
        }
        // No program acted, so the wait ended at a queued event, the idle end, the time limit or else an expiry.
        Ok(match wait_until {
            _ if queued == Some(wait_until) => None,
            _ if queued.is_none() && wait_until == idle_end => Some(StepStatus::Finished(EndReason::Idle)),
            _ if wait_until == time_limit => Some(StepStatus::Finished(EndReason::TimeLimit)),
            _ => Some(StepStatus::Running),
        })
    }

    fn view(&mut self, client: ClientId) -> ProgramView {
        let addresses: Vec<NodeId> =
            if self.clients_choose_servers() { self.node_ids().collect() } else { self.plan.params[0].nodes.clone() };
        // Routing needs a command. `HELLO` has no key, so the route depends only on the address.
        let handshake = Command::new(["HELLO"]);
        let routes =
            addresses.into_iter().map(|address| match self.route(client, address, Phase::Acquire, &handshake) {
                node if self.is_silent(client, Machine::Node(node)) => Route::Silent(node),
                node if self.refuses_connections(client, Machine::Node(node)) => Route::Refused,
                node => Route::Open(node),
            });
        ProgramView { routes: routes.collect(), is_running: self.is_running(client) }
    }
}
