//! The holder rule for Consul, where the lock's key references a session.

use super::{Holding, NodeRecords};
use crate::history::Mode;
use crate::time::Time;
use crate::wire::RecordValue;

/// Returns the creator of the session that `key` references, unless the session has expired.
pub(super) fn read(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Holding> {
    let service = nodes.iter().find(|node| node.master)?;
    let RecordValue::Fields(fields) = &service.records.get(key)?.value else { return None };
    let session = service.records.get(format!("session/{}", fields.get("Session")?).as_str())?;
    if session.gone_at.is_some_and(|gone| gone <= now) {
        return None;
    }
    let identity = (service.node, fields.get("LockIndex")?.parse().ok()?);
    Some(Holding { holder: session.created_by?, mode: Mode::Exclusive, ends: session.gone_at, identity })
}
//@ read find_holder, ends expires_at, gone expiry
