//! One module per subcommand, except for `doctor`, which is in [`crate::platform`]. Commands do not import each other.

pub mod audit;
pub mod compare;
pub mod completions;
pub mod explain;
pub mod explore;
pub mod init;
pub mod list;
pub mod merge;
pub mod replay;
pub mod review;
pub mod run;
pub mod schema;
pub mod serve;
