//! The servers of a run's own.

use std::env;
use std::io;
use std::path::{Path, PathBuf};

use locklab_core::history::NodeRole;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::redis::Memory;
use locklab_core::sim::Plan;
use locklab_core::time::Time;
use locklab_core::wire::NodeId;

use super::node::Node;
use super::server::{Persistence, RedisProgram, RedisServer};
use crate::clock::shim::{ServerClock, Shim};
use crate::clock::source::{Clock, Pace};
use crate::clock::{epoch, immovable, install, moves_clocks, no_clock};
use crate::error::LiveError;
use crate::process::supervisor::{Belonging, Supervisor};

/// Servers that are up, replicas following their master, ready for the run to begin.
#[derive(Debug)]
pub struct Stage {
    /// The servers.
    pub nodes: Vec<Node>,
    /// Where time comes from.
    pub pace: Pace,
    /// What the servers are, such as `redis 7.0.15`.
    pub servers: String,
}

impl Stage {
    /// Starts a plan's servers in a folder of the run's own.
    pub fn set(plan: &Plan, clock: Clock, supervisor: &mut Supervisor) -> Result<Stage, LiveError> {
        let redis = RedisProgram::find()?;
        let folder = folder(supervisor)?;
        let shim = install(&folder)?;
        let pace = match clock {
            Clock::Virtual => Pace::Virtual { epoch: epoch(plan) },
            Clock::Wall { .. } => Pace::wall(),
        };
        if shim.is_none() && (clock == Clock::Virtual || moves_clocks(plan)) {
            return Err(immovable());
        }
        let mut nodes = start(&redis, &folder, plan, shim.as_ref(), &pace)?;
        for id in nodes.iter().filter_map(Node::process_id) {
            supervisor.entrust(&Belonging::process(id))?;
        }
        replicate(plan, &mut nodes)?;
        if plan.redis_settings.memory == Memory::Full {
            for node in &mut nodes {
                node.command(&["CONFIG", "SET", "maxmemory", "1"])?;
            }
        }
        Ok(Stage { nodes, pace, servers: redis.version()? })
    }
}

/// A temporary folder of the run's own.
pub fn folder(supervisor: &mut Supervisor) -> Result<PathBuf, LiveError> {
    let folder = tempfile::Builder::new().prefix("locklab-").tempdir();
    let folder =
        folder.map_err(LiveError::temporary("create a folder in", "创建文件夹，位置：", env::temp_dir()))?.keep();
    supervisor.entrust(&Belonging::Folder(folder.clone()))?;
    Ok(folder)
}

fn start(
    redis: &RedisProgram,
    folder: &Path,
    plan: &Plan,
    shim: Option<&Shim>,
    pace: &Pace,
) -> Result<Vec<Node>, LiveError> {
    let restarts = plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Down { restart: Some(_), .. }));
    let persistence = if restarts { Persistence::AppendOnly } else { Persistence::Nothing };
    let servers = plan.nodes.iter().enumerate().map(|(index, server)| {
        let name = format!("node-{index}");
        let error = server.clock.error(Time::START);
        let clock = shim.map(|shim| clock(shim, &name, pace, error)).transpose();
        let clock = clock.map_err(no_clock(folder))?;
        Node::own(RedisServer::start(redis, folder.join(&name), persistence, Vec::new(), clock)?, pace)
    });
    servers.collect()
}

/// A server's clock as it is at the start: `error` microseconds ahead.
fn clock(shim: &Shim, name: &str, pace: &Pace, error: i64) -> io::Result<ServerClock> {
    match pace {
        Pace::Virtual { epoch } => shim.clock(name, epoch + error),
        Pace::Wall { .. } => {
            let clock = shim.clock(name, 0)?;
            clock.set_offset(error);
            clock.run();
            Ok(clock)
        }
    }
}

fn replicate(plan: &Plan, nodes: &mut [Node]) -> Result<(), LiveError> {
    let Some((master, others)) = nodes.split_first_mut() else { return Ok(()) };
    if !plan.is_replicated {
        return Ok(());
    }
    master.count_from(0)?;
    let roles = plan.header.nodes.iter().skip(1).map(|info| info.role);
    for (replica, _) in others.iter_mut().zip(roles).filter(|(_, role)| *role == NodeRole::Replica) {
        replica.follow(NodeId(0), master)?;
    }
    Ok(())
}
