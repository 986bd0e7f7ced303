//! Starts and controls a local PostgreSQL server.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use locklab_core::servers::database::Settings;
use rustix::process::{Pid, Signal, kill_process};

use super::connection::Connection;
use super::endpoint::Login;
use super::install::{as_user, other_user, programs};
use crate::clock::shim::ServerClock;
use crate::deadline::PATIENCE;
use crate::error::{LiveError, SystemOperation};
use crate::process::ports::free_port;
use crate::process::server::ServerProcess;

pub const NOT_INSTALLED: LiveError = LiveError::NotInstalled { server: "PostgreSQL", packages: "postgresql" };

/// A local server, running or crashed.
#[derive(Debug)]
pub struct OwnServer {
    programs: PathBuf,
    dir: PathBuf,
    port: u16,
    login: Login,
    settings: Settings,
    /// Present only if the scenario has clock faults.
    clock: Option<ServerClock>,
    process: ServerProcess,
}

impl OwnServer {
    /// Runs `initdb` in the directory and starts a server.
    pub fn start(dir: &Path, settings: Settings, clock: Option<ServerClock>) -> Result<OwnServer, LiveError> {
        let programs = programs().ok_or(NOT_INSTALLED)?;
        let data = dir.join("data");
        prepare(dir).map_err(LiveError::temp_file(dir))?;
        let made = as_user(&programs.join("initdb"))
            .args(["--auth=trust", "--username=locklab", "--no-sync", "--encoding=UTF8", "--locale=C", "--pgdata"])
            .arg(&data)
            .current_dir(dir)
            .output()
            .map_err(LiveError::system(SystemOperation::Spawn("initdb")))?;
        if !made.status.success() {
            let reason = format!("initdb: {}", String::from_utf8_lossy(&made.stderr).trim());
            return Err(LiveError::NotStarted { server: "PostgreSQL", reason });
        }
        let port = free_port()?;
        let mut server = OwnServer {
            programs,
            dir: dir.to_owned(),
            port,
            login: Login::own(port),
            settings,
            clock,
            process: ServerProcess::new("PostgreSQL", dir.join("postgres.log")),
        };
        server.launch()?;
        Ok(server)
    }

    /// Starts the process and waits until it accepts connections.
    pub fn launch(&mut self) -> Result<(), LiveError> {
        let mut command = as_user(&self.programs.join("postgres"));
        command.current_dir(&self.dir).arg("-D").arg(self.dir.join("data"));
        command.envs(self.clock.iter().flat_map(ServerClock::environment));
        command.args(["-p", &self.port.to_string(), "-h", "127.0.0.1"]);
        let deadlock = self.settings.deadlock_timeout.micros() / 1_000;
        for setting in [
            "unix_socket_directories=",
            "fsync=off",
            "autovacuum=off",
            "shared_buffers=8MB",
            // POSIX shared memory would leak if the server is killed. Mapped files are removed with the directory.
            "dynamic_shared_memory_type=mmap",
            &format!("deadlock_timeout={deadlock}"),
        ] {
            command.args(["-c", setting]);
        }
        let login = &self.login;
        self.process.launch(&mut command, |_| Connection::open(login).is_ok())
    }

    /// Sets the clock offset in microseconds.
    pub fn set_clock(&self, error: i64) {
        if let Some(clock) = &self.clock {
            clock.set_offset(error);
        }
    }

    pub fn login(&self) -> &Login {
        &self.login
    }

    pub fn process_id(&self) -> Option<u32> {
        self.process.id()
    }

    /// Stops the server without a checkpoint. Unlike `SIGKILL`, `SIGQUIT` also stops its backends immediately.
    pub fn crash(&mut self) {
        let process = self.process.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        if process.is_some_and(|process| kill_process(process, Signal::QUIT).is_ok()) {
            self.process.await_end(PATIENCE);
        }
        self.process.crash();
    }
}

/// Creates a data directory that the server's user can write to.
fn prepare(dir: &Path) -> std::io::Result<()> {
    let data = dir.join("data");
    fs::create_dir_all(&data)?;
    if let Some((user, group)) = other_user() {
        fs::set_permissions(dir, fs::Permissions::from_mode(0o711))?;
        std::os::unix::fs::chown(&data, Some(user), Some(group))?;
    }
    Ok(())
}
//@ OwnServer PostgresServer, programs bin_dir, login endpoint, made output, set_clock set_clock_offset, error offset, prepare create_data_dir
