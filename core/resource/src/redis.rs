//! Observes a resource stored in the lock's Redis, with one string key per cell.
//!
//! Detecting lost updates requires versions, which Redis does not have. The observer assigns them by following every
//! resource command in execution order, in both simulated and live runs.

use std::sync::Arc;

use locklab_history::wire::{ClientId, Command, Reply};
use locklab_history::{CellId, Effect, Operation, Outcome, ResourceKind, VersionedValue};

use super::ObservedCommand;
use super::value::initial_value;

/// The Lua script for an `atomic` step. Returns the new value, or nil if the stock is sold out.
///
/// `KEYS[1]` is the cell. `ARGV` holds the resource kind, the client name and the amount.
pub const ATOMIC_SCRIPT: &str = "\
local value = redis.call('GET', KEYS[1])
local changed
if ARGV[1] == 'register' then
  changed = (value and value ~= '') and (value .. ' ' .. ARGV[2]) or ARGV[2]
else
  local number = tonumber(value or '0')
  if ARGV[1] == 'stock' and number <= 0 then return false end
  changed = string.format('%d', number + tonumber(ARGV[3]))
end
redis.call('SET', KEYS[1], changed)
return changed
";

/// Tracks the versions of cells stored in Redis.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RedisObserver {
    kind: ResourceKind,
    initial: i64,
    versions: Vec<u32>,
    read_versions: Vec<(ClientId, CellId, u32)>,
}

impl RedisObserver {
    /// Creates an observer for `cells` cells (at least one).
    pub fn new(kind: ResourceKind, initial: i64, cells: usize) -> RedisObserver {
        RedisObserver { kind, initial, versions: vec![0; cells.max(1)], read_versions: Vec::new() }
    }

    /// Returns the commands that initialize the cells before a run.
    pub fn setup_commands(&self, cells: &[Arc<str>]) -> Vec<Command> {
        cells.iter().map(|cell| Command::new(["SET", cell, &initial_value(self.kind, self.initial)])).collect()
    }

    /// Returns the effect of a resource command, or `None` if it failed.
    pub fn observe(&mut self, observed: ObservedCommand<'_>) -> Option<Effect> {
        let ObservedCommand { client, hold, request, cell, command, reply, .. } = observed;
        let index = usize::from(cell.0).min(self.versions.len() - 1);
        let version = self.versions[index];
        let (operation, outcome) = match (command.arg(0)?, reply) {
            ("GET", Reply::Bulk(_) | Reply::Nil) => {
                self.read_versions.retain(|(reader, read_cell, _)| (*reader, *read_cell) != (client, cell));
                self.read_versions.push((client, cell, version));
                let value = reply.text().map_or_else(|| initial_value(self.kind, self.initial), Arc::from);
                (Operation::Read, Outcome::Accepted(VersionedValue { base: version, version, value }))
            }
            ("SET", Reply::Status(_)) => {
                let read =
                    self.read_versions.iter().find(|(reader, read_cell, _)| (*reader, *read_cell) == (client, cell));
                let base = read.map_or(version, |(_, _, version)| *version);
                (Operation::Write, self.accept(index, base, command.arg(2)?))
            }
            ("EVAL", Reply::Bulk(_)) => (Operation::Atomic, self.accept(index, version, &reply.text()?)),
            ("EVAL", Reply::Nil) => (Operation::Atomic, Outcome::SoldOut),
            _ => return None,
        };
        // These commands carry no fencing token, since Redis would not check it.
        Some(Effect { client, hold, request, cell, operation, token: None, outcome })
    }

    fn accept(&mut self, index: usize, base: u32, value: &str) -> Outcome {
        self.versions[index] += 1;
        Outcome::Accepted(VersionedValue { base, version: self.versions[index], value: Arc::from(value) })
    }
}
