//! An index of a history: its commands, leases and critical sections, and the links between them.
//!
//! Every `usize` position in this module is an index into the history's events.

mod call;
pub use call::{Call, is_expire};

mod citation;
mod commands;
pub use commands::CommandChange;

mod health;

mod hold;
pub use hold::Hold;

mod index;
pub use index::{MisorderedAcquires, Trace, TracedFault};

mod influence;
pub use influence::Influence;

mod operation;
pub use operation::LockOperation;

mod request;
pub use request::Request;
