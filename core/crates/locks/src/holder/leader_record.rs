//! The holder rule for Kubernetes leader election.

use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, RecordValue};

use super::{NodeRecords, Ownership};
use crate::TokenFormat;

/// Returns the leader named in the Lease, until `leaseDurationSeconds` after the last write. The API server does not
/// enforce this expiry; it is a convention among the candidates.
pub(super) fn find_holder(
    now: Time,
    key: &str,
    format: TokenFormat,
    nodes: &[NodeRecords],
    names: &[Arc<str>],
) -> Option<Ownership> {
    let service = nodes.iter().find(|node| node.serves_clients)?;
    let record = service.records.get(key)?;
    let RecordValue::Fields(fields) = &record.value else { return None };
    let (holder, number) = parse_token(fields.get("holderIdentity")?, format, names)?;
    // Unlike `renewTime`, which the leader's clock supplies, this is the time of the write since the start of the run.
    let written: Span = fields.get("written")?.parse().ok()?;
    let seconds: u32 = fields.get("leaseDurationSeconds")?.parse().ok()?;
    let expires_at = Time::START + written + Span::from_secs(u64::from(seconds));
    (expires_at > now).then_some(Ownership {
        holder,
        mode: Mode::Exclusive,
        expires_at: Some(expires_at),
        lease_id: (service.node, number),
    })
}

/// Parses an owner token into its client and acquisition number.
fn parse_token(token: &str, format: TokenFormat, names: &[Arc<str>]) -> Option<(ClientId, u64)> {
    let (name, number) = match format {
        TokenFormat::Unique => {
            let (name, number) = token.rsplit_once('-')?;
            (name, number.parse().ok()?)
        }
        TokenFormat::PerClient => (token, 0),
        TokenFormat::Fixed => return None,
    };
    let client = names.iter().position(|known| **known == *name)?;
    Some((ClientId(client as u16), number))
}

#[cfg(test)]
mod tests {
    use locklab_history::wire::{NodeId, Record, SharedRecords};

    use super::*;

    #[test]
    fn lease_duration_counts_from_the_last_write() {
        let fields = [("holderIdentity", "B-2"), ("leaseDurationSeconds", "15"), ("written", "2.5s")];
        let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let record = Record {
            value: RecordValue::Fields(fields.into()),
            expires_at: None,
            created_by: Some(ClientId(0)),
            generation: 1,
        };
        let records: SharedRecords = [("lock".into(), Arc::new(record))].into_iter().collect();
        let nodes =
            [NodeRecords { node: NodeId(0), serves_clients: true, records: &records, clock: &Default::default() }];
        let names: [Arc<str>; 2] = ["A".into(), "B".into()];
        let ownership = |micros| find_holder(Time(micros), "lock", TokenFormat::Unique, &nodes, &names);
        let held = ownership(17_499_999).expect("the lease has not expired");
        assert_eq!((held.holder, held.expires_at, held.lease_id.1), (ClientId(1), Some(Time(17_500_000)), 2));
        assert_eq!(ownership(17_500_000), None);
    }
}
