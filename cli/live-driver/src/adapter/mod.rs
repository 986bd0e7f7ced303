//! Clients that run the user's own lock code, which an adapter exposes as JSON lines. See `docs/review.md`.
//!
//! ```text
//! worker (in the driver) --acquire, release--> adapter process --any connections--> proxy --> redis-server
//! ```
//!
//! The worker runs the client's steps from the scenario. Everything but the clients is the same as in other live runs.

mod client;
mod group;
mod lock;
pub mod messages;
mod process;
mod protocol;
mod scripts;
mod servers;
mod sessions;
mod watchdog;

pub use group::{AdapterGroup, AdapterSpec, Transcript};
pub use scripts::name_scripts;
pub use watchdog::Watchdog;
