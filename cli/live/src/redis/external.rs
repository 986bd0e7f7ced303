//! Safety checks and cleanup for an external (user-supplied) Redis server.
//!
//! A run never reconfigures, flushes or monitors the server, injects faults into it, or reads other keys. All its keys
//! have a unique prefix. The run is simulated first and rejected if it would touch any other key.
//! [`guard`](super::guard) enforces the same rule at run time.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::process;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use locklab_core::history::{EventKind, History, Machine};
use locklab_core::i18n::Text;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::redis;
use locklab_core::sim::Plan;
use locklab_core::tr;
use locklab_core::wire::{Command, Reply};

use super::endpoint::RedisEndpoint;
use super::guard::{check_keys, key_outside_prefix};
use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::{Incompatibility, LiveError, ProtocolError, ProtocolErrorKind};

/// Long enough to scan tens of millions of keys.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_VERSION_CHARS: usize = 40;

/// An external server. Caches a failed preflight check, so that a batch of runs waits for a timeout only once.
#[derive(Clone, Debug)]
pub struct External<T> {
    /// The connection parameters.
    pub endpoint: T,
    failure: OnceCell<LiveError>,
}

impl<T> External<T> {
    /// Wraps an endpoint without connecting to it.
    pub fn new(endpoint: T) -> External<T> {
        External { endpoint, failure: OnceCell::new() }
    }

    /// Runs a preflight check, unless an earlier one failed.
    pub(crate) fn check<U>(&self, check: impl FnOnce(&T) -> Result<U, LiveError>) -> Result<U, LiveError> {
        if let Some(error) = self.failure.get() {
            return Err(error.clone());
        }
        check(&self.endpoint).inspect_err(|error| drop(self.failure.set(error.clone())))
    }
}

/// Generates a unique key prefix for one run.
pub fn unique_prefix() -> String {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let mixed = since_epoch.as_nanos() ^ (u128::from(process::id()) << 40);
    format!("locklab:{:012x}:", mixed & 0xffff_ffff_ffff)
}

/// Returns a shell command that deletes all keys with the prefix.
pub fn cleanup_command(endpoint: &RedisEndpoint, prefix: &str) -> String {
    let cli = endpoint.redis_cli();
    format!("{cli} --scan --pattern '{prefix}*' | xargs -r {cli} DEL")
}

/// Rejects plans that need several servers or inject faults into the server.
pub fn check_plan(plan: &Plan) -> Result<(), LiveError> {
    let reject = |reason: Text| Err(LiveError::NotApplicable(reason));
    if plan.nodes.len() != 1 {
        return reject(tr!(
            "this run needs {count} Redis servers, but --redis provides one",
            "这次运行需要 {count} 台 Redis，而 --redis 只指定了一台",
            count = plan.nodes.len().to_string()
        ));
    }
    let is_server_fault = |kind: &FaultKind| match kind {
        FaultKind::Down { .. }
        | FaultKind::Failover { .. }
        | FaultKind::Promote { .. }
        | FaultKind::Evict { .. }
        | FaultKind::FlushScripts { .. }
        | FaultKind::Operator { .. } => true,
        FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => is_server(*machine),
        FaultKind::Pause { .. }
        | FaultKind::Crash { .. }
        | FaultKind::Partition { .. }
        | FaultKind::Slow { .. }
        | FaultKind::Message { .. } => false,
    };
    let has_skew = plan.initial_clock_offsets().iter().any(|(machine, _)| is_server(*machine));
    if has_skew || plan.faults.iter().any(|fault| is_server_fault(&fault.kind)) {
        return reject(tr!(
            "this scenario injects server faults, which are not allowed on an external server",
            "该场景会向服务器注入故障，外部服务器不允许此操作"
        ));
    }
    Ok(())
}

