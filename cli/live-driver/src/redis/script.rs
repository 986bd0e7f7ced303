//! Tells a server that is blocked by the run's own script from one that cannot be reached.

use locklab_core::tr;
use locklab_core::wire::{Command, Reply};

use super::endpoint::RedisEndpoint;
use crate::error::{LiveError, LiveErrorKind};

/// Returns whether `command` is a script, or ends a transaction, which may contain one.
pub fn may_run_script(command: &Command) -> bool {
    let name = command.name();
    name.starts_with("EVAL") || name == "EXEC"
}

/// Replaces the `error` of a command that got no reply, if one of `servers` is still running its script.
pub fn explain_timeout(error: LiveError, command: &Command, servers: &[RedisEndpoint]) -> LiveError {
    if !matches!(error.kind, LiveErrorKind::Unreachable | LiveErrorKind::Refused) || !may_run_script(command) {
        return error;
    }
    servers.iter().find(|server| is_busy(server)).map_or(error, blocked_by_script)
}

/// By default, a server starts to answer `BUSY` after 5 s, which is within the command's timeout plus that of `PING`.
fn is_busy(server: &RedisEndpoint) -> bool {
    // A busy server accepts `AUTH`, but not `SELECT`.
    let mut server = server.clone();
    server.database = 0;
    let reply = server.connect().and_then(|mut connection| connection.command(&["PING"]));
    matches!(reply, Ok(Reply::Error(error)) if error.starts_with("BUSY "))
}

fn blocked_by_script(server: &RedisEndpoint) -> LiveError {
    let message = tr!("a script of this run has not ended and blocks the server {server}", server = server.to_string());
    LiveError::new(LiveErrorKind::Other, message).with_hint(if server.server.is_external {
        tr!(
            "stop it with `{cli} SCRIPT KILL`; if it has written, only SHUTDOWN NOSAVE stops it, which loses unsaved data",
            cli = server.redis_cli()
        )
    } else {
        tr!("check the script's loops")
    })
}
