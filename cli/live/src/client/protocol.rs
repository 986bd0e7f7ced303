//! The JSON Lines protocol between the driver and a client process.

use std::net::SocketAddr;

use locklab_core::choices::ChoiceKind;
use locklab_core::history::LossReason;
use locklab_core::locks::{self, LockSpec};
use serde::{Deserialize, Serialize};

use crate::driver::transform::Transform;

/// A message from the driver. `wall` and `monotonic` are the client's clock readings, in microseconds since the start
/// of the run.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DriverMessage {
    /// Must be the first message.
    Setup(Box<Setup>),
    /// Passes an input to the worker.
    Handle { wall: i64, monotonic: i64, input: ClientInput },
    /// Requests the worker's next [`ClientOutput`].
    Poll { wall: i64, monotonic: i64 },
}

/// The configuration from which a client process builds its worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Setup {
    /// The scenario's name.
    pub name: String,
    /// The scenario's TOML source.
    pub source: String,
    /// The lock's name.
    pub lock: String,
    /// The lock definition, unless the lock is built in.
    pub definition: Option<String>,
    pub transform: Transform,
    /// The client's index in the scenario.
    pub client: u16,
    /// Starts at 1 and increases with each restart.
    pub incarnation: u32,
    /// The number of acquisitions by earlier incarnations.
    pub holds: u32,
    /// The proxy address for each node.
    pub nodes: Vec<SocketAddr>,
    /// The proxy address for the resource.
    pub resource: SocketAddr,
}

impl Setup {
    /// Creates a template with placeholders in the per-client fields.
    pub fn new(name: &str, source: &str, lock: &LockSpec, transform: Transform) -> Setup {
        let placeholder = SocketAddr::from(([127, 0, 0, 1], 0));
        let builtin = locks::find(&lock.name).is_ok_and(|builtin| builtin.source == lock.source);
        let definition = (!builtin).then(|| lock.source.to_string());
        let (name, source, lock) = (name.into(), source.into(), lock.name.to_string());
        Setup {
            name,
            source,
            lock,
            definition,
            transform,
            client: 0,
            incarnation: 1,
            holds: 0,
            nodes: Vec::new(),
            resource: placeholder,
        }
    }
}

/// A worker input without its payload, which the process reads from its own sockets.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientInput {
    Start,
    /// The server's reply to this request is ready to be read.
    Reply(u32),
    /// The resource's reply to this request is ready to be read.
    ResourceReply(u32),
    /// A Pub/Sub message from a node is ready on the connection with this local port.
    Push {
        from: u8,
        port: u16,
    },
    /// The connection of this request has been closed.
    Disconnected(u32),
    /// The connection for this request was refused.
    Refused(u32),
    /// Stops (`true`) or resumes the renewal timers.
    StarveRenewal(bool),
    /// Another thread stored an owner token in the shared lock object.
    SharedToken {
        lock: u8,
        token: String,
    },
    /// Suspends (`true`) or resumes the client's work.
    Suspend(bool),
    Timer,
    /// The result of a `Choose` output.
    Chosen(u32),
}

/// A worker output. The process has already written any payload to the connection with the given local port.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientOutput {
    /// A command was sent to a server. `sent` is the serialized history event.
    Send { sent: String, port: u16 },
    /// A request was sent to the resource.
    ResourceRequest { request: u32, port: u16 },
    /// This request was canceled and its connection closed.
    Cancel(u32, LossReason),
    /// An owner token was stored in the shared lock object.
    ShareToken { lock: u8, token: String },
    /// A serialized client event for the history.
    Event(String),
    /// Requests an index in `0..count`.
    Choose { kind: ChoiceKind, count: u32 },
    /// The worker is idle until the next input, or until this monotonic time.
    Wait(Option<i64>),
    /// The process is exiting because of an error.
    Failed(String),
}
