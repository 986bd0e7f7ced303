//! Supplies the jobs of [`locklab_core::api`] with requests, threads, time, cancellation and shard files.

mod executor;
pub use executor::Executor;
pub use executor::STACK_BYTES;

pub mod interrupt;
mod messages;
pub mod shard_file;
