//! End-to-end tests of live runs. They need Redis, etcd, ZooKeeper, PostgreSQL, PgBouncer and MariaDB.
//!
//! Run them with `cargo test --test live`, or with `cargo xtask test live`, which also installs the servers.

#![cfg(unix)]

mod audit;
mod cleanup;
mod data;
mod database;
mod exact;
mod external;
mod fixes;
mod isolation;
mod listing;
mod metamorphic;
mod mysql;
mod orm;
mod program;
mod review;
mod services;
mod strangers;
mod support;
mod test_database;
mod topology;
mod untrusted;
mod versions;
mod wall_clock;
