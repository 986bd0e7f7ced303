//! *Colocated* resources: protected data that is stored in the lock service itself, with one key or row per cell.

use std::sync::Arc;

use locklab_history::wire::{ClientId, Command, Reply, RequestId};
use locklab_history::{CellId, Effect, Phase};

use super::{DatabaseObserver, RedisObserver};

/// Derives the history's [`Effect`]s (reads and writes of the resource) from the commands that a server executes.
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
    /// The sender's name, which its writes append if the resource is a register.
    pub name: &'a str,
    /// The amount that the sender's writes add if the resource is a ledger.
    pub amount: i64,
    /// The number of the sender's current critical section, or 0 outside of one.
    pub hold: u32,
    /// The request.
    pub request: RequestId,
    /// The purpose of the command: [`Phase::Resource`] if it accesses the data rather than the lock.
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
            // This observer needs the lock's statements too, because they can begin or end a transaction.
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
