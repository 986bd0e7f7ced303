//! Starts and controls a local `redis-server` process.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command as ProcessCommand;

use locklab_core::servers::redis::Version;
use locklab_core::wire::Reply;

use super::access::ServerAccess;
use super::connection::RedisConnection;
use super::endpoint::RedisEndpoint;
use super::messages;
use crate::clock::shim::ServerClock;
use crate::deadline::wait_for;
use crate::error::LiveError;
use crate::net::forward::Listener;
use crate::process::ports::free_port;
use crate::process::server::{ServerProcess, version_line};

/// The installed `redis-server` binary.
#[derive(Clone, Debug)]
pub struct RedisProgram {
    path: PathBuf,
    version: String,
}

impl RedisProgram {
    /// Searches `PATH` for Redis or Valkey. Falls back to `redis-check-rdb`, which on Debian is the same binary.
    pub fn find() -> Result<RedisProgram, LiveError> {
        let path =
            ["redis-server", "valkey-server", "redis-check-rdb"].into_iter().find_map(|name| which::which(name).ok());
        let missing = LiveError::not_installed("redis-server", "redis-server");
        path.and_then(RedisProgram::inspect).ok_or(missing)
    }

    /// Uses `binary`, a path or a name on `PATH`, if it is given. Fails if it is not a Redis or Valkey server.
    pub fn select(binary: Option<&Path>) -> Result<RedisProgram, LiveError> {
        let Some(binary) = binary else { return RedisProgram::find() };
        let path = which::which(binary).ok().or_else(|| std::path::absolute(binary).ok());
        let program = path.and_then(RedisProgram::inspect);
        program.ok_or_else(|| messages::not_a_server(&binary.display().to_string()))
    }

    /// Returns `None` unless the binary prints a version like `Redis server v=7.0.15 sha=00000000:0 ...`.
    fn inspect(path: PathBuf) -> Option<RedisProgram> {
        let program = RedisProgram { path, version: String::new() };
        let text = version_line(&mut program.command()).ok()?;
        let name = text.split_whitespace().next()?.to_lowercase();
        let number = text.split_whitespace().find_map(|word| word.strip_prefix("v="))?;
        Some(RedisProgram { version: format!("{name} {number}"), ..program })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the name and version, such as `redis 7.0.15`.
    pub fn version(&self) -> &str {
        &self.version
    }

    /// Returns the version that the simulator should model, or `None` if it has no model for a server this old.
    pub fn model(&self) -> Option<Version> {
        Version::parse(&self.version)
    }

    /// Builds the command that starts a server. `redis-check-rdb` acts as one if its `argv[0]` is `redis-server`.
    pub(super) fn command(&self) -> ProcessCommand {
        let mut command = ProcessCommand::new(&self.path);
        // Lua compares strings by the locale. The model compares their bytes.
        command.env("LC_ALL", "C");
        if self.path.ends_with("redis-check-rdb") {
            command.arg0("redis-server");
        }
        command
    }
}

/// The server's persistence mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LivePersistence {
    /// A restart loses all data.
    Disabled,
    /// The AOF preserves every acknowledged write.
    AppendOnly,
}

/// A local server, running or crashed. Killed on drop.
#[derive(Debug)]
pub struct RedisServer {
    program: RedisProgram,
    dir: PathBuf,
    persistence: LivePersistence,
    extra_args: Vec<String>,
    clock: Option<ServerClock>,
    access: ServerAccess,
    port: u16,
    process: ServerProcess,
}

impl RedisServer {
    /// Creates the directory, starts a server with a new password in it and waits until it is ready.
    ///
    /// `dir` must be in a private directory. `extra_args` are appended to the command line, as in `--maxmemory 1mb`.
    pub fn start(
        program: &RedisProgram,
        dir: PathBuf,
        persistence: LivePersistence,
        extra_args: Vec<String>,
        clock: Option<ServerClock>,
    ) -> Result<RedisServer, LiveError> {
        RedisServer::start_on(free_port()?, ServerAccess::for_program(), program, dir, persistence, extra_args, clock)
    }

