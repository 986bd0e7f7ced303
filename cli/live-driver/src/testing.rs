//! Temporary servers for this crate's tests and the CLI's end-to-end tests. All functions panic on failure.
//!
//! They stand for a user's own servers, so their password is removed once they have started.

use std::io::{self, Read};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::thread;

use locklab_core::time::Span;
use tempfile::TempDir;

use crate::deadline::{IO_TIMEOUT, wait_for};
pub use crate::process::ports::free_port;
use crate::redis::access::ServerAccess;
use crate::redis::connection::RedisConnection;
use crate::redis::deployment::cluster::{self, Ports};
use crate::redis::deployment::sentinel::{self, Sentinels};
use crate::redis::server::{LivePersistence, RedisProgram, RedisServer, start_replication};
pub use crate::resp::connection::RespConnection;

/// Starts a server that calls `respond` after each connection's first read. Returns its loopback port.
pub fn fake_server(respond: impl Fn(&mut TcpStream) -> io::Result<()> + Send + Clone + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let respond = respond.clone();
            thread::spawn(move || {
                stream.read(&mut [0; 4096]).and_then(|_| respond(&mut stream))?;
                // Keep the connection open until the client closes it.
                io::copy(&mut stream, &mut io::sink())
            });
        }
    });
    port
}

/// A `redis-server` without persistence. Killed on drop.
pub struct TestRedis {
    server: RedisServer,
    _dir: TempDir,
}

impl TestRedis {
    /// Starts a server with a single database, like the model, and Redis's default timer frequency (`hz`).
    pub fn start() -> TestRedis {
        TestRedis::with_binary(None)
    }

    /// Like [`TestRedis::start`], optionally with another `redis-server` or `valkey-server`.
    pub fn with_binary(binary: Option<&Path>) -> TestRedis {
        TestRedis::launch(binary, &[])
    }

    /// Like [`TestRedis::start`], with further command-line arguments.
    pub fn with_args(args: &[&str]) -> TestRedis {
        TestRedis::launch(None, args)
    }

    fn launch(binary: Option<&Path>, args: &[&str]) -> TestRedis {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::select(binary).expect("redis-server is installed: apt-get install redis-server");
        let args = ["--databases", "1", "--hz", "10"].iter().chain(args).map(|arg| arg.to_string()).collect();
        let server = RedisServer::start(&program, dir.path().into(), LivePersistence::Disabled, args, None).unwrap();
        remove_password(server.connect().unwrap());
        TestRedis { server, _dir: dir }
    }

    /// Returns the loopback port.
    pub fn port(&self) -> u16 {
        self.server.address().port()
    }

    /// Opens a connection of the type that the proxy uses, which parses replies in the same way.
    pub fn connect(&self) -> RespConnection {
        RespConnection::connect(self.server.address(), IO_TIMEOUT).unwrap()
    }
}

/// A master named `mymaster` with one replica and three Sentinels. Killed on drop.
pub struct TestSentinel {
    sentinels: Sentinels,
    servers: [RedisServer; 2],
    _dir: TempDir,
}

impl TestSentinel {
    /// Starts the servers on the real clock.
    pub fn start() -> TestSentinel {
        let dir = tempfile::tempdir().unwrap();
        let access = ServerAccess::for_program();
        // Only a login with a user's name still succeeds without the password.
        let args = format!("{} --masteruser default", sentinel::configure_server(dir.path(), &access).unwrap());
        let servers = [(); 2].map(|()| start_redis(&dir, free_port().unwrap(), &access, &args));
        let [master, replica] = &servers;
        start_replication(replica, master.address(), master).unwrap();
        let (program, port, down_after) = (RedisProgram::find().unwrap(), master.address().port(), Span::from_secs(30));
        let sentinels = Sentinels::start(&program, dir.path(), port, down_after, None, &access).unwrap();
        let addresses = sentinels.ports.map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        for address in addresses.into_iter().chain(servers.iter().map(RedisServer::address)) {
            remove_password(access.as_driver(address).connect().unwrap());
        }
        TestSentinel { sentinels, servers, _dir: dir }
    }

    /// Returns the loopback port of a Sentinel.
    pub fn port(&self) -> u16 {
        self.sentinels.ports[0]
    }

    /// Returns the loopback ports of the master and the replica.
    pub fn data_ports(&self) -> Vec<u16> {
        self.servers.iter().map(|server| server.address().port()).collect()
    }
}

/// A Redis Cluster of three masters. Killed on drop.
pub struct TestCluster {
    servers: [RedisServer; 3],
    _dir: TempDir,
}

impl TestCluster {
    /// Starts the servers on the real clock, and waits about two seconds for the cluster to come up.
    pub fn start() -> TestCluster {
        let dir = tempfile::tempdir().unwrap();
        let nodes = [(); 3].map(|()| Ports { data: free_port().unwrap(), bus: free_port().unwrap() });
        let access = ServerAccess::for_program();
        let servers = [0, 1, 2].map(|index: usize| {
            let args = cluster::configure(dir.path(), &nodes, /* shard_size */ 1, index).unwrap();
            start_redis(&dir, nodes[index].data, &access, &format!("{args} --cluster-port {}", nodes[index].bus))
        });
        for server in &servers {
            let mut connection = server.connect().unwrap();
            wait_for("the start of the cluster", || cluster::is_serving(&mut connection)).unwrap();
            remove_password(connection);
        }
        TestCluster { servers, _dir: dir }
    }

    /// Returns the loopback ports, in the order of their hash slots.
    pub fn ports(&self) -> Vec<u16> {
        self.servers.iter().map(|server| server.address().port()).collect()
    }
}

fn start_redis(dir: &TempDir, port: u16, access: &ServerAccess, args: &str) -> RedisServer {
    let (dir, args) = (dir.path().join(port.to_string()), args.split(' ').map(String::from).collect());
    let program = RedisProgram::find().unwrap();
    RedisServer::start_on(port, access.clone(), &program, dir, LivePersistence::Disabled, args, None).unwrap()
}

fn remove_password(mut connection: RedisConnection) {
    connection.query(&["ACL", "SETUSER", "default", "nopass"]).unwrap();
    // Tests look at the commands that a server has run. Some have removed `CONFIG`, and a Sentinel has none.
    connection.command(&["CONFIG", "RESETSTAT"]).unwrap();
}

/// A SplitMix64 random number generator, created from its seed. The constants are those of the reference algorithm.
pub struct Random(pub u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `0..bound`.
    pub fn below(&mut self, bound: usize) -> usize {
        (self.next() % bound as u64) as usize
    }

    /// Returns one of `options`.
    pub fn pick<'a>(&mut self, options: &[&'a str]) -> &'a str {
        options[self.below(options.len())]
    }
}
