//! Keeps strangers out of the temporary Redis servers, and a scenario inside them, with access control lists (ACL).
//!
//! The driver, the replicas and the user's own program are the `default` user, which may do anything. A scenario runs
//! as a user with a list of allowed commands, and may not log in as another.
//!
//! Every server needs the run's password. The user's program may take only the host and the port from its URL, so
//! Locklab logs in for it, once it has [checked who connects](crate::net::peer).

use std::fs;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;

use locklab_core::servers::redis::command_names;
use locklab_core::wire::{Command, Reply};

use super::connection::{Info, RedisConnection, items};
use super::endpoint::RedisEndpoint;
use super::messages;
use super::script::may_run_script;
use crate::deadline::IO_TIMEOUT;
use crate::error::LiveError;
use crate::net::forward::{Listener, Open, ProxiedConnection};
use crate::net::secret::Secret;
use crate::resp::encode_command;

const SCENARIO_USER: &str = "scenario";

/// Denies everything but the commands of the data types, which a live run accepts even if they are not modelled.
const BASE_RULES: &str =
    "-@all +@string +@hash +@list +@set +@sortedset +@stream +@bitmap +@hyperloglog +@geo -@dangerous";
/// The modelled commands that can write a file, start a process, open a connection or disturb the driver.
const ADMINISTRATIVE: [&str; 6] = ["CLIENT", "CONFIG", "DEBUG", "REPLICAOF", "SCRIPT", "SLAVEOF"];
/// The harmless subcommands of [`ADMINISTRATIVE`], and harmless commands that are not modelled.
const ALSO_ALLOWED: &str = "CLIENT|GETNAME CLIENT|ID CLIENT|INFO CLIENT|SETNAME SCRIPT|EXISTS SCRIPT|FLUSH SCRIPT|LOAD \
    ASKING CLUSTER|SETSLOT READONLY SCAN WAITAOF";
/// The settings that a fault may change. An ACL cannot tell them from `dir`, so the driver applies them.
const FAULT_SETTINGS: [&str; 3] = ["maxmemory", "min-replicas-to-write", "replica-serve-stale-data"];

/// The password of a run's servers, and the user that its clients are.
#[derive(Clone, Debug)]
pub struct ServerAccess {
    secret: Secret,
    clients: ClientUser,
}

#[derive(Clone, Copy, Debug)]
enum ClientUser {
    Scenario,
    Default,
}

impl ServerAccess {
    /// Creates a new password, for clients that run a scenario's lock.
    pub fn for_scenario() -> ServerAccess {
        ServerAccess { secret: Secret::generate(), clients: ClientUser::Scenario }
    }

    /// Creates a new password, for the user's own program, which may send any command.
    pub fn for_program() -> ServerAccess {
        ServerAccess { secret: Secret::generate(), clients: ClientUser::Default }
    }

    /// Returns the password of every user.
    pub fn password(&self) -> &str {
        self.secret.expose()
    }

    /// Writes the settings of a server that runs in `dir`, and returns the arguments that load them.
    ///
    /// They are not its main configuration file, because a Sentinel makes a server save its role in that.
    pub fn configure(&self, dir: &Path) -> Result<[&'static str; 2], LiveError> {
        let (name, text) = ("access.conf", format!("requirepass {0}\nmasterauth {0}\n", self.password()));
        fs::write(dir.join(name), text).map_err(LiveError::temp_file(dir))?;
        Ok(["--include", name])
    }

    /// Returns the endpoint for the `default` user of a server or a Sentinel.
    pub fn as_driver(&self, address: SocketAddr) -> RedisEndpoint {
        let mut endpoint = RedisEndpoint::local(address);
        endpoint.server.password = Some(self.password().into());
        endpoint
    }

    /// Returns the endpoint for the user that [`add_scenario_user`](Self::add_scenario_user) creates.
    pub fn as_scenario(&self, address: SocketAddr) -> RedisEndpoint {
        let mut endpoint = self.as_driver(address);
        endpoint.user = Some(SCENARIO_USER.into());
        endpoint
    }

    /// Returns the endpoint for the run's clients.
    pub fn as_client(&self, address: SocketAddr) -> RedisEndpoint {
        match self.clients {
            ClientUser::Scenario => self.as_scenario(address),
            ClientUser::Default => self.as_driver(address),
        }
    }

    /// Opens a port at which the user's own program reaches `server` without the password.
    ///
    /// Each connection is logged in once, and its bytes then pass unread. So `RESET` logs it out for good.
    pub fn open_login_relay(&self, server: SocketAddr) -> Result<Listener, LiveError> {
        const OK: [u8; 5] = *b"+OK\r\n";
        let login = encode_command(&Command::new(["AUTH", self.password()]));
        let relay = Listener::open(move |client| {
            let (mut server, mut reply) = (TcpStream::connect_timeout(&server, IO_TIMEOUT)?, [0; OK.len()]);
            server.write_all(&login)?;
            server.set_read_timeout(Some(IO_TIMEOUT))?;
            server.read_exact(&mut reply)?;
            server.set_read_timeout(None)?;
            if reply != OK {
                return Err(io::ErrorKind::PermissionDenied.into());
            }
            ProxiedConnection::join(client, server, Open, Open).map(drop)
        });
        relay.map_err(LiveError::listen)
    }

    /// Creates the user that has only the allowed commands. It lasts until the server stops.
    pub fn add_scenario_user(&self, driver: &mut RedisConnection) -> Result<(), LiveError> {
        let modelled = command_names().filter(|name| !ADMINISTRATIVE.contains(name));
        let commands = modelled.chain(ALSO_ALLOWED.split(' ')).map(|name| format!("+{name}"));
        let mut grants: Vec<String> = commands.chain(["&*".into()]).collect();
        let password = format!(">{}", self.password());
        loop {
            let user = ["ACL", "SETUSER", SCENARIO_USER, "on", &password, "~*"];
            let rules = BASE_RULES.split(' ').chain(grants.iter().map(String::as_str));
            let Reply::Error(error) = driver.run(&Command::new(user.into_iter().chain(rules)))? else { return Ok(()) };
            // A server rejects all rules if it does not know one of them, such as `+DELEX`, and quotes that rule.
            let unknown = grants.iter().position(|grant| error.contains(&format!("'{grant}'")));
            grants.remove(unknown.ok_or_else(|| LiveError::refused(driver.endpoint(), &error))?);
        }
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

/// Fails if a scenario's `command` is a login, or if the server has denied it or a command that its script called.
pub fn check_allowed(driver: &mut RedisConnection, command: &Command, reply: &Reply) -> Result<(), LiveError> {
    let name = command.name();
    match reply {
        // No ACL can deny a login, so a scenario could otherwise try passwords.
        _ if is_login(command) => Err(messages::denied(&name)),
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

fn is_login(command: &Command) -> bool {
    let name = command.name();
    name == "AUTH" || (name == "HELLO" && command.args().iter().any(|arg| arg.eq_ignore_ascii_case(b"AUTH")))
}

fn check_log(driver: &mut RedisConnection) -> Result<(), LiveError> {
    let log = driver.query(&["ACL", "LOG"])?;
    let mut entries = items(&log).iter().map(Info::from_pairs);
    // The log also has the Sentinels' hello messages, and a stranger's failed login under the name that it tried.
    let denial =
        entries.find(|entry| entry.text("username") == Some(SCENARIO_USER) && entry.text("reason") != Some("auth"));
    let Some(denial) = denial else { return Ok(()) };
    Err(messages::denied(&denial.text("object").unwrap_or_default().replace('|', " ").to_uppercase()))
}
