//! The holder rule for database locks: advisory locks, row locks and lock rows.

use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::Time;
use locklab_history::wire::Record;

use super::{NodeRecords, Ownership};

/// Returns the client that holds the lock. Rows created during setup have no holder.
pub(super) fn find_holder(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let master = nodes.iter().find(|node| node.serves_clients)?;
    let names =
        [format!("advisory/{key}"), format!("locks/{key} FOR UPDATE"), format!("locks/{key}"), format!("claims/{key}")];
    let ownership = |record: &Arc<Record>| {
        let unexpired = record.expires_at.is_none_or(|expiry| expiry > now);
        let lease_id = (master.node, record.generation);
        let holder = record.created_by.filter(|_| unexpired)?;
        Some(Ownership { holder, mode: Mode::Exclusive, expires_at: record.expires_at, lease_id })
    };
    names.iter().filter_map(|name| master.records.get(name.as_str())).find_map(ownership)
}
