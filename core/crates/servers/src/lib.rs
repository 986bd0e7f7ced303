//! Models of the lock services.
//!
//! Each model is a pure state machine that takes a command and the server's local time, and returns a reply and any
//! effects to replicate. No model depends on which lock is using it.

mod coordinator;
pub mod database;
pub mod etcd;
pub mod kubernetes;
mod lease;
pub mod redis;
mod service;
#[cfg(test)]
mod test_support;
mod unsupported;
mod watch;
pub mod zookeeper;

pub use service::{CommandOutcome, Delivery, Execution, Service};
pub use unsupported::Unsupported;
