//! *Timeline*: changes to the open scenario, the search for a failure in it, and the files that go in and out.

mod check;
mod comparison;
mod edit;
mod export;
pub(super) mod fault;
mod gesture;
mod import;
mod new_fault;
mod search;
mod undo;

pub use check::Check;
pub use comparison::RunComparison;
pub use edit::{DragHandle, Edit, Item};
pub use fault::{PlacedFault, fault_label, machine_name};
pub use gesture::Drag;
pub use import::{ImportAction, MAX_FILE_BYTES, PendingImport};
pub use new_fault::NewFault;
pub use search::{SearchAction, SearchState};
pub use undo::UndoHistory;
