//! Follows the state of a client's connection, which decides where a command goes and how it can be observed.

use locklab_core::wire::{Bytes, Command};

use super::namespace::keys_of;

/// The state of a client's connection.
#[derive(Debug)]
pub struct Session {
    /// The hash slot of the last key that the connection used. Commands without keys, such as `WAIT`, go to its master.
    slot: u16,
    transaction: Transaction,
    is_subscribed: bool,
}

#[derive(Debug)]
enum Transaction {
    None,
    /// A key is watched, so the commands must go to its master.
    Watching,
    /// `MULTI` and the commands after it, none of which has a key yet, so they can be resent to another master.
    Movable(Vec<Command>),
    /// `MULTI` has been sent to its final master, and then commands with these keys.
    Pinned(Vec<Bytes>),
}

/// Where the [journal](super::journal)'s readings go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// Before and after the command, in one transaction with it.
    Atomic,
    /// Before and after the command. In a transaction it would not block, or the client's `WATCH` would end.
    Pipelined,
    /// At the end of the client's own transaction, which the command executes.
    Commit,
    /// Nowhere, because the command changes no key: it subscribes, or is only queued.
    Bare,
}

/// How to send a command.
pub struct Route {
    pub framing: Framing,
    /// The keys to read.
    pub keys: Vec<Bytes>,
    /// The commands to send first, each with its slot. They move an open transaction to the master of its first key.
    pub before: Vec<(u16, Command)>,
}

impl Session {
    pub fn new(slot: u16) -> Session {
        Session { slot, transaction: Transaction::None, is_subscribed: false }
    }

    /// Returns the slot to whose master a command goes. `own` is that of its first key.
    pub fn slot_for(&self, own: Option<u16>) -> u16 {
        match self.transaction {
            Transaction::None | Transaction::Movable(_) => own.unwrap_or(self.slot),
            Transaction::Watching | Transaction::Pinned(_) => self.slot,
        }
    }

    /// Returns whether a new connection could not take the place of this one.
    pub fn has_state(&self) -> bool {
        self.is_subscribed || !matches!(self.transaction, Transaction::None)
    }

    /// Records a command that goes to the master of `slot`.
    pub fn route(&mut self, slot: u16, command: &Command) -> Route {
        use Transaction::{Movable, Pinned, Watching};
        let (name, previous) = (command.name(), std::mem::replace(&mut self.slot, slot));
        let (mut keys, mut before, framing);
        (keys, before) = (Vec::from_iter(keys_of(command)), Vec::new());
        self.is_subscribed |= name.ends_with("SUBSCRIBE");
        (self.transaction, framing) = match (std::mem::replace(&mut self.transaction, Transaction::None), name.as_str())
        {
            (state, _) if self.is_subscribed => (state, Framing::Bare),
            (Pinned(queued), "EXEC") => {
                keys = queued;
                (Transaction::None, Framing::Commit)
            }
            (_, "EXEC" | "DISCARD") | (Watching, "UNWATCH") => (Transaction::None, Framing::Bare),
            (Pinned(queued), _) => (Pinned([queued, keys.clone()].concat()), Framing::Bare),
            (Movable(queued), _) if keys.is_empty() => {
                (Movable([queued, vec![command.clone()]].concat()), Framing::Bare)
            }
            (Movable(queued), _) => {
                if slot != previous {
                    before.push((previous, Command::new(["DISCARD"])));
                    before.extend(queued.into_iter().map(|command| (slot, command)));
                }
                (Pinned(keys.clone()), Framing::Bare)
            }
            (Transaction::None, "MULTI") => (Movable(vec![command.clone()]), Framing::Bare),
            (Watching, "MULTI") => (Pinned(Vec::new()), Framing::Bare),
            (Watching, _) | (Transaction::None, "WATCH") => (Watching, Framing::Pipelined),
            (Transaction::None, _) if may_block(command) => (Transaction::None, Framing::Pipelined),
            (Transaction::None, _) => (Transaction::None, Framing::Atomic),
        };
        Route { framing, keys, before }
    }
}

/// Returns whether the server may hold the reply back, until a list has an element or the replicas have caught up.
pub fn may_block(command: &Command) -> bool {
    let name = command.name();
    Command::is_blocking_pop(&name) || name.starts_with("WAIT")
}
