//! Names the fault or the workload that ended a lease, or kept it alive, although no rule was broken.

mod expiry;
pub use expiry::{explain_expiry, outlasted_ttl};

mod hang;
pub use hang::hung_holder;

mod loss;
pub use loss::{blame_data_loss, blame_operator, explain_loss, explain_lost_write};

mod overrun;
