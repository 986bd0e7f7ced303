//! The holder rule for Consul, where the lock's key references a session.

use super::{NodeRecords, Ownership};
use crate::history::Mode;
use crate::time::Time;
use crate::wire::RecordValue;

/// Returns the creator of the session that `key` references, unless the session has expired.
pub(super) fn find_holder(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let service = nodes.iter().find(|node| node.serves_clients)?;
    let RecordValue::Fields(fields) = &service.records.get(key)?.value else { return None };
    let session = service.records.get(format!("session/{}", fields.get("Session")?).as_str())?;
    if session.expires_at.is_some_and(|expiry| expiry <= now) {
        return None;
    }
    let lease_id = (service.node, fields.get("LockIndex")?.parse().ok()?);
    Some(Ownership { holder: session.created_by?, mode: Mode::Exclusive, expires_at: session.expires_at, lease_id })
}
