//! Client processes. Each one runs the same worker state machine as a simulated client.
//!
//! The driver controls a client over a pipe: it supplies the local time and the inputs, and polls for one output at a
//! time. Server commands and replies travel over TCP through the proxy. The process is idle between outputs, so a pause
//! (`SIGSTOP`) or crash (`SIGKILL`) takes effect at an exact point.

mod group;
mod pool;
mod process;
mod protocol;
mod remote;

pub use group::WorkerGroup;
pub use process::run;
pub use protocol::WorkerSpec;

/// The hidden subcommand that starts a client process.
pub const SUBCOMMAND: &str = "live-client";
