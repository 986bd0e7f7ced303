//! The application's data: cells with their guards, in three kinds of store, and the third party.
//!
//! A client sends a [`ResourceRequest`], whatever the store. [`Standalone`] executes it directly, [`redis`] turns it
//! into a command, and a [`Procedure`] into SQL statements. Each gives an [`Answer`]. [`Versions`] then adds what no
//! real store reports: from which earlier value each value was computed. The checker does its accounting from that.
//!
//! Nothing here knows about locks or about a particular guard. Each store asks the cell's guard for its part.

mod cell;
mod exchange;
mod procedure;
pub mod redis;
mod redis_command;
mod request;
pub mod schema;
pub mod sql;
mod standalone;
mod statement;
mod template;
mod value;
mod versions;

pub use cell::{CellSpec, KeyUse, ResourceStore};
pub use exchange::{Exchange, Exit, Meaning, Signal};
pub use procedure::Procedure;
pub use redis_command::RedisCommand;
pub use request::{Answer, KnownCell, Reading, ResourceRequest, ResourceResponse};
pub use standalone::Standalone;
pub use statement::{Column, Row, Rows, Statement};
pub use template::Template;
pub use value::next_value;
pub use versions::{CellValues, Versions};
