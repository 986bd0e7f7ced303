//! The schema used by database locks.

use std::sync::Arc;

use locklab_history::wire::Command;

/// Returns the statements that create the lock tables before a run.
///
/// `locks` starts with one row per key, for row locks and leases. `claims` starts empty, for locks that insert a unique
/// key.
pub fn tables(keys: &[Arc<str>]) -> Vec<Command> {
    let schema = [
        "CREATE TABLE locks (name text PRIMARY KEY, locked_by text, lock_until timestamptz DEFAULT to_timestamp(0))",
        "CREATE TABLE claims (name text PRIMARY KEY, claimed_by text)",
    ];
    let rows = keys.iter().map(|key| format!("INSERT INTO locks (name) VALUES ('{}')", key.replace('\'', "''")));
    schema.into_iter().map(str::to_owned).chain(rows).map(|statement| Command::sql(&statement)).collect()
}