/// Returns the keys that a simulated run uses. Fails if one is outside the prefix or a script does not terminate.
pub fn keys(simulated: &History, prefix: &str) -> Result<BTreeSet<String>, LiveError> {
    let mut keys = BTreeSet::new();
    for event in &simulated.events {
        match &event.kind {
            EventKind::Key { key, .. } if !key.starts_with(prefix) => return Err(key_outside_prefix(key)),
            EventKind::Key { key, .. } => drop(keys.insert(key.to_string())),
            EventKind::Sent { command, .. } => keys.extend(check_keys(prefix, command)?),
            EventKind::Received { reply, .. } if redis::was_killed(reply) => {
                return Err(LiveError::NotApplicable(tr!(
                    "a script in this run does not terminate and would block your server",
                    "本次运行中有脚本无法终止，会阻塞你的服务器"
                )));
            }
            _ => {}
        }
    }
    Ok(keys)
}

/// Checks that the server is usable and returns its version.
pub fn preflight(endpoint: &RedisEndpoint) -> Result<String, LiveError> {
    // One deadline covers all commands, so that a slow peer cannot multiply the timeout.
    let deadline = Deadline::after(IO_TIMEOUT);
    let mut connection = endpoint.connect_raw()?;
    let refused = |reply: String| Err(LiveError::Refused { server: endpoint.to_string(), reply });
    let mut call = |args: &[&str]| {
        connection.call_with_deadline(&Command::new(args), deadline).map_err(LiveError::connection(endpoint))
    };
    match call(&["PING"])? {
        Reply::Status(status) if status == "PONG" => {}
        Reply::Error(reply) => return refused(reply),
        other => {
            let source = ProtocolError::new(ProtocolErrorKind::ExpectedPong, other.to_string().as_bytes());
            return Err(LiveError::Protocol { server: endpoint.to_string(), source });
        }
    }
    // A run needs permission to write, run scripts and delete.
    let probe = format!("{}probe", unique_prefix());
    for args in [&["SET", &*probe, "", "PX", "10000"][..], &["EVAL", "return 1", "1", &*probe], &["DEL", &*probe]] {
        if let Reply::Error(reply) = call(args)? {
            return refused(reply);
        }
    }
    let info = call(&["INFO", "server"])?.text().unwrap_or_default();
    let field =
        |name: &str| info.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim().to_owned();
    if field("redis_mode:") == "cluster" {
        return Err(LiveError::incompatible(endpoint, Incompatibility::RedisCluster));
    }
    // The version is untrusted and appears in the report.
    let is_harmless = |char: &char| char.is_ascii_alphanumeric() || ".-+".contains(*char);
    let version: String = field("redis_version:").chars().filter(is_harmless).take(MAX_VERSION_CHARS).collect();
    Ok(format!("redis {version}"))
}

/// Deletes all keys with the prefix. Fails if the server is unreachable or the scan times out.
pub fn remove_keys(endpoint: &RedisEndpoint, prefix: &str) -> Result<(), LiveError> {
    let mut connection = endpoint.connect()?;
    let mut cursor = String::from("0");
    let deadline = Deadline::after(CLEANUP_TIMEOUT);
    while !deadline.has_passed() {
        let scan = Command::new(["SCAN", &cursor, "MATCH", &format!("{prefix}*"), "COUNT", "1000"]);
        let reply = connection.run(&scan)?;
        let Reply::Array(items) = reply else {
            return Err(LiveError::Refused { server: endpoint.to_string(), reply: reply.to_string() });
        };
        let [next, Reply::Array(keys)] = items.as_slice() else { return Ok(()) };
        for key in keys.iter().filter_map(Reply::text).filter(|key| key.starts_with(prefix)) {
            connection.command(&["DEL", &key])?;
        }
        cursor = next.text().unwrap_or_default();
        if cursor == "0" || cursor.is_empty() {
            return Ok(());
        }
    }
    Err(LiveError::connection(endpoint)(ErrorKind::TimedOut.into()))
}

fn is_server(machine: Machine) -> bool {
    matches!(machine, Machine::Node(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_preflight_is_not_repeated() {
        let server = External::new("127.0.0.1:6379");
        let mut calls = 0;
        for outcome in [Ok("7.0.15"), Err(LiveError::Internal("down".into())), Ok("7.0.15")] {
            let result = server.check(|_| {
                calls += 1;
                outcome
            });
            assert_eq!(result.is_ok(), calls == 1);
        }
        assert_eq!(calls, 2);
    }
}
