//! Models of the lock services.
//!
//! Each model is a pure state machine that takes a command and the server's local time, and returns a reply and any
//! effects to replicate. No model depends on which lock is using it.

pub mod consul;
pub mod database;
pub mod etcd;
pub mod kubernetes;
mod lease;
pub mod redis;
mod service;
#[cfg(test)]
mod test_support;
mod watch;
pub mod zookeeper;

pub use service::{Delivery, Execution, Outcome, Service};

/// Returns whether an error reply marks a feature that the real server has but its model lacks.
///
/// The marker is part of the reply text because it has to pass through Lua scripts. It is never localized.
pub fn is_unsupported_error(error: &str) -> bool {
    error.contains(" not modelled")
}
