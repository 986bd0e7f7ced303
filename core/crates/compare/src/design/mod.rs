//! The design review: tests the system in a scenario and its alternatives, and finds the smallest change that passes.
//!
//! A [`System`] is a scenario with its lock, and an alternative is that system with some [`DesignChange`]s. Each is
//! tested under the same [`Condition`]s: no fault, the scenario's own faults, and every failure mode. For the failure
//! modes, two of its clients take the place of the standard workload (`pairing`), so the rest of the crate applies
//! unchanged.
//!
//! ```text
//! scenario -> System -> MeasuredSystem -> a ConditionResult for each Condition -> Standard -> Decision
//!               |                                                                    ^
//!               +-> candidates, smallest change first -------------------------------+
//! ```
//!
//! A [`Review`] says which conditions to evaluate next. `locklab_jobs::design::DesignJob` runs it and reports on it.

mod candidates;
pub use candidates::Alternative;

mod carry_over;

mod change;
pub use change::{ChangeSize, DesignChange};

mod condition;
pub use condition::{Condition, ConditionResult};

mod expected;

mod pairing;
pub(crate) use pairing::Pairing;

mod resources;
mod review;
pub use review::{Decision, Review, ReviewedSystem, Task};

mod role;

mod standard;
pub use standard::Standard;

mod subject;
pub use subject::MeasuredSystem;

mod system;
pub use system::{System, can_repeat};
