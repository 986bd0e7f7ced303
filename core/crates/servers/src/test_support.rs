//! Helpers for testing service models with textual commands.

use locklab_history::time::LocalTime;
use locklab_history::wire::{ClientId, Command};

use super::{CommandOutcome, Execution, Service};

pub(super) const A: ClientId = ClientId(0);
pub(super) const B: ClientId = ClientId(1);

/// Returns a local time in whole seconds.
pub(super) fn at(seconds: i64) -> LocalTime {
    LocalTime { wall: seconds * 1_000_000, monotonic: seconds * 1_000_000 }
}

/// Executes a space-separated command.
pub(super) fn execute(service: &mut impl Service, seconds: i64, client: ClientId, line: &str) -> Execution {
    service.execute(at(seconds), Some(client), &Command::new(line.split(' ').filter(|word| !word.is_empty())))
}

/// Executes a command as client A and formats the reply.
pub(super) fn run(service: &mut impl Service, seconds: i64, line: &str) -> String {
    match execute(service, seconds, A, line).outcome {
        CommandOutcome::Reply(reply) => reply.to_string(),
        CommandOutcome::Blocked { .. } => "(waits)".into(),
    }
}
