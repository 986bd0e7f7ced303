//! The network of a live run: loopback proxies that let the simulator delay, drop and duplicate messages.

pub mod client;
pub mod connection;
pub mod link;
pub mod mesh;
pub mod relay;
pub mod resource;
pub mod resp;
pub mod sessions;
