//! The holder rule for database locks: advisory locks, row locks and lock rows.

use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::Time;
use locklab_history::wire::Record;

use super::{NodeRecords, Ownership};

/// Returns whether a database's record is an advisory lock or a row lock. Only its own session can release those.
pub fn is_session_lock(record_name: &str) -> bool {
    record_name.starts_with("advisory/") || record_name.ends_with(" FOR UPDATE")
}

/// Returns the client that holds the lock. Rows created during setup have no holder.
pub(super) fn find_holder(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let master = nodes.iter().find(|node| node.serves_clients)?;
    // A database reports its locks and rows as records with these names. `crate::tables` creates the two tables.
    let names = [
        format!("advisory/{key}"),         // An advisory lock.
        format!("locks/{key} FOR UPDATE"), // A row lock on the key's row in `locks`.
        format!("locks/{key}"),            // That row itself, used as a lease with `locked_by` and `lock_until`.
        format!("claims/{key}"),           // A row in `claims`, which the holder inserts and deletes.
    ];
    let ownership = |record: &Arc<Record>| {
        if record.expires_at.is_some_and(|expiry| expiry <= now) {
            return None;
        }
        let lease_id = (master.node, record.generation);
        Some(Ownership { holder: record.created_by?, mode: Mode::Exclusive, expires_at: record.expires_at, lease_id })
    };
    names.iter().filter_map(|name| master.records.get(name.as_str())).find_map(ownership)
}
