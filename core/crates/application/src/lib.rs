//! The application side of a client: executes the scenario's steps using one or more lock clients.
//!
//! [`Worker`] is a sans-I/O state machine, so simulated and live runs use the same code.

mod attempt;
mod connection;
mod io;
mod machine;
mod operation;
mod plan;
mod requests;
mod resource;
mod slot;
mod state_hash;

pub use io::{WorkerInput, WorkerOutput};
pub use machine::Worker;
pub use operation::Progress;
pub use plan::{Reaction, Redelivery, WorkerPlan};
pub use requests::Requests;
pub use state_hash::RequestAge;
