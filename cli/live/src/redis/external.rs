//! A server that a user names: what a run may do there, and how it is cleaned up.
//!
//! Nothing is done to the server itself: no configuration, no flush, no fault, no `MONITOR`, no look at other keys. Every key of the run
//! begins with a prefix that no other run has; the run is simulated first, and refused if it would touch any other key. What a simulation cannot tell is
//! stopped on the way (see [`Guard`](super::guard::Guard)).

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
use crate::error::LiveError;
use crate::error::messages::cut;

/// How long the keys of a server are gone through for those of a run: enough for tens of millions.
const CLEAN_UP: Duration = Duration::from_secs(60);
/// How much of what a server says about its version is shown.
const LONGEST_VERSION: usize = 40;

/// A server that a user names. One that cannot be used is not asked again: a pass of many runs does not wait for it each time.
#[derive(Clone, Debug)]
pub struct Asked<T> {
    /// How to reach it.
    pub server: T,
    /// Why it cannot be used, once that is known.
    failed: OnceCell<LiveError>,
}

impl<T> Asked<T> {
    /// A server that was not asked yet.
    pub fn new(server: T) -> Asked<T> {
        Asked { server, failed: OnceCell::new() }
    }

    /// Asks whether a run can be played there.
    pub fn look<U>(&self, look: impl FnOnce(&T) -> Result<U, LiveError>) -> Result<U, LiveError> {
        if let Some(error) = self.failed.get() {
            return Err(error.clone());
        }
        look(&self.server).inspect_err(|error| drop(self.failed.set(error.clone())))
    }
}

/// A prefix for the keys of one run.
pub fn fresh_prefix() -> String {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let mixed = since.as_nanos() ^ (u128::from(process::id()) << 40);
    format!("locklab:{:012x}:", mixed & 0xffff_ffff_ffff)
}

/// The command with which a user can remove by hand what a run with this prefix left behind.
pub fn clean_up_command(access: &Access, prefix: &str) -> String {
    let access = access.to_type();
    format!("redis-cli -u {access} --scan --pattern '{prefix}*' | xargs -r redis-cli -u {access} DEL")
}

/// Refuses what cannot be done to somebody's server.
pub fn check_plan(plan: &Plan) -> Result<(), LiveError> {
    let refuse = |why: Text| Err(LiveError::NotApplicable(why));
    if plan.nodes.len() != 1 {
        return refuse(tr!(
            "this run needs {count} Redis servers, and --redis names one",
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
            "this scenario does something to the server itself, which is never done to a server that you name",
            "这个场景会对服务器本身动手脚，在你指定的服务器上绝不会这样做"
        ));
    }
    Ok(())
}

/// The keys of a simulated run; refuses it if one lies outside the prefix, in a command or in what a script did.
pub fn keys(simulated: &History, prefix: &str) -> Result<BTreeSet<String>, LiveError> {
    let mut keys = BTreeSet::new();
    for event in &simulated.events {
        match &event.what {
            What::Key { key, .. } if !key.starts_with(prefix) => return Err(outside(key)),
            What::Key { key, .. } => drop(keys.insert(key.to_string())),
            What::Sent { command, .. } => keys.extend(keys_under(prefix, command)?),
            What::Got { reply, .. } if redis::was_killed(reply) => {
                return Err(LiveError::NotApplicable(tr!(
                    "a script of this run does not come to an end: your server would answer nobody meanwhile",
                    "这次运行里有一段脚本不会结束：在此期间你的服务器不会应答任何人"
                )));
            }
            _ => {}
        }
    }
    Ok(keys)
}

/// Whether the server is one that scenarios can be played on; what it says about its version.
pub fn look_at(access: &Access) -> Result<String, LiveError> {
    // One for everything: a server that answers each question at the last moment has not answered.
    let deadline = Deadline::after(PATIENCE);
    let mut connection = access.connect_by(deadline)?;
    let refused = |reply: String| Err(LiveError::Refused { server: access.to_string(), reply });
    let mut call =
        |words: &[&str]| connection.call_by(&Command::new(words), deadline).map_err(LiveError::unreachable(access));
    match call(&["PING"])? {
        Reply::Status(answer) if answer == "PONG" => {}
        Reply::Error(reply) => return refused(reply),
        other => {
            let said =
                tr!("it answers PING with {reply}", "它对 PING 的回复是 {reply}", reply = cut(&other.to_string()));
            return Err(LiveError::Strange { server: access.to_string(), said });
        }
    }
    // What a run needs, on a key that nobody else has: to write, to ask by a script, to clean up.
    let probe = format!("{}probe", fresh_prefix());
    for words in [&["SET", &*probe, "", "PX", "10000"][..], &["EVAL", "return 1", "1", &*probe], &["DEL", &*probe]] {
        if let Reply::Error(reply) = call(words)? {
            return refused(reply);
        }
    }
    let info = call(&["INFO", "server"])?.text().unwrap_or_default();
    let line = |name: &str| info.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim().to_owned();
    if line("redis_mode:") == "cluster" {
        return refused("it is a node of a cluster, on which a run's keys would lie on several nodes".into());
    }
    // It goes into the report, and a server may say anything.
    let is_harmless = |char: &char| char.is_ascii_alphanumeric() || ".-+".contains(*char);
    let version: String = line("redis_version:").chars().filter(is_harmless).take(LONGEST_VERSION).collect();
    Ok(format!("redis {version}"))
}

/// Removes every key under a prefix.
///
/// Errors when the server does not answer, or does not come to the end of its keys.
pub fn remove_keys(access: &Access, prefix: &str) -> Result<(), LiveError> {
    let mut connection = access.connect()?;
    let mut cursor = String::from("0");
    let deadline = Deadline::after(CLEAN_UP);
    while !deadline.has_passed() {
        let scan = Command::new(["SCAN", &cursor, "MATCH", &format!("{prefix}*"), "COUNT", "1000"]);
        let reply = connection.call(&scan, PATIENCE).map_err(LiveError::unreachable(access))?;
        let Reply::Array(items) = reply else {
            return Err(LiveError::Refused { server: access.to_string(), reply: reply.to_string() });
        };
        let [next, Reply::Array(keys)] = items.as_slice() else { return Ok(()) };
        for key in keys.iter().filter_map(Reply::text).filter(|key| key.starts_with(prefix)) {
            connection.call(&Command::new(["DEL", &key]), PATIENCE).map_err(LiveError::unreachable(access))?;
        }
        cursor = next.text().unwrap_or_default();
        if cursor == "0" || cursor.is_empty() {
            return Ok(());
        }
    }
    Err(LiveError::unreachable(access)(ErrorKind::TimedOut.into()))
}

fn is_server(machine: Machine) -> bool {
    matches!(machine, Machine::Node(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_cannot_be_used_is_asked_once() {
        let server = Asked::new("127.0.0.1:6379");
        let mut times = 0;
        for outcome in [Ok("7.0.15"), Err(LiveError::NoRedis), Ok("7.0.15")] {
            let looked = server.look(|_| {
                times += 1;
                outcome
            });
            assert_eq!(looked.is_ok(), times == 1);
        }
        assert_eq!(times, 2);
    }
}
