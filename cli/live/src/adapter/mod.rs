//! Clients that run the user's own lock code, which an adapter exposes as JSON lines. See `docs/adapters.md`.
//!
//! ```text
//! worker (in the driver) --acquire, release--> adapter process --any connections--> proxy --> redis-server
//! ```
//!
//! The event loop, the proxy, the servers and the checker are those of every live run. Only the clients differ.

mod client;
mod group;
mod lock;
pub mod messages;
mod process;
mod protocol;
mod sessions;
mod watchdog;

pub use group::AdapterGroup;
pub use watchdog::Watchdog;
