//! Runs Locklab scenarios against real servers, with real client processes and real faults.
//!
//! The simulator's event loop still controls time, message order and faults. This crate is a backend for that loop:
//!
//! ```text
//! client process <--TCP--> proxy <--TCP--> Redis, PostgreSQL, etcd or ZooKeeper
//!       ^                    ^                 ^
//!       | pipe, signals      | delay, drop     | clock shim, kill, restart
//!       +----------------- driver -------------+
//! ```
//!
//! [`run`] executes a scenario, and [`probe()`] reports which servers are installed. Clients and the cleanup supervisor
//! are copies of the current executable, so its `main` must call [`run_helper_process`] first.
//!
//! The driver needs Unix processes and signals, so this crate is empty on other systems.

#![cfg(unix)]

mod adapter;
mod client;
mod clock;
mod deadline;
mod driver;
mod error;
mod etcd;
mod heartbeat;
mod net;
mod postgres;
mod probe;
mod process;
mod proxy;
mod redis;
#[doc(hidden)]
pub mod testing;
mod zookeeper;

use std::io;
use std::process::ExitCode;

pub use adapter::Adapter;
pub use clock::source::Clock;
pub use driver::external::{External, ExternalServers};
pub use driver::{LiveOptions, LiveRequest, run};
pub use error::{
    AdapterProblem, Incompatibility, LiveError, PemError, ProtocolError, RedisProblem, SystemOperation, UrlError,
    UrlKind,
};
pub use net::tls::TlsOptions;
pub use postgres::endpoint::PostgresEndpoint;
pub use probe::{Capabilities, probe};
use process::{supervisor, tree};
pub use redis::external::diagnosis::{Diagnosis, Risk};
pub use redis::external::{ExternalRedis, RedisOptions};

/// Runs this process as a client, supervisor or reaper if the first argument selects one. Returns `None` otherwise.
///
/// Call this before parsing the command line. `arguments` excludes the program name.
pub fn run_helper_process(mut arguments: impl Iterator<Item = String>) -> Option<ExitCode> {
    match arguments.next()?.as_str() {
        supervisor::SUBCOMMAND => supervisor::supervise(io::stdin()),
        client::SUBCOMMAND => client::run(io::stdin().lock(), io::stdout().lock()),
        tree::SUBCOMMAND => {
            return Some(tree::reap(&arguments.next()?).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS));
        }
        _ => return None,
    }
    Some(ExitCode::SUCCESS)
}
