//! Starts the local Redis servers of a run.

use std::io;
use std::path::Path;

use locklab_core::history::NodeRole;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::redis::Memory;
use locklab_core::sim::Plan;
use locklab_core::time::Time;
use locklab_core::wire::NodeId;

use super::node::Node;
use super::server::{Persistence, RedisProgram, RedisServer};
use crate::clock::shim::{ServerClock, Shim};
use crate::clock::source::{Clock, ClockSource};
use crate::clock::{epoch, has_clock_faults, install_shim, shim_unavailable};
use crate::error::LiveError;
use crate::process::supervisor::{CleanupItem, Supervisor};

/// Running servers with replication established. Unrelated to Redis Cluster.
#[derive(Debug)]
pub struct ServerGroup {
    pub nodes: Vec<Node>,
    pub clock_source: ClockSource,
    /// For example, `redis 7.0.15`.
    pub version: String,
}

impl ServerGroup {
    /// Starts a plan's servers in a temporary directory.
    pub fn launch(
        binary: Option<&Path>,
        plan: &Plan,
        clock: Clock,
        supervisor: &mut Supervisor,
    ) -> Result<ServerGroup, LiveError> {
        let redis = RedisProgram::select(binary)?;
        let dir = supervisor.create_temp_dir()?;
        let shim = install_shim(&dir)?;
        let clock_source = match clock {
            Clock::Virtual => ClockSource::Virtual { epoch: epoch(plan) },
            Clock::Wall { .. } => ClockSource::wall(),
        };
        if shim.is_none() && (clock == Clock::Virtual || has_clock_faults(plan)) {
            return Err(shim_unavailable());
        }
        let mut nodes = start_nodes(&redis, &dir, plan, shim.as_ref(), &clock_source)?;
        for id in nodes.iter().filter_map(Node::process_id) {
            supervisor.register(&CleanupItem::process(id))?;
        }
        connect_replicas(plan, &mut nodes)?;
        if plan.redis_settings.memory == Memory::Full {
            for node in &mut nodes {
                node.command(&["CONFIG", "SET", "maxmemory", "1"])?;
            }
        }
        Ok(ServerGroup { nodes, clock_source, version: redis.version()? })
    }
}

fn start_nodes(
    redis: &RedisProgram,
    dir: &Path,
    plan: &Plan,
    shim: Option<&Shim>,
    clock_source: &ClockSource,
) -> Result<Vec<Node>, LiveError> {
    let restarts = plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Down { restart: Some(_), .. }));
    let persistence = if restarts { Persistence::AppendOnly } else { Persistence::Disabled };
    let servers = plan.nodes.iter().enumerate().map(|(index, server)| {
        let name = format!("node-{index}");
        let offset = server.clock.error(Time::START);
        let clock = shim.map(|shim| create_clock(shim, &name, clock_source, offset)).transpose();
        let clock = clock.map_err(LiveError::temp_file(dir))?;
        Node::local(RedisServer::start(redis, dir.join(&name), persistence, Vec::new(), clock)?, clock_source)
    });
    servers.collect()
}

/// Creates a server's clock with an initial offset in microseconds.
fn create_clock(shim: &Shim, name: &str, clock_source: &ClockSource, offset: i64) -> io::Result<ServerClock> {
    match clock_source {
        ClockSource::Virtual { epoch } => shim.clock(name, epoch + offset),
        ClockSource::Wall { .. } => {
            let clock = shim.clock(name, 0)?;
            clock.set_offset(offset);
            clock.unfreeze();
            Ok(clock)
        }
    }
}

fn connect_replicas(plan: &Plan, nodes: &mut [Node]) -> Result<(), LiveError> {
    let Some((master, others)) = nodes.split_first_mut() else { return Ok(()) };
    if !plan.is_replicated {
        return Ok(());
    }
    master.rebase_offset(0)?;
    let roles = plan.header.nodes.iter().skip(1).map(|info| info.role);
    for (replica, _) in others.iter_mut().zip(roles).filter(|(_, role)| *role == NodeRole::Replica) {
        replica.replicate_from(NodeId(0), master)?;
    }
    Ok(())
}
