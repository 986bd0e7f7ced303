//! The "Break this lock" game, in which the learner is the scheduler.
//!
//! A [`Level`] is a scenario and a property to violate. A [`Play`] turns the learner's [`Move`]s into the start times,
//! the lengths of the work and the faults of that scenario, and reveals its run one line at a time. After a win, a
//! [`Repair`] changes the scenario and repeats the moves.

mod level;
pub use level::Level;
mod levels;
pub use levels::LEVELS;
mod line;
mod listing;
pub use listing::{ListedLine, Listing, Watchdog};
mod moves;
pub use moves::{Move, Verb};
mod play;
pub use play::Play;
mod remark;
pub use remark::Remark;
mod repair;
pub use repair::{Repair, RepairResult, RepairedRun};
mod schedule;
