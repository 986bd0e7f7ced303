//! The Redis servers that a run starts.
//!
//! The *shim* is the preloaded library through which the driver sets a local server's clock.

use std::io;
use std::path::Path;

use locklab_core::scenario::FaultKind;
use locklab_core::servers::redis::MemoryUsage;
use locklab_core::simulator::Plan;
use locklab_core::time::{EPOCH, Time};
use locklab_core::wire::NodeId;

use super::access::ServerAccess;
use super::deployment::sentinel::Sentinels;
use super::deployment::{CLUSTER_HEAD_START, LiveDeployment};
use super::node::Node;
use super::observer::ObservedKeys;
use super::server::{LivePersistence, RedisProgram, RedisServer};
use crate::clock::shim::{ServerClock, Shim};
use crate::clock::source::ClockSource;
use crate::clock::{has_clock_faults, install_shim, shim_unavailable};
use crate::error::LiveError;
use crate::process::ports::free_port;

/// Running servers with replication established.
#[derive(Debug)]
pub struct ServerGroup {
    pub nodes: Vec<Node>,
    /// The network, clocks and Sentinels of local servers that fail over by themselves (Sentinel or Cluster).
    pub deployment: Option<LiveDeployment>,
    pub access: ServerAccess,
}

impl ServerGroup {
    /// Starts a plan's servers in `dir`, which must be private.
    pub fn launch(
        redis: &RedisProgram,
        dir: &Path,
        plan: &Plan,
        clock: &ClockSource,
        access: &ServerAccess,
    ) -> Result<ServerGroup, LiveError> {
        let shim = install_shim(dir)?;
        if shim.is_none() && (matches!(clock, ClockSource::Virtual) || has_clock_faults(plan)) {
            return Err(shim_unavailable());
        }
        let mut deployment = plan.replication.is_automatic().then(|| LiveDeployment::new(plan, clock)).transpose()?;
        let mut nodes = start_nodes(redis, dir, plan, shim.as_ref(), clock, deployment.as_ref(), access)?;
        connect_replicas(plan, &mut nodes, deployment.as_ref())?;
        if let (Some(deployment), Some(_)) = (&mut deployment, plan.sentinels()) {
            deployment.start_sentinels(redis, dir, shim.as_ref(), access)?;
        }
        if plan.redis_settings.memory == MemoryUsage::Full {
            for node in &mut nodes {
                // With a limit of one byte, every write that allocates fails.
                node.command(&["CONFIG", "SET", "maxmemory", "1"])?;
            }
        }
        Ok(ServerGroup { nodes, deployment, access: access.clone() })
    }

    /// Returns the process ids of the local servers and Sentinels.
    pub fn process_ids(&self) -> impl Iterator<Item = u32> {
        let sentinels = self.deployment.iter().flat_map(|deployment| &deployment.sentinels);
        self.nodes.iter().filter_map(Node::process_id).chain(sentinels.flat_map(Sentinels::process_ids))
    }
}

fn start_nodes(
    redis: &RedisProgram,
    dir: &Path,
    plan: &Plan,
    shim: Option<&Shim>,
    clock_source: &ClockSource,
    deployment: Option<&LiveDeployment>,
    access: &ServerAccess,
) -> Result<Vec<Node>, LiveError> {
    // Writing the AOF makes a restart slow, so it is only enabled if some restart needs the data.
    let needs_data_after_restart = plan
        .faults
        .iter()
        .any(|fault| matches!(fault.kind, FaultKind::Down { restart: Some(_), data_kept: None | Some(true), .. }));
    let persistence = if needs_data_after_restart { LivePersistence::AppendOnly } else { LivePersistence::Disabled };
    // One node of the plan stands for the Sentinels, which are started separately.
    let servers = (0..).map(NodeId).zip(&plan.nodes).filter(|(id, _)| Some(*id) != plan.sentinels());
    let servers = servers.map(|(id, server)| {
        let name = format!("node-{}", id.0);
        let offset = server.clock.offset_at(Time::START);
        let clock = shim.map(|shim| create_clock(shim, &name, clock_source, offset)).transpose();
        let clock = clock.map_err(LiveError::temp_file(dir))?;
        if plan.replication.is_cluster()
            && let Some(clock) = &clock
        {
            clock.set_offset(-CLUSTER_HEAD_START);
        }
        let mut args = deployment.map_or(Ok(Vec::new()), |deployment| deployment.configure(dir, id, access))?;
        // Only database 0 is observed, so a lock must not be able to select another.
        args.extend(["--databases", "1"].map(String::from));
        let scope = if plan.replication.is_cluster() { ObservedKeys::ClusterNode } else { ObservedKeys::All };
        let dir = dir.join(&name);
        let server = RedisServer::start_on(free_port()?, access.clone(), redis, dir, persistence, args, clock)?;
        Node::new(server, scope, clock_source)
    });
    servers.collect()
}

/// Creates a server's clock with an initial offset in microseconds.
fn create_clock(shim: &Shim, name: &str, clock_source: &ClockSource, offset: i64) -> io::Result<ServerClock> {
    match clock_source {
        ClockSource::Virtual => shim.clock(name, EPOCH + offset),
        ClockSource::Wall { .. } => {
            let clock = shim.clock(name, 0)?;
            clock.set_offset(offset);
            clock.unfreeze();
            Ok(clock)
        }
    }
}

/// Makes each replica replicate its master, which precedes it in `nodes`. A master's replication offset starts at 0.
fn connect_replicas(plan: &Plan, nodes: &mut [Node], deployment: Option<&LiveDeployment>) -> Result<(), LiveError> {
    for id in (0..).map(NodeId).take(nodes.len()) {
        let (earlier, rest) = nodes.split_at_mut(usize::from(id.0));
        let node = &mut rest[0];
        if let Some(deployment) = deployment {
            deployment.warm_up(node)?;
            deployment.join(id, node)?;
        }
        match plan.first_master_of(id) {
            Some(master) => {
                let route = deployment.map(|deployment| deployment.replication_route(id, master));
                node.replicate_from(master, &mut earlier[usize::from(master.0)], route)?;
            }
            None if plan.is_replicated => node.rebase_offset(0)?,
            None => {}
        }
    }
    Ok(())
}
