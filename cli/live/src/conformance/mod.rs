//! Differential tests of the database model against real servers.

mod postgres;
mod sql_cases;
mod sqlite;
