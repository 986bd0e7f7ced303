//! Starts and controls a local PostgreSQL server.

use std::fs;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::os::unix::net::SocketAddr;
use std::path::{Path, PathBuf};

use locklab_core::servers::database::{DatabaseConfig, Isolation};
use locklab_core::tr;
use rustix::process::{Pid, Signal, kill_process};

use super::connection::PostgresConnection;
use super::endpoint::{PostgresEndpoint, SUPERUSER, USER};
use super::install::{find_bin_dir, unprivileged_command, unprivileged_user};
use crate::clock::shim::ServerClock;
use crate::deadline::IO_TIMEOUT;
use crate::error::LiveError;
use crate::process::server::ServerProcess;

/// A local server, running or crashed.
#[derive(Debug)]
pub struct PostgresServer {
    bin_dir: PathBuf,
    dir: PathBuf,
    endpoint: PostgresEndpoint,
    settings: DatabaseConfig,
    /// The control of the server's clock. Present only if the scenario has clock faults.
    clock: Option<ServerClock>,
    process: ServerProcess,
}

impl PostgresServer {
    /// Runs `initdb` in the directory and starts a server.
    pub fn start(
        dir: &Path,
        settings: DatabaseConfig,
        clock: Option<ServerClock>,
    ) -> Result<PostgresServer, LiveError> {
        let bin_dir = find_bin_dir()?;
        let data = dir.join("data");
        let endpoint = PostgresEndpoint { user: SUPERUSER, ..PostgresEndpoint::local(&data) };
        if SocketAddr::from_pathname(endpoint.socket()).is_err() {
            let cause =
                tr!("the path of its socket is too long: {path}", path = endpoint.socket().display().to_string());
            return Err(LiveError::unusable(&endpoint, cause, tr!("set TMPDIR to a shorter path")));
        }
        create_data_dir(dir).map_err(LiveError::temp_file(dir))?;
        let output = unprivileged_command(&bin_dir.join("initdb"))
            .args(["--auth=trust", "--username", SUPERUSER, "--no-sync", "--encoding=UTF8", "--locale=C", "--pgdata"])
            .arg(&data)
            .current_dir(dir)
            .output()
            .map_err(LiveError::spawn("initdb"))?;
        if !output.status.success() {
            let reason = format!("initdb: {}", String::from_utf8_lossy(&output.stderr).trim());
            return Err(LiveError::not_started("PostgreSQL", &reason));
        }
        let mut server = PostgresServer {
            bin_dir,
            dir: dir.to_owned(),
            endpoint,
            settings,
            clock,
            process: ServerProcess::new("PostgreSQL", dir.join("postgres.log")),
        };
        server.launch()?;
        server.drop_privileges()?;
        Ok(server)
    }

    /// Makes [`USER`] the only role that can log in. It cannot use files, programs or extensions.
    fn drop_privileges(&mut self) -> Result<(), LiveError> {
        PostgresConnection::open(&self.endpoint)?.rows(&format!(
            "CREATE ROLE {USER} LOGIN; GRANT CREATE ON SCHEMA public TO {USER}; ALTER ROLE {SUPERUSER} NOLOGIN"
        ))?;
        self.endpoint.user = USER;
        Ok(())
    }

    /// Starts the process and waits until it accepts connections.
    pub fn launch(&mut self) -> Result<(), LiveError> {
        let mut command = unprivileged_command(&self.bin_dir.join("postgres"));
        command.current_dir(&self.dir).arg("-D").arg(self.dir.join("data"));
        command.envs(self.clock.iter().flat_map(ServerClock::environment));
        command.args(["-p", &self.endpoint.port.to_string()]);
        let deadlock_timeout_ms = self.settings.deadlock_timeout.micros() / 1_000;
        for setting in [
            "listen_addresses=",
            // The server runs in its data directory.
            "unix_socket_directories=.",
            "fsync=off",
            "autovacuum=off",
            "shared_buffers=8MB",
            // POSIX shared memory would leak if the server is killed. Mapped files are removed with the directory.
            "dynamic_shared_memory_type=mmap",
            &format!("deadlock_timeout={deadlock_timeout_ms}"),
            match self.settings.level() {
                Isolation::ReadCommitted => "default_transaction_isolation=read committed",
                Isolation::RepeatableRead | Isolation::Snapshot => "default_transaction_isolation=repeatable read",
            },
        ] {
            command.args(["-c", setting]);
        }
        let endpoint = &self.endpoint;
        self.process.launch(&mut command, |_| PostgresConnection::open(endpoint).is_ok())
    }

    /// Sets the clock offset in microseconds.
    pub fn set_clock_offset(&self, offset: i64) {
        if let Some(clock) = &self.clock {
            clock.set_offset(offset);
        }
    }

    pub fn endpoint(&self) -> &PostgresEndpoint {
        &self.endpoint
    }

    pub fn process_id(&self) -> Option<u32> {
        self.process.id()
    }

    /// Stops the server without a checkpoint. Unlike `SIGKILL`, `SIGQUIT` also stops its child processes at once.
    pub fn crash(&mut self) {
        let process = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        if process.is_some_and(|process| kill_process(process, Signal::QUIT).is_ok()) {
            self.process.await_exit(IO_TIMEOUT);
        }
        self.process.crash();
    }
}

/// Creates `dir/data` for the server's user alone, and lets that user enter `dir`.
fn create_data_dir(dir: &Path) -> std::io::Result<()> {
    let data = dir.join("data");
    fs::DirBuilder::new().recursive(true).mode(0o700).create(&data)?;
    if let Some((user, group)) = unprivileged_user() {
        fs::set_permissions(dir, fs::Permissions::from_mode(0o711))?;
        std::os::unix::fs::chown(&data, Some(user), Some(group))?;
    }
    Ok(())
}
