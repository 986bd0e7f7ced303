//! Three local Sentinels with a quorum of two.
//!
//! `down_after` is Sentinel's `down-after-milliseconds`: how long a master may be silent before it counts as failed.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use locklab_core::time::Span;

use crate::clock::shim::ServerClock;
use crate::deadline::wait_for;
use crate::error::LiveError;
use crate::process::ports::free_port;
use crate::process::server::ServerProcess;
use crate::redis::access::ServerAccess;
use crate::redis::connection::{Info, RedisConnection, items};
use crate::redis::server::{RedisProgram, is_ready, use_clock};

/// The name under which the master is monitored. It is the one in Redis's own `sentinel.conf`.
pub const MASTER_NAME: &str = "mymaster";

/// The number of Sentinels.
pub const COUNT: usize = 3;

/// How much longer than `down_after` each Sentinel waits. All three share a clock, so with equal timeouts each could
/// vote for itself, which would postpone the failover by twice the failover timeout. Instead, the first two form the
/// quorum and stand for election, and the vote of the third always gives one of them a majority.
const EXTRA_DOWN_AFTER: [Span; COUNT] = [Span::ZERO, Span::ZERO, Span::from_secs(2)];

/// How often a Sentinel sends `INFO`. With the default of 10 s, it would demote a former master up to that much later.
const INFO_PERIOD_MS: &str = "500";
/// How often a Sentinel sends `PING`, and how long it waits between two attempts to connect. After a failover, the wait
/// that began with the old master applies to the new one. With the default of 1 s, it can outlast a short `down_after`
/// and cause a second failover. It must not be much shorter: a replica that is silent for five periods is not promoted.
const PING_PERIOD_MS: &str = "300";
/// How long a Sentinel keeps an idle Pub/Sub connection to a server before it reconnects. This is one day, because
/// [`configure_server`] blocks the hello messages, so that connection is always idle.
const RECONNECT_PERIOD_MS: &str = "86400000";

/// Sentinel processes, running or crashed. Killed on drop.
#[derive(Debug)]
pub struct Sentinels {
    program: RedisProgram,
    access: ServerAccess,
    /// The clock that the three processes share, or `None` if they use the system clock.
    pub clock: Option<ServerClock>,
    pub ports: [u16; COUNT],
    /// Each process with its configuration file.
    processes: Vec<(ServerProcess, PathBuf)>,
    /// Empty while the Sentinels are down.
    connections: Vec<RedisConnection>,
}

impl Sentinels {
    /// Starts the Sentinels of the master on `master_port`, and waits until they are able to fail over.
    pub fn start(
        program: &RedisProgram,
        dir: &Path,
        master_port: u16,
        down_after: Span,
        clock: Option<ServerClock>,
        access: &ServerAccess,
    ) -> Result<Sentinels, LiveError> {
        let ports = [free_port()?, free_port()?, free_port()?];
        let mut processes = Vec::new();
        for (index, port) in ports.into_iter().enumerate() {
            let file = dir.join(format!("sentinel-{index}.conf"));
            let down_after_ms = (down_after + EXTRA_DOWN_AFTER[index]).as_millis();
            let text = configuration(port, ports, master_port, down_after_ms, access);
            fs::write(&file, text).map_err(LiveError::temp_file(&file))?;
            processes.push((ServerProcess::new("redis-server --sentinel", file.with_extension("log")), file));
        }
        let (program, access) = (program.clone(), access.clone());
        let mut sentinels = Sentinels { program, access, clock, ports, processes, connections: Vec::new() };
        sentinels.launch()?;
        for connection in &mut sentinels.connections {
            wait_for("replica discovery by Sentinel", || {
                let reply = connection.query(&["SENTINEL", "REPLICAS", MASTER_NAME])?;
                let mut replicas = items(&reply).iter().map(Info::from_pairs);
                Ok(!items(&reply).is_empty() && replicas.all(|info| info.text("master-link-status") == Some("ok")))
            })?;
        }
        Ok(sentinels)
    }

