//! Lock clients: sans-I/O state machines that run unchanged in the simulator and against real servers.
//!
//! Every client implements [`LockClient`]. A [`LockSpec`] describes a lock and builds its clients, [`find`] looks up a
//! spec by name, and a [`HolderRule`] derives the current holder from the servers' records.
//!
//! # Adding a lock
//!
//! Write its explanation in `core/content/locks`. Then choose one of three forms:
//!
//! - A sequence of commands: add a [lock definition](dsl) to `registry/definitions` and list it in
//!   `registry/builtin.rs`.
//! - A library's configuration of an existing lock: add a [`Preset`] to `registry/libraries.rs`.
//! - A state machine in Rust: add a folder with a `spec()` function, call it from `registry/builtin.rs`, and add a
//!   variant to [`Client`] and, if none fits, to [`HolderRule`]. A lock that talks to one coordination service only
//!   needs to implement `single_service::Protocol`.

mod client;
mod connection;
#[cfg(test)]
mod contract_tests;
mod dispatch;
pub mod dsl;
mod etcd;
mod explanation;
mod holder;
mod kubernetes;
mod messages;
mod outbox;
mod params;
mod program;
mod redisson;
mod redlock;
mod registry;
mod single_service;
mod spec;
mod tables;
#[cfg(test)]
mod test_support;
mod zookeeper;

pub use client::{Capability, Input, LockClient, LockRequestId, Output};
pub use connection::ConnectionPolicy;
pub use dispatch::Client;
pub use dsl::interpreter::{Interpreter, MAX_RENEWALS, RENEW_EVERY};
pub use etcd::Etcd;
pub use holder::{
    ChangeCause, DeclaredLayout, EntryRule, ExpiryClock, GrantTracker, HolderRule, KeyWrite, Mismatch, NodeRecords,
    Observation, Ownership, Trial, infer_holder_rule,
};
pub use kubernetes::Kubernetes;
pub use params::{Identity, Params, TokenFormat, Value};
pub use redisson::{MultiLock, Redisson};
pub use redlock::Redlock;
pub use registry::{Preset, PresetOverride, UnknownLock, all_specs, find, preset};
pub use spec::{
    Defaults, Implementation, LockCategory, LockSpec, MAX_TTL, ParamError, ParamErrorKind, Parameter, Range,
    ServerRequirement,
};
pub use tables::tables;
pub use zookeeper::ZooKeeper;
