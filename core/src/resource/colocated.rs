//! Resources that are stored in the lock service itself.

use std::sync::Arc;

use super::{DatabaseHome, RedisHome};
use crate::history::{CellId, Effect, Phase};
use crate::wire::{ClientId, Command, Reply, RequestId};

/// Derives the effects on a colocated resource from the commands that its server executes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Home {
    /// In Redis.
    Redis(RedisHome),
    /// In a database.
    Database(DatabaseHome),
}

/// A completed command with its context.
#[derive(Clone, Copy, Debug)]
pub struct Seen<'a> {
    /// The sender.
    pub client: ClientId,
    /// The number of the sender's current critical section, or 0 outside of one.
    pub hold: u32,
    /// The request.
    pub request: RequestId,
    /// The purpose of the command.
    pub phase: Phase,
    /// The cell that the client works on.
    pub cell: CellId,
    /// The command.
    pub command: &'a Command,
    /// The reply.
    pub reply: &'a Reply,
}

impl Home {
    /// Returns the commands that initialize the cells before a run.
    pub fn set_up(&self, cells: &[Arc<str>]) -> Vec<Command> {
        match self {
            Home::Redis(home) => home.set_up(cells),
            Home::Database(home) => home.set_up(cells),
        }
    }

    /// Returns the effects of a completed command on the resource.
    pub fn observe(&mut self, seen: Seen<'_>) -> Vec<Effect> {
        match self {
            Home::Redis(home) if seen.phase == Phase::Resource => home.observe(seen).into_iter().collect(),
            Home::Redis(_) => Vec::new(),
            Home::Database(home) => home.observe(seen),
        }
    }

    /// Discards the uncommitted writes of a disconnected client.
    pub fn forget(&mut self, client: ClientId) {
        match self {
            Home::Redis(_) => {}
            Home::Database(home) => home.forget(client),
        }
    }
}
//@ Home Observer, home observer, Seen ObservedCommand, seen observed, set_up setup_commands, forget on_disconnect
