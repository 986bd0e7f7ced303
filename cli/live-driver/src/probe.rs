//! Detects the installed servers, for `locklab doctor`.

use std::path::PathBuf;

use locklab_core::time::EPOCH;
use locklab_core::wire::Reply;

use crate::clock::{install_shim, shim_unavailable};
use crate::error::LiveError;
use crate::etcd::find_etcd;
use crate::postgres::install::find_bin_dir;
use crate::postgres::pooler::find_pgbouncer;
use crate::process::ports::free_port;
use crate::process::private_temp_dir;
use crate::redis::access::ServerAccess;
use crate::redis::server::{LivePersistence, RedisProgram, RedisServer};
use crate::zookeeper::ZooKeeperProgram;

/// The live-run capabilities of this machine.
#[derive(Debug)]
pub struct Capabilities {
    /// The path and version of `redis-server`.
    pub redis: Result<(PathBuf, String), LiveError>,
    /// The result of testing `redis-server` with the virtual clock.
    pub virtual_clock: Result<(), LiveError>,
    /// The directory of the PostgreSQL binaries.
    pub postgresql: Result<PathBuf, LiveError>,
    /// The PgBouncer version.
    pub pgbouncer: Result<String, LiveError>,
    /// The etcd version.
    pub etcd: Result<String, LiveError>,
    /// The ZooKeeper version.
    pub zookeeper: Result<String, LiveError>,
}

/// Locates each server, and briefly starts Redis to test the virtual clock.
pub fn probe() -> Capabilities {
    let program = RedisProgram::find();
    let virtual_clock = program.as_ref().map_err(LiveError::clone).and_then(try_virtual_clock);
    let redis = program.map(|program| (program.path().to_owned(), program.version().to_string()));
    let etcd = find_etcd().map(|(_, version)| version);
    let zookeeper = ZooKeeperProgram::find().map(|program| program.version());
    let postgresql = find_bin_dir();
    let pgbouncer = find_pgbouncer().map(|(_, version)| version);
    Capabilities { redis, virtual_clock, etcd, zookeeper, postgresql, pgbouncer }
}

/// Checks that a key's TTL follows the virtual clock up to and past its expiry.
fn try_virtual_clock(program: &RedisProgram) -> Result<(), LiveError> {
    let dir = private_temp_dir()?;
    let shim = install_shim(dir.path())?.ok_or_else(shim_unavailable)?;
    let clock = shim.clock("probe", EPOCH).map_err(LiveError::temp_file(&dir))?;
    let (access, persistence) = (ServerAccess::for_scenario(), LivePersistence::Disabled);
    let data = dir.path().join("probe");
    let server = RedisServer::start_on(free_port()?, access, program, data, persistence, Vec::new(), Some(clock))?;
    let mut connection = server.connect()?;
    connection.command(&["SET", "lock", "A", "PX", "30000"])?;
    // Both values are in milliseconds. `PTTL` returns -2 once the key is gone.
    for (elapsed, ttl) in [(0, 30_000), (29_998, 2), (30_000, 0), (30_001, -2)] {
        server.clock().expect("the server was started with a clock").freeze(EPOCH + elapsed * 1_000);
        let reply = connection.command(&["PTTL", "lock"])?;
        if reply != Reply::Integer(ttl) {
            let reason = format!(
                "this server does not follow the virtual clock: PTTL is {reply} instead of {ttl} after {elapsed} ms"
            );
            return Err(LiveError::internal(reason));
        }
    }
    Ok(())
}

#[cfg(all(test, virtual_clock))]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn redis_follows_the_virtual_clock_to_the_millisecond() {
        let capabilities = probe();
        capabilities.redis.expect("redis-server is installed: apt-get install redis-server");
        capabilities.virtual_clock.unwrap();
    }
}
