//! Differential tests of the Redis and database models against real servers.

mod postgres;
mod redis;
mod redis_commands;
mod sql_cases;
mod sqlite;
