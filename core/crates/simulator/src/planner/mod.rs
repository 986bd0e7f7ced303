//! Plans runs with scripted faults, for the comparison and the review.
//!
//! Both run a workload without faults, and then repeat it with one fault at each point of interest. This module
//! provides what they need for that: [where](injection_points) a fault can be injected, [which](faults) fault it is,
//! and [how long](Fraction) it lasts in proportion to the TTL.
//!
//! ```text
//! workload --run--> history --injection_points--> points x faults --> one scenario each
//! ```
//!
//! The comparison tries every event of one client. The review must also work with real programs, so it uses only the
//! commands, and finds them itself.

pub mod faults;

mod fraction;
pub use fraction::Fraction;

mod point;
pub use point::{Activity, ClientPhase, InjectionPoint, error_times, injection_points};
