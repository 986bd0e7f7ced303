//! The application side of a client: executes the scenario's steps using one or more lock clients.
//!
//! [`Worker`] is a sans-I/O state machine, so simulated and live runs use the same code.

mod connection;
mod io;
mod machine;
mod plan;
mod resource;
mod slot;
mod state_hash;

pub use io::{WorkerInput, WorkerOutput};
pub use machine::Worker;
pub use plan::{Reaction, ResourceLocation, WorkerPlan};
pub use state_hash::RequestAge;
