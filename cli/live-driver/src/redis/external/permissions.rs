//! Finds the ACL rules that a user lacks for a run, before anything is written.
//!
//! `ACL DRYRUN` is for administrators. But Redis also checks the permissions of a command when it queues it in a
//! transaction, so each command is queued, and the transaction discarded.

use std::collections::BTreeSet;

use locklab_core::wire::{Bytes, Command, CommandSpec, Reply};

use super::prefix::KeyPrefix;
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;
use crate::redis::messages::{self, is_deployment_error};

/// Fails if the server would refuse one of the commands with these `names`. `probe` is a key with the run's prefix.
pub fn check(
    server: &RedisEndpoint,
    names: &BTreeSet<String>,
    probe: &Bytes,
    prefix: &KeyPrefix,
) -> Result<(), LiveError> {
    let control = ["MULTI", "DISCARD", "MULTI", "EXEC"];
    let (mut rules, mut errors) = (BTreeSet::new(), Vec::new());
    let mut connection = server.connect_raw()?;
    let queued = names.iter().map(String::as_str).filter(|name| !control.contains(name));
    // The transaction itself is tried first, because without it the other commands would run.
    for names in [control.to_vec(), ["MULTI"].into_iter().chain(queued).chain(["DISCARD"]).collect()] {
        let commands = Vec::from_iter(names.iter().map(|name| example(name, probe)));
        let replies = connection.call_all(&commands, server.server.timeout()).map_err(LiveError::connection(server))?;
        for (name, reply) in names.iter().zip(replies) {
            let Reply::Error(error) = reply else { continue };
            if error.contains("NOPERM") {
                rules.insert(missing_rule(name, &error, prefix));
            } else if control.contains(name) || is_deployment_error(&error) {
                errors.push(error);
            }
        }
        if !rules.is_empty() {
            return Err(messages::missing_permissions(server, server.user.as_deref().unwrap_or("default"), &rules));
        }
        if let Some(error) = errors.first() {
            return Err(messages::refused(server, error));
        }
    }
    Ok(())
}

/// Returns a command with the fewest arguments that it needs, each of which is `probe`.
fn example(name: &str, probe: &Bytes) -> Command {
    let length = CommandSpec::find(name.as_bytes()).map_or(1, |spec| spec.arity.unsigned_abs());
    [Bytes::from(name)].into_iter().chain((1..length).map(|_| probe.clone())).collect()
}

/// The wording of `NOPERM` varies, but it always says "to run" of a command, and names a channel as one.
fn missing_rule(command: &str, error: &str, prefix: &KeyPrefix) -> String {
    if error.contains(" to run ") {
        format!("+{}", command.to_lowercase())
    } else if error.contains(" channel") {
        format!("&{}", prefix.pattern())
    } else {
        format!("~{}", prefix.pattern())
    }
}
