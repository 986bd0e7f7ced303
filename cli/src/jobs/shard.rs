pub use locklab_core::api::Shard;
