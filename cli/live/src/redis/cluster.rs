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
use crate::clock::source::{Clock, Pace};
use crate::clock::{epoch, immovable, install, moves_clocks};
use crate::error::LiveError;
use crate::process::supervisor::{Belonging, Supervisor};

/// Running servers with replication established. Unrelated to Redis Cluster.
#[derive(Debug)]
pub struct Stage {
    pub nodes: Vec<Node>,
    pub pace: Pace,
    /// For example, `redis 7.0.15`.
    pub servers: String,
}

impl Stage {
    /// Starts a plan's servers in a temporary directory.
    pub fn set(plan: &Plan, clock: Clock, supervisor: &mut Supervisor) -> Result<Stage, LiveError> {
        let redis = RedisProgram::find()?;
        let dir = supervisor.create_temp_dir()?;
        let shim = install(&dir)?;
        let pace = match clock {
            Clock::Virtual => Pace::Virtual { epoch: epoch(plan) },
            Clock::Wall { .. } => Pace::wall(),
        };
        if shim.is_none() && (clock == Clock::Virtual || moves_clocks(plan)) {
            return Err(immovable());
        }
        let mut nodes = start(&redis, &dir, plan, shim.as_ref(), &pace)?;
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

fn start(
    redis: &RedisProgram,
    dir: &Path,
    plan: &Plan,
    shim: Option<&Shim>,
    pace: &Pace,
) -> Result<Vec<Node>, LiveError> {
    let restarts = plan.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Down { restart: Some(_), .. }));
    let persistence = if restarts { Persistence::AppendOnly } else { Persistence::Nothing };
    let servers = plan.nodes.iter().enumerate().map(|(index, server)| {
        let name = format!("node-{index}");
        let error = server.clock.error(Time::START);
        let clock = shim.map(|shim| create_clock(shim, &name, pace, error)).transpose();
        let clock = clock.map_err(LiveError::temp_file(dir))?;
        Node::own(RedisServer::start(redis, dir.join(&name), persistence, Vec::new(), clock)?, pace)
    });
    servers.collect()
}

/// Creates a server's clock with an initial offset in microseconds.
fn create_clock(shim: &Shim, name: &str, pace: &Pace, error: i64) -> io::Result<ServerClock> {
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
//@ Stage Cluster, pace time_source, Stage.servers version, set launch, start start_nodes, error offset, replicate connect_replicas
