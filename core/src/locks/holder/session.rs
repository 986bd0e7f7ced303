//! The holder rule for database locks: advisory locks, row locks and lock rows.

use std::sync::Arc;

use super::{Holding, NodeRecords};
use crate::history::Mode;
use crate::time::Time;
use crate::wire::Record;

/// Returns whether `record` is `advisory/KEY`, `locks/KEY FOR UPDATE`, `locks/KEY` or `claims/KEY`.
pub(super) fn concerns(key: &str, record: &str) -> bool {
    let Some((table, row)) = record.split_once('/') else { return false };
    matches!(table, "advisory" | "locks" | "claims") && row.strip_suffix(" FOR UPDATE").unwrap_or(row) == key
}

/// Returns the client that holds the lock. Rows created during setup have no holder.
pub(super) fn read(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Holding> {
    let master = nodes.iter().find(|node| node.master)?;
    let names =
        [format!("advisory/{key}"), format!("locks/{key} FOR UPDATE"), format!("locks/{key}"), format!("claims/{key}")];
    let holding = |record: &Arc<Record>| {
        let lives = record.gone_at.is_none_or(|gone| gone > now);
        let identity = (master.node, record.created);
        let holder = record.created_by.filter(|_| lives)?;
        Some(Holding { holder, mode: Mode::Exclusive, ends: record.gone_at, identity })
    };
    names.iter().filter_map(|name| master.records.get(name.as_str())).find_map(holding)
}
//@ read find_holder, concerns depends_on, lives unexpired, ends expires_at, gone expiry, holding ownership