    /// Like [`start`](Self::start), with a given port and password.
    pub fn start_on(
        port: u16,
        access: ServerAccess,
        program: &RedisProgram,
        dir: PathBuf,
        persistence: LivePersistence,
        extra_args: Vec<String>,
        clock: Option<ServerClock>,
    ) -> Result<RedisServer, LiveError> {
        fs::create_dir_all(&dir).map_err(LiveError::temp_file(&dir))?;
        let program = program.clone();
        let process = ServerProcess::new("redis-server", dir.join("log"));
        let mut server = RedisServer { program, dir, persistence, extra_args, clock, access, port, process };
        server.launch()?;
        Ok(server)
    }

    /// Returns the address on which the server listens.
    pub fn address(&self) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.port))
    }

    /// Returns the server's clock if it runs with the clock shim, the preloaded library that controls its time.
    pub(crate) fn clock(&self) -> Option<&ServerClock> {
        self.clock.as_ref()
    }

    /// Returns the id of the server's process while it runs.
    pub fn process_id(&self) -> Option<u32> {
        self.process.id()
    }

    /// Returns the endpoint for the run's clients.
    pub(crate) fn endpoint(&self) -> RedisEndpoint {
        self.access.as_client(self.address())
    }

    /// Opens a connection with every privilege. It must run no script, and no command from a scenario.
    pub fn connect(&self) -> Result<RedisConnection, LiveError> {
        self.access.as_driver(self.address()).connect()
    }

    /// Opens a port at which the user's own program needs no password. See [`ServerAccess::open_login_relay`].
    pub(crate) fn open_login_relay(&self) -> Result<Listener, LiveError> {
        self.access.open_login_relay(self.address())
    }

    /// Creates the user for a scenario's commands, and returns its endpoint. Call this after every start.
    pub(crate) fn admit_scenario(&self) -> Result<RedisEndpoint, LiveError> {
        self.access.add_scenario_user(&mut self.connect()?)?;
        Ok(self.access.as_scenario(self.address()))
    }

    /// Kills the server with `SIGKILL`.
    pub fn crash(&mut self) {
        self.process.crash();
    }

    /// Restarts the server with the same port and data directory.
    pub fn restart(&mut self) -> Result<(), LiveError> {
        self.launch()
    }

    /// Empties the data directory. Panics if the server is running.
    pub fn delete_data(&self) -> Result<(), LiveError> {
        assert!(self.process.id().is_none(), "cannot delete the data of a running server");
        let to_error = LiveError::temp_file(&self.dir);
        fs::remove_dir_all(&self.dir).and_then(|()| fs::create_dir_all(&self.dir)).map_err(to_error)
    }

    fn launch(&mut self) -> Result<(), LiveError> {
        let mut command = self.program.command();
        command.args(["--port", &self.port.to_string(), "--bind", "127.0.0.1"]);
        command.args(["--save", "", "--daemonize", "no", "--protected-mode", "no", "--hz", "100"]);
        // Synchronize replicas through a file, because a diskless synchronization can start a second late.
        command.args(["--repl-diskless-sync", "no"]);
        // Replication must neither time out nor send pings when the clock jumps: use about 25 days and one day.
        command.args(["--repl-timeout", "2147483", "--repl-ping-replica-period", "86400"]);
        command.args(["--appendonly", if self.persistence == LivePersistence::AppendOnly { "yes" } else { "no" }]);
        command.args(self.access.configure(&self.dir)?).args(&self.extra_args);
        use_clock(&mut command, self.clock.as_ref());
        // On the virtual (frozen) clock, `make_expiry_exact` runs below, and needs `DEBUG`. Redis 6 has no option to
        // enable `DEBUG` and needs no adjustment, so it is skipped: `model` returns `None` for it.
        let is_frozen = self.clock.as_ref().is_some_and(ServerClock::is_frozen);
        let version_to_adjust = if is_frozen { self.program.model() } else { None };
        if version_to_adjust.is_some() {
            command.args(["--enable-debug-command", "local"]);
        }
        let endpoint = self.access.as_driver(self.address());
        self.process.launch(&mut command, |pid| is_ready(&endpoint, pid))?;
        match (&self.clock, self.process.id()) {
            (Some(clock), Some(pid)) if !clock.is_loaded_by(pid) => Err(messages::shim_not_loaded()),
            _ => version_to_adjust.map_or(Ok(()), |version| self.make_expiry_exact(version)),
        }
    }

    /// Ensures that only the virtual clock, which stands still between the driver's steps, decides when keys expire.
    fn make_expiry_exact(&self, version: Version) -> Result<(), LiveError> {
        let mut connection = self.connect()?;
        // Turn off background expiry: Redis 8 may delete a key in its last millisecond, while commands still see it.
        connection.query(&["DEBUG", "SET-ACTIVE-EXPIRE", "0"])?;
        // Valkey 9.1 and later derive the time from a processor counter, which the shim prevents only on x86-64.
        if matches!(version, Version::Valkey(major, minor) if (major, minor) >= (9, 1))
            && connection.info("server")?.text("monotonic_clock").is_some_and(|clock| !clock.starts_with("POSIX"))
        {
            return Err(messages::hardware_clock());
        }
        Ok(())
    }
}

