//! The addresses at which the user's program finds the servers of a run.
//!
//! With a single Redis, a program gets one address, which follows the master. With Sentinel or Cluster it chooses the
//! server itself, so each server has its own address. The addresses of the three Sentinels come last.

use std::ffi::OsString;
use std::net::SocketAddr;

use locklab_core::scenario::FailoverMode;
use locklab_core::simulator::{Plan, Route};
use locklab_core::wire::NodeId;

use crate::error::LiveError;
use crate::net::forward::Listener;
use crate::redis::access::ServerAccess;
use crate::redis::deployment::LiveDeployment;
use crate::redis::deployment::sentinel::MASTER_NAME;
use crate::redis::endpoint::RedisEndpoint;
use crate::redis::server_group::ServerGroup;
use crate::resp::ports::PortMap;

/// The data nodes by id, followed by any Sentinels.
#[derive(Debug)]
pub struct AdapterServers {
    /// Where each server listens.
    addresses: Vec<SocketAddr>,
    access: ServerAccess,
    /// The port under which each server is known to the other servers. Empty without Sentinels or a cluster.
    announced: Vec<u16>,
    failover: FailoverMode,
    /// The one node id that the simulator uses for all Sentinels. It is also the index of their first address.
    sentinels: Option<NodeId>,
    /// The indices of the addresses that the program is told about.
    seeds: Vec<usize>,
}

impl AdapterServers {
    pub fn new(plan: &Plan, group: &ServerGroup) -> Result<AdapterServers, LiveError> {
        let nodes = group.nodes.iter().map(|node| Ok(node.process().address()));
        let mut addresses = nodes.collect::<Result<Vec<_>, LiveError>>()?;
        let announced = group.deployment.as_ref().map(LiveDeployment::announced_ports).unwrap_or_default();
        let sentinels = announced.iter().skip(addresses.len()).map(|port| SocketAddr::from(([127, 0, 0, 1], *port)));
        addresses.extend(sentinels);
        let seeds = match plan.sentinels() {
            Some(first) => (usize::from(first.0)..addresses.len()).collect(),
            None if plan.replication.is_cluster() => {
                (0..plan.replication.shards).map(|shard| usize::from(plan.first_master(shard).0)).collect()
            }
            None => (0..plan.params[0].nodes.len()).collect(),
        };
        Ok(AdapterServers {
            addresses,
            access: group.access.clone(),
            announced,
            failover: plan.replication.failover,
            sentinels: plan.sentinels(),
            seeds,
        })
    }

    /// Returns the environment variables that tell a program where to connect. `addresses` are either those of its
    /// proxy, or those of the [login relays](Self::open_login_relays).
    pub fn environment(&self, addresses: &[SocketAddr]) -> Vec<(&'static str, OsString)> {
        let urls: Vec<String> = self.seeds.iter().map(|index| format!("redis://{}", addresses[*index])).collect();
        let mut variables = vec![("REDIS_URL", urls[0].clone().into()), ("REDIS_URLS", urls.join(",").into())];
        if self.sentinels.is_some() {
            variables.push(("REDIS_SENTINEL_MASTER", MASTER_NAME.into()));
        }
        let topology = match self.failover {
            FailoverMode::Manual => "standalone",
            FailoverMode::Sentinel => "sentinel",
            FailoverMode::Cluster => "cluster",
        };
        variables.push(("REDIS_TOPOLOGY", topology.into()));
        variables
    }

    /// Opens a port for each server, for a program that bypasses the proxy. The announced data ports then lead there.
    pub fn open_login_relays(&self, group: &ServerGroup) -> Result<Vec<Listener>, LiveError> {
        let relays = self.addresses.iter().map(|server| self.access.open_login_relay(*server));
        let relays = relays.collect::<Result<Vec<_>, _>>()?;
        if let Some(deployment) = &group.deployment {
            for (id, relay) in (0..).map(NodeId).zip(&relays[..group.nodes.len()]) {
                deployment.route_clients(id, relay.address());
            }
        }
        Ok(relays)
    }

    /// Maps each server's announced port to the corresponding port of a proxy that listens on `addresses`.
    pub fn port_map(&self, addresses: &[SocketAddr]) -> PortMap {
        PortMap::new(self.announced.iter().copied().zip(addresses.iter().map(SocketAddr::port)))
    }

    /// Returns one route per address. The simulator has one route for all Sentinels, so that route is repeated.
    pub fn routes(&self, mut routes: Vec<Route>) -> Vec<Route> {
        if self.sentinels.is_some()
            && let Some(&last) = routes.last()
        {
            routes.resize(self.addresses.len(), last);
        }
        routes
    }

    /// Returns the routes before the run starts.
    pub fn initial_routes(&self) -> Vec<Route> {
        // Without Sentinels or a cluster, a replica has no address of its own in the program.
        let count = if self.failover == FailoverMode::Manual { self.seeds.len() } else { self.addresses.len() };
        let node = |address: usize| match self.sentinels {
            Some(sentinels) if self.is_sentinel(address) => sentinels,
            _ => NodeId(address as u8),
        };
        (0..count).map(node).map(Route::Open).collect()
    }

    /// Returns whether the address with this index is a Sentinel's.
    pub fn is_sentinel(&self, address: usize) -> bool {
        self.sentinels.is_some_and(|first| address >= usize::from(first.0))
    }

    /// Returns the server behind the address with this index, whose route leads to `node`.
    pub fn endpoint(&self, address: usize, node: NodeId) -> RedisEndpoint {
        self.access.as_client(self.addresses[if self.is_sentinel(address) { address } else { usize::from(node.0) }])
    }
}
