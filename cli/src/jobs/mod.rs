//! Support for long-running jobs: threads, interruption and sharding.

pub mod interrupt;
pub mod query;
pub mod shard;
pub mod shard_file;