/// Points `replica` at `address` and waits until a test write on `master` has replicated.
pub fn start_replication(replica: &RedisServer, address: SocketAddr, master: &RedisServer) -> Result<(), LiveError> {
    let port = address.port().to_string();
    replica.connect()?.command(&["REPLICAOF", "127.0.0.1", &port])?;
    let mut replica_connection = replica.connect()?;
    let mut master_connection = master.connect()?;
    master_connection.command(&["SET", "locklab-warm", "1"])?;
    wait_for("replica sync", || Ok(replica_connection.command(&["EXISTS", "locklab-warm"])? == Reply::Integer(1)))?;
    master_connection.command(&["DEL", "locklab-warm"])?;
    let (replicas, timeout_ms) = ("1", "1000");
    master_connection.command(&["WAIT", replicas, timeout_ms])?;
    Ok(())
}

/// Makes the server or Sentinel that `command` starts read its time from `clock`, if there is one.
pub(super) fn use_clock(command: &mut ProcessCommand, clock: Option<&ServerClock>) {
    let Some(clock) = clock else { return };
    command.envs(clock.environment());
    // Turn off jemalloc's background thread, whose timed sleeps become a busy loop if the shim holds the clock back.
    command.args(["--jemalloc-bg-thread", "no"]);
}

/// Returns whether the endpoint is served by this process and the server has finished loading its data.
pub(super) fn is_ready(endpoint: &RedisEndpoint, process_id: u32) -> bool {
    let Ok(mut connection) = endpoint.connect() else { return false };
    let is_ours = connection.info("server").is_ok_and(|info| info.number("process_id") == Some(process_id.into()));
    // While loading, Redis accepts `INFO` but rejects `PING`.
    is_ours && connection.query(&["PING"]).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn data_survives_a_crash_only_with_aof() {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
        for (persistence, loses_data, expected) in [
            (LivePersistence::Disabled, false, Reply::Nil),
            (LivePersistence::AppendOnly, false, Reply::bulk("A")),
            (LivePersistence::AppendOnly, true, Reply::Nil),
        ] {
            let data_dir = dir.path().join(format!("{persistence:?}-{loses_data}"));
            let mut server = RedisServer::start(&program, data_dir, persistence, Vec::new(), None).unwrap();
            let call = |server: &RedisServer, args: &[&str]| server.connect().unwrap().command(args).unwrap();
            assert_eq!(call(&server, &["SET", "lock", "A"]), Reply::ok());
            server.crash();
            if loses_data {
                server.delete_data().unwrap();
            }
            server.restart().unwrap();
            assert_eq!(call(&server, &["GET", "lock"]), expected, "{persistence:?}, lost: {loses_data}");
        }
    }
}
