//! The holder rule for queue locks (etcd, ZooKeeper), in which each client creates a record under a common prefix.

use locklab_history::Mode;
use locklab_history::time::Time;

use super::{NodeRecords, Ownership};

/// Returns the creator of the oldest unexpired record under `prefix`. `generation` numbers records as they are created.
pub(super) fn find_holder(now: Time, prefix: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let service = nodes.iter().find(|node| node.serves_clients)?;
    let queue = service.records.iter().filter(|(key, record)| {
        key.starts_with(prefix) && record.expires_at.is_none_or(|expiry| expiry > now) && record.created_by.is_some()
    });
    let (_, first) = queue.min_by_key(|(_, record)| record.generation)?;
    let lease_id = (service.node, first.generation);
    Some(Ownership { holder: first.created_by?, mode: Mode::Exclusive, expires_at: first.expires_at, lease_id })
}

#[cfg(test)]
mod tests {
    use locklab_history::time::Span;
    use locklab_history::wire::{ClientId, NodeId, Record, RecordValue, SharedRecords};

    use super::*;

    #[test]
    fn oldest_unexpired_record_holds_the_lock() {
        let record = |generation, client, expires_at| Record {
            value: RecordValue::Text(String::new()),
            expires_at: Some(Time::START + Span::from_secs(expires_at)),
            created_by: Some(ClientId(client)),
            generation,
        };
        let records: SharedRecords = [
            ("lock/1".into(), record(7, 1, 20).into()),
            ("lock/2".into(), record(3, 0, 5).into()),
            ("locked".into(), record(1, 2, 20).into()),
        ]
        .into_iter()
        .collect();
        let nodes =
            [NodeRecords { node: NodeId(0), serves_clients: true, records: &records, clock: &Default::default() }];
        let holder =
            |second| find_holder(Time::START + Span::from_secs(second), "lock/", &nodes).map(|held| held.holder.0);
        assert_eq!([holder(4), holder(5), holder(20)], [Some(0), Some(1), None]);
    }
}
