//! The parts with which another crate can run processes behind proxies, without the simulator's event loop.

pub use crate::error::describe_io_error;
pub use crate::net::endpoint::shell_word;
pub use crate::net::forward::{Gate, Listener, Open, ProxiedConnection};
pub use crate::process::ports::free_port;
pub use crate::process::tree;
pub use crate::redis::connection::{RedisConnection, items};
pub use crate::redis::server::{LivePersistence, RedisProgram, RedisServer};
pub use crate::resp::{Decoder, Frame, HOUSEKEEPING, encode_command};
pub use crate::supervisor::Supervisor;
