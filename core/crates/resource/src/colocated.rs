//! Resources that are stored in the lock service itself.

use std::sync::Arc;

use locklab_history::wire::{ClientId, Command, Reply, RequestId};
use locklab_history::{CellId, Effect, Phase};

use super::{DatabaseObserver, RedisObserver};

/// Derives the effects on a colocated resource from the commands that its server executes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ResourceObserver {
    /// In Redis.
    Redis(RedisObserver),
    /// In a database.
    Database(DatabaseObserver),
}

/// A completed command with its context.
#[derive(Clone, Copy, Debug)]
pub struct ObservedCommand<'a> {
    /// The sender.
    pub client: ClientId,
    /// The sender's name, which its writes append to a register.
    pub name: &'a str,
    /// The amount that its writes add to a ledger.
    pub amount: i64,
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

impl ResourceObserver {
    /// Returns the commands that initialize the cells before a run.
    pub fn setup_commands(&self, cells: &[Arc<str>]) -> Vec<Command> {
        match self {
            ResourceObserver::Redis(observer) => observer.setup_commands(cells),
            ResourceObserver::Database(observer) => observer.setup_commands(cells),
        }
    }

    /// Returns the effects of a completed command on the resource.
    pub fn observe(&mut self, observed: ObservedCommand<'_>) -> Vec<Effect> {
        match self {
            ResourceObserver::Redis(observer) if observed.phase == Phase::Resource => {
                observer.observe(observed).into_iter().collect()
            }
            ResourceObserver::Redis(_) => Vec::new(),
            ResourceObserver::Database(observer) => observer.observe(observed),
        }
    }

    /// Discards the uncommitted writes of a disconnected client.
    pub fn on_disconnect(&mut self, client: ClientId) {
        match self {
            ResourceObserver::Redis(_) => {}
            ResourceObserver::Database(observer) => observer.on_disconnect(client),
        }
    }
}
