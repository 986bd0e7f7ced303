//! Keeps a scenario inside its temporary Redis servers, with their access control lists (ACL).
//!
//! A scenario runs as the `default` user, which has a list of allowed commands. Every connection starts as that user,
//! and `RESET` returns to it. The driver, the replicas and the Sentinels log in with a random password.

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use locklab_core::servers::redis::command_names;
use locklab_core::wire::{Command, Reply};

use super::connection::{Info, RedisConnection, items};
use super::endpoint::RedisEndpoint;
use super::messages;
use super::script::may_run_script;
use crate::error::LiveError;

const SCENARIO_USER: &str = "default";
const DRIVER_USER: &str = "locklab";

/// Denies everything but the commands of the data types, which a live run accepts even if they are not modelled.
const BASE_RULES: &str =
    "-@all +@string +@hash +@list +@set +@sortedset +@stream +@bitmap +@hyperloglog +@geo -@dangerous";
/// The modelled commands that can write a file, start a process, open a connection or disturb the driver.
const ADMINISTRATIVE: [&str; 6] = ["CLIENT", "CONFIG", "DEBUG", "REPLICAOF", "SCRIPT", "SLAVEOF"];
/// The harmless subcommands of [`ADMINISTRATIVE`], and harmless commands that are not modelled.
const ALSO_ALLOWED: &str = "CLIENT|GETNAME CLIENT|ID CLIENT|INFO CLIENT|SETNAME SCRIPT|EXISTS SCRIPT|FLUSH SCRIPT|LOAD \
    ASKING READONLY SCAN WAITAOF";
/// The settings that a fault may change. An ACL cannot tell them from `dir`, so the driver applies them.
const FAULT_SETTINGS: [&str; 3] = ["maxmemory", "min-replicas-to-write", "replica-serve-stale-data"];

/// The password of the privileged users. `RandomState` takes its 128-bit key from the operating system.
pub static PASSWORD: LazyLock<String> = LazyLock::new(|| {
    let random = RandomState::new();
    format!("{:016x}{:016x}", random.hash_one(0), random.hash_one(1))
});

/// What a connection to a local server may do without logging in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerAccess {
    /// Anything. For the user's own programs.
    Unrestricted,
    /// Only the allowed commands. For scenarios, which may come from anyone.
    Restricted,
}

/// Returns the server arguments that create the driver's user, and make a replica log in as that user.
pub fn server_args() -> Vec<String> {
    let password = &*PASSWORD;
    let args =
        format!("--user {DRIVER_USER} on >{password} ~* +@all --masteruser {DRIVER_USER} --masterauth {password}");
    args.split(' ').map(String::from).collect()
}

/// Adds the driver's login to the endpoint of a restricted server.
pub fn as_driver(mut endpoint: RedisEndpoint) -> RedisEndpoint {
    endpoint.user = Some(DRIVER_USER.into());
    endpoint.server.password = Some(PASSWORD.clone());
    endpoint
}

/// Limits the scenario's user to the allowed commands, until the server stops.
pub fn restrict(driver: &mut RedisConnection) -> Result<(), LiveError> {
    let modelled = command_names().filter(|name| !ADMINISTRATIVE.contains(name));
    let mut grants: Vec<String> = modelled.chain(ALSO_ALLOWED.split(' ')).map(|name| format!("+{name}")).collect();
    loop {
        let rules = BASE_RULES.split(' ').chain(grants.iter().map(String::as_str));
        let command = Command::new(["ACL", "SETUSER", SCENARIO_USER].into_iter().chain(rules));
        let Reply::Error(error) = driver.run(&command)? else { return Ok(()) };
        // A server rejects all rules if it lacks one of the commands, such as `DELEX`, and quotes that rule.
        let unknown = grants.iter().position(|grant| error.contains(&format!("'{grant}'")));
        grants.remove(unknown.ok_or_else(|| LiveError::refused(driver.endpoint(), &error))?);
    }
}

/// Returns whether `command` is a `CONFIG SET` of nothing but the settings that a fault may change.
pub fn is_fault_setting(command: &Command) -> bool {
    let [name, subcommand, pairs @ ..] = command.args() else { return false };
    let mut settings = pairs.iter().step_by(2);
    name.eq_ignore_ascii_case(b"CONFIG")
        && subcommand.eq_ignore_ascii_case(b"SET")
        && settings.all(|setting| FAULT_SETTINGS.iter().any(|known| setting.eq_ignore_ascii_case(known.as_bytes())))
}

/// Fails if the server has denied `command`, or a command that its script called.
pub fn check_allowed(driver: &mut RedisConnection, command: &Command, reply: &Reply) -> Result<(), LiveError> {
    let name = command.name();
    match reply {
        // Redis rejects `DEBUG` and `MODULE LOAD` in this way before it consults the ACL.
        Reply::Error(error) if error.starts_with(&format!("ERR {name} command not allowed")) => {
            Err(messages::denied(&name))
        }
        Reply::Error(_) => check_log(driver),
        // A script can catch the error, but cannot keep it out of the log.
        _ if may_run_script(command) => check_log(driver),
        _ => Ok(()),
    }
}

fn check_log(driver: &mut RedisConnection) -> Result<(), LiveError> {
    let log = driver.query(&["ACL", "LOG"])?;
    let mut entries = items(&log).iter().map(Info::from_pairs);
    // The log also has the Sentinels' hello messages. A failed login is logged under the name that it tried.
    let denial =
        entries.find(|entry| entry.text("username") == Some(SCENARIO_USER) || entry.text("reason") == Some("auth"));
    let Some(denial) = denial else { return Ok(()) };
    Err(messages::denied(&denial.text("object").unwrap_or_default().replace('|', " ").to_uppercase()))
}
