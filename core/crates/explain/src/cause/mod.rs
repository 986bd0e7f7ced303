//! Derives root causes by following a [`Trace`](super::trace::Trace) backwards from each violation.
//!
//! Damaged data (`damage`) leads to a critical section without a lease (`safety`), and a blocked client (`liveness`) to
//! the lease in its way (`abandoned`). The root cause is the first broken rule of the contract on that path. If there
//! is none, it is the fault or the workload that ended the lease (`circumstance`). Any other harm is reported as
//! unexplained. `diagnosis` picks the starting point, and `selection` merges and orders the results.

mod abandoned;
mod analysis;
mod circumstance;
mod damage;
mod diagnosis;
mod liveness;
mod safety;

mod selection;
pub(super) use selection::{all_causes, notable_causes};
