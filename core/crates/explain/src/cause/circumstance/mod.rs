//! Names the fault or the workload that ended a lease, or kept it alive, although no rule was broken.

mod expiry;
pub use expiry::{expired, outlasted_ttl};

mod hang;
pub use hang::hung_holder;

mod loss;
pub use loss::{data_loss, lost, lost_write, operator};

mod overrun;
