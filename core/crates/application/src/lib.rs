//! The application side of a client: executes the scenario's steps using one or more lock clients.
//!
//! [`Worker`] is a sans-I/O state machine, so simulated and live runs use the same code. Start reading in `worker`,
//! which has its states. The other modules each add one kind of transition:
//!
//! | Module | Transitions |
//! | --- | --- |
//! | `machine`, `timers` | Inputs, outputs and deadlines |
//! | `operation` | The start and the end of an operation, and its redelivery |
//! | `steps` | The choice of the next action |
//! | `locking` | Lock steps and critical sections |
//! | `work` | Duration steps |
//! | `resource`, `replies` | Requests for data, and their results |
//! | `transaction`, `rejection` | Transactions, and the [`Retry`] of a rejected request |

mod attempt;
mod connection;
mod io;
mod locking;
mod machine;
mod operation;
mod plan;
mod progress;
mod rejection;
mod replies;
mod requests;
mod resource;
mod retry;
mod slot;
mod state_hash;
mod steps;
mod timers;
mod transaction;
mod unreliable;
mod work;
mod worker;

pub use io::{WorkerInput, WorkerOutput};
pub use plan::{Reaction, Redelivery, RedeliveryTiming, WorkerPlan};
pub use progress::Progress;
pub use requests::{Requests, Series, StepRequest};
pub use retry::{Retry, RetryLimit, Undo};
pub use state_hash::RequestAge;
pub use unreliable::Delay;
pub use worker::Worker;
