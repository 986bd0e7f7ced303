//! Models of the lock services.
//!
//! Each model is a pure state machine that takes a command and the server's local time, and returns a reply and any
//! changes to replicate. No model depends on which lock is using it. Commands come from a client or from an *operator*,
//! which is any other sender, such as an administrator who deletes a key by hand.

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