    /// Starts or restarts the processes. They keep their state in their configuration files.
    pub fn launch(&mut self) -> Result<(), LiveError> {
        for ((process, file), port) in self.processes.iter_mut().zip(self.ports) {
            let mut command = self.program.command();
            use_clock(command.arg(&*file).arg("--sentinel"), self.clock.as_ref());
            let endpoint = self.access.as_driver(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
            process.launch(&mut command, |pid| is_ready(&endpoint, pid))?;
            let mut connection = endpoint.connect()?;
            connection.query(&["SENTINEL", "DEBUG", "INFO-PERIOD", INFO_PERIOD_MS])?;
            connection.query(&["SENTINEL", "DEBUG", "PING-PERIOD", PING_PERIOD_MS])?;
            connection.query(&["SENTINEL", "DEBUG", "MIN-LINK-RECONNECT-PERIOD", RECONNECT_PERIOD_MS])?;
            self.connections.push(connection);
        }
        Ok(())
    }

    /// Kills all Sentinels with `SIGKILL`.
    pub fn crash(&mut self) {
        self.connections.clear();
        self.processes.iter_mut().for_each(|(process, _)| process.crash());
    }

    pub fn process_ids(&self) -> impl Iterator<Item = u32> {
        self.processes.iter().filter_map(|(process, _)| process.id())
    }

    /// Returns the ports of the masters that are objectively down (ODOWN).
    pub fn failed_ports(&mut self) -> Result<Vec<u16>, LiveError> {
        let mut ports = Vec::new();
        for connection in &mut self.connections {
            let master = Info::from_pairs(&connection.query(&["SENTINEL", "MASTER", MASTER_NAME])?);
            if master.text("flags").is_some_and(|flags| flags.contains("o_down")) {
                ports.extend(master.text("port").and_then(|port| port.parse::<u16>().ok()));
            }
        }
        Ok(ports)
    }
}

/// Writes the Sentinels' ACL user to `dir`, and returns the arguments of a monitored server whose data directory is
/// directly below `dir`. The user lacks `PUBLISH`, because the Sentinels' hello messages would otherwise enter the
/// replication stream. They also exchange them directly.
pub fn configure_server(dir: &Path, access: &ServerAccess) -> Result<&'static str, LiveError> {
    let text = format!("user sentinel on >{} ~* &* +@all -publish\n", access.password());
    fs::write(dir.join("sentinel-user.conf"), text).map_err(LiveError::temp_file(dir))?;
    Ok("--include ../sentinel-user.conf")
}

/// Renders one Sentinel's configuration file. A Sentinel's id is its port, padded to the required 40 characters.
/// A Sentinel sends `CLIENT KILL` to a server that it reconfigures, which would also close the driver's connection. So
/// `CLIENT` is renamed to the harmless `EXISTS`, and the simulator disconnects the server's clients instead.
/// `SUBSCRIBE` is renamed too, or a scenario could publish a hello message that makes a Sentinel connect anywhere.
fn configuration(
    port: u16,
    all_ports: [u16; COUNT],
    master_port: u16,
    down_after_ms: u64,
    access: &ServerAccess,
) -> String {
    let peers = all_ports.into_iter().filter(|peer| *peer != port);
    let peers: String =
        peers.map(|peer| format!("sentinel known-sentinel {MASTER_NAME} 127.0.0.1 {peer} {peer:040}\n")).collect();
    let password = access.password();
    format!(
        "port {port}\n\
         bind 127.0.0.1\n\
         sentinel myid {port:040}\n\
         sentinel monitor {MASTER_NAME} 127.0.0.1 {master_port} 2\n\
         sentinel down-after-milliseconds {MASTER_NAME} {down_after_ms}\n\
         sentinel failover-timeout {MASTER_NAME} 3000\n\
         sentinel parallel-syncs {MASTER_NAME} 5\n\
         sentinel auth-user {MASTER_NAME} sentinel\n\
         sentinel auth-pass {MASTER_NAME} {password}\n\
         sentinel rename-command {MASTER_NAME} CLIENT EXISTS\n\
         sentinel rename-command {MASTER_NAME} SUBSCRIBE EXISTS\n\
         requirepass {password}\n\
         {peers}"
    )
}
