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

use locklab_core::history::{History, Machine, What};
use locklab_core::i18n::Text;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::redis;
use locklab_core::sim::Plan;
use locklab_core::tr;
use locklab_core::wire::{Command, Reply};

use super::endpoint::Access;
use super::guard::{keys_under, outside};
use crate::deadline::{Deadline, PATIENCE};
use crate::error::{Incompatibility, LiveError, ProtocolError, ProtocolErrorKind};

/// Long enough to scan tens of millions of keys.
const CLEAN_UP: Duration = Duration::from_secs(60);
const LONGEST_VERSION: usize = 40;

/// An external server. Caches a failed preflight check, so that a batch of runs waits for a timeout only once.
#[derive(Clone, Debug)]
pub struct Asked<T> {
    /// The connection parameters.
    pub server: T,
    failed: OnceCell<LiveError>,
}

impl<T> Asked<T> {
    /// Wraps an endpoint without connecting to it.
    pub fn new(server: T) -> Asked<T> {
        Asked { server, failed: OnceCell::new() }
    }

    /// Runs a preflight check, unless an earlier one failed.
    pub(crate) fn look<U>(&self, look: impl FnOnce(&T) -> Result<U, LiveError>) -> Result<U, LiveError> {
        if let Some(error) = self.failed.get() {
            return Err(error.clone());
        }
        look(&self.server).inspect_err(|error| drop(self.failed.set(error.clone())))
    }
}

/// Generates a unique key prefix for one run.
pub fn fresh_prefix() -> String {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let mixed = since.as_nanos() ^ (u128::from(process::id()) << 40);
    format!("locklab:{:012x}:", mixed & 0xffff_ffff_ffff)
}

/// Returns a shell command that deletes all keys with the prefix.
pub fn clean_up_command(access: &Access, prefix: &str) -> String {
    let access = access.to_type();
    format!("redis-cli -u {access} --scan --pattern '{prefix}*' | xargs -r redis-cli -u {access} DEL")
}

/// Rejects plans that need several servers or inject faults into the server.
pub fn check_plan(plan: &Plan) -> Result<(), LiveError> {
    let refuse = |why: Text| Err(LiveError::NotApplicable(why));
    if plan.nodes.len() != 1 {
        return refuse(tr!(
            "this run needs {count} Redis servers, but --redis provides one",
            "这次运行需要 {count} 台 Redis，而 --redis 只指定了一台",
            count = plan.nodes.len().to_string()
        ));
    }
    let harms = |kind: &FaultKind| {
        matches!(
            kind,
            FaultKind::Down { .. }
                | FaultKind::Failover { .. }
                | FaultKind::Promote { .. }
                | FaultKind::Evict { .. }
                | FaultKind::FlushScripts { .. }
                | FaultKind::Operator { .. }
        ) || matches!(kind, FaultKind::Step { machine, .. } | FaultKind::Drift { machine, .. } if is_server(*machine))
    };
    let wrong_clock = plan.wrong_clocks().iter().any(|(machine, _)| is_server(*machine));
    if wrong_clock || plan.faults.iter().any(|fault| harms(&fault.kind)) {
        return refuse(tr!(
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
        match &event.what {
            What::Key { key, .. } if !key.starts_with(prefix) => return Err(outside(key)),
            What::Key { key, .. } => drop(keys.insert(key.to_string())),
            What::Sent { command, .. } => keys.extend(keys_under(prefix, command)?),
            What::Got { reply, .. } if redis::was_killed(reply) => {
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
pub fn look_at(access: &Access) -> Result<String, LiveError> {
    // One deadline covers all commands, so that a slow peer cannot multiply the timeout.
    let deadline = Deadline::after(PATIENCE);
    let mut connection = access.connect_by(deadline)?;
    let refused = |reply: String| Err(LiveError::Refused { server: access.to_string(), reply });
    let mut call =
        |words: &[&str]| connection.call_by(&Command::new(words), deadline).map_err(LiveError::connection(access));
    match call(&["PING"])? {
        Reply::Status(answer) if answer == "PONG" => {}
        Reply::Error(reply) => return refused(reply),
        other => {
            let source = ProtocolError::new(ProtocolErrorKind::ExpectedPong, other.to_string().as_bytes());
            return Err(LiveError::Protocol { server: access.to_string(), source });
        }
    }
    // A run needs permission to write, run scripts and delete.
    let probe = format!("{}probe", fresh_prefix());
    for words in [&["SET", &*probe, "", "PX", "10000"][..], &["EVAL", "return 1", "1", &*probe], &["DEL", &*probe]] {
        if let Reply::Error(reply) = call(words)? {
            return refused(reply);
        }
    }
    let info = call(&["INFO", "server"])?.text().unwrap_or_default();
    let line = |name: &str| info.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim().to_owned();
    if line("redis_mode:") == "cluster" {
        return Err(LiveError::incompatible(access, Incompatibility::RedisCluster));
    }
    // The version is untrusted and appears in the report.
    let is_harmless = |char: &char| char.is_ascii_alphanumeric() || ".-+".contains(*char);
    let version: String = line("redis_version:").chars().filter(is_harmless).take(LONGEST_VERSION).collect();
    Ok(format!("redis {version}"))
}

/// Deletes all keys with the prefix. Fails if the server is unreachable or the scan times out.
pub fn remove_keys(access: &Access, prefix: &str) -> Result<(), LiveError> {
    let mut connection = access.connect()?;
    let mut cursor = String::from("0");
    let deadline = Deadline::after(CLEAN_UP);
    while !deadline.has_passed() {
        let scan = Command::new(["SCAN", &cursor, "MATCH", &format!("{prefix}*"), "COUNT", "1000"]);
        let reply = connection.call(&scan, PATIENCE).map_err(LiveError::connection(access))?;
        let Reply::Array(items) = reply else {
            return Err(LiveError::Refused { server: access.to_string(), reply: reply.to_string() });
        };
        let [next, Reply::Array(keys)] = items.as_slice() else { return Ok(()) };
        for key in keys.iter().filter_map(Reply::text).filter(|key| key.starts_with(prefix)) {
            connection.call(&Command::new(["DEL", &key]), PATIENCE).map_err(LiveError::connection(access))?;
        }
        cursor = next.text().unwrap_or_default();
        if cursor == "0" || cursor.is_empty() {
            return Ok(());
        }
    }
    Err(LiveError::connection(access)(ErrorKind::TimedOut.into()))
}

fn is_server(machine: Machine) -> bool {
    matches!(machine, Machine::Node(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_preflight_is_not_repeated() {
        let server = Asked::new("127.0.0.1:6379");
        let mut times = 0;
        for outcome in [Ok("7.0.15"), Err(LiveError::Internal("down".into())), Ok("7.0.15")] {
            let looked = server.look(|_| {
                times += 1;
                outcome
            });
            assert_eq!(looked.is_ok(), times == 1);
        }
        assert_eq!(times, 2);
    }
}
//@ CLEAN_UP CLEANUP_TIMEOUT, LONGEST_VERSION MAX_VERSION_CHARS, Asked External, Asked.server endpoint, failed failure, look check, look_at preflight, fresh_prefix unique_prefix, clean_up_command cleanup_command, access endpoint, why reason, refuse reject, harms is_server_fault, wrong_clock has_skew, words args, answer status, line field, times calls, looked result
