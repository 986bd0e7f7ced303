//! Generates the commands for a resource stored in Redis, and interprets the replies.
//!
//! Each *cell* of the resource (such as one order) is one string key. If the resource is a scheduled job, a second key
//! can mark each *run* of the job as done, so that other clients skip that run.

use std::sync::Arc;

use locklab_history::wire::{Command, Reply};
use locklab_history::{Operation, Outcome, ResourceKind, VersionedValue};

use super::{CommandInputs, ResourceResponse, initial_value};

/// The Lua script for an atomic update. Returns the new value, or nil if the stock is sold out.
///
/// `KEYS` holds the cell and, optionally, the key that records the run. `ARGV` holds the resource kind, the client name
/// and the amount.
const ATOMIC_SCRIPT: &str = "\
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
if KEYS[2] then redis.call('SET', KEYS[2], 'done') end
return changed
";

/// Builds the Redis commands for one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RedisCommands {
    /// The kind of resource.
    pub kind: ResourceKind,
    /// Whether each completed run of a job is recorded in its own key, such as `{job}:2`. Reads fetch both keys.
    pub records_runs: bool,
}

impl RedisCommands {
    /// Builds the command for a read, a write or an atomic update.
    pub fn command(self, inputs: CommandInputs<'_>) -> Command {
        let CommandInputs { request, cell, client, run } = inputs;
        // The hash tag puts both keys into one slot of a cluster.
        let run_key = self.records_runs.then(|| format!("{{{cell}}}:{run}"));
        match (request.operation, &request.write, run_key.as_deref()) {
            (Operation::Read, _, None) => Command::new(["GET", cell]),
            (Operation::Read, _, Some(run_key)) => Command::new(["MGET", cell, run_key]),
            (_, Some((_, value)), None) => Command::new(["SET", cell, value]),
            (_, Some((_, value)), Some(run_key)) => Command::new(["MSET", cell, value, run_key, "done"]),
            // An atomic update has no value from the client.
            (_, None, run_key) => {
                let (kind, change) = match self.kind {
                    ResourceKind::Register => ("register", 0),
                    ResourceKind::Stock => ("stock", -1),
                    ResourceKind::Ledger => ("ledger", request.amount),
                    ResourceKind::Job => ("job", 1),
                };
                let change = change.to_string();
                match run_key {
                    Some(run_key) => Command::new(["EVAL", ATOMIC_SCRIPT, "2", cell, run_key, kind, client, &change]),
                    None => Command::new(["EVAL", ATOMIC_SCRIPT, "1", cell, kind, client, &change]),
                }
            }
        }
    }

    /// Interprets a reply. The version is 0, because Redis has none. [`RedisObserver`](super::RedisObserver) assigns
    /// versions for the history.
    pub fn response(self, operation: Operation, reply: &Reply) -> ResourceResponse {
        let accepted = |value: Option<String>| {
            let value = value.map_or_else(|| initial_value(self.kind, 0), Arc::from);
            ResourceResponse::from(Outcome::Accepted(VersionedValue { value, ..VersionedValue::default() }))
        };
        match (operation, reply) {
            (_, Reply::Error(text)) => Outcome::Rejected { conflict: Arc::from(text.as_str()) }.into(),
            (Operation::Atomic, Reply::Nil) => Outcome::SoldOut.into(),
            // The reply to MGET holds the cell, then the run's key.
            (_, Reply::Array(values)) => {
                let is_run_recorded = values.get(1).and_then(Reply::text).is_some();
                ResourceResponse { is_run_recorded, ..accepted(values.first().and_then(Reply::text)) }
            }
            _ => accepted(reply.text()),
        }
    }
}
